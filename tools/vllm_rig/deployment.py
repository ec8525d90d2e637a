"""vLLM replicas behind vllm-router, with a scheduler that adds and drains them through the router's API."""

import functools
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

from base_rig.deployment import BaseDeployment
from base_rig.installation import Installation
from base_rig.load import ENTRY_PORT, Load
from base_rig.planner import Dynaplan
from base_rig.probe import get, require

from .engine import Engine
from .fleet import BALANCED, ENVIRONMENT, FIRST_PORT, ROUTER_METRICS_PORT, Fleet, url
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
# The router wakes the fleet, which goes to zero after 30 s without a request.
FROM_ZERO: Mapping[str, object] = {
    "gateway": {"preset": "vllm-router", "scrape_urls": [url(ROUTER_METRICS_PORT)]},
    "min_endpoint": 0, "throughput_adjustment_interval": 10,
}


class Deployment(BaseDeployment):
    def __init__(self, program: Path, vllm: Installation, folder: Path, seed: int) -> None:
        super().__init__(program, folder, ENVIRONMENT, Load(seed, TTFT_MS, ITL_MS))
        self.vllm = vllm
        self.pools: Sequence[Pool] = ()  # for the scheduler
        self._cleanup = ExitStack()
        self._cleanup.callback(self.processes.close)

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def start_vllm(self, replicas: int, engine: Engine = Engine(), routing: Sequence[str] = BALANCED) -> None:
        """Returns when the router has that many replicas."""
        self.fleet = Fleet(self.processes, self.vllm, engine, routing)
        self._cleanup.callback(self.fleet.close)
        ports = range(FIRST_PORT, FIRST_PORT + replicas)
        for port in ports:
            self.fleet.launch(port)
        for port in ports:
            require(f"vLLM on port {port}", functools.partial(self.fleet.is_healthy, port), START_LIMIT_S)
            self.fleet.admit(port)
        self.note(f"{replicas} replicas are ready")

    def start_dynaplan(self, **config: object) -> None:
        targets = {"ttft": self.load.ttft_target_ms, "itl": self.load.itl_target_ms}
        self.planner = Dynaplan(self.processes, self.program, {**CONFIG, **targets, **config})
        self.scheduler = Scheduler(self.fleet, STARTUP_S, self.note, self.pools)
        self._cleanup.callback(self.scheduler.stop)

    def wanted(self) -> int:
        return self.scheduler.wanted

    def is_ready(self) -> bool:
        return self.scheduler.is_settled() and self.planner.replicas()["ready"] == self.wanted()

    def pages(self) -> dict[str, str]:
        ports = {"router": ROUTER_METRICS_PORT, **{f"vllm-{port}": port for port in sorted(self.fleet.routed)}}
        return {name: get(port, "/metrics") for name, port in ports.items()}
