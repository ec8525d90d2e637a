"""During a rolling update the planner hears both worker generations."""

from graph_case import GraphCase
from harness.case import eras, slow
from harness.graphs import pool
from harness.planner import Planner
from harness.support import until

NEIGHBOUR = "my-graph-20260101"  # Its namespace looks like one of a generation of my-graph.
SETTINGS = {"decode_min_endpoint": 4}


class Rollout(GraphCase):
    def wait_five_engines_heard(self, planner: Planner) -> None:
        def heard():
            running = {str(engine.worker_id) for pod, engine in dict(self.engines.by_pod).items() if not pod.startswith(NEIGHBOUR)}
            return len(running) == 5 and {engine["worker_id"] for engine in planner.state()["engines"]} == running
        until(heard, "exactly the graph's five engines report")
        planner.wait_ready()

    def stall_update(self) -> None:
        self.kubelet.limit("Decode", 3)
        self.update_pool(pool("decode", 4, image="registry.invalid/next"))
        stalled = {"replicas": 5, "updatedReplicas": 4, "availableReplicas": 4}
        until(lambda: len((status := self.pool_status("Decode"))["componentNames"]) == 2 and stalled.items() <= status.items(),
              "the update stalls with one old decode replica")

    def roll_and_grow(self) -> Planner:
        self.create_graph(pool("prefill"), pool("decode", 4))
        self.create_graph(pool("worker"), name=NEIGHBOUR)
        planner = self.ready_planner(SETTINGS)
        self.stall_update()
        self.wait_five_engines_heard(planner)
        self.kubelet.limit("Decode", None)
        self.wait_graph_ready()
        self.wait_five_engines_heard(planner)
        self.wait_record(planner, "decode", ready=4, starting=0)
        overloaded_at = planner.metric("dynaplan_load_ticks_total")
        self.engines.set_load("decode", "overloaded")
        until(lambda: self.replicas("Decode") > 4, "decode grows")
        self.assertLess(planner.metric("dynaplan_load_ticks_total") - overloaded_at, 40, "the surge pod was taken for a scale-up")
        return planner

    def test_both_generations_are_heard_over_zeromq(self):
        self.assertEqual(self.roll_and_grow().state()["bus"]["transport"], "zmq event")

    @eras("april")
    def test_both_generations_are_heard_over_nats(self):
        self.use_nats()
        self.assertEqual(self.roll_and_grow().state()["bus"]["transport"], "nats")

    @slow
    def test_planner_that_starts_during_a_stalled_update_hears_both_generations(self):
        self.create_graph(pool("prefill"), pool("decode", 4))
        self.stall_update()
        self.wait_five_engines_heard(self.ready_planner(SETTINGS))

    @slow
    def test_transport_follows_an_update_from_nats_to_zeromq(self):
        self.use_nats()
        self.create_graph(pool("prefill"), pool("decode", 4))
        planner = self.ready_planner(SETTINGS)
        self.engines.nats_port = None
        self.update_pool(pool("decode", 4, image="registry.invalid/next"))
        self.wait_graph_ready()
        self.wait_five_engines_heard(planner)
        self.assertEqual(planner.state()["bus"]["transport"], "zmq event")
