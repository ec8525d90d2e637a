"""Replicas of vLLM or SGLang behind a router, with a scheduler that adds and drains them through the router's API."""

import functools
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

from .deployment import BaseDeployment
from .fleet import ENVIRONMENT, FIRST_PORT, ROUTER_METRICS_PORT, BaseFleet, url
from .installation import Installation
from .load import ENTRY_PORT, Load
from .planner import Dynaplan
from .probe import get, require
from .scheduler import Pool, Scheduler

TTFT_MS = 2500
ITL_MS = 240
STARTUP_S = 10
START_LIMIT_S = 300
# No batch limits: Dynaplan has to learn them.
CONFIG: Mapping[str, object] = {
    "mode": "agg", "decode_engine_num_gpu": 1, "max_gpu_budget": 6, "startup_time_s": STARTUP_S,
    "scrape": {"targets": [{"workers": url(ENTRY_PORT) + "/workers"}]},
}


def from_zero(preset: str) -> Mapping[str, object]:
    """The router wakes the fleet, which goes to zero after 30 s without a request."""
    return {"gateway": {"preset": preset, "scrape_urls": [url(ROUTER_METRICS_PORT)]},
            "min_endpoint": 0, "throughput_adjustment_interval": 10}


class RoutedDeployment(BaseDeployment):
    text_prompts = False

    def __init__(self, program: Path, installation: Installation, folder: Path, seed: int) -> None:
        super().__init__(program, folder, ENVIRONMENT, Load(seed, TTFT_MS, ITL_MS, as_text=self.text_prompts))
        self.installation = installation
        self.pools: Sequence[Pool] = ()  # for the scheduler
        self._cleanup = ExitStack()
        self._cleanup.callback(self.processes.close)

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def adopt(self, fleet: BaseFleet, replicas: int) -> None:
        """Returns when the router has that many replicas, and those that `pools` want."""
        self.fleet = fleet
        self._cleanup.callback(fleet.close)
        ports = range(FIRST_PORT, FIRST_PORT + replicas)
        for port in ports:
            fleet.launch(port)
        for pool in self.pools:
            pool.ports = set(range(ports.stop, ports.stop + pool.wanted))
            ports = range(FIRST_PORT, ports.stop + pool.wanted)
            for port in pool.ports:
                fleet.launch(port, pool.engine)
        for port in ports:
            require(f"the replica on port {port}", functools.partial(fleet.is_healthy, port), START_LIMIT_S)
            fleet.admit(port)
        self.note(f"{len(ports)} replicas are ready")

    def start_dynaplan(self, **config: object) -> None:
        targets = {"ttft": self.load.ttft_target_ms, "itl": self.load.itl_target_ms}
        self.planner = Dynaplan(self.processes, self.program, {**CONFIG, **targets, **config})
        self.scheduler = Scheduler(self.fleet, STARTUP_S, self.note, self.pools)
        self._cleanup.callback(self.scheduler.stop)

    def await_router(self) -> None:
        require("Dynaplan to read the router", lambda: self.planner.state()["gateway"]["state"] == "ok")

    def wanted(self) -> int:
        return self.scheduler.wanted

    def is_ready(self) -> bool:
        ready = [self.planner.replicas(role)["ready"] for role in {pool.role for pool in self.pools} or {"decode"}]
        return self.scheduler.is_settled() and None not in ready and sum(filter(None, ready)) == self.wanted()

    def pages(self) -> dict[str, str]:
        ports = {"router": ROUTER_METRICS_PORT, **{f"{self.fleet.product}-{port}": port for port in sorted(self.fleet.routed)}}
        return {name: get(port, "/metrics") for name, port in ports.items()}
