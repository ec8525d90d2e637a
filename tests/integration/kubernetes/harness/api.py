"""A small client for the Kubernetes API."""

import contextlib
import http.client
import json
import queue
import socket
import ssl
import threading

TIMEOUT_S = 60
GRAPHS = "dynamographdeployments"
ADAPTERS = "dynamographdeploymentscalingadapters"
WORKERS = "dynamoworkermetadatas"
GROUPS = {
    "deployments": "apps/v1", "replicasets": "apps/v1", "leases": "coordination.k8s.io/v1", "endpointslices": "discovery.k8s.io/v1",
    "roles": "rbac.authorization.k8s.io/v1", "rolebindings": "rbac.authorization.k8s.io/v1", "poddisruptionbudgets": "policy/v1",
    "customresourcedefinitions": "apiextensions.k8s.io/v1", "localsubjectaccessreviews": "authorization.k8s.io/v1",
    "servicemonitors": "monitoring.coreos.com/v1", "prometheusrules": "monitoring.coreos.com/v1", WORKERS: "nvidia.com/v1alpha1",
    "storageclasses": "storage.k8s.io/v1", "nodepools": "karpenter.sh/v1", "kwoknodeclasses": "karpenter.kwok.sh/v1alpha1",
    "statefulsets": "apps/v1", "horizontalpodautoscalers": "autoscaling/v2", "leaderworkersets": "leaderworkerset.x-k8s.io/v1",
    "priorityclasses": "scheduling.k8s.io/v1",
    **dict.fromkeys(("clusterroles", "clusterrolebindings"), "rbac.authorization.k8s.io/v1"),
    **dict.fromkeys(("clusterqueues", "localqueues", "resourceflavors"), "kueue.x-k8s.io/v1beta2"),
    **dict.fromkeys(("deviceclasses", "resourceslices", "resourceclaims", "resourceclaimtemplates"), "resource.k8s.io/v1"),
    **dict.fromkeys(("mutatingwebhookconfigurations", "validatingwebhookconfigurations"), "admissionregistration.k8s.io/v1"),
}
CLUSTER_SCOPED = {"namespaces", "nodes", "customresourcedefinitions", "clusterroles", "clusterrolebindings", "clusterqueues",
                  "resourceflavors", "mutatingwebhookconfigurations", "validatingwebhookconfigurations", "deviceclasses", "resourceslices",
                  "nodepools", "kwoknodeclasses", "storageclasses", "persistentvolumes", "priorityclasses"}
CONNECTION_ERRORS = (OSError, http.client.HTTPException)


class ApiError(Exception):
    def __init__(self, status: int, text: str):
        super().__init__(f"{status}: {text}")
        self.status = status


class Api:
    """Access to one namespace, safe to share between threads. A name may end in a subresource, as in `my-pod/status`."""

    def __init__(self, port: int, ca_file, token: str, graph_version: str, namespace: str):
        self.port, self.namespace = port, namespace
        self.groups = GROUPS | dict.fromkeys((GRAPHS, ADAPTERS), f"nvidia.com/{graph_version}")
        self.tls = ssl.create_default_context(cafile=ca_file)
        self.headers = {"Authorization": f"Bearer {token}", "User-Agent": "test-harness"}
        self.idle = queue.SimpleQueue()

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, timeout=TIMEOUT_S)

    def close(self) -> None:
        with contextlib.suppress(queue.Empty):
            while True:
                self.idle.get_nowait().close()

    def request(self, method: str, path: str, body=None, content_type: str = "application/json"):
        try:
            connection, reused = self.idle.get_nowait(), True
        except queue.Empty:
            connection, reused = self.connect(), False
        try:
            connection.request(method, path, None if body is None else json.dumps(body), self.headers | {"Content-Type": content_type})
            response = connection.getresponse()
            text = response.read().decode()
        except CONNECTION_ERRORS:
            connection.close()
            if reused:  # The server closes idle connections.
                return self.request(method, path, body, content_type)
            raise
        self.idle.put(connection)
        if response.status >= 300:
            raise ApiError(response.status, f"{method} {path}: {text}")
        return json.loads(text) if text.startswith("{") else text

    def path(self, resource: str, name: str = "") -> str:
        group = f"/apis/{self.groups[resource]}" if resource in self.groups else "/api/v1"
        scope = "" if resource in CLUSTER_SCOPED else f"/namespaces/{self.namespace}"
        return f"{group}{scope}/{resource}/{name}".rstrip("/")

    def create(self, obj: dict, query: str = "") -> dict:
        resource = obj["kind"].lower() + ("es" if obj["kind"].endswith("s") else "s")
        return self.request("POST", self.path(resource) + query, {"apiVersion": self.groups.get(resource, "v1")} | obj)

    def get(self, resource: str, name: str) -> dict | None:
        try:
            return self.request("GET", self.path(resource, name))
        except ApiError as error:
            if error.status == 404:
                return None
            raise

    def items(self, resource: str) -> list[dict]:
        return self.request("GET", self.path(resource))["items"]

    def patch(self, resource: str, name: str, patch: dict | list) -> dict:
        """Sends a list as a JSON patch, and a dictionary as a merge patch."""
        kind = "json" if isinstance(patch, list) else "merge"
        return self.request("PATCH", self.path(resource, name), patch, f"application/{kind}-patch+json")

    def delete(self, resource: str, name: str) -> None:
        self.request("DELETE", self.path(resource, name))


class Informer:
    """Keeps `objects`, by name, up to date through a watch, and sets the event `changed`."""

    def __init__(self, api: Api, resource: str, changed: threading.Event):
        self.api, self.resource, self.changed = api, resource, changed
        self.objects: dict[str, dict] = {}
        self.closed = threading.Event()
        self.socket = None
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        while not self.closed.is_set():
            with contextlib.suppress(ApiError, ValueError, *CONNECTION_ERRORS), contextlib.closing(self.api.connect()) as connection:
                self.watch(connection)
            self.closed.wait(0.3)

    def watch(self, connection) -> None:
        path = self.api.path(self.resource)
        listing = self.api.request("GET", path + "?resourceVersion=0")
        self.objects = {obj["metadata"]["name"]: obj for obj in listing["items"]}
        self.changed.set()
        connection.request("GET", f"{path}?watch=1&resourceVersion={listing['metadata']['resourceVersion']}", headers=self.api.headers)
        self.socket = connection.sock
        for line in connection.getresponse():
            event = json.loads(line)
            if event.get("type", "ERROR") == "ERROR" or self.closed.is_set():
                return
            name = event["object"]["metadata"]["name"]
            objects = self.objects | {name: event["object"]}  # A copy, because other threads iterate over the old one.
            if event["type"] == "DELETED":
                del objects[name]
            self.objects = objects
            self.changed.set()

    def close(self) -> None:
        self.closed.set()
        if self.socket:
            with contextlib.suppress(OSError):
                self.socket.shutdown(socket.SHUT_RDWR)
