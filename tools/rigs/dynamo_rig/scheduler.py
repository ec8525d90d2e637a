"""Applies the decisions that Dynamo's client reads to the fleet."""

import json
import threading
import time
from collections.abc import Callable
from pathlib import Path

from base_rig.deployment import Decision
from base_rig.processes import Processes

from .fleet import Fleet
from .servers import NAMESPACE

MAX_REPLICAS = 8


class Scheduler:
    def __init__(self, processes: Processes, python: Path, fleet: Fleet, note: Callable[[str], None]) -> None:
        self.decisions: list[Decision] = []
        self._fleet = fleet
        self._note = note
        command = [python, Path(__file__).with_name("connector.py"), NAMESPACE]
        self.process = processes.start("connector", command, piped=True)
        threading.Thread(target=self._follow, daemon=True).start()

    def _follow(self) -> None:
        assert self.process.stdin and self.process.stdout
        for line in self.process.stdout:
            number, prefill, decode = json.loads(line)
            decision = Decision(number, prefill, decode, time.monotonic())
            self._note(f"decision {decision}")
            for role, count in (("prefill", decision.prefill), ("decode", decision.decode)):
                if count >= 0:
                    self._fleet.resize(role, min(count, MAX_REPLICAS))
            self.decisions.append(decision)
            print(file=self.process.stdin, flush=True)
