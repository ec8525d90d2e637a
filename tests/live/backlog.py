#!/usr/bin/env python3
"""Measures how fast `serve`, with its journal on, drains a backlog of FPMs, against a receiver that discards them.

Each round stops a receiver with SIGSTOP, queues the backlog in the publishers or in nats-server, and times from SIGCONT to the last
message. The two receivers alternate. The script fails if an FPM is lost; it does not judge the speed."""

import argparse
import pathlib
import select
import statistics
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple

from buses import BUS_NAMES, SUBJECT, check_nothing_lost, connect, start_planner, stopped, wait_until_drained
from processes import BOUND_S, Engines, Fault, Process
from stores import live_main

PUBLISHERS = 8  # each queues up to 100,000 messages
# With its defaults, nats-server disconnects a client that is 64 MiB or 10 s behind.
NATS_CONFIG = 'max_pending: 1GB\nwrite_deadline: "120s"\n'


class Sample(NamedTuple):
    per_s: float
    cpu_us: float  # per message, over all threads of the receiver


class BareReceiver(Process):
    def __init__(self, program: str, count: int, bus: str, urls: list[str]):
        source = ["nats", urls[0], SUBJECT] if bus == "nats" else ["zmq", *urls]
        super().__init__([program, str(count), *source], stdout=subprocess.PIPE)
        self.read_line()

    def read_line(self) -> str:
        output = self.process.stdout
        assert output is not None
        if not select.select([output], [], [], BOUND_S)[0] or not (line := output.readline()):
            self.__exit__()
            raise Fault("the bare receiver failed or lost messages")
        return line


def queue_backlog(engines: Engines, receiver: Process) -> tuple[int, float]:
    """Returns the monotonic time in ns and the receiver's CPU seconds at the moment it continues."""
    with stopped(receiver):
        engines.burst()
        cpu_s = receiver.cpu_s()
        return time.monotonic_ns(), cpu_s


def sample(receiver: Process, count: int, start: tuple[int, float], end_ns: int) -> Sample:
    return Sample(count * 1e9 / (end_ns - start[0]), (receiver.cpu_s() - start[1]) * 1e6 / count)


def run_once(arguments: argparse.Namespace, bus: str, folder: pathlib.Path) -> tuple[Sample, Sample]:
    """Returns the samples of the planner and of the bare receiver."""
    count = arguments.reports
    load = [arguments.load, "--engines", str(arguments.engines), "--burst", str(count)]
    (folder / "nats.conf").write_text(NATS_CONFIG)
    nats = ("--config", str(folder / "nats.conf"))
    with connect(bus, load, PUBLISHERS, lambda urls: BareReceiver(arguments.bare_drain, count, bus, urls), nats) as (engines, bare):
        start = queue_backlog(engines, bare)
        baseline = sample(bare, count, start, int(bare.read_line()))
    with connect(bus, load, PUBLISHERS, lambda urls: start_planner(arguments.program, folder, bus, urls), nats) as (engines, planner):
        start = queue_backlog(engines, planner)
        measured = sample(planner, count, start, wait_until_drained(planner, count))
        check_nothing_lost(planner, count)
    return measured, baseline


def print_row(bus: str, rounds: list[tuple[Sample, Sample]]) -> None:
    ratios = [planner.per_s / bare.per_s for planner, bare in rounds]
    planner, bare = (Sample(*map(statistics.median, zip(*samples))) for samples in zip(*rounds))
    print(f"| {BUS_NAMES[bus]} | {planner.per_s:,.0f} | {bare.per_s:,.0f} "
          f"| {statistics.median(ratios):.0%} ({min(ratios):.0%} to {max(ratios):.0%}) "
          f"| {planner.cpu_us:.2f} | {bare.cpu_us:.2f} |", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("load")
    parser.add_argument("bare_drain")
    parser.add_argument("--bus", nargs="+", choices=["event", "nats"], default=["event", "nats"])
    parser.add_argument("--reports", type=int, default=500_000)
    parser.add_argument("--engines", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()

    def body() -> None:
        print("| Bus | `serve`, FPM/s | Bare receiver, FPM/s | Ratio (range) | `serve`, CPU us per FPM | Bare receiver, CPU us per FPM |")
        for bus in arguments.bus:
            rounds = []
            for _ in range(arguments.rounds):
                with tempfile.TemporaryDirectory() as folder:
                    rounds.append(run_once(arguments, bus, pathlib.Path(folder)))
            print_row(bus, rounds)
    return live_main("backlog", body, *(["nats-server"] if "nats" in arguments.bus else []))


if __name__ == "__main__":
    sys.exit(main())
