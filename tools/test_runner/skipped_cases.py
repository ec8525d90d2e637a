"""Finds the test cases that ran nowhere, for summarise_tests.py.

Meson runs some programs several times with different filters. Here, each program says which cases a command selects.
"""

import ast
import functools
import json
import os
import pathlib
import subprocess
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple
from xml.etree import ElementTree

LISTING_TIMEOUT_S = 60

Command = tuple[str, ...]


class Case(NamedTuple):
    name: str
    file: str = ""  # doctest allows two cases to have the same name
    line: str = ""


@dataclass(frozen=True)
class Run:
    """One line of Meson's log."""
    test: str
    command: Command
    build: pathlib.Path
    succeeded: bool
    left_out: int | None  # how many cases doctest's filter left out; None for other programs
    skips: dict[str, str]  # the cases that it selected but could not run, with the reasons


class ListingError(Exception):
    pass


def script_in(command: Command) -> str | None:
    return next((word for word in command if word.endswith(".py")), None)


def program_of(command: Command, build: pathlib.Path) -> str:
    """A name that is the same in all build folders of a checkout."""
    path = os.path.realpath(build / (script_in(command) or command[0]))
    return os.path.relpath(path, build if pathlib.Path(path).is_relative_to(build) else build.parent)


@functools.cache
def doctest_cases(command: Command, build: pathlib.Path) -> frozenset[Case]:
    try:
        listing = subprocess.run([*command, "--list-test-cases", "--reporters=xml"], cwd=build, capture_output=True,
                                 check=True, timeout=LISTING_TIMEOUT_S).stdout
        cases = [element.attrib for element in ElementTree.fromstring(listing).iter("TestCase")]
    except (OSError, subprocess.SubprocessError, ElementTree.ParseError) as error:
        raise ListingError(error) from error
    return frozenset(Case(case["name"], os.path.basename(case["filename"]), case["line"]) for case in cases)


@functools.cache
def unittest_cases(script: pathlib.Path) -> frozenset[Case]:
    try:
        classes = [node for node in ast.parse(script.read_bytes()).body if isinstance(node, ast.ClassDef)]
    except (OSError, SyntaxError) as error:
        raise ListingError(error) from error
    return frozenset(Case(f"{owner.name}.{method.name}") for owner in classes for method in owner.body
                     if isinstance(method, ast.FunctionDef) and method.name.startswith("test"))


def all_cases(command: Command, build: pathlib.Path) -> frozenset[Case]:
    script = script_in(command)
    return unittest_cases(build / script) if script else doctest_cases((command[0], "--no-skip"), build)


def selected_cases(command: Command, build: pathlib.Path) -> frozenset[Case]:
    if not script_in(command):
        return doctest_cases(command, build)
    cases = all_cases(command, build)
    return frozenset(case for case in cases if case.name in command or case.name.partition(".")[0] in command) or cases


@functools.cache
def configured_commands(build: pathlib.Path) -> dict[str, list[Command]]:
    """The commands of all tests by program, also those of the suites that did not run."""
    try:
        tests = json.loads((build / "meson-info/intro-tests.json").read_text())
    except (OSError, ValueError):
        return {}
    commands = defaultdict(list)
    for test in tests:
        commands[program_of(test["cmd"], build)].append(tuple(test["cmd"]))
    return commands


def unselected(program: str, runs: list[Run]) -> list[str]:
    """A reason for each case of a program that no test selects."""
    left_out = [run.left_out for run in runs if run.left_out is not None]
    is_script = script_in(runs[0].command) is not None
    if not is_script and min(left_out, default=0) == 0:
        return []
    commands = {(run.command, run.build) for run in runs}
    commands |= {(command, run.build) for run in runs for command in configured_commands(run.build).get(program, [])}
    try:
        cases = all_cases(runs[0].command, runs[0].build).difference(*(selected_cases(*command) for command in commands))
    except ListingError as error:
        return [f"left out by a filter, and the cases could not be listed: {error}"] * min(left_out, default=0)
    return [f"no test selects '{case.name}'" for case in cases]


def ran(case: str, skipped_in: Run, other: Run) -> bool:
    """Whether another run of the same program made up for a skip."""
    if not other.succeeded or case in other.skips:
        return False
    if other.test == skipped_in.test:
        return True
    try:
        if script_in(other.command):  # unittest puts the module before the name
            return any(case.endswith(f".{each.name}") for each in selected_cases(other.command, other.build))
        return other.left_out is not None and any(case == each.name for each in selected_cases(other.command, other.build))
    except ListingError:
        return False


def ran_nowhere(runs: list[Run]) -> Iterator[tuple[str, str]]:
    """Yields the test or program, and the reason, once for each such case."""
    by_program = defaultdict(list)
    for run in runs:
        by_program[program_of(run.command, run.build) if run.command else run.test].append(run)
    for program, its_runs in by_program.items():
        seen = set()
        for run in its_runs:
            for case, reason in run.skips.items():
                if case not in seen and not any(ran(case, run, other) for other in its_runs):
                    seen.add(case)
                    yield run.test, reason
        yield from ((program, reason) for reason in unselected(program, its_runs))
