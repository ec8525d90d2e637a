"""What tools/demo --dynamo runs: the load rises and falls, and Dynaplan scales Dynamo's mock workers."""

import argparse
import math
import os
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from .comparison import Agreement, Statements, compare
from .deployment import Deployment
from .installation import Unavailable, install
from .isolation import enter_network_namespace, exit_on_sigterm
from .load import ITL_MS, TTFT_MS, Summary
from .planner import FRONTEND_SOURCE
from .probe import require
from .servers import KV_ROUTER

# Requests per second, and seconds.
STEPS = ((0.6, 30), (1.5, 60), (3.0, 90), (0.6, 60))
# The last step goes on for at most this long, until the fleet has shrunk.
SCALE_DOWN_LIMIT_S = 180
LINE_S = 10
HEADER = """\
                      replicas       client, last 10 s      in time, last 60 s
    time  req/s  ready  wanted     TTFT ms  ITL ms          client  Dynaplan"""


@dataclass(frozen=True)
class Outcome:
    sizes: list[int]
    overall: Summary
    once_ready: Summary
    agreement: Agreement | None


class Demo:
    def __init__(self, deployment: Deployment) -> None:
        print("1. Starting etcd, Dynamo's frontend, one mock worker, and a scheduler built on Dynamo's VirtualConnectorClient.")
        deployment.start_dynamo(frontend=KV_ROUTER)
        print(f"2. Starting Dynaplan. The targets are a TTFT of {TTFT_MS} ms and an ITL of {ITL_MS} ms.")
        deployment.start_dynaplan(max_gpu_budget=8, startup_time_s=10, scale_down_window_s=30, **FRONTEND_SOURCE)
        require("Dynaplan to find the worker", deployment.is_ready)
        self._deployment = deployment
        self._statements = Statements(deployment.planner)
        self._sizes = [deployment.fleet.size()]
        self._began = time.monotonic()
        # From each rise of the load or scale-up until the new replicas are ready.
        self._waits: list[tuple[float, float]] = []
        self._rose_at: float | None = None
        self._waiting_since: float | None = None

    def run(self) -> Outcome:
        print(f"3. The load rises and falls for about {sum(seconds for _, seconds in STEPS) // 60 + 1} minutes. "
              f"One replica carries about 1 request/s.\n\n{HEADER}")
        rate = math.inf
        for next_rate, seconds in STEPS:
            self._rose_at = time.monotonic() if next_rate > rate else None
            rate = next_rate
            for _ in range(seconds // LINE_S):
                self._send(rate)
        for _ in range(SCALE_DOWN_LIMIT_S // LINE_S):
            if self._sizes[-1] <= max(self._sizes) / 2 and self._deployment.is_ready():
                break
            self._send(rate)
        load = self._deployment.load
        load.finish()
        waits = self._waits + ([(self._waiting_since, math.inf)] if self._waiting_since else [])
        once_ready = [request for request in load.requests if not any(start <= request.sent < end for start, end in waits)]
        return Outcome(self._sizes, load.summary(load.requests), load.summary(once_ready), compare(self._statements.all, load))

    def _send(self, rate: float) -> None:
        deployment = self._deployment
        deployment.load.run_until(self._observe, rate, LINE_S)
        now = time.monotonic()
        last = deployment.load.counted(now - LINE_S, now)
        statement = self._statements.current
        window = statement.client(deployment.load) if statement else deployment.load.counted(now - 60, now)
        print(f"  {now - self._began:4.0f} s  {rate:5.1f}  {deployment.planner.replicas()['ready']!s:>5}  {deployment.fleet.size():6}"
              f"     {cell(last.mean('ttft_ms'), '.0f'):>7}  {cell(last.mean('itl_ms'), '.0f'):>6}"
              f"          {cell(window.attainment if window.requests else math.nan, '.0%'):>6}"
              f"  {cell(statement.attainment if statement else math.nan, '.0%'):>8}", flush=True)

    def _observe(self) -> None:
        self._statements.poll()
        size = self._deployment.fleet.size()
        if size > self._sizes[-1]:
            self._waiting_since = self._waiting_since or self._rose_at or time.monotonic()
            self._rose_at = None
        if size != self._sizes[-1]:
            self._sizes.append(size)
        if self._waiting_since and self._deployment.is_ready():
            self._waits.append((self._waiting_since, time.monotonic()))
            self._waiting_since = None


def cell(value: float, form: str) -> str:
    return format(value, form) if math.isfinite(value) else "-"


def summarize(outcome: Outcome) -> None:
    agreement = outcome.agreement
    stated = "Dynaplan measured none" if agreement is None else (
        f"Dynaplan {agreement.stated:.0%}, client {agreement.client:.0%}; they differ by {100 * agreement.mean_gap:.1f} points on average")
    print(f"""
4. Summary
   Replicas                          {' -> '.join(map(str, outcome.sizes))}
   In time once scale-ups are ready  {outcome.once_ready.attainment:.0%} of {len(outcome.once_ready.requests)} requests
   In time overall                   {outcome.overall.attainment:.0%} of {len(outcome.overall.requests)} requests
   Attainment in the same windows    {stated}
   The second line leaves out requests that were sent between a rise of the load, or a scale-up, and the new replicas being ready.""")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the dynaplan program")
    parser.add_argument("folder", type=Path, help="for logs and the journal; it is replaced")
    parser.add_argument("--seed", type=int, default=1, help="for arrivals and prompts")
    options = parser.parse_args()
    exit_on_sigterm()
    try:
        dynamo = install()
        enter_network_namespace()
        print(f"Dynamo {dynamo.version} runs in a network namespace of its own, without a GPU.")
        with Deployment(options.program, dynamo, options.folder, options.seed) as deployment:
            summarize(Demo(deployment).run())
            deployment.planner.stop()
    except Unavailable as error:
        sys.exit(f"tools/demo: {error}")
    except (TimeoutError, ChildProcessError) as error:
        sys.exit(f"tools/demo: {error}. The logs are in {os.path.relpath(options.folder)}.")
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
