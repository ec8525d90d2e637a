#!/usr/bin/env python3
"""Runs short searches, and repeats what they find.   search_test.py PROGRAM"""

import shlex
import subprocess
import sys
import unittest

PROGRAM = sys.argv.pop(1)


def run(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, check=False)


def line_after(label: str, output: str) -> str:
    return next(line.removeprefix(label) for line in output.splitlines() if line.startswith(label))


class SearchTest(unittest.TestCase):
    def test_the_printed_command_repeats_the_worst_case(self) -> None:
        for options in ("--goal replicas --runs 2", "--goal misses --seconds 0", "--restart-loops --runs 1",
                        "--goal shortage --runs 2"):
            with self.subTest(options):
                search = run(PROGRAM, "--seed", "1", *options.split())
                worst = line_after("Worst: ", search.stdout)
                self.assertEqual(search.returncode, int(float(worst.split()[0]) > 1))
                again = run(*shlex.split(line_after("Repeat: ", search.stdout)))
                self.assertEqual(line_after("Worst: ", again.stdout), worst)
                self.assertEqual(again.returncode, search.returncode)
                self.assertTrue(again.stdout.startswith("minute"))

    def test_bad_options_are_named(self) -> None:
        for options, words in (("--goal cost", "--goal"), ("--runs 1 --seconds 1", "excludes"),
                               ("--goal misses --restart-loops", "use --goal replicas"),
                               ("--goal shortage --case 100,1", "the seeds of 1 to 5 deployments"),
                               ("--case load=nan", "load must be a number from 1 to 60")):
            with self.subTest(options):
                result = run(PROGRAM, *options.split())
                self.assertEqual(result.returncode, 2)
                self.assertIn(words, result.stderr)


if __name__ == "__main__":
    unittest.main()
