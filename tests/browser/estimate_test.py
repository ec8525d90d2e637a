#!/usr/bin/env python3
"""The page of `estimate`, from a real Prometheus. Usage: estimate_test.py DYNAPLAN PICTURES"""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "program")]

from browser import Browser, run_with_browser  # noqa: E402
from estimate_fleets import Model, add_model, daily  # noqa: E402
from history_fleets import Backfill  # noqa: E402

DYNAPLAN, PICTURES = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2])
del sys.argv[1:3]


@unittest.skipUnless(shutil.which("prometheus") and shutil.which("promtool"), "needs prometheus and promtool")
class EstimatePage(unittest.TestCase):
    def test_the_saving_is_on_the_first_screen_of_a_laptop_and_a_phone(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        backfill = Backfill(1_790_000_400)
        backfill.fleet("two days", 2 * 1440)
        for name in ("chat", "meta-llama/Llama-3.3-70B-Instruct-with-a-long-name"):
            add_model(backfill, Model(name, daily(6), lambda _: 4), 240)
        server = backfill.serve(folder)
        self.addCleanup(server.close)
        url = "http://" + server.err.wait_for(r"address=(127\.0\.0\.1:[1-9]\d*)")
        server.err.wait_for("Server is ready")
        subprocess.run([DYNAPLAN, "estimate", url, "--period", backfill.periods["two days"], "--html", folder / "page.html"],
                       check=True, capture_output=True)
        grounds = set()
        for width, look in ((1366, "light"), (390, "dark")):
            with Browser(width) as browser:
                browser.prefer(look)
                browser.open(folder / "page.html")
                self.assertRegex(browser.text("[data-label=SAVING]"), r"\d%")
                self.assertTrue(browser.on_first_screen("tbody tr:last-child [data-label=SAVING]"))
                self.assertLessEqual(browser.ask("document.documentElement.scrollWidth"), width)
                grounds.add(browser.ask("getComputedStyle(document.body).backgroundColor"))
                browser.picture(PICTURES / f"estimate-{width}.png", whole_page=True)
                self.assertEqual(browser.complaints, [])
        self.assertEqual(len(grounds), 2)


if __name__ == "__main__":
    run_with_browser()
