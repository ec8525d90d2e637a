"""A fleet whose replicas already run, because a real start would take the GPU from the others. Its client is also its router."""

import json
import threading
import time
from collections.abc import Sequence
from pathlib import Path

from base_rig.engine import BaseEngine
from base_rig.fleet import FIRST_PORT
from base_rig.load import Load


class StandbyFleet:
    """A scheduler names each replica that it orders by a new port. Once it is admitted, it stands for one of the real `ports`."""

    def __init__(self, ports: Sequence[int], size: int, targets: Path, seed: int, ttft_ms: float, itl_ms: float) -> None:
        """`targets` is a target file for Dynaplan."""
        self.load = Load(seed, ttft_ms, itl_ms, route=self._least_busy, max_in_flight=1000)
        self.routed: set[int] = set()
        self.sizes: list[tuple[float, int]] = []  # since when so many are paid for, including those that start or drain
        self._ports = ports
        self._targets = targets
        self._paid: set[int] = set()
        self._real: dict[int, int] = {}
        self._lock = threading.Lock()
        for name in range(FIRST_PORT, FIRST_PORT + size):
            self.launch(name)
            self.admit(name)

    def launch(self, port: int, engine: BaseEngine | None = None) -> None:
        self._paid.add(port)
        self.sizes.append((time.monotonic(), len(self._paid)))

    def is_healthy(self, port: int) -> bool:
        return len(self._real) < len(self._ports)

    def admit(self, port: int) -> None:
        with self._lock:
            self._real[port] = min(set(self._ports) - set(self._real.values()))
            self.routed.add(port)
        self._write_targets()

    def cordon(self, port: int) -> None:
        with self._lock:
            self.routed.remove(port)

    def kill(self, port: int) -> None:
        self._paid.remove(port)
        self.sizes.append((time.monotonic(), len(self._paid)))
        with self._lock:
            self._real.pop(port, None)
        self._write_targets()

    def is_idle(self, port: int) -> bool:
        return all(request.port != self._real[port] for request in self.load.in_flight())

    def replica_seconds(self, start: float, end: float) -> float:
        changes = [(min(max(at, start), end), size) for at, size in self.sizes]
        return sum(size * (until - at) for (at, size), (until, _) in zip(changes, [*changes[1:], (end, 0)]))

    def _least_busy(self) -> int:
        busy = [request.port for request in self.load.in_flight()]
        with self._lock:
            return min((self._real[name] for name in sorted(self.routed)), key=busy.count)

    def _write_targets(self) -> None:
        draft = self._targets.with_suffix(".new")
        draft.write_text(json.dumps([{"targets": [f"127.0.0.1:{port}"], "labels": {"worker_id": f"replica:{name}"}}
                                     for name, port in self._real.items()]))
        draft.replace(self._targets)
