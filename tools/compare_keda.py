#!/usr/bin/env python3
"""Simulates a production day for Dynaplan, a static fleet and KEDA, at two sizes. See docs/benchmarks/keda.md."""

import argparse
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/benchmarks/keda.md"
GENERATED = re.compile(r"(<!-- compare_keda\.py -->).*?(<!-- end -->)", re.S)
RATES = "traces/servegen/language_m-large_aggregate_10min.csv"
DAY_MINUTES = 1440
SCALES = {"Small": 0.05, "Large": 0.35}  # of the trace's requests
SETTING = 0.99  # the default slo_attainment
CONFIG = {"mode": "agg", "ttft": 2000, "itl": 100, "max_gpu_budget": -1}
FLEET = ["--pass-time=30,150,100,0.4", "--startup=120", "--router=least-requests", "--scrape-interval=1", "--fpm-only"]
# By the name of the row, in the order of the table.
COMPARED = {"dynaplan": "Dynaplan", "tuned HPA": "KEDA, tuned", "static fleet": "Static"}
# Without a budget, these get a far higher maximum than their guides have. That decides their cost, so they show no saving.
EXAMPLES = {"KEDA, vLLM guide": "vLLM's example, raised maximum", "KEDA, llm-d guide": "llm-d's example, raised maximum"}


def cost_rows(program: Path, rates: Path, scale: float, minutes: float) -> dict[str, dict[str, Any]]:
    done = subprocess.run([str(program), "simulate", str(rates), f"--scale={scale}", f"--minutes={minutes}", *FLEET, "--seeds=1",
                           "--baselines=costs", "--json", "--config", json.dumps(CONFIG)], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        sys.exit("compare_keda.py: simulate failed. See the messages above.")
    rows: list[dict[str, Any]] = json.loads(done.stdout)["costs"]["rows"]
    for row in rows[1:]:
        print(f"{row['name']}: {row['about']}", file=sys.stderr)
        if row["name"] in EXAMPLES or row["name"] == "tuned HPA" and rows[0]["attainment"] < SETTING:
            row.pop("saving", None)  # The tuned HPA pays for reaching the setting.
    return {row["name"]: row for row in rows}


def cell(row: dict[str, Any]) -> str:
    text = f"{100 * row['attainment']:.1f}%, {row['cost']:.0f}"
    if "saving" not in row:
        return text
    percent = round(100 * row["saving"])
    return text + (f" (**{percent}%**)" if percent < 0 else f" ({percent}%)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--dynaplan", type=Path, default=ROOT / "build/src/app/dynaplan", metavar="PROGRAM", help="default: the one in ./build")
    add("--minutes", type=float, default=DAY_MINUTES, help="default: a day")
    add("--publish", action="store_true", help=f"update {PAGE.relative_to(ROOT)}")
    options = parser.parse_args()
    rates = Path(os.environ.get("DYNAPLAN_DATA") or ROOT.parent / "shared/data") / RATES
    if not options.dynaplan.is_file():
        parser.error(f"{options.dynaplan} is not a program; build it first")
    if not rates.is_file():
        parser.error(f"{rates} is missing; set DYNAPLAN_DATA to the folder of the public data sets")
    if options.publish and options.minutes != DAY_MINUTES:
        parser.error("--publish needs the whole day; omit --minutes")
    fleets = [cost_rows(options.dynaplan.resolve(), rates, scale, options.minutes) for scale in SCALES.values()]
    table = f"| Autoscaler | {' | '.join(SCALES)} |\n|---|{'---|' * len(SCALES)}\n"
    for name, label in (COMPARED | EXAMPLES).items():
        table += f"| {label} | {' | '.join(cell(rows[name]) for rows in fleets)} |\n"
    print(table, end="")
    if options.publish:
        PAGE.write_text(GENERATED.sub(lambda match: f"{match[1]}\n\n{table}\n{match[2]}", PAGE.read_text()))


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
