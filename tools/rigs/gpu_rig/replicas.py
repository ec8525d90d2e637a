"""The vLLM processes of one phase."""

import json
import os
import re
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from base_rig.fleet import ENVIRONMENT, FIRST_PORT, RIGS
from base_rig.installation import Unavailable
from base_rig.load import MODEL
from base_rig.nursery_client import Nursery
from base_rig.probe import call, get, wait_for
from base_rig.processes import Processes

from .engine import Engine

VARIABLES = {**ENVIRONMENT, "VLLM_NO_USAGE_STATS": "1", "VLLM_HOST_IP": "127.0.0.1", "GLOO_SOCKET_IFNAME": "lo",
             "NCCL_SOCKET_IFNAME": "lo", "PYTHONUNBUFFERED": "1", "VLLM_WORKER_MULTIPROC_METHOD": "spawn"}
LEAN = {"VLLM_USE_V2_MODEL_RUNNER": "0", "VLLM_USE_FLASHINFER_SAMPLER": "0", "VLLM_USE_DEEP_GEMM": "0"}
# The engine's process inherits the imitated GPU.
REHEARSAL = {"ONE_GPU_REHEARSAL": "1", "VLLM_WORKER_MULTIPROC_METHOD": "fork"}
ERROR = re.compile(r"\b(\w*(?:Error|Exception): (?!Engine core initialization failed|EngineCore encountered).*)")
USE_CUDA = "import importlib.util; importlib.util.find_spec('torch') and importlib.import_module('torch').zeros(1, device='cuda')"
ATTENTION = re.compile(r"Using (?:AttentionBackendEnum\.)?([A-Z_]+) (?:attention )?backend")


@dataclass(frozen=True)
class Vllm:
    python: Path
    site: Path | None  # has the lean vLLM; None if the interpreter has an ordinary one
    rehearsal: bool = False

    def variables(self) -> dict[str, str]:
        path = [RIGS, RIGS / "gpu_rig/plugin", self.site, os.environ.get("PYTHONPATH")]
        return {**VARIABLES, **(LEAN if self.site else {}), **(REHEARSAL if self.rehearsal else {}),
                "PYTHONPATH": os.pathsep.join(map(str, filter(None, path)))}


class Replicas:
    def __init__(self, processes: Processes, vllm: Vllm, scratch: Path) -> None:
        """`scratch` gets sockets and compiled code."""
        self.ports: list[int] = []
        self._processes = processes
        self._folder = processes.folder
        self._vllm = vllm
        self._scratch = scratch
        self._nursery = Nursery(processes, [vllm.python, "-m", "gpu_rig.nursery"], {**vllm.variables(), "TMPDIR": str(scratch)})

    def start(self, engine: Engine, count: int, level: str, limit_s: float) -> None:
        """Returns when all answer. Otherwise, it stops them all, and raises the cause."""
        if not self.ports:
            self._nursery.await_import()
            engine.model.write(self._folder / MODEL)
        self.ports = list(range(FIRST_PORT, FIRST_PORT + count))
        for port in self.ports:
            self._log(port).unlink(missing_ok=True)
            self._nursery.launch(port, engine.arguments(port, level, lean=bool(self._vllm.site)), self._log(port).name,
                                 {**engine.variables(port), "VLLM_CACHE_ROOT": str(self._scratch / str(port))})
        try:
            if not wait_for(self.checked(self._all_answer), limit_s):
                raise TimeoutError(f"vLLM did not start within {limit_s:.0f} s. If vllm-*.log shows progress, raise --limit")
        except ChildProcessError:
            for port in self.ports:
                self._nursery.kill(port)
                shutil.copy(self._log(port), self._folder / f"vllm-{port}-{level}.log")
            raise

    def checked(self, condition: Callable[[], object]) -> Callable[[], object]:
        """The same condition, which raises if a replica has died."""
        def check() -> object:
            for port in filter(self._nursery.has_exited, self.ports):
                errors = ERROR.findall(self._log(port).read_text(errors="replace"))
                cause = f" ({errors[-1][:300]})" if errors else ""
                raise ChildProcessError(f"the replica on port {port} exited{cause}; see {self._log(port).name}")
            return condition()
        return check

    def require_cuda(self) -> None:
        """vLLM hides a missing or old driver behind other errors."""
        if not self._vllm.rehearsal and (result := self._processes.run([self._vllm.python, "-c", USE_CUDA])).returncode:
            raise Unavailable(f"PyTorch cannot use the GPU ({' '.join(ERROR.findall(result.stdout)[-1:])[:300]})")

    def describe(self) -> dict[str, object]:
        attention = ATTENTION.search(self._log(FIRST_PORT).read_text(errors="replace"))
        return {"vllm": json.loads(get(FIRST_PORT, "/version") or "{}").get("version"), "lean": bool(self._vllm.site),
                "attention": attention and attention[1]}

    def close(self) -> None:
        self._nursery.close()
        shutil.rmtree(self._folder / MODEL, ignore_errors=True)

    def _all_answer(self) -> bool:
        return all(call("GET", port, "/health")[0] == 200 for port in self.ports)

    def _log(self, port: int) -> Path:
        return self._folder / f"vllm-{port}.log"
