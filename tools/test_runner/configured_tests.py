"""The tests of a configured build folder, and the groups of them that tools/test chooses from."""

import json
from dataclasses import dataclass
from pathlib import Path, PurePath
from typing import Any

QUICK_SUITES = ("unit", "scenario", "reference", "fuzz")
# These run only if they are named, and in CI.
SLOW_CHECKS = frozenset({"score", "clang-tidy"})
# The tests of these suites only compute. All others spend most of their time waiting for servers and clocks.
COMPUTING_SUITES = frozenset({"scenario", "reference", "fuzz", "sim", "data", "score", "lint"})


@dataclass(frozen=True)
class Test:
    name: str
    suites: frozenset[str]
    command: tuple[str, ...]
    program: PurePath | None  # below the build folder; None for a script
    targets: tuple[str, ...] = ()  # what ninja must build first
    runs_alone: bool = False

    def computes(self) -> bool:
        return not self.suites.isdisjoint(COMPUTING_SUITES)

    def runs_script(self, pattern: str) -> bool:
        return any(PurePath(word).match(pattern) for word in self.command if word)

    def checks_life_of_a_model(self) -> bool:
        return "long" not in self.suites and self.runs_script("tests/program/models_*_test.py")

    def is_in_short_sanitize(self) -> bool:
        return self.program is not None or self.checks_life_of_a_model() or self.runs_script("tests/stored/*_test.py")

    def needs_thread_sanitizer(self, threaded_layers: set[str]) -> bool:
        is_unit_test = "unit" in self.suites and "long" not in self.suites
        return self.checks_life_of_a_model() or is_unit_test and self.program is not None and self.program.parent.name in threaded_layers


def introspect(build: Path, what: str) -> Any:
    return json.loads((build / f"meson-info/intro-{what}.json").read_text())


def read_tests(build: Path) -> list[Test]:
    build = build.resolve()
    targets = introspect(build, "targets")
    files = {target["id"]: [Path(name).relative_to(build).as_posix() for name in target["filename"]] for target in targets}
    units = [name for target in targets if target["type"] == "custom" for name in files[target["id"]] if name.endswith(".cpp")]
    tests = []
    for test in introspect(build, "tests"):
        suites = frozenset(suite.rpartition(":")[2] for suite in test["suite"])
        program = Path(test["cmd"][0])
        # clang-tidy reads the units of all targets, but none of their objects.
        needed = units if "clang-tidy" in suites else [name for target in test["depends"] for name in files[target]]
        tests.append(Test(test["name"], suites, tuple(test["cmd"]), program.relative_to(build) if program.is_relative_to(build) else None,
                          tuple(needed), not test["is_parallel"]))
    return tests
