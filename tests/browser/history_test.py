#!/usr/bin/env python3
"""The stored history on the dashboard and in a report. Usage: history_test.py DYNAPLAN PICTURES"""

import math
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest
import unittest.mock

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "support")]

import ledger_records  # noqa: E402
from browser import Browser, run_with_browser  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from live_programs import until  # noqa: E402

DYNAPLAN, PICTURES = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2])
del sys.argv[1:3]

MARKUP = "</script><img src=x onerror=window.ran=1><b>bold</b>"
ROWS = "[...document.querySelectorAll('#past-decisions tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent))"
CHART = "document.querySelector('#past-replicas .chart')"
LINES = "Object.fromEntries([...document.querySelectorAll('#past .chart')].flatMap((c) => c.data ?? []).map((t) => [t.name, t.y]))"


def choose(browser: Browser, period: str) -> None:
    browser.ask(f"{{const span = document.getElementById('span'); span.value = '{period}'; span.onchange();}}")


def start_of(block: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(300 * block))


class History(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_lines_and_decisions_outlast_a_restart(self) -> None:
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 6}, QUICK | {"min_endpoint": 2, "max_endpoint": 2}))
        planner = models.serve()

        def is_recorded() -> bool:
            (model,) = planner.call("GET", "/v1/history?lines")[1]["deployments"]
            lines = {line["name"]: zip(line["t"], line["v"]) for line in model["lines"]}
            times_ms = [t for t, ready in lines.get("ready", []) if ready == 2]
            return "attainment" in lines and bool(times_ms) and times_ms[-1] - times_ms[0] > 15_000
        until(is_recorded, "a whole step has two replicas")  # The next planner adds to the last step.
        planner.stop()
        stopped = time.time()
        url = models.serve().url + "/deployments/chat/"
        with Browser() as browser:
            browser.visit(url)
            browser.wait_for("document.getElementById('recent').innerText", lambda text: "1 → 2" in text and "#0 acknowledged" in text)
            browser.visit(f"{url}?from=1h&to={stopped}")
            (row,) = browser.wait_for(ROWS)
            self.assertRegex(" | ".join(row), r"1 → 2 \| .+ \| #0 acknowledged \| .*minimum")
            lines = browser.ask(LINES)
            self.assertEqual((max(filter(None, lines["ready"])), lines["decision"]), (2, [2]))
            self.assertTrue(any(lines["load"]) and any(lines["attainment"]))
            choose(browser, "900")
            browser.wait_for("((chart) => chart?.clientWidth > 700 && chart.layout?.width === chart.clientWidth)"
                             "(document.querySelector('#replicas .chart')) && !location.search")
            self.assertEqual(browser.complaints, [])

    def test_an_estimate_from_before_a_restart_is_not_the_present_attainment(self) -> None:
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 6}, QUICK | {"max_endpoint": 1}))
        planner = models.serve()
        models.wait_measured()
        until(lambda: planner.metric_sum("dynaplan_load_ticks_total") >= 10, "the estimate rests on some requests")
        planner.stop()
        page = FakeVllm.page
        with unittest.mock.patch.object(FakeVllm, "page", lambda engine: page(engine).replace("first_token_seconds_sum", "other")):
            planner = models.serve()
            until(lambda: planner.call("GET", "/deployments/chat/v1/state")[1]["attainment"].get("decode", {}).get("source") == "estimated"
                  and models.rows()["chat"]["requests_per_second"], "the load is known before a latency is")
            ticks = planner.metric_sum("dynaplan_load_ticks_total")
            until(lambda: planner.metric_sum("dynaplan_load_ticks_total") >= ticks + 2, "the ledger has taken that tick")
            self.assertIsNone(models.rows()["chat"]["attainment"])
            until(lambda: models.rows()["chat"]["attainment"], "a fleet without measurements gets its estimate again")

    def write_two_weeks(self) -> int:
        """A daily wave with a pause, an outage of the planner, a damaged block and a peak of 5 minutes. Returns the block of the peak."""
        end = 12 * ledger_records.this_hour()
        peak, blocks, decided, before = end - 13 * 288, {}, {}, 1
        for index in (*range(end - 15 * 288, end - 1500), *range(end - 1300, end)):
            load = 9 if index == peak else 3 + 1.4 * math.sin(2 * math.pi * (index - peak) / 288)
            replicas = math.ceil(load + 0.5)
            blocks[index] = ledger_records.block(index, replicas, load, control=2 if 600 < end - index < 640 else 0)
            if replicas != before:
                decided[index] = ledger_records.decisions(index, len(decided), before, replicas, MARKUP if index == peak else "a wave")
            before = replicas
        blocks[end - 900] = b"damaged"
        ledger_records.write(self.folder / "journal.load", blocks, ledger_records.BLOCKS)
        ledger_records.write(self.folder / "journal.decided", decided, ledger_records.BLOCKS)
        return peak

    def assert_peak_is_text(self, browser: Browser) -> None:
        rows = browser.wait_for(ROWS, lambda rows: len(rows) == 2)
        self.assertEqual((rows[1][1], rows[1][4]), ("4 → 10", MARKUP))
        browser.wait_for(f"Plotly.Fx.hover({CHART}, [{{curveNumber: 2, pointNumber: 0}}]), "
                         f"{CHART}.querySelector('.hoverlayer').textContent",
                         lambda text: MARKUP in text)
        self.assertEqual(browser.ask("[window.ran, document.querySelectorAll('img, b').length]"), [None, 0])
        self.assertEqual(browser.complaints, [])

    def test_two_weeks_keep_their_peak_and_their_gaps(self) -> None:
        peak = self.write_two_weeks()
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"": 3}, QUICK | {"model_name": MARKUP, "max_endpoint": 1}))
        planner = models.serve()
        with Browser() as browser:
            browser.visit(planner.url + "/")
            self.assertEqual(browser.text("#pause"), "Freeze charts")
            choose(browser, "14d")
            count = len(browser.wait_for(ROWS))
            lines = browser.ask(LINES)
            self.assertIn(9, lines["load"])
            for name in ("load", "ready", "attainment", "held"):
                self.assertIn(lines[name].count(None), (2, 3))  # the third lies before this planner's start
            self.assertEqual(browser.ask(f"{CHART}.layout.shapes.length"), 1)
            for text in (f"History of {MARKUP}", "the file is damaged", "No load was recorded for 1"):
                self.assertIn(text, browser.text("#past-summary"))
            browser.picture(PICTURES / "history.png", whole_page=True)

            box = browser.ask(f"{CHART}.scrollIntoView(), {CHART}.getBoundingClientRect().toJSON()")
            browser.drag(box["x"] + 100, box["y"] + 120, box["x"] + 200)
            browser.wait_for(ROWS, lambda rows: 0 < len(rows) < count / 4)
            browser.ask("document.forms[0].elements.unzoom.click()")
            browser.wait_for(ROWS, lambda rows: len(rows) > count / 2)
            browser.ask(f"{{const {{from, to}} = document.forms[0].elements; from.value = '{start_of(peak - 3)}';"
                        f" to.value = '{start_of(peak + 3)}'; document.forms[0].requestSubmit();}}")
            self.assert_peak_is_text(browser)
            browser.visit(planner.url + "/?from=<b>night")
            browser.wait_for("document.getElementById('past-error')?.innerText ?? ''", lambda text: "<b>night" in text)
        planner.stop()
        subprocess.run([DYNAPLAN, "report", "journal", "--from", start_of(peak - 3), "--to", start_of(peak + 3)], cwd=self.folder,
                       check=True, capture_output=True)
        with Browser(375) as browser:
            browser.open(self.folder / "report.html")
            browser.picture(PICTURES / "history-report-phone.png", whole_page=True)
            self.assertLessEqual(browser.ask("document.documentElement.scrollWidth"), 375)
            self.assert_peak_is_text(browser)


if __name__ == "__main__":
    run_with_browser()
