"""Dynamo's servers and mock workers, with a scheduler built on Dynamo's client."""

import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path

from base_rig.deployment import BaseDeployment
from base_rig.installation import Installation
from base_rig.load import MODEL, Load
from base_rig.planner import Dynaplan
from base_rig.probe import get, require

from . import servers
from .fleet import Fleet
from .planner import CONFIG
from .scheduler import Scheduler


class Deployment(BaseDeployment):
    def __init__(self, program: Path, dynamo: Installation, folder: Path, seed: int) -> None:
        super().__init__(program, folder, servers.DYNAMO_ENVIRONMENT, Load(seed))
        self.dynamo = dynamo
        (self.folder / MODEL).symlink_to(dynamo.prefix / "tokenizer")  # Up to 1.2, the frontend takes the model's name for a path.
        self.environment["DYN_TCP_RESPONSE_STREAM_HOST"] = "lo" if dynamo.is_before(1, 6) else "127.0.0.1"

    def __exit__(self, *_: object) -> None:
        super().__exit__()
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
        require("the frontend to list the model", lambda: MODEL in get(servers.FRONTEND_PORT, "/v1/models"))

    def start_dynaplan(self, **config: object) -> None:
        mode = "disagg" if "prefill" in self.fleet.roles else "agg"
        self.planner = Dynaplan(self.processes, self.program, {**CONFIG, "mode": mode, "ttft_ms": self.load.ttft_target_ms, **config})

    def wanted(self) -> int:
        return self.fleet.total()

    def is_ready(self) -> bool:
        return all(self.planner.replicas(role)["ready"] == self.fleet.size(role) for role in self.fleet.roles)

    def pages(self) -> dict[str, str]:
        return {"frontend": get(servers.FRONTEND_PORT, "/metrics")}
