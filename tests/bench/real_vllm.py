#!/usr/bin/env python3
"""Prints what Dynaplan states about real vLLM replicas beside what a client measured, as a Markdown table.

Each row has its own deployment. The script does not judge the figures."""

import argparse
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/rigs"))

from base_rig.figures import table_header, table_row  # noqa: E402
from base_rig.installation import Unavailable, install  # noqa: E402
from base_rig.isolation import map_isolated  # noqa: E402
from vllm_rig.deployment import Deployment  # noqa: E402
from vllm_rig.figures import SCENARIOS, measure  # noqa: E402


def row(job) -> str:
    name, seed, vllm, options = job
    with Deployment(options.dynaplan, vllm, options.out / f"{name}-{seed}", seed) as deployment:
        figures = measure(deployment, SCENARIOS[name])
    return table_row(f"`{name}`", seed, *figures.cells())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynaplan", type=pathlib.Path, help="the program to measure")
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these scenarios: " + ", ".join(SCENARIOS))
    parser.add_argument("--vllm", help="the version (default: that of tools/setup --vllm)")
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="each scenario runs once per seed (default: 1)")
    parser.add_argument("--jobs", type=int, default=4, help="deployments that run at the same time (default: 4)")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build/vllm", help="each run replaces OUT/NAME-SEED with its logs")
    options = parser.parse_intermixed_args()
    if unknown := set(options.names) - set(SCENARIOS):
        parser.error(f"unknown scenarios: {', '.join(sorted(unknown))}; see --help")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    try:
        vllm = install("vllm", options.vllm)
        jobs = [(name, seed, vllm, options) for name in dict.fromkeys(options.names or SCENARIOS) for seed in dict.fromkeys(options.seeds)]
        print(f"vLLM {vllm.version}. Each cell is stated / measured.\n\n{table_header('Scenario', 'Seed')}", flush=True)
        for line in map_isolated(row, jobs, options.jobs):
            print(line, flush=True)
    except Unavailable as error:
        sys.exit(str(error))
    except (TimeoutError, ChildProcessError) as error:
        sys.exit(f"{error}. The logs are in {options.out}.")


if __name__ == "__main__":
    main()
