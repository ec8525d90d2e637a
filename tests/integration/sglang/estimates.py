"""What Dynaplan states about one replica, against what the client measured and what the device can do."""

import functools
import math
import statistics
from dataclasses import dataclass, replace

from base_rig.device import Device
from base_rig.figures import PLAIN, Figures, Pair, Sample, completed_rate, figures_of, take_samples
from base_rig.load import Load, Shape
from base_rig.routed import TTFT_MS
from rig import Rig
from sglang_rig.capacity import true_capacity
from sglang_rig.engine import Engine


@dataclass(frozen=True)
class Bounds:
    """A scenario that sets one of these says why in a comment."""

    capacity: tuple[float, float] = (0.8, 1.1)  # stated / true
    attainment_points: float | None = 5  # None: the client's attainment must be in the stated range
    rate: float = 0.15
    ttft_ms: float = 0.3  # The client's TTFT includes the router and the HTTP server.
    itl_ms: float = 0.15


@dataclass(frozen=True)
class Scenario:
    rate: float
    shape: Shape = PLAIN
    engine: Engine = Engine(timer=True)
    ttft_target_ms: float = TTFT_MS
    always_full: bool = False  # The true capacity is then what the replica completes.
    bounds: Bounds = Bounds()


SMALL_BATCH = Engine(max_num_seqs=4, timer=True)
SCENARIOS = {
    "plain": Scenario(1.1, engine=Engine()),
    "timer": Scenario(1.1),
    "fpm": Scenario(1.1, engine=Engine(fpm=True)),
    "mixed-chunk": Scenario(1.5, engine=Engine(timer=True, mixed_chunk=True)),
    "unstreamed": Scenario(1.2, replace(PLAIN, stream=False)),
    "prefix": Scenario(1.4, replace(PLAIN, isl=6200, shared_prefix=6000), Engine(device=Device(context_token_ms=0.0002))),
    # A minute has about 10 requests, and the histograms cannot tell whether those in a target's bucket were in time.
    "long-prompts": Scenario(0.22, replace(PLAIN, isl=3000), ttft_target_ms=5000, bounds=Bounds(attainment_points=None)),
    # The KV use that the engine reaches is a mean over a few long requests.
    "kv-overload": Scenario(0.6, replace(PLAIN, isl=60, osl=120), Engine(kv_tokens=960, timer=True), always_full=True,
                            bounds=Bounds(capacity=(0.8, 1.15))),
    # The prompts of the clients that have left make a request look dearer.
    "impatient": Scenario(2.4, replace(PLAIN, patience_s=2), SMALL_BATCH, bounds=Bounds(capacity=(0.7, 1.1))),
    "queue-limit": Scenario(2.4, engine=replace(SMALL_BATCH, flags=("--max-queued-requests", "1"))),
}


def truth(scenario: Scenario, samples: list[Sample], load: Load) -> float:
    if not scenario.always_full:
        return true_capacity(scenario.engine, scenario.shape, load.itl_target_ms)
    return completed_rate(samples, scenario.shape)


def with_estimated_attainment(figures: Figures, last: Sample, load: Load) -> Figures:
    """FPMs have no latencies, so Dynaplan estimates the attainment of the whole run."""
    stated = last.state["attainment"]["decode"]["value"]
    return replace(figures, attainment=Pair(stated, load.sent(0, last.at).attainment))


def expect_total_latency(rig: Rig, figures: Figures, samples: list[Sample], tolerance: float) -> None:
    """Without streaming, the client sees only how long a whole request takes."""
    requests = [request for sample in samples for request in rig.load.sent(sample.at - 60, sample.at).requests]
    stated = figures.ttft_ms.stated + figures.itl_ms.stated * statistics.fmean(request.osl - 1 for request in requests)
    measured = 1000 * statistics.fmean(request.ended - request.sent for request in requests)
    rig.expect_near("the request time that the TTFT and ITL imply", stated, measured, tolerance)
    rig.expect("measures an attainment", math.isfinite(figures.attainment.stated), figures.attainment.stated)


def compare(scenario: Scenario, rig: Rig) -> None:
    rig.load.ttft_target_ms = scenario.ttft_target_ms
    rig.start_fleet(1, scenario.engine)
    rig.start_dynaplan(advisory=True)
    samples = take_samples(rig, scenario.rate, scenario.shape)
    figures, bounds = figures_of(samples, rig.load, truth(scenario, samples, rig.load)), scenario.bounds
    if scenario.engine.fpm:
        figures = with_estimated_attainment(figures, samples[-1], rig.load)
    if not scenario.shape.stream:
        figures = replace(figures, attainment=Pair(figures.attainment.stated, math.nan))
    rig.cells = figures.cells()

    rig.expect_near("rate", figures.rate.stated, figures.rate.measured, bounds.rate)
    low, high = bounds.capacity
    rig.expect(f"capacity is {low:.0%} to {high:.0%} of the truth",
               low <= figures.capacity.stated / figures.capacity.measured <= high, figures.capacity.cell(".2f"))
    if scenario.shape.shared_prefix:
        rig.expect_near("load", figures.load.stated, figures.load.measured, 0.2)
    if not scenario.shape.stream:
        expect_total_latency(rig, figures, samples, bounds.itl_ms)
        return
    if bounds.attainment_points is None:
        rig.expect_attainment_in_range(figures)
    else:
        rig.expect(f"attainment is within {bounds.attainment_points} points",
                   100 * abs(figures.attainment.stated - figures.attainment.measured) <= bounds.attainment_points,
                   figures.attainment.cell(".0%"))
    if not scenario.engine.fpm:
        rig.expect_near("ttft_ms", figures.ttft_ms.stated, figures.ttft_ms.measured, bounds.ttft_ms)
        rig.expect_near("itl_ms", figures.itl_ms.stated, figures.itl_ms.measured, bounds.itl_ms)


CHECKS = {name: functools.partial(compare, scenario) for name, scenario in SCENARIOS.items()}
