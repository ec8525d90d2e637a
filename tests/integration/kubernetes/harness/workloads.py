"""Workloads whose pods are simulated vLLM engines, on a cluster without Dynamo."""

import sys

from .case import UP_AND_DOWN, eras, set_flags, shipped_rbac
from .control_plane import NODE
from .dynamo_operator import label
from .planner import Planner
from .pods import PodCase
from .proxy import FaultProxy
from .support import ROOT, until

sys.path.append(str(ROOT / "tests/support"))
from fake_vllm import FakeVllm  # noqa: E402

CALM, OVERLOAD = 3, 32  # Requests per second, for one engine.
QUICK = UP_AND_DOWN | {"scrape.interval_s": 0.25}
SETTINGS = QUICK | {"mode": "agg", "environment": "kubernetes", "ttft": 500, "itl": 50, "kubernetes.decode_workload": "deployment/vllm",
                    "scrape.targets": [{"service": "vllm"}]}


def workload_rules() -> list[dict]:
    return shipped_rbac("workload/rbac.yaml")["Role"]["rules"]


def pod_template(app: str = "vllm", gpus: int = 1) -> dict:
    restricted = {"runAsNonRoot": True, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]},
                  "seccompProfile": {"type": "RuntimeDefault"}}
    container = {"name": "vllm", "image": "registry.invalid/vllm", "securityContext": restricted,
                 "resources": {"limits": {"nvidia.com/gpu": gpus} if gpus else {}}}
    return {"metadata": {"labels": {"app": app}}, "spec": {"nodeName": NODE, "containers": [container]}}


@eras("plain")
class WorkloadCase(PodCase):
    """EndpointSlices reject loopback addresses, so planners read them through a proxy that maps pod addresses to loopback."""

    def setUp(self) -> None:
        self.vllm: dict[str, FakeVllm] = {}
        self.addCleanup(lambda: [engine.close() for engine in self.vllm.values()])
        super().setUp()
        self.engine_port, self.rate, self.idle_pods, self.keep_terminating = self.port(), CALM, set(), False
        self.idle_app = None  # None of its pods gets requests, also if it starts later.
        self.proxy = self.closing(FaultProxy(self.api))
        self.proxy.replacements = {b'"192.0.2.': b'"127.0.0.', b'"2001:db8::1"': b'"::1"'}
        self.kubelet.on_start, self.kubelet.on_reconcile = self.start_engine, self.follow_pods

    def start_engine(self, pod: dict, address: str) -> None:
        if label(pod, "app"):
            self.vllm[pod["metadata"]["name"]] = FakeVllm(host=address.replace("192.0.2.", "127.0.0."), port=self.engine_port)

    def follow_pods(self, pods: dict) -> None:
        """Spreads `rate` over the serving pods, and removes the terminating ones."""
        terminating = {name for name, pod in pods.items() if "deletionTimestamp" in pod["metadata"]}
        idle = self.idle_pods | {name for name, pod in pods.items() if label(pod, "app") == self.idle_app}
        serving = (self.vllm.keys() & pods.keys()) - terminating - idle
        for name, engine in self.vllm.items():
            engine.rate = self.rate / len(serving) if name in serving else 0
        if not self.keep_terminating:
            for name in terminating:
                self.api.delete("pods", name + "?gracePeriodSeconds=0")

    def kubeconfig(self, user=None, cluster=None):
        is_admin = user == {"token": self.cluster.admin_token}
        return super().kubeconfig(user, None if is_admin else {"server": self.proxy.url})

    def create_service(self, name: str = "vllm") -> None:
        self.api.create({"kind": "Service", "metadata": {"name": name}, "spec": {
            "selector": {"app": name}, "ports": [{"name": "http", "port": 80, "targetPort": self.engine_port}]}})

    def create_workload(self, kind: str = "Deployment", name: str = "vllm", replicas: int = 1, gpus: int = 1, app: str = "") -> None:
        template = pod_template(app or name, gpus)
        template["spec"]["containers"][0]["ports"] = [{"containerPort": self.engine_port}]
        self.api.create({"kind": kind, "metadata": {"name": name}, "spec": {
            "replicas": replicas, "selector": {"matchLabels": {"app": app or name}}, "template": template}})
        until(lambda: self.api.get(kind.lower() + "s", name)["status"].get("readyReplicas", 0) == replicas, f"{name} is ready")
        if not app:
            self.create_service(name)

    def desired(self, resource: str = "deployments", name: str = "vllm") -> int:
        return self.api.get(resource, name + "/scale")["spec"].get("replicas", 0)

    def set_desired(self, replicas: int) -> None:
        self.api.patch("deployments", "vllm/scale", {"spec": {"replicas": replicas}})

    def serve(self, settings: dict | None = None, rules: list[dict] | None = None, **options) -> Planner:
        self.grant(rules or workload_rules())
        return self.launch(["serve", *set_flags(SETTINGS | (settings or {}))], {"KUBECONFIG": self.kubeconfig()}, **options)

    def wait_workers(self, planner: Planner, names) -> None:
        until(lambda: sorted(engine["worker_id"] for engine in planner.state()["engines"]) == sorted(names), f"the engines are {names}")

    def assert_follows_load(self, replicas) -> None:
        self.rate = OVERLOAD
        until(lambda: replicas() > 1, "the workload scales up")
        self.rate = CALM
        until(lambda: replicas() == 1, "the workload scales down")
