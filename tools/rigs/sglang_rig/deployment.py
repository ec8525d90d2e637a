"""SGLang replicas behind sglang-router, with a scheduler and Dynaplan."""

from dataclasses import replace

from base_rig.fleet import FIRST_PORT
from base_rig.routed import RoutedDeployment, from_zero
from base_rig.scheduler import Pool

from .engine import Engine, fpm_address
from .fleet import Fleet

FROM_ZERO = from_zero("sglang")
FPM_PORTS = range(FIRST_PORT, FIRST_PORT + 16)  # The scheduler never reuses a port.


class Deployment(RoutedDeployment):
    text_prompts = True

    def start_fleet(self, replicas: int, engine: Engine) -> None:
        self._engine = engine
        self.adopt(Fleet(self.processes, self.installation, engine), replicas)

    def start_roles(self, engine: Engine) -> None:
        """Starts one prefill and one decode replica."""
        self._engine = engine
        self.pools = [Pool(engine=replace(engine, role=role), role=role, wanted=1) for role in ("prefill", "decode")]
        self.adopt(Fleet(self.processes, self.installation, engine, ["--pd-disaggregation"]), 0)

    def start_dynaplan(self, **config: object) -> None:
        roles = {"mode": "disagg", "prefill_engine_num_gpu": 1} if self.pools else {}
        super().start_dynaplan(**{**roles, **(self._fpm_source() if self._engine.fpm else {}), **config})

    def _fpm_source(self) -> dict[str, object]:
        """FPMs do not show the size of the KV cache, so Dynaplan is told the limits."""
        engine = self._engine
        endpoints = [{"url": fpm_address(port, self.fleet.sockets) + ".0", "role": "decode", "worker_id": f"127.0.0.1:{port}"}
                     for port in FPM_PORTS]
        limits = {"max_num_seqs": engine.max_num_seqs, "max_num_batched_tokens": engine.max_num_batched_tokens,
                  "max_kv_tokens": engine.kv_tokens}
        return {"scrape": {}, "bus": {"endpoints": endpoints}, "capabilities": {"decode": limits}}
