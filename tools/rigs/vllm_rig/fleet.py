"""vLLM replicas behind vllm-router."""

from collections.abc import Sequence
from urllib.parse import quote

from base_rig.engine import BaseEngine, write_model
from base_rig.fleet import BaseFleet, url
from base_rig.installation import Installation
from base_rig.load import MODEL
from base_rig.processes import Processes

# The default policy sends all requests with one prefix to one replica, until that is 64 requests ahead. A batch here has only 16.
BALANCED = ("--policy", "cache_aware", "--balance-abs-threshold", "1", "--balance-rel-threshold", "1.1")
VARIABLES = {
    "VLLM_NO_USAGE_STATS": "1", "VLLM_HOST_IP": "127.0.0.1", "VLLM_WORKER_MULTIPROC_METHOD": "fork",
    "VLLM_SERVER_DEV_MODE": "1",  # for /pause and /sleep
}


class Fleet(BaseFleet):
    product = "vllm"

    def __init__(self, processes: Processes, vllm: Installation, engine: BaseEngine, routing: Sequence[str]) -> None:
        write_model(processes.folder / MODEL)
        super().__init__(processes, vllm, engine, routing, {
            **VARIABLES, "VLLM_CACHE_ROOT": str(vllm.prefix / "cache"),
            "VLLM_USE_V2_MODEL_RUNNER": "0" if vllm.is_before(0, 33) else "1"})  # The scheduler then works as it does for a GPU.

    def _name_at_router(self, port: int) -> str:
        return quote(url(port), safe="")
