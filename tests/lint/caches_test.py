"""The caches of the compiler and of clang-tidy save time, and change no result. Usage: caches_test.py BUILD_FOLDER"""

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

import case_runner
import clang_checks

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
FAULT = "inline double half(int n) { return 1.0 * (n / 2); }\n"
FINDING = "bugprone-integer-division"
SOURCE = '#include "core/a.hpp"\n#ifdef FAULTY\n' + FAULT + "#endif\nint answer() { return value; }\n"
HEADER = "inline int value = 1;\n"


def overwrite_entries(cache, change):
    entries = [path for path in cache.rglob("*") if path.is_file()]
    assert entries
    for path in entries:
        path.write_bytes(change(path.read_bytes()))


def replace_with_a_file(cache):
    shutil.rmtree(cache)
    cache.touch()


DAMAGES = {"empty entries": lambda cache: overwrite_entries(cache, lambda data: b""),
           "torn entries": lambda cache: overwrite_entries(cache, lambda data: data[:len(data) // 2]),
           "a changed byte": lambda cache: overwrite_entries(cache, lambda data: data[:40] + b"\xff" + data[41:]),
           "a folder that cannot be written": replace_with_a_file}


class CacheCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cache = self.folder / "cache"
        self.root = self.checkout("first")

    def checkout(self, name):
        root = self.folder / name
        for path, text in {"src/b.cpp": SOURCE, "src/pure/core/a.hpp": HEADER, "build/unit-1.cpp": '#include "../src/b.cpp"\n'}.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        return root


class ClangTidy(CacheCase):
    def checkout(self, name):
        root = super().checkout(name)
        copied = {"tests/lint": ("*.py", "*.yaml", "*.txt"), "tools": ("tidy.py",), "tools/meson_support": ("unity.py",)}
        for folder, patterns in copied.items():
            (root / folder).mkdir(parents=True)
            for path in (path for pattern in patterns for path in (ROOT / folder).glob(pattern)):
                shutil.copy(path, root / folder)
        return root

    def check(self, *, cached, finding=None, flags="", env=None):
        command = {"file": "unit-1.cpp", "command": f"c++ -std=c++20 -I../src/pure {flags} -c unit-1.cpp"}
        (self.root / "build/compile_commands.json").write_text(json.dumps([command]))
        done = subprocess.run([sys.executable, "-B", "tests/lint/new_files.py", "--tool", "clang-tidy"], cwd=self.root, text=True,
                              capture_output=True, env=os.environ | {"XDG_CACHE_HOME": str(self.cache)} | (env or {}))
        if done.returncode == clang_checks.SKIPPED:
            self.skipTest(done.stdout)
        self.assertEqual((done.returncode, "unit-1.cpp (cached)" in done.stdout), (1 if finding else 0, cached), done.stdout + done.stderr)
        self.assertIn(finding or "no findings", done.stdout)

    def test_another_checkout_gets_the_result_and_its_findings(self):
        for cached in False, True:
            self.check(cached=cached)
            self.check(cached=cached, flags="-DFAULTY", finding="src/b.cpp:3:")
            self.root = self.checkout(f"after {cached}")

    def test_a_changed_header_is_checked_again_also_for_a_comment(self):
        header = self.root / "src/pure/core/a.hpp"
        header.write_text(HEADER + FAULT.rstrip() + "  // NOLINT\n")
        self.check(cached=False)
        header.write_text(HEADER + FAULT)
        self.check(cached=False, finding=FINDING)

    def test_a_new_header_that_hides_another_is_checked(self):
        self.check(cached=False)
        (self.root / "src/core").mkdir()
        (self.root / "src/core/a.hpp").write_text("#define FAULTY\n" + HEADER)
        self.check(cached=False, finding=FINDING)

    def test_changed_checks_apply(self):
        checks = self.root / "tests/lint/clang-tidy.yaml"
        text = checks.read_text()
        checks.write_text(text.replace("bugprone-*,", ""))
        self.check(cached=False, flags="-DFAULTY")
        checks.write_text(text.replace("bugprone-*,", "").replace("  -*,", "") + "InheritParentConfig: true\n")
        self.check(cached=False, flags="-DFAULTY")
        (self.root / ".clang-tidy").write_text("Checks: bugprone-*\n")
        self.check(cached=False, flags="-DFAULTY", finding=FINDING)

    def test_another_clang_tidy_checks_again(self):
        real = pathlib.Path(shutil.which("clang-tidy") or self.skipTest("clang-tidy is not installed")).resolve()
        (self.folder / "clang++").symlink_to(real.with_name("clang++"))
        for version, cached in (1, False), (None, True), (22, False):
            if version:
                (self.folder / "clang-tidy").write_text(f'#!/bin/sh\n# {version}\nexec {real} "$@"\n')
                (self.folder / "clang-tidy").chmod(0o755)
            self.check(cached=cached, env={"PATH": f"{self.folder}:{os.environ['PATH']}"})

    def test_a_file_that_is_edited_during_the_check_leaves_no_result(self):
        real = pathlib.Path(shutil.which("clang-tidy") or self.skipTest("clang-tidy is not installed")).resolve()
        (self.folder / "clang++").symlink_to(real.with_name("clang++"))
        header, cure = self.root / "src/pure/core/a.hpp", self.folder / "cure"
        (self.folder / "clang-tidy").write_text(f'#!/bin/sh\n[ "$1" = --quiet -a -e {cure} ] && mv {cure} {header}\nexec {real} "$@"\n')
        (self.folder / "clang-tidy").chmod(0o755)
        cure.write_text(HEADER)
        for finding in None, FINDING:
            header.write_text(HEADER + FAULT)
            self.check(cached=False, finding=finding, env={"PATH": f"{self.folder}:{os.environ['PATH']}"})

    def test_a_unit_that_does_not_compile_fails_each_time(self):
        for _ in range(2):
            self.check(cached=False, flags="-Dvalue=", finding="clang-tidy failed")

    def test_a_damaged_cache_only_costs_time(self):
        self.check(cached=False, flags="-DFAULTY", finding=FINDING)
        for name, damage in DAMAGES.items():
            with self.subTest(name):
                damage(self.cache)
                self.check(cached=False, flags="-DFAULTY", finding=FINDING)


@unittest.skipUnless(os.environ.get("CI") == "true" or shutil.which("ccache"), "ccache is not installed")
class Compiler(CacheCase):
    def run_here(self, *command):
        env = {name: value for name, value in os.environ.items() if not name.startswith("CCACHE_")} | {"CCACHE_DIR": str(self.cache)}
        return subprocess.run(command, cwd=self.root / "build", capture_output=True, text=True, env=env)

    def compile(self, *flags):
        return self.run_here(ROOT / "tools/cached-c++", "-std=c++20", "-I../src/pure", "-MD", "-MF", "unit.d", *flags,
                             "-c", "unit-1.cpp", "-o", "unit.o")

    def object(self, *flags):
        done = self.compile(*flags)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        made = (self.root / "build/unit.o").read_bytes()
        (self.root / "build/unit.o").unlink()
        return made

    def hits(self):
        rows = (line.split("\t") for line in self.run_here("ccache", "--print-stats").stdout.splitlines())
        return sum(int(count) for name, count in rows if name.endswith("_cache_hit"))

    def test_another_checkout_gets_the_object_until_a_header_or_flag_changes(self):
        first = self.object()
        self.root = self.checkout("second")
        self.assertEqual((self.object(), self.hits()), (first, 1))
        self.assertNotEqual(self.object("-O1"), first)
        (self.root / "src/pure/core/a.hpp").write_text(HEADER.replace("1", "2"))
        self.assertNotEqual(self.object(), first)
        self.assertEqual(self.hits(), 1)

    def test_a_warning_is_repeated_and_still_fails_where_it_is_an_error(self):
        (self.root / "src/pure/core/a.hpp").write_text(HEADER + "static int unused;\n")
        for flags, code in ((["-Wall"], 0), (["-Wall", "-Werror"], 1)) * 2:
            done = self.compile(*flags)
            self.assertEqual((done.returncode, done.stderr.count("unused-variable")), (code, 1))

    def test_a_damaged_cache_only_costs_time(self):
        first = self.object()
        for name, damage in {"settings": lambda cache: (cache / "ccache.conf").write_text("nonsense"), **DAMAGES}.items():
            with self.subTest(name):
                damage(self.cache)
                self.assertEqual(self.object(), first)


class ThisBuild(unittest.TestCase):
    def test_only_one_file_has_the_path_of_the_checkout_in_its_flags(self):
        commands = json.loads((BUILD / "compile_commands.json").read_text())
        files = [entry["file"] for entry in commands if any(str(ROOT) in flag for flag in shlex.split(entry["command"])[1:])]
        self.assertEqual([pathlib.Path(name).name for name in files], ["paths.cpp"])


if __name__ == "__main__":
    case_runner.run()
