"""Checks the prior and the stated range against the public sweeps. usage: curves_test.py CURVE_TABLE"""

import os
import pathlib
import re
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/lint"))

import case_runner  # noqa: E402

TABLE = sys.argv.pop(1)
SWEEPS = pathlib.Path(os.environ.get("DYNAPLAN_DATA") or ROOT / "../shared/data", "engine/e2e_silicon/silicon_sample_h200_b200_b300.csv")


def derive(*arguments):
    return subprocess.run([ROOT / "tools/capacity/curve_prior.py", *arguments], capture_output=True, text=True, check=False)


def numbers_in(source):
    return re.findall(r"-?\d+\.\d{3}", source)


class Curves(unittest.TestCase):
    def test_another_file_is_refused(self):
        done = derive(ROOT / "README.md")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("cannot read", done.stderr)

    @unittest.skipUnless(SWEEPS.exists(), "it needs the public data sets")
    def test_the_prior_is_that_of_the_sweeps(self):
        stored = numbers_in((ROOT / "src/pure/model/curve_prior.cpp").read_text())
        self.assertEqual(numbers_in(derive(SWEEPS).stdout), stored)
        self.assertNotIn(numbers_in(derive(SWEEPS, "--without", "Llama").stdout), ([], stored))

    @unittest.skipUnless(SWEEPS.exists(), "it needs the public data sets")
    def test_the_range_mostly_holds_the_capacity_of_a_mixture_of_experts(self):
        table = subprocess.check_output([TABLE, "--model", "MiniMax"], text=True)
        held = [int(share) for share in re.findall(r"(\d+)% \|$", table, re.MULTILINE)]
        self.assertEqual(len(held), 8, table)
        self.assertGreaterEqual(min(held), 80, table)


if __name__ == "__main__":
    case_runner.run()
