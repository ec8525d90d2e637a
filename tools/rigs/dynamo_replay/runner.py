"""Chooses the runs that a results file lacks, and carries them out."""

import hashlib
import json
import os
import subprocess
import sys
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from base_rig.installation import install
from base_rig.isolation import map_isolated

from .results import Result, Results, Run, with_attainment
from .scenarios import DYNAMO_VERSION, SCENARIOS
from .workloads import Failure


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:12]


def runs_of(scenario: str, planner: str, setting: str) -> list[Run]:
    s = SCENARIOS[scenario]
    settings = {"dynaplan": [setting], "static": s.static.split(), "foresight": s.foresight.split()}
    return [Run(scenario, planner, one) for one in settings.get(planner, [""])]


def search_equal(results: Results, scenario: str, setting: str, percents: list[float]) -> Run | None:
    """The next run in the search for Dynamo's attainment. It starts at that attainment, and steps toward it until it has crossed it."""
    dynamo = Run(scenario, "dynamo", "")
    if dynamo not in results:
        return dynamo
    target, percents = results[dynamo].attainment, sorted(set(percents))
    index, visited = max(sum(percent <= target for percent in percents) - 1, 0), set()
    while 0 <= index < len(percents) and index not in visited:
        visited.add(index)
        run = Run(scenario, "dynaplan", with_attainment(setting, percents[index]))
        if run not in results:
            return run
        index += -1 if results[run].attainment >= target else 1
    return None


@dataclass
class Runner:
    scratch: Path
    program: Path | None
    keep: Path | None
    inputs: dict[str, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.program_digest = digest(self.program.read_bytes()) if self.program else ""

    def prepare(self, scenario: str, traces: Path, setting: str) -> None:
        """Writes the requests, and lets Dynaplan check its settings."""
        s = SCENARIOS[scenario]
        if self.program:
            check = subprocess.run(s.step_command(str(self.program), setting), input="", capture_output=True, text=True, check=False)
            if check.returncode:
                raise Failure(f"{self.program} rejects the settings of {scenario}: {check.stderr.strip()}")
        if not (text := "".join(json.dumps(request) + "\n" for request in s.workload(traces))):
            raise Failure(f"the trace in {traces} has no requests in the time span of {scenario}; use the published trace")
        (self.scratch / f"{scenario}.jsonl").write_text(text)
        self.inputs[scenario] = digest(f"{DYNAMO_VERSION} {s} {text}".encode())

    def is_outdated(self, result: Result) -> bool:
        """A scenario never mixes results of different requests or of different builds of Dynaplan."""
        other_program = result.planner == "dynaplan" and self.program is not None and result.program != self.program_digest
        return result.scenario in self.inputs and (result.inputs != self.inputs[result.scenario] or other_program)

    def measure(self, runs: list[Run], jobs: int) -> Iterator[Result]:
        python = install("dynamo", DYNAMO_VERSION).python
        yield from map_isolated(self._replay, [(python, run) for run in runs], jobs)

    def _replay(self, job: tuple[Path, Run]) -> Result:
        python, run = job
        name = urllib.parse.quote(".".join([run.scenario, *run.setting.split()]), safe="=")
        stem = str(self.keep / name) if self.keep else ""
        environment = {"DYN_LOG": "error", **os.environ, "HF_HUB_OFFLINE": "1", "PYTHONPATH": str(Path(__file__).resolve().parents[1])}
        done = subprocess.run([python, "-m", "dynamo_replay.replay", *run, f"{run.scenario}.jsonl", str(self.program), stem],
                              cwd=self.scratch, env=environment, stdout=subprocess.PIPE, text=True, check=False)
        if done.returncode:
            raise Failure(f"the replay of {' '.join(run).strip()} exited with {done.returncode}; see its message above")
        result = Result(*run, inputs=self.inputs[run.scenario], program=self.program_digest if run.planner == "dynaplan" else "",
                        **json.loads(done.stdout.splitlines()[-1]))
        print(f"{' '.join(run).strip()}: {result} GPU-hours", file=sys.stderr, flush=True)
        return result
