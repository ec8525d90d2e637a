#!/usr/bin/env python3
"""Compares the CPU time and peak memory that two programs need to simulate a week at 20 requests/s.
Each runs a short span and a longer one, and a line through the two gives the week. Build both with the same options.
With one program, it prints what it measures for the two spans."""
import argparse
import json
import os
import subprocess
import sys
from pathlib import Path

WEEK_HOURS = 168


def measure(command: list[str], hours: float) -> tuple[float, float, str]:
    """CPU seconds, peak MB, and the result."""
    with subprocess.Popen([command[0], "simulate", "constant", "--rate=20", f"--minutes={60 * hours}", "--seeds=1", "--no-baselines",
                           "--json", *command[1:]], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"simulate_week.py: {command[0]} failed. See the messages above.")
    row = json.loads(output)["rows"][0]
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1000, f"{100 * row['attainment']:.2f}%, {row['gpu_hours']:.1f} GPU-hours"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("before", type=Path, help="the baseline's program")
    parser.add_argument("after", type=Path, nargs="?")
    parser.add_argument("--hours", type=int, default=12, choices=range(4, WEEK_HOURS + 1), metavar="N",
                        help=f"of the longer span (default: 12); {WEEK_HOURS} measures the whole week")
    options = parser.parse_args()
    for program in (options.before, options.after):
        if program and not program.is_file():
            parser.error(f"{program} is not a program; build it first")
    if not options.after:
        print("| Hours | Result | CPU | Memory |\n|---|---|---|---|")
        for hours in (options.hours / 14, options.hours):
            seconds, mb, result = measure([str(options.before.resolve())], hours)
            print(f"| {hours:g} | {result} | {seconds:.0f} s | {mb:.0f} MB |", flush=True)
        return
    before, after = str(options.before.resolve()), str(options.after.resolve())
    short = options.hours / 4
    weeks = []
    print(f"| Program | {options.hours} hours | A week, CPU | Memory |\n|---|---|---|---|")
    for name, command in {"before": [before], "after": [after], "after, `--scrape-interval 5`": [after, "--scrape-interval=5"]}.items():
        first, second = measure(command, short), measure(command, options.hours)
        seconds, mb = (a + (b - a) * (WEEK_HOURS - short) / (options.hours - short) for a, b in zip(first[:2], second[:2]))
        weeks.append((seconds, mb))
        print(f"| {name} | {second[2]} | {seconds:.0f} s ({seconds / weeks[0][0]:.2f}) | {mb:.0f} MB ({mb / weeks[0][1]:.2f}) |")


if __name__ == "__main__":
    main()
