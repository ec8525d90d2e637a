"""What a replica serves at a fixed number of clients, and the rate at which it reaches its targets."""

import math
import statistics
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from itertools import pairwise

from base_rig.load import Load, Request, Shape

from .phase import Phase

ROUNDS = 3  # requests for each client; the first round only fills the batch


@dataclass(frozen=True)
class Point:
    rate: float  # requests/s
    ttft_ms: float  # the mean
    itl_ms: float


def point_of(rate: float, requests: Sequence[Request], now: float) -> Point:
    """Requests in flight count with their latencies so far, because leaving them out would leave out the slowest."""
    ttfts = [min(request.ttft_ms, 1000 * (now - request.sent)) for request in requests]
    itls = [request.itl_ms for request in requests if request.tokens > 1]
    return Point(rate, statistics.fmean(ttfts or [math.nan]), statistics.fmean(itls or [math.nan]))


def serve_clients(phase: Phase, name: str, clients: Mapping[int, int], shape: Shape, rounds: int = ROUNDS) -> Point:
    """Loads each port with its number of clients, until the first port has served that many rounds. Returns the figures of that port."""
    def load_at(port: int) -> Load:
        phase.loads[f"{name} {port}"] = load = Load(phase.trial.seed + 1000 * (1 + len(phase.loads)), route=lambda: port)
        return load

    def ends() -> list[float]:
        return sorted(request.ended for request in first.requests if request.status is not None and request.ended < float("inf"))

    def is_over() -> bool:
        return stopped or len(ends()) >= rounds * count

    loads = [load_at(port) for port in clients]
    first, count, stopped = loads[0], next(iter(clients.values())), False
    with ThreadPoolExecutor(len(loads)) as pool:
        try:
            for load, number in list(zip(loads, clients.values()))[1:]:
                pool.submit(load.run_clients, lambda: stopped, number, shape)
            first.run_clients(phase.checked(is_over), count, shape)
        finally:
            stopped = True
    times = ends()[count - 1:]
    for load in loads:
        finish(phase, load)
    summary = first.summary([request for request in first.requests[count:] if request.ended <= times[-1]])
    return Point((len(times) - 1) / (times[-1] - times[0]), summary.mean("ttft_ms"), summary.mean("itl_ms"))


def finish(phase: Phase, load: Load) -> None:
    """Waits for the requests in flight. A figure from failed requests would be wrong."""
    load.run_until(phase.checked(lambda: not load.in_flight()), 0, phase.trial.limit_s)
    if failed := [request for request in load.requests if request.status != 200]:
        load.run_until(phase.checked(), 0, 10)  # A dying replica names the cause.
        raise ChildProcessError(f"{len(failed)} of {len(load.requests)} requests failed; see vllm-{failed[0].port}.log")


def warm_up(phase: Phase, shape: Shape) -> None:
    """Triton compiles a kernel when a batch first needs it."""
    for clients in 1, 6, 20:
        serve_clients(phase, f"warm-up-{clients}", dict.fromkeys(phase.replicas.ports, clients), replace(shape, osl=6, spread=0.8), 2)


def rate_at_targets(points: Sequence[Point], ttft_ms: float, itl_ms: float) -> float | None:
    """The rate at which a mean latency first reaches its target, or None if the points do not enclose it.

    A latency grows about as 1 / (1 - load), so its inverse is interpolated."""
    rooms = sorted((point.rate, min(ttft_ms / point.ttft_ms, itl_ms / point.itl_ms if point.itl_ms > 0 else 0))
                   for point in points if point.ttft_ms > 0)
    for (low, low_room), (high, high_room) in pairwise(rooms):
        if low_room >= 1 > high_room:
            return low + (high - low) * (low_room - 1) / (low_room - high_room)
    return None
