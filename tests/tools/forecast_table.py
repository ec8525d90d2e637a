#!/usr/bin/env python3
"""The table of docs/benchmarks/forecasts.md: every predictor on the public traces of requests.

    tests/tools/forecast_table.py build/src/app/dynaplan DATA

DATA is the folder of public data (docs/testing.md). Traces that are not there are left out, and named.
"""

import csv
import json
import pathlib
import subprocess
import sys
import tempfile

# Name, file below the folder, windows in seconds: so long that there are 300 forecasts at least.
TRACES = [
    ("ServeGen m-large, 14 days", "servegen/language_m-large_aggregate_10min.csv", 600),
    ("ServeGen m-mid, 14 days", "servegen/language_m-mid_aggregate_10min.csv", 600),
    ("RAGPulse, 5 days", "ragpulse_first5days.jsonl", 600),
    ("BurstGPT, 11 hours", "burstgpt_first500_reconstructed.csv", 60),
    ("Azure conversations, 1 hour", "azure_llm_2023_conv.csv", 5),
    ("Mooncake conversations, 1 hour", "mooncake_conversation_trace.jsonl", 5),
]
AHEAD = 4


def readable(path, scratch):
    """BurstGPT's excerpt has no lengths of answers: as the plain table, where they are 0."""
    if not path.name.startswith("burstgpt"):
        return path
    plain = pathlib.Path(scratch) / "burstgpt.csv"
    with path.open() as rows, plain.open("w") as out:
        print("time,requests,isl,osl", file=out)
        for row in csv.DictReader(rows):
            print(f"{row['t_s']},1,{row['burstgpt_request_tokens']},0", file=out)
    return plain


def backtest(program, trace, interval, horizon):
    words = [program, "forecast", str(trace), "--interval", str(interval), "--horizon", str(horizon), "--json"]
    return json.loads(subprocess.run(words, check=True, capture_output=True, text=True).stdout)


def figure(value, digits):
    rounded = float(f"{value:.{digits}g}")
    return f"{rounded:,.0f}" if rounded >= 10 ** (digits - 1) else f"{rounded:g}"


def losses(result):
    """By predictor: the loss, and by how much it is above that of the best one."""
    found = {row["predictor"]: row["pinball_loss"] for row in result["predictors"]}
    best = min(found.values())
    return {name: f"{figure(loss, 4)} ({100 * (loss / best - 1):+.0f} %)" for name, loss in found.items()}


def print_rows(name, interval, next_window, further):
    first = f"{name}, {interval} s ({next_window['evaluated']})"
    further = losses(further)
    for row in next_window["predictors"]:
        cells = [first, f"`{row['predictor']}`", losses(next_window)[row["predictor"]], further[row["predictor"]],
                 f"{100 * row['mape']:.0f} %", f"{100 * row['covered']:.0f} %", figure(row["over"], 3), figure(row["under"], 3),
                 f"{row['ms_per_forecast']:.2g}"]
        print("|", " | ".join(cells), "|", flush=True)
        first = ""


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    program, folder = sys.argv[1], pathlib.Path(sys.argv[2])
    print(f"| trace, window (forecasts) | predictor | P90 loss | {AHEAD} ahead | MAPE | covered | over | under | ms |")
    print("|---|---|---|---|---|---|---|---|---|")
    with tempfile.TemporaryDirectory() as scratch:
        for name, file, interval in TRACES:
            path = folder / "traces" / file
            if not path.exists():
                print(f"not there: {path}", file=sys.stderr)
                continue
            trace = readable(path, scratch)
            print_rows(name, interval, backtest(program, trace, interval, 1), backtest(program, trace, interval, AHEAD))


if __name__ == "__main__":
    main()
