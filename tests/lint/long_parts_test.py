"""The parts of `tools/test --long` cover the suite long, and the changed folders choose them. Usage: long_parts_test.py BUILD"""

import pathlib
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(ROOT / "tools/test_runner"))

import case_runner  # noqa: E402
from configured_tests import read_tests  # noqa: E402
from long_parts import COVERED_BY, parts_among, parts_covering  # noqa: E402
from sample_project import SampleCase, sample_test  # noqa: E402


class ThisBuild(unittest.TestCase):
    tests = read_tests(BUILD)
    parts = parts_among(suite for test in tests for suite in test.suites)

    def test_each_long_test_is_in_exactly_one_part(self) -> None:
        self.assertTrue(any("long" in test.suites for test in self.tests))
        wrong = {test.name: test.suites for test in self.tests if len(parts_among(test.suites)) != ("long" in test.suites)}
        self.assertEqual(wrong, {}, "give each test of the suite long, and no other, one suite long-PART in its meson.build")

    def test_the_table_names_real_paths_and_every_part(self) -> None:
        self.assertEqual([start for start in COVERED_BY if not (ROOT / start).exists()], [])
        self.assertEqual({part for row in COVERED_BY.values() for part in row or ()}, self.parts)

    def test_a_change_beside_a_long_test_chooses_its_part(self) -> None:
        for test in self.tests:
            paths = [pathlib.Path(word).relative_to(ROOT) for word in test.command if word.endswith(".py") and word.startswith(str(ROOT))]
            for path in paths + ([test.program] if test.program else []):
                self.assertLessEqual(parts_among(test.suites), parts_covering([path.as_posix()], self.parts), test.name)


class LongParts(SampleCase):
    def setUp(self) -> None:
        self.project(sample_test("sim", ["sim"]), sample_test("tidy", ["lint", "clang-tidy"]),
                     sample_test("seeds", ["sim", "long", "long-liveness"]),
                     *(sample_test(part, ["long", f"long-{part}"], 'test "$DYNAPLAN_LONG" = 1') for part in ("vllm", "sglang", "install")))

    def git(self, *words: str) -> None:
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words], cwd=self.root, check=True,
                       capture_output=True)

    def add_file(self, name: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(name)

    def commit(self) -> None:
        for words in ["init"], ["add", "."], ["commit", "--no-gpg-sign", "--message=a change"]:
            self.git(*words)

    def test_a_part_runs_alone_and_no_part_means_everything(self) -> None:
        self.assertEqual(self.call("tools/test", "--long", "vllm").stdout.splitlines()[-1], "1 passed, 0 failed")
        self.assertEqual(self.files("ran"), {"vllm"})
        self.assertEqual(self.listed("--long", "vllm", "--long", "install"), {"vllm", "install"})
        self.assertEqual(self.listed("--long", "vllm", "--sanitize"), {"vllm"})
        self.assertEqual(self.listed("--long"), {"sim", "seeds", "vllm", "sglang", "install"})
        self.assertEqual(self.listed("--long", "--suite", "sim"), {"sim", "seeds"})

    def test_an_unknown_part_is_refused_before_the_build(self) -> None:
        for words in (("--long", "vlm"), ("--sanitize", "--long", "vlm")):
            done = self.call("tools/test", *words)
            self.assertEqual(done.returncode, 2)
            self.assertRegex(done.stderr, "unknown part 'vlm'; the parts are .*install, .*vllm")
            self.assertEqual(list(self.root.glob("build*/measure")), [])

    def test_a_part_excludes_a_suite(self) -> None:
        done = self.call("tools/test", "--long", "vllm", "--suite", "sim")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("either --suite or a part", done.stderr)

    def test_since_counts_commits_moves_and_new_files(self) -> None:
        self.add_file("tools/packaging/a")
        self.commit()
        self.add_file("docs/a.txt")
        self.assertEqual(self.listed("--long", "--since", "HEAD"), set())
        self.add_file("tools/rigs/sglang_rig/a.py")
        self.assertEqual(self.listed("--long", "--since", "HEAD"), {"sglang"})
        self.commit()
        self.git("mv", "tools/packaging/a", "docs/b.txt")
        self.assertEqual(self.listed("--long", "--since", "HEAD~"), {"sglang", "install"})
        self.add_file("src/pure/new_layer/a.cpp")
        self.assertEqual(self.listed("--long", "--since", "HEAD"), {"seeds", "vllm", "sglang", "install"})

    def test_since_refuses_what_is_no_commit(self) -> None:
        self.commit()
        for name in "absent", "tools", "", "HEAD..HEAD":
            done = self.call("tools/test", "--long", "--since", name)
            self.assertEqual(done.returncode, 2, name)
            self.assertIn("--since needs a commit", done.stderr)


if __name__ == "__main__":
    case_runner.run()
