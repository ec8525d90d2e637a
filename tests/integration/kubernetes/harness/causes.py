"""Makes the second replica of the workload `spot` fail to come, in each way that a cluster has."""

import contextlib

from .api import ApiError
from .controllers import KUEUE_LABEL
from .loop import LoopCase
from .planner import Planner
from .support import until


class CauseCase(LoopCase):
    pools = ("spot", "backup")

    def order_one_more(self, cause: str, settings: dict) -> Planner:
        """Returns when the minimum has been raised to 2. The startup time is so long that no deadline passes."""
        gpus = {"unschedulable": self.size, "worker": 2 * self.size - 1}.get(cause, 4 * self.size)
        self.add_nodes("spot", gpus, gpus=1)
        self.add_nodes("backup", 2)
        self.create_workload("spot", 1, labels=self.create_queue() if cause == "gate" else None)
        self.create_workload("backup", 0, cpu=True)
        planner = self.serve(*self.pools, rate=5, settings=settings | {"startup_time_s": 3600})
        self.kubelet.startup_s = 1
        if len(self.pools) > 1:
            until(lambda: "replica_rps" in self.stages(planner)["pools"][0], "spot is measured")
        if cause.endswith("quota"):
            self.limit_pods(self.size + (cause == "leader quota"))
        elif cause == "webhook":
            self.add_webhook()
        elif cause in ("image", "crash"):
            self.kubelet.waiting_reasons["spot"] = "ImagePullBackOff" if cause == "image" else "CrashLoopBackOff"
        self.assertEqual(planner.call("PATCH", "/v1/config", {"min_endpoint": 2})[0], 200)
        return planner

    def create_queue(self) -> dict:
        """Kueue admits one pod. Returns the labels of a workload in that queue."""
        self.api.patch("namespaces", self.namespace, {"metadata": {"labels": {KUEUE_LABEL: ""}}})
        name, flavor = {"name": self.namespace}, {"name": self.namespace, "resources": [{"name": "nvidia.com/gpu", "nominalQuota": 1}]}
        self.api.create({"kind": "ResourceFlavor", "metadata": name})
        self.api.create({"kind": "ClusterQueue", "metadata": name, "spec": {
            "namespaceSelector": {}, "resourceGroups": [{"coveredResources": ["nvidia.com/gpu"], "flavors": [flavor]}]}})
        self.api.create({"kind": "LocalQueue", "metadata": name, "spec": {"clusterQueue": self.namespace}})
        return {"kueue.x-k8s.io/queue-name": self.namespace}

    def limit_pods(self, count: int) -> None:
        """The scope leaves out the pods of `backup`, which request CPU."""
        self.api.create({"kind": "ResourceQuota", "metadata": {"name": "gpus"},
                         "spec": {"hard": {"pods": str(count)}, "scopes": ["BestEffort"]}})
        until(lambda: self.api.get("resourcequotas", "gpus")["status"].get("used"), "the quota is in effect")

    def add_webhook(self) -> None:
        """Nothing listens on its port."""
        self.api.create({"kind": "ValidatingWebhookConfiguration", "metadata": {"name": self.namespace}, "webhooks": [{
            "name": "counts.test.invalid", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": {"url": f"https://127.0.0.1:{self.port()}/"},
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.namespace}},
            "matchConditions": [{"name": "spot", "expression": "request.name == 'spot'"}],
            "rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["*/scale"]}]}]})

        def refused():
            with contextlib.suppress(ApiError):
                return not self.api.patch(self.resource, "spot/scale?dryRun=All", {"spec": {"replicas": 2}})
            return True
        until(refused, "the webhook is in effect")

    def remove_webhook(self) -> None:
        self.api.delete("validatingwebhookconfigurations", self.namespace)
