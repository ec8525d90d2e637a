#!/usr/bin/env python3
"""The report as a reader has it before him: a real browser opens what `dynaplan report` wrote.

usage: report_test.py DYNAPLAN MAKE_JOURNAL MAKE_RECORDING PICTURES      pictures of the page are kept in the folder PICTURES
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint")]

from browser import Browser, run_with_browser  # noqa: E402

DYNAPLAN, MAKE_JOURNAL, MAKE_RECORDING, PICTURES = *sys.argv[1:4], pathlib.Path(sys.argv[4])
sys.argv = sys.argv[:1]

HOSTILE = '"><img src=x onerror=window.broken=1></script><script>window.broken=2</script>'


class Report(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.scratch = tempfile.TemporaryDirectory()
        cls.folder = pathlib.Path(cls.scratch.name)

    @classmethod
    def tearDownClass(cls) -> None:
        cls.scratch.cleanup()

    def page(self, name: str, *options: str) -> pathlib.Path:
        journal, page = self.folder / f"{name}.journal", self.folder / f"{name}.html"
        subprocess.run([MAKE_JOURNAL, "--out", journal, *options], check=True, capture_output=True)
        subprocess.run([DYNAPLAN, "report", journal, "--out", page], check=True, capture_output=True)
        return page

    def test_every_panel_is_drawn_in_both_looks_without_a_complaint(self) -> None:
        page = self.page("hours", "--hours", "6", "--rate", "120", "--budget", "40")
        with Browser() as browser:
            for look in ("light", "dark"):
                browser.prefer(look)
                browser.open(page)
                drawn = browser.draw_all()
                empty = {"corrections", "attainment", "unserved", "rejected"}  # classic policy, without a profile
                self.assertEqual({name for name, state in drawn.items() if state != "yes"}, empty)
                self.assertGreaterEqual(len(drawn), 15)
                for name in set(drawn) - empty:
                    marks = browser.ask(f"document.querySelectorAll('#{name} .js-line, #{name} .point').length")
                    self.assertGreater(marks, 0, name)
                self.assertEqual(browser.ask("document.documentElement.dataset.look"), look)
                self.assertFalse(browser.ask("document.documentElement.scrollWidth > innerWidth"))
                browser.picture(PICTURES / f"report-{look}.png", whole_page=True)
            before = browser.ask("getComputedStyle(document.body).backgroundColor")
            browser.ask("document.getElementById('look').click()")
            self.assertNotEqual(browser.ask("getComputedStyle(document.body).backgroundColor"), before)
            self.assertEqual(browser.complaints, [])

    def test_a_planner_with_a_profile_shows_by_how_much_it_corrects_it(self) -> None:
        page = self.page("profile", "--hours", "2", "--rate", "60", "--profile")
        with Browser() as browser:
            browser.open(page)
            self.assertEqual(browser.draw_all()["corrections"], "yes")
            self.assertGreaterEqual(browser.ask("document.querySelectorAll('#corrections .js-line').length"), 2)
            self.assertEqual(browser.complaints, [])

    def test_the_picture_in_the_readme(self) -> None:
        page = self.page("day", "--hours", "24", "--rate", "200", "--budget", "96")
        with Browser(height=1080) as browser:
            browser.open(page)
            browser.unfold()
            browser.wait_for("[...document.querySelectorAll('#replicas .chart, #ttft .chart, #itl .chart')].every((c) => c.dataset.drawn === 'yes')")
            browser.picture(PICTURES / "readme.png")
            self.assertEqual(browser.complaints, [])

    def test_the_replay_of_a_trace_is_shown_in_each_mode(self) -> None:
        for mode, absent in (("agg", {"model-prefill"}), ("decode", {"model-prefill", "ttft"}), ("prefill", {"model-decode", "itl"})):
            trace, journal, page = (self.folder / f"{mode}.{kind}" for kind in ("jsonl", "journal", "html"))
            subprocess.run([MAKE_RECORDING, "--scaled", "--mode", mode, "--engines", "1", "--shape", "ramp", "--rate", "3", "--peak", "15",
                            "--minutes", "7", "--out", trace], check=True, capture_output=True)
            subprocess.run([DYNAPLAN, "replay", trace, "--journal", journal], check=True, capture_output=True)
            subprocess.run([DYNAPLAN, "report", journal, "--out", page], check=True, capture_output=True)
            with self.subTest(mode=mode), Browser() as browser:
                browser.open(page)
                drawn = browser.draw_all()
                self.assertEqual(absent & set(drawn), set())
                self.assertGreater({name for name, state in drawn.items() if state == "yes"}, {"replicas", "traffic", "gpus", "conclusions"})
                browser.picture(PICTURES / f"report-{mode}.png", whole_page=True)
                self.assertEqual(browser.complaints, [])

    def test_a_run_with_only_fpms_has_a_request_rate_and_no_empty_panel(self) -> None:
        journal, page = self.folder / "fpms.journal", self.folder / "fpms.html"
        trace = self.folder / "fpms.jsonl"
        subprocess.run([MAKE_RECORDING, "--scaled", "--mode", "disagg", "--engines", "1", "--shape", "ramp", "--rate", "3", "--peak", "15",
                        "--minutes", "3", "--out", trace], check=True, capture_output=True)
        trace.write_text("".join(line for line in trace.read_text().splitlines(keepends=True) if '"event":"traffic"' not in line))
        subprocess.run([DYNAPLAN, "replay", trace, "--journal", journal], check=True, capture_output=True)
        subprocess.run([DYNAPLAN, "report", journal, "--out", page], check=True, capture_output=True)
        with Browser() as browser:
            browser.open(page)
            empty = [name for name, state in browser.draw_all().items() if state == "unknown"]
            browser.picture(PICTURES / "report-fpms.png", whole_page=True)
            self.assertIn("lengths", empty)
            self.assertEqual({browser.ask(f"document.getElementById('{name}').offsetHeight") for name in empty}, {0})
            self.assertEqual(browser.text("#empty").strip(), f"{len(empty)} charts without data")
            for selector in ("#traffic h2", "#ttft h2", "#itl h2", "#capacity h2", "#figures"):
                self.assertIn("(estimated)", browser.text(selector))
            rates = browser.ask("document.querySelector('#traffic .chart').data[0].y.filter((y) => y !== null)")
            self.assertAlmostEqual(min(rates), 3, delta=2)
            self.assertAlmostEqual(max(rates), 15, delta=4)
            self.assertTrue(all(map(browser.on_first_screen, ("#figures", "#blocking", "#recent"))))
            self.assertIn("warm-up", browser.ask("document.querySelector('#holds .chart').textContent"))

            kv = browser.ask("JSON.parse(document.getElementById('data').textContent).engines.kv_tokens.decode")
            peak = browser.ask("Math.max(...document.querySelector('#kv .chart').data[0].y)")
            self.assertAlmostEqual(peak, 100 * max(v or 0 for v in kv["lines"][0]["v"]) / kv["kv_capacity"])
            prefill, decode = browser.ask("document.querySelector('#replicas .chart').data.filter((t) => t.name.endsWith('ready'))")
            self.assertEqual((prefill["customdata"][0], decode["customdata"][0]), (1, 1))
            self.assertGreater(prefill["y"][0], decode["y"][0])

            header = (pathlib.Path(__file__).resolve().parents[2] / "src/pure/core/reasons.hpp").read_text()
            self.assertCountEqual(browser.ask("Object.keys(REASONS)"), re.findall(r"^    (\w+),", header, re.MULTILINE))
            self.assertEqual(browser.complaints, [])

    def test_text_and_charts_use_the_selected_time_zone(self) -> None:
        page = self.page("zone", "--hours", "0.4", "--rate", "60")
        with Browser() as browser:
            browser.call("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
            browser.open(page)
            browser.unfold()
            for zone, name, hour in (("utc", "UTC ", "00:"), ("local", "UTC+05:30", "05:")):
                browser.ask(f"Object.assign(document.getElementById('zone'), {{value: '{zone}'}}).dispatchEvent(new Event('change'))")
                browser.wait_for(f"document.querySelector('#first-charts .xtick')?.textContent.startsWith('{hour}')")
                self.assertIn(name, browser.text("#run"))
                self.assertEqual([browser.text(f"#{table} td")[:3] for table in ("recent", "decisions")], [hour, hour])
            self.assertEqual(browser.complaints, [])

    def test_pointing_at_a_decision_shows_why(self) -> None:
        page = self.page("why", "--hours", "2", "--rate", "60")
        with Browser() as browser:
            browser.open(page)
            browser.wait_for("document.querySelector('#replicas .chart').dataset.drawn === 'yes'")
            decision, place = json.loads(browser.ask("""(() => {
                const chart = document.querySelector('#replicas .chart');
                const at = chart.data.findIndex((trace) => trace.name === 'decode decision');
                const marks = chart.querySelectorAll('.scatterlayer .trace .points');
                const mark = [...marks].filter((points) => points.children.length)[at - chart.data.findIndex((t) => t.mode === 'markers')].children[0];
                const box = mark.getBoundingClientRect();
                return JSON.stringify([chart.data[at].text[0], [box.x + box.width / 2, box.y + box.height / 2]]);
            })()"""))
            browser.point_at(place[0] - 40, place[1] + 40)
            browser.point_at(*place)
            shown = browser.wait_for("document.querySelector('#explained:not([hidden])')?.innerText", bool)
            reason = decision.splitlines()[0].rpartition("(")[2].removesuffix(")")
            self.assertRegex(reason, r"^[a-z_]+$")
            self.assertIn(reason, shown)
            self.assertIn("estimated ITL", shown)
            self.assertRegex(shown, "target (50|45) ms")  # it changes halfway through the run
            browser.picture(PICTURES / "decision.png")
            self.assertEqual(browser.complaints, [])

    def test_zooming_in_one_panel_moves_all_of_them(self) -> None:
        page = self.page("zoom", "--hours", "2", "--rate", "60")
        with Browser() as browser:
            browser.open(page)
            browser.draw_all()
            box = json.loads(browser.ask("JSON.stringify(document.querySelector('#replicas .nsewdrag').getBoundingClientRect())"))
            middle = box["y"] + box["height"] / 2
            browser.drag(box["x"] + box["width"] * 0.25, middle, box["x"] + box["width"] * 0.5)
            browser.wait_for("!document.getElementById('reset').hidden")
            ranges = browser.ask("""[...document.querySelectorAll('.chart')].filter((chart) => chart.layout && chart.layout.xaxis.type === 'date')
                .map((chart) => chart.layout.xaxis.range.map((edge) => Math.round(new Date(edge) / 1000)).join())""")
            self.assertGreater(len(ranges), 9)
            self.assertEqual(len(set(ranges)), 1, ranges)
            begin, end = map(int, ranges[0].split(","))
            self.assertAlmostEqual(end - begin, 1800, delta=60)
            browser.ask("document.getElementById('reset').click()")
            browser.wait_for("document.getElementById('reset').hidden")
            self.assertEqual(browser.complaints, [])

    def test_names_from_outside_are_only_text(self) -> None:
        page = self.page("hostile", "--hours", "1", "--rate", "60", "--model", HOSTILE, "--worker", HOSTILE)
        with Browser() as browser:
            browser.open(page)
            browser.draw_all()
            self.assertIn(HOSTILE, browser.ask("document.getElementById('run').textContent"))
            names = browser.ask("document.querySelector('#kv .chart').data[0].name")
            self.assertNotIn("<", names)
            browser.ask("Plotly.Fx.hover(document.querySelector('#kv .chart'), [{curveNumber: 0, pointNumber: 3}])")
            self.assertIn("<img src=x", browser.ask("document.querySelector('#kv .hoverlayer').textContent"))
            self.assertEqual(browser.ask("String(window.broken)"), "undefined")
            self.assertEqual(browser.ask("document.querySelectorAll('img').length"), 0)
            self.assertEqual(browser.complaints, [])

    def test_an_empty_recording_says_so(self) -> None:
        journal, page = self.folder / "empty.journal", self.folder / "empty.html"
        whole = self.folder / "some.journal"
        subprocess.run([MAKE_JOURNAL, "--out", whole, "--hours", "0.1"], check=True, capture_output=True)
        # The header alone: magic, version, checksum, length and as much as that says.
        data = whole.read_bytes()
        journal.write_bytes(data[:18 + int.from_bytes(data[14:18], "little")])
        done = subprocess.run([DYNAPLAN, "report", journal, "--out", page], check=True, capture_output=True, text=True)
        self.assertIn("contains no events", done.stderr)
        with Browser() as browser:
            browser.open(page)
            self.assertIn("The recording is empty", browser.ask("document.body.innerText"))
            self.assertEqual(browser.complaints, [])


class OtherCommands(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)

    def test_each_predictor_has_its_chart(self) -> None:
        page = self.folder / "page.html"
        # Two requests at one second, none at the next, and so on: enough windows to try a forecast on.
        rows = "".join(f"{30 * i},{20 + i % 7},1000,100\n" for i in range(60))
        (self.folder / "requests.csv").write_text("time,requests,isl,osl\n" + rows)
        subprocess.run([DYNAPLAN, "forecast", self.folder / "requests.csv", "--interval", "30", "--html", page], check=True, capture_output=True)
        with Browser() as browser:
            browser.open(page)
            for name in ("constant", "kalman", "arima", "prophet"):
                browser.wait_for(f"document.querySelector('#{name} .chart').dataset.drawn === 'yes'")
                self.assertEqual(browser.ask(f"document.querySelectorAll('#{name} .scatterlayer .js-line').length"), 3)
            browser.picture(PICTURES / "forecast.png", whole_page=True)
            self.assertEqual(browser.complaints, [])

    def test_a_simulation_with_pools_is_drawn(self) -> None:
        page = self.folder / "pools.html"
        config = '{"mode": "agg", "pools": [{"name": "<i>spot", "price": 2}, {"name": "on-demand", "price": 7}]}'
        subprocess.run([DYNAPLAN, "simulate", "spike", "--minutes", "5", "--seeds", "1", "--config", config, "--html", page],
                       check=True, capture_output=True)
        with Browser() as browser:
            browser.open(page)
            browser.wait_for("document.querySelector('#pools .chart').dataset.drawn === 'yes'")
            self.assertEqual(browser.ask("document.querySelectorAll('#pools .scatterlayer .js-line').length"), 2)
            self.assertIn("<i>spot", browser.text("#pools"))
            self.assertRegex(browser.text("#panels"), r"(?s)The mix costs.*<i>spot alone")
            self.assertEqual(browser.complaints, [])

    def test_a_comparison_of_policies_is_drawn(self) -> None:
        page = self.folder / "compared.html"
        subprocess.run([DYNAPLAN, "simulate", "spike", "--minutes", "5", "--seeds", "1", "--html", page], check=True, capture_output=True)
        with Browser() as browser:
            browser.open(page)
            browser.wait_for("document.querySelectorAll('.chart[data-drawn=yes]').length === 5")
            rows = browser.ask("[...document.querySelectorAll('#panels > .card')[0].querySelectorAll('tbody tr')].map((row) => row.cells[0].firstChild.textContent)")
            self.assertEqual(rows[:2], ["dynaplan", "dynamo"])
            self.assertEqual(rows[2:], ["tuned HPA", "best static fleet", "oracle", "overprovisioned"])
            cells = "[...document.querySelector('#panels tbody').rows].map((row) => row.cells[5])"
            for gpu_hours, align in browser.ask(f"{cells}.map((cell) => [cell.textContent, getComputedStyle(cell).textAlign])"):
                self.assertRegex(gpu_hours, r"^\d+\.\d\d$")
                self.assertEqual(align, "right")
            ticks = browser.ask("[...document.querySelectorAll('#prefill .ytick, #decode .ytick')].map((tick) => tick.textContent)")
            self.assertTrue(ticks and all(tick.isdigit() for tick in ticks), ticks)
            self.assertRegex(browser.text("#panels"), r"\d → \d.*More capacity needed")
            self.assertRegex(browser.text("#panels"), r"(?s)Cost of the period.*KEDA, vLLM guide\s*5 waiting, at most [\w ,]+?\s+\d+\.\d\d")
            self.assertRegex(browser.text("#panels"), r"(?s)Cost of the period.*fixed fleet.*static fleet.*yardstick.*tuned HPA.*yardstick")
            self.assertRegex(browser.text("#notes"), r"The comparison is with the smallest fixed fleet .* It attains [\d.]+% on [\d.]+ GPU-hours")
            self.assertRegex(browser.text("#notes > :first-child"), r"^(Autoscaling would|This configuration misses)")
            browser.picture(PICTURES / "simulation.png", whole_page=True)
            self.assertEqual(browser.complaints, [])


if __name__ == "__main__":
    run_with_browser()
