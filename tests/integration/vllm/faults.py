"""What Dynaplan says about a replica that fails. These checks wait for states, and judge no latency."""

import functools
import time
from dataclasses import replace

from base_rig.device import Device
from base_rig.figures import PLAIN
from base_rig.fleet import FIRST_PORT, ROUND_ROBIN
from base_rig.probe import require
from base_rig.routed import START_LIMIT_S
from rig import Rig
from vllm_rig.engine import Engine

LIMIT_S = 120
RATE = 2.0  # requests/s
IMPATIENT = replace(PLAIN, patience_s=10)
STUCK_S = 90  # longer than policy.engine_stuck_s, and than the clients wait


def worker_hangs(rig: Rig) -> None:
    """The worker of one of two replicas stops within a pass. Its API server still answers, also to health checks."""
    switch, port = rig.folder / "hang", FIRST_PORT + 1
    rig.start_fleet(1, routing=ROUND_ROBIN)
    rig.fleet.launch(port, Engine(device=Device(hangs_with=str(switch))))
    require("the second replica", functools.partial(rig.fleet.is_healthy, port), START_LIMIT_S)
    rig.fleet.admit(port)
    rig.start_dynaplan(min_endpoint=2, max_endpoint=2)

    def send_until(condition, limit_s: float = LIMIT_S) -> bool:
        return rig.load.run_until(condition, RATE, limit_s, IMPATIENT, even=True)

    def is_named() -> bool:
        return any(one["type"] == "EnginesStuck" and f":{port} " in one["message"] for one in rig.planner.conditions()[:1])

    rig.expect("measures both replicas", send_until(lambda: rig.is_ready() and rig.planner.why().get("engine_rps")), rig.planner.why())
    switch.touch()
    hung_at = time.monotonic()
    rig.expect("names the engine in its first condition", send_until(is_named), rig.planner.conditions())
    rig.note(f"named after {time.monotonic() - hung_at:.0f} s")
    rig.expect("goes on naming it", not send_until(lambda: not is_named(), STUCK_S), rig.planner.conditions())
    rig.snapshot("stuck")
    switch.unlink()
    rig.expect("stops when the worker runs again", send_until(lambda: not is_named()), rig.planner.conditions())
    rig.expect_clean_end()


CHECKS = {"hang": worker_hangs}
