"""vLLM replicas behind vllm-router. A replica is named by its port."""

import dataclasses
import json
import os
import signal
import tempfile
from collections.abc import Sequence
from pathlib import Path
from urllib.parse import quote

from base_rig.installation import Installation
from base_rig.load import ENTRY_PORT, MODEL
from base_rig.probe import call, get, require
from base_rig.processes import Processes

from .engine import Engine, write_model

FIRST_PORT = 8100
ROUTER_METRICS_PORT = 29000
# The default policy sends all requests with one prefix to one replica, until that is 64 requests ahead. A batch here has only 16.
BALANCED = ("--policy", "cache_aware", "--balance-abs-threshold", "1", "--balance-rel-threshold", "1.1")
ROUND_ROBIN = ("--policy", "round_robin")
HERE = Path(__file__).resolve().parent
ENVIRONMENT = {
    "VLLM_NO_USAGE_STATS": "1", "DO_NOT_TRACK": "1", "HF_HUB_OFFLINE": "1", "VLLM_HOST_IP": "127.0.0.1", "NO_COLOR": "1",
    "VLLM_WORKER_MULTIPROC_METHOD": "fork", "OMP_NUM_THREADS": "1", "TOKENIZERS_PARALLELISM": "false",
    "VLLM_SERVER_DEV_MODE": "1",  # for /pause and /sleep
}


def url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


class Fleet:
    def __init__(self, processes: Processes, vllm: Installation, engine: Engine, routing: Sequence[str]) -> None:
        self.routed: set[int] = set()
        self._engine = engine
        self._groups: dict[int, int] = {}
        self._sockets = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)  # The folder's path may be too long for them.
        write_model(processes.folder / MODEL)
        self._nursery = processes.start("nursery", [vllm.python, "-m", "vllm_rig.nursery", MODEL], {
            "PYTHONPATH": os.pathsep.join([str(HERE.parent), str(HERE / "plugin")]), "TMPDIR": self._sockets.name,
            "VLLM_USE_V2_MODEL_RUNNER": "0" if vllm.is_before(0, 33) else "1",  # The scheduler then works as it does for a GPU.
            "VLLM_CACHE_ROOT": str(vllm.prefix / "cache")}, piped=True)
        processes.start("router", [vllm.python, "-m", "vllm_router.launch_router", "--host", "127.0.0.1", "--port", ENTRY_PORT,
                                   "--prometheus-host", "127.0.0.1", "--prometheus-port", ROUTER_METRICS_PORT,
                                   *routing])
        require("vllm-router", lambda: get(ENTRY_PORT, "/liveness"))
        self._read_answer()

    def launch(self, port: int, engine: Engine | None = None) -> None:
        engine = engine or self._engine
        device = {"TIMED_GPU": json.dumps(dataclasses.asdict(engine.device))}
        print(json.dumps([engine.arguments(port), f"vllm-{port}.log", device]), file=self._nursery.stdin, flush=True)
        self._groups[port] = int(self._read_answer())

    def is_healthy(self, port: int) -> bool:
        if Path(f"/proc/{self._groups[port]}/stat").read_text().rpartition(")")[2].split()[0] == "Z":
            raise ChildProcessError(f"vLLM exited; see vllm-{port}.log")
        return call("GET", port, "/health")[0] == 200

    def admit(self, port: int) -> None:
        self._ask_router("POST", "/workers", json.dumps({"url": url(port)}))
        self.routed.add(port)

    def cordon(self, port: int) -> None:
        """The replica gets no new requests, and finishes its running ones."""
        self._ask_router("DELETE", "/workers/" + quote(url(port), safe=""))
        self.routed.remove(port)

    def kill(self, port: int) -> None:
        os.killpg(self._groups.pop(port), signal.SIGKILL)

    def close(self) -> None:
        self._nursery.communicate()  # closes its stdin
        self._sockets.cleanup()

    def _read_answer(self) -> str:
        assert self._nursery.stdout
        if not (answer := self._nursery.stdout.readline()):
            raise ChildProcessError("the process that starts vLLM exited; see nursery.log")
        return str(answer)

    def _ask_router(self, method: str, path: str, body: str | None = None) -> None:
        status, text = call(method, ENTRY_PORT, path, body)
        if status != 200:
            raise ChildProcessError(f"vllm-router answered {method} {path} with {status}: {text}")
