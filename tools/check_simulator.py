#!/usr/bin/env python3
"""Checks `dynaplan simulate` against Dynamo's offline replay, and exits with 1 if a result is outside the tolerance.

The first run installs Dynamo (1.5 GB). See docs/benchmarks/simulator.md."""

import argparse
import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tools/rigs"))

from dynamo_replay import report  # noqa: E402
from dynamo_replay.results import Result, Run, load, save  # noqa: E402
from dynamo_replay.runner import Runner  # noqa: E402
from dynamo_replay.scenarios import SCENARIOS, replicas  # noqa: E402
from dynamo_replay.workloads import Failure  # noqa: E402
from base_rig.installation import Unavailable  # noqa: E402

PAGE = ROOT / "docs/benchmarks/simulator.md"
GENERATED = re.compile(r"(<!-- check_simulator\.py -->).*?(<!-- end -->)", re.S)
MAX_POINTS = 5.0
MAX_PERCENT = 10.0
# The static fleets of each scenario. Most are too small, because any simulator agrees on an ample one.
STATIC = {"minimax-mooncake": "2 3 5", "dense-azure": "4 5 7", "disagg-wave": "2+2 4+2", "moe-steps": "3 4 5", "speculative": "3 4 5",
          "wide-experts": "5 6"}


def simulate(program: Path, folder: Path, run: Run) -> tuple[float, float]:
    """Gives `simulate` what a user knows: requests, FPMs, engine limits, router, start-up time and two measured means."""
    s = SCENARIOS[run.scenario]
    fleet = json.loads((folder / f"{run.scenario}.fleet.json").read_text())
    limits = {name: value for name, value in fleet["capabilities"].items() if name.startswith("max_")}
    config: dict[str, Any] = {**s.config(), "capabilities": {"prefill": limits, "decode": limits}}
    if run.planner == "static":
        config |= {"pause_prefill": True, "pause_decode": True}
    prefill, decode = replicas(run.setting or s.start)
    flags = {"config": json.dumps(config), "engine-trace": folder / f"{run.scenario}.fpm.jsonl", "startup": s.startup_s,
             "prefill": prefill, "decode": decode, "kv-hit-rate": fleet["kv_hit_rate"], "seeds": 1}
    if s.router == "kv_router":
        flags["router"] = "least-backlog"
    if nextn := fleet["capabilities"]["speculative_nextn"]:
        flags |= {"accept-length": fleet["accept_length"], "set": f"speculative_nextn={nextn}"}
    done = subprocess.run([program, "simulate", folder / "requests" / f"{run.scenario}.jsonl", "--no-baselines", "--json",
                           *(f"--{name}={value}" for name, value in flags.items())], capture_output=True, text=True, check=False)
    if done.returncode:
        raise Failure(f"simulate failed on {run.scenario}: {done.stderr.strip()}")
    row = json.loads(done.stdout)["rows"][0]
    return 100 * row["attainment"], row["gpu_hours"]


def compare(replay: Result, attainment: float, gpu_hours: float) -> tuple[str, bool]:
    """A row of the table, and whether it is within the tolerance."""
    points, percent = attainment - replay.attainment, 100 * (gpu_hours / replay.gpu_hours - 1)
    within = abs(points) <= MAX_POINTS and abs(percent) <= MAX_PERCENT
    fleet = f"static, {replay.setting}" if replay.planner == "static" else "Dynaplan"
    return (f"| `{replay.scenario}` | {fleet} | {replay} | {attainment:.1f}%, {gpu_hours:.2f} | {points:+.1f} | {percent:+.1f}% | "
            f"{'yes' if within else '**no**'} |\n"), within


def replay_results(runs: list[Run], options: argparse.Namespace) -> list[Result]:
    """Runs what is neither in the cache nor, for static fleets, among the results of the comparison of planners."""
    (options.dir / "requests").mkdir(parents=True, exist_ok=True)
    runner = Runner(options.dir / "requests", options.dynaplan, options.dir)
    for name in options.scenarios:
        runner.prepare(name, options.traces, "")
    published = {run: result for run, result in load((ROOT / report.PAGE).with_suffix(".jsonl")).items() if run.planner == "static"}
    cache = options.dir / "results.jsonl"
    results = {run: result for run, result in (published | load(cache)).items() if not runner.is_outdated(result)}
    if missing := [run for run in runs if run not in results]:
        for result in runner.measure(missing, options.jobs):
            results[result.run] = result
            save(results, cache)
    return [results[run] for run in runs]


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("traces", type=Path, help="the directory of the traces")
    add("--dynaplan", type=Path, default=ROOT / "build/src/app/dynaplan", metavar="PROGRAM", help="default: the one in ./build")
    add("--scenarios", nargs="+", choices=STATIC, default=list(STATIC), metavar="NAME", help="run only: " + ", ".join(STATIC))
    add("--dir", type=Path, default=ROOT / "build/simulator-check", help="for the replay's FPMs and results (default: in ./build)")
    add("--jobs", type=int, default=2, choices=range(1, 65), metavar="N", help="replays at the same time (default: 2)")
    add("--publish", action="store_true", help=f"update {PAGE.relative_to(ROOT)}")
    options = parser.parse_args()
    if not options.dynaplan.is_file():
        parser.error(f"{options.dynaplan} is not a program; build it first")
    if options.publish and options.scenarios != list(STATIC):
        parser.error("--publish needs all scenarios; omit --scenarios")
    options.dynaplan, options.dir = options.dynaplan.resolve(), options.dir.resolve()
    runs = [Run(name, "static" if size else "dynaplan", size) for name in options.scenarios for size in ["", *STATIC[name].split()]]
    rows = [compare(result, *simulate(options.dynaplan, options.dir, result.run)) for result in replay_results(runs, options)]
    table = ("| Scenario | Fleet | Replay | `simulate` | Points | GPU-hours | Within |\n|---|---|---|---|---|---|---|\n"
             + "".join(row for row, _ in rows)
             + f"\n{sum(within for _, within in rows)} of {len(rows)} results are within {MAX_POINTS:g} points and {MAX_PERCENT:g}%.\n")
    print(table, end="")
    if options.publish:
        PAGE.write_text(GENERATED.sub(lambda match: f"{match[1]}\n\n{table}\n{match[2]}", PAGE.read_text()))
    return all(within for _, within in rows)


if __name__ == "__main__":
    try:
        sys.exit(0 if main() else 1)
    except (Failure, Unavailable, OSError) as error:
        sys.exit(f"check_simulator.py: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
