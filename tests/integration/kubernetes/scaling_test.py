"""The planner scales a graph with the shipped Role."""

from harness.case import ClusterCase, eras
from harness.definitions import GRAPH_VERSION
from harness.graphs import pool
from harness.support import until


@eras("april", "august")
class Scaling(ClusterCase):
    def test_scales_up_through_adapter_and_graph(self):
        self.create_graph(pool("frontend"), pool("prefill", adapter=True), pool("decode"))
        planner = self.planner({"kubernetes.api_version": GRAPH_VERSION[self.era], "policy.decision_step_max": 1})
        planner.wait_ready()
        for name in ("Prefill", "Decode"):
            self.engines.set_load(name.lower(), "overloaded")
            until(lambda: self.replicas(name) > 1, f"{name} grows")
            self.engines.set_load(name.lower(), "calm")

    def test_follows_a_rolling_update(self):
        self.create_graph(pool("prefill"), pool("decode", 2))
        planner = self.planner({"kubernetes.api_version": GRAPH_VERSION[self.era], "advisory": True})
        planner.wait_ready()
        self.update_pool(pool("decode", 2, image="registry.invalid/next"))
        self.wait_graph_ready()
        until(lambda: {e["worker_id"] for e in planner.state()["engines"]} == {"1004", "1005", "1006"}, "only the new engines report")
