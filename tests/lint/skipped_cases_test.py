"""A skipped case is one that ran nowhere, on logs that Meson wrote. Usage: skipped_cases_test.py SAMPLE_CASES"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import case_runner

HERE = pathlib.Path(__file__).resolve().parent
SAMPLE = pathlib.Path(sys.argv.pop(1)).resolve()
SCRIPT = """import os, unittest, case_runner
class Base(unittest.TestCase):
    pass
class Quick(Base):
    def test_plain(self): pass
    @unittest.skipUnless("SAMPLE_SERVER" in os.environ, "no server")
    def test_server(self): pass
class Slow(Base):
    def test_slow(self): pass
case_runner.run()
"""
SERVER = "env: {'SAMPLE_SERVER': '1'}"
SLOW = "sample, args: ['--no-skip', '-tc=slow'], suite: 'long'"


class SkippedCases(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(SAMPLE, self.root / "sample")
        (self.root / "script.py").write_text(SCRIPT)

    def run_tests(self, *tests: str, long: bool = False, build: str = "build") -> None:
        """Each test is given by the arguments of Meson's test() that follow the name."""
        head = "project('sample')\nsample = find_program('./sample')\nscript = files('script.py')\n"
        head += f"python = find_program('{sys.executable}')\n"
        (self.root / "meson.build").write_text(head + "".join(f"test('test {i}', {test})\n" for i, test in enumerate(tests)))
        for command in ["setup", build], ["test", "-C", build, "--no-rebuild", *([] if long else ["--no-suite", "long"])]:
            done = subprocess.run(["meson", *command], cwd=self.root, capture_output=True, text=True,
                                  env=os.environ | {"PYTHONPATH": str(HERE)})
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def summary(self) -> list[str]:
        logs = sorted(self.root.glob("*/meson-logs/testlog.json"))
        return subprocess.run([sys.executable, HERE.parents[1] / "tools/test_runner/summarise_tests.py", *logs],
                              stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()

    def test_a_case_that_another_filter_selects_is_not_skipped(self) -> None:
        self.run_tests("sample, args: '-tc=first'", f"sample, args: '-tce=first', {SERVER}", SLOW, long=True)
        self.assertEqual(self.summary(), ["4 passed, 0 failed"])

    def test_a_case_of_a_suite_that_was_not_asked_for_is_not_counted(self) -> None:
        self.run_tests(f"sample, {SERVER}", SLOW)
        self.assertEqual(self.summary(), ["3 passed, 0 failed"])

    def test_a_case_that_no_test_selects_counts_once_and_is_named(self) -> None:
        self.run_tests("sample, args: '-tc=first'", f"sample, args: '-tc=server', {SERVER}")
        self.assertEqual(self.summary(), ["skipped: sample (2: no test selects 'second'; no test selects 'slow')",
                                          "2 passed, 0 failed, 2 skipped"])

    def test_a_case_without_its_server_counts_once_in_all_runs_and_builds(self) -> None:
        for build in "build", "build-sanitize":
            self.run_tests("sample", "sample, args: '-tc=server'", SLOW, build=build)
        lines = self.summary()
        self.assertRegex(lines[0], r"test \d \(1: etcd is not installed\)")
        self.assertEqual(lines[1:], ["4 passed, 0 failed, 1 skipped"])

    def test_a_case_that_had_its_server_in_one_run_is_not_skipped(self) -> None:
        self.run_tests("sample", f"sample, args: '-tc=server', {SERVER}", SLOW)
        self.assertEqual(self.summary(), ["3 passed, 0 failed"])

    def test_cases_that_cannot_be_listed_stay_in_the_count(self) -> None:
        self.run_tests("sample, args: '-tc=first'", f"sample, args: '-tce=first', {SERVER}", SLOW)
        (self.root / "sample").unlink()
        lines = self.summary()
        self.assertIn("could not be listed", lines[0])
        self.assertEqual(lines[1:], ["3 passed, 0 failed, 2 skipped"])

    def test_a_python_case_that_is_skipped_twice_counts_once(self) -> None:
        self.run_tests("python, args: script", "python, args: [script, 'Quick']")
        self.assertEqual(self.summary()[-1], "3 passed, 0 failed, 1 skipped")

    def test_a_python_case_that_ran_in_another_test_is_not_skipped(self) -> None:
        self.run_tests("python, args: script", f"python, args: [script, 'Quick'], {SERVER}")
        self.assertEqual(self.summary(), ["4 passed, 0 failed"])

    def test_python_classes_may_be_split_over_tests(self) -> None:
        self.run_tests(f"python, args: [script, 'Quick'], {SERVER}", "python, args: [script, 'Slow'], suite: 'long'")
        self.assertEqual(self.summary(), ["2 passed, 0 failed"])

    def test_a_python_class_that_no_test_names_is_skipped(self) -> None:
        self.run_tests(f"python, args: [script, 'Quick'], {SERVER}")
        self.assertEqual(self.summary(),
                         ["skipped: script.py (1: no test selects 'Slow.test_slow')", "2 passed, 0 failed, 1 skipped"])


if __name__ == "__main__":
    case_runner.run()
