"""What each rule of the default policy is worth: the paired differences of the runs without it, by class."""

from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from . import report
from .table import Run, ScoreError

COLUMNS = ("rule", "class", "attainment", "cost", "broken_bounds")
# A rule pays if a class loses this much without it.
BAR_POINTS, BAR_COST_PERCENT = 0.3, 2.0
REMEDY = "Restore the file with git, or remove it and run tools/score --worth."


class Worth(NamedTuple):
    """The change without the rule."""

    rule: str
    group: str
    attainment: float  # points
    cost: float  # percent
    broken_bounds: int  # seeds that break a bound, less those that did so with the rule

    @property
    def share_of_bar(self) -> float:
        return max(-self.attainment / BAR_POINTS, self.cost / BAR_COST_PERCENT)

    @property
    def pays(self) -> bool:
        return self.share_of_bar >= 1


def measure(rule: str, group: str, without: list[Run], stored: list[Run]) -> Worth:
    if other := report.unmatched_loads(without, stored):
        raise ScoreError(f"The stored results are not those of {', '.join(other)}. Run tools/score first.")
    broken = sum(bool(run.broken_bound) for run in without) - sum(bool(run.broken_bound) for run in stored if run.group == group)
    if not (pairs := report.pairs_of(without, stored)):
        return Worth(rule, group, 0.0, 0.0, broken)
    return Worth(rule, group, round(report.mean_of(pairs, lambda now, then: now.attainment - then.attainment), 2) + 0.0,
                 round(report.mean_of(pairs, lambda now, then: 100 * (report.cost_ratio(now, then) - 1)), 1) + 0.0, broken)


def read(path: Path) -> list[Worth]:
    rows = []
    for number, line in enumerate(path.read_text(errors="replace").splitlines()[1:], 2):
        try:
            rule, group, attainment, cost, broken = line.split("\t")
            rows.append(Worth(rule, group, float(attainment), float(cost), int(broken)))
        except ValueError as error:
            raise ScoreError(f"{path}:{number}: this is not the line of a rule ({error}). {REMEDY}") from None
    return rows


def text_of(rows: Iterable[Worth]) -> str:
    return "".join("\t".join(map(str, line)) + "\n" for line in [COLUMNS, *sorted(rows)])


def summary(rows: list[Worth]) -> str:
    """Each rule with the class that loses most without it."""
    lines = []
    for rule in sorted({row.rule for row in rows}):
        own = sorted(row for row in rows if row.rule == rule)
        most = max(own, key=lambda row: row.share_of_bar)
        lines.append([f"`{rule}`", f"`{most.group}`", f"{most.attainment:+.2f}", f"{most.cost:+.1f}%",
                      "yes" if most.pays else f"no, in {len(own)} {'class' if len(own) == 1 else 'classes'}"])
    return report.markdown(["Without", "Class", "Attainment", "Cost", "The rule pays"], lines)
