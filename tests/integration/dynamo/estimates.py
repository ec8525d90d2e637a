"""What Dynaplan estimates from the FPMs of a fixed fleet, against what the client measures."""

import re
import statistics
from collections.abc import Sequence

from base_rig.load import Shape
from dynamo_rig.planner import FPMS_ONLY
from dynamo_rig.servers import KV_ROUTER
from rig import STATED_ATTAINMENT, Rig


def figure(pattern: str, explanation: str) -> float:
    matches = re.findall(pattern, explanation)
    return float(matches[-1]) if matches else float("nan")


def compare(rig: Rig, rate: float, shape: Shape = Shape(), *, prefill: int = 0, decode: int = 1,
            frontend: Sequence[str] = (), worker: Sequence[str] = ()) -> None:
    rig.start_dynamo(prefill=prefill, decode=decode, frontend=frontend, worker=worker)
    rig.start_dynaplan(advisory=True, **FPMS_ONLY)
    rig.load.run(rate, 50, shape)
    samples = []
    for _ in range(12):
        rig.load.run(rate, 5, shape)
        explanation = rig.planner.explain()
        samples.append((rig.planner.gauge("dynamo_planner_estimated_ttft_ms"), rig.planner.gauge("dynamo_planner_estimated_itl_ms"),
                        figure(r"\(([\d.]+) requests/s\)", explanation), figure(STATED_ATTAINMENT, explanation)))
    rig.load.run(rate, 12, shape)
    rig.snapshot("end")
    ttft, itl, demand, attainment = (statistics.fmean(column) for column in zip(*samples))
    client = rig.load.recent(70)
    rig.expect_near("TTFT", ttft, client.mean("ttft_ms"), 0.35)
    rig.expect_near("ITL", itl, client.mean("itl_ms"), 0.25)
    rig.expect_near("demand", demand, len(client.requests) / 70, 0.25)
    rig.expect("attainment is within 20 points", abs(attainment - 100 * client.attainment) <= 20, f"{attainment:.0f}%, client {client}")


CHECKS = {
    "estimates-agg": lambda rig: compare(rig, 1.4, decode=2),
    "estimates-disagg": lambda rig: compare(rig, 1.4, prefill=1),
    "estimates-sglang": lambda rig: compare(rig, 0.7, worker=["--engine-type", "sglang"]),
    "estimates-prefix": lambda rig: compare(rig, 0.5, Shape(isl=3000, shared_prefix=2560), decode=2, frontend=KV_ROUTER),
}
