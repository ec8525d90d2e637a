"""Marks pods as running, and starts and registers an engine for each worker pod. No container runs."""

import itertools

from . import graphs
from .api import WORKERS, Api, Informer
from .dynamo_operator import HASH_LABEL, POOL_LABEL, TYPE_LABEL, label
from .engines import Engines


class Kubelet:
    def __init__(self, api: Api, engines: Engines, changed):
        self.api, self.engines = api, engines
        self.pods = Informer(api, "pods", changed)
        self.limits: dict[str, int | None] = {}
        self.running: dict[str, tuple[str, str]] = {}
        self.registered: set[str] = set()
        self.hosts = itertools.cycle(range(1, 255))
        self.paused = False
        self.waits_for_scheduler = False
        self.on_start = lambda pod, address: None
        self.on_reconcile = lambda pods: None

    def close(self) -> None:
        self.pods.close()

    def limit(self, pool: str, pods: int | None) -> None:
        """Leaves new pods Pending while this many of the same pool and generation run. None removes the limit."""
        self.limits[pool] = pods

    def reconcile(self) -> None:
        if self.paused:
            return
        pods = self.pods.objects
        self.running = {name: group for name, group in self.running.items() if name in pods}
        for name in self.registered - pods.keys():
            self.engines.stop(name)
            self.registered.remove(name)
            self.api.delete(WORKERS, name)
        for name, pod in pods.items():
            if self.waits_for_scheduler and "nodeName" not in pod["spec"]:
                continue
            group = (label(pod, POOL_LABEL), label(pod, HASH_LABEL))
            limit = self.limits.get(group[0])
            if name not in self.running and (limit is None or list(self.running.values()).count(group) < limit):
                self.start(name, pod)
                self.running[name] = group
        self.on_reconcile(pods)

    def start(self, name: str, pod: dict) -> None:
        containers = pod["spec"]["containers"]
        if label(pod, TYPE_LABEL) in graphs.WORKER_TYPES and name not in self.registered:
            records = self.engines.start(name, label(pod, TYPE_LABEL), containers[0]["env"][0]["value"])
            self.api.create({"kind": "DynamoWorkerMetadata", "metadata": {"name": name}, "spec": {"data": records}})
            self.registered.add(name)
        address = f"192.0.2.{next(self.hosts)}"  # Only a record: EndpointSlices reject loopback addresses.
        self.on_start(pod, address)
        self.api.patch("pods", f"{name}/status", {"status": {
            "phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"name": c["name"], "image": c["image"], "ready": True, "state": {"running": {}}} for c in containers]}})
