"""The results file: one JSON line per run. It is also the cache."""

import dataclasses
import json
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from .workloads import read_lines


class Run(NamedTuple):
    scenario: str
    planner: str
    setting: str  # Dynaplan's FIELD=VALUE words, or the size of a fleet


@dataclass(frozen=True)
class Result:
    scenario: str
    planner: str
    setting: str
    attainment: float  # percent
    gpu_hours: float
    inputs: str  # a digest of the scenario and its requests
    program: str = ""  # a digest of Dynaplan's executable
    decisions: int | None = None

    @property
    def run(self) -> Run:
        return Run(self.scenario, self.planner, self.setting)

    def __str__(self) -> str:
        return f"{self.attainment:.1f}%, {self.gpu_hours:.2f}"


Results = dict[Run, Result]


def parse(line: str) -> Result:
    result = Result(**json.loads(line))
    if not (0 <= result.attainment <= 100 and 0 < result.gpu_hours < 1e9 and all(isinstance(part, str) for part in result.run)):
        raise ValueError(line)
    return result


def load(path: Path) -> Results:
    rows = read_lines(path, parse, "a result of this benchmark") if path.exists() else []
    return {row.run: row for row in rows}


def save(results: Results, path: Path) -> None:
    rows = (dataclasses.asdict(results[run]) for run in sorted(results))
    draft = path.with_name(path.name + ".new")
    draft.write_text("".join(json.dumps(row) + "\n" for row in rows))
    draft.replace(path)


def with_attainment(setting: str, percent: float | None) -> str:
    """Replaces or removes slo_attainment."""
    words = [word for word in setting.split() if not word.startswith("slo_attainment=")]
    return " ".join(words if percent is None else [*words, f"slo_attainment={percent:g}"])
