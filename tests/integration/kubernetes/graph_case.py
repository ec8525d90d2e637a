"""Waits and checks shared by the tests of a planner and its graph."""

from harness.case import ClusterCase
from harness.planner import Planner
from harness.support import until


class GraphCase(ClusterCase):
    def ready_planner(self, settings: dict | None = None, **options) -> Planner:
        planner = self.planner({"kubernetes.leader_election": False} | (settings or {}), **options)
        planner.wait_ready()
        return planner

    def refusal(self, settings: dict | None = None) -> str:
        planner = self.planner(settings, wait=False)
        self.assertEqual(planner.wait(), 2, planner.err.text)
        return planner.err.text

    def wait_replicas(self, pool: str, count: int) -> None:
        until(lambda: self.replicas(pool) == count, f"{pool} has {count} replicas")

    def wait_ticks(self, planner: Planner, count: int) -> None:
        goal = planner.metric("dynaplan_load_ticks_total") + count
        until(lambda: planner.metric("dynaplan_load_ticks_total") >= goal, f"{count} more ticks have run")

    def wait_record(self, planner: Planner, role: str, **values) -> None:
        until(lambda: values.items() <= planner.state()["replicas"][role].items(), f"the planner's record of {role} has {values}")

    def assert_decode_stops_at(self, planner: Planner, count: int) -> None:
        self.engines.set_load("decode", "overloaded")
        self.wait_record(planner, "decode", desired=count, ready=count)
        self.wait_ticks(planner, 4)
        self.assertEqual(self.replicas("Decode"), count)
        self.assertLessEqual(max((decision["decode"] for decision in planner.decisions()), default=0), count)
