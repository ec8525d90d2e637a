"""Replicas of vLLM or SGLang behind the engine's own router. A replica is named by its port."""

import json
import os
import tempfile
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from pathlib import Path

from .engine import BaseEngine
from .installation import Installation
from .load import ENTRY_PORT, MODEL
from .nursery_client import Nursery
from .probe import call, get, require
from .processes import Processes

FIRST_PORT = 8100
ROUTER_METRICS_PORT = 29000
ROUND_ROBIN = ("--policy", "round_robin")
RIGS = Path(__file__).resolve().parents[1]
ENVIRONMENT = {"DO_NOT_TRACK": "1", "HF_HUB_OFFLINE": "1", "NO_COLOR": "1", "OMP_NUM_THREADS": "1", "TOKENIZERS_PARALLELISM": "false"}


def url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


class BaseFleet(ABC):
    product: str  # as in tools/rigs/PRODUCT_rig

    def __init__(self, processes: Processes, installation: Installation, engine: BaseEngine, routing: Sequence[str],
                 variables: Mapping[str, str]) -> None:
        """`routing` has the router's flags, and `variables` are set before the engine is imported."""
        self.routed: set[int] = set()
        self._default_engine = engine
        self._engines: dict[int, BaseEngine] = {}
        self._sockets = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)  # The folder's path may be too long for them.
        self.sockets = Path(self._sockets.name)
        path = os.pathsep.join([str(RIGS), str(RIGS / f"{self.product}_rig/plugin")])
        self._nursery = Nursery(processes, [installation.python, "-m", f"{self.product}_rig.nursery", MODEL],
                                {"PYTHONPATH": path, "TMPDIR": self._sockets.name, **variables})
        processes.start("router", [installation.python, "-m", f"{self.product}_router.launch_router", "--host", "127.0.0.1",
                                   "--port", ENTRY_PORT, "--prometheus-host", "127.0.0.1", "--prometheus-port", ROUTER_METRICS_PORT,
                                   *routing])
        require(f"{self.product}-router", lambda: get(ENTRY_PORT, "/liveness"))
        self._nursery.await_import()

    def launch(self, port: int, engine: BaseEngine | None = None) -> None:
        engine = self._engines[port] = engine or self._default_engine
        self._nursery.launch(port, engine.arguments(port, self.sockets), f"{self.product}-{port}.log", engine.variables())

    def is_healthy(self, port: int) -> bool:
        if self._nursery.has_exited(port):
            raise ChildProcessError(f"a replica exited; see {self.product}-{port}.log")
        return call("GET", port, "/health")[0] == 200

    def admit(self, port: int) -> None:
        self._ask_router("POST", "/workers", json.dumps({"url": url(port), **self._engines[port].router_fields(port)}))
        self.routed.add(port)

    def cordon(self, port: int) -> None:
        """The replica gets no new requests, and finishes its running ones."""
        self._ask_router("DELETE", "/workers/" + self._name_at_router(port))
        self.routed.remove(port)

    def kill(self, port: int) -> None:
        self._nursery.kill(port)

    def close(self) -> None:
        self._nursery.close()
        self._sockets.cleanup()

    @abstractmethod
    def _name_at_router(self, port: int) -> str:
        """The last part of the worker's path in the router's API."""

    def _ask_router(self, method: str, path: str, body: str | None = None) -> None:
        status, text = call(method, ENTRY_PORT, path, body)
        if status not in (200, 202):
            raise ChildProcessError(f"{self.product}-router answered {method} {path} with {status}: {text}")
