"""Reads and writes the files of the scoreboard: one line for each run, with tabs between the columns."""

import math
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

COLUMNS = ("class", "load", "digest", "seed", "attainment", "cost", "starts", "broken_bound")
NO_VALUE = "-"


class ScoreError(Exception):
    """The message names the place and the remedy."""


class Figures(NamedTuple):
    attainment: float  # percent
    cost: float  # mean GPUs, or with pools the mean price of an hour
    starts: float  # for each replica and hour


class Run(NamedTuple):
    group: str
    load: str
    digest: str  # changes with the load and the fleet, but not with the policy
    seed: int
    figures: Figures | None  # None for a load that is judged by bounds
    broken_bound: str = ""

    @property
    def own_load(self) -> str:
        """The load of a baseline that does not know the future is named LOAD:ALTERNATIVE."""
        return self.load.partition(":")[0]


def figures_of(cells: list[str]) -> Figures | None:
    """Raises ValueError."""
    if all(cell in ("", NO_VALUE) for cell in cells):
        return None
    figures = Figures(*map(float, cells))
    if not all(math.isfinite(value) and value >= 0 for value in figures) or figures.cost == 0:
        raise ValueError("a figure is out of range")
    return figures


def parse(text: str, name: str, remedy: str) -> list[Run]:
    lines = text.split("\n")
    if tuple(lines[0].split("\t")) != COLUMNS:
        raise ScoreError(f"{name}:1: expected the columns {', '.join(COLUMNS)}. {remedy}")
    if lines[-1]:
        raise ScoreError(f"{name}:{len(lines)}: the file ends within a line. {remedy}")
    runs: dict[tuple[str, int], Run] = {}
    for number, line in enumerate(lines[1:-1], 2):
        try:
            group, load, digest, seed, attainment, cost, starts, broken = line.split("\t")
            run = Run(group, load, digest, int(seed), figures_of([attainment, cost, starts]), "" if broken == NO_VALUE else broken)
        except ValueError as error:
            raise ScoreError(f"{name}:{number}: this is not the line of a run ({error}). {remedy}") from None
        if runs.setdefault((run.load, run.seed), run) is not run:
            raise ScoreError(f"{name}:{number}: seed {run.seed} of {run.load} occurs twice. {remedy}")
    return list(runs.values())


def read(path: Path, remedy: str) -> list[Run]:
    try:
        return parse(path.read_text(errors="replace"), str(path), remedy)
    except OSError as error:
        raise ScoreError(f"{path}: {error.strerror}. {remedy}") from None


def text_of(runs: Iterable[Run]) -> str:
    def cells(run: Run) -> list[str]:
        figures = [f"{value:.3f}" for value in run.figures] if run.figures else [NO_VALUE] * len(Figures._fields)
        return [run.group, run.load, run.digest, str(run.seed), *figures, run.broken_bound or NO_VALUE]

    return "".join("\t".join(line) + "\n" for line in [list(COLUMNS), *map(cells, sorted(runs, key=lambda run: run[:4]))])
