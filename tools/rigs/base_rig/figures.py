"""What Dynaplan states about a fixed fleet under a level load, beside what the client measured."""

import math
import re
import statistics
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from .deployment import BaseDeployment
from .load import Load, Shape

SETTLE_S = 75  # Dynaplan's window of 60 s then holds no request that met a cold replica.
SAMPLES = 10
SAMPLE_S = 5

PLAIN = Shape(isl=400, osl=20, spread=0.5)
COLUMNS = ("Requests/s", "Capacity, requests/s", "TTFT, ms", "ITL, ms", "In time")


@dataclass(frozen=True)
class Pair:
    stated: float  # NaN if any sample lacked it
    measured: float

    def cell(self, form: str) -> str:
        return " / ".join(format(value, form) if math.isfinite(value) else "none" for value in (self.stated, self.measured))


@dataclass(frozen=True)
class Figures:
    rate: Pair  # requests/s
    capacity: Pair  # requests/s of one replica
    ttft_ms: Pair
    itl_ms: Pair
    attainment: Pair  # 0 to 1
    attainment_range: tuple[float, float]  # as stated
    load: Pair  # replicas

    def cells(self) -> list[str]:
        """For COLUMNS."""
        return [self.rate.cell(".2f"), self.capacity.cell(".2f"), self.ttft_ms.cell(".0f"), self.itl_ms.cell(".0f"),
                self.attainment.cell(".0%")]


@dataclass(frozen=True)
class Sample:
    at: float
    state: dict[str, Any]  # /v1/state
    explanation: str
    tokens: int  # that the client has received so far

    @property
    def measured(self) -> dict[str, Any]:
        return self.state["measured"] or {}


def table_header(*first_columns: str) -> str:
    columns = (*first_columns, *COLUMNS)
    return table_row(*columns) + "\n" + "|---" * len(columns) + "|"


def table_row(*cells: object) -> str:
    return f"| {' | '.join(map(str, cells))} |"


def number(pattern: str, text: str) -> float:
    match = re.search(pattern, text)
    return float(match[1]) if match else math.nan


def stated_rate(explanation: str) -> float:
    return number(r"\(([\d.]+) requests/s\)", explanation)


def stated_capacity(explanation: str) -> float:
    return number(r"limited by [^.]* to ([\d.]+) requests/s", explanation)


def mean(pairs: Iterable[tuple[float | None, float]]) -> Pair:
    stated, measured = zip(*pairs)
    return Pair(statistics.fmean(math.nan if value is None else value for value in stated), statistics.fmean(measured))


def take_samples(deployment: BaseDeployment, rate: float, shape: Shape) -> list[Sample]:
    load, planner = deployment.load, deployment.planner
    load.run(rate, SETTLE_S, shape)
    samples = []
    for _ in range(SAMPLES):
        load.run(rate, SAMPLE_S, shape)
        tokens = sum(request.tokens for request in load.requests)
        samples.append(Sample(time.monotonic(), planner.state(), planner.explain(), tokens))
    deployment.snapshot("end")
    load.run(rate, SAMPLE_S, shape)  # The last requests of the samples finish under the same load.
    load.finish()
    return samples


def completed_rate(samples: list[Sample], shape: Shape) -> float:
    """Requests/s. This is the true capacity of a replica that is always full."""
    first, last = samples[0], samples[-1]
    return (last.tokens - first.tokens) / (last.at - first.at) / shape.osl


def client_ttft_ms(sample: Sample, load: Load) -> float:
    """Of the requests that got their first token in the window. Behind a growing queue, those that arrive in it wait longer."""
    window_s = sample.measured.get("window_s", 60)
    return load.summary([r for r in load.requests if 0 <= sample.at - r.sent - r.ttft_ms / 1000 < window_s]).mean("ttft_ms")


def figures_of(samples: list[Sample], load: Load, true_capacity: float) -> Figures:
    windows = [(sample.measured, load.counted(sample.at - sample.measured.get("window_s", 60), sample.at)) for sample in samples]
    rate = mean((stated_rate(sample.explanation), len(load.sent(sample.at - 60, sample.at).requests) / 60) for sample in samples)
    low, high = (statistics.fmean(stated.get(key, math.nan) for stated, _ in windows) for key in ("attainment_min", "attainment_max"))
    return Figures(
        rate=rate,
        load=mean((number(r"the load is ([\d.]+) replica", sample.explanation), rate.measured / true_capacity) for sample in samples),
        attainment_range=(low, high),
        capacity=mean((stated_capacity(sample.explanation), true_capacity) for sample in samples),
        ttft_ms=mean((sample.measured.get("ttft_ms"), client_ttft_ms(sample, load)) for sample in samples),
        itl_ms=mean((stated.get("itl_ms"), client.mean("itl_ms")) for stated, client in windows),
        attainment=mean((stated.get("attainment"), client.attainment) for stated, client in windows))
