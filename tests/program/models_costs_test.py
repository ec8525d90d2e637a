#!/usr/bin/env python3
"""What the nodes and the models on them cost. Usage: models_costs_test.py DYNAPLAN"""

import csv
import json
import pathlib
import subprocess

from api_document import ApiDocument
from models_case import DYNAPLAN, WAIT_S, run_cases
from models_nodes_test import PARTS, WHOLE_NODES, NodesCase, samples

from fake_cluster_nodes import GPU, GPU_TYPE

API = ApiDocument(pathlib.Path(__file__).resolve().parents[2] / "proto" / "decisions-api.yaml")


class Costs(NodesCase):
    def usage(self) -> dict:
        usage = json.loads(self.printed("usage", "--json"))
        API.validate({"$ref": "#/components/schemas/Usage"}, usage)
        return usage

    def paid(self) -> dict:
        return self.planner.get("/v1/usage").get("nodes", {}).get("paid", {"hours": 0})

    def stored(self, *words: str) -> str:
        done = subprocess.run([DYNAPLAN, "usage", *words, "--journal", self.planner.folder / "journal"], capture_output=True, text=True,
                              timeout=WAIT_S)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def teams(self) -> dict:
        return {team["namespace"]: (list(team.get("paid_gpus", {}).values()), team["cost_per_hour"])
                for team in self.planner.status()["teams"]}

    def check_bill(self, nodes: dict, key: str = "bill") -> None:
        for part in PARTS:
            for figure in "gpu_hours", "cost":
                self.assertAlmostEqual(sum(line[figure] for line in nodes[key] if line["use"] == part), nodes["paid"][part][figure])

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
        stored = json.loads(self.stored("--json"))
        self.assertGreaterEqual(stored["nodes"]["paid"]["hours"], before["hours"])
        self.assertEqual([row["namespace"] for row in stored["deployments"]], ["a", "b"])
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
        self.assertRegex(table, r"(?m)^NAMESPACE +MODELS +SPARE +OTHER +IDLE +GPU-HOURS +COST\na .*\nb .*\nml .*\n\(idle\) .*\ntotal ")
        self.check_bill(usage["nodes"])
        self.assertRegex(table, r"PAID FOR .*\nmodels .*\nspare replicas .*\nother workloads .* 15% .*\nidle .* 50% .*\ntotal .* 100% ")
        for words in (["--csv"], ["--csv", "--hourly"]):
            rows = csv.DictReader(self.printed("usage", *words).splitlines())
            self.assertEqual({row["model"]: row["namespace"] for row in rows},
                             {"a_chat": "a", "b_code": "b", "a_chat (spare)": "a", "(other)": "ml", "(idle)": ""})
        self.assertEqual(self.counts(chat), [])

    def test_the_teams_pay_for_their_spare_replicas_and_other_pods(self) -> None:
        self.add_nodes("n1", "n2")
        chat, code = self.add_model("chat", "n1 n1 n1"), self.add_model("code", "n2", namespace="b", gpus=1)
        self.add_model("typo", "n2", namespace="b", tfft="1s")
        self.cluster.add_pod("ml", "job", 3, "n2")
        self.start(chat, code, settings=WHOLE_NODES | {"gpu_price": 2.5})
        self.wait_equal(self.teams, {"a": ([2, 4, 0], 15), "b": ([1, 0, 2], 7.5), "ml": ([0, 0, 3], 7.5)})
        API.validate({"$ref": "#/components/schemas/Status"}, self.planner.status())
        self.assertRegex(self.printed("status"), r"(?m)^a .* 6 \(4 spare\) +15\nb .* 3 \(2 other\) +7.5\nml .* 7.5\n\(idle\) .* 4 +10$")
        self.planner.wait_for(lambda: self.paid().get("spare", {}).get("gpu_hours"), "spare replicas are stored")
        self.planner.stop()
        nodes = json.loads(self.stored("--json", "--hourly"))["nodes"]
        self.check_bill(nodes)
        self.check_bill(nodes, "hourly_bill")
        others = {line["namespace"]: line["cost"] / nodes["paid"]["hours"] for line in nodes["bill"] if line["use"] == "other"}
        self.assertEqual({name: round(cost, 2) for name, cost in others.items()}, {"b": 5, "ml": 7.5})
        models = sum(row["cost"] for row in json.loads(self.stored("--json"))["deployments"])
        for words in ["--csv"], ["--csv", "--hourly"]:
            listed = sum(float(row["cost"] or 0) for row in csv.DictReader(self.stored(*words).splitlines()))
            self.assertAlmostEqual(listed - models, nodes["paid"]["total"]["cost"] - nodes["paid"]["models"]["cost"])

        (self.planner.folder / "journal/_cluster.teams").unlink()  # as release 0.7.0 has left it
        self.check_bill(json.loads(self.stored("--json"))["nodes"])
        self.assertRegex(self.stored(), r"(?ms)^NAMESPACE +MODELS +GPU-HOURS +COST [^\n]*\na +1 .*^\(unknown\) ")

    def test_a_slice_or_a_share_costs_its_part_of_a_gpu(self) -> None:
        sliced = {GPU + ".count": "56", GPU_TYPE: "NVIDIA-H100-80GB-HBM3-MIG-1g.10gb"}
        shared = {GPU + ".count": None, "cloud.google.com/gke-max-shared-clients-per-gpu": "4"}
        for name, units, labels in ("sliced", 56, sliced), ("shared", 32, shared):
            self.cluster.add_node(name, devices={GPU: units}).patch({"metadata": {"labels": labels}})
        chat, code = self.add_model("chat", "sliced", gpus=7), self.add_model("code", "shared", namespace="b")
        self.cluster.add_pod("ml", "job", 1, "shared")
        self.start(chat, code, settings=WHOLE_NODES | {"gpu_price": 2})
        self.wait_gpus(1.5, 0, 0.25, 14.25)
        self.wait_equal(self.teams, {"a": ([1, 0, 0], 2), "b": ([0.5, 0, 0], 1), "ml": ([0, 0, 0.25], 0.5)})
        self.wait_equal(lambda: {name: (row["gpus"], row["cost_per_hour"]) for name, row in self.planner.running().items()},
                        {"a_chat": (7, 2), "b_code": (2, 1)})
        self.wait_ticks()
        for row in self.usage()["deployments"]:
            self.assertAlmostEqual(row["cost"] / row["gpu_hours"], 2, places=3)

    def test_a_standby_with_its_own_volume_states_what_the_leader_does(self) -> None:
        settings = {"gpu_price": 2.5, "scale_down_rate": 25}
        self.start_with_spare(settings)
        self.planner = self.serve(WHOLE_NODES | settings, "standby")
        self.planner.wait_state("a_chat", "scaling")
        self.wait_gpus(2, 6, 0, 0)
        self.wait_equal(lambda: [self.planner.running()["a_chat"][key] for key in ("leader", "cost_per_hour")], [False, 5])
        self.planner.wait_for(lambda: self.paid().get("spare", {}).get("gpu_hours"), "the standby has stored the spare replicas")
        self.check_bill(self.usage()["nodes"])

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
