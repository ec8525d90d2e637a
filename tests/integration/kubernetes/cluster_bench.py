"""Benchmarks on real controllers, with the default intervals. Run them with `run.py PROGRAM --bench`."""

import concurrent.futures
import pathlib
import re
import statistics
import time

from harness.causes import CauseCase
from harness.loop import LoopCase
from harness.support import until
from harness.workloads import pod_template

GRACE_S = 30
NOTICE_S, STARTUP_S, PERIOD_S, RATE = 120, 60, 600, 70
FOREIGN_PODS = 5000


class Fallback(CauseCase):
    """From the planner's order, which the cause follows at once, to the order of the fallback."""

    def measure(self, cause: str) -> None:
        planner = self.order_one_more(cause, {"kubernetes.unschedulable_grace_s": GRACE_S})
        until(planner.decisions, "the replica is ordered")
        ordered_at = time.monotonic()
        until(lambda: self.counts.now["backup"], "the fallback is ordered")
        print(f"fallback, {self.kind}, {cause}: the grace time and {time.monotonic() - ordered_at - GRACE_S:.1f} s", flush=True)

    def test_unschedulable(self):
        self.measure("unschedulable")

    def test_quota(self):
        self.measure("quota")

    def test_webhook(self):
        self.measure("webhook")

    def test_image(self):
        self.measure("image")

    def test_crash(self):
        self.measure("crash")

    def test_gate(self):
        self.measure("gate")


class FallbackOfGroups(Fallback):
    kind = "LeaderWorkerSet"
    test_gate = None  # The tests' Kueue manages only Deployments.

    def test_worker(self):
        self.measure("worker")


class SpotLoss(LoopCase):
    def measure(self, notice: bool) -> None:
        for name, nodes, replicas in (("spot", 6, 5), ("backup", 12, 0)):
            self.add_nodes(name, nodes)
            self.create_workload(name, replicas)
        self.serve("spot", "backup", rate=RATE, settings={"startup_time_s": STARTUP_S, "max_gpu_budget": 16})
        self.serve_for(60)
        begin = time.monotonic()
        for node in self.nodes["spot"] if notice else ():
            self.api.patch("nodes", node, {"spec": {"taints": [{"key": "aws-node-termination-handler/spot-itn", "effect": "NoSchedule"}]}})
        self.serve_for(NOTICE_S)
        self.kubelet.lose_nodes(self.nodes["spot"])
        self.serve_for(PERIOD_S - NOTICE_S)
        print(f"loss of a pool, {'with' if notice else 'without'} notice: {1 - self.client.attainment(begin):.2%} of the requests missed;",
              ", ".join(f"{name} {new} at {at - begin:.0f} s" for at, name, _, new in self.counts.changes), flush=True)

    def test_with_notice(self):
        self.measure(True)

    def test_without_notice(self):
        self.measure(False)


class ForeignPods(LoopCase):
    concurrent = False

    def usage(self, planner) -> tuple[float, float]:
        """Returns the median of the resident memory in MiB, and the requests of a minute."""
        status, sizes = pathlib.Path(f"/proc/{planner.process.pid}/status"), []
        before = planner.metric('dynaplan_kubernetes_requests_total{result="answered"}')
        for _ in range(6):
            self.serve_for(10)
            sizes.append(int(re.findall(r"VmRSS:\s+(\d+)", status.read_text())[0]) / 1024)
        return statistics.median(sizes), planner.metric('dynaplan_kubernetes_requests_total{result="answered"}') - before

    def test_foreign_pods(self):
        self.add_nodes("spot", 4)
        self.create_workload("spot", 3)
        planner = self.serve("spot", rate=30, settings={"min_endpoint": 3})
        alone = self.usage(planner)
        self.kubelet.pods.close()
        pod = {"spec": {"schedulerName": "none", "containers": pod_template(gpus=0)["spec"]["containers"]}, "kind": "Pod"}
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(self.api.create, (pod | {"metadata": {"name": f"other-{i}"}} for i in range(FOREIGN_PODS))))
        crowded = self.usage(planner)
        print(f"with {FOREIGN_PODS} other pods: memory {alone[0]:.1f} -> {crowded[0]:.1f} MiB, "
              f"requests {alone[1]:.0f} -> {crowded[1]:.0f} a minute", flush=True)
