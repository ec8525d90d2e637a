#!/usr/bin/env python3
"""Stops `serve` with SIGSTOP while engines keep publishing, and checks that every FPM reaches the models and the journal.

Publishers and nats-server run with their default queue limits."""

import argparse
import pathlib
import statistics
import sys
import tempfile
import time

from buses import BUS_NAMES, check_nothing_lost, connect, start_planner, stopped, wait_until_drained
from processes import Fault
from stores import live_main

ENGINES = 1000
RATE = 20  # FPMs per second of each engine
PUBLISHERS = 100
MARGIN_S = 0.5  # of load before and after the pause


def run_once(arguments: argparse.Namespace, bus: str, folder: pathlib.Path) -> tuple[float, float, float]:
    """Returns the FPMs sent, their rate per second, and the planner's peak resident memory in MiB."""
    load = [arguments.load, "--linger", "--engines", str(ENGINES), "--rate", str(RATE), "--seconds", str(arguments.seconds + 2 * MARGIN_S)]
    with connect(bus, load, PUBLISHERS, lambda urls: start_planner(arguments.program, folder, bus, urls)) as (engines, planner):
        time.sleep(MARGIN_S)
        with stopped(planner):
            time.sleep(arguments.seconds)
        summary = engines.lingering_summary()
        if summary["dropped"]:
            raise Fault(f"the publishers' queues overflowed: {summary}")
        wait_until_drained(planner, summary["sent"])
        check_nothing_lost(planner, summary["sent"])
        return summary["sent"], summary["sent"] / summary["seconds"], planner.peak_resident_kb() / 1024


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("load")
    parser.add_argument("--bus", nargs="+", choices=list(BUS_NAMES), default=list(BUS_NAMES))
    parser.add_argument("--seconds", type=float, default=4.0, help="length of the pause")
    parser.add_argument("--rounds", type=int, default=3)
    arguments = parser.parse_args()

    def body() -> None:
        print("| Bus | Pause, s | FPM/s | FPMs sent, all observed and journaled | Peak memory, MiB |")
        for bus in arguments.bus:
            rounds = []
            for _ in range(arguments.rounds):
                with tempfile.TemporaryDirectory() as folder:
                    rounds.append(run_once(arguments, bus, pathlib.Path(folder)))
            sent, rate, memory = (statistics.median(column) for column in zip(*rounds))
            print(f"| {BUS_NAMES[bus]} | {arguments.seconds:g} | {rate:,.0f} | {sent:,.0f} | {memory:.0f} |", flush=True)
    return live_main("pause", body, *(["nats-server"] if "nats" in arguments.bus else []))


if __name__ == "__main__":
    sys.exit(main())
