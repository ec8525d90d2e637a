#!/usr/bin/env python3
"""Measured, estimated and unknown outcomes in the report, the dashboard, /v1/state and /metrics.
Usage: outcomes_test.py DYNAPLAN PICTURES"""

import http.server
import json
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest
import unittest.mock
from typing import Iterator

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "live", "support")]

from browser import Browser, run_with_browser  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from processes import Planner, live_planner  # noqa: E402

DYNAPLAN, PICTURES = sys.argv[1], pathlib.Path(sys.argv[2])
del sys.argv[1:3]

TILES = """Object.fromEntries([...document.querySelectorAll('#figures dl')].map(({children: [name, value, about], dataset}) =>
    [name.textContent, {value: value.textContent, about: about.textContent, level: dataset.level}]))"""
NOW = "document.getElementById('now').innerText"


def capped_engine(seconds: int) -> Iterator[dict]:
    """A prefill engine behind a router: it runs about 3 passes per second back to back, and never has a queue."""
    t, count = 0.0, 0
    while t < seconds:
        tokens = 2400 + 200 * (count % 5)
        wall_time = 0.02 + 1e-4 * tokens
        t, count = t + wall_time, count + 1
        yield {"t": t, "event": "fpm", "role": "prefill",
               "fpm": {"worker_id": "1", "counter_id": count, "wall_time": wall_time,
                       "scheduled_requests": {"num_prefill_requests": 1, "sum_prefill_tokens": tokens}}}


def rejecting_frontend(start: int, end: int) -> Iterator[dict]:
    """Serves 3 requests per second in 400 ms, rejects 9, and has 2 waiting."""
    for t in range(start, end):
        yield {"t": t, "event": "latency", "window_s": 1, "ttft": {"up_to_ms": [100, 1000], "counts": [0, 3], "sum_ms": 1200}}
        yield {"t": t, "event": "unserved", "window_s": 1, "waiting_prefill": 2, "rejected": 9}


class Frontend(http.server.BaseHTTPRequestHandler):
    """Between two scrapes, it serves 1 request with a TTFT of 250 ms and an ITL of 20 ms, and rejects 3. Seven requests wait."""

    def do_GET(self) -> None:
        if self.server.failing:
            return self.send_error(500)
        n = self.server.scrapes = self.server.scrapes + 1
        lines = ['model_ready{model="m"} 1', 'router_queue_pending_requests{model="m",worker_type="decode"} 7',
                 f'requests_total{{model="m",status="error",error_type="overload"}} {3 * n}', f'model_rejection_total{{model="m"}} {3 * n}']
        for name, count, each, bound in (("time_to_first_token", n, 0.25, 0.5), ("inter_token_latency", 10 * n, 0.02, 0.025)):
            lines += [f'{name}_seconds_bucket{{model="m",le="{le}"}} {count}' for le in (bound, "+Inf")]
            lines += [f'{name}_seconds_sum{{model="m"}} {count * each}', f'{name}_seconds_count{{model="m"}} {count}']
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write("".join(f"dynamo_frontend_{line}\n" for line in lines).encode())

    def log_message(self, *_: object) -> None:
        pass


class Outcomes(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.browser = self.enterContext(Browser())

    def tearDown(self) -> None:
        self.assertEqual(self.browser.complaints, [])

    def test_the_report_of_a_journal_shades_the_unknown_and_draws_the_measured(self) -> None:
        events, journal, page = (self.folder / name for name in ("events.jsonl", "run.journal", "report.html"))
        run = sorted([*capped_engine(360), *rejecting_frontend(180, 360)], key=lambda event: event["t"])
        events.write_text("".join(json.dumps(event) + "\n" for event in run))
        config = json.dumps({"mode": "prefill", "ttft": 1000, "prefill_engine_num_gpu": 1, "advisory": True})
        for words in (["replay", events, "--config", config, "--journal", journal], ["report", journal, "--out", page]):
            subprocess.run([DYNAPLAN, *words], check=True, stdout=subprocess.DEVNULL)
        browser = self.browser
        browser.open(page)
        drawn = browser.draw_all()
        browser.picture(PICTURES / "report-outcomes.png", whole_page=True)
        self.assertEqual({drawn[name] for name in ("ttft", "attainment", "unserved", "rejected")}, {"yes"})

        def lines(panel: str) -> dict[str, list]:
            traces = browser.ask(f"document.querySelector('#{panel} .chart').data")
            return {trace["name"]: [(x, y) for x, y in zip(trace["x"], trace["y"]) if y is not None] for trace in traces}

        attainment = lines("attainment")
        self.assertAlmostEqual(attainment["measured"][-1][1], 25, delta=1)
        for panel, name, last in (("ttft", "measured mean", 400), ("unserved", "waiting", 2), ("rejected", "rejected", 9)):
            self.assertEqual(lines(panel)[name][-1][1], last)
        [shaded] = browser.ask("document.querySelector('#attainment .chart').layout.shapes")
        self.assertEqual([x for x, _ in attainment["estimated"] if shaded["x0"] <= x <= shaded["x1"]], [])
        self.assertRegex(browser.text("#attainment"), r"(?s)estimated and measured.*it is unknown.*traffic\.scrape_urls")
        tiles = browser.ask(TILES)
        self.assertEqual((tiles["SLO attainment"]["value"], tiles["SLO attainment (measured)"]["value"]), ("Unknown", "25%"))

    def test_a_report_judges_each_time_by_the_limits_of_that_time(self) -> None:
        events, journal, page = (self.folder / name for name in ("events.jsonl", "run.journal", "report.html"))
        run = [{"t": 0, "event": "inventory", "role": "prefill", "ready": 2, "expected": 2}, *capped_engine(240)]
        for event in run[1:]:
            if 60 < event["t"] < 120:
                event["fpm"]["queued_requests"] = {"num_prefill_requests": 10, "sum_prefill_tokens": 28_000}
        run.append({"t": 180, "event": "config", "set": {"ttft": 9000, "max_gpu_budget": 4}})
        events.write_text("".join(json.dumps(event) + "\n" for event in sorted(run, key=lambda event: event["t"])))
        config = json.dumps({"mode": "prefill", "ttft": 1000, "prefill_engine_num_gpu": 1, "advisory": True, "max_gpu_budget": 8})
        for words in (["replay", events, "--config", config, "--journal", journal], ["report", journal, "--out", page]):
            subprocess.run([DYNAPLAN, *words], check=True, stdout=subprocess.DEVNULL)
        self.browser.open(page)
        self.browser.draw_all()
        self.browser.picture(PICTURES / "report-limits.png", whole_page=True)
        [shaded] = self.browser.ask("document.querySelector('#capacity .chart').layout.shapes")
        self.assertAlmostEqual(self.browser.ask(f"(new Date('{shaded['x1']}') - new Date('{shaded['x0']}')) / 1000"), 60, delta=10)
        self.assertIn("a queue stays on its engine", self.browser.text("#capacity"))
        tiles = self.browser.ask(TILES)
        self.assertRegex(tiles["Ready GPU-hours"]["about"], "budget 4 to 8$")
        self.assertIn("TTFT 1,000 to 9,000 ms", tiles["Time within targets (estimated)"]["about"])

    def serve(self, *settings: str) -> Planner:
        engine = FakeVllm(3)
        self.addCleanup(engine.close)
        planner = self.enterContext(live_planner(DYNAPLAN, self.folder, [], "mode=agg", "ttft=500", "itl=50", "load_adjustment_interval=1",
                                                 "advisory=true", f'scrape.targets=["{engine.url}"]', "scrape.interval_s=0.1", *settings))
        self.browser.visit(planner.url + "/")
        return planner

    def test_rejections_and_a_measured_miss_are_on_every_live_surface(self) -> None:
        frontend = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Frontend))
        frontend.scrapes, frontend.failing = 0, False
        threading.Thread(target=frontend.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(frontend.shutdown)
        planner = self.serve(f'traffic.scrape_urls=["http://127.0.0.1:{frontend.server_port}/metrics"]', "traffic.scrape_interval_s=0.2")
        self.browser.wait_for(NOW, lambda text: "are rejected for lack of capacity" in text and "meet the latency targets" in text)
        compared = ("TTFT (measured)", "SLO attainment (measured)")
        tiles = self.browser.wait_for(TILES, lambda tiles: all("estimated" in tiles[name]["about"] for name in compared))
        self.browser.draw_all()
        self.browser.picture(PICTURES / "dashboard-outcomes.png", whole_page=True)
        for name, value, level in (("TTFT", "250 ms", "good"), ("ITL", "20 ms", "good"), ("Waiting requests", "7", "bad")):
            self.assertEqual([tiles[f"{name} (measured)"][key] for key in ("value", "level")], [value, level])
        self.assertEqual(tiles["SLO attainment (measured)"]["level"], "bad")
        state = planner.call("GET", "/v1/state")[1]
        self.assertEqual((state["attainment"]["decode"]["source"], state["attainment"]["decode"]["value"]),
                         ("measured", state["measured"]["attainment"]))
        self.assertAlmostEqual(state["measured"]["attainment"], 0.25, delta=0.05)
        self.assertAlmostEqual(planner.metric_sum("dynaplan_measured_attainment_ratio"), 0.25, delta=0.05)
        self.assertEqual(planner.metric_sum("dynaplan_waiting_requests"), 7)
        frontend.failing = True
        self.browser.wait_for(NOW, lambda text: "Frontend metrics: " in text and "500" in text)

    def test_a_scraped_fleet_shows_its_model_and_its_measured_latencies(self) -> None:
        self.serve()
        compared = ("TTFT (measured)", "ITL (measured)")
        self.browser.wait_for(TILES, lambda tiles: all("estimated" in tiles.get(name, {}).get("about", "") for name in compared))
        heading = self.browser.wait_for("document.getElementById('run').innerText", lambda text: "model demo" in text)
        self.assertNotIn("namespace", heading)

    def test_a_narrow_report_shows_every_wait_and_the_status_of_each_decision(self) -> None:
        events, journal, page = (self.folder / name for name in ("events.jsonl", "run.journal", "report.html"))
        inventory = {"t": 0, "event": "inventory", "role": "prefill", "ready": 1, "expected": 1}
        events.write_text("".join(json.dumps(event) + "\n" for event in [inventory, *capped_engine(120)]))
        config = json.dumps({"mode": "prefill", "ttft": 1000, "prefill_engine_num_gpu": 1})
        for words in (["replay", events, "--config", config, "--journal", journal], ["report", journal, "--out", page]):
            subprocess.run([DYNAPLAN, *words], check=True, stdout=subprocess.DEVNULL)
        # Add a wait that only the reasons of ticks show.
        wait = {"speaker": "load", "reason": "scale_down_refused_consolidation", "ticks": 1, "total_s": 3600,
                "spans": [{"from": 0, "to": 1000, "ticks": 1}]}
        page.write_text(page.read_text().replace('"spans":[{"speaker"', f'"spans":[{json.dumps(wait)},{{"speaker"', 1))
        with Browser(390, 1400) as browser:
            browser.open(page)
            browser.draw_all()
            browser.picture(PICTURES / "report-narrow.png", whole_page=True)
            self.assertRegex(browser.text("#blocking"), r"(?s)Reason\s+Total\s+Fewer.*scale_down_refused_consolidation\s+1 h")
            self.assertIn("scale_down_refused_consolidation", browser.ask("document.querySelector('#holds .chart').textContent"))
            self.assertRegex(browser.ask(TILES)["Holds"]["about"], "^1 h")
            for table in ("#recent", "#decisions"):
                self.assertIn("#0 pending", browser.text(table))
                self.assertTrue(browser.ask(f"(({{scrollWidth, clientWidth}}) => scrollWidth <= clientWidth)"
                                            f"(document.querySelector('{table} .table'))"), table)
            self.assertEqual(browser.complaints, [])

    def test_without_a_measured_ttft_the_dashboard_shows_an_estimate_or_says_unknown(self) -> None:
        page = FakeVllm.page
        self.enterContext(unittest.mock.patch.object(
            FakeVllm, "page", lambda engine: page(engine).replace("time_to_first_token_seconds_sum", "other")))
        planner = self.serve()
        self.browser.wait_for(TILES, lambda tiles: tiles.get("SLO attainment (estimated)", {}).get("value", "").endswith("%"))
        state = planner.call("GET", "/v1/state")[1]
        self.assertEqual((state["measured"].get("attainment"), state["attainment"]["decode"]["source"]), (None, "estimated"))
        self.assertNotRegex(planner.call("GET", "/metrics")[1], r"(?m)^dynaplan_(measured_(attainment|ttft)|waiting|rejected)")
        # The same page with the summary of a capped fleet.
        self.browser.ask("""{
            const original = writeStatus;
            const attainment = {decode: {source: 'unknown', value: null, estimated: null}};
            writeStatus = (state, ...rest) => original({...state, attainment}, ...rest);
            true;
        }""")
        self.browser.wait_for(TILES, lambda tiles: any(tile["value"] == "Unknown" for tile in tiles.values()))
        self.browser.picture(PICTURES / "dashboard-unknown.png")
        tiles = self.browser.ask(TILES)
        self.assertEqual([tile["value"] for name, tile in tiles.items() if "attainment" in name], ["Unknown"])
        self.assertNotEqual(tiles["TTFT (estimated)"]["level"], "good")


if __name__ == "__main__":
    run_with_browser()
