#!/usr/bin/env -S python3 -B
"""Measures how soon a request wakes a fleet at zero behind the real vllm-router, smg and sglang-router, with the configuration and
the scheduler of docs/examples/router-scheduler. Exits with 1 if a decision takes more than 2 s, or a replica stays."""
import argparse
import contextlib
import random
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration/routers"))
import routers  # noqa: E402
from live_programs import until  # noqa: E402

MAX_WAKE_S = 2
MAX_IDLE_S = 1200
SHORT_IDLE = {"throughput_adjustment_interval": 10, "policy.idle_windows": 1, "scale_down_window_s": 10}


def next_decision(planner, after, timeout_s):
    end = time.monotonic() + timeout_s
    while time.monotonic() < end:
        if decision := planner.call("GET", f"/v1/decisions/next?after={after}&wait=30s")[1]:
            return decision, time.monotonic()
    sys.exit(f"no decision within {timeout_s} s:\n{planner.err.text}")


def measure(name, options):
    """For each round, the seconds until the wake decision, and from the last request until the decision for zero."""
    rng, rounds, last = random.Random(name), [], -1
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        router = stack.enter_context(contextlib.closing(routers.Router(name)))
        settings = {} if options.default_idle else SHORT_IDLE
        planner = stack.enter_context(contextlib.closing(routers.RouterPlanner(options.dynaplan, folder, router, settings)))
        stack.enter_context(routers.example_scheduler(planner, router))
        client = stack.enter_context(ThreadPoolExecutor())
        for _ in range(options.rounds):
            planner.wait_idle()
            time.sleep(rng.uniform(0, 5))  # a random phase of the scrapes and the ticks
            sent = time.monotonic()
            client.submit(router.complete)
            wake, woken = next_decision(planner, last, 30)
            until(lambda: any(worker["is_healthy"] for worker in router.workers()) and router.complete() == 200, "a replica serves")
            served = time.monotonic()
            zero, emptied = next_decision(planner, wake["decision_id"], MAX_IDLE_S)
            if (wake["reason"], zero["decode"]) != ("scale_from_zero", 0):
                sys.exit(f"{name}: unexpected decisions: {wake}, {zero}")
            rounds.append((woken - sent, emptied - served))
            last = zero["decision_id"]
            until(lambda: not planner.state()["engines"], "the replica is gone")
    return rounds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--dynaplan", default=routers.ROOT / "build/src/app/dynaplan", metavar="PATH")
    parser.add_argument("--rounds", type=int, default=10, choices=range(1, 101), metavar="N", help="default: 10")
    parser.add_argument("--default-idle", action="store_true", help="keep the idle time of 9 minutes instead of 10 s")
    options = parser.parse_args()
    routers.prepare()
    with ThreadPoolExecutor() as pool:
        results = dict(zip(routers.PRESETS, pool.map(lambda name: measure(name, options), routers.PRESETS)))
    print("| Router | Wake decision, median | Maximum | Decision for zero after the last request |\n|---|---|---|---|")
    for name, rounds in results.items():
        wakes, idles = zip(*rounds)
        print(f"| {name} | {statistics.median(wakes):.2f} s | {max(wakes):.2f} s | {statistics.median(idles):.0f} s |")
    return int(any(wake > MAX_WAKE_S for rounds in results.values() for wake, _ in rounds))


if __name__ == "__main__":
    sys.exit(main())
