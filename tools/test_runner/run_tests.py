"""Chooses, builds and runs the tests. tools/test starts it, and describes the options."""

import argparse
import os
import re
import resource
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, NoReturn

import long_parts
import summarise_tests
from configured_tests import QUICK_SUITES, SLOW_CHECKS, Test, read_tests

ROOT = Path(__file__).resolve().parents[2]
LOW_PRIORITY = Path(__file__).resolve().with_name("low_priority")
CORES = len(os.sched_getaffinity(0))


class Build(NamedTuple):
    folder: str
    options: tuple[str, ...]  # for Meson; none selects those of tools/setup
    time_factor: int  # of each test's timeout
    waiting_at_once: int
    launcher: tuple[str, ...] = ()


def sanitizer_options(names: str) -> tuple[str, ...]:
    # With two sanitizers, -O1 takes six times as long to compile as -O0, which costs what a plain -O1 build does.
    return "-Doptimization=0", "-Dcpp_args=-g1", f"-Db_sanitize={names}", "-Db_lundef=false"


PLAIN = Build("build", (), 4, CORES + 6)
ADDRESS = Build("build-sanitize", sanitizer_options("address,undefined"), 12, CORES + 1)
# Its shadow memory does not fit every random layout of the address space.
THREAD = Build("build-sanitize-thread", sanitizer_options("thread"), 12, CORES + 1, ("setarch", "-R"))


class StepFailed(Exception):
    pass


def refuse(problem: str) -> NoReturn:
    print(f"tools/test: {problem}. See tools/test --help.", file=sys.stderr)
    sys.exit(2)


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        refuse(message)


def parse(words: list[str]) -> argparse.Namespace:
    parser = Parser(add_help=False, allow_abbrev=False)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--quick", dest="suites", action="store_const", const=list(QUICK_SUITES), default=[])
    choice.add_argument("--suite", dest="suites", action="append")
    choice.add_argument("--ci", action="store_true")
    parser.add_argument("--sanitize", nargs="?", const="short", choices=["short", "all"])
    parser.add_argument("--long", action="append", nargs="?", default=[])
    parser.add_argument("--since")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args(words)
    options.parts = [part for part in options.long if part]
    if options.since is not None and (not options.long or options.parts):
        refuse("--since chooses the parts of --long, so give --long without a part")
    if (options.parts or options.since is not None) and (options.suites or options.ci):
        refuse("give either --suite or a part of --long, and likewise with --quick and --ci")
    if options.sanitize and (options.ci or not {"lint", *SLOW_CHECKS}.isdisjoint(options.suites)):
        refuse("the linters and the scoreboard run without sanitizers, so leave out --sanitize")
    try:
        options.changed = None if options.since is None else long_parts.changed_since(options.since, ROOT)
    except subprocess.CalledProcessError as error:
        refuse(f"--since needs a commit of this repository ({error.stderr.strip().splitlines()[0]})")
    return options


def choose(tests: list[Test], options: argparse.Namespace) -> list[Test]:
    suites = {suite for test in tests for suite in test.suites}
    known_parts = long_parts.parts_among(suites)
    known_suites = {suite for suite in suites if not suite.startswith("long")}
    for kind, names, known in ("part", options.parts, known_parts), ("suite", options.suites, known_suites):
        if unknown := [name for name in names if name not in known]:
            refuse(f"unknown {kind} '{unknown[0]}'; the {kind}s are {', '.join(sorted(known))}")
    parts = set(options.parts)
    if options.changed is not None:
        parts = long_parts.parts_covering(options.changed, known_parts)
        print(f"The parts for the changes since {options.since}: {', '.join(sorted(parts)) or 'none'}", flush=True)
        if not parts:
            sys.exit(0)
    if parts:
        return [test for test in tests if parts & long_parts.parts_among(test.suites)]
    tests = [test for test in tests if options.long or "long" not in test.suites]
    if options.suites:
        return [test for test in tests if not test.suites.isdisjoint(options.suites)]
    left_out = set() if options.ci else {"lint", *SLOW_CHECKS} if options.sanitize else SLOW_CHECKS
    is_short = options.sanitize == "short" and not options.long
    return [test for test in tests if test.suites.isdisjoint(left_out) and (not is_short or test.is_in_short_sanitize())]


def choose_threaded(tests: list[Test]) -> list[Test]:
    layers = {path.name for path in (ROOT / "src/edge").iterdir() if path.is_dir()}
    return [test for test in tests if test.needs_thread_sanitizer(layers)]


def configure(build: Build) -> list[Test]:
    setup = ["tools/setup", *(["--configure", build.folder, *build.options] if build.options else [])]
    # Ninja brings the list of tests up to date.
    for command in setup, ["ninja", "-C", build.folder, "--quiet", "build.ninja"]:
        if subprocess.run(command, check=False).returncode:
            raise StepFailed(f"the set-up of {build.folder} failed")
    return read_tests(Path(build.folder))


def compile_targets(build: Build, targets: list[str]) -> None:
    """Shows one moving line on a terminal. In a pipe, it prints a line for every 50 steps, and all that the steps print."""
    piped = not sys.stdout.isatty()
    with subprocess.Popen(["ninja", "-C", build.folder, "-j", str(CORES), *targets], stdout=subprocess.PIPE if piped else None,
                          text=True, errors="replace", env={**os.environ, "NINJA_STATUS": "[%f/%t in %es] "}) as ninja:
        for line in ninja.stdout or []:
            if not (step := re.match(r"\[(\d+)/\d+ in ", line)) or int(step[1]) % 50 == 0:
                print(line, end="", flush=True)
    if ninja.returncode:
        raise StepFailed(f"the build in {build.folder} failed")


def run(build: Build, tests: list[Test]) -> list[Path]:
    """Runs the tests that compute beside those that wait, and then those that must be alone. Returns Meson's logs."""
    folder = Path(build.folder, "meson-logs")
    for old in folder.glob("testlog*"):
        old.unlink()
    logs = []

    def start(group: str, members: list[Test], at_once: int, wrapper: Path | None = None) -> subprocess.Popen[bytes] | None:
        if not members:  # Meson would run all.
            return None
        logs.append(folder / f"testlog-{group}{f'-{wrapper.name}' if wrapper else ''}.json")
        return subprocess.Popen([*build.launcher, "meson", "test", "-C", build.folder, "--no-rebuild", "--print-errorlogs",
                                 f"--logbase=testlog-{group}", f"--num-processes={min(at_once, len(members))}",
                                 f"--timeout-multiplier={build.time_factor * (2 if wrapper else 1)}",
                                 *([f"--wrapper={shlex.quote(str(wrapper))}"] if wrapper else []),
                                 *(test.name for test in members)])

    together = [test for test in tests if not test.runs_alone]
    waiting = [test for test in together if not test.computes()]
    # The long tests start whole clusters.
    at_once = min(build.waiting_at_once, CORES + 2) if any("long" in test.suites for test in waiting) else build.waiting_at_once
    wait_for(start("waiting", waiting, at_once),
             start("computing", [test for test in together if test.computes()], CORES, LOW_PRIORITY if waiting else None))
    wait_for(start("alone", [test for test in tests if test.runs_alone], 1))
    return logs


def wait_for(*processes: subprocess.Popen[bytes] | None) -> None:
    """After Ctrl-C, it still waits: Meson has got the signal too, and must end its tests, which have not."""
    started = [process for process in processes if process]
    try:
        for process in started:
            process.wait()
    except KeyboardInterrupt:
        for process in started:
            process.wait()
        raise


def print_cpu_time(stage: str) -> None:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"{(usage.ru_utime + usage.ru_stime) / 60:.1f} CPU-minutes until the end of {stage}", flush=True)


def main(words: list[str]) -> int:
    options = parse(words)
    # A sanitizer's finding must end the test, not scroll by.
    os.environ.setdefault("UBSAN_OPTIONS", "halt_on_error=1:print_stacktrace=1")
    os.environ.setdefault("LSAN_OPTIONS", f"suppressions='{ROOT}/tests/support/lsan.supp'")
    os.environ.setdefault("TSAN_OPTIONS", f"suppressions='{ROOT}/tests/support/tsan.supp'")
    if options.long:
        os.environ["DYNAPLAN_LONG"] = "1"
    is_partial = bool(options.suites or options.parts or options.since)
    # A whole run also shows that the programs which no test starts still compile.
    other_targets = ["all", "benchmarks"] if options.long or options.ci else [] if is_partial or options.sanitize else ["all"]
    steps: list[tuple[Build, Callable[[list[Test]], list[Test]], list[str]]]
    steps = [(ADDRESS if options.sanitize else PLAIN, lambda tests: choose(tests, options), other_targets)]
    if options.sanitize and not is_partial:
        steps.append((THREAD, choose_threaded, []))
    results: list[str] = []
    try:
        for build, choice, more_targets in steps:
            if not (tests := choice(configure(build))):
                continue
            if options.list:
                print(*(f"{build.folder}: {test.name}" for test in tests), sep="\n")
                continue
            if targets := sorted({*more_targets, *(target for test in tests for target in test.targets)}):
                compile_targets(build, targets)
            print_cpu_time(f"the build in {build.folder}")
            results += map(str, run(build, tests))
            print_cpu_time("its tests")
    except StepFailed as failure:
        results += ["--failure", str(failure)]
    except KeyboardInterrupt:
        return 130
    return 0 if options.list and not results else summarise_tests.main(results)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
