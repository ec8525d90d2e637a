"""Child processes with a clean environment and a log each."""

import ctypes
import functools
import os
import signal
import subprocess
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path

from .installation import SEARCH_PATH

Process = subprocess.Popen[str]
PR_SET_PDEATHSIG = 1


class Processes:
    def __init__(self, folder: Path, environment: Mapping[str, str]) -> None:
        self.folder = folder
        sanitizers = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.environment = {"PATH": SEARCH_PATH, "HOME": str(folder), **sanitizers, **environment}
        self._started: list[Process] = []
        self._lock = threading.Lock()
        self._closed = False

    def start(self, name: str, command: Sequence[object], environment: Mapping[str, str] | None = None, *,
              piped: bool = False, ends_with_thread: bool = False) -> Process:
        """With `ends_with_thread`, the process does not outlive the calling thread, even if that is killed."""
        bind = functools.partial(ctypes.CDLL(None).prctl, PR_SET_PDEATHSIG, signal.SIGKILL) if ends_with_thread else None
        with self._lock, open(self.folder / f"{name}.log", "a") as log:
            if self._closed:
                raise SystemExit  # Ends a background thread quietly.
            process = subprocess.Popen(
                [str(word) for word in command], cwd=self.folder, env={**self.environment, **(environment or {})}, text=True,
                stdin=subprocess.PIPE if piped else subprocess.DEVNULL, stdout=subprocess.PIPE if piped else log, stderr=log,
                preexec_fn=bind)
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


def how_it_ended(process: Process) -> str:
    status = process.returncode
    return f"was killed by {signal.Signals(-status).name}" if status < 0 else f"exited with status {status}"


def stop(process: Process, grace_s: float = 60) -> int:
    process.terminate()
    try:
        return process.wait(grace_s)
    except subprocess.TimeoutExpired:
        process.kill()
        return process.wait()
