#!/usr/bin/env python3
"""Simulates a day for several sets of pools, and compares each mix with its pools alone. See docs/benchmarks/pools.md."""

import argparse
import itertools
import json
import math
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/benchmarks/pools.md"
GENERATED = re.compile(r"(<!-- compare_pools\.py -->).*?(<!-- end -->)", re.S)
HOUR, DAY = 3600, 86400
CONFIG = {"mode": "agg", "ttft": 2000, "itl": 100, "max_gpu_budget": -1}
ISL, OSL = 2000, 200
FLEET = ["--pass-time=20,90,60,0.3", "--startup=120", "--scrape-interval=5", "--fpm-only", "--seeds=1", "--baselines=pools", "--json"]
STOCK = {"half-day": "4:00,4\n16:00,99\n", "afternoon": "11:00,2\n13:00,0\n15:00,99\n"}
PICTURED = "three-pools"
COLORS = ["#0072b2", "#009e73", "#d55e00"]


class Pool(NamedTuple):
    name: str
    price: float
    like: str = ""  # the value of --pool
    max_replicas: int | None = None


class Scenario(NamedTuple):
    pools: list[Pool]
    bursts: bool = False
    router: str = "least-requests"


SMALL, LARGE, ON_DEMAND = Pool("small", 2.2, "speed=0.625"), Pool("large", 7), Pool("on-demand", 7)
SCENARIOS = {
    "reserved-first": Scenario([Pool("reserved", 2, max_replicas=6), ON_DEMAND]),
    "stock-out": Scenario([Pool("preferred", 4, "stock=half-day"), Pool("fallback", 7, "speed=0.77")]),
    "spot": Scenario([Pool("spot", 1.3, "losses=7,lost-share=0.75,outage=1800"), ON_DEMAND]),
    "small-is-cheaper": Scenario([LARGE, SMALL]),
    "small-is-dearer": Scenario([LARGE, Pool("small", 4.5, "speed=0.5")]),
    "round-robin": Scenario([LARGE, SMALL._replace(max_replicas=6)], router="round-robin"),
    "quick-pool": Scenario([Pool("usual", 4, "startup=420"), Pool("quick", 8, "startup=10", 5)], bursts=True),
    PICTURED: Scenario([Pool("reserved", 2, max_replicas=4), Pool("spot", 2.5, "stock=afternoon"), ON_DEMAND]),
}


def write_bursts(path: Path) -> None:
    """10 requests/s, and 20 for 10 minutes about every 90."""
    draw = random.Random(1)
    begins = list(itertools.accumulate(draw.uniform(0.5, 2.5) * HOUR for _ in range(48)))
    rows = [f"{t},{1200 if any(b <= t < b + 600 for b in begins) else 600},{ISL},{OSL}\n" for t in range(0, DAY, 60)]
    path.write_text("time,requests,isl,osl\n" + "".join(rows))


def simulate(program: Path, scenario: Scenario, folder: Path, minutes: float) -> dict[str, Any]:
    pools = [{"name": p.name, "price": p.price} | ({"max_replicas": p.max_replicas} if p.max_replicas else {}) for p in scenario.pools]
    load = ["bursts.csv"] if scenario.bursts else ["sine", "--rate=8", "--peak=25", f"--isl={ISL}", f"--osl={OSL}"]
    done = subprocess.run([str(program), "simulate", *load, *FLEET, f"--minutes={minutes}", f"--router={scenario.router}",
                           "--config", json.dumps(CONFIG | {"pools": pools}),
                           *(f"--pool={p.name}={p.like}" for p in scenario.pools if p.like)],
                          cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(f"compare_pools.py: simulate failed: {done.stderr.strip()}")
    summary: dict[str, Any] = json.loads(done.stdout)
    return summary


def table_row(name: str, summary: dict[str, Any]) -> str:
    def cell(row: dict[str, Any]) -> str:
        return f"{100 * row['attainment']:.1f}% at {row['cost_per_hour']:.1f}"

    mix, *alone = summary["rows"]
    pools = summary["pools"]
    saving = "no pool comes close"
    if "saving" in pools:
        percent = round(100 * pools["saving"])
        saving = (f"**{percent}%**" if percent < 0 else f"{percent}%") + f" of {pools['best_alone']}"
    return f"| `{name}` | {cell(mix)} | " + "; ".join(f"{row['pool']} {cell(row)}" for row in alone) + f" | {saving} |\n"


def picture(summary: dict[str, Any]) -> str:
    """Ready replicas as stacked areas."""
    left, top, width, height = 48, 30, 850, 190
    pools, length = summary["pools"]["mix"], summary["length_s"]
    times = sorted({t for pool in pools for t, _ in pool["ready"]})
    counts = [[[n for at, n in pool["ready"] if at <= t][-1] for t in times] for pool in pools]
    stacks: list[list[int]] = [[sum(column) for column in zip(*counts[:i + 1])] for i in range(len(pools))]
    step = math.ceil(max(stacks[-1]) / 5)
    most = step * math.ceil(max(stacks[-1]) / step)

    def text(x: float, y: float, content: object, anchor: str = "middle", more: str = "") -> str:
        return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}"{more}>{content}</text>'

    def y_of(replicas: int) -> float:
        return top + height * (1 - replicas / most)

    parts = ['<svg xmlns="http://www.w3.org/2000/svg" width="920" height="260" viewBox="0 0 920 260" font-family="sans-serif" '
             'font-size="11" fill="#222">', '<title>Ready replicas by pool over a day</title>',
             '<rect width="100%" height="100%" fill="#fff"/>',
             text(left + width / 2, top + height + 31, "Hour"),
             text(-top - height / 2, 17, "Ready replicas", more=' transform="rotate(-90)"')]
    parts += [f'<path d="M{left} {y_of(n):.0f}h{width}" stroke="#ddd"/>' + text(left - 5, y_of(n) + 4, n, "end")
              for n in range(0, most + 1, step)]
    parts += [text(left + width * i / 8, top + height + 15, f"{length / HOUR * i / 8:g}") for i in range(9)]
    for i, (pool, stack) in reversed(list(enumerate(zip(pools, stacks)))):
        steps = "".join(f"H{left + width * t / length:.1f}V{y_of(n):.1f}" for t, n in zip(times, stack))
        parts += [f'<path d="M{left} {top + height}{steps}H{left + width}V{top + height}z" fill="{COLORS[i]}" stroke="#fff"/>',
                  f'<path d="M{left + 190 * i} 9h10v10h-10z" fill="{COLORS[i]}"/>'
                  + text(left + 190 * i + 15, 18, f"{pool['name']}, {pool['price']:g} an hour", "start")]
    return "\n".join([*parts, "</svg>\n"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--dynaplan", type=Path, default=ROOT / "build/src/app/dynaplan", metavar="PROGRAM", help="default: the one in ./build")
    add("--scenarios", nargs="+", choices=SCENARIOS, default=list(SCENARIOS), metavar="NAME", help="run only: " + ", ".join(SCENARIOS))
    add("--minutes", type=float, default=DAY / 60, help="default: a day")
    add("--picture", type=Path, metavar="FILE", help=f"write the picture of {PICTURED}")
    add("--publish", action="store_true", help=f"update {PAGE.relative_to(ROOT)} and its picture")
    options = parser.parse_args()
    if not options.dynaplan.is_file():
        parser.error(f"{options.dynaplan} is not a program; build it first")
    if options.publish and (options.scenarios != list(SCENARIOS) or options.minutes != DAY / 60):
        parser.error("--publish needs the whole benchmark; omit --scenarios and --minutes")
    if options.picture and PICTURED not in options.scenarios:
        parser.error(f"--picture needs the scenario {PICTURED}; add it to --scenarios")
    table = "| Scenario | The mix | Each pool alone | Saving |\n|---|---|---|---|\n"
    print(table, end="")
    summaries = {}
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        write_bursts(folder / "bursts.csv")
        for name, rows in STOCK.items():
            (folder / name).write_text(rows)
        for name in options.scenarios:
            summaries[name] = simulate(options.dynaplan.resolve(), SCENARIOS[name], folder, options.minutes)
            row = table_row(name, summaries[name])
            table += row
            print(row, end="", flush=True)
    if options.picture:
        options.picture.write_text(picture(summaries[PICTURED]))
    if options.publish:
        PAGE.write_text(GENERATED.sub(lambda match: f"{match[1]}\n\n{table}\n{match[2]}", PAGE.read_text()))
        PAGE.with_suffix(".svg").write_text(picture(summaries[PICTURED]))


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
