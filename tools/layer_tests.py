#!/usr/bin/env python3
"""Lists the unit tests of src/edge and the scripts tests/program/models_*_test.py in a configured build folder: one line
each, test name, tab, ninja targets: its own, and the programs that it starts.

usage: layer_tests.py BUILD

The suite long is left out. tools/test builds only these tests with ThreadSanitizer, so that it costs one compilation
of what they use and nothing of the rest.
"""

import json
import pathlib
import subprocess
import sys


def layer_tests(tests: list[dict], build: pathlib.Path, layers: set[str]) -> list[tuple[str, str]]:
    """Picks (test name, ninja target) out of what `meson introspect --tests` says."""
    chosen = []
    for test in tests:
        suites = {suite.rsplit(":", 1)[-1] for suite in test["suite"]}
        try:
            target = pathlib.Path(test["cmd"][0]).relative_to(build)
        except ValueError:
            continue  # a script, not one of our binaries
        if "unit" in suites and "long" not in suites and target.parent.name in layers:
            chosen.append((test["name"], target.as_posix()))
    return chosen


def model_tests(tests: list[dict]) -> list[str]:
    """The names of the scripts that run the whole program on a stand-in for a cluster."""
    return [test["name"] for test in tests
            if {suite.rsplit(":", 1)[-1] for suite in test["suite"]} == {"unit"}
            and any(pathlib.PurePath(word).match("tests/program/models_*_test.py") for word in test["cmd"] if word)]


def introspect(build: pathlib.Path, what: str) -> list[dict]:
    return json.loads(subprocess.run(["meson", "introspect", what, str(build)], check=True, capture_output=True, text=True).stdout)


def main() -> int:
    build = pathlib.Path(sys.argv[1]).resolve()
    root = pathlib.Path(__file__).resolve().parent.parent
    layers = {path.name for path in (root / "src" / "edge").iterdir() if path.is_dir()}
    tests, targets = (introspect(build, what) for what in ("--tests", "--targets"))
    files = {target["id"]: [pathlib.Path(path).relative_to(build).as_posix() for path in target["filename"]] for target in targets}
    depends = {test["name"]: [path for one in test.get("depends", []) for path in files.get(one, [])] for test in tests}
    for name, target in layer_tests(tests, build, layers):
        print(f"{name}\t{' '.join(dict.fromkeys([target, *depends[name]]))}")
    for name in model_tests(tests):
        print(f"{name}\t{' '.join(depends[name])}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
