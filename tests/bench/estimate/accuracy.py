#!/usr/bin/env python3
"""Compares `dynaplan estimate` with closed loops on the same requests.

Each workload runs under a fixed fleet and under two settings of KEDA.
A real Prometheus gets the series of the engines, and estimate reads them.
Then the planner scales the same requests. It needs the public data sets (DYNAPLAN_DATA), and about 20 CPU-minutes."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any, NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/program"))

from cells import DAY_S, DEVELOPED, FLEETS, HELD_OUT, Workload, fleet_flags, requests_of  # noqa: E402
from live_programs import Program  # noqa: E402

HALVES = {"developed": DEVELOPED, "held-out": HELD_OUT}
BLOCK_H = 486  # each history has a block of this length for itself
SAMPLE = {"chat": "fixed", "code": "keda", "summ": "keda"}  # the guide shows these, so they share a block


class Run(NamedTuple):
    gpu_hours: float
    attainment: float


class Cell(NamedTuple):
    workload: Workload
    fleet: str
    today: Run
    estimate: dict[str, Any]
    closed: Run

    def error(self) -> float:
        return float((self.estimate["advised_gpu_hours"] or 0) / self.closed.gpu_hours - 1)

    def saving(self) -> float:
        return 1 - self.closed.gpu_hours / self.today.gpu_hours

    def stated(self) -> tuple[float, float]:
        likely = self.estimate["saved_gpu_hours_ratio"] or 0
        return self.estimate.get("saved_gpu_hours_ratio_min", likely) or 0, self.estimate.get("saved_gpu_hours_ratio_max", likely) or 0


class Benchmark:
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path) -> None:
        self.options, self.folder = options, folder

    @staticmethod
    def start_of(w: Workload, fleet: str) -> int:
        block = 0 if SAMPLE.get(w.name) == fleet else 1 + len(FLEETS) * [*DEVELOPED, *HELD_OUT].index(w) + FLEETS.index(fleet)
        return (980 + block) * BLOCK_H * 3600 + DAY_S

    def simulate(self, name: str, w: Workload, flags: list[str], out: Any = None) -> Run:
        kept = self.folder / name
        if not kept.exists():
            done = subprocess.run([self.options.fleet, *flags], input=requests_of(w, self.options.data), text=True, stdout=out,
                                  stderr=subprocess.PIPE, check=True)
            kept.write_text(done.stderr)
        return Run(*map(float, kept.read_text().split()))

    def history(self, w: Workload, fleet: str, out: Any = None) -> Run:
        flags = [*fleet_flags(w, fleet), f"--start={self.start_of(w, fleet)}", f"--ttft={w.ttft_ms}", f"--itl={w.itl_ms}"]
        return self.simulate(f"{w.name}-{fleet}", w, flags, out)

    def write_block(self, histories: list[tuple[Workload, str]]) -> None:
        if all((self.folder / f"{w.name}-{fleet}").exists() for w, fleet in histories):
            return
        with tempfile.TemporaryDirectory(dir=self.folder) as work:
            with open(f"{work}/samples", "wb", buffering=0) as samples:
                for w, fleet in histories:
                    self.history(w, fleet, samples)
                samples.write(b"# EOF\n")
            subprocess.run(["promtool", "tsdb", "create-blocks-from", "openmetrics", "-q", f"--max-block-duration={BLOCK_H}h",
                            f"{work}/samples", f"{work}/data"], check=True)
            shutil.copytree(f"{work}/data", self.folder / "data", dirs_exist_ok=True)

    @contextlib.contextmanager
    def prometheus(self) -> Iterator[str]:
        (self.folder / "empty.yml").write_text("{}")
        server = Program("prometheus", f"--config.file={self.folder}/empty.yml", f"--storage.tsdb.path={self.folder}/data",
                         "--storage.tsdb.retention.time=50y", "--storage.tsdb.max-block-duration=2h", "--web.listen-address=127.0.0.1:0")
        try:
            url = "http://" + server.err.wait_for(r"address=(127\.0\.0\.1:[1-9]\d*)")
            server.err.wait_for("Server is ready")
            yield url
        finally:
            server.close()

    def estimate(self, url: str, w: Workload, fleet: str, *flags: str) -> str:
        start = self.start_of(w, fleet)
        period = f"{start}/{start + w.days * DAY_S}"
        return subprocess.check_output([self.options.dynaplan, "estimate", url, "--period", period, *flags], text=True)

    def closed_loop(self, w: Workload, ttft_ms: float, itl_ms: float) -> Run:
        flags = [*fleet_flags(w, "fixed"), "--planner", f"--ttft={ttft_ms}", f"--itl={itl_ms}"]
        return self.simulate(f"{w.name}-{ttft_ms:g}-{itl_ms:g}", w, flags)

    def cells(self, url: str, w: Workload) -> list[Cell]:
        targets = [f"--ttft={w.ttft_ms}", f"--itl={w.itl_ms}"] if w.stated else []
        cells = []
        for fleet in FLEETS:
            row = json.loads(self.estimate(url, w, fleet, "--json", f"--selector=model_name={w.name}", *targets))["models"][0]
            cells.append(Cell(w, fleet, self.history(w, fleet), row, self.closed_loop(w, row["ttft_ms"], row["itl_ms"])))
        return cells

    def print_sample(self, url: str) -> None:
        """With the targets that estimate chooses."""
        workloads = {w.name: w for w in DEVELOPED}
        first = workloads["chat"], SAMPLE["chat"]
        print(self.estimate(url, *first))
        print("| Model | Today | Estimate | Closed loop |\n|---|---|---|---|")
        for row in json.loads(self.estimate(url, *first, "--json"))["models"]:
            closed = self.closed_loop(workloads[row["model"]], row["ttft_ms"], row["itl_ms"])
            print(f"| {row['model']} | {row['gpu_hours']:.0f} | {row['advised_gpu_hours']:.0f} at {row['advised_attainment']:.1%} "
                  f"| {closed.gpu_hours:.0f} at {closed.attainment:.1%} |")


def print_cells(cells: list[Cell], marks: bool) -> None:
    print("| Workload | Fleet | TTFT/ITL | Closed loop | Error | Attainment | Stated saving | True saving | Confidence |\n"
          + "|---" * 9 + "|")
    for c in cells:
        w, row = c.workload, c.estimate
        print(f"| {w.tenant}, {w.profile}{', two roles' if w.two_roles else ''} | {c.fleet} "
              f"| {row['ttft_ms']:g}/{row['itl_ms']:g}{'' if w.stated else '*'} | {c.closed.gpu_hours:.0f} at {c.closed.attainment:.1%} "
              f"| {c.error():+.0%} | {row['advised_attainment'] or 0:.1%} | {c.stated()[0]:.0%} to {c.stated()[1]:.0%} | {c.saving():.0%} "
              f"| {row['confidence']} |" + (f" {w.name}, today {c.today.attainment:.1%}: {' '.join(row['marks'])}" if marks else ""))
    errors = [c.error() for c in cells]
    print(f"\nErrors of the cost: {min(errors):+.0%} to {max(errors):+.0%}; "
          f"within 10% in {sum(abs(e) <= 0.1 for e in errors)} of {len(cells)}")
    print(f"A loss is stated where the closed loop saves 5% or more: {sum(c.stated()[1] < 0 and c.saving() >= 0.05 for c in cells)}")
    today = [c.estimate["gpu_hours"] / c.today.gpu_hours - 1 for c in cells]
    print(f"Errors of today's cost: {min(today):+.1%} to {max(today):+.1%}\n", flush=True)


def print_groups(heading: str, groups: dict[str, list[Cell]]) -> None:
    print(f"| {heading} | Range has the true saving | Median width | Range begins with a loss | Error of the cost: median, worst "
          "| Error of the saving: median, worst |\n" + "|---" * 6 + "|")
    for name, cells in groups.items():
        if not cells:
            continue
        errors = [abs(c.error()) for c in cells]
        points = [100 * abs(c.error()) * (1 - c.saving()) for c in cells]
        print(f"| {name} | {sum(c.stated()[0] <= c.saving() <= c.stated()[1] for c in cells)} of {len(cells)} "
              f"| {100 * statistics.median(c.stated()[1] - c.stated()[0] for c in cells):.0f} | {sum(c.stated()[0] < 0 for c in cells)} "
              f"| {statistics.median(errors):.1%}, {max(errors):.0%} | {statistics.median(points):.1f}, {max(points):.0f} |")
    print()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dynaplan", type=pathlib.Path, help="the program to measure")
    parser.add_argument("fleet", type=pathlib.Path, help="build/tests/estimate_fleet")
    parser.add_argument("--half", choices=HALVES, help="run only this half")
    parser.add_argument("--keep", type=pathlib.Path, metavar="DIR", help="keep the simulated fleets here, and use those that are there")
    parser.add_argument("--marks", action="store_true", help="print the marks of each estimate")
    parser.add_argument("--sample", action="store_true", help="also print the sample of the guide")
    parser.add_argument("--data", type=pathlib.Path, default=os.environ.get("DYNAPLAN_DATA") or ROOT.parent / "shared/data")
    options = parser.parse_args()
    halves = {name: half for name, half in HALVES.items() if options.half in (None, name)}
    with tempfile.TemporaryDirectory() as temporary, concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        benchmark = Benchmark(options, options.keep or pathlib.Path(temporary))
        benchmark.folder.mkdir(exist_ok=True)
        blocks: dict[int, list[tuple[Workload, str]]] = {}
        for w in (w for half in halves.values() for w in half):
            for fleet in FLEETS:
                blocks.setdefault(benchmark.start_of(w, fleet), []).append((w, fleet))
        list(pool.map(benchmark.write_block, blocks.values()))
        with benchmark.prometheus() as url:
            judged: list[Cell] = []
            for name, half in halves.items():
                print(f"{name}:\n")
                own = [cell for cells in pool.map(lambda w: benchmark.cells(url, w), half) for cell in cells]
                print_cells(own, options.marks)
                judged += own
            print_groups("Fleet", {fleet: [c for c in judged if c.fleet == fleet] for fleet in FLEETS})
            print_groups("Confidence", {level: [c for c in judged if c.estimate["confidence"] == level]
                                        for level in ("high", "medium", "low")})
            if options.sample:
                benchmark.print_sample(url)


if __name__ == "__main__":
    main()
