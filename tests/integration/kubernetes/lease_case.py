"""Shared steps of the leader election tests."""

import json

from harness.case import ClusterCase, shipped_rbac
from harness.planner import Planner
from harness.support import until

LEASE = "my-graph-dynaplan"


def leads(planner: Planner) -> bool:
    return planner.state()["leader"]


def ids(planner: Planner) -> list[int]:
    return [decision["decision_id"] for decision in planner.decisions()]


class LeaseCase(ClusterCase):
    """Decode is always overloaded, so a planner that may write scales it up to that planner's own budget."""

    def setUp(self) -> None:
        super().setUp()
        self.create_graph()
        self.engines.set_load("decode", "overloaded")

    def replica(self, decode: int, settings: dict | None = None, **options) -> Planner:
        return self.planner({"max_gpu_budget": 1 + decode, "policy.guard_deadline_s": 3} | (settings or {}), **options)

    def leader(self, settings: dict | None = None, **options) -> Planner:
        planner = self.replica(2, settings, **options)
        self.assertEqual(planner.settled(0), "acknowledged")
        self.assertEqual(self.replicas("Decode"), 2)
        return planner

    def standby(self, settings: dict | None = None, **options) -> Planner:
        planner = self.replica(3, settings, **options)
        until(lambda: planner.state()["missing"] == ["leader"] and ids(planner) == [0], "the standby follows the leader")
        self.assertEqual(self.replicas("Decode"), 2)
        return planner

    def assert_takes_over(self, planner: Planner) -> None:
        self.assertEqual(planner.settled(1), "acknowledged")
        self.assertEqual([decision["decode"] for decision in planner.decisions()], [2, 3])
        self.assertEqual(self.replicas("Decode"), 3)

    def holder(self) -> str | None:
        """Returns the holder's pod, an empty string if the Lease is released, or None if there is no Lease."""
        lease = self.api.get("leases", LEASE)
        return lease["spec"].get("holderIdentity", "").partition("_")[0] if lease else None

    def stored_id(self) -> int:
        return json.loads(self.api.get("leases", LEASE)["metadata"]["annotations"]["dynaplan/decision"])["decision"]["decision_id"]

    def grant_on_leases(self, *verbs: str) -> None:
        rules = [rule for rule in shipped_rbac()["Role"]["rules"] if rule["resources"] != ["leases"]]
        self.grant(rules + ([{"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": verbs}] if verbs else []))
