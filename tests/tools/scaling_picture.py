#!/usr/bin/env python3
"""Draws the picture of docs/concepts/scaling.md: one day of load, replicas, margin and tuned minimum.

`dynaplan step` scales a simulated fleet through the request rates of one ServeGen tenant, from the folder DYNAPLAN_DATA.
The day before the pictured one gives the tuning its history.
Usage: scaling_picture.py DYNAPLAN
"""

import csv
import json
import math
import os
import pathlib
import random
import statistics
import subprocess
import sys
from collections.abc import Iterator
from typing import Any, NamedTuple

PICTURE = pathlib.Path(__file__).resolve().parents[2] / "docs/concepts/scaling.svg"
TRACE, TENANT, RATE_FACTOR, DAYS = "traces/servegen/tenants_5_days_10min.csv", "large-112", 2.5, 2
DAY_S, ROW_S, STEP_S, POINT_S, STARTUP_S = 86400, 600, 5, 180, 300
SETTINGS = {"mode": "agg", "ttft": 1000, "itl": 40, "decode_engine_num_gpu": 1, "max_gpu_budget": 64}
# With these pass times and lengths, a replica serves 10 requests/s at the ITL target.
PASS_S, PER_REQUEST_S, PER_TOKEN_S = 8e-3, 2e-4, 2e-5
ISL, OSL, MAX_BATCH, MAX_STARTS_PER_S = 1000, 300, 256, 25
WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 880, 360, 52, 856, 44, 328

Json = dict[str, Any]


class Sample(NamedTuple):
    """One tick, in replicas."""

    load: float
    forecast: float
    with_margin: float
    minimum: float
    ready: float


class Engine:
    """One replica. It counts requests in fractions."""

    def __init__(self) -> None:
        self.running = self.waiting = 0.0

    def serve(self, now: int, worker: int, arrivals: float) -> Json:
        """Runs one step second by second, and reports what a scrape would show."""
        requests = passes = decodes = seconds = 0.0
        for _ in range(STEP_S):
            self.waiting += arrivals / STEP_S
            started = max(0.0, min(self.waiting, MAX_BATCH - self.running, MAX_STARTS_PER_S))
            batch = self.running + started
            busy_s = min(1.0, batch)
            new_passes = (busy_s - started * ISL * PER_TOKEN_S) / (PASS_S + max(1.0, batch) * PER_REQUEST_S)
            new_decodes = new_passes * max(1.0, batch)
            self.waiting -= started
            self.running = batch - new_decodes / OSL
            requests, passes, decodes, seconds = requests + started, passes + new_passes, decodes + new_decodes, seconds + busy_s
        queued, context, divisor = round(self.waiting), ISL + OSL // 2, max(1.0, passes)
        totals = {"passes": passes, "seconds": seconds, "requests": requests, "prompt_tokens": requests * ISL,
                  "decodes": decodes, "kv_tokens": decodes * context, "running": round(self.running)}
        scheduled = {"num_decode_requests": round(decodes / divisor), "sum_decode_kv_tokens": round(decodes / divisor) * context,
                     "num_prefill_requests": int(requests > 0), "sum_prefill_tokens": round(requests * ISL / divisor)}
        fpm = {"version": 1, "counter_id": now // STEP_S, "wall_time": seconds / divisor, "scheduled_requests": scheduled,
               "queued_requests": {"num_prefill_requests": queued, "sum_prefill_tokens": queued * ISL}}
        return {"event": "fpm", "role": "decode", "totals": totals, "fpm": fpm | {"worker_id": str(worker)}}


class Fleet:
    """Replicas that take STARTUP_S to start, behind a router that picks one at random."""

    def __init__(self, replicas: int) -> None:
        self.engines: list[Engine] = []
        self.ready_at = [0] * replicas
        self.noise = random.Random(1)

    def scale(self, now: int, replicas: int) -> None:
        self.ready_at = (self.ready_at + [now + STARTUP_S] * replicas)[:replicas]

    def inventory(self, now: int) -> Iterator[Json]:
        before, ready = len(self.engines), sum(at <= now for at in self.ready_at)
        for worker in range(before, ready):
            self.engines.append(Engine())
            yield {"event": "engine_joined", "role": "decode", "worker_id": str(worker), "capabilities": {"max_num_seqs": MAX_BATCH}}
        for worker in range(ready, before):
            self.engines.pop()
            yield {"event": "engine_left", "role": "decode", "worker_id": str(worker)}
        yield {"event": "inventory", "role": "decode", "ready": ready, "expected": len(self.ready_at)}

    def serve(self, now: int, rate: float) -> Iterator[Json]:
        expected = rate * STEP_S / len(self.engines)
        for worker, engine in enumerate(self.engines):
            yield engine.serve(now, worker, max(0.0, self.noise.gauss(expected, math.sqrt(expected))))


def exchange(planner: subprocess.Popen[str], now: int, events: list[Json]) -> list[Json]:
    """Sends the events, and returns their effects."""
    assert planner.stdin and planner.stdout
    planner.stdin.write("".join(json.dumps({"t": now} | event) + "\n" for event in events))
    planner.stdin.flush()
    effects = []
    for _ in events:
        while (effect := json.loads(planner.stdout.readline()))["effect"] != "done":
            if effect["effect"] == "error":
                sys.exit(f"dynaplan step: {effect['message']}")
            effects.append(effect)
    return effects


def sample_of(stages: Json, ready: int) -> Sample:
    demand = stages["demand"]
    return Sample(demand["load"], demand["forecast"] - demand.get("margin", 0.0), demand["forecast"], stages["tuning"]["minimum"], ready)


def last_day(dynaplan: str, rates: list[float]) -> Iterator[Sample]:
    """Yields one sample for each step. The rate changes linearly from one row of the trace to the next."""
    fleet = Fleet(replicas=2)
    command = [dynaplan, "step", "--config", json.dumps(SETTINGS)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as planner:
        exchange(planner, 0, list(fleet.inventory(0)))
        for now in range(STEP_S, DAYS * DAY_S + 1, STEP_S):
            row, elapsed = divmod(now, ROW_S)
            rate = rates[row] + (rates[row + 1] - rates[row]) * elapsed / ROW_S
            for effect in exchange(planner, now, [*fleet.serve(now, rate), *fleet.inventory(now), {"event": "tick"}]):
                if effect["effect"] == "scale_to" and "decision_id" in effect:
                    fleet.scale(now, effect["decode"])
                    exchange(planner, now, [{"event": "outcome", "decision_id": effect["decision_id"], "outcome": "acknowledged"}])
                elif effect["effect"] == "diagnostics":
                    why = effect["why"]
            if now > (DAYS - 1) * DAY_S:
                yield sample_of(why["decode"]["stages"], len(fleet.engines))


def draw(samples: list[Sample]) -> Iterator[str]:
    highest = math.ceil(max(max(sample.ready, sample.load) for sample in samples)) + 1

    def x(seconds: float) -> str:
        return f"{LEFT + (RIGHT - LEFT) * seconds / DAY_S:.0f}"

    def y(replicas: float) -> str:
        return f"{BOTTOM - (BOTTOM - TOP) * replicas / highest:.0f}"

    def means(values: tuple[float, ...]) -> list[str]:
        count = POINT_S // STEP_S
        return [f"{x(i * STEP_S + POINT_S / 2)},{y(statistics.fmean(values[i:i + count]))}" for i in range(0, len(values), count)]

    def stairs(values: tuple[float, ...]) -> str:
        changes = (f"H{x(i * STEP_S)}V{y(values[i])}" for i in range(1, len(values)) if values[i] != values[i - 1])
        return f"M{LEFT},{y(values[0])}{''.join(changes)}H{RIGHT}"

    load, forecast, with_margin, minimum, ready = zip(*samples)
    area_key, line_key = "m0,-6h24v12h-24z", "h24"
    layers = [("Load", 'fill="#bcd7ee"', area_key, f"M{LEFT},{BOTTOM} {' '.join(means(load))} {RIGHT},{BOTTOM}z"),
              ("Margin on the forecast", 'fill="#f0a030"', area_key, f"M{' '.join(means(with_margin) + means(forecast)[::-1])}z"),
              ("Ready replicas", 'fill="none" stroke="#14365c" stroke-width="1.5"', line_key, stairs(ready)),
              ("Tuned minimum", 'fill="none" stroke="#c0266d" stroke-width="2" stroke-dasharray="6 4"', line_key, stairs(minimum))]
    yield f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {HEIGHT}" font-family="sans-serif" font-size="13">'
    yield f'<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>'
    yield f'<text transform="translate(18,{y(highest / 2)}) rotate(-90)" text-anchor="middle">Replicas</text>'
    for replicas in range(0, highest + 1, 2):
        yield f'<path d="M{LEFT},{y(replicas)}H{RIGHT}" stroke="#e4e4e4"/>'
        yield f'<text x="{LEFT - 8}" y="{y(replicas)}" dy="4" text-anchor="end">{replicas}</text>'
    for hour in range(0, 25, 3):
        yield f'<text x="{x(3600 * hour)}" y="{BOTTOM + 20}" text-anchor="middle">{hour:02}:00</text>'
    for index, (name, style, key, path) in enumerate(layers):
        left = LEFT + index * (RIGHT - LEFT) // len(layers)
        yield f'<path {style} d="{path}M{left},20{key}"/><text x="{left + 30}" y="24">{name}</text>'
    yield "</svg>"


def main() -> None:
    if len(sys.argv) != 2 or "DYNAPLAN_DATA" not in os.environ:
        sys.exit(__doc__)
    with pathlib.Path(os.environ["DYNAPLAN_DATA"], TRACE).open() as trace:
        rates = [RATE_FACTOR * float(row[TENANT]) for row in csv.DictReader(trace)]
    PICTURE.write_text("\n".join(draw(list(last_day(sys.argv[1], rates)))) + "\n")


if __name__ == "__main__":
    main()
