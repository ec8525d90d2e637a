"""The demo of a real deployment: the load follows a list of steps, and a table shows Dynaplan's figures beside the client's."""

import argparse
import math
import os
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from .comparison import Agreement, Statements, compare
from .deployment import BaseDeployment
from .installation import Installation, Unavailable, install
from .isolation import enter_network_namespace, exit_on_sigterm
from .load import Shape, Summary

Deployment = TypeVar("Deployment", bound=BaseDeployment)

# The last step goes on for at most this long, until the fleet has shrunk.
SCALE_DOWN_LIMIT_S = 180
LINE_S = 10
HEADER = """
                                         means of the last 60 s
                    replicas          TTFT, ms           ITL, ms           in time
    time  req/s  ready  wanted  client  Dynaplan  client  Dynaplan  client  Dynaplan"""


@dataclass(frozen=True)
class Outcome:
    sizes: list[int]
    overall: Summary
    once_ready: Summary
    agreement: Agreement | None


class Demo:
    def __init__(self, deployment: BaseDeployment, shape: Shape) -> None:
        self._shape = shape
        self._deployment = deployment
        self._statements = Statements(deployment.planner)
        self._sizes = [deployment.wanted()]
        self._began = time.monotonic()
        # From each rise of the load or scale-up until the new replicas are ready.
        self._waits: list[tuple[float, float]] = []
        self._rose_at: float | None = None
        self._waiting_since: float | None = None

    def run(self, steps: Sequence[tuple[float, int]], has_shrunk: Callable[[list[int]], bool]) -> Outcome:
        """A step has requests per second, and seconds. `has_shrunk` gets the sizes that the fleet has had."""
        print(HEADER)
        rate = math.inf
        for next_rate, seconds in steps:
            self._rose_at = time.monotonic() if next_rate > rate or not self._sizes[-1] else None
            rate = next_rate
            for _ in range(seconds // LINE_S):
                self._send(rate)
        for _ in range(SCALE_DOWN_LIMIT_S // LINE_S):
            if has_shrunk(self._sizes) and self._deployment.is_ready():
                break
            self._send(rate)
        load = self._deployment.load
        load.finish()
        waits = self._waits + ([(self._waiting_since, math.inf)] if self._waiting_since else [])
        once_ready = [request for request in load.requests if not any(start <= request.sent < end for start, end in waits)]
        return Outcome(self._sizes, load.summary(load.requests), load.summary(once_ready), compare(self._statements.all, load))

    def _send(self, rate: float) -> None:
        deployment = self._deployment
        deployment.load.run_until(self._observe, rate, LINE_S, self._shape)
        now = time.monotonic()
        statement = self._statements.current
        window = statement.client(deployment.load) if statement else deployment.load.counted(now - 60, now)
        client = (window.mean("ttft_ms"), window.mean("itl_ms"), window.attainment if window.requests else math.nan)
        stated = (statement.ttft_ms, statement.itl_ms, statement.attainment) if statement else (math.nan,) * 3
        pairs = [f"{cell(ours, form):>6}  {cell(theirs, form):>8}" for ours, theirs, form in zip(client, stated, (".0f", ".0f", ".0%"))]
        print(f"  {now - self._began:4.0f} s  {rate:5.1f}  {deployment.planner.replicas()['ready']!s:>5}  {deployment.wanted():6}", *pairs,
              sep="  ", flush=True)

    def _observe(self) -> None:
        self._statements.poll()
        size = self._deployment.wanted()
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


def main(product: str, create: Callable[[Path, Installation, Path, int], Deployment], run: Callable[[Deployment], None]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the dynaplan program")
    parser.add_argument("folder", type=Path, help="for logs and the journal; it is replaced")
    parser.add_argument("--seed", type=int, default=1, help="for arrivals and prompts")
    options = parser.parse_args()
    exit_on_sigterm()
    try:
        installation = install(product.lower())
        enter_network_namespace()
        print(f"{product} {installation.version} runs in a network namespace of its own, without a GPU.")
        with create(options.program, installation, options.folder, options.seed) as deployment:
            run(deployment)
            deployment.planner.stop()
    except Unavailable as error:
        sys.exit(f"tools/demo: {error}")
    except (TimeoutError, ChildProcessError) as error:
        sys.exit(f"tools/demo: {error}. The logs are in {os.path.relpath(options.folder)}.")
    except KeyboardInterrupt:
        return 130
    return 0
