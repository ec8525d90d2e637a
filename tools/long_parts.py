#!/usr/bin/env python3
"""Lists the parts of the suite long in a configured build folder, one a line. A part is a suite named long-PART.

usage: long_parts.py BUILD
"""

import json
import pathlib
import sys

PREFIX = "long-"


def suites_by_test(build: pathlib.Path) -> dict[str, list[str]]:
    tests = json.loads((build / "meson-info/intro-tests.json").read_text())
    return {test["name"]: [suite.rpartition(":")[2] for suite in test["suite"]] for test in tests}


def parts_among(suites: list[str]) -> list[str]:
    return [suite.removeprefix(PREFIX) for suite in suites if suite.startswith(PREFIX)]


def main() -> int:
    parts = {part for suites in suites_by_test(pathlib.Path(sys.argv[1])).values() for part in parts_among(suites)}
    print(*sorted(parts), sep="\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
