"""Deployments that are added, renamed and removed while the process runs."""

import json

from harness.nodes import NodeCase
from harness.support import until

RULES = [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["get"]},
         {"apiGroups": ["apps"], "resources": ["deployments/scale"], "verbs": ["get", "patch"]},
         {"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": ["get", "create", "update"]},
         {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]}]


def entry(name, workload, **more):
    return {"name": name, "kubernetes": {"decode_workload": f"deployment/{workload}"},
            "scrape": {"targets": [{"service": workload}]}} | more


class Reload(NodeCase):
    def write(self, *entries):
        config = {"mode": "agg", "environment": "kubernetes", "ttft": 500, "itl": 50, "decode_engine_num_gpu": 1, "max_gpu_budget": 5,
                  "load_adjustment_interval": 1, "enable_throughput_scaling": False, "deployments": entries}
        (self.folder / "next").write_text(json.dumps(config))
        return (self.folder / "next").replace(self.folder / "planner.yaml")

    def test_workloads_are_taken_and_left_without_a_restart(self):
        self.create_pool("chat", 2, room=4)
        self.grant(RULES)
        planner = self.launch(["serve", "--config", str(self.write(entry("chat", "chat")))], {"KUBECONFIG": self.kubeconfig()})

        self.write(entry("chat", "chat"), entry("twin", "chat"), entry("code", "code", min_endpoint=2))
        planner.err.until("refused twin: .*chat and twin would both scale deployment/chat")
        planner.err.until("refused code: ")
        self.create_pool("code", 1, room=4)
        self.wait_ready(chat=2, code=2)

        self.write(entry("talk", "chat", min_endpoint=3))
        planner.err.until("talk: takes over deployment/chat from chat")
        self.wait_ready(chat=3, code=2)
        until(lambda: not self.api.get("leases", "code-dynaplan")["spec"].get("holderIdentity"), "the Lease of code is released")
        self.assertLessEqual(self.peak.gpus, 5)
        self.assertEqual(planner.stop(), 0)
