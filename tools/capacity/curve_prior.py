#!/usr/bin/env python3
"""Derives what is assumed about an engine's pass times before any is measured, and prints src/pure/model/curve_prior.cpp.

The input is the table of benchmarks on real GPUs in NVIDIA's aiconfigurator (silicon_sample.csv, Apache-2.0). A sweep gives the ITL
at several concurrencies. Most set-ups were swept with three request lengths, which separates the costs of prompts and of contexts."""

import argparse
import collections
import csv
import itertools
import math
import statistics
import sys
from pathlib import Path
from typing import NamedTuple

SETUP = ("model_path", "system", "backend", "backend_version", "precision", "tp_size", "moe_ep_size")
SHORT, LONG_PROMPT, LONG_OUTPUT = (1024, 1024), (8192, 1024), (1024, 8192)
SMALLEST_BATCH = 4
DOUBLINGS = 10
FEWEST_SETUPS = 15  # a doubling with fewer continues the trend of those before it
LEAST_COST = 0.005  # of the first doubling; a sweep cannot measure less

Sweep = dict[int, float]


class Normal(NamedTuple):
    mean: float
    deviation: float

    def __str__(self) -> str:
        return f"{{{self.mean:.3f}, {self.deviation:.3f}}}"


class Engine(NamedTuple):
    """The costs are shares of a pass of one request."""

    doublings: dict[int, float]  # what a pass takes longer with 2 << k requests than with 1 << k
    context_cost: float  # of a token, like the next
    prompt_cost: float


def read_setups(path: Path) -> dict[tuple[str, ...], dict[tuple[int, int], Sweep]]:
    setups: dict[tuple[str, ...], dict[tuple[int, int], Sweep]] = collections.defaultdict(lambda: collections.defaultdict(dict))
    with path.open(newline="") as file:
        for row in csv.DictReader(file):
            if row["mode"] == "agg" and row["attention_dp_size"] == "1":
                sweeps = setups[tuple(row[column] for column in SETUP)]
                sweeps[int(row["isl"]), int(row["osl"])][int(row["batch_size"])] = float(row["silicon_tpot_ms"])
    return setups


def tokens_of(lengths: tuple[int, int]) -> tuple[float, float]:
    """The context and prompt tokens that each running request adds to a mean pass."""
    prompt, output = lengths
    return prompt + output / 2, prompt / output


def engine_of(sweeps: dict[tuple[int, int], Sweep]) -> Engine | None:
    short = sweeps[SHORT]
    batches = [batch for batch in short if batch in sweeps[LONG_PROMPT] and batch in sweeps[LONG_OUTPUT]]
    if SMALLEST_BATCH not in short or len(batches) < 3:
        return None
    context, prompt = tokens_of(SHORT)
    # Two equations: more context times its cost, plus more prompt times its cost, is the longer ITL for each request.
    (a, b, e), (c, d, f) = ((tokens_of(lengths)[0] - context, tokens_of(lengths)[1] - prompt,
                             sum(sweeps[lengths][batch] - short[batch] for batch in batches) / sum(batches))
                            for lengths in (LONG_PROMPT, LONG_OUTPUT))
    context_ms, prompt_ms = max(0.0, (e * d - b * f) / (a * d - b * c)), max(0.0, (a * f - e * c) / (a * d - b * c))
    # The token that a request decodes takes as much arithmetic as a prompt token.
    rest = {batch: itl - batch * (context * context_ms + (prompt + 1) * prompt_ms) for batch, itl in short.items()}
    # Smaller batches were not measured, so the first piece is extended.
    slope = (rest.get(2 * SMALLEST_BATCH, math.nan) - rest[SMALLEST_BATCH]) / SMALLEST_BATCH
    if min(rest.values()) <= 0 or not slope * SMALLEST_BATCH < rest[SMALLEST_BATCH]:
        return None
    rest |= {batch: rest[SMALLEST_BATCH] - slope * (SMALLEST_BATCH - batch) for batch in (1, 2)}
    doublings = {k: max((rest[2 << k] - rest[1 << k]) / rest[1], LEAST_COST * 2 ** (k / 2))
                 for k in range(DOUBLINGS) if 1 << k in rest and 2 << k in rest}
    return Engine(doublings, context_ms / rest[1], prompt_ms / rest[1])


def log_normal(values: list[float]) -> Normal:
    """With the same mean and variance. The logarithms of the smallest values are only noise."""
    mean = statistics.fmean(values)
    variance = math.log1p(statistics.variance(values) / mean ** 2)
    return Normal(math.log(mean) - variance / 2, math.sqrt(variance))


def correlation(engines: list[Engine]) -> float:
    """Of two successive doublings that were measured."""
    pairs = [[(math.log(e.doublings[j]), math.log(e.doublings[k])) for e in engines if j in e.doublings and k in e.doublings]
             for j, k in itertools.pairwise(range(SMALLEST_BATCH.bit_length() - 1, DOUBLINGS))]
    return statistics.fmean(statistics.correlation(*zip(*both)) for both in pairs if len(both) >= FEWEST_SETUPS)


def source_of(engines: list[Engine]) -> str:
    doublings: list[Normal] = []
    for k in range(DOUBLINGS):
        values = [engine.doublings[k] for engine in engines if k in engine.doublings]
        if len(values) >= FEWEST_SETUPS:
            mean = statistics.fmean(values)
            doublings.append(Normal(math.log(mean), statistics.stdev(values) / mean))
        else:
            first, last = doublings[0], doublings[-1]
            doublings.append(Normal(last.mean + (last.mean - first.mean) / (k - 1), last.deviation))
    rows = "".join(f"        {row},\n" for row in doublings)
    # No context is free, so a cost of 0 means that the three lengths did not separate it.
    contexts = [engine.context_cost for engine in engines if engine.context_cost > 0]
    return f"""// Written by tools/capacity/curve_prior.py, from {len(engines)} set-ups in the benchmarks of NVIDIA's
// aiconfigurator (https://github.com/ai-dynamo/aiconfigurator, Apache-2.0).
#include "model/curve_prior.hpp"

namespace dynaplan::model {{

const CurvePrior measured_prior{{
    .doubling_cost = {{{{
{rows}    }}}},
    .correlation = {correlation(engines):.3f},
    .context_cost = {log_normal(contexts)},
    .prompt_cost = {log_normal([engine.prompt_cost for engine in engines])},
}};

}}  // namespace dynaplan::model
"""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("table", type=Path, help="the benchmarks, as CSV")
    parser.add_argument("--without", metavar="TEXT", help="leave out the models that have this text in their name")
    options = parser.parse_args()
    try:
        setups = read_setups(options.table)
    except (OSError, KeyError, ValueError) as error:
        parser.error(f"cannot read {options.table} as aiconfigurator's silicon_sample.csv: {error!r}")
    kept = [sweeps for (model, *_), sweeps in sorted(setups.items()) if not options.without or options.without not in model]
    engines = [engine for sweeps in kept if (engine := engine_of(sweeps))]
    if len(engines) < FEWEST_SETUPS:
        parser.error(f"{options.table} has fewer than {FEWEST_SETUPS} set-ups with all three request lengths")
    print(source_of(engines), end="")
    return 0


if __name__ == "__main__":
    sys.exit(main())
