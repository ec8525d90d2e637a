#!/usr/bin/env python3
"""Runs clang-tidy, flake8, mypy, shellcheck and ESLint on the files that exempt_files.txt does not list.

The same pass of clang-tidy applies a few checks to all of src/pure."""

import argparse
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tools/meson_support")]

import clang_checks  # noqa: E402
import lint_units  # noqa: E402
import tidy  # noqa: E402
import unity  # noqa: E402
from tidy_cache import TidyCache  # noqa: E402

LANGUAGE_OF_TOOL = {"clang-tidy": "c++", "flake8": "python", "mypy": "python", "shellcheck": "shell", "eslint": "javascript"}
LANGUAGE_OF_SUFFIX = {".cpp": "c++", ".hpp": "c++", ".py": "python", ".sh": "shell", ".js": "javascript",
                      ".cjs": "javascript", ".mjs": "javascript"}
# States that the static analyzer explores per function. With 25,000, it takes as long as all other checks together.
ANALYZER_NODES = 2_000
# These apply to all files of src/pure, exempt or not.
PURE_CHECKS = ("bugprone-use-after-move", "bugprone-dangling-handle", "bugprone-unused-return-value", "bugprone-narrowing-conversions",
               "modernize-use-override")
DIAGNOSTIC = re.compile(r"^(.+?):(\d+):\d+: warning: (.* \[(\S+)\])$", re.MULTILINE)


def language(path: pathlib.Path) -> str | None:
    if not path.is_file():
        return None
    if path.suffix:
        return LANGUAGE_OF_SUFFIX.get(path.suffix)
    with path.open("rb") as file:
        first_line = file.readline(200)
    if re.match(rb"#!.*\bpython", first_line):
        return "python"
    return "shell" if re.match(rb"#!.*\b(ba|da)?sh\b", first_line) else None


class UnitResult(NamedTuple):
    diagnostics: list  # path, line, message and check, also of the files that are exempt
    failure: str = ""
    was_cached: bool = False


@dataclass
class Linters:
    root: pathlib.Path
    build: pathlib.Path
    new: set[str]
    analyzer_nodes: int = ANALYZER_NODES

    def program(self, tool: str) -> str | None:
        return shutil.which(str(self.build / "eslint/node_modules/.bin/eslint") if tool == "eslint" else tool)

    def unavailable(self, tool: str) -> str | None:
        if not self.program(tool):
            return f"{tool} is not installed: run ./tools/setup"
        if tool == "clang-tidy" and f"version {clang_checks.VERSION}." not in self.run(tool, "--version").stdout:
            return f"clang-tidy {clang_checks.VERSION} is required, because other versions have different checks"
        return None

    def run(self, tool: str, *arguments: str) -> subprocess.CompletedProcess:
        return subprocess.run([self.program(tool), *arguments], cwd=self.root, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env={**os.environ, "NODE_PATH": str(self.build / "eslint/node_modules"), "MYPYPATH": "tools/rigs"})

    def files_for(self, tool: str, paths: set[str]) -> list[str]:
        return sorted(path for path in paths if (path in self.new or tool == "clang-tidy" and path.startswith("src/pure/"))
                      and language(self.root / path) == LANGUAGE_OF_TOOL[tool] and not (tool == "mypy" and path.startswith("tests/")))

    def check(self, tool: str, files: list[str]) -> list[str]:
        if not files:
            return []
        if tool == "clang-tidy":
            return self.check_cpp(files)
        options = {
            "flake8": ["--isolated", "--max-line-length=140"],
            # Silent imports keep findings in exempt modules out of the result.
            "mypy": ["--strict", "--follow-imports=silent", f"--cache-dir={self.build / 'mypy'}"],
            "shellcheck": ["--format=gcc", "--external-sources"],
            "eslint": ["--max-warnings=0", f"--config={HERE / 'eslint/eslint.config.cjs'}"],
        }[tool]
        # mypy rejects two scripts of the same name in one run.
        batches = [[file] for file in files] if tool == "mypy" else [files]
        results = [self.run(tool, *options, *batch) for batch in batches]
        return [result.stdout.strip() or f"{tool} exited with {result.returncode}" for result in results if result.returncode]

    def check_cpp(self, files: list[str]) -> list[str]:
        # A header is checked through a checked .cpp file that includes it. Otherwise, a new header is checked on its own.
        new = {self.root / file for file in files if file in self.new}
        sources = {self.root / file for file in files if file.endswith(".cpp")}
        included = {header.path for path in sources & new for header in unity.read(path).visible}
        units = lint_units.units_of(sources | (new - included), new, self.build)
        findings = set()
        for unit, result in self.run_units(units):
            if result.failure:
                findings.add(f"{unit.main}: clang-tidy failed:\n{result.failure}")
            for path, line, message, check in result.diagnostics:
                as_pure = check in PURE_CHECKS and self.is_in("src/pure", unit)
                if path in files and (as_pure or path in self.new and not check.startswith("modernize-")):
                    findings.add(f"{path}:{line}: {message}")
        return sorted(findings)

    def run_units(self, units: list[lint_units.Unit]) -> Iterator[tuple[lint_units.Unit, UnitResult]]:
        """Prints a line for each unit as it completes. The units with few checks come last, so that the cores finish together."""
        began = time.monotonic()
        cache = TidyCache(self.program("clang-tidy"), self.root, self.build)
        pool = concurrent.futures.ThreadPoolExecutor(os.cpu_count())
        try:
            runs = {pool.submit(self.clang_tidy, unit, cache): unit for unit in sorted(units, key=lambda unit: not unit.has_new_files)}
            for done, run in enumerate(concurrent.futures.as_completed(runs), 1):
                name = os.path.relpath(runs[run].main, self.root) + (" (cached)" if run.result().was_cached else "")
                print(f"clang-tidy [{done}/{len(runs)}] {time.monotonic() - began:.0f} s: {name}", flush=True)
                yield runs[run], run.result()
        finally:
            pool.shutdown(cancel_futures=True)
        cache.remove_unused()

    def is_in(self, folder: str, unit: lint_units.Unit) -> bool:
        return any(unit.main.is_relative_to(top / folder) for top in (self.root, self.build))

    def clang_tidy(self, unit: lint_units.Unit, cache: TidyCache) -> UnitResult:
        checks = PURE_CHECKS if unit.has_new_files else ("-*", *PURE_CHECKS)
        # Compiler warnings are left to the build. A header borrows the flags of a nearby file, which may lack a root.
        flags = [*unit.flags, "-w", "-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={self.analyzer_nodes}",
                 *(f"-I{self.root / folder}" for folder in ("src/pure", "src/edge", "src", "tests"))]
        options = ["--quiet", f"--config-file={HERE / 'clang-tidy.yaml'}", f"--checks={','.join(checks)}", "--header-filter=.*"]
        key = cache.key(unit.main, options, flags)
        if key and (diagnostics := cache.load(key)) is not None:
            return UnitResult(diagnostics, was_cached=True)
        result = self.run("clang-tidy", *options, str(unit.main), "--", *flags, "-x", "c++")
        if result.returncode:
            return UnitResult([], result.stdout.strip() or f"exit code {result.returncode}")
        diagnostics = [[os.path.relpath((self.root / name).resolve(), self.root), *rest]
                       for name, *rest in DIAGNOSTIC.findall(result.stdout)]
        if key:
            cache.store(key, diagnostics)
        return UnitResult(diagnostics)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=pathlib.Path, help="check only these files and folders")
    parser.add_argument("--tool", choices=LANGUAGE_OF_TOOL, help="run only this tool")
    parser.add_argument("--root", type=pathlib.Path, default=ROOT, help="the source tree")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build", help="a folder that tools/setup configured")
    parser.add_argument("--analyzer-nodes", type=int, default=ANALYZER_NODES, help="states that clang-tidy explores in a function")
    options = parser.parse_args()
    root = options.root.resolve()
    for file in options.files:
        if not file.exists() or not file.resolve().is_relative_to(root):
            parser.error(f"{file} is not in {root}")
    present = {path for path in tidy.repository_files(root) if (root / path).exists()}
    new = tidy.select_new(present, tidy.read_exempt((ROOT / tidy.EXEMPT_LIST).read_text()))
    linters = Linters(root, options.build.resolve(), new, options.analyzer_nodes)
    if options.files:
        present = {path for path in present if any((root / path).is_relative_to(file.resolve()) for file in options.files)}
    codes = set()
    for tool in [options.tool] if options.tool else LANGUAGE_OF_TOOL:
        files = linters.files_for(tool, present)
        if files and (reason := linters.unavailable(tool)):
            codes.add(clang_checks.skip(reason))
            continue
        findings = linters.check(tool, files)
        print(*findings, f"{tool}: {len(files)} files, {'FAILED' if findings else 'no findings'}", sep="\n")
        codes.add(1 if findings else 0)
    return 1 if 1 in codes else max(codes)


if __name__ == "__main__":
    sys.exit(main())
