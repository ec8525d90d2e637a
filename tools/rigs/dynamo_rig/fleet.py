"""Mock workers, one process for each replica."""

import itertools
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from base_rig.installation import Installation
from base_rig.load import MODEL
from base_rig.processes import Process, Processes

KV_BLOCKS = 1024
BLOCK_SIZE = 64
# At a tenth of its speed, a mocker carries about 1 request/s of the default shape within the targets, and needs little CPU.
ENGINE_FLAGS = ["--speedup-ratio", "0.1", "--block-size", str(BLOCK_SIZE), "--num-gpu-blocks-override", str(KV_BLOCKS),
                "--kv-bytes-per-token", "1024"]


@dataclass
class Replica:
    system_port: int
    launch: threading.Timer | None = None
    process: Process | None = None


class Fleet:
    def __init__(self, processes: Processes, dynamo: Installation, disaggregated: bool, flags: Sequence[str],
                 environment: Mapping[str, str]) -> None:
        self.replicas: dict[str, list[Replica]] = {"prefill": [], "decode": []}
        self.roles = ("prefill", "decode") if disaggregated else ("decode",)
        self.startup_s = 5.0
        self._processes = processes
        self._command = [dynamo.python, "-m", "dynamo.mocker", "--model-path", dynamo.prefix / "tokenizer", "--model-name", MODEL,
                         *ENGINE_FLAGS, *flags]
        self._environment = environment
        self._ports = itertools.count(8100)

    def size(self, role: str = "decode") -> int:
        return len(self.replicas[role])

    def total(self) -> int:
        return sum(map(self.size, self.roles))

    def resize(self, role: str, count: int, *, at_once: bool = False) -> None:
        """New replicas launch after startup_s, like pods. The newest are removed first, with SIGTERM."""
        replicas = self.replicas[role]
        while len(replicas) < count:
            replica = Replica(next(self._ports))
            replica.launch = threading.Timer(0 if at_once else self.startup_s, self._launch, (role, replica))
            replica.launch.daemon = True
            replica.launch.start()
            replicas.append(replica)
        while len(replicas) > count:
            self.remove(role)

    def remove(self, role: str = "decode", *, crash: bool = False) -> None:
        replica = self.replicas[role].pop()
        if replica.launch:
            replica.launch.cancel()
            replica.launch.join()
        if replica.process:
            replica.process.kill() if crash else replica.process.terminate()

    def _launch(self, role: str, replica: Replica) -> None:
        mode = ["--disaggregation-mode", role] if "prefill" in self.roles else []
        environment = {"DYN_SYSTEM_PORT": str(replica.system_port), **self._environment}
        replica.process = self._processes.start(f"{role}-{replica.system_port}", [*self._command, *mode], environment)
