"""One-off schedules reach a standby through the Lease."""

import signal

from harness.case import ClusterCase
from harness.planner import Planner
from harness.support import until
from lease_case import LEASE, leads

LATER = {"begin": "2990-03-01T18:00", "duration_s": 60, "min_endpoint": 2}


def names(planner: Planner) -> list[str]:
    return [entry["name"] for entry in planner.call("GET", "/v1/schedules")[1]["schedules"]]


class LeaseSchedules(ClusterCase):
    def annotation(self) -> str:
        lease = self.api.get("leases", LEASE) or {"metadata": {}}
        return lease["metadata"].get("annotations", {}).get("dynaplan/schedules", "")

    def test_a_standby_learns_events_and_keeps_them_when_it_takes_over(self) -> None:
        self.create_graph()
        settings = {"kubernetes.lease_duration_s": 5}
        leader = self.planner(settings)
        leader.wait_ready()
        self.assertEqual(leader.call("PUT", "/v1/schedules/early", LATER)[0], 200)
        standby = self.planner(settings)
        until(lambda: names(standby) == ["early"], "the standby learns an event from before its start")
        self.assertEqual(leader.call("DELETE", "/v1/schedules/early")[0], 200)
        self.assertEqual(leader.call("PUT", "/v1/schedules/sale", LATER)[0], 200)
        until(lambda: names(standby) == ["sale"], "the standby follows the changes")
        leader.stop(signal.SIGKILL)
        until(lambda: leads(standby), "the takeover")
        self.api.delete("leases", LEASE)
        until(lambda: '"sale"' in self.annotation(), "the new leader writes the event into a new Lease")
        self.assertEqual(names(standby), ["sale"])
