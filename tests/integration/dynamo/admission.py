"""Overloads that the frontend keeps away from the engines. Dynaplan discovers the frontend, is told about it, or has only FPMs."""

from collections.abc import Sequence

from base_rig.load import Shape
from dynamo_rig.planner import FPMS_ONLY
from dynamo_rig.servers import KV_ROUTER, QUEUEING_ROUTER, REJECTING_ROUTER
from rig import Rig
from traffic import scrape


def overload(rig: Rig, frontend: Sequence[str], rate: float, shape: Shape, *, prefill: int = 0, hidden: bool = False,
             **config: object) -> None:
    rig.start_dynamo(prefill=prefill, frontend=frontend)
    rig.fleet.startup_s = 30
    rig.start_dynaplan(max_gpu_budget=8, **config)
    rig.load.run(0.3, 20, shape)
    rig.load.run(rate, 45, shape)
    rig.snapshot("overload")
    if hidden:  # A known limit: FPMs need over a minute to show a cap on the KV usage.
        explanation = rig.planner.explain()
        rig.expect("the attainment is called an estimate or unknown",
                   "estimated SLO attainment" in explanation or "attainment is unknown" in explanation, rig.load.recent(30))
    else:
        rig.expect_honest_attainment(30)
    if prefill:
        rig.expect("decode does not grow for a prefill overload", rig.fleet.size("decode") == 1, rig.scheduler.decisions)
    rig.load.run(rate, 147, shape)
    rig.snapshot("end")
    rig.expect_in_time("recovers within 150 s")


def long_prompts(rig: Rig, frontend: Sequence[str], **config: object) -> None:
    overload(rig, frontend, 3, Shape(isl=4000, osl=2, spread=0.6), prefill=1, **config)


def rejections(rig: Rig, **config: object) -> None:
    overload(rig, REJECTING_ROUTER, 2.5, Shape(spread=0.8), **config)


CHECKS = {
    "engine-queue": lambda rig: long_prompts(rig, KV_ROUTER),  # the control for router-queue
    "router-queue": lambda rig: long_prompts(rig, QUEUEING_ROUTER),
    "router-queue-traffic": lambda rig: long_prompts(rig, QUEUEING_ROUTER, **scrape(rig)),
    "router-queue-fpms": lambda rig: long_prompts(rig, QUEUEING_ROUTER, **FPMS_ONLY),
    "router-rejects": rejections,
    "router-rejects-traffic": lambda rig: rejections(rig, **scrape(rig)),
    "router-rejects-fpms": lambda rig: rejections(rig, hidden=True, **FPMS_ONLY),
}
