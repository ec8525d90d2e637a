"""Budgets by GPU type and by namespace. The types come from the node selectors."""

import json

from harness.case import set_flags
from harness.models import CALM, SETTINGS, ModelsCase
from harness.support import until
from harness.workloads import workload_rules

PRODUCTS = {"chat": "NVIDIA-H100-80GB-HBM3", "embed": "NVIDIA-L4", "draw": "NVIDIA-L40S"}
# The low utilization makes these rates want 4 replicas and 1, without an overload.
BUSY, QUIET, UTILIZATION = 4 * CALM, CALM / 2, 20


class GpuTypes(ModelsCase):
    def create_models(self) -> None:
        self.add_nodes("gpu", 1, gpus=16)
        for node, (name, product) in zip(self.nodes["gpu"], PRODUCTS.items()):
            self.kubectl(f"label node {node} nvidia.com/gpu.product={product}")
            manifest = self.manifest(name)
            manifest["spec"]["template"]["spec"]["nodeSelector"]["nvidia.com/gpu.product"] = product
            self.create_model(manifest, QUIET if name == "draw" else BUSY, service=False)

    def configure(self, h100: int, namespace: int = 20) -> str:
        (new := self.folder / "new.json").write_text(json.dumps({
            "gpu_budgets": {"H100": h100, "L4": 3, "*": 1}, "namespace_budgets": {self.namespace: {"max_gpus": namespace}},
            "target_utilization": UTILIZATION, "journal": {"dir": str(self.folder / "journal")}, "kubernetes": {"leader_election": False},
            "deployments": [{"name": name, "kubernetes": {"decode_workload": f"deployment/{name}"}} for name in PRODUCTS]}))
        return str(new.replace(self.folder / "planner.json"))

    def budget(self, gpu_type: str) -> dict:
        return next(one for one in self.server.call("GET", "/v1/deployments")[1]["budget"]["gpu_types"] if one["name"] == gpu_type)

    def test_freed_l4s_do_not_let_a_model_on_h100s_grow(self):
        self.create_models()
        self.grant([{key: value for key, value in rule.items() if key != "resourceNames"} for rule in workload_rules()])
        self.server = self.launch(["serve", "--config", self.configure(2), *set_flags(SETTINGS)], {"KUBECONFIG": self.kubeconfig()})
        self.wait_serving("chat", 2)
        self.wait_serving("embed", 3)
        self.wait_status("NVIDIA-L40S, matches no single entry")
        until(lambda: any((one["involvedObject"]["name"], one["reason"]) == ("draw", "GpuBudget") for one in self.api.items("events")),
              "an Event names the type without a budget")

        self.set_rate("embed", QUIET)
        until(lambda: self.budget("L4")["held"] == 1 and self.budget("H100")["wanted"] > 2, "L4s are free, and H100s are wanted")
        self.wait_ticks(10)
        self.assertEqual(max(new for _, name, _, new in self.counts.changes if name == "chat"), 2)
        self.wait_status("by gpu_budgets.H100, which is 2")
        self.assertIn('dynaplan_type_gpus{gpu_type="H100",what="held"} 2', self.server.call("GET", "/metrics")[1].splitlines())

        self.configure(3)
        self.wait_serving("chat", 3)
        self.configure(3, namespace=3)
        until(lambda: self.counts.now == dict.fromkeys(PRODUCTS, 1), "the namespace is within its limit")

        self.server.stop()
        for name in (*PRODUCTS, "_budget"):
            replayed = self.run_tool(self.dynaplan, "replay", str(self.folder / "journal" / name), "--json")
            self.assertEqual(replayed.returncode, 0, replayed.stderr)
            self.assertGreater(json.loads(replayed.stdout)["summary"]["effects_verified"], 0, name)
