#!/usr/bin/env python3
"""The load of the week in tools/demo, and the text that the demo makes of the programs' output.

usage: demo_text.py load              prints a request trace of one week
       demo_text.py fleet <LOG        follows the output of live_fleet
       demo_text.py replay <JSON      reads the output of `dynaplan replay --json`
       demo_text.py week <JSON        reads the output of `dynaplan simulate --json`
       demo_text.py nodes <TABLE      reads the output of node_table
"""

import json
import math
import re
import sys
from typing import Any

HOUR_S = 3600
DAY_S = 24 * HOUR_S
ROW_S = 600
NIGHT_RPS = 0.75
PEAK_RPS_BY_DAY = (4.5, 4.5, 4.5, 4.5, 4.5, 2.25, 2.25)
# The JSON keys call the only role of a model "decode".
ROLE = "decode"


def say(text: str = "") -> None:
    print(f"   {text}".rstrip(), flush=True)


def table(*rows: tuple[str, ...]) -> None:
    widths = [max(map(len, column)) for column in zip(*rows)]
    for row in rows:
        say("   ".join(cell.ljust(width) for cell, width in zip(row, widths)))


def load() -> None:
    print("time,rate")
    for day, peak in enumerate(PEAK_RPS_BY_DAY):
        for second in range(0, DAY_S, ROW_S):
            daylight = math.sin(math.pi * second / DAY_S) ** 2
            print(f"{day * DAY_S + second},{NIGHT_RPS + (peak - NIGHT_RPS) * daylight:.3f}")


def fleet() -> None:
    counts = []
    for line in sys.stdin:
        if change := re.match(r"fleet: at +([\d.]+) s (\d+) ", line):
            counts.append(int(change[2]))
            say(f"{float(change[1]):2.0f} s   {counts[-1]} {'replica is' if counts[-1] == 1 else 'replicas are'} ready")
        elif end := re.match(r"fleet: (\d+) requests.* TTFT p95 ([\d.]+) ms, ITL p95 ([\d.]+) ms", line):
            say(f"{end[1]} requests arrived. The 95th percentile of the TTFT was {end[2]} ms, and that of the ITL {end[3]} ms.")
    if len(set(counts)) < 2:
        sys.exit(1)


def replay() -> None:
    run = json.load(sys.stdin)
    if run["differences"] or not run["decisions"] or not run["summary"]["effects_verified"]:
        sys.exit(1)
    rows: list[tuple[str, ...]] = [("TIME", "REQUESTS/S", "ONE REPLICA CAN SERVE", "REPLICAS")]
    for decision in run["decisions"]:
        why = decision["why"][ROLE]
        rates = [f"{why[key]:.1f}" if key in why else "-" for key in ("demand_rps", "engine_rps")]
        rows.append((f"{decision['t'] - run['summary']['first_t']:2.0f} s", *rates, f"{why['ready']} -> {decision[ROLE]}"))
    table(*rows)
    say()
    say("Dynaplan learns what a replica can serve. It keeps headroom for bursts, so it adds a replica before the others are full.")


def attainment(row: dict[str, Any]) -> str:
    return f"{100 * row['attainment']:.2f}%"


def week() -> None:
    run = json.load(sys.stdin)
    rows = {row["name"]: row for row in run["costs"]["rows"]}
    own, fixed, tuned = rows["dynaplan"], rows["fixed fleet"], rows["tuned HPA"]

    def alternative(label: str, row: dict[str, Any]) -> tuple[str, ...]:
        hours = round(row["gpu_hours"])
        saved = hours - round(own["gpu_hours"])
        return label, str(hours), attainment(row), f"{saved} ({saved / hours:.0%})"

    say(f"{own['requests']:,} requests arrive in {run['length_s'] / HOUR_S:.0f} hours. "
        f"A replica has one GPU and starts in {run['startup_s']:.0f} seconds.")
    say(f"Dynaplan is set to keep 99% of the requests within a TTFT of {run['target_ttft_ms']:.0f} ms "
        f"and an ITL of {run['target_itl_ms']:.0f} ms.")
    say()
    table(("SCALED BY", "GPU-HOURS", "WITHIN THE TARGETS", "DYNAPLAN SAVES"),
          ("Dynaplan", str(round(own["gpu_hours"])), attainment(own), ""),
          alternative(f"A fixed fleet of {fixed['max_replicas'][ROLE]}, the smallest that reaches 99%", fixed),
          alternative("An HPA at 70% of a replica's capacity", rows["HPA at 70 %"]))
    say()
    say(f"As a yardstick, an HPA that is tuned in hindsight on this week uses {round(tuned['gpu_hours'])} GPU-hours, "
        f"with {attainment(tuned)} within the targets.")


def nodes() -> None:
    lines = ([cell.strip() for cell in line.strip("|\n").split("|")] for line in sys.stdin)
    head = next(lines)
    rows = {cells[0]: dict(zip(head, cells)) for cells in lines}
    hpa, own, whole = (f"{rows[name]['Paid GPU-hours']} GPU-hours, with {rows[name]['Median attainment']}%"
                       for name in ("hpa", "default", "whole-nodes"))
    say(f"Under HPAs, the nodes' bill is {hpa} of the median model's requests within the targets.")
    say(f"Under Dynaplan, it is {own}. If it may also keep spare replicas, it is {whole}.")


def main() -> None:
    steps = {step.__name__: step for step in (load, fleet, replay, week, nodes)}
    if len(sys.argv) != 2 or sys.argv[1] not in steps:
        sys.exit(__doc__)
    steps[sys.argv[1]]()


if __name__ == "__main__":
    main()
