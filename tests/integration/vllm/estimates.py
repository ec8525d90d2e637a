"""What Dynaplan states about a fixed fleet, against what the client measured and what the device can do."""

import functools

from rig import Rig
from vllm_rig.figures import SCENARIOS, measure

# The client's TTFT includes the router and the HTTP server.
TOLERANCES = {"rate": 0.15, "capacity": 0.2, "ttft_ms": 0.3, "itl_ms": 0.15}
# These miss their tolerance, for the reasons in docs/benchmarks/vllm.md.
KNOWN_LOSSES = {"impatient": ("capacity", "ttft_ms", "attainment"), "near-limit": ("attainment",)}


def compare(scenario: str, rig: Rig) -> None:
    figures = measure(rig, SCENARIOS[scenario])
    losses = KNOWN_LOSSES.get(scenario, ())
    for name, tolerance in TOLERANCES.items():
        if name not in losses:
            pair = getattr(figures, name)
            rig.expect_near(name, pair.stated, pair.measured, tolerance)
    if "attainment" not in losses:
        stated, measured = figures.attainment.stated, figures.attainment.measured
        rig.expect("attainment is within 5 points", abs(stated - measured) <= 0.05, f"{stated:.0%}, measured {measured:.0%}")


CHECKS = {name: functools.partial(compare, name) for name in SCENARIOS}
