"""Builds and calls tests/score/score_runs."""

import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from .table import Run, ScoreError, figures_of

ROOT = Path(__file__).resolve().parents[2]
TARGET = "tests/score/score_runs"


class Load(NamedTuple):
    group: str
    name: str
    digest: str
    has_baseline: bool
    seeds: list[int]
    checked: bool
    alternatives: list[str]

    def baseline_runs(self) -> set[tuple[str, int]]:
        names = [self.name, *(f"{self.name}:{alternative}" for alternative in self.alternatives)]
        return {(name, seed) for name in names for seed in self.seeds}


def call(command: list[str], problem: str) -> None:
    if subprocess.run(command, cwd=ROOT, stdout=sys.stderr, check=False).returncode:
        raise ScoreError(problem)


def build() -> Path:
    call(["tools/setup", "--for", "build"], "tools/setup failed")
    call(["ninja", "-C", "build", *([] if sys.stderr.isatty() else ["--quiet"]), TARGET], f"{TARGET} does not build")
    return ROOT / "build" / TARGET


def git(*arguments: str) -> bytes:
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, check=False)
    if done.returncode:
        raise ScoreError(f"git {' '.join(arguments)}: {done.stderr.decode().strip()}")
    return done.stdout


class Runner:
    def __init__(self, program: Path) -> None:
        self.program = program
        self.violations: list[str] = []

    def lines(self, *arguments: str, expected: int = 0) -> list[list[str]]:
        """Shows the progress towards `expected` lines on a terminal."""
        # A program that was built in another folder has another default.
        environment = {**os.environ, "DYNAPLAN_DATA": os.environ.get("DYNAPLAN_DATA") or str(ROOT / "../shared/data")}
        command = [str(self.program), "--jobs", str(len(os.sched_getaffinity(0))), *arguments]
        lines = []
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as process:
            for line in process.stdout or []:
                lines.append(line.rstrip("\n").split("\t"))
                if expected and sys.stderr.isatty():
                    print(f"\r{len(lines)} of {expected} runs", end="\n" if len(lines) == expected else "", file=sys.stderr)
        if process.returncode:
            raise ScoreError(f"{self.program.name} ended with exit code {process.returncode}, so nothing was compared or written.")
        return lines

    def classes(self) -> dict[str, bool]:
        """Whether each class can run."""
        return {name: state == "available" for name, state in self.lines("--list")}

    def rules(self) -> list[str]:
        return [name for name, in self.lines("--rules")]

    def loads(self, classes: list[str]) -> list[Load]:
        lines = self.lines("--identities", "--class", *classes) if classes else []
        return [Load(group, name, digest, kind == "hpa", [int(seed) for seed in seeds.split(",")], checked == "checked",
                     alternatives.split(",") if alternatives else [])
                for group, name, digest, kind, seeds, checked, alternatives in lines]

    def run(self, loads: list[Load], *options: str) -> list[Run]:
        if not loads:
            return []
        digests = {load.name: load.digest for load in loads}
        selection = ["--class", *sorted({load.group for load in loads}), "--load", *digests]
        runs = []
        expected = sum(len(load.baseline_runs() if "--hpa" in options else load.seeds) for load in loads)
        expected = len(loads) if "--first-seed" in options else expected
        for group, load, seed, *figures, broken, violation in self.lines(*options, *selection, expected=expected):
            runs.append(Run(group, load, digests[load.partition(":")[0]], int(seed), figures_of(figures), broken))
            if violation:
                self.violations.append(f"{load}, seed {seed}, violates an invariant: {violation}")
        return runs
