"""The quick closed loop. It waits for states and asserts nothing about latency, so it also passes on a busy machine."""

from dynamo_rig.planner import FRONTEND_SOURCE
from base_rig.probe import require, wait_for
from rig import Rig

LIMIT_S = 240


def is_settled(rig: Rig) -> bool:
    return rig.is_ready() and (rig.planner.state().get("decision") or {}).get("state") == "acknowledged"


def has_decoded_all(rig: Rig) -> bool:
    """A worker can send an FPM before its card appears, or after it has gone."""
    bus = rig.planner.state()["bus"]
    return bus["received"] - bus["refused"].get("unknown_worker", 0) == bus["decoded"] > 0


def up_and_down(rig: Rig, *, prefill: int, rate: float, **config: object) -> None:
    rig.start_dynamo(prefill=prefill)
    start = rig.fleet.total()
    rig.start_dynaplan(max_gpu_budget=2 * start, startup_time_s=10, scale_down_window_s=10, **config)
    require("an FPM from each worker", lambda: len(rig.planner.state()["engines"]) == start and rig.is_ready())
    rig.fleet.startup_s = 0

    grew = rig.load.run_until(lambda: rig.fleet.total() > start and is_settled(rig), rate, LIMIT_S)
    rig.snapshot("peak")
    rig.expect("scales up under load, and counts the new workers", grew, rig.scheduler.decisions)
    if not grew:
        return

    reads = wait_for(lambda: rig.planner.state()["frontend"]["state"] == "ok", 60)
    rig.expect("finds every series on the frontend's page", reads, rig.planner.state()["frontend"])
    measures = rig.load.run_until(lambda: (rig.planner.state()["measured"] or {}).get("attainment") is not None, 0.5, 60)
    rig.expect("measures an attainment", measures, rig.planner.state()["measured"])

    shrank = wait_for(lambda: rig.fleet.total() == start and is_settled(rig), LIMIT_S)
    rig.snapshot("end")
    rig.expect("scales back down without load", shrank, rig.scheduler.decisions)
    ids = [decision.id for decision in rig.scheduler.decisions]
    rig.expect("Dynamo's client reads each decision once", ids == sorted(set(ids)), ids)
    rig.expect("decodes every FPM", wait_for(lambda: has_decoded_all(rig), 30), rig.planner.state()["bus"])
    rig.expect_clean_end()


CHECKS = {
    "loop-agg": lambda rig: up_and_down(rig, prefill=0, rate=2, **FRONTEND_SOURCE),
    "loop-disagg": lambda rig: up_and_down(rig, prefill=1, rate=3.5),  # discovers the frontend
}
