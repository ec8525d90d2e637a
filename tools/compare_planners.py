#!/usr/bin/env python3
"""Compares Dynaplan with Dynamo's planner in Dynamo's offline replay, prints a table and draws a picture.

The first run installs Dynamo (1.5 GB). See docs/benchmarks/dynamo-planner.md."""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tools/rigs"))

from dynamo_replay import picture, report  # noqa: E402
from dynamo_replay.results import Results, load, save  # noqa: E402
from dynamo_replay.runner import Runner, runs_of, search_equal  # noqa: E402
from dynamo_replay.scenarios import PLANNERS, SCENARIOS  # noqa: E402
from dynamo_replay.workloads import Failure  # noqa: E402
from base_rig.installation import Unavailable  # noqa: E402

PUBLISHED = (ROOT / report.PAGE).with_suffix(".jsonl")
EQUAL_PERCENTS = [50.0, 70.0, 80.0, 90.0, 95.0]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("traces", nargs="?", type=Path, help="the directory of the traces; without it, only the table and the picture are made")
    add("--dynaplan", type=Path, metavar="PROGRAM", help="the program to measure (default: build it in ./build)")
    add("--scenarios", nargs="+", choices=SCENARIOS, default=list(SCENARIOS), metavar="NAME", help="run only: " + ", ".join(SCENARIOS))
    add("--planners", nargs="+", choices=PLANNERS, default=list(PLANNERS), metavar="NAME", help="run only: " + ", ".join(PLANNERS))
    add("--set", action="append", default=[], metavar="FIELD=VALUE", help="a setting of Dynaplan (repeatable)")
    add("--equal", nargs="*", type=float, metavar="PERCENT", help="search these values of slo_attainment for the attainment of "
        f"Dynamo's planner (default: {' '.join(f'{percent:g}' for percent in EQUAL_PERCENTS)})")
    add("--jobs", type=int, default=2, help="runs at the same time (default: 2)")
    add("--results", type=Path, metavar="FILE", help="the output and cache, in JSON Lines; the picture gets its name with .svg "
        "(default: build/dynamo-planner.jsonl)")
    add("--rerun", action="store_true", help="discard the cached results of the selected scenarios and planners")
    add("--keep", type=Path, metavar="DIR", help="save the decisions, diagnostics and FPMs of each run of Dynaplan; implies --rerun for it")
    add("--publish", action="store_true", help=f"use {PUBLISHED.relative_to(ROOT)}, and update its page and the README")
    options = parser.parse_args()
    for_runs = [name for name in ("dynaplan", "scenarios", "planners", "equal", "jobs", "rerun", "keep")
                if getattr(options, name) != parser.get_default(name)]
    for_dynaplan = [name for name in ("dynaplan", "equal", "keep") if name in for_runs]
    for is_wrong, message in (
        (for_runs and not options.traces, f"--{', --'.join(for_runs)}: give the directory of the traces as the first argument"),
        (for_dynaplan and "dynaplan" not in options.planners, f"--{', --'.join(for_dynaplan)}: add dynaplan to --planners"),
        (options.traces and not options.traces.is_dir(), f"{options.traces} is not a directory; give the one that holds the traces"),
        (options.dynaplan and not (options.dynaplan.is_file() and os.access(options.dynaplan, os.X_OK)),
         f"{options.dynaplan} is not a program; build it first"),
        (not all(re.fullmatch(r"[^\s=]+=\S+", word) for word in options.set), "--set takes FIELD=VALUE, without spaces"),
        (not all(50 <= percent <= 99.99 for percent in options.equal or []), "--equal takes values from 50 to 99.99"),
        (options.jobs < 1, "--jobs must be at least 1"),
        (options.results and options.results.suffix != ".jsonl", "--results takes a name that ends in .jsonl"),
        (options.publish and (options.set or options.results), "--publish uses the defaults and its own file; omit --set and --results"),
    ):
        if is_wrong:
            parser.error(message)
    options.results = PUBLISHED if options.publish else options.results or ROOT / "build/dynamo-planner.jsonl"
    options.setting = " ".join(options.set)
    return options


def build() -> Path:
    print("Building Dynaplan (the first time takes a few minutes) ...", file=sys.stderr)
    for command in (["tools/setup", "--for", "dynamo"], ["ninja", "-C", "build", "src/app/dynaplan"]):
        if subprocess.run(command, cwd=ROOT, stdout=sys.stderr, check=False).returncode:
            raise Failure(f"{' '.join(command)} failed; see its message above, or give a program with --dynaplan")
    return ROOT / "build/src/app/dynaplan"


def complete(cached: Results, options: argparse.Namespace, runner: Runner) -> Results:
    """Runs what the cache lacks, and saves after each run."""
    again = options.planners if options.rerun else ["dynaplan"] if options.keep else []
    results = {run: result for run, result in cached.items()
               if not runner.is_outdated(result) and not (run.scenario in options.scenarios and run.planner in again)}
    wanted = [run for name in options.scenarios for planner in options.planners for run in runs_of(name, planner, options.setting)]
    while True:
        searches = [search_equal(results, name, options.setting, options.equal or EQUAL_PERCENTS)
                    for name in options.scenarios if options.equal is not None]
        if not (runs := [run for run in dict.fromkeys(wanted + searches) if run and run not in results]):
            return results
        print(f"Runs to do: {len(runs)}", file=sys.stderr)
        for result in runner.measure(runs, options.jobs):
            results[result.run] = result
            save(results, options.results)


def main() -> None:
    options = parse_options()
    results = load(options.results)
    if options.traces:
        program = (options.dynaplan or build()).resolve() if "dynaplan" in options.planners else None
        options.results.parent.mkdir(parents=True, exist_ok=True)
        if options.keep:
            options.keep.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as scratch:
            runner = Runner(Path(scratch), program, options.keep and options.keep.resolve())
            for name in options.scenarios:
                runner.prepare(name, options.traces, options.setting)
            results = complete(results, options, runner)
    if not (table := report.select(results, options.setting)):
        raise Failure(f"{options.results} has no results for these settings; give the directory of the traces to measure them")
    print(report.markdown(table))
    if options.publish:
        report.publish(table, ROOT)
    options.results.with_suffix(".svg").write_text(picture.draw(table, results))
    print(f"A cell is SLO attainment, then GPU-hours. The picture is {options.results.with_suffix('.svg')}.")


if __name__ == "__main__":
    try:
        main()
    except (Failure, Unavailable, OSError) as error:
        sys.exit(f"compare_planners.py: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
