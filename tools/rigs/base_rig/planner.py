"""A running Dynaplan, and what it says."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .probe import get, require, series
from .processes import Processes, how_it_ended, stop

API_PORT = 9086


class Dynaplan:
    def __init__(self, processes: Processes, program: Path, config: Mapping[str, object], name: str = "dynaplan",
                 port: int = API_PORT) -> None:
        """`name` is that of the log. Another `port` must also be in the configuration."""
        self._port = port
        self._processes = processes
        self._program = program
        self.process = processes.start(name, [program, "serve", "--config", json.dumps(config)], ends_with_thread=True)
        require("Dynaplan", lambda: self.process.poll() is not None or self.state())
        if self.process.poll() is not None:
            last_line = (processes.folder / f"{name}.log").read_text().splitlines()[-1:]
            raise ChildProcessError(": ".join([f"Dynaplan {how_it_ended(self.process)}", *last_line]))

    def state(self) -> dict[str, Any]:
        return dict(json.loads(get(self._port, "/v1/state") or "{}"))

    def why(self, role: str = "decode") -> dict[str, Any]:
        """The figures of the last tick. Empty before the first."""
        return dict(json.loads(get(self._port, "/v1/explain") or "{}").get("roles", {}).get(role, {}).get("why", {}))

    def conditions(self) -> list[dict[str, Any]]:
        """The worst first."""
        return list(json.loads(get(self._port, "/v1/status"))["deployments"][0]["conditions"])

    def replicas(self, role: str = "decode") -> dict[str, int | None]:
        record = self.state().get("replicas", {}).get(role) or {}
        return {key: record.get(key) for key in ("desired", "ready", "starting", "lost")}

    def metrics(self) -> str:
        return get(self._port, "/metrics")

    def gauge(self, name: str) -> float:
        return next(iter(series(self.metrics(), name).values()), float("nan"))

    def dispatcher_requests(self, kind: str) -> float:
        """Of the first dispatcher of batch work."""
        samples = series(self.metrics(), "dynaplan_dispatcher_requests")
        return next((value for labels, value in samples.items() if f'kind="{kind}"' in labels), float("nan"))

    def explain(self) -> str:
        return self._processes.run([self._program, "control", "--url", f"http://127.0.0.1:{self._port}", "--explain", "--stages"]).stdout

    def stop(self) -> int:
        return stop(self.process)
