#!/usr/bin/env python3
"""Counts test cases over meson's testlog.json files and prints "N passed, N failed[, N skipped]" last.

meson counts executables, but one of ours holds many cases. So each test's own closing line is read: doctest's
"[doctest] test cases: N | N passed | N failed | N skipped", or the "N passed, M failed" that our check programs
print. A test without such a line counts as one case. A test that ended badly though its lines report no failure
(it crashed, timed out, or tripped a sanitizer) adds one failed case.

Each test with skipped cases is listed, with the lines "skipped: CASE (REASON)" that it printed. doctest counts a case that
returned for lack of a server as passed; its line "skipped while running: CASE (REASON)" makes it a skipped one.
A skip without a reason is a failure. The lines "counted: ..." of all tests are repeated.
A case is skipped only if it ran in none of the logs, and then counts once. What a filter leaves out is skipped only if no test of
the build folder selects it (skipped_cases.py).

Exit code: 0 when at least one case ran and none failed, else 1.
"""

import argparse
import json
import pathlib
import re
import sys
from collections import defaultdict
from dataclasses import dataclass

import skipped_cases

DOCTEST = re.compile(r"\[doctest\] test cases:\s*(\d+)\s*\|\s*(\d+) passed\s*\|\s*(\d+) failed\s*\|\s*(\d+) skipped")
OWN = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\s*$", re.MULTILINE)
SKIPPED = re.compile(r"^skipped( while running)?: (.*) \((.*)\)$", re.MULTILINE)
FAILED_CASE = re.compile(r"^TEST CASE: +(.*)\n(?:(?!TEST CASE: ).*\n)*?.*?([^/\n]+:\d+): (?:FATAL )?ERROR|^(?:FAIL|ERROR): (\w+) \(", re.MULTILINE)
COUNTED = re.compile(r"^counted: (.*)$", re.MULTILINE)
NO_REASON = "no reason given"
COLOUR = re.compile(r"\x1b\[[0-9;]*m")

# meson's results that are no failure. EXPECTEDFAIL is a test marked should_fail that did fail.
GOOD = {"OK", "EXPECTEDFAIL"}


@dataclass(frozen=True)
class Counts:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __add__(self, other: "Counts") -> "Counts":
        return Counts(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped)

    def line(self) -> str:
        text = f"{self.passed} passed, {self.failed} failed"
        return text + (f", {self.skipped} skipped" if self.skipped else "")

    def exit_code(self) -> int:
        return 1 if self.failed or self.passed + self.failed == 0 else 0


def cases_in(stdout: str) -> Counts | None:
    """What the closing lines in a test's output say; None when there is none."""
    text = COLOUR.sub("", stdout)
    doctest = DOCTEST.findall(text)
    if doctest:
        left = len({case for running, case, _ in SKIPPED.findall(text) if running})
        return Counts(*(sum(int(row[column]) for row in doctest) for column in (1, 2))) + Counts(passed=-left, skipped=left)
    own = OWN.findall(text)
    if own:
        passed, failed, skipped = own[-1]  # the closing line, not one that a sub-step printed before
        return Counts(int(passed), int(failed), int(skipped or 0))
    return None


def count_test(record: dict) -> Counts:
    """The cases of one line of testlog.json, without those that a filter left out."""
    result = record.get("result", "")
    cases = cases_in(record.get("stdout") or "")
    if result == "SKIP":
        return cases if cases and cases.skipped else (cases or Counts()) + Counts(skipped=1)
    if result in GOOD:
        return cases if cases is not None else Counts(passed=1)
    if cases is not None and cases.failed and result == "FAIL":
        return cases
    return (cases or Counts()) + Counts(failed=1)


def why_skipped(record: dict) -> str:
    """The reasons that the test gave, or else the last line of a test that was skipped whole."""
    text = COLOUR.sub("", record.get("stdout") or "")
    reasons = sorted({reason for _, _, reason in SKIPPED.findall(text)})
    if not reasons and record.get("result") == "SKIP":
        reasons = [line for line in OWN.sub("", text + (record.get("stderr") or "")).splitlines() if line.strip()][-1:]
    return "; ".join(reasons) or NO_REASON


def run_of(record: dict, build: pathlib.Path) -> skipped_cases.Run:
    text, name = COLOUR.sub("", record.get("stdout") or ""), record.get("name", "?")
    count = count_test(record).skipped
    skips = {case: reason or NO_REASON for _, case, reason in SKIPPED.findall(text)} if count else {}
    skips |= {f"{name} {number}": why_skipped(record) for number in range(count - len(skips))}  # those without a name
    left_out = [int(row[3]) for row in DOCTEST.findall(text)]
    command = tuple(word for word in record.get("command") or () if not word.endswith("/tools/test_runner/low_priority"))
    return skipped_cases.Run(name, command, build, record.get("result") in GOOD,
                             sum(left_out) if left_out else None, skips)


def failed_cases(record: dict) -> list[str]:
    """The first few cases that doctest or unittest named as failed, for a reader who has only the end of the log."""
    text = COLOUR.sub("", (record.get("stdout") or "") + (record.get("stderr") or ""))
    return [method or f"{case} ({place})" for case, place, method in FAILED_CASE.findall(text)][:5]


def count_log(path: str) -> tuple[Counts, list[str], list[skipped_cases.Run]]:
    """Counts what passed and failed in one file; a file that cannot be read, and a line that is no record, are failures with a message."""
    total, messages, runs = Counts(), [], []
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            lines = file.readlines()
    except OSError as error:
        return Counts(failed=1), [f"{path}: no test log ({error.strerror})"], []
    for number, line in enumerate(lines, 1):
        if not line.strip():
            continue
        try:
            record = json.loads(line)
            counts = count_test(record)
            runs.append(run_of(record, pathlib.Path(path).resolve().parent.parent))
        except (ValueError, AttributeError, TypeError):
            total += Counts(failed=1)
            messages.append(f"{path}:{number}: not a record of a test")
            continue
        total += Counts(counts.passed, counts.failed)
        messages += [f"counted: {record.get('name', '?')} ({text})" for text in COUNTED.findall(record.get("stdout") or "")]
        if counts.failed:
            messages.append(f"failed: {record.get('name', '?')} ({record.get('result', '?')}, {counts.line()})")
            messages += [f"failed:   {case}" for case in failed_cases(record)]
    return total, messages, runs


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description="Counts test cases over meson's testlog.json files.")
    parser.add_argument("logs", nargs="*", metavar="TESTLOG.JSON")
    parser.add_argument("--failure", action="append", default=[], metavar="TEXT",
                        help="something that failed outside a test, such as the build: one failed case each")
    options = parser.parse_args(arguments)
    total, failures, runs = Counts(), [], []
    for path in options.logs:
        counts, messages, its_runs = count_log(path)
        total += counts
        failures += messages
        runs += its_runs
    skipped = defaultdict(list)
    for test, reason in skipped_cases.ran_nowhere(runs):
        if reason == NO_REASON:
            options.failure.append(f"{test} skipped a case without a reason; print 'skipped: CASE (REASON)'")
        else:
            skipped[test].append(reason)
    for test, reasons in skipped.items():
        total += Counts(skipped=len(reasons))
        print(f"skipped: {test} ({len(reasons)}: {'; '.join(sorted(set(reasons)))})")
    for message in failures:
        print(message)
    for text in options.failure:
        total += Counts(failed=1)
        print(f"failed: {text}")
    print(total.line())
    return total.exit_code()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
