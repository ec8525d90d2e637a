#!/usr/bin/env python3
"""Measures the planner's CPU share and API latency while it scrapes many engines, first all healthy, then with some hanging.

Several programs scrape the same engines at the same time, so that their costs can be compared.

Usage: scrape_load.py DYNAPLAN... [--engines 200] [--page-kb 50] [--hanging 20] [--seconds 30]"""

import argparse
import concurrent.futures
import contextlib
import json
import multiprocessing
import pathlib
import sys
import tempfile
import time

from processes import Fault, Http, Planner, quantile, until

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from fake_vllm import LABELS, FakeVllm  # noqa: E402


def padding(size: int) -> str:
    """Histogram buckets, which make up most of a real page."""
    text, edge = "# TYPE vllm:e2e_request_latency_seconds histogram\n", 0
    while len(text) < size:
        edge += 1
        text += f'vllm:e2e_request_latency_seconds_bucket{{{LABELS},le="{edge}.0"}} {edge}.0\n'
    return text


def api_latencies_ms(url: str, seconds: float) -> list[float]:
    http, samples, end = Http(url), [], time.monotonic() + seconds
    while (start := time.monotonic()) < end:
        if http.call("GET", "/healthz")[0] != 200:
            raise Fault("/healthz failed")
        samples.append((time.monotonic() - start) * 1000)
        time.sleep(0.02)
    return samples


def measure(planner: Planner, seconds: float) -> str:
    def totals() -> tuple[float, float, float]:
        return time.monotonic(), planner.cpu_s(), planner.metric_of("dynaplan_engine_scrapes_total", result="ok")

    # The client gets its own process, so that it does not wait for the engines' threads.
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
        before = totals()
        samples = pool.submit(api_latencies_ms, planner.url, seconds).result()
        elapsed, cpu, pages = (after - first for after, first in zip(totals(), before))
    latencies = " | ".join(f"{quantile(samples, q):.1f}" for q in (0.5, 0.99, 1))
    return f"{pages / elapsed:.0f} | {cpu / elapsed:.1%} | {cpu / pages * 1e6:.0f} | {planner.resident_kb() / 1024:.0f} | {latencies}"


def start(program: str, folder: str, engines: list[FakeVllm]) -> Planner:
    config = pathlib.Path(folder) / "planner.json"
    config.write_text(json.dumps({
        "mode": "agg", "max_gpu_budget": -1, "scrape.targets": [engine.url for engine in engines], "http.listen": "127.0.0.1:0",
        "decisions.path": f"{folder}/decisions", "journal.dir": f"{folder}/journal", "report_output_dir": f"{folder}/reports"}))
    return Planner(program, config.parent, [], config=config)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+")
    for flag, default in {"--engines": 200, "--page-kb": 50, "--hanging": 20, "--seconds": 30}.items():
        parser.add_argument(flag, type=int, default=default)
    arguments = parser.parse_args()
    engines = [FakeVllm(5, seed=seed) for seed in range(arguments.engines)]
    filler = padding(arguments.page_kb * 1000 - len(engines[0].page()))
    for engine in engines:
        engine.padding = filler
    with contextlib.ExitStack() as stack:
        planners = [stack.enter_context(start(program, stack.enter_context(tempfile.TemporaryDirectory()), engines))
                    for program in arguments.programs]
        print("| program | engines | hanging | pages/s | CPU share | CPU per page, µs | memory, MB | API median, ms | p99, ms | max, ms |")
        print("|---" * 10 + "|")
        for hanging in (0, arguments.hanging):
            for engine in engines[:hanging]:
                engine.fault = "hang"
            until("engines are up", lambda: all(planner.metric_of("dynaplan_scrape_targets", state="up") == len(engines) - hanging
                                                for planner in planners), every_s=0.5)
            with concurrent.futures.ThreadPoolExecutor() as pool:
                for program, row in zip(arguments.programs, pool.map(lambda planner: measure(planner, arguments.seconds), planners)):
                    print(f"| {program} | {len(engines)} | {hanging} | {row} |", flush=True)
        if any(planner.end() != 0 for planner in planners):
            raise Fault("serve did not stop cleanly")


if __name__ == "__main__":
    main()
