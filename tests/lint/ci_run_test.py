"""Runs a copy of .ci/run beside stand-ins for tools/test and tools/score."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import case_runner

ROOT = pathlib.Path(__file__).resolve().parents[2]


class CiRun(unittest.TestCase):
    def run_with(self, plain: str, lint: str, score: str = "echo 0 passed, 0 failed") -> tuple[int, list[str]]:
        """The arguments are the shell commands that stand for each of the calls."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            shutil.copytree(ROOT / ".ci", root / ".ci")
            (root / "tools").mkdir()
            (root / "tools/test").write_text(f'#!/bin/sh\ncase "$*" in\n"") {plain} ;;\n"--suite clang-tidy") {lint} ;;\nesac\n')
            (root / "tools/score").write_text(f'#!/bin/sh\n[ "$*" = --check ] || exit 2\n{score}\n')
            for name in "test", "score":
                (root / "tools" / name).chmod(0o755)
            result = subprocess.run([root / ".ci/run"], capture_output=True, text=True, check=False, env={**os.environ, "CI": ""})
        return result.returncode, result.stdout.splitlines()

    def test_the_last_line_counts_both_calls(self):
        code, lines = self.run_with("echo 7 passed, 0 failed, 2 skipped", "echo 3 passed, 0 failed")
        self.assertEqual((code, lines[-1]), (0, "10 passed, 0 failed, 2 skipped"))

    def test_both_calls_run_as_ci_and_show_their_output(self):
        _, lines = self.run_with("echo tests $CI; echo 1 passed, 0 failed", "echo lint $CI; echo 1 passed, 0 failed")
        self.assertLess(lines.index("tests true"), lines.index("lint true"))

    def test_a_failure_of_either_call_fails_and_is_named_at_the_end(self):
        good, bad = "echo 3 passed, 0 failed", "echo failed: planted; echo 5 passed, 2 failed; exit 1"
        for calls in ((good, bad), (bad, good)):
            code, lines = self.run_with(*calls)
            self.assertEqual((code, lines[-2:]), (1, ["failed: planted", "8 passed, 2 failed"]))

    def test_an_outdated_scoreboard_fails(self):
        good = "echo 3 passed, 0 failed"
        code, lines = self.run_with(good, good, "echo failed: outdated; echo 1 passed, 1 failed; exit 1")
        self.assertEqual((code, lines[-2:]), (1, ["failed: outdated", "7 passed, 1 failed"]))

    def test_a_bad_end_without_a_failed_case_is_one_failure(self):
        for bad in ("exit 2", "echo no counts", "echo 0 passed, 0 failed; exit 1"):
            code, lines = self.run_with(bad, "echo 3 passed, 0 failed")
            self.assertEqual((code, lines[-1]), (1, "3 passed, 1 failed"), bad)


if __name__ == "__main__":
    case_runner.run()
