"""Applies decisions through the HTTP API, and drains the replicas that they name, as docs/guides/schedulers.md describes."""

import itertools
import json
import threading
import time
from collections.abc import Callable, Sequence

from base_rig.deployment import Decision
from base_rig.planner import API_PORT
from base_rig.probe import call, get

from .fleet import FIRST_PORT, Fleet

POLL_S = 0.5
TRANSIT_S = 2  # Requests that the router has just sent need this long to show on a replica's page.
DRAIN_LIMIT_S = 60


class Scheduler:
    def __init__(self, fleet: Fleet, startup_s: float, note: Callable[[str], None]) -> None:
        """A new replica takes at least startup_s, like a pod that loads its model."""
        self.decisions: list[Decision] = []
        self.wanted = len(fleet.routed)
        self._fleet = fleet
        self._startup_s = startup_s
        self._note = note
        self._ports = itertools.count(FIRST_PORT + self.wanted)
        self._starting: dict[int, float] = {}  # since when, by port
        self._draining: dict[int, float] = {}
        self._stopped = threading.Event()
        self._failure: Exception | None = None
        self._thread = threading.Thread(target=self._follow, daemon=True)
        self._thread.start()

    def is_settled(self) -> bool:
        """Whether no replica starts or drains. Raises the error that stopped the scheduler, if any."""
        if self._failure:
            raise self._failure
        return len(self._fleet.routed) == self.wanted and not self._starting and not self._draining

    def stop(self) -> None:
        self._stopped.set()
        self._thread.join()

    def _follow(self) -> None:
        try:
            while not self._stopped.wait(POLL_S):
                if text := get(API_PORT, "/v1/decisions/open"):
                    record = json.loads(text)
                    decision = Decision(record["decision_id"], -1, record["decode"], time.monotonic())
                    self._note(f"decision {decision}: {record['reason']}")
                    self.decisions.append(decision)
                    self.wanted = decision.decode
                    self._resize([port_of(worker) for worker in record["remove_workers"]["decode"]])
                    call("POST", API_PORT, f"/v1/decisions/{decision.id}/complete")
                self._admit_started()
                self._remove_drained()
        except OSError as error:
            self._failure = error

    def _resize(self, named: Sequence[int]) -> None:
        fleet = self._fleet
        while len(fleet.routed) + len(self._starting) < self.wanted:
            port = next(self._ports)
            self._starting[port] = time.monotonic()
            fleet.launch(port)
        while self._starting and len(fleet.routed) + len(self._starting) > self.wanted:
            fleet.kill(self._starting.popitem()[0])
        while len(fleet.routed) > self.wanted:
            port = max(fleet.routed, key=lambda port: (port in named, port))
            self._draining[port] = time.monotonic()
            fleet.cordon(port)

    def _admit_started(self) -> None:
        for port, since in list(self._starting.items()):
            if time.monotonic() >= since + self._startup_s and self._fleet.is_healthy(port):
                self._fleet.admit(port)
                del self._starting[port]
                self._note(f"replica {port} is ready after {time.monotonic() - since:.0f} s")

    def _remove_drained(self) -> None:
        for port, since in list(self._draining.items()):
            seconds = time.monotonic() - since
            if seconds >= DRAIN_LIMIT_S or seconds >= TRANSIT_S and is_drained(port):
                self._fleet.kill(port)
                del self._draining[port]
                self._note(f"replica {port} stops after a drain of {seconds:.0f} s")


def port_of(worker_id: str) -> int:
    return int(worker_id.rpartition(":")[2])


def is_drained(port: int) -> bool:
    draining = json.loads(get(API_PORT, "/v1/state") or "{}").get("draining", [])
    return any(entry["drained"] and port_of(entry["worker_id"]) == port for entry in draining)
