"""The parts of `tools/test --long` cover the suite long. Usage: long_parts_test.py BUILD"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(ROOT / "tools"))

import case_runner  # noqa: E402
from long_parts import parts_among, suites_by_test  # noqa: E402


def run_tools_test(*words: str) -> subprocess.CompletedProcess:
    """Runs a copy of tools/test whose set-up, ninja, meson and summary only print their arguments."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        tools = root / "tools"
        tools.mkdir()
        for name in ("test", "long_parts.py"):
            shutil.copy(ROOT / "tools" / name, tools)
        for name in ("setup", "ninja", "meson"):
            (tools / name).write_text(f'#!/bin/sh\necho {name} "$@"\n')
            (tools / name).chmod(0o755)
        (tools / "summarise_tests.py").touch()
        for name in ("build", "build-sanitize"):
            shutil.copytree(BUILD / "meson-info", root / name / "meson-info")
        return subprocess.run([tools / "test", *words], env=os.environ | {"PATH": f"{tools}:{os.environ['PATH']}"},
                              capture_output=True, text=True, timeout=60)


class LongParts(unittest.TestCase):
    def selections(self, *words: str) -> list[str]:
        lines = run_tools_test(*words).stdout.splitlines()
        return [line[line.index(" --timeout-multiplier"):].split(maxsplit=2)[2] for line in lines if line.startswith("meson test")]

    def test_each_long_test_is_in_exactly_one_part(self) -> None:
        tests = suites_by_test(BUILD)
        self.assertTrue(any("long" in suites for suites in tests.values()))
        wrong = {name: suites for name, suites in tests.items() if len(parts_among(suites)) != ("long" in suites)}
        self.assertEqual(wrong, {}, "give each test of the suite long, and no other, one suite long-PART in its meson.build")

    def test_a_part_runs_alone_and_no_part_means_everything(self) -> None:
        self.assertEqual(self.selections("--long", "vllm"), ["--suite long-vllm"])
        self.assertEqual(self.selections("--long", "vllm", "--long", "install"), ["--suite long-vllm --suite long-install"])
        self.assertEqual(self.selections("--long", "vllm", "--sanitize"), ["--suite long-vllm --no-suite lint"])
        self.assertEqual(self.selections("--long"), ["--no-suite clang-tidy"])
        self.assertEqual(self.selections("--long", "--suite", "sim"), ["--suite sim"])

    def test_an_unknown_part_is_refused_before_the_build(self) -> None:
        for words in (("--long", "vlm"), ("--sanitize", "--long", "vlm")):
            done = run_tools_test(*words)
            self.assertEqual(done.returncode, 2)
            self.assertRegex(done.stderr, "unknown part 'vlm'; the parts are .*install, .*vllm")
            self.assertNotIn("benchmarks", done.stdout)

    def test_a_part_excludes_a_suite(self) -> None:
        done = run_tools_test("--long", "vllm", "--suite", "sim")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("either --suite or a part", done.stderr)


if __name__ == "__main__":
    case_runner.run()
