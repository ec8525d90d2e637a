"""Two models borrow GPUs from each other through Kueue."""

import re
import time

import yaml

from harness.controllers import KUEUE_LABEL
from harness.loop import QUICK, LoopCase
from harness.support import ROOT, until

GUIDE = (ROOT / "docs/guides/shared-gpus.md").read_text()


class Cohort(LoopCase):
    def create_queues(self) -> None:
        """Each model gets the guide's ClusterQueue, with 3 GPUs."""
        (queue,) = [yaml.safe_load(text) for text in re.findall(r"```yaml\n(.*?)```", GUIDE, re.S) if "ClusterQueue" in text]
        self.api.patch("namespaces", self.namespace, {"metadata": {"labels": {KUEUE_LABEL: ""}}})
        self.api.create({"kind": "ResourceFlavor", "metadata": {"name": queue["spec"]["resourceGroups"][0]["flavors"][0]["name"]}})
        for model in ("chat", "code"):
            self.api.create(queue | {"metadata": {"name": model}})
            self.api.create({"kind": "LocalQueue", "metadata": {"name": model}, "spec": {"clusterQueue": model}})

    def preemptions(self) -> int:
        return sum(event["reason"] == "Preempted" for event in self.api.items("events"))

    def test_a_model_that_is_preempted_waits_for_its_gpus(self):
        self.create_queues()
        self.add_nodes("gpu", 12)
        planners, clients = {}, self.kubelet.clients
        for model in ("chat", "code"):
            self.create_workload(model, 1, model, "gpu", {"kueue.x-k8s.io/queue-name": model})
        for model, rate in (("chat", 75), ("code", 8)):
            planners[model] = self.serve(model, rate=rate, settings=QUICK, model=model)
        until(lambda: len(self.kubelet.serving("chat")) > 3, "chat borrows")
        self.wait_in_time(clients["chat"])

        clients["code"].rate = 50
        until(lambda: len(self.kubelet.serving("code")) == 3, "code takes its GPUs back")
        self.wait_in_time(clients["code"])
        self.wait_explained(planners["chat"], "chat", "ReplicasCannotStart", "cannot start", "SchedulingGated")
        self.serve_for(20)
        preempted, settled_at = self.preemptions(), time.monotonic()
        self.assertGreater(preempted, 0)
        self.assertGreater(self.serve_for(60, clients["code"]), 0.97)
        self.assertEqual((self.preemptions(), len(self.kubelet.serving("chat"))), (preempted, 3))
        self.assertEqual(planners["chat"].state()["inventory"]["decode"]["ready"], 3)
        self.assertLess(self.counts.now["chat"], 12, "gated replicas are ordered again and again")
        self.assertLessEqual(sum(at > settled_at and name == "chat" for at, name, _, _ in self.counts.changes), 4)

        clients["code"].rate = 8
        self.wait_in_time(clients["chat"])
        print(self.id(), ", ".join(f"{name} {new} at {at - self.began:.0f} s" for at, name, _, new in self.counts.changes), flush=True)
