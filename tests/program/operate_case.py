"""What the tests of status, pause and usage share. They take the arguments DYNAPLAN MAKE_RECORDING SOURCE_ROOT."""

import pathlib
import re
import sys
import tempfile
import unittest

DYNAPLAN, ROOT = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(ROOT / "tests" / "support")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402
from live_programs import until  # noqa: E402

run_cases = case_runner.run


class OperateCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def models(self, rates: dict, settings: dict | None = None, replicas: int = 1) -> Models:
        return self.enterContext(Models(DYNAPLAN, self.folder, rates, QUICK | (settings or {}), replicas))

    @staticmethod
    def wait_ticks(planner, ticks: int) -> None:
        def least() -> float:
            return min(map(float, re.findall(r"^dynaplan_load_ticks_total\S* (\S+)", planner.call("GET", "/metrics")[1], re.M)))
        goal = least() + ticks
        until(lambda: least() >= goal, "more ticks have run")
