"""Requests in Mooncake's format, made from two public traces."""

import json
import math
import random
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from typing import Any, TypeVar

BLOCK = 512  # tokens per hash ID
# The published name of each file, then its name among the data sets of the tests.
MOONCAKE = ("conversation_trace.jsonl", "mooncake_conversation_trace.jsonl")
AZURE = ("AzureLLMInferenceTrace_conv.csv", "azure_llm_2023_conv.csv")

Request = dict[str, Any]
Arrival = tuple[float, int, int]  # seconds, input tokens, output tokens
Workload = Callable[[Path], list[Request]]  # takes the directory of the traces
Rate = Callable[[float], float]  # requests per second at a time
Record = TypeVar("Record")


class Failure(Exception):
    """The benchmark cannot continue. The message gives the place and the remedy."""


def read_lines(path: Path, parse: Callable[[str], Record], expected: str, header: int = 0) -> list[Record]:
    records = []
    for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
        try:
            if number > header and line.strip():
                records.append(parse(line))
        except (ValueError, TypeError, KeyError) as error:
            raise Failure(f"{path}:{number}: expected {expected}; correct or remove the line") from error
    return records


def read_trace(folder: Path, names: tuple[str, ...], parse: Callable[[str], Record], expected: str, header: int = 0) -> list[Record]:
    path = next((folder / name for name in names if (folder / name).is_file()), None)
    if not path or not (records := read_lines(path, parse, expected, header)):
        raise Failure(f"{path or folder / names[0]} is missing or empty; docs/benchmarks/dynamo-planner.md#traces says where to get it")
    return records


def parse_mooncake(line: str) -> Request:
    request = json.loads(line)
    numbers = {name: int(request[name]) for name in ("timestamp", "input_length", "output_length")}
    if min(numbers.values()) < 0:
        raise ValueError(line)
    return {**numbers, "hash_ids": [int(block) for block in request["hash_ids"]]}


def parse_azure(line: str) -> Arrival:
    date, isl, osl = line.split(",")
    if int(isl) < 1 or int(osl) < 0:
        raise ValueError(line)
    return datetime.fromisoformat(date[:26] + "+00:00").timestamp(), int(isl), int(osl)


def read_azure(folder: Path) -> list[Arrival]:
    rows = read_trace(folder, AZURE, parse_azure, "TIMESTAMP,ContextTokens,GeneratedTokens", header=1)
    return [(t - rows[0][0], isl, osl) for t, isl, osl in rows]


def uncached(arrivals: list[Arrival]) -> list[Request]:
    """Requests that share no prefix."""
    requests, next_id = [], 0
    for t, isl, osl in sorted(arrivals):
        blocks = list(range(next_id, next_id + math.ceil(isl / BLOCK)))
        requests.append({"timestamp": round(t * 1000), "input_length": isl, "output_length": max(osl, 1), "hash_ids": blocks})
        next_id += len(blocks)
    return requests


def mooncake(seconds: int) -> Workload:
    """The start of Mooncake's conversation trace, unchanged."""
    expected = "a JSON object with timestamp, input_length, output_length and hash_ids"
    return lambda folder: [one for one in read_trace(folder, MOONCAKE, parse_mooncake, expected) if one["timestamp"] < seconds * 1000]


def azure(seconds: int, copies: int) -> Workload:
    """Azure's conversation trace, with each request repeated and moved by up to 10 s."""
    def requests(folder: Path) -> list[Request]:
        rng = random.Random(1)
        arrivals = [(t + rng.uniform(-10, 10), isl, osl) for t, isl, osl in read_azure(folder) for _ in range(copies)]
        return uncached([arrival for arrival in arrivals if 0 <= arrival[0] < seconds])
    return requests


def poisson(seconds: int, rate: Rate) -> Workload:
    """Poisson arrivals with the lengths of Azure's trace."""
    def requests(folder: Path) -> list[Request]:
        rng, lengths = random.Random(1), read_azure(folder)
        peak = max(rate(second) for second in range(seconds))
        arrivals, t = [], rng.expovariate(peak)
        while t < seconds:
            if rng.random() * peak < rate(t):
                arrivals.append((t, *rng.choice(lengths)[1:]))
            t += rng.expovariate(peak)
        return uncached(arrivals)
    return requests


def wave(seconds: int, low: float, high: float) -> Workload:
    return poisson(seconds, lambda t: low + (high - low) * (1 - math.cos(2 * math.pi * t / seconds)) / 2)


def steps(seconds: int, *levels: tuple[float, float]) -> Workload:
    """Each level is a start time and a rate."""
    return poisson(seconds, lambda t: [rate for start, rate in levels if start <= t][-1])
