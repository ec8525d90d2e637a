"""Pools whose pods the real kube-scheduler places on node objects."""

from typing import Any

from .api import Informer
from .case import eras
from .planner import Planner
from .support import until
from .workloads import WorkloadCase, pod_template

POOL_SETTINGS = {"kubernetes.decode_workload": None, "scrape.targets": None, "kubernetes.unschedulable_grace_s": 1}
LIST_PODS = {"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}


def pool(name: str, price: float, **more: Any) -> dict:
    return {"name": name, "price": price, "workload": f"deployment/{name}", "scrape": {"targets": [{"service": name}]}} | more


class GpuPeak:
    """The most GPUs that the Deployments have asked for at once. It sees every change, in order."""

    def __init__(self) -> None:
        self.deployments: Informer | None = None
        self.gpus = 0

    def set(self) -> None:
        specs = [deployment["spec"] for deployment in self.deployments.objects.values()] if self.deployments else []
        each = [int(spec["template"]["spec"]["containers"][0]["resources"].get("limits", {}).get("nvidia.com/gpu", 0)) for spec in specs]
        self.gpus = max(self.gpus, sum(spec["replicas"] * gpus for spec, gpus in zip(specs, each)))


@eras("plain")
class NodeCase(WorkloadCase):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.start_scheduler()
        self.kubelet.waits_for_scheduler = True
        self.peak = GpuPeak()
        self.peak.deployments = self.closing(Informer(self.api, "deployments", self.peak))

    def add_node(self, pool_name: str, gpus: int) -> None:
        name, room = f"{self.namespace}-{pool_name}", {"pods": "100", "cpu": "100", "nvidia.com/gpu": str(gpus)}
        self.api.create({"kind": "Node", "metadata": {"name": name, "labels": {self.namespace: pool_name}},
                         "status": {"capacity": room, "allocatable": room}})
        self.api.patch("nodes", name, {"spec": {"taints": None}})  # A new node is tainted as not ready.

    def remove_node(self, pool_name: str) -> None:
        """Also deletes the node's pods, as the pod garbage collector would after a minute."""
        name = f"{self.namespace}-{pool_name}"
        self.api.delete("nodes", name)
        for pod in self.api.items("pods"):
            if pod["spec"].get("nodeName") == name:
                self.api.delete("pods", pod["metadata"]["name"] + "?gracePeriodSeconds=0")

    def create_pool(self, name: str, replicas: int, *, room: int, gpus: int = 1, **container: Any) -> None:
        """Creates a Deployment, its Service, and a node with `room` GPUs."""
        self.add_node(name, room)
        template = pod_template(name, gpus)
        template["spec"] = {"nodeSelector": {self.namespace: name}, "containers": [template["spec"]["containers"][0] | container]}
        self.api.create({"kind": "Deployment", "metadata": {"name": name},
                         "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}})
        self.create_service(name)
        until(lambda: self.ready(name) == replicas, f"{name} is ready")

    def ready(self, name: str) -> int:
        return self.api.get("deployments", name)["status"].get("readyReplicas", 0)

    def wait_ready(self, **counts: int) -> None:
        until(lambda: {name: self.ready(name) for name in counts} == counts, f"the ready replicas are {counts}")

    def serve_pools(self, pools: list[dict], settings: dict | None = None, *, pods: dict | None = LIST_PODS, **options: Any) -> Planner:
        rules = [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["get"]},
                 {"apiGroups": ["apps"], "resources": ["deployments/scale"], "verbs": ["get", "patch"]},
                 {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]}]
        return self.serve(POOL_SETTINGS | {"pools": pools} | (settings or {}), rules + ([pods] if pods else []), **options)
