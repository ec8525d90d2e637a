#!/usr/bin/env python3
"""Runs checks against real Dynamo, each in a network namespace of its own. Without names, it runs the quick closed loop."""

import argparse
import os
import pathlib
import signal
import sys
import traceback
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tools"))

import admission  # noqa: E402
import contract  # noqa: E402
import estimates  # noqa: E402
import files  # noqa: E402
import handover  # noqa: E402
import lifecycle  # noqa: E402
import loop  # noqa: E402
import scaling  # noqa: E402
import traffic  # noqa: E402
from dynamo_rig.installation import Installation, Unavailable, install, require_programs  # noqa: E402
from dynamo_rig.isolation import map_isolated  # noqa: E402
from rig import Rig  # noqa: E402

SLOW = {name: check for module in (scaling, admission, estimates, traffic, lifecycle, contract, files)
        for name, check in module.CHECKS.items()}
CHECKS = {**loop.CHECKS, **SLOW, **handover.CHECKS}
# What --long runs on each version. Only the environment of 1.5.1 has Dynamo's own planner.
LONG = {
    "1.6.1": list(SLOW),
    "1.5.1": [*handover.CHECKS, "disagg", "nats", "default-planes", "traffic-prometheus"],
    "1.1.1": ["disagg", "nats", "default-planes", "file-discovery", "traffic-prometheus"],
}
CHECK_LIMIT_S = 900
SKIPPED = 77


class Job(NamedTuple):
    name: str
    dynamo: Installation
    options: argparse.Namespace


def time_out(*_):
    raise TimeoutError(f"the check took more than {CHECK_LIMIT_S} s")


def run_check(job: Job) -> bool:
    signal.signal(signal.SIGALRM, time_out)
    with Rig(job.options.dynaplan, job.dynamo, job.options.out / f"{job.name}-{job.dynamo.version}", job.options.seed) as rig:
        signal.alarm(CHECK_LIMIT_S)
        try:
            CHECKS[job.name](rig)
        except Exception:
            rig.expect("runs to its end", False, traceback.format_exc())
        signal.alarm(0)
    passed = bool(rig.verdicts) and all(rig.verdicts)
    if not passed:
        for log in (*rig.folder.glob("dynaplan.log"), *rig.folder.glob("*.explain.txt")):
            print(f"{log}:", *log.read_text().splitlines()[-15:], sep="\n    ", flush=True)
    return passed


def select(options: argparse.Namespace) -> list[Job]:
    jobs = []
    for version in [options.dynamo] if options.dynamo else LONG if options.long else [None]:
        for name in options.names or (LONG[version] if options.long else loop.CHECKS):
            jobs.append(Job(name, install(version or ("1.5.1" if name in handover.CHECKS else None)), options))
    return jobs


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynaplan", type=pathlib.Path, help="the program to test")
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only these checks: " + ", ".join(CHECKS))
    parser.add_argument("--long", action="store_true", help="run the slow checks instead of the quick ones")
    parser.add_argument("--dynamo", choices=LONG, help="use only this version")
    parser.add_argument("--seed", type=int, default=1, help="for arrivals and prompts (default: 1)")
    parser.add_argument("--jobs", type=int, default=2, help="checks that run at the same time (default: 2)")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build/dynamo", help="for logs; a check replaces OUT/NAME-VERSION")
    options = parser.parse_intermixed_args()
    if unknown := set(options.names) - set(CHECKS):
        parser.error(f"unknown checks: {', '.join(sorted(unknown))}; see --help")
    if options.names and options.long:
        parser.error("give either names or --long")
    if options.jobs < 1 or not os.access(options.dynaplan, os.X_OK):
        parser.error("--jobs must be at least 1" if options.jobs < 1 else f"{options.dynaplan} is not a program; build it first")
    try:
        require_programs("etcd", *(("nats-server", "prometheus") if options.long else ()))
        jobs = select(options)
        results = list(map_isolated(run_check, jobs, options.jobs))
    except Unavailable as error:
        print(error)
        return 1 if os.environ.get("CI") == "true" else SKIPPED
    for job, passed in zip(jobs, results):
        if not passed:
            print(f"failed: {job.name} --dynamo {job.dynamo.version} --seed {options.seed}; the logs are in {options.out}")
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
