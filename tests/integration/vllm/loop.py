"""The quick closed loop, with prompts that share a prefix. It waits for states and judges no latency, so it passes on a busy machine."""

import time

from base_rig.probe import wait_for
from rig import Rig
from vllm_rig.deployment import FROM_ZERO
from vllm_rig.figures import LARGE_PREFIX, PREFIX_FILLS_CACHE

LIMIT_S = 180
BUDGET = 5
REPLICA_RATE = 3.2  # requests/s
# Even arrivals keep the need at 2 replicas, which leaves a margin for a busy machine.
LOW_RATE, HIGH_RATE = 1, 3.6
LEVEL_S = 30


def from_zero_and_back(rig: Rig) -> None:
    rig.start_fleet(0, PREFIX_FILLS_CACHE)
    rig.start_dynaplan(max_gpu_budget=BUDGET, scale_down_window_s=10, **FROM_ZERO)
    rig.await_router()

    def send_until(condition, rate: float, limit_s: float = LIMIT_S) -> bool:
        return rig.load.run_until(condition, rate, limit_s, LARGE_PREFIX, even=True)

    woke = send_until(lambda: rig.wanted() > 0 and rig.is_ready(), LOW_RATE)
    rig.expect("a request at the router wakes the fleet", woke, rig.scheduler.decisions)
    if not woke:
        return
    awake_at = time.monotonic()
    grew = send_until(lambda: rig.wanted() > 1 and rig.is_ready(), HIGH_RATE)
    rig.expect("scales up under load, and counts the new replicas", grew, rig.scheduler.decisions)
    send_until(lambda: False, HIGH_RATE, LEVEL_S)
    settled = send_until(lambda: rig.wanted() < BUDGET and rig.is_ready(), HIGH_RATE)
    rig.snapshot("peak")
    rig.expect("settles below the budget", settled, rig.scheduler.decisions)
    # A full batch fills the cache and reaches the ITL target at about the same load, so either may be the bottleneck.
    why = rig.planner.state()["decision"]["why"]["decode"]
    bottleneck = why["stages"]["capacity"]["bottleneck"]
    counted_once = bottleneck != "kv_cache" or why["engine_rps"] > REPLICA_RATE / 2
    rig.expect("counts the prefix once in the KV cache", counted_once, (bottleneck, why["engine_rps"]))
    measures = send_until(lambda: (rig.planner.state()["measured"] or {}).get("attainment") is not None, HIGH_RATE, 60)
    rig.expect("measures an attainment", measures, rig.planner.state()["measured"])

    slept = wait_for(lambda: rig.wanted() == 0 and rig.is_ready(), LIMIT_S)
    rig.snapshot("end")
    rig.expect("goes back to zero without load", slept, rig.scheduler.decisions)
    served = rig.load.sent(awake_at)
    rig.expect("no request fails once it is awake", {request.status for request in served.requests} == {200}, served)
    rig.expect_clean_end()


CHECKS = {"loop": from_zero_and_back}
