#!/usr/bin/env python3
"""Sends the same requests to two fleets of real vLLM: a fixed one with an advisory planner and Prometheus, and one that Dynaplan scales.

Prints what `usage` and `estimate` say about the first beside what the second did. Takes 13 minutes."""

import argparse
import json
import math
import pathlib
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/rigs"))

from base_rig.figures import PLAIN  # noqa: E402
from base_rig.fleet import FIRST_PORT  # noqa: E402
from base_rig.installation import Unavailable, install  # noqa: E402
from base_rig.isolation import map_isolated  # noqa: E402
from base_rig.planner import API_PORT  # noqa: E402
from base_rig.probe import get, require  # noqa: E402
from base_rig.routed import ITL_MS, STARTUP_S, TTFT_MS  # noqa: E402
from vllm_rig.deployment import Deployment  # noqa: E402

FIXED_REPLICAS = 4
PROMETHEUS_PORT = 9090
STEP_S, STEPS = 20, 36
LOW_RATE, HIGH_RATE = 1.0, 5.0  # requests/s


def send_wave(deployment: Deployment) -> tuple[float, float]:
    """Returns the mean replicas, and the client's attainment."""
    replicas, start = [], time.monotonic()
    for step in range(STEPS):
        rate = LOW_RATE + (HIGH_RATE - LOW_RATE) * math.sin(math.pi * (step + 0.5) / STEPS) ** 2
        deployment.load.run(rate, STEP_S, PLAIN)
        replicas.append(deployment.wanted())
    deployment.load.finish()
    return statistics.fmean(replicas), deployment.load.sent(start).attainment


def row(name: str, replicas: float, attainment: float | None) -> str:
    return f"| {name} | {replicas:.2f} | " + ("unknown" if attainment is None else f"{100 * attainment:.1f}%") + " |"


def scaled(deployment: Deployment) -> list[str]:
    deployment.start_fleet(1)  # like the advice, which begins with what the first load needs
    deployment.start_dynaplan()
    return [row("Scaled by Dynaplan, measured by the client", *send_wave(deployment))]


def start_prometheus(deployment: Deployment) -> None:
    targets = [f"127.0.0.1:{FIRST_PORT + i}" for i in range(FIXED_REPLICAS)]
    config = {"scrape_configs": [{"job_name": "vllm", "scrape_interval": "5s", "static_configs": [{"targets": targets}]}]}
    (deployment.folder / "prometheus.yml").write_text(json.dumps(config))
    deployment.processes.start("prometheus", ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus",
                                              f"--web.listen-address=127.0.0.1:{PROMETHEUS_PORT}"])
    require("Prometheus to scrape", lambda: "instance" in get(PROMETHEUS_PORT, "/api/v1/query?query=up"))


def advised(deployment: Deployment) -> list[str]:
    deployment.start_fleet(FIXED_REPLICAS)
    start_prometheus(deployment)
    deployment.start_dynaplan(advisory=True)
    start = int(time.time())
    rows = [row("Fixed, measured by the client", *send_wave(deployment))]
    usage = json.loads(get(API_PORT, "/v1/usage?last=1h"))["total"]
    rows.append(row("Advice of `usage`", usage["advised_gpu_hours"] / usage["hours"], usage["advised_attainment"]))
    done = deployment.processes.run([deployment.program, "estimate", f"http://127.0.0.1:{PROMETHEUS_PORT}", "--json", "--row-seconds", 20,
                                     "--period", f"{start}/{start + STEP_S * STEPS}", "--ttft", TTFT_MS, "--itl", ITL_MS,
                                     "--startup-time", STARTUP_S])
    (deployment.folder / "estimate.json").write_text(done.stdout)
    model = json.loads(done.stdout.splitlines()[-1])["models"][0]
    return [*rows, row("Fixed, as `estimate` reads it", model["gpu_hours"] / model["hours"], model["attainment"]),
            row(f"`estimate`, with {model['confidence']} confidence", (model["advised_gpu_hours"] or math.nan) / model["hours"],
                model["advised_attainment"])]


def run(job) -> list[str]:
    fleet, vllm, options = job
    with Deployment(options.dynaplan, vllm, options.out / f"advice-{fleet.__name__}", options.seed) as deployment:
        return fleet(deployment)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynaplan", type=pathlib.Path, help="the program to measure")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build/vllm", help="each run replaces OUT/advice-* with its logs")
    options = parser.parse_args()
    try:
        vllm = install("vllm", None)
        print(f"vLLM {vllm.version}\n\n| Fleet | Mean replicas | Attainment |\n|---|---|---|", flush=True)
        for rows in map_isolated(run, [(fleet, vllm, options) for fleet in (advised, scaled)], 2):
            print("\n".join(rows), flush=True)
    except Unavailable as error:
        sys.exit(str(error))
    except (TimeoutError, ChildProcessError) as error:
        sys.exit(f"{error}. The logs are in {options.out}.")


if __name__ == "__main__":
    main()
