#!/usr/bin/env python3
"""Replicas and cost by pool in the dashboard and the report. Usage: pools_test.py DYNAPLAN PICTURES"""

import csv
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "live", "support")]

from browser import Browser, run_with_browser  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from processes import live_planner  # noqa: E402

DYNAPLAN, PICTURES = sys.argv[1], pathlib.Path(sys.argv[2])
del sys.argv[1:3]

SPOT = "<b>spot</b> & %{y}"
ROWS = "[...document.querySelectorAll('#pool-table tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent))"


class Pools(unittest.TestCase):
    def check_page(self, browser: Browser, picture: str) -> None:
        rows = browser.wait_for(ROWS, lambda rows: [row[2] for row in rows] == ["2", "1"] and "–" not in [row[5] for row in rows])
        self.assertEqual([row[:5] for row in rows], [[SPOT, "2", "2", "0", "1.5"], ["reserved", "1", "1", "0", "4"]])
        browser.draw_all()
        for panel, last in (("pool-replicas", [2, 1]), ("pool-cost", [3, 4])):
            browser.wait_for(f"document.querySelector('#{panel} .chart').data?.map((trace) => trace.y.at(-1))", last.__eq__)
            self.assertIn(SPOT, browser.ask(f"[...document.querySelectorAll('#{panel} .legendtext')].map((text) => text.textContent)"))
        self.assertIn("7 per hour at the last tick", browser.text("main"))
        self.assertIn("peak 4 GPUs", browser.text("main"))
        browser.picture(PICTURES / picture, whole_page=True)
        self.assertEqual(browser.complaints, [])

    def test_the_dashboard_and_the_report_show_each_pool_with_its_name_as_text(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        engines = [FakeVllm(8, seed=seed) for seed in range(3)]
        for engine in engines:
            self.addCleanup(engine.close)
        pools = [{"name": name, "price": price, "gpus": 3 - len(own), "min_replicas": len(own), "max_replicas": len(own),
                  "scrape": {"targets": [engine.url for engine in own]}}
                 for name, price, own in ((SPOT, 1.5, engines[:2]), ("reserved", 4, engines[2:]))]
        config = folder / "config.json"
        config.write_text(json.dumps({"mode": "agg", "ttft": 500, "itl": 50, "load_adjustment_interval": 1, "scrape": {"interval_s": 0.1},
                                      "http": {"listen": "127.0.0.1:0"}, "decisions": {"path": f"{folder}/decisions"},
                                      "journal": {"dir": f"{folder}/journal"}, "pools": pools}))
        with live_planner(DYNAPLAN, folder, [], config=config) as planner:
            with Browser() as browser:
                browser.visit(planner.url + "/")
                self.check_page(browser, "dashboard-pools.png")
                self.assertRegex(browser.text("#figures"), r"GPUs\s+4\b")
            self.assertEqual(planner.stop(), 0)
        subprocess.run([DYNAPLAN, "report", folder / "journal", "--out", folder / "report.html", "--csv", folder / "csv"],
                       check=True, stdout=subprocess.DEVNULL)
        with Browser() as browser:
            browser.open(folder / "report.html")
            self.assertNotIn("journal", browser.ask("document.getElementById('usage').textContent"))  # the ledger's name
            self.check_page(browser, "report-pools.png")
            # The same page with a pool whose replicas cannot start.
            browser.ask("{const report = JSON.parse(document.getElementById('data').textContent);"
                        " report.pools[1].current.unavailable = 2; writeOverview(new Run(report));}")
            self.assertIn("Pool reserved: 2 replicas unavailable", browser.text("#overview"))
        with (folder / "csv" / "pool_lines.csv").open() as table:
            last = {(row["pool"], row["name"]): row["value"] for row in csv.DictReader(table)}
        self.assertEqual((last[SPOT, "ready"], last["reserved", "cost_per_hour"]), ("2", "4"))


if __name__ == "__main__":
    run_with_browser()
