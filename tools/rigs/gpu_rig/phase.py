"""One phase of the trial: its processes, its time limit, and the files that it leaves."""

import csv
import json
import lzma
import os
import shutil
import signal
import tarfile
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from base_rig.load import Load
from base_rig.planner import API_PORT, Dynaplan
from base_rig.processes import Processes, how_it_ended

from .engine import Engine
from .gpu import Gpu
from .replicas import Replicas, Vllm

START_SHARE = 0.6  # of a phase's time limit; the measurements need more than the rest
RECORD_S = 1
SILENCE_S = 60  # A replica that gives no token for this long hangs. A short time limit shortens it, down to a quarter.


class Overrun(Exception):
    """Unlike TimeoutError, this is no OSError, which a probe would take for a missing answer."""


@dataclass(frozen=True)
class Trial:
    program: Path
    vllm: Vllm
    folder: Path
    level: str | None
    limit_s: int  # of each phase
    seed: int


def unix_time(monotonic: float) -> float:
    return round(monotonic + time.time() - time.monotonic(), 3)


class Phase:
    def __init__(self, trial: Trial, name: str, gpu: Gpu) -> None:
        self.trial = trial
        self.gpu = gpu
        self.folder = trial.folder / name
        self.results: dict[str, Any] = {"phase": name, "gpu": gpu.name, "driver": gpu.driver, "seed": trial.seed,
                                        "failure": "it has not ended"}
        self.loads: dict[str, Load] = {}  # by the name of their requests in requests.csv
        self.cleanup = ExitStack()
        self._planners: dict[str, Dynaplan] = {}
        self._began = time.monotonic()
        self._activity = "the start"

    @contextmanager
    def running(self) -> Iterator[None]:
        """Replaces the phase's folder. However it ends, all processes stop, and the results are saved."""
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        try:
            with self.cleanup:
                scratch = Path(self.cleanup.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
                device = {"CUDA_DEVICE_ORDER": "PCI_BUS_ID", "CUDA_VISIBLE_DEVICES": self.gpu.index}
                self.processes = Processes(self.folder, {**without_settings(os.environ), **device})
                self.cleanup.callback(self.processes.close)
                self.replicas = Replicas(self.processes, self.trial.vllm, scratch)
                self.cleanup.callback(self.replicas.close)
                signal.signal(signal.SIGALRM, self._overrun)
                signal.alarm(self.trial.limit_s)
                try:
                    yield
                except Exception as error:
                    # The alarm can interrupt a library, such as the start of a thread, which then fails in its own way.
                    if isinstance(error.__context__, Overrun):
                        raise error.__context__ from None
                    raise
                finally:
                    signal.alarm(0)
            del self.results["failure"]
        except BaseException as error:
            self.results["failure"] = str(error) if isinstance(error, Exception) else "it was interrupted"
            raise
        finally:
            self.results["seconds"] = round(time.monotonic() - self._began)
            self.save()
            with lzma.open(f"{self.folder}.tar.xz", "w", preset=1) as file, tarfile.open(fileobj=file, mode="w") as archive:
                archive.add(self.folder, self.folder.name)

    def begin(self, activity: str) -> None:
        """Saves what has been measured, and announces what follows."""
        self._activity = activity
        self.save()
        self.note(activity[0].upper() + activity[1:])

    def note(self, text: str) -> None:
        line = f"{time.monotonic() - self._began:5.0f} s  {text}"
        print(line, flush=True)
        with open(self.folder / "timeline.log", "a") as timeline:
            print(line, file=timeline)

    def start_replicas(self, engine: Engine, count: int, levels: Sequence[str]) -> None:
        """Takes the first level that starts, unless the user has chosen one."""
        levels = [self.trial.level] if self.trial.level else levels
        for level in levels:
            self.begin(f"the start of {count} vLLM replica{'s' if count > 1 else ''} of {engine.model.name} (--level {level})")
            try:
                self.replicas.start(engine, count, level, START_SHARE * self.trial.limit_s)
                break
            except ChildProcessError as error:
                self.replicas.require_cuda()
                if level == levels[-1]:
                    raise
                self.note(f"That failed: {error}".replace(".log", f"-{level}.log"))
        self.results["engine"] = {**asdict(engine), "model": engine.model.name, "level": level, **self.replicas.describe()}

    def start_planner(self, name: str, config: Mapping[str, object]) -> Dynaplan:
        port = API_PORT + len(self._planners)
        files = {"journal": {"dir": f"journal-{name}"}, "decisions": {"store": "file", "path": f"decisions-{name}"}}
        config = {"mode": "agg", "decode_engine_num_gpu": 1, "http": {"listen": f"127.0.0.1:{port}"}, **files, **config}
        (self.folder / f"{name}.json").write_text(json.dumps(config))
        self._planners[name] = Dynaplan(self.processes, self.trial.program, config, name, port)
        return self._planners[name]

    def checked(self, condition: Callable[[], object] = lambda: False) -> Callable[[], object]:
        """The same condition, which raises if a replica or a planner has died, or a replica hangs."""
        def check() -> object:
            for name, planner in self._planners.items():
                if planner.process.poll() is not None:
                    raise ChildProcessError(f"Dynaplan {how_it_ended(planner.process)}; see {name}.log")
            self._require_tokens()
            return condition()
        return self.replicas.checked(check)

    def require_answers(self) -> None:
        """Otherwise, a planner that hangs would seem to have no estimate."""
        for name, planner in self._planners.items():
            if not planner.state():
                raise ChildProcessError(f"Dynaplan does not answer; see {name}.log")

    def record(self, name: str, read: Callable[[], Mapping[str, object]]) -> None:
        """Appends a line to NAME.jsonl each second, until the phase ends."""
        def follow() -> None:
            with open(self.folder / f"{name}.jsonl", "a", buffering=1) as file:
                while not stopped.wait(RECORD_S - time.monotonic() % RECORD_S):
                    print(json.dumps({**read(), "at": round(time.time(), 3)}), file=file)

        stopped = threading.Event()
        threading.Thread(target=follow, daemon=True).start()
        self.cleanup.callback(stopped.set)

    def replay_journals(self) -> None:
        self.begin("the replay of Dynaplan's journal")
        self.require_answers()
        for name in list(self._planners):
            self._planners.pop(name).stop()
            replay = self.processes.run([self.trial.program, "replay", f"journal-{name}"])
            (self.folder / f"replay-{name}.log").write_text(replay.stdout)
            if replay.returncode:
                raise ChildProcessError(f"the journal does not replay; see replay-{name}.log")
        self.results["replayed"] = True

    def save(self) -> None:
        draft = self.folder / "results.new"
        draft.write_text(json.dumps(json.loads(json.dumps(self.results), parse_constant=lambda _: None), indent=1))
        draft.replace(self.folder / "results.json")
        with open(self.folder / "requests.csv", "w", newline="") as file:
            rows = csv.writer(file, lineterminator="\n")
            rows.writerow(("load", "sent", "port", "isl", "osl", "status", "ttft_ms", "itl_ms"))
            rows.writerows((name, unix_time(r.sent), r.port, r.isl, r.osl, r.status, round(r.ttft_ms, 1), round(r.itl_ms, 2))
                           for name, load in self.loads.items() for r in load.requests)

    def _require_tokens(self) -> None:
        silence_s = min(SILENCE_S, max(SILENCE_S / 4, self.trial.limit_s / 8))
        since = time.monotonic() - silence_s
        requests = [request for load in self.loads.values() for request in load.requests]
        for port in {request.port for request in requests if request.status is None and request.sent < since}:
            if all(request.heard < since for request in requests if request.port == port):
                raise ChildProcessError(f"the replica on port {port} has given no token for {silence_s:.0f} s; see vllm-{port}.log")

    def _overrun(self, *_: object) -> None:
        raise Overrun(f"its {self.trial.limit_s} s ran out during {self._activity}. To allow more time, set --limit")


def without_settings(environment: Mapping[str, str]) -> dict[str, str]:
    """CUDA needs the host's variables, but these would point Dynaplan at a real deployment."""
    return {name: value for name, value in environment.items() if not name.startswith(("DYN", "ETCD_", "NATS_", "PROMETHEUS_", "PLANNER_"))}
