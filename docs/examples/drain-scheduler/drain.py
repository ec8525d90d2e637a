#!/usr/bin/env python3
"""Applies one decision of `dynaplan decisions watch --exec`, and removes workers only after they have drained."""

import json
import os
import sys
import time
import urllib.request

PLANNER_URL = os.environ.get("DYNAPLAN_URL", "")
TIMEOUT_S = float(os.environ.get("DRAIN_TIMEOUT_S", "300"))
# Time for the router to apply a cordon, and for the engine's next report to reach the planner.
SETTLE_S = float(os.environ.get("DRAIN_SETTLE_S", "5"))
ROLES = ("prefill", "decode")


def fleet(action: str, role: str, argument: str) -> None:
    """Replace this with calls to your router and platform. Every action must be idempotent."""
    print(action, role, argument, flush=True)


def wait_until_drained(decision_id: int, workers: list[tuple[str, str]]) -> None:
    time.sleep(SETTLE_S)
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        try:
            with urllib.request.urlopen(PLANNER_URL + "/v1/state", timeout=5) as response:
                state = json.load(response)
        except OSError as error:
            print(f"cannot reach the planner, retrying: {error}", file=sys.stderr)
        else:
            newest = state["decision"]
            if newest and (newest["decision_id"], newest["state"]) != (decision_id, "published"):
                sys.exit(f"decision {decision_id} is no longer open")
            if {(entry["role"], entry["worker_id"]) for entry in state["draining"] if entry["drained"]}.issuperset(workers):
                return
        time.sleep(0.5)
    sys.exit(f"the workers did not drain within {TIMEOUT_S:g} s")


def main() -> None:
    decision = json.loads(os.environ["DYNAPLAN_DECISION"])
    workers = [(role, worker) for role in ROLES for worker in decision["remove_workers"][role]]
    if workers and not PLANNER_URL:
        sys.exit("DYNAPLAN_URL is not set; run this from `dynaplan decisions watch --url URL --exec`")
    try:
        for role, worker in workers:
            fleet("cordon", role, worker)
        if workers:
            wait_until_drained(decision["decision_id"], workers)
    except BaseException:
        for role, worker in workers:
            fleet("uncordon", role, worker)
        raise
    for role, worker in workers:
        fleet("remove", role, worker)
    for role in ROLES:
        if decision[role] is not None:
            fleet("scale", role, str(decision[role]))


if __name__ == "__main__":
    main()
