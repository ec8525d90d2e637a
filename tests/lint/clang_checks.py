"""clang-format over our sources: prints "file:line: what" for each breach.

usage: clang_checks.py SOURCE_FOLDER

Layouts differ between versions of clang-format, so only version 14 (Debian 12's) judges; elsewhere the check is
skipped (exit code 77), which under CI=true is a failure.
"""

import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys

VERSION = 14
SKIPPED = 77


def skip(message: str) -> int:
    print(message)
    return 1 if os.environ.get("CI") == "true" else SKIPPED


def sources(root: pathlib.Path, folders: tuple[str, ...], suffixes: tuple[str, ...]) -> list[pathlib.Path]:
    return sorted(path for folder in folders for path in (root / folder).rglob("*") if path.suffix in suffixes)


FINDING = re.compile(r"^(\S+?:\d+):\d+: (?:warning|error): (.*)$", re.MULTILINE)


def findings(batch: list[pathlib.Path], root: pathlib.Path, output: str) -> dict[str, list[str]]:
    """The compiler-like lines of a tool's output by file, one a line of source, with paths from the root."""
    found = dict(reversed(FINDING.findall(output)))  # of several on one line the first stays
    by_file: dict[str, list[str]] = {}
    for place, text in reversed(found.items()):
        place = place.removeprefix(f"{root}/")
        by_file.setdefault(place.partition(":")[0], []).append(f"{place}: {text}")
    name = os.path.relpath(batch[0], root)
    return by_file or {name: [f"{name}: {output.strip() or 'the tool failed without a word'}"]}


def run_over(batches: list[list], command: list[str], root: pathlib.Path, shown: int) -> int:
    """Runs the command with each list of arguments and shows the first findings of each file."""

    def check(batch: list[pathlib.Path]) -> subprocess.CompletedProcess:
        return subprocess.run([*command, *map(str, batch)], capture_output=True, text=True, cwd=root, check=False)

    failed = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for batch, answer in zip(batches, pool.map(check, batches)):
            if answer.returncode != 0:
                for lines in findings(batch, root, answer.stdout + answer.stderr).values():
                    failed += 1
                    print(*lines[:shown], sep="\n")
    print(f"{len(batches)} runs, {failed} files with findings")
    return 1 if failed or not batches else 0


def main(root: pathlib.Path) -> int:
    program = "clang-format"
    if not shutil.which(program):
        return skip(f"{program} is not installed: run ./tools/setup")
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=False).stdout
    if not re.search(rf"version {VERSION}\.", version):
        return skip(f"{program} {VERSION} judges, this is {version.strip().splitlines()[:1]}")
    files = sources(root, ("src", "tests"), (".cpp", ".hpp"))
    return run_over([files[at:at + 30] for at in range(0, len(files), 30)], [program, "--dry-run", "-Werror"], root, shown=1)


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
