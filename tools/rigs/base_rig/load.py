"""A streaming client with Poisson arrivals that measures TTFT and ITL."""

import itertools
import json
import math
import random
import re
import statistics
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException

from .probe import wait_for

ENTRY_PORT = 8000  # of the frontend or router
MODEL = "smol"
VOCABULARY = 40000
WORDS = 512  # of the rigs' own tokenizer. A real one would take most of a replica's start-up time.
TTFT_MS = 2000
ITL_MS = 200
REQUEST_LIMIT_S = 120
MAX_IN_FLIGHT = 300
POLL_S = 0.25
REFILL_S = 0.02
OTHER_SAMPLE = re.compile(rb'"index":[1-9]')


@dataclass(frozen=True)
class Shape:
    isl: int = 1000
    osl: int = 50
    shared_prefix: int = 0  # part of the ISL
    spread: float = 0  # The OSL and the rest of the ISL are uniform within this share of their mean.
    samples: int = 1  # The client times the first one.
    patience_s: float = REQUEST_LIMIT_S  # The client leaves if its first token takes longer.
    stream: bool = True  # Without it, the client sees neither TTFT nor ITL.

    def draw(self, source: random.Random) -> tuple[int, int]:
        """The ISL without the shared prefix, and the OSL."""
        own, osl = (round(mean * source.uniform(1 - self.spread, 1 + self.spread)) for mean in (self.isl - self.shared_prefix, self.osl))
        return own, osl


@dataclass
class Request:
    sent: float
    osl: int
    status: int | None = None  # None while in flight, 0 if the stream broke or the client left
    ttft_ms: float = math.inf
    itl_ms: float = math.inf  # the mean, so far
    ended: float = math.inf
    tokens: int = 0  # streamed so far
    isl: int = 0
    port: int = ENTRY_PORT
    heard: float = -math.inf  # when the last token came


@dataclass(frozen=True)
class Summary:
    requests: list[Request]
    ttft_target_ms: float
    itl_target_ms: float

    @property
    def attainment(self) -> float:
        in_time = [r.status in (200, None) and r.ttft_ms <= self.ttft_target_ms and r.itl_ms <= self.itl_target_ms for r in self.requests]
        return sum(in_time) / max(1, len(in_time))

    def mean(self, field: str) -> float:
        values = [getattr(request, field) for request in self.requests if request.status in (200, None)]
        values = list(filter(math.isfinite, values))
        return statistics.fmean(values) if values else math.nan

    def __str__(self) -> str:
        statuses = dict(Counter(request.status for request in self.requests))
        means = f"mean TTFT {self.mean('ttft_ms'):.0f} ms, ITL {self.mean('itl_ms'):.0f} ms"
        return f"{self.attainment:.0%} in time, {means}, statuses {statuses}"


class Load:
    def __init__(self, seed: int, ttft_target_ms: float = TTFT_MS, itl_target_ms: float = ITL_MS, *, as_text: bool = False,
                 route: Callable[[], int] = lambda: ENTRY_PORT, max_in_flight: int = MAX_IN_FLIGHT) -> None:
        """`as_text` sends words of the rigs' own tokenizer, for a router that refuses token IDs. `route` gives each request's port."""
        self.requests: list[Request] = []
        self.ttft_target_ms = ttft_target_ms
        self.itl_target_ms = itl_target_ms
        self._as_text = as_text
        self._route = route
        self._max_in_flight = max_in_flight
        self._seed = seed
        self._random = self._prompts = random.Random(seed)

    def repeat_arrivals(self) -> None:
        """After each call, the same arrivals and lengths follow. Prompts differ, so that no cache has them."""
        self._random.seed(self._seed)
        self._prompts = random.Random(f"{self._seed} {len(self.requests)}")

    def run(self, rate: float, seconds: float, shape: Shape = Shape(), *, even: bool = False) -> None:
        """Sends for that long. Requests in flight go on after the return."""
        self.run_until(lambda: False, rate, seconds, shape, even=even)

    def run_until(self, condition: Callable[[], object], rate: float, limit_s: float, shape: Shape = Shape(), *,
                  even: bool = False) -> bool:
        """Sends until the condition holds or the time is up. Polling the condition does not change the seeded arrivals."""
        due = time.monotonic()
        end = due + limit_s
        while True:
            due += math.inf if rate == 0 else 1 / rate if even else self._random.expovariate(rate)
            while (left := min(due, end) - time.monotonic()) > 0:
                time.sleep(min(left, POLL_S))
                if condition():
                    return True
            if due >= end:
                return False
            self._send(shape)

    def run_clients(self, condition: Callable[[], object], clients: int, shape: Shape = Shape()) -> None:
        """Keeps that many requests in flight until the condition holds."""
        while not condition():
            for _ in range(clients - len(self.in_flight())):
                self._send(shape)
            time.sleep(REFILL_S)

    def in_flight(self) -> list[Request]:
        return [request for request in self.requests if request.status is None]

    def finish(self) -> None:
        """Waits for the requests in flight."""
        wait_for(lambda: not self.in_flight(), REQUEST_LIMIT_S)

    def _send(self, shape: Shape) -> None:
        own, osl = shape.draw(self._random)
        tokens = [100] * shape.shared_prefix + self._prompts.choices(range(200, WORDS if self._as_text else VOCABULARY), k=own)
        prompt = " ".join(f"t{token}" for token in tokens) if self._as_text else tokens
        request = Request(time.monotonic(), osl, isl=len(tokens), port=self._route())
        if len(self.in_flight()) < self._max_in_flight:
            threading.Thread(target=send, args=(request, prompt, shape), daemon=True).start()
        else:
            request.status, request.ended = 0, request.sent
        self.requests.append(request)

    def sent(self, start: float, end: float = math.inf) -> Summary:
        return self.summary([request for request in self.requests if start <= request.sent < end])

    def recent(self, seconds: float, settle_s: float = 12) -> Summary:
        """The requests of a window that ended settle_s ago, so that a request in time has finished."""
        end = time.monotonic() - settle_s
        return self.sent(end - seconds, end)

    def counted(self, start: float, end: float) -> Summary:
        """The requests that got their first token, failed or became overdue in that time. Dynaplan's window counts the same way."""
        return self.summary([request for request in self.requests
                             if start < min(request.sent + min(request.ttft_ms, self.ttft_target_ms) / 1000, request.ended) <= end])

    def summary(self, requests: list[Request]) -> Summary:
        return Summary(requests, self.ttft_target_ms, self.itl_target_ms)


def send(request: Request, prompt: list[int] | str, shape: Shape) -> None:
    body = {"model": MODEL, "prompt": prompt, "max_tokens": request.osl, "ignore_eos": True, "stream": shape.stream}
    if shape.samples > 1:
        body["n"] = shape.samples
    connection = HTTPConnection("127.0.0.1", request.port, timeout=shape.patience_s)
    try:
        connection.request("POST", "/v1/completions", json.dumps(body), {"Content-Type": "application/json"})
        socket = connection.sock
        with connection.getresponse() as response:
            if response.status == 200 and shape.stream:
                first = response.readline()
                socket.settimeout(REQUEST_LIMIT_S)
                request.status = read_stream(request, itertools.chain([first], response))
            else:
                response.read()
                request.status = response.status
    except (OSError, HTTPException):
        request.status = 0
    finally:
        request.ended = time.monotonic()
        connection.close()


def read_stream(request: Request, lines: Iterable[bytes]) -> int:
    """Returns 200 if the stream was complete, and otherwise 0."""
    status = tokens = 0
    for line in lines:
        elapsed_ms = (time.monotonic() - request.sent) * 1000
        if elapsed_ms > REQUEST_LIMIT_S * 1000:
            return 0
        if status or b'"choices"' not in line or OTHER_SAMPLE.search(line):
            continue
        tokens += 1
        if b'"finish_reason":"length"' in line:
            status, tokens = 200, request.osl
        request.tokens, request.heard = tokens, request.sent + elapsed_ms / 1000
        request.ttft_ms = min(request.ttft_ms, elapsed_ms)
        request.itl_ms = (elapsed_ms - request.ttft_ms) / max(1, tokens - 1)
    return status
