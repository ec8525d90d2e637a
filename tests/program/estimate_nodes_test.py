"""What estimate says about today's GPU nodes, from the series of kube-state-metrics. Usage: estimate_nodes_test.py DYNAPLAN"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from estimate_fleets import DAY_S
from estimate_series import REPLICAS, Page, engines, pod_state
from history_fleets import Backfill

DYNAPLAN = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lint"))

import case_runner  # noqa: E402

CAVEAT = "It is money only if their nodes go."
DAY = range(0, DAY_S + 1, 240)
SLICE = "nvidia_com_mig_1g_10gb"
CLIENTS, PRODUCT = "label_cloud_google_com_gke_max_shared_clients_per_gpu", "label_nvidia_com_gpu_product"


def node(name: str, count: int = 8, times: range = DAY, resource: str = "nvidia_com_gpu") -> Page:
    return Page({"node": name, "resource": resource}, times, {"kube_node_status_capacity": [count] * len(times)})


def node_label(of: str, label: str, value: str) -> Page:
    return Page({"node": of, label: value}, DAY, {"kube_node_labels": [1] * len(DAY)})


def pod(name: str, gpus: int = 2, **labels: str) -> Page:
    return pod_state(name, gpus, DAY, **labels)


def phase(of: str, name: str, value: int) -> Page:
    return Page({"namespace": "prod", "pod": of, "phase": name}, DAY, {"kube_pod_status_phase": [value] * len(DAY)})


def all_histories() -> dict[str, list[Page]]:
    """The model's pods fill the node a, and another pod has 2 GPUs of b."""
    models = [pod(f"chat-{i}") for i in range(REPLICAS)]
    cluster = [*models, node("a"), node("b"), node("b", 96, resource="cpu"), node("plain", 0), pod("job", node="b"),
               phase("job", "Running", 1), phase("job", "Succeeded", 0)]
    histories = {
        "plain": cluster,
        "no nodes": models,
        "two exporters": [page.relabelled(instance=name) for page in cluster for name in "xy"],
        "pods that hold nothing": [*cluster, pod("done", node="b"), phase("done", "Succeeded", 1),
                                   pod("pending").relabelled(node=None)],
        "a node for half the day": [*cluster, node("c", times=DAY[:len(DAY) // 2])],
        "a node of slices": [*cluster, node("mig", 0), node("mig", 56, resource=SLICE), pod("small", 1, node="mig", resource=SLICE)],
        "slices named as GPUs": [*cluster, node("single", 56), pod("small", 1, node="single")],
        "shared GPUs": [*cluster, node("shared", 4), pod("small", 1, node="shared"), node("sliced", 7),
                        node_label("shared", CLIENTS, "4"), node_label("b", CLIENTS, "1"),
                        node_label("sliced", PRODUCT, "NVIDIA-H200-MIG-1g.18gb"), node_label("a", PRODUCT, "NVIDIA-H200")],
        "pods of an unknown node": [*cluster, pod("elsewhere", 4, node="c")],
    }
    return {name: engines() + pages for name, pages in histories.items()}


HISTORIES = all_histories()
STARTS = {name: 1_780_002_000 + i * (DAY_S + 14_400) for i, name in enumerate(HISTORIES)}


@unittest.skipUnless(os.environ.get("CI") or (shutil.which("prometheus") and shutil.which("promtool")), "needs prometheus and promtool")
class Nodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        backfill = Backfill(0)
        backfill.lines = [line for name, pages in HISTORIES.items() for page in pages for line in page.lines(STARTS[name], 1)]
        server = backfill.serve(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        cls.addClassCleanup(server.close)
        cls.url = "http://" + server.err.wait_for(r"address=(127\.0\.0\.1:[1-9]\d*)")
        server.err.wait_for("Server is ready")

    def estimate(self, history: str, *words: str) -> str:
        period = f"{STARTS[history]}/{STARTS[history] + DAY_S}"
        done = subprocess.run([DYNAPLAN, "estimate", self.url, "--period", period, *words], capture_output=True, text=True, timeout=200,
                              env={})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def check_hours(self, history: str, nodes: float = 2, idle_gpus: float = 6) -> None:
        found = json.loads(self.estimate(history, "--json"))["nodes"]
        for name, mean in (("node_hours", nodes), ("gpu_hours", 8 * nodes), ("idle_gpu_hours", idle_gpus)):
            self.assertAlmostEqual(found[name] / (24 * mean), 1, delta=0.02, msg=found)

    def test_the_idle_share_is_stated(self) -> None:
        self.check_hours("plain")
        self.assertRegex(self.estimate("plain"),
                         rf"all GPU nodes have 384 GPU-hours in 48 node-hours, and no pod holds 3[78]%.*\n.*{CAVEAT}")

    def test_without_the_nodes_only_the_caveat_remains(self) -> None:
        text = self.estimate("no nodes")
        self.assertIn(CAVEAT, text)
        self.assertNotIn("node-hours", text)
        self.assertNotIn("nodes", json.loads(self.estimate("no nodes", "--json")))

    def test_each_gpu_counts_once_and_only_while_it_is_held(self) -> None:
        for history in ("two exporters", "pods that hold nothing", "pods of an unknown node"):
            with self.subTest(history):
                self.check_hours(history)

    def test_a_node_counts_while_it_exists(self) -> None:
        self.check_hours("a node for half the day", nodes=2.5, idle_gpus=10)

    def test_a_node_of_slices_or_shared_gpus_is_left_out(self) -> None:
        for history in ("a node of slices", "slices named as GPUs", "shared GPUs"):
            with self.subTest(history):
                self.check_hours(history)


if __name__ == "__main__":
    case_runner.run()
