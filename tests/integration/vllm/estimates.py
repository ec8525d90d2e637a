"""What Dynaplan states about a fixed fleet, against what the client measured and what the device can do."""

import functools

from rig import Rig
from vllm_rig.figures import SCENARIOS, measure

# The client's TTFT includes the router and the HTTP server.
TOLERANCES = {"rate": 0.15, "capacity": 0.2, "ttft_ms": 0.3, "itl_ms": 0.15}
WINDOW_ERROR = 0.03  # of the attainment; the two windows differ by the requests that are still running


def compare(scenario: str, rig: Rig) -> None:
    figures = measure(rig, SCENARIOS[scenario])
    for name, tolerance in TOLERANCES.items():
        pair = getattr(figures, name)
        rig.expect_near(name, pair.stated, pair.measured, tolerance)
    stated, measured = figures.attainment.stated, figures.attainment.measured
    if scenario != "near-limit":  # Most of its requests are in the bucket of the ITL target, so only the range is known.
        rig.expect("attainment is within 5 points", abs(stated - measured) <= 0.05, f"{stated:.0%}, measured {measured:.0%}")
    low, high = figures.attainment_range
    rig.expect("the client's attainment is in the stated range", low - WINDOW_ERROR <= measured <= high + WINDOW_ERROR,
               f"{low:.0%} to {high:.0%}, measured {measured:.0%}")


CHECKS = {name: functools.partial(compare, name) for name in SCENARIOS}
