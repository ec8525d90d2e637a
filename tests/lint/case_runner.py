"""Runs a module's unittest cases and closes with the line that tools/test_runner/summarise_tests.py counts."""

import os
import sys
import unittest


class Result(unittest.TextTestResult):
    passed = 0

    def addSuccess(self, test) -> None:
        super().addSuccess(test)
        self.passed += 1


def run() -> None:
    result = unittest.main(module="__main__", exit=False, testRunner=unittest.TextTestRunner(resultclass=Result)).result
    failed = len(result.failures) + len(result.errors) + len(result.unexpectedSuccesses)
    for test, reason in result.skipped:
        print(f"skipped: {test.id()} ({' '.join(reason.split())})")
    print(f"{result.passed} passed, {failed} failed" + (f", {len(result.skipped)} skipped" if result.skipped else ""))
    if result.skipped and not result.passed and not failed and os.environ.get("CI") != "true":
        sys.exit(77)
    sys.exit(1 if failed or not result.passed else 0)
