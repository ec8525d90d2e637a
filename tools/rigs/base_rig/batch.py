"""The same load runs twice on a real fleet: alone, and beside the example dispatcher of batch work."""

import json
import math
import random
import statistics
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from .demo import cell
from .figures import PLAIN
from .fleet import RIGS, url
from .load import ENTRY_PORT, MODEL, WORDS, Summary
from .planner import API_PORT
from .routed import RoutedDeployment

REPLICAS = 3
# Requests per second, and seconds.
STEPS = ((0.8, 50), (1.6, 40), (2.4, 60), (1.6, 30), (0.8, 60))
WARM_UP_S = 60
LINE_S = 10
BACKLOG = 3000
HEADER = """
                                 batch requests       other requests, last 30 s
    time  req/s  replicas  limit  in flight  done  TTFT, ms  ITL, ms  in time"""


@dataclass(frozen=True)
class Run:
    online: Summary
    mean_replicas: float
    batch_requests: int


@dataclass(frozen=True)
class Outcome:
    alone: Run
    beside: Run
    usage: str  # as `dynaplan usage` prints it


def write_backlog(file: Path, as_text: bool) -> None:
    source = random.Random(1)
    with file.open("w") as lines:
        for number in range(BACKLOG):
            isl, osl = PLAIN.draw(source)
            tokens = source.choices(range(200, WORDS), k=isl)
            body = {"model": MODEL, "prompt": " ".join(f"t{token}" for token in tokens) if as_text else tokens,
                    "max_tokens": 2 * osl, "ignore_eos": True}
            print(json.dumps({"custom_id": str(number), "method": "POST", "url": "/v1/completions", "body": body}), file=lines)


def served(results: Path) -> int:
    return results.read_text().count('"status_code": 200') if results.exists() else 0


def send_load(deployment: RoutedDeployment, results: Path) -> Run:
    load, began, sizes = deployment.load, time.monotonic(), []
    load.repeat_arrivals()
    print(HEADER)
    for rate, seconds in STEPS:
        for _ in range(seconds // LINE_S):
            load.run(rate, LINE_S, PLAIN)
            sizes.append(deployment.wanted())
            recent = load.recent(30, settle_s=3)
            limit, in_flight = (cell(deployment.planner.dispatcher_requests(kind), ".0f") for kind in ("limit", "in_flight"))
            print(f"  {time.monotonic() - began:4.0f} s  {rate:5.1f}  {sizes[-1]:8}  {limit:>5}  {in_flight:>9}  {served(results):4}",
                  f"{cell(recent.mean('ttft_ms'), '.0f'):>8}  {cell(recent.mean('itl_ms'), '.0f'):>7}",
                  f"{cell(recent.attainment if recent.requests else math.nan, '.0%'):>7}", sep="  ", flush=True)
    load.finish()
    return Run(load.sent(began), statistics.fmean(sizes), served(results))


def run(deployment: RoutedDeployment) -> Outcome:
    """The fleet must have REPLICAS replicas."""
    load, results = deployment.load, deployment.folder / "results.jsonl"
    print(f"2. Starting Dynaplan with a minimum of {REPLICAS} replicas. It learns the engines for {WARM_UP_S} s.\n"
          f"   The targets are a TTFT of {load.ttft_target_ms:.0f} ms and an ITL of {load.itl_target_ms:.0f} ms.")
    deployment.start_dynaplan(min_endpoint=REPLICAS)
    load.run(1.6, WARM_UP_S, PLAIN)
    print("3. The load rises and falls within 4 minutes.")
    alone = send_load(deployment, results)
    print(f"\n   The same load again, while the example dispatcher works on {BACKLOG} batch requests.")
    write_backlog(deployment.folder / "requests.jsonl", deployment.text_prompts)
    deployment.processes.start("dispatcher", [sys.executable, RIGS.parents[1] / "docs/examples/batch-dispatcher/dispatcher.py",
                                              "requests.jsonl", results, "--endpoint", url(ENTRY_PORT), "--planner", url(API_PORT)])
    beside = send_load(deployment, results)
    deployment.snapshot("end")
    return Outcome(alone, beside, deployment.processes.run([deployment.program, "usage", "--last", "1h"]).stdout)


def summarize(outcome: Outcome) -> None:
    print("\n4. Summary")
    for title, one in ("Without batch work", outcome.alone), ("With batch work", outcome.beside):
        print(f"   {title:18}  {one.online.attainment:.1%} of {len(one.online.requests)} requests in time, "
              f"on {one.mean_replicas:.1f} replicas, beside {one.batch_requests} batch requests")
    print("\n   dynaplan usage", *outcome.usage.splitlines()[:2], sep="\n   ")
