#!/usr/bin/env -S python3 -B
"""Compares the CPU time of a load tick of 1,000 engines in the working tree with that in a commit, or with and without 100 pools.
Builds only the planner's libraries, at -O2, in build-tick directories. In each round, the two programs take turns on one core."""
import argparse
import contextlib
import os
import shlex
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = "build-tick"
# In link order.
LIBRARIES = [f"src/pure/{name}.a" for name in
             ("plan/libplan", "backtest/libbacktest", "profile/libprofile", "forecast/libforecast",
              "model/libmodel", "model/libpass_fit", "core/libcore")]
# Both programs take these from the working tree, so they time the same work.
SOURCES = ("fleet", "fleet_run", "measure", "samples")
TICKS_PER_TURN = 10  # about 20 ms with the reports; the speed of a shared machine changes within seconds
TURNS = 120  # as many ticks as the benchmark's row has


def export(commit: str) -> Path:
    found = subprocess.run(["git", "rev-parse", "--quiet", "--verify", "--short", f"{commit}^{{commit}}"],
                           cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if found.returncode != 0:
        sys.exit(f"tick_ratio.py: '{commit}' is not a commit. Choose one from `git log`.")
    name = found.stdout.strip()
    tree = ROOT / f"{BUILD}-{name}"
    if not (tree / BUILD / "build.ninja").exists():
        tree.mkdir(exist_ok=True)
        subprocess.run(["tar", "-x", "-C", tree], input=subprocess.check_output(["git", "archive", name], cwd=ROOT), check=True)
    return tree


def build(tree: Path, program: str = "tick_bench") -> Path:
    directory = tree / BUILD
    subprocess.run([tree / "tools/setup", "--for", "build", "--configure", BUILD, "-Doptimization=2", "-Dtests=false"], check=True)
    libraries = [name for name in LIBRARIES if (tree / name).parent.exists()]  # an older commit has fewer
    subprocess.run(["ninja", "--quiet", *libraries], cwd=directory, check=True)
    compiler = shlex.split(os.environ.get("CXX", "ccache c++" if shutil.which("ccache") else "c++"))
    for name in (*SOURCES, program):
        subprocess.run([*compiler, "-std=c++20", "-O2", "-ffp-contract=off", "-I../src/pure", f"-I{ROOT / 'tests'}",
                        "-c", str(ROOT / f"tests/bench/{name}.cpp")], cwd=directory, check=True)
    subprocess.run([*compiler, *(f"{name}.o" for name in (*SOURCES, program)), *libraries, "-lqhull_r", "-lz", "-o", program],
                   cwd=directory, check=True)
    return directory / program


def run_round(programs: list[Path]) -> list[float]:
    """Each program's mean microseconds per tick."""
    micros = [0.0] * len(programs)
    with contextlib.ExitStack() as stack:
        running = [stack.enter_context(subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
                   for program in programs]
        for _ in range(TURNS):
            for index, process in enumerate(running):
                assert process.stdin and process.stdout
                print(TICKS_PER_TURN, file=process.stdin, flush=True)
                if not (answer := process.stdout.readline()):
                    sys.exit(f"tick_ratio.py: {programs[index]} failed. See the messages above.")
                micros[index] += 1e6 * float(answer) / TURNS
    return micros


def summary(values: list[float], digits: int) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f} to {max(values):.{digits}f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    baseline = parser.add_mutually_exclusive_group(required=True)
    baseline.add_argument("commit", nargs="?", help="the baseline")
    baseline.add_argument("--pools", action="store_true", help="compare 100 pools with none, in the working tree")
    parser.add_argument("--rounds", type=int, default=5, choices=range(1, 101), metavar="N", help="default: 5")
    options = parser.parse_args()
    try:
        programs = [build(ROOT), build(ROOT, "pool_tick_bench")] if options.pools else [build(export(options.commit)), build(ROOT)]
    except subprocess.CalledProcessError as error:
        sys.exit(f"tick_ratio.py: {error.cmd[0]} failed. See the messages above.")
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    rounds = [run_round(programs) for _ in range(options.rounds)]
    print(f"Median and range of {options.rounds} rounds")
    names = ("No pools", "100 pools") if options.pools else (options.commit, "Working tree")
    print(f"{names[0]}, µs: {summary([before for before, _ in rounds], 0)}")
    print(f"{names[1]}, µs: {summary([after for _, after in rounds], 0)}")
    print(f"Ratio: {summary([after / before for before, after in rounds], 2)}")


if __name__ == "__main__":
    main()
