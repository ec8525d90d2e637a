"""Client certificates, rotated tokens and etcd users."""

import base64
import contextlib
import json
import urllib.error
import urllib.request

from live_programs import Program

from harness.api import GRAPHS, ApiError
from harness.case import ClusterCase, slow
from harness.support import until


class KubernetesCredentials(ClusterCase):
    def test_client_certificate(self):
        self.create_graph()
        certificate, key = self.cluster.certificate(self.namespace, f"/CN=system:serviceaccount:{self.namespace}:dynaplan")
        self.planner(env={"KUBECONFIG": self.kubeconfig({"client-certificate": certificate, "client-key": key})})
        self.assert_scales_up()

    @slow
    def test_a_token_is_replaced_and_revoked(self):
        self.create_graph()
        self.api.create({"kind": "Secret", "metadata": {"name": "binding"}})
        old = self.token(boundObjectRef={"apiVersion": "v1", "kind": "Secret", "name": "binding"})
        file, replacement = self.folder / "token", self.folder / "replacement"
        file.write_text(old)
        self.planner(env={"KUBECONFIG": self.kubeconfig({"tokenFile": str(file)})}).wait_ready()
        replacement.write_text(self.token())
        replacement.rename(file)
        self.api.delete("secrets", "binding")
        client = self.closing(self.cluster.api(self.namespace, old))

        def revoked():
            try:
                client.get(GRAPHS, "my-graph")
            except ApiError as error:
                return error.status == 401
        until(revoked, "the old token is refused")
        self.assert_scales_up()


@slow
class EtcdCredentials(ClusterCase):
    """The decision store is a separate etcd, in which the planner's user may access only the prefix v1/."""

    def call(self, path: str, token: str = "", **body) -> dict:
        request = urllib.request.Request(f"{self.url}/v3/{path}", json.dumps(body).encode(), {"Authorization": token} if token else {})
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)

    def start_etcd(self, tokens: str) -> Program:
        etcd = self.closing(Program("etcd", f"--data-dir={self.folder}/etcd", f"--auth-token={tokens}", "--bcrypt-cost=4",
                                    f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}",
                                    f"--listen-peer-urls={self.peer}", f"--initial-advertise-peer-urls={self.peer}",
                                    f"--initial-cluster=default={self.peer}"))

        def healthy():
            with contextlib.suppress(OSError), urllib.request.urlopen(f"{self.url}/health", timeout=5):
                return True
        until(healthy, "etcd is healthy")
        return etcd

    def root_token(self) -> str:
        return self.call("auth/authenticate", name="root", password="secret")["token"]

    def check_scaling(self, tokens: str, expire: bool) -> None:
        self.url, self.peer = (f"http://127.0.0.1:{self.port()}" for _ in range(2))
        etcd = self.start_etcd(tokens)
        for name in ("root", "planner"):
            self.call("auth/user/add", name=name, password="secret")
            self.call("auth/role/add", name=name)
            self.call("auth/user/grant", user=name, role=name)
        key, end = (base64.b64encode(text).decode() for text in (b"v1/", b"v10"))
        self.call("auth/role/grant", name="planner", perm={"permType": "READWRITE", "key": key, "range_end": end})
        self.call("auth/enable")
        self.create_graph()
        planner = self.planner({"decisions.store": "etcd", "max_gpu_budget": 2},
                               env={"ETCD_ENDPOINTS": self.url, "ETCD_AUTH_USERNAME": "planner", "ETCD_AUTH_PASSWORD": "secret"})
        planner.wait_ready()
        self.engines.set_load("decode", "overloaded")
        if expire:
            self.wait_expired(self.root_token())
        self.grow_to(planner, 2)
        self.call("auth/user/add", self.root_token(), name="other", password="secret")
        self.grow_to(planner, 3)
        etcd.close()
        self.start_etcd(tokens)
        self.grow_to(planner, 4)

    def wait_expired(self, token: str) -> None:
        def expired():
            try:
                self.call("auth/user/list", token)
            except urllib.error.HTTPError as error:
                return error.code == 401
        until(expired, "a token that is newer than the planner's expires")

    def grow_to(self, planner, replicas: int) -> None:
        limits = {"max_gpu_budget": replicas + 1, "decode_min_endpoint": replicas}
        until(lambda: planner.call("PATCH", "/v1/min-endpoints", limits)[0] == 200, "the new limits are accepted")
        until(lambda: self.replicas("Decode") == replicas, f"Decode has {replicas} replicas")

    def test_simple_tokens_survive_a_new_user_and_a_restart(self):
        self.check_scaling("simple", expire=False)

    def test_short_lived_jwts_survive_a_new_user_and_a_restart(self):
        self.cluster.openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", f"{self.folder}/jwt.key")
        self.check_scaling(f"jwt,priv-key={self.folder}/jwt.key,sign-method=ES256,ttl=4s", expire=True)
