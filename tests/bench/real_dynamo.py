#!/usr/bin/env python3
"""Measures Dynaplan against real Dynamo and a client: reaction to a queue or rejections, attainment, and the TTFT estimate.

Each measurement has its own deployment. The script prints one line per figure, and does not judge the figures."""

import argparse
import math
import pathlib
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/rigs"))

from base_rig.comparison import Statements, compare  # noqa: E402
from dynamo_rig.deployment import Deployment  # noqa: E402
from base_rig.installation import Unavailable, install, require_programs  # noqa: E402
from base_rig.isolation import map_isolated  # noqa: E402
from base_rig.load import Shape  # noqa: E402
from dynamo_rig.planner import FPMS_ONLY, FRONTEND_SOURCE  # noqa: E402
from base_rig.probe import get, require, series  # noqa: E402
from dynamo_rig.servers import FRONTEND_PORT, QUEUEING_ROUTER, REJECTING_ROUTER  # noqa: E402

REACTION_LIMIT_S = 120
# A phase is compared only after its first minute, when Dynaplan's window holds no earlier phase.
SETTLE_S = 60
COMPARED_S = 60
PHASES = ("calm", "near the targets", "overloaded")


def start(deployment: Deployment, config, **fleet) -> None:
    deployment.start_dynamo(**fleet)
    deployment.start_dynaplan(**config)
    require("Dynaplan to find the workers", deployment.is_ready)


def reaction(deployment: Deployment, metric: str, rate: float, shape: Shape, **fleet) -> list[str]:
    start(deployment, FRONTEND_SOURCE, **fleet)
    decisions = deployment.scheduler.decisions
    first_at = None

    def has_reacted() -> bool:
        nonlocal first_at
        if first_at is None and any(series(get(FRONTEND_PORT, "/metrics"), metric).values()):
            first_at = time.monotonic()
        return first_at is not None and bool(decisions)

    deployment.load.run_until(has_reacted, 0.25, 30, shape, even=True)
    if first_at or decisions:
        return ["no figure: the calm load already caused unserved requests or a decision"]
    if not deployment.load.run_until(has_reacted, rate, REACTION_LIMIT_S, shape):
        return [f"no {'decision' if first_at else 'unserved request'} within {REACTION_LIMIT_S} s"]
    return [f"{decisions[0].read_at - first_at:.1f} s from the first unserved request to decision {decisions[0]}"]


def attainment(deployment: Deployment, rates: tuple[float, ...], **fleet) -> list[str]:
    start(deployment, {"advisory": True, **FRONTEND_SOURCE}, **fleet)
    statements, load = Statements(deployment.planner), deployment.load
    phases = []
    for rate in rates:
        load.run_until(statements.poll, rate, SETTLE_S)
        settled = len(statements.all)
        load.run_until(statements.poll, rate, COMPARED_S)
        phases.append(statements.all[settled:])
    load.finish()
    lines = []
    for name, rate, phase in zip(PHASES, rates, phases):
        found = compare(phase, load)
        lines.append(f"{name}, {rate} requests/s: " + ("Dynaplan measured no attainment" if found is None else (
            f"stated {found.stated:.1%}, client {found.client:.1%}; "
            f"gap {100 * found.mean_gap:.1f} points on average and {100 * found.max_gap:.1f} at most, in {found.windows} windows")))
    return lines


def estimate(deployment: Deployment, rate: float, **fleet) -> list[str]:
    start(deployment, {"advisory": True, **FPMS_ONLY}, **fleet)
    load, estimates = deployment.load, []
    load.run(rate, SETTLE_S)
    began = time.monotonic()
    for _ in range(COMPARED_S // 5):
        load.run(rate, 5)
        estimates.append(deployment.planner.gauge("dynamo_planner_estimated_ttft_ms"))
    load.finish()
    stated, client = statistics.fmean(estimates), load.counted(began, math.inf).mean("ttft_ms")
    return [f"mean TTFT {stated:.0f} ms from FPMs, client {client:.0f} ms ({stated / client - 1:+.0%})"]


MEASUREMENTS = {
    "reaction-queue": lambda deployment: reaction(deployment, "dynamo_frontend_router_queue_pending_requests", 3,
                                                  Shape(isl=4000, osl=2, spread=0.6), prefill=1, frontend=QUEUEING_ROUTER),
    "reaction-rejects": lambda deployment: reaction(deployment, "dynamo_frontend_model_rejection_total", 2.5,
                                                    Shape(spread=0.8), frontend=REJECTING_ROUTER),
    "attainment-agg": lambda deployment: attainment(deployment, (0.8, 2.1, 3), decode=2),
    "attainment-disagg": lambda deployment: attainment(deployment, (1, 3.5, 4.5), prefill=1, decode=2),
    "estimate-agg": lambda deployment: estimate(deployment, 1.4, decode=2),
    "estimate-disagg": lambda deployment: estimate(deployment, 1.4, prefill=1),
}


def measure(job) -> list[str]:
    name, seed, dynamo, options = job
    with Deployment(options.dynaplan, dynamo, options.out / f"{name}-{seed}", seed) as deployment:
        return [f"{name}, seed {seed}: {line}" for line in MEASUREMENTS[name](deployment)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynaplan", type=pathlib.Path, help="the program to measure")
    parser.add_argument("names", nargs="*", metavar="NAME", help="only measurements that start with this: " + ", ".join(MEASUREMENTS))
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="each measurement runs once per seed (default: 1)")
    parser.add_argument("--jobs", type=int, default=2, help="deployments that run at the same time (default: 2)")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build/dynamo", help="each run replaces OUT/NAME-SEED with its logs")
    options = parser.parse_intermixed_args()
    if unknown := [start for start in options.names if not any(name.startswith(start) for name in MEASUREMENTS)]:
        parser.error(f"unknown measurements: {', '.join(unknown)}; see --help")
    try:
        require_programs("etcd")
        dynamo = install("dynamo")
        jobs = [(name, seed, dynamo, options) for name in MEASUREMENTS if name.startswith(tuple(options.names) or "")
                for seed in dict.fromkeys(options.seeds)]
        for lines in map_isolated(measure, jobs, options.jobs):
            print(*lines, sep="\n", flush=True)
    except Unavailable as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
