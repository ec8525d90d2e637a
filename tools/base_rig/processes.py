"""Child processes with a clean environment and a log each."""

import os
import subprocess
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path

from .installation import SEARCH_PATH

Process = subprocess.Popen[str]


class Processes:
    def __init__(self, folder: Path, environment: Mapping[str, str]) -> None:
        self.folder = folder
        sanitizers = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.environment = {"PATH": SEARCH_PATH, "HOME": str(folder), **sanitizers, **environment}
        self._started: list[Process] = []
        self._lock = threading.Lock()
        self._closed = False

    def start(self, name: str, command: Sequence[object], environment: Mapping[str, str] | None = None, *,
              piped: bool = False) -> Process:
        with self._lock, open(self.folder / f"{name}.log", "a") as log:
            if self._closed:
                raise SystemExit  # Ends a background thread quietly.
            process = subprocess.Popen(
                [str(word) for word in command], cwd=self.folder, env={**self.environment, **(environment or {})}, text=True,
                stdin=subprocess.PIPE if piped else subprocess.DEVNULL, stdout=subprocess.PIPE if piped else log, stderr=log)
            self._started.append(process)
            return process

    def run(self, command: Sequence[object]) -> subprocess.CompletedProcess[str]:
        """Runs a command to its end. The result's stdout has both streams."""
        return subprocess.run([str(word) for word in command], cwd=self.folder, env=self.environment, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)

    def close(self) -> None:
        with self._lock:
            self._closed = True
        for process in self._started:
            process.kill()
        for process in self._started:
            process.wait()


def stop(process: Process, grace_s: float = 60) -> int:
    process.terminate()
    try:
        return process.wait(grace_s)
    except subprocess.TimeoutExpired:
        process.kill()
        return process.wait()
