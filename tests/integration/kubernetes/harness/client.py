"""A client that sends a load to the serving engines of one model, and counts the requests that end in time."""

import collections
import random
import sys
import threading
import time

from .support import ROOT

sys.path.append(str(ROOT / "tests/support"))
from fake_vllm import Batcher, FakeVllm  # noqa: E402

TTFT_S, ITL_S, TIMEOUT_S = 0.5, 0.05, 10
STEP_S = 0.02


class CountingBatcher(Batcher):
    def __init__(self, record):
        super().__init__()
        self.record, self.first_token_in_time = record, collections.deque()

    def observe(self, name: str, value: float, count: int = 1) -> None:
        super().observe(name, value, count)
        if name == "time_to_first_token_seconds":
            self.first_token_in_time.append(value <= TTFT_S)
        elif name == "request_time_per_output_token_seconds":
            self.record(self.first_token_in_time.popleft() and value <= ITL_S)


def in_flight(engine: FakeVllm) -> int:
    return len(engine.batcher.waiting) + len(engine.batcher.running)


class Client:
    """Requests arrive at random at `rate`, and go to the engine in `routed` that has the fewest."""

    def __init__(self, rate: float):
        self.rate = rate
        self.engines: set[FakeVllm] = set()
        self.routed: set[FakeVllm] = set()
        self.outcomes: list[tuple[float, bool]] = []
        self.lock, self.closed = threading.RLock(), threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def record(self, in_time: bool, count: int = 1) -> None:
        self.outcomes += [(time.monotonic(), in_time)] * count

    def attainment(self, begin: float, end: float = float("inf")) -> float:
        outcomes = [in_time for at, in_time in list(self.outcomes) if begin <= at < end]
        return sum(outcomes) / len(outcomes) if outcomes else 0.0

    def start_engine(self, host: str, port: int) -> FakeVllm:
        engine = FakeVllm(host=host, port=port)
        engine.batcher = CountingBatcher(self.record)
        with self.lock:
            self.engines.add(engine)
            self.routed.add(engine)
        return engine

    def drain(self, engine: FakeVllm) -> bool:
        """Returns whether the engine has finished its requests."""
        with self.lock:
            self.routed.discard(engine)
            return in_flight(engine) == 0

    def stop_engine(self, engine: FakeVllm) -> None:
        with self.lock:
            self.routed.discard(engine)
            self.engines.remove(engine)
            self.record(False, in_flight(engine))
        engine.close()

    def run(self) -> None:
        arrivals, arrival = random.Random(1), time.monotonic()
        while not self.closed.wait(STEP_S):
            with self.lock:
                while arrival < time.monotonic():
                    self.send(arrival)
                    arrival += arrivals.expovariate(self.rate)
                for engine in self.engines:
                    with engine.lock:
                        waiting = engine.batcher.waiting
                        while waiting and waiting[0] < time.monotonic() - TIMEOUT_S:
                            waiting.popleft()
                            self.record(False)
                        engine.batcher.advance(0)

    def send(self, arrival: float) -> None:
        if engine := min(self.routed, key=in_flight, default=None):
            with engine.lock:
                engine.batcher.waiting.append(arrival)
        else:
            self.record(False)

    def close(self) -> None:
        self.closed.set()
        if self.thread.is_alive():
            self.thread.join()
        for engine in list(self.engines):
            self.stop_engine(engine)
