"""Applies decisions through the HTTP API, and drains the replicas that they name, as docs/guides/schedulers.md describes."""

import itertools
import json
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

from .deployment import Decision
from .engine import BaseEngine
from .fleet import FIRST_PORT, url
from .planner import API_PORT
from .probe import call, get

POLL_S = 0.5
TRANSIT_S = 2  # Requests that the router has just sent need this long to show on a replica's page.
DRAIN_LIMIT_S = 60


@dataclass
class Pool:
    """Like replicas. A deployment without `pools` has one for each role, which has no name."""

    name: str = ""
    engine: BaseEngine | None = None  # None: that of the fleet
    file: Path | None = None  # gets the URL of each replica
    role: str = "decode"
    wanted: int = 0
    in_stock: bool = True  # If it is cleared, the replicas are killed, and no others start.
    ports: set[int] = field(default_factory=set)  # starting, routed and draining

    def write_file(self) -> None:
        if self.file:
            draft = self.file.with_suffix(".new")
            draft.write_text("".join(f"{url(port)}\n" for port in sorted(self.ports)) or "[]")
            draft.replace(self.file)


class Fleet(Protocol):
    """What a scheduler needs of BaseFleet."""

    routed: set[int]

    def launch(self, port: int, engine: BaseEngine | None = None) -> None:
        ...

    def is_healthy(self, port: int) -> bool:
        ...

    def admit(self, port: int) -> None:
        ...

    def cordon(self, port: int) -> None:
        ...

    def kill(self, port: int) -> None:
        ...


class Autoscaler:
    """Dynaplan's API. A subclass can decide in its place."""

    def open_decision(self) -> dict[str, Any]:
        """Empty if there is none."""
        return dict(json.loads(get(API_PORT, "/v1/decisions/open") or "{}"))

    def complete(self, decision_id: int) -> None:
        call("POST", API_PORT, f"/v1/decisions/{decision_id}/complete")

    def is_drained(self, port: int) -> bool:
        draining = json.loads(get(API_PORT, "/v1/state") or "{}").get("draining", [])
        return any(entry["drained"] and port_of(entry["worker_id"]) == port for entry in draining)


class Scheduler:
    def __init__(self, fleet: Fleet, startup_s: float, note: Callable[[str], None], pools: Sequence[Pool] = (),
                 autoscaler: Autoscaler = Autoscaler()) -> None:
        """A new replica takes at least startup_s, like a pod that loads its model."""
        self.decisions: list[Decision] = []
        self.startups: list[float] = []  # seconds
        self._pools = pools or [Pool(wanted=len(fleet.routed), ports=set(fleet.routed))]
        self._fleet = fleet
        self._autoscaler = autoscaler
        self._startup_s = startup_s
        self._note = note
        self._ports = itertools.count(FIRST_PORT + self.wanted)
        self._starting: dict[int, float] = {}  # since when, by port
        self._draining: dict[int, float] = {}
        self._stopped = threading.Event()
        self._failure: Exception | None = None
        self._thread = threading.Thread(target=self._follow, daemon=True)
        self._thread.start()

    @property
    def wanted(self) -> int:
        return sum(pool.wanted for pool in self._pools)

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
                record = self._autoscaler.open_decision()
                named = self._take(record) if record else []
                for pool in self._pools:
                    self._resize(pool, named)
                if record:
                    self._autoscaler.complete(record["decision_id"])
                self._admit_started()
                self._remove_drained()
        except OSError as error:
            self._failure = error

    def _take(self, record: dict[str, Any]) -> list[int]:
        """Returns the ports of the replicas that the decision names for removal."""
        counts = {role: -1 if record.get(role) is None else record[role] for role in ("prefill", "decode")}
        decision = Decision(record["decision_id"], counts["prefill"], counts["decode"], time.monotonic())
        self._note(f"decision {decision}: {record['reason']} {record.get('pools', '')}".rstrip())
        self.decisions.append(decision)
        for pool in self._pools:
            if counts[pool.role] >= 0:
                pool.wanted = record["pools"][pool.name] if pool.name else counts[pool.role]
        return [port_of(worker) for workers in record["remove_workers"].values() for worker in workers]

    def _resize(self, pool: Pool, named: Sequence[int]) -> None:
        if not pool.in_stock:
            for port in sorted(pool.ports):
                self._kill(port)
            return
        while len(pool.ports - self._draining.keys()) < pool.wanted:
            port = next(self._ports)
            self._starting[port] = time.monotonic()
            pool.ports.add(port)
            pool.write_file()
            self._fleet.launch(port, pool.engine)
        while len(ports := pool.ports - self._draining.keys()) > pool.wanted:
            port = max(ports, key=lambda port: (port in self._starting, port in named, port))
            if port in self._starting:
                self._kill(port)
            else:
                self._draining[port] = time.monotonic()
                self._fleet.cordon(port)

    def _kill(self, port: int) -> None:
        self._fleet.kill(port)
        if port in self._fleet.routed:
            self._fleet.cordon(port)
        self._starting.pop(port, None)
        self._draining.pop(port, None)
        for pool in self._pools:
            pool.ports.discard(port)
            pool.write_file()

    def _admit_started(self) -> None:
        for port, since in list(self._starting.items()):
            if time.monotonic() >= since + self._startup_s and self._fleet.is_healthy(port):
                self._fleet.admit(port)
                del self._starting[port]
                self.startups.append(time.monotonic() - since)
                self._note(f"replica {port} is ready after {self.startups[-1]:.0f} s")

    def _remove_drained(self) -> None:
        for port, since in list(self._draining.items()):
            seconds = time.monotonic() - since
            if seconds >= DRAIN_LIMIT_S or seconds >= TRANSIT_S and self._autoscaler.is_drained(port):
                self._kill(port)
                self._note(f"replica {port} stops after a drain of {seconds:.0f} s")


def port_of(worker_id: str) -> int:
    return int(worker_id.rpartition(":")[2])
