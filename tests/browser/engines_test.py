#!/usr/bin/env python3
"""The curve of each engine on a model's page. Usage: engines_test.py DYNAPLAN PICTURES"""

import pathlib
import statistics
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "support")]

from browser import Browser, run_with_browser  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402

DYNAPLAN, PICTURES = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2])
del sys.argv[1:3]
CHART = "document.querySelector('#passes-decode .chart')"
TRACES = f"{CHART}?.data?.map(({{name, mode, line, x, y}}) => ({{name, style: line?.dash ?? mode, x, y}})) ?? []"
ROWS = "[...document.querySelectorAll('#passes-decode tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent))"
ASKED = "performance.getEntriesByType('resource').filter(({name}) => name.includes('passes')).length"


def height_at(line: dict, x: float) -> float:
    return min(zip(line["x"], line["y"], strict=True), key=lambda point: abs(point[0] - x))[1]


class Engines(unittest.TestCase):
    def test_each_curve_goes_through_its_passes(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        models = self.enterContext(Models(DYNAPLAN, folder, {"chat": 0}, QUICK | {"advisory": True}, replicas=3))
        fleet = models.fleets["chat"]
        slow = fleet.engines[1]
        slow.batcher.speed = 0.6
        planner = models.serve()
        browser = self.enterContext(Browser())
        browser.visit(planner.url + "/deployments/chat/")
        browser.wait_for("document.getElementById('now').dataset.state === 'live'")
        self.assertEqual(browser.ask(ASKED), 0)
        browser.ask("document.getElementById('fold-engines').open = true")
        browser.wait_for(ROWS, lambda rows: [row[1:] for row in rows] == [["–"] * 5] * 3)
        self.assertIn("No such pass has been measured yet", browser.text("#passes-decode"))

        fleet.set_rate(30)
        rows = browser.wait_for(ROWS, lambda rows: all(row[-4][0] not in "–~" and row[-3] != "–" for row in rows))
        self.assertEqual(rows[0][0], slow.worker_id)
        self.assertAlmostEqual(float(rows[0][-4]), 0.6, delta=0.15)
        self.assertLess(float(rows[0][-3].lstrip("~")), 0.7 * float(rows[-1][-3].lstrip("~")))
        traces = browser.ask(TRACES)
        for engine in fleet.engines:
            band, dots, solid, below, beyond = (trace for trace in traces if trace["name"] == engine.worker_id)
            self.assertGreater(max(band["y"]), max(solid["y"] + beyond["y"]))
            self.assertEqual([trace["style"] for trace in (dots, solid, below, beyond)], ["markers", "solid", "dot", "dot"])
            self.assertEqual((solid["x"][0], solid["x"][-1]), (min(dots["x"]), max(dots["x"])))
            factors = [height_at(solid, x) / y for x, y in zip(dots["x"], dots["y"], strict=True)]
            self.assertAlmostEqual(statistics.median(factors), 1, delta=0.15)
        for width, picture in ((1366, "engines.png"), (375, "engines-phone.png")):
            browser.resize(width, 768)
            browser.wait_for(f"{CHART}.layout.width === {CHART}.clientWidth")
            browser.ask("document.getElementById('fold-engines').scrollIntoView()")
            browser.picture(PICTURES / picture)
            self.assertLessEqual(browser.ask("document.documentElement.scrollWidth"), width)
        self.assertEqual(browser.complaints, [])


if __name__ == "__main__":
    run_with_browser()
