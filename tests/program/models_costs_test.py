#!/usr/bin/env python3
"""What the nodes and the models on them cost. Usage: models_costs_test.py DYNAPLAN"""

import csv
import json
import pathlib
import subprocess

from api_document import ApiDocument
from models_case import DYNAPLAN, WAIT_S, run_cases
from models_nodes_test import PARTS, WHOLE_NODES, NodesCase, samples

from fake_cluster_nodes import GPU_TYPE

API = ApiDocument(pathlib.Path(__file__).resolve().parents[2] / "proto" / "decisions-api.yaml")


class Costs(NodesCase):
    def usage(self) -> dict:
        usage = json.loads(self.printed("usage", "--json"))
        API.validate({"$ref": "#/components/schemas/Usage"}, usage)
        return usage

    def paid(self) -> dict:
        return self.planner.get("/v1/usage").get("nodes", {}).get("paid", {"hours": 0})

    def test_the_paid_gpus_have_four_parts_and_outlive_a_restart(self) -> None:
        self.add_nodes("n1", "n2")
        self.add_nodes("small", gpus=4, gpu_type="NVIDIA-L4")
        chat = self.add_model("chat", "n1 n1 n1")
        code = self.add_model("code", "small", namespace="b", gpus=1, pod={"nodeSelector": {GPU_TYPE: "NVIDIA-L4"}})
        self.cluster.add_pod("ml", "job", 3, "n2")
        self.cluster.add_pod("ml", "web", 0, "n1")
        self.cluster.add_pod("ml", "done", 2, "n2").patch({"status": {"phase": "Succeeded"}})
        self.start(chat, code, settings=WHOLE_NODES | {"gpu_price": 3, "gpu_prices": {"L4": 0.5}})
        self.wait_gpus(3, 4, 3, 10)
        API.validate({"$ref": "#/components/schemas/Status"}, self.planner.status())
        self.assertEqual(self.nodes()["cost_per_hour"], {"models": 6.5, "spare": 12, "other": 9, "idle": 22.5})
        self.wait_equal(lambda: {name: row["cost_per_hour"] for name, row in self.planner.running().items()}, {"a_chat": 6, "b_code": 0.5})
        status = self.printed("status")
        self.assertIn("3 nodes with 20 GPUs, for 50 an hour: 3 for models, 4 spare, 3 for other workloads, 10 idle.", status)
        self.assertRegex(status, r"(?m)^n1 +6/8 +a_chat 2, a_chat 4 \(spare\) +Stays while a_chat needs it\.$")
        self.assertRegex(status, r"(?m)^n2 +3/8 +ml 3 \(other\) +Stays for other pods, in ml\.$")
        self.wait_equal(lambda: samples(self.planner, "dynaplan_node_gpus", "use"), dict(zip(PARTS, (3, 4, 3, 10))))
        self.assertEqual(samples(self.planner, "dynaplan_nodes", "nodes"), {"models": 2, "paid": 3})
        self.assertEqual(samples(self.planner, "dynaplan_cost_per_hour", "workload_namespace"), {"a": 6, "b": 0.5})
        seconds, cost = (samples(self.planner, f"dynaplan_usage_paid_{name}_total", "use") for name in ("gpu_seconds", "cost"))
        self.assertEqual((set(seconds), set(cost)), (set(PARTS), set(PARTS)))

        self.planner.wait_for(lambda: self.paid().get("spare", {}).get("gpu_hours", 0) > 4 * 5 / 3600, "5 s with spare replicas are stored")
        before = self.paid()
        self.planner.stop()
        stored = subprocess.run([DYNAPLAN, "usage", "--json", "--journal", self.planner.folder / "journal"], capture_output=True, text=True,
                                timeout=WAIT_S)
        self.assertGreaterEqual(json.loads(stored.stdout)["nodes"]["paid"]["hours"], before["hours"])
        self.assertEqual([row["namespace"] for row in json.loads(stored.stdout)["deployments"]], ["a", "b"])
        self.planner.start()
        self.wait_gpus(3, 4, 3, 10)
        usage = self.usage()
        paid = usage["nodes"]["paid"]
        for part in PARTS:
            self.assertGreaterEqual(paid[part]["gpu_hours"], before[part]["gpu_hours"], part)
        for figure, an_hour in (("gpu_hours", 20), ("cost", 50)):
            self.assertAlmostEqual(sum(paid[part][figure] for part in PARTS), paid["total"][figure])
            self.assertAlmostEqual(paid["total"][figure] / paid["hours"], an_hour, places=3)
        self.assertAlmostEqual(paid["node_hours"] / paid["hours"], 3, places=3)
        self.assertAlmostEqual(paid["other"]["gpu_hours"] / paid["hours"], 3, places=3)
        self.assertAlmostEqual(usage["total"]["gpu_hours"], paid["models"]["gpu_hours"], delta=7 * 12 / 3600)  # they are stored in turn
        self.assertEqual([(row["namespace"], row["models"], row["cost"]) for row in usage["namespaces"]],
                         [(row["namespace"], 1, row["cost"]) for row in usage["deployments"]])
        for row, price in zip(usage["deployments"], (3, 0.5)):
            self.assertAlmostEqual(row["cost"] / row["gpu_hours"], price, places=3)
        table = self.printed("usage")
        self.assertRegex(table, r"(?m)^NAMESPACE +MODELS +GPU-HOURS +COST .*\na +1 .*\nb +1 ")
        self.assertRegex(table, r"PAID FOR .*\nmodels .*\nspare replicas .*\nother workloads .* 15% .*\nidle .* 50% .*\ntotal .* 100% ")
        for words in (["--csv"], ["--csv", "--hourly"]):
            rows = csv.DictReader(self.printed("usage", *words).splitlines())
            self.assertEqual({row["model"]: row["namespace"] for row in rows}, {"a_chat": "a", "b_code": "b"})
        self.assertEqual(self.counts(chat), [])

    def test_a_model_has_the_price_of_its_nodes_and_follows_an_edit(self) -> None:
        self.add_nodes("n1")
        self.add_nodes("n2", gpu_type="NVIDIA-L4")
        self.start(self.add_model("chat", "n1 n2", needs=2), settings=WHOLE_NODES | {"gpu_price": 9, "gpu_prices": {"H100": 4, "L4": 1}})
        for edit, cost in ({}, 10), ({"gpu_prices": {"H100": 4, "L4": 2}}, 12), ({"gpu_prices": {"L4": 2}, "gpu_price": 5}, 14):
            self.planner.configure(edit)
            self.wait_equal(lambda: self.planner.running()["a_chat"]["cost_per_hour"], cost)
            self.wait_equal(lambda: self.nodes().get("cost_per_hour", {}).get("models"), cost)
        self.assertNotIn("restart", self.planner.program.err.text)

    def test_wrong_prices_are_named(self) -> None:
        for settings, says in (({"gpu_price": -1}, "gpu_price: must be"), ({"gpu_prices": [1]}, "gpu_prices: must be"),
                               ({"gpu_prices": {"L4": "cheap"}}, "gpu_prices: L4: must be a price"),
                               ({"gpu_prices": {"L4": -1}}, "gpu_prices: L4: must be a price"),
                               ({"kubernetes.whole_nodes": True}, "kubernetes.whole_nodes: requires environment: kubernetes")):
            with self.subTest(settings):
                (self.folder / "planner.json").write_text(json.dumps({"mode": "agg", "ttft": 500, "itl": 50} | settings))
                done = subprocess.run([DYNAPLAN, "config", "check", self.folder / "planner.json"], capture_output=True, text=True,
                                      timeout=WAIT_S)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(says, done.stderr + done.stdout)


if __name__ == "__main__":
    run_cases()
