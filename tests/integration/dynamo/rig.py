"""A deployment that records the verdicts of one check."""

import math
import re

from dynamo_rig.deployment import Deployment


class Rig(Deployment):
    def __init__(self, *arguments) -> None:
        super().__init__(*arguments)
        self.verdicts: list[bool] = []

    def expect(self, claim: str, holds: object, figures: object) -> None:
        self.verdicts.append(bool(holds))
        verdict = f"{'PASS' if holds else 'FAIL'} {self.folder.name}: {claim} ({figures})"
        self.note(verdict)
        print(verdict, flush=True)

    def expect_near(self, what: str, value: float | None, truth: float, tolerance: float) -> None:
        self.expect(f"{what} is within {tolerance:.0%}", value is not None and abs(value - truth) <= tolerance * truth,
                    f"{value if value is None else round(value, 2)}, client {truth:.2f}")

    def expect_honest_attainment(self, seconds: float) -> None:
        explanation = self.planner.explain()
        stated = min(map(float, re.findall(r"attainment is ([\d.]+)%", explanation)), default=math.nan) / 100
        client = self.load.recent(seconds)
        honest = stated <= client.attainment + 0.25 or "attainment is unknown" in explanation
        self.expect("stated attainment is unknown or at most 25 points too high", honest, f"{stated:.0%}; client {client}")

    def expect_in_time(self, claim: str, seconds: float = 30) -> None:
        recent = self.load.recent(seconds)
        self.expect(claim, recent.attainment >= 0.9, f"{recent}; decisions {self.scheduler.decisions}")
