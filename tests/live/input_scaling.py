#!/usr/bin/env python3
"""Measures how the peak memory and CPU time of `replay` and `simulate` grow with 10 times the input.

Exits with 1 if memory doubles or time grows more than 12-fold. Requires GNU time and 1 GB in TMPDIR.
"""

import argparse
import gzip
import json
import math
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator

START = 1_776_758_400
ENGINES = 8
PASS_MS = 50
CONFIG = '{"config":{"mode":"decode","decode_engine_num_gpu":1,"enable_throughput_scaling":false}}\n'


def fpms(passes: range, engines: range) -> Iterator[tuple[int, str]]:
    for i in passes:
        requests = 4 + i % 29
        kv = requests * (1500 + 37 * (i % 11))
        rest = (f'"counter_id":{i},"wall_time":{0.012 + 1e-6 * kv:.6f},'
                f'"scheduled_requests":{{"num_decode_requests":{requests},"sum_decode_kv_tokens":{kv}}}}}')
        for engine in engines:
            yield PASS_MS * i + engine, f'{{"version":1,"worker_id":"{engine}",{rest}'


def trace_line(ms: int, fpm: str) -> str:
    return ('{"event":{"schema":"dynamo.fpm.trace.v1","source":{"component":"backend"},'
            f'"observed_at_unix_ms":{START * 1000 + ms},"fpm":{fpm}}}}}\n')


def step_line(ms: int, fpm: str) -> str:
    return f'{{"t":{ms / 1000},"event":"fpm","role":"decode","fpm":{fpm}}}\n'


def replay_cases(program: pathlib.Path, folder: pathlib.Path, count: int) -> dict[str, list]:
    passes = range(count // ENGINES)
    with open(folder / "trace.jsonl", "w") as trace, open(folder / "steps.jsonl", "w") as steps:
        steps.write(CONFIG)
        for fpm in fpms(passes, range(ENGINES)):
            trace.write(trace_line(*fpm))
            steps.write(step_line(*fpm))
    for engine in range(ENGINES):
        for first in passes[::2500]:
            text = "".join(trace_line(*fpm) for fpm in fpms(passes[first:first + 2500], range(engine, engine + 1)))
            (folder / f"{engine}.{first:06}.jsonl.gz").write_bytes(gzip.compress(text.encode(), 1))
    subprocess.run([program, "replay", "steps.jsonl", "--journal", "run.journal"], cwd=folder, check=True, capture_output=True)
    return {f"replay, {name}": ["replay", folder / path] for name, path in (
        ("one trace", "trace.jsonl"), ("rotated gzip traces", "*.gz"), ("journal", "run.journal"), ("step file", "steps.jsonl"))}


def simulate_cases(folder: pathlib.Path, count: int) -> dict[str, list]:
    for name, requests in (("long.csv", count), ("short.csv", count // 10)):
        with open(folder / name, "w") as log:
            log.write("time,isl,osl\n")
            log.writelines(f"{START + i / 3 + 60 * math.sin(i / 600):.3f},{500 + i * 37 % 2000},{50 + i * 13 % 100}\n"
                           for i in range(requests))
    simulate = ["simulate", "--seeds", "1", "--no-baselines"]
    return {"simulate, first hour of a log": [*simulate, folder / "long.csv", "--minutes", "60"],
            "simulate, whole log": [*simulate, folder / "short.csv", "--minutes", str(count // 1800 + 1)]}


def measure(command: list) -> tuple[float, float, dict]:
    """Returns the peak RSS in MiB, the CPU seconds and the result. A direct child would inherit the peak RSS of Python."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    done = subprocess.run(["time", "-f", "%M", *command, "--json"], capture_output=True, text=True, timeout=600)
    if done.returncode != 0:
        raise RuntimeError(f"{command}: {done.stderr}")
    seconds = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
    return int(done.stderr.split()[-1]) / 1024, seconds, json.loads(done.stdout)


def time_worker_ids(program: pathlib.Path, folder: pathlib.Path, count: int, runs: int) -> None:
    """Replays FPMs that each come from a new worker."""
    path = folder / "workers.jsonl"
    path.write_text("".join(trace_line(*fpm) for fpm in fpms(range(1), range(count))))
    rss, cpu, results = zip(*(measure([program, "replay", path]) for _ in range(runs)))
    print(f"replay, {count:,} worker IDs: {statistics.median(rss):.0f} MiB, {statistics.median(cpu):.1f} s, "
          f"{results[0]['summary']['fpm']['taken']:,} taken\n")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("--size", type=int, default=100_000, help="FPMs or requests in the smaller input; the whole log has a tenth")
    parser.add_argument("--runs", type=int, default=3, help="runs per median")
    parser.add_argument("--only", choices=("replay", "simulate"))
    options = parser.parse_args()
    program = options.program.resolve()
    counts = (options.size, 10 * options.size)
    missed = False
    with tempfile.TemporaryDirectory() as scratch:
        if options.only != "simulate":
            time_worker_ids(program, pathlib.Path(scratch), options.size, options.runs)
        cases = {}
        for count in counts:
            folder = pathlib.Path(scratch, str(count))
            folder.mkdir()
            cases[count] = replay_cases(program, folder, count) if options.only != "simulate" else {}
            cases[count] |= simulate_cases(folder, count) if options.only != "replay" else {}
        print("| Input | Peak RSS (MiB) | Ratio | CPU time (s) | Ratio |\n|---|---|---|---|---|")
        for name in cases[options.size]:
            runs = {count: [] for count in counts}
            for count in counts * options.runs:
                *figures, result = measure([program, *cases[count][name]])
                if name.startswith("replay") and result["summary"]["fpm"]["taken"] != count - count % ENGINES:
                    raise RuntimeError(f"{name}: FPMs were skipped: {result['summary']}")
                runs[count].append(figures)
            (rss, cpu), (rss10, cpu10) = (map(statistics.median, zip(*runs[count])) for count in counts)
            print(f"| {name} | {rss:.0f} to {rss10:.0f} | {rss10 / rss:.2f} | {cpu:.2f} to {cpu10:.2f} | {cpu10 / cpu:.1f} |", flush=True)
            missed |= rss10 >= 2 * rss or cpu10 > 12 * cpu
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
