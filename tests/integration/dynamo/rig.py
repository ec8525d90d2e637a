"""A deployment that records the verdicts of one check."""

import math
import re

from dynamo_rig.deployment import Deployment
from rig_checks import Verdicts

STATED_ATTAINMENT = r"SLO attainment (?:over about 10 minutes )?is ([\d.]+)%"  # estimated or measured


class Rig(Verdicts, Deployment):
    def expect_honest_attainment(self, seconds: float) -> None:
        explanation = self.planner.explain()
        stated = min(map(float, re.findall(STATED_ATTAINMENT, explanation)), default=math.nan) / 100
        client = self.load.recent(seconds)
        honest = stated <= client.attainment + 0.25 or "attainment is unknown" in explanation
        self.expect("stated attainment is unknown or at most 25 points too high", honest, f"{stated:.0%}; client {client}")
