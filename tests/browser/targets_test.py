#!/usr/bin/env python3
"""The dashboard's card for choosing targets. Usage: targets_test.py DYNAPLAN PICTURES"""

import pathlib
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "support")]

from browser import Browser, run_with_browser  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402

DYNAPLAN, PICTURES = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2])
del sys.argv[1:3]
ROWS = "[...document.querySelectorAll('#targets[open] tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent).join('|'))"
# A card shrinks when a neighbor appears, and its chart is drawn again only later.
WIDTH_BEFORE_A_REDRAW = """(() => {
  const style = document.getElementById('panels').style;
  style.paddingLeft = '50%';
  const width = document.documentElement.scrollWidth;
  style.paddingLeft = '';
  return width;
})()"""


class Targets(unittest.TestCase):
    def test_a_measured_model_and_then_an_unreachable_target(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        models = self.enterContext(Models(DYNAPLAN, folder, {"": 20}, QUICK | {"measure_only": True}, replicas=2))
        planner = models.serve()
        for width, picture in ((1366, "targets.png"), (375, "targets-phone.png")):
            with Browser(width) as browser:
                browser.visit(planner.url + "/")
                rows = browser.wait_for(ROWS, lambda found: len(found) == 6 and found[0].count("ms") == 4)
                self.assertRegex(rows[1], r"^ITL(\|[0-9.]+ ms){4}\|–$")
                for row in rows[2:]:
                    self.assertRegex(row, r"^\S+ ms\|\S+ ms\|[1-9]\d*\|[1-9]\d*$")
                browser.wait_for("document.getElementById('now').dataset.state === 'live'")
                self.assertIn("only measured", browser.text("#alerts"))
                self.assertNotRegex(browser.text("#figures"), "attainment|target of")
                browser.unfold()
                self.assertIn("no targets are set", browser.text("#totals"))
                self.assertLessEqual(browser.ask("document.documentElement.scrollWidth"), width)
                browser.wait_for("document.querySelector('#panels .chart[data-drawn]') !== null")
                self.assertLessEqual(browser.ask(WIDTH_BEFORE_A_REDRAW), width)
                browser.picture(PICTURES / picture, whole_page=True)
                self.assertEqual(browser.complaints, [])
        models.run("control", "measure_only=false", "ttft=0.5")
        with Browser() as browser:
            browser.visit(planner.url + "/")
            browser.wait_for(ROWS, lambda found: found and found[0].endswith("|0.5 ms (unreachable)"))


if __name__ == "__main__":
    run_with_browser()
