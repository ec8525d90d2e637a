"""A closed loop with prefill and decode replicas. The rate is level, while first the prompts and then the outputs grow."""

import time
from dataclasses import replace

from base_rig.comparison import Statements, compare
from base_rig.figures import PLAIN
from base_rig.load import Shape
from base_rig.probe import require
from rig import Rig
from sglang_rig.engine import Engine

RATE = 1.2  # requests/s
ENGINE = Engine(timer=True)
TTFT_MS = 4000
BUDGET = 10
# A prompt of 2,000 tokens takes 1.05 s, so the long prompts are work for 1.3 prefill replicas.
# A decode replica has 16 slots and then takes 230 ms per pass, so the long outputs are work for 1.4 of them.
LONG_PROMPTS = replace(PLAIN, isl=2000)
LONG_OUTPUTS = replace(LONG_PROMPTS, osl=80)
SHORT_S, GROWN_S = 70, 180


def run_phase(rig: Rig, statements: Statements, name: str, shape: Shape, seconds: float) -> list[int]:
    """Returns the prefill and decode replicas at its end."""
    began, first = time.monotonic(), len(statements.all)
    rig.load.run_until(statements.poll, RATE, seconds, shape)
    rig.snapshot(name)
    rig.note(f"{name}: {rig.load.sent(began)}; {compare(statements.all[first:], rig.load)}")
    rig.expect_in_time(f"90% are in time at the end of {name}", 45)
    return [pool.wanted for pool in rig.pools]


def grow_prompts_then_outputs(rig: Rig) -> None:
    rig.load.ttft_target_ms = TTFT_MS
    rig.start_roles(ENGINE)
    rig.start_dynaplan(max_gpu_budget=BUDGET, scale_down_window_s=60)
    require("Dynaplan to find both roles", rig.is_ready)
    statements = Statements(rig.planner)

    prefill, decode = run_phase(rig, statements, "short", PLAIN, SHORT_S)
    rig.expect("short requests need one replica of each role", prefill == decode == 1, rig.scheduler.decisions)
    prefill, decode = run_phase(rig, statements, "long-prompts", LONG_PROMPTS, GROWN_S)
    rig.expect("long prompts add prefill replicas", 2 <= prefill <= 4, rig.scheduler.decisions)
    most_decode = max((decision.decode for decision in rig.scheduler.decisions), default=1)
    rig.expect("long prompts add no decode replica", most_decode <= 1, rig.scheduler.decisions)
    prefill, more_decode = run_phase(rig, statements, "long-outputs", LONG_OUTPUTS, GROWN_S)
    rig.expect("long outputs add decode replicas", 2 <= prefill <= 4 and decode < more_decode <= 4, rig.scheduler.decisions)

    rig.load.finish()
    rig.expect_agreement(compare(statements.all, rig.load))
    rig.expect("no request fails", {request.status for request in rig.load.requests} == {200}, rig.load.sent(0))
    rig.expect_clean_end()


CHECKS = {"disagg": grow_prompts_then_outputs}
