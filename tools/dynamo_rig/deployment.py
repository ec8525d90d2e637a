"""One deployment: servers, workers, a scheduler, a planner and a client. Create it inside a network namespace."""

import json
import shutil
import time
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from pathlib import Path

from . import servers
from .fleet import Fleet
from .installation import Installation
from .load import Load
from .planner import Dynaplan
from .probe import get, require
from .processes import Processes
from .scheduler import Scheduler


class Deployment(AbstractContextManager["Deployment"]):
    def __init__(self, program: Path, dynamo: Installation, folder: Path, seed: int) -> None:
        """Replaces `folder`, which keeps all logs and the journal."""
        self.program = program.resolve()
        self.dynamo = dynamo
        self.folder = folder.absolute()
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        (self.folder / servers.MODEL).symlink_to(dynamo.tokenizer)  # Up to 1.2, the frontend takes the model's name for a path.
        self.processes = Processes(self.folder, servers.DYNAMO_ENVIRONMENT)
        self.environment = self.processes.environment
        self.environment["DYN_TCP_RESPONSE_STREAM_HOST"] = "lo" if dynamo.is_before(1, 6) else "127.0.0.1"
        self.load = Load(seed)
        self._began = time.monotonic()

    def __exit__(self, *_: object) -> None:
        self.processes.close()
        for bulky in ("etcd", "nats", "prometheus", ".cache"):
            shutil.rmtree(self.folder / bulky, ignore_errors=True)

    def start_dynamo(self, *, prefill: int = 0, decode: int = 1, frontend: Sequence[str] = (), worker: Sequence[str] = (),
                     frontend_environment: Mapping[str, str] | None = None, worker_environment: Mapping[str, str] | None = None) -> None:
        """Starts everything but a planner, and returns when the frontend lists the model."""
        self.etcd = servers.start_etcd(self.processes)
        if self.environment.get("DYN_EVENT_PLANE") != "zmq":
            self.nats = servers.start_nats(self.processes)
        self.frontend = servers.start_frontend(self.processes, self.dynamo.python, frontend, frontend_environment or {})
        self.fleet = Fleet(self.processes, self.dynamo, prefill > 0, worker, worker_environment or {})
        self.fleet.resize("prefill", prefill, at_once=True)
        self.fleet.resize("decode", decode, at_once=True)
        self.scheduler = Scheduler(self.processes, self.dynamo.python, self.fleet, self.note)
        require("the frontend to list the model", lambda: servers.MODEL in get(servers.FRONTEND_PORT, "/v1/models"))

    def start_dynaplan(self, **config: object) -> None:
        mode = "disagg" if "prefill" in self.fleet.roles else "agg"
        self.planner = Dynaplan(self.processes, self.program, {"mode": mode, "ttft_ms": self.load.ttft_target_ms, **config})

    def is_ready(self) -> bool:
        """Whether Dynaplan counts exactly the workers that the scheduler wants."""
        return all(self.planner.replicas(role)["ready"] == self.fleet.size(role) for role in self.fleet.roles)

    def note(self, text: str) -> None:
        with open(self.folder / "timeline.log", "a") as timeline:
            print(f"{time.monotonic() - self._began:6.1f} {text}", file=timeline)

    def snapshot(self, label: str) -> None:
        """Keeps what Dynaplan and the frontend say now."""
        self.note(f"{label}: {self.load.recent(30)}")
        (self.folder / f"{label}.state.json").write_text(json.dumps(self.planner.state(), indent=1))
        (self.folder / f"{label}.explain.txt").write_text(self.planner.explain())
        (self.folder / f"{label}.dynaplan.prom").write_text(self.planner.metrics())
        (self.folder / f"{label}.frontend.prom").write_text(get(servers.FRONTEND_PORT, "/metrics"))
