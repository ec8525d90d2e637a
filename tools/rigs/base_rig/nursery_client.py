"""The rig's side of `nursery`. A replica is named by its port."""

import json
import os
import signal
from collections.abc import Mapping, Sequence
from pathlib import Path

from .processes import Processes


class Nursery:
    def __init__(self, processes: Processes, command: Sequence[object], variables: Mapping[str, str]) -> None:
        self._groups: dict[int, int] = {}
        self._process = processes.start("nursery", command, variables, piped=True)

    def await_import(self) -> None:
        self._read_answer()

    def launch(self, port: int, arguments: Sequence[str], log: str, variables: Mapping[str, str]) -> None:
        print(json.dumps([arguments, log, variables]), file=self._process.stdin, flush=True)
        self._groups[port] = int(self._read_answer())

    def has_exited(self, port: int) -> bool:
        return Path(f"/proc/{self._groups[port]}/stat").read_text().rpartition(")")[2].split()[0] == "Z"

    def kill(self, port: int) -> None:
        os.killpg(self._groups.pop(port), signal.SIGKILL)

    def close(self) -> None:
        """Kills all replicas."""
        self._process.communicate()  # closes its stdin

    def _read_answer(self) -> str:
        assert self._process.stdout
        if not (answer := self._process.stdout.readline()):
            raise ChildProcessError("the process that starts replicas exited; see nursery.log")
        return str(answer)
