#!/usr/bin/env python3
"""Runs replicas on this machine as Dynaplan decides, and adds and drains them through the worker API of
vllm-router, smg or sglang-router."""

import argparse
import json
import signal
import socket
import subprocess
import sys
import time
import urllib.parse
import urllib.request
from dataclasses import dataclass
from typing import Any

SETTLE_S = 5  # for requests in transit when a worker is removed
REPEAT_S = 5  # smg and sglang-router apply a call in the background, so it is not repeated sooner
DRAIN_TIMEOUT_S = 300


def call(method: str, url: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
    with urllib.request.urlopen(request, timeout=10) as response:
        return json.loads(response.read() or b"null")


@dataclass
class Replica:
    worker_id: str  # HOST:PORT
    process: "subprocess.Popen[bytes]"
    called_at: float | None = None  # when the router was last told about it
    draining: bool = False
    unlisted_at: float | None = None

    @property
    def url(self) -> str:
        return "http://" + self.worker_id

    def is_healthy(self) -> bool:
        try:
            urllib.request.urlopen(self.url + "/health", timeout=2).close()
        except OSError:
            return False
        return True


class Scheduler:
    def __init__(self, planner: str, router: str, command: list[str]) -> None:
        self.planner, self.router, self.command = planner, router, command
        self.replicas: list[Replica] = []
        self.desired = 0
        self.last_decision = -1

    def step(self) -> None:
        decision = call("GET", f"{self.planner}/v1/decisions/next?after={self.last_decision}&wait=1s")
        if decision:
            if decision["state"] in ("published", "acknowledged"):
                self.accept(decision)
            self.last_decision = decision["decision_id"]
        self.replicas = [replica for replica in self.replicas if replica.process.poll() is None]
        while len(self.serving()) < self.desired:
            self.start()
        listed = {worker["url"]: worker for worker in call("GET", self.router + "/workers")["workers"]}
        for replica in self.replicas:
            self.reconcile(replica, listed.get(replica.url))

    def serving(self) -> list[Replica]:
        return [replica for replica in self.replicas if not replica.draining]

    def accept(self, decision: dict[str, Any]) -> None:
        """Acknowledges at once, so that a long drain does not block a scale-up."""
        print(f"Decision {decision['decision_id']}: {decision['decode']} replicas ({decision['reason']})", flush=True)
        self.desired = decision["decode"]  # mode agg uses the decode role
        named = decision["remove_workers"]["decode"]
        # Replicas that have not started go first, then those that the planner names.
        for replica in sorted(self.serving(), key=lambda r: (r.called_at is None, r.worker_id in named))[self.desired:]:
            replica.draining, replica.called_at = True, None
        if decision["state"] == "published":
            call("POST", f"{self.planner}/v1/decisions/{decision['decision_id']}/complete")

    def start(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        process = subprocess.Popen([word.replace("{port}", str(port)) for word in self.command])
        self.replicas.append(Replica(f"127.0.0.1:{port}", process))

    def reconcile(self, replica: Replica, entry: dict[str, Any] | None) -> None:
        now = time.monotonic()
        may_call = replica.called_at is None or now - replica.called_at > REPEAT_S
        if not replica.draining:
            # A router that restarts has forgotten its workers, so this also adds them again.
            if entry is None and may_call and replica.is_healthy():
                replica.called_at = now
                call("POST", self.router + "/workers", {"url": replica.url})
                print("Added", replica.worker_id, flush=True)
        elif entry is not None:
            replica.unlisted_at = None
            if may_call and entry.get("status") != "draining":
                replica.called_at = now
                # vllm-router names a worker by its URL.
                call("DELETE", f"{self.router}/workers/{urllib.parse.quote(entry.get('id', replica.url), safe='')}")
                print("Draining", replica.worker_id, flush=True)
        elif replica.unlisted_at is None:
            replica.unlisted_at = now
        elif now - replica.unlisted_at > (DRAIN_TIMEOUT_S if self.is_busy(replica) else SETTLE_S):
            replica.process.terminate()
            replica.process.wait()
            print("Stopped", replica.worker_id, flush=True)

    def is_busy(self, replica: Replica) -> bool:
        """The planner scrapes a removed worker until it has drained."""
        state = call("GET", self.planner + "/v1/state")
        drained = {worker["worker_id"] for worker in state["draining"] if worker["drained"]}
        return replica.worker_id in {engine["worker_id"] for engine in state["engines"]} - drained


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--planner", required=True, metavar="URL")
    parser.add_argument("--router", required=True, metavar="URL")
    parser.add_argument("command", nargs="+", help="starts one replica; {port} is replaced")
    options = parser.parse_args()
    if not any("{port}" in word for word in options.command):
        parser.error("the command needs {port}, as in: vllm serve MODEL --port {port}")
    scheduler = Scheduler(options.planner.rstrip("/"), options.router.rstrip("/"), options.command)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit())
    try:
        while True:
            try:
                scheduler.step()
            except OSError as error:
                print(f"Retrying: {error}", file=sys.stderr, flush=True)
                time.sleep(1)
    finally:
        for replica in scheduler.replicas:
            replica.process.terminate()


if __name__ == "__main__":
    main()
