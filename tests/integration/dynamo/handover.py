"""Dynamo's planner and Dynaplan take turns, while one scheduler keeps running. A higher minimum forces each decision."""

from dynamo_rig.planner import start_dynamo_planner
from base_rig.processes import stop
from rig import Rig

RATE = 0.4


def load_until(rig: Rig, size: int) -> None:
    rig.load.run_until(lambda: rig.fleet.size() >= size, RATE, 150)
    rig.load.run(RATE, 15)


def turn_of_dynamo(rig: Rig, minimum: int, pause_s: float) -> None:
    process = start_dynamo_planner(rig.processes, rig.dynamo.python, {"min_endpoint": minimum})
    load_until(rig, minimum)
    rig.expect("Dynamo's planner scales", rig.fleet.size() == minimum, rig.scheduler.decisions)
    stop(process)
    rig.load.run(RATE, pause_s)


def handover(rig: Rig, pause_s: float) -> None:
    rig.start_dynamo()
    decisions = rig.scheduler.decisions
    turn_of_dynamo(rig, 2, pause_s)

    rig.start_dynaplan(min_endpoint=3)
    load_until(rig, 3)
    rig.expect("Dynaplan continues the IDs", [decision.id for decision in decisions] == [0, 1], decisions)
    rig.planner.stop()
    turn_of_dynamo(rig, 5, pause_s)

    rig.start_dynaplan()
    load_until(rig, 0)
    rig.load.run(RATE, 15)
    rig.snapshot("returned")
    rig.expect("Dynaplan does not repeat its old decision", rig.fleet.size() == 5, decisions)
    replicas = rig.planner.replicas()
    rig.expect("Dynaplan takes the fleet as it is", replicas["desired"] == rig.fleet.size(), f"{replicas}, {rig.planner.state()['holds']}")


CHECKS = {
    "handover": lambda rig: handover(rig, 0),
    "handover-slow": lambda rig: handover(rig, 20),  # longer than the lease on the keys of Dynamo's planner
}
