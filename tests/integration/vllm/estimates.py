"""What Dynaplan states about a fixed fleet, against what the client measured and what the device can do."""

import functools

from rig import Rig
from vllm_rig.figures import SCENARIOS, measure

# The client's TTFT includes the router and the HTTP server.
TOLERANCES = {"rate": 0.15, "capacity": 0.2, "ttft_ms": 0.3, "itl_ms": 0.15}


def compare(scenario: str, rig: Rig) -> None:
    figures = measure(rig, SCENARIOS[scenario])
    for name, tolerance in TOLERANCES.items():
        pair = getattr(figures, name)
        rig.expect_near(name, pair.stated, pair.measured, tolerance)
    stated, measured = figures.attainment.stated, figures.attainment.measured
    if scenario != "near-limit":  # Most of its requests are in the bucket of the ITL target, so only the range is known.
        rig.expect("attainment is within 5 points", abs(stated - measured) <= 0.05, f"{stated:.0%}, measured {measured:.0%}")
    rig.expect_attainment_in_range(figures)


CHECKS = {name: functools.partial(compare, name) for name in SCENARIOS}
