#!/usr/bin/env python3
"""A model's page opens with the replicas, the load, the attainment and the reasons on one screen, and the rest unfolds.
Usage: first_screen_test.py DYNAPLAN MAKE_RECORDING PICTURES"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "support")]

import ledger_records  # noqa: E402
from browser import Browser, run_with_browser  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402
from planner import Planner  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402

DYNAPLAN, MAKE_RECORDING, PICTURES = (pathlib.Path(word).resolve() for word in sys.argv[1:4])
del sys.argv[1:4]

# Screens of 1366 x 768 and 1440 x 900, less the bars of a browser.
LAPTOPS = ((1366, 660), (1440, 800))
FIRST_CHARTS = ("replicas", "traffic", "attainment")
OPEN = "[...document.querySelectorAll('details[open]')].map((fold) => fold.id)"
FOLDS = "[...document.querySelectorAll('details.fold')].filter((fold) => fold.offsetHeight).map((fold) => fold.id)"
WORDS = "document.querySelector('main').textContent + JSON.stringify([...document.querySelectorAll('.chart')].map((chart) => chart.data))"


def is_drawn(selector: str) -> str:
    """Whether each chart with data in these parts has marks, and fills its card."""
    return f"""((charts) => charts.length > 0 && charts.every((chart) => chart.querySelector('.js-line, .js-fill, .point') &&
        Math.abs(chart.querySelector('svg').getBoundingClientRect().width - chart.clientWidth) <= 1 &&
        chart.layout.height === chart.clientHeight))([...document.querySelectorAll(':is({selector}):not([hidden]) > .chart')])"""


class PageCase(unittest.TestCase):
    def setUp(self) -> None:
        self.browser = self.enterContext(Browser(*LAPTOPS[0]))

    def tearDown(self) -> None:
        self.assertEqual(self.browser.complaints, [])

    def check_first_screen(self, picture: str) -> None:
        browser = self.browser
        browser.wait_for("document.querySelector('#recent .table') !== null")
        for width, height in reversed(LAPTOPS):
            browser.resize(width, height)
            for name in FIRST_CHARTS:
                browser.wait_for(is_drawn(f"#{name}"))
            browser.wait_for("document.querySelector('#attainment').getBoundingClientRect().bottom", height.__ge__)
            browser.picture(PICTURES / f"first-screen-{picture}-{width}.png")
            for name in (*FIRST_CHARTS, "figures", "blocking", "recent .table"):
                self.assertTrue(browser.on_first_screen(f"#{name}"), name)
            for name in FIRST_CHARTS:
                self.assertGreater(browser.ask(f"document.querySelector('#{name} .nsewdrag').getBoundingClientRect().height"), 40, name)
            self.assertLess(browser.ask("document.documentElement.scrollHeight"), 2 * height)

    def check_narrow_window(self, picture: str) -> None:
        """The figures and the reasons fit, and the charts follow."""
        for width, height in ((683, 660), (390, 844)):
            self.browser.resize(width, height)
            self.browser.wait_for(is_drawn("#first-charts > *"))
            self.browser.picture(PICTURES / f"first-screen-{picture}-{width}.png", whole_page=True)
            self.assertTrue(all(map(self.browser.on_first_screen, ("#figures", "#blocking"))), width)
            self.assertLessEqual(self.browser.ask("document.documentElement.scrollWidth"), width)
        self.browser.resize(*LAPTOPS[0])

    def check_each_fold(self) -> list[str]:
        """Opens them with the keyboard."""
        folds = self.browser.ask(FOLDS)
        self.browser.ask("document.getElementById('unfold').focus()")
        for fold in folds:
            self.assertNotIn(fold, self.browser.ask(OPEN))
            for _ in range(5):  # past the tables of the fold before
                self.browser.press("Tab")
                if self.browser.ask("document.activeElement.parentNode.id") == fold:
                    break
            self.browser.press("Enter")
            self.browser.wait_for(OPEN, lambda found: fold in found)
            self.browser.wait_for(is_drawn(f"#{fold} section") if fold != "targets" else "document.querySelector('#targets td').innerText")
        return folds


class Report(PageCase):
    """Of prefill and decode."""

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.page = folder / "report.html"
        for words in ([MAKE_RECORDING, "--scaled", "--mode", "disagg", "--engines", "1", "--shape", "ramp", "--rate", "3", "--peak", "30",
                       "--minutes", "2", "--out", "trace.jsonl"],
                      [DYNAPLAN, "replay", "trace.jsonl", "--set", "min_endpoint=2", "--report", cls.page]):
            subprocess.run(words, cwd=folder, check=True, capture_output=True)

    def test_the_first_screen_and_each_fold(self) -> None:
        self.browser.open(self.page)
        self.check_first_screen("report")
        self.check_narrow_window("report")
        self.assertEqual(self.check_each_fold(), ["fold-latency", "fold-decisions", "fold-cost", "fold-engines", "fold-model"])
        self.assertEqual(self.browser.ask("[...document.querySelectorAll('.chart:not([data-drawn])')].length"), 0)
        self.browser.ask("document.getElementById('unfold').click()")
        self.assertEqual(self.browser.ask(OPEN), [])

    def test_a_chart_opens_with_the_zoom_and_the_width_of_the_others(self) -> None:
        browser = self.browser
        browser.open(self.page)
        browser.ask("document.getElementById('fold-latency').open = true")
        browser.wait_for(is_drawn("#replicas, #ttft"))
        browser.ask("document.getElementById('fold-latency').open = false")
        browser.resize(*LAPTOPS[1])
        browser.wait_for(is_drawn("#first-charts > *"))
        box = browser.ask("document.querySelector('#replicas .nsewdrag').getBoundingClientRect().toJSON()")
        browser.drag(box["x"] + 100, box["y"] + 20, box["x"] + 300)
        browser.wait_for("!document.getElementById('reset').hidden")
        browser.ask("document.getElementById('unfold').click()")
        browser.wait_for(is_drawn("#ttft, #gpus"))
        edges = "['replicas', 'ttft', 'gpus'].map((id) => document.querySelector(`#${id} .chart`).layout.xaxis.range.join())"
        self.assertEqual(len(set(browser.ask(edges))), 1)

    def test_a_link_opens_its_fold(self) -> None:
        browser = self.browser
        browser.visit(self.page.as_uri() + "#kv")
        browser.wait_for(is_drawn("#kv"))
        self.assertEqual(browser.ask(OPEN), ["fold-engines"])
        self.assertLess(browser.ask("document.getElementById('kv').getBoundingClientRect().top"), browser.size[1])
        for _ in range(2):  # the second click leaves the address as it is
            browser.ask("document.getElementById('fold-decisions').open = false; document.querySelector('#recent a').click()")
            browser.wait_for(OPEN, lambda found: "fold-decisions" in found)

    def test_printing_shows_every_chart(self) -> None:
        browser = self.browser
        browser.open(self.page)
        browser.wait_for(is_drawn("#replicas"))
        browser.ask(f"""addEventListener('beforeprint', () => {{
            window.printed = [document.querySelectorAll('details:not([open])').length, {is_drawn("section")}, document.body.scrollWidth];
        }})""")
        browser.call("Page.printToPDF")
        self.assertEqual(browser.ask("window.printed"), [0, True, 700])
        self.assertEqual(browser.ask(OPEN), [])
        self.check_first_screen("printed")


class Dashboard(PageCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        super().setUp()

    def serve(self, settings: dict) -> Planner:
        config = self.folder / "config.json"
        places = {"http.listen": "127.0.0.1:0", "decisions.path": f"{self.folder}/decisions", "journal.dir": f"{self.folder}/journal"}
        config.write_text(json.dumps(QUICK | settings | places | {"ttft": 500, "itl": 50, "report_interval_hours": None}))
        planner = Planner(DYNAPLAN, "serve", "--config", config)
        self.addCleanup(planner.close)
        self.browser.visit(planner.url + "/")
        return planner

    def engine(self) -> str:
        engine = FakeVllm(8)
        self.addCleanup(engine.close)
        return engine.url

    def test_one_role_with_batch_work_a_pause_and_a_damaged_ledger(self) -> None:
        browser = self.browser
        ledger_records.write(self.folder / "journal" / "chat.ledger", {ledger_records.this_hour() - 2: b"damaged"})
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 10}, QUICK | {"min_endpoint": 2}))
        planner = models.serve()
        models.wait_measured()
        models.run("pause", "chat")
        browser.visit(planner.url + "/deployments/chat/")

        def has_batch_note(text: str) -> bool:
            planner.call("POST", "/deployments/chat/v1/batch/lease", {"dispatcher": "nightly", "in_flight": 0})
            return "Batch work has" in text
        browser.wait_for("document.getElementById('blocking').innerText", has_batch_note)
        self.check_first_screen("dashboard")
        self.assertRegex(browser.text("#figures"), r"(?s)^Replicas.*Load\s+[\d.]+\s+in replicas; [\d.]+ online and [\d.]+ batch requests/s")
        self.assertIn("paused by an operator", browser.text("#alerts"))
        self.assertIn("damaged", browser.text("#usage-warnings"))
        self.assertIsNone(browser.ask("document.getElementById('usage-warnings').closest('details')"))
        self.check_narrow_window("dashboard")

        folds = self.check_each_fold()
        end = "document.querySelector('#kv .chart').layout.xaxis.range[1]"
        browser.ask("document.getElementById('kv').scrollIntoView()")
        browser.wait_for(end, browser.ask(end).__lt__)
        self.assertEqual(browser.ask(OPEN), folds)
        self.assertNotRegex(browser.ask(WORDS), r"(?i)\bdecode\b")
        browser.picture(PICTURES / "first-screen-unfolded.png", whole_page=True)

    def test_prefill_and_decode(self) -> None:
        self.serve({"mode": "disagg", "prefill_engine_num_gpu": 1, "decode_engine_num_gpu": 1, "min_endpoint": 2, "advisory": True,
                    "scrape.targets": [{"url": self.engine(), "role": role} for role in ("prefill", "decode")]})
        self.check_first_screen("roles")
        self.assertRegex(self.browser.text("#figures"), r"(?s)Prefill replicas.*Decode replicas.*Load")

    def test_pools(self) -> None:
        self.serve({"mode": "agg", "pools": [{"name": name, "price": price, "gpus": 1, "min_replicas": 2, "scrape.targets": [self.engine()]}
                                             for name, price in (("spot", 1), ("reserved", 4))]})
        self.check_first_screen("pools")
        self.assertEqual(self.check_each_fold()[0], "fold-pools")
        self.assertNotRegex(self.browser.ask(WORDS), r"(?i)\bdecode\b")


if __name__ == "__main__":
    run_with_browser()
