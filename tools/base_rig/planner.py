"""A running Dynaplan, and what it says."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .probe import get, require, series
from .processes import Processes, stop

API_PORT = 9086


class Dynaplan:
    def __init__(self, processes: Processes, program: Path, config: Mapping[str, object]) -> None:
        self._processes = processes
        self._program = program
        self.process = processes.start("dynaplan", [program, "serve", "--config", json.dumps(config)])
        require("Dynaplan", lambda: self.process.poll() is not None or self.state())
        if self.process.poll() is not None:
            raise ChildProcessError("Dynaplan exited: " + (processes.folder / "dynaplan.log").read_text().splitlines()[-1])

    def state(self) -> dict[str, Any]:
        return dict(json.loads(get(API_PORT, "/v1/state") or "{}"))

    def replicas(self, role: str = "decode") -> dict[str, int | None]:
        record = self.state().get("replicas", {}).get(role) or {}
        return {key: record.get(key) for key in ("desired", "ready", "starting", "lost")}

    def metrics(self) -> str:
        return get(API_PORT, "/metrics")

    def gauge(self, name: str) -> float:
        return next(iter(series(self.metrics(), name).values()), float("nan"))

    def dispatcher_requests(self, kind: str) -> float:
        """Of the first dispatcher of batch work."""
        samples = series(self.metrics(), "dynaplan_dispatcher_requests")
        return next((value for labels, value in samples.items() if f'kind="{kind}"' in labels), float("nan"))

    def explain(self) -> str:
        return self._processes.run([self._program, "control", "--explain", "--stages"]).stdout

    def stop(self) -> int:
        return stop(self.process)
