"""One deployment: servers, replicas, a scheduler, a planner and a client. Create it inside a network namespace."""

import json
import shutil
import time
from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from .load import Load
from .planner import Dynaplan
from .processes import Processes

Self = TypeVar("Self", bound="BaseDeployment")


@dataclass(frozen=True)
class Decision:
    id: int
    prefill: int  # -1 means unset
    decode: int
    read_at: float

    def __repr__(self) -> str:
        return f"#{self.id}:" + (f"{self.prefill}P" if self.prefill >= 0 else "") + (f"{self.decode}D" if self.decode >= 0 else "")


class BaseDeployment(ABC):
    planner: Dynaplan

    def __init__(self, program: Path, folder: Path, environment: Mapping[str, str], load: Load) -> None:
        """Replaces `folder`, which keeps all logs and the journal."""
        self.program = program.resolve()
        self.folder = folder.absolute()
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        self.processes = Processes(self.folder, environment)
        self.environment = self.processes.environment
        self.load = load
        self._began = time.monotonic()

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.processes.close()

    @abstractmethod
    def wanted(self) -> int:
        """The replicas that the scheduler runs or is starting."""

    @abstractmethod
    def is_ready(self) -> bool:
        """Whether Dynaplan counts exactly the replicas that the scheduler wants."""

    @abstractmethod
    def pages(self) -> dict[str, str]:
        """The servers' metrics, by a name for their file."""

    def note(self, text: str) -> None:
        with open(self.folder / "timeline.log", "a") as timeline:
            print(f"{time.monotonic() - self._began:6.1f} {text}", file=timeline)

    def snapshot(self, label: str) -> None:
        """Keeps what Dynaplan and the servers say now."""
        self.note(f"{label}: {self.load.recent(30)}")
        (self.folder / f"{label}.state.json").write_text(json.dumps(self.planner.state(), indent=1))
        (self.folder / f"{label}.explain.txt").write_text(self.planner.explain())
        for name, page in {"dynaplan": self.planner.metrics(), **self.pages()}.items():
            (self.folder / f"{label}.{name}.prom").write_text(page)
