"""The load stops, but the router goes on asking for /health. SGLang computes a token each time, and publishes an FPM for it."""

from base_rig.figures import PLAIN, number, stated_capacity
from base_rig.probe import wait_for
from rig import Rig
from sglang_rig.deployment import FROM_ZERO
from sglang_rig.engine import Engine

RATE = 1.1  # requests/s
BUSY_S = 40
IDLE_S = 140  # more than twice the window of the request rate
ZERO_LIMIT_S = 180


def serve_and_stop(rig: Rig, **config: object) -> None:
    rig.start_fleet(1, Engine(fpm=True))
    rig.start_dynaplan(**config)
    rig.load.run(RATE, BUSY_S, PLAIN)
    rig.load.finish()
    rig.snapshot("busy")


def keeps_its_figures(rig: Rig) -> None:
    serve_and_stop(rig, advisory=True)
    before = stated_capacity(rig.planner.explain())
    rig.load.run(0, IDLE_S)
    rig.snapshot("end")
    explanation = rig.planner.explain()
    rate = number(r"\(([\d.e-]+) requests/s\)", explanation)
    rig.expect("health checks are no requests", rate <= 0.05, f"{rate} requests/s")
    rig.expect_near("the capacity after them", stated_capacity(explanation), before, 0.3)


def goes_to_zero(rig: Rig) -> None:
    serve_and_stop(rig, scale_down_window_s=10, max_gpu_budget=1, **FROM_ZERO)
    rig.expect("stays awake under load", rig.wanted() == 1, rig.scheduler.decisions)
    slept = wait_for(lambda: rig.wanted() == 0, ZERO_LIMIT_S)
    rig.snapshot("end")
    rig.expect("goes to zero despite health checks", slept, rig.scheduler.decisions)


CHECKS = {"idle-fpm": keeps_its_figures, "zero-fpm": goes_to_zero}
