"""Which tests the sanitizers run, and what tools/test relies on in the list of tests. Usage: configured_tests_test.py BUILD"""

import collections
import pathlib
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path[:0] = [str(ROOT / "tools/test_runner"), str(ROOT / "tools/meson_support")]

import case_runner  # noqa: E402
import unity  # noqa: E402
from configured_tests import QUICK_SUITES, Test, read_tests  # noqa: E402


def program(path: str, *suites: str) -> Test:
    return Test(path, frozenset(suites), (f"/b/{path}",), pathlib.PurePath(path))


def script(path: str, *suites: str) -> Test:
    return Test(path, frozenset(suites), ("/usr/bin/python3", f"/s/{path}", "/b/src/app/dynaplan"), None)


def threaded(*tests: Test) -> list[bool]:
    return [test.needs_thread_sanitizer({"net", "bus"}) for test in tests]


class Sanitizers(unittest.TestCase):
    def test_unit_tests_of_the_layers_are_picked(self):
        self.assertEqual(threaded(program("tests/unit/net/net_test", "unit"), program("tests/unit/bus/bus_test", "unit")), [True, True])

    def test_tests_that_take_minutes_are_left(self):
        self.assertEqual(threaded(program("tests/fuzz/fuzz_test", "fuzz", "long"), program("tests/unit/net/net_test", "unit", "long")),
                         [False, False])

    def test_other_layers_suites_and_scripts_are_left(self):
        self.assertEqual(threaded(program("tests/unit/app/app_test", "unit"), program("tests/scenario/net/run", "scenario"),
                                  script("tools/tidy.py", "lint")), [False, False, False])

    def test_the_quick_scripts_on_a_stand_in_cluster_are_picked(self):
        self.assertEqual(threaded(script("tests/program/models_file_test.py", "program"),
                                  script("tests/program/models_seeded_test.py", "long", "long-models"),
                                  script("tests/program/help_test.py", "program")), [True, False, False])

    def test_the_short_run_has_programs_models_and_stored_data(self):
        tests = (program("tests/sim/loops_test", "sim"), script("tests/program/models_file_test.py", "program"),
                 script("tests/stored/stored_test.py", "integration"), script("tests/browser/report_test.py", "integration"))
        self.assertEqual([test.is_in_short_sanitize() for test in tests], [True, True, True, False])


class ThisBuild(unittest.TestCase):
    tests = read_tests(BUILD)

    def test_each_name_selects_one_test(self):
        counts = collections.Counter(test.name for test in self.tests)
        self.assertEqual([name for name, count in counts.items() if count > 1 or set(name) & set(":*?[")], [])

    def test_the_quick_suites_have_no_script_and_do_not_build_the_program(self):
        quick = [test for test in self.tests if test.suites & set(QUICK_SUITES) and "long" not in test.suites]
        self.assertGreater(len(quick), 30)
        self.assertEqual([test.name for test in quick if not test.program or "src/app/dynaplan" in test.targets], [])

    def test_a_test_depends_on_the_programs_that_it_names(self):
        built = {target for test in self.tests for target in test.targets}
        self.assertEqual([(test.name, target) for test in self.tests for target in built - set(test.targets)
                          if str(BUILD / target) in (str(BUILD / word) for word in test.command)], [])

    def test_one_unit_of_the_program_compiles_cli11(self):
        listed = (ROOT / "src/app/meson.build").read_text().partition("app_flags_unit =")[2]
        users = [path.relative_to(ROOT / "src/app").as_posix() for path in (ROOT / "src/app").rglob("*.cpp")
                 if any("#include <CLI/" in file.text for file in unity.read(path).visible)]
        self.assertIn("cli/command_line.cpp", users)
        self.assertEqual([name for name in users if f"'{name}'" not in listed.partition("app_flags_lib")[0]], [])


if __name__ == "__main__":
    case_runner.run()
