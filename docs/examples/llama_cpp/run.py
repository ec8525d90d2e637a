#!/usr/bin/env -S python3 -B
"""Lets Dynaplan scale real llama.cpp replicas under a load that rises and falls. Takes about 9 minutes."""
import argparse
import asyncio
import dataclasses
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import load
import router
from client import Latency
from fleet import Fleet
from processes import Server
from results import Results
from scheduler import Scheduler

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
MAX_OPEN_REQUESTS = 1000


def start_planner(dynaplan: str, directory: Path, targets: Latency) -> Server:
    config = directory / "planner.yaml"
    config.write_text((HERE / "planner.yaml").read_text() + f"ttft: {targets.ttft_ms}\nitl: {targets.itl_ms}\n")
    # Clear the environment, because variables such as ETCD_ENDPOINTS would connect the planner to other servers.
    return Server(["env", "-i", "-C", str(directory), dynaplan, "serve", "--config", config.name], directory / "planner.log")


async def run(dynaplan: str, llama_server: str, directory: Path, seed: int) -> Results:
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(MAX_OPEN_REQUESTS))
    async with asyncio.TaskGroup() as tasks:
        fleet = Fleet(llama_server, directory, tasks)
        fleet.add(delay_s=0)
        while not fleet.serving():
            await asyncio.sleep(0.1)
        listener = await router.start(fleet)
        address = f"127.0.0.1:{listener.sockets[0].getsockname()[1]}"
        print("Measuring one replica...", flush=True)
        capacity = await load.measure_capacity(address)
        targets = load.targets_for(capacity)
        print(f"It serves {capacity:.1f} requests/s. Targets: TTFT {targets.ttft_ms} ms, ITL {targets.itl_ms} ms.", flush=True)

        planner = start_planner(dynaplan, directory, targets)
        try:
            planner_address = await planner.wait_for_address("metrics: http://")
            print(f"Sending load for {load.DURATION_S} s. Dashboard: http://{planner_address}", flush=True)
            scheduler = tasks.create_task(Scheduler(planner_address, fleet).run())
            start = time.monotonic()
            requests = await load.generate(address, capacity, seed)
            for task in (scheduler, *fleet.replicas.values()):
                task.cancel()
        finally:
            listener.close()
            planner.terminate()  # lets it finish the journal
    return Results(capacity, targets, requests, [(max(0, at - start), count) for at, count in fleet.sizes])


def executable(name: str) -> str:
    if not (path := shutil.which(name)):
        raise argparse.ArgumentTypeError(f"{name} is not an executable")
    return os.path.abspath(path)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--dynaplan", type=executable, default=str(ROOT / "build/src/app/dynaplan"), help="default: the one in ./build")
    parser.add_argument("--llama-server", type=executable, help="default: install it with tools/setup")
    parser.add_argument("--directory", type=Path, help="an empty directory for logs, journal and results (default: a temporary one)")
    parser.add_argument("--seed", type=int, default=1, help="seed of the arrival times (default: 1)")
    options = parser.parse_args()
    llama_server = options.llama_server or subprocess.check_output([str(ROOT / "tools/setup"), "--llama-server"], text=True).strip()
    directory = options.directory or Path(tempfile.mkdtemp(prefix="dynaplan-llama-"))
    directory.mkdir(parents=True, exist_ok=True)
    if any(directory.iterdir()):
        parser.error(f"{directory} is not empty; choose another --directory")
    print(f"Logs, journal and results: {directory}", flush=True)
    results = asyncio.run(run(options.dynaplan, llama_server, directory, options.seed))
    (directory / "results.json").write_text(json.dumps(dataclasses.asdict(results)))
    results.show()
    return 1 if results.failed() else 0


if __name__ == "__main__":
    status = 1
    try:
        status = main()
    except* KeyboardInterrupt:
        status = 130
    except* (OSError, RuntimeError, subprocess.CalledProcessError) as errors:
        print(f"run.py: {errors.exceptions[0]}", file=sys.stderr)
    sys.exit(status)
