"""Pods that stay Pending do not stop the planner."""

from graph_case import GraphCase
from harness.case import slow
from harness.graphs import is_ready, pool
from harness.support import until


class PendingPods(GraphCase):
    def create_graph_with_pending_pod(self, name: str) -> None:
        self.create_graph()
        self.kubelet.limit(name, 1)
        self.scale(name, 2)
        until(lambda: not is_ready(self.graph()), "the graph is not ready")

    def test_decode_grows_while_a_frontend_is_pending(self):
        self.create_graph_with_pending_pod("Frontend")
        self.ready_planner()
        self.engines.set_load("decode", "overloaded")
        until(lambda: self.replicas("Decode") > 1, "decode grows")

    @slow
    def test_pending_prefill_replica_counts_against_the_budget(self):
        self.create_graph_with_pending_pod("Prefill")
        planner = self.ready_planner({"max_gpu_budget": 4, "prefill_min_endpoint": 2})
        self.assert_decode_stops_at(planner, 2)
        self.assertEqual(self.replicas("Prefill"), 2)

    @slow
    def test_dynamo_preset_holds_until_the_graph_is_ready(self):
        self.create_graph_with_pending_pod("Frontend")
        planner = self.ready_planner({"preset": "dynamo", "enable_load_scaling": True, "optimization_target": "sla"})
        self.engines.set_load("decode", "overloaded")
        holds = until(lambda: [hold for hold in planner.state()["holds"] if hold["reason"] == "fleet_not_ready"], "the hold shows")
        self.assertIsNotNone(holds[0]["deadline"])
        self.assertIn("Frontend", planner.state()["fleet"]["reason"])
        self.assertEqual(self.replicas("Decode"), 1)
        self.kubelet.limit("Frontend", None)
        until(lambda: self.replicas("Decode") > 1, "decode grows")

    @slow
    def test_unmet_order_stands_under_overload_and_is_taken_back_afterwards(self):
        self.create_graph()
        self.kubelet.limit("Decode", 1)
        planner = self.ready_planner({"policy.guard_deadline_s": 3, "policy.decision_step_max": 1})
        self.engines.set_load("decode", "overloaded")
        until(lambda: planner.state()["replicas"]["decode"]["overdue"], "the new replica is overdue")
        self.engines.set_load("prefill", "overloaded")
        until(lambda: self.replicas("Prefill") > 1, "prefill grows")
        self.engines.set_load("prefill", "calm")
        self.assertGreater(self.replicas("Decode"), 1)
        self.engines.set_load("decode", "calm")
        self.wait_replicas("Decode", 1)

    def test_pool_with_a_lost_replica_grows(self):
        self.create_graph(pool("decode", 3))
        planner = self.ready_planner({"mode": "decode", "itl": 30, "policy.guard_deadline_s": 2, "min_endpoint": 3})
        self.kubelet.limit("Decode", 2)
        self.api.delete("pods", self.pods("Decode")[0])
        self.wait_record(planner, "decode", desired=3, ready=2)
        self.engines.set_load("decode", "overloaded")
        until(lambda: self.replicas("Decode") > 3, "decode grows")
        self.assertLessEqual(self.replicas("Decode"), 8)
