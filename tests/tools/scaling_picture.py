#!/usr/bin/env python3
"""Draws the picture of docs/concepts/scaling.md: one day of load, replicas, margin and tuned minimum.

scaling_day scales the fluid fleet through the request rates of one ServeGen tenant, from the folder DYNAPLAN_DATA.
The day before the pictured one gives the tuning its history.
Usage: scaling_picture.py SCALING_DAY
"""

import csv
import math
import os
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Iterator
from typing import NamedTuple

PICTURE = pathlib.Path(__file__).resolve().parents[2] / "docs/concepts/scaling.svg"
TRACE, TENANT, RATE_FACTOR, DAYS = "traces/servegen/tenants_5_days_10min.csv", "large-112", 2.5, 2
DAY_S, ROW_S, STEP_S, POINT_S = 86400, 600, 5, 180
WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 880, 360, 52, 856, 44, 328


class Sample(NamedTuple):
    """One tick, in replicas."""

    load: float
    forecast: float
    with_margin: float
    minimum: float
    ready: float


def last_day(scaling_day: str, rates: list[float]) -> list[Sample]:
    """Returns one sample for each step."""
    lines = subprocess.run([scaling_day], input=" ".join(map(str, rates[:DAYS * DAY_S // ROW_S + 1])), stdout=subprocess.PIPE,
                           text=True, check=True).stdout.splitlines()
    return [Sample(*map(float, line.split())) for line in lines[-DAY_S // STEP_S:]]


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
    PICTURE.write_text("\n".join(draw(last_day(sys.argv[1], rates))) + "\n")


if __name__ == "__main__":
    main()
