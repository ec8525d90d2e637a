"""SGLang replicas behind sglang-router."""

import json
from collections.abc import Sequence
from typing import Any

from base_rig.engine import BaseEngine, write_model
from base_rig.fleet import ROUND_ROBIN, BaseFleet, url
from base_rig.installation import Installation
from base_rig.load import ENTRY_PORT, MODEL, WORDS
from base_rig.probe import get, require
from base_rig.processes import Processes

# An idle SGLang computes a token for each health check. A busy one answers after its next token, which a long prompt delays.
HEALTH_CHECK_S = 3
ROUTING = (*ROUND_ROBIN, "--health-check-interval-secs", str(HEALTH_CHECK_S), "--health-check-timeout-secs", "30", "--log-level", "warn")
VARIABLES = {"SGLANG_EXTERNAL_MODEL_PACKAGE": "timed_gpu", "SGLANG_USE_CPU_ENGINE": "1", "SGLANG_HOST_IP": "127.0.0.1",
             "GLOO_SOCKET_IFNAME": "lo"}


class Fleet(BaseFleet):
    product = "sglang"

    def __init__(self, processes: Processes, sglang: Installation, engine: BaseEngine, routing: Sequence[str] = ()) -> None:
        # SGLang allocates the KV cache, so the model is small.
        write_model(processes.folder / MODEL, architectures=["TimedForCausalLM"], vocab_size=WORDS, num_hidden_layers=1,
                    num_attention_heads=1, hidden_size=64)
        cache = str(sglang.prefix / "cache")
        super().__init__(processes, sglang, engine, (*ROUTING, *routing), {**VARIABLES, "XDG_CACHE_HOME": cache, "SGLANG_CACHE_DIR": cache})

    def admit(self, port: int) -> None:
        """The router adds a worker in the background."""
        super().admit(port)
        require(f"sglang-router to add port {port}", lambda: self._entry(port).get("is_healthy"))

    def _name_at_router(self, port: int) -> str:
        return str(self._entry(port).get("id"))

    def _entry(self, port: int) -> dict[str, Any]:
        workers = json.loads(get(ENTRY_PORT, "/workers") or "{}").get("workers", [])
        return next((worker for worker in workers if worker["url"] == url(port)), {})
