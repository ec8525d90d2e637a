"""Closed loops that judge the latency at the client and the size of the fleet."""

import functools
from dataclasses import replace

from base_rig.figures import PLAIN
from base_rig.load import Shape
from rig import Rig
from vllm_rig import batch, demo, figures, pools
from vllm_rig.engine import Engine

# The rate before and after a step, the most replicas at the end, the requests, and the engine.
STEPS = {
    "scale": (1.2, 4.8, 4, PLAIN, Engine()),
    "scale-prefix": (1.2, 3.6, 3, figures.LARGE_PREFIX, figures.CHEAP_CONTEXT),
    "scale-prefix-fills-cache": (1.2, 3.6, 3, figures.LARGE_PREFIX, figures.PREFIX_FILLS_CACHE),
    "scale-prefix-control": (1.2, 3.6, 3, replace(PLAIN, isl=260), figures.CHEAP_CONTEXT),  # the same work without a prefix
    "scale-small-cache": (0.25, 1, 5, figures.LONG_OUTPUT, figures.SMALL_CACHE),
    "scale-impatient": (0.6, 2.4, 5, replace(PLAIN, patience_s=2.5), figures.SMALL_BATCH),
}


def step_up(low: float, high: float, most: int, shape: Shape, engine: Engine, rig: Rig) -> None:
    rig.start_fleet(1, engine)
    rig.start_dynaplan()
    rig.load.run(low, 60, shape)
    rig.load.run(high, 180, shape)
    rig.snapshot("end")
    rig.expect_in_time("the last minute has 90% in time", 60)
    rig.expect(f"ends with at most {most} replicas", rig.wanted() <= most, rig.scheduler.decisions)


def run_demo(rig: Rig) -> None:
    rig.expect_good_demo(demo.run(rig))


def run_pools(rig: Rig) -> None:
    outcome = pools.run(rig)
    for name, pair in outcome.capacities.items():
        rig.expect(f"the capacity of {name} is within 20% of the truth", abs(pair.stated / pair.measured - 1) <= 0.2, pair)
    before, without, after = outcome.prices
    rig.expect("the cheaper mix wins, before and after the loss", max(before, after) < without, outcome.prices)
    rig.expect("the loss is covered within one start-up time and 30 s", outcome.cover_s <= outcome.startup_s + 30, outcome.cover_s)
    rig.expect("90% of requests are in time, the loss aside", outcome.covered.attainment >= 0.9, outcome.covered)


def run_batch(rig: Rig) -> None:
    rig.expect_harmless_batch_work(batch.run(rig))


CHECKS = {"demo": run_demo, "pools": run_pools, "batch": run_batch,
          **{name: functools.partial(step_up, *step) for name, step in STEPS.items()}}
