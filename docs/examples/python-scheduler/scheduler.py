#!/usr/bin/env python3
"""A scheduler for Dynaplan over HTTP, here of pretended replicas. Usage: scheduler.py http://127.0.0.1:9086"""
import http.client
import json
import sys
import time
import urllib.error
import urllib.request


def call(method, path, body=None):
    """The answer, None for an empty one; asks again while the planner is away, stands by or is busy."""
    while True:
        request = urllib.request.Request(sys.argv[1] + path, json.dumps(body).encode() if body else None, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return json.loads(answer.read() or "null")
        except urllib.error.HTTPError as error:
            if error.code < 500 and error.code != 429:
                sys.exit(f"{method} {path}: {error.code} {error.read().decode()}")
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(1)


fleet = {}  # the replicas of each role that has been decided upon; the others stay as they are
while True:
    decision = call("GET", "/v1/decisions/open?wait=30s")  # never one that is over, so a restart is safe
    if decision is None:
        continue  # nothing to do in 30 s
    for role in ("prefill", "decode"):
        if decision[role] is not None:
            fleet[role] = [f"{role}-{i}" for i in range(decision[role])]  # a real one starts and stops engines here
    call("PUT", "/v1/inventory", {role: {"ready": len(r), "expected": len(r)} for role, r in fleet.items()})
    settled = call("POST", f"/v1/decisions/{decision['decision_id']}/complete")
    print(decision["decision_id"], settled["state"], {role: len(replicas) for role, replicas in fleet.items()}, flush=True)
