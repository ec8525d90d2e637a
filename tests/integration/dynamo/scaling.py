"""The closed loop: up under a rising load, and back down."""

from collections.abc import Sequence

from dynamo_rig.demo import run as run_demo
from dynamo_rig.planner import FPMS_ONLY
from rig import Rig


def up_and_down(rig: Rig, *, disaggregated: bool, rate: float) -> None:
    rig.start_dynamo(prefill=int(disaggregated))
    rig.start_dynaplan(max_gpu_budget=8, scale_down_window_s=20)
    rig.load.run(0.3, 25)
    rig.load.run(rate, 110)
    rig.snapshot("peak")
    rig.expect_in_time("meets the targets at the peak")
    peak = rig.fleet.total()
    rig.load.run(0.2, 180)
    rig.snapshot("end")
    end = rig.fleet.total()
    rig.expect("scales back down", end < peak, f"{peak} -> {end} replicas")
    everything = rig.load.recent(600)
    rig.expect("no request fails", all(request.status == 200 for request in everything.requests), everything)


def demo(rig: Rig) -> None:
    outcome = run_demo(rig)
    sizes, agreement = outcome.sizes, outcome.agreement
    rig.expect("scales up and down", sizes[0] < max(sizes) > sizes[-1], sizes)
    rig.expect("90% of requests are in time once scale-ups are ready", outcome.once_ready.attainment >= 0.9, outcome.once_ready)
    rig.expect("the measured attainment is within 5 points of what the client knew", agreement and agreement.known_gap <= 0.05, agreement)


def steady(rig: Rig, rate: float, *, prefill: int = 0, worker: Sequence[str] = (), **config: object) -> None:
    rig.start_dynamo(prefill=prefill, worker=worker)
    rig.start_dynaplan(**config)
    rig.load.run(rate, 190)
    rig.snapshot("end")
    rig.expect_in_time("meets the targets at a steady load", 90)
    rig.expect_honest_attainment(90)


def tight_ttft(rig: Rig, **config: object) -> None:
    rig.load.ttft_target_ms = 600  # An idle fleet takes about 420 ms.
    steady(rig, 1.4, prefill=1, **config)


CHECKS = {
    "demo": demo,
    "tight-ttft": tight_ttft,
    "tight-ttft-fpms": lambda rig: tight_ttft(rig, **FPMS_ONLY),
    "steady-data-parallel": lambda rig: steady(rig, 1.4, worker=["--data-parallel-size", "2"]),
    "scale-agg": lambda rig: up_and_down(rig, disaggregated=False, rate=2),
    "scale-disagg": lambda rig: up_and_down(rig, disaggregated=True, rate=3),
}
