"""The GPU and power budgets use the graph's current cost of a replica."""

from graph_case import GraphCase
from harness.api import GRAPHS
from harness.case import GRAPH, eras, slow
from harness.graphs import pool, pool_path

POWER_LIMIT = "dynamo.nvidia.com/gpu-power-limit"


class Budgets(GraphCase):
    def test_gpu_budget_follows_a_rolling_update(self):
        self.create_graph()
        planner = self.ready_planner()
        self.update_pool(pool("decode", gpus=4))
        self.wait_graph_ready()
        self.wait_record(planner, "decode", gpus_per_replica=4)
        self.assert_decode_stops_at(planner, 1)

    @slow
    def test_status_gives_gpus_and_watts_of_a_pool_without_a_gpu_limit(self):
        self.operator.extra_status["Decode"] = {"gpusPerEngine": 4, "gpusPerReplica": 5, "gpuPowerLimitWatts": 100}
        self.create_graph(pool("decode", 2, gpus=0))
        planner = self.ready_planner({"mode": "decode", "itl": 25, "max_gpu_budget": 16})
        self.wait_record(planner, "decode", gpus_per_replica=5, watts_per_replica=500)
        self.assert_decode_stops_at(planner, 3)

    @slow
    @eras("april", "august")
    def test_power_budget_uses_the_pod_annotation(self):
        self.create_graph(pool("decode", gpus=2))
        settings = {"mode": "decode", "enable_power_awareness": True, "total_gpu_power_limit": 1500}
        self.assertRegex(self.refusal(settings), f"'Decode'.*{POWER_LIMIT}")
        metadata = pool_path(self.graph(), "Decode") + ("/extraPodMetadata" if self.era == "april" else "/podTemplate/metadata")
        self.api.patch(GRAPHS, GRAPH, [{"op": "add", "path": metadata, "value": {"annotations": {POWER_LIMIT: "300"}}}])
        self.wait_graph_ready()
        self.assertIn("1 decode x 600 W is more than 599 W", self.refusal(settings | {"total_gpu_power_limit": 599}))
        self.assert_decode_stops_at(self.ready_planner(settings), 2)
