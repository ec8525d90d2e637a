"""The decision that docs/concepts/scaling.md works through is the one that the program makes."""

import math
import re
import subprocess
import unittest

import manual

SECTION = re.search(r"^## An example\n(.*?)^#", (manual.ROOT / "docs/concepts/scaling.md").read_text(), re.M | re.S)[1]
ROWS = {name: (how, result) for name, how, result in re.findall(r"^\| \**(\w+)\** \| (.+) \| \**([\d.]+)\** \|$", SECTION, re.M)}
# What --explain prints in front of each result.
EXPLAINED = {"Work": "the work of", "Capacity": "limited by the ITL target to", "Load": "the load is", "Margin": "with a margin of",
             "Forecast": r"the forecast for the next \d+ s is", "Need": "the forecast needs", "Replicas": "Limit:"}
FIGURE = r"\d+(?:\.\d+)?%?"


def formula_of(name: str) -> str:
    return re.search("`(.+)`", ROWS[name][0])[1]


class WorkedDecision(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        [command] = manual.commands_in("scaling.md", SECTION)
        cls.output = subprocess.run(command.text, shell=True, cwd=manual.SAMPLES, env=manual.environment(), check=True,
                                    capture_output=True, text=True, timeout=manual.TIMEOUT_S).stdout

    def explained(self, before: str) -> str:
        return re.search(f"{before} ({FIGURE})", self.output.partition("Explanation of the tick")[2])[1]

    def test_each_result_is_the_explained_one(self) -> None:
        self.assertEqual({name: result for name, (_, result) in ROWS.items()},
                         {name: self.explained(before) for name, before in EXPLAINED.items()})

    def test_each_formula_takes_the_explained_figures(self) -> None:
        work, capacity, load, margin, forecast = (ROWS[name][1] for name in ("Work", "Capacity", "Load", "Margin", "Forecast"))
        self.assertEqual(formula_of("Load"), f"{work} / {capacity}")
        self.assertEqual(formula_of("Margin").split(" * ")[:2], [load, self.explained("recurring pattern, plus")])
        self.assertEqual(formula_of("Forecast"), f"{load} + {margin}")
        self.assertEqual(formula_of("Need"), f"{forecast} / {self.explained('planned utilization is')}")
        self.assertIn(f"window, here {self.explained('scale-down window is')} s", SECTION)

    def test_each_formula_gives_its_result(self) -> None:
        for name in ("Load", "Margin", "Forecast", "Need"):
            with self.subTest(name):
                value = eval(re.sub(r"([\d.]+)%", r"(\1 / 100)", formula_of(name)))
                self.assertAlmostEqual(value / float(ROWS[name][1]), 1, delta=0.005)
        self.assertEqual(math.ceil(float(ROWS["Need"][1])), int(ROWS["Replicas"][1]))

    def test_the_tick_publishes_that_count(self) -> None:
        self.assertRegex(self.output, rf"00:00:55\.0 +1 -> {ROWS['Replicas'][1]} +scale_up")


if __name__ == "__main__":
    manual.run_tests()
