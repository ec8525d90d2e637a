#!/usr/bin/env python3
"""The dashboard as an operator has it before him: a real browser on a running planner, engines that report to it, a decision that
is made while he looks, and a planner that goes away and comes back.

usage: dashboard_test.py DYNAPLAN LIVE_LOAD PICTURES      pictures of the page are kept in the folder PICTURES
"""

import http.server
import json
import pathlib
import sys
import tempfile
import threading
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "live", "support")]

from browser import Browser, run_with_browser  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from processes import Engines, Planner, live_planner, until  # noqa: E402

DYNAPLAN, LOAD, PICTURES = *sys.argv[1:3], pathlib.Path(sys.argv[3])
sys.argv = sys.argv[:1]

SETTINGS = ("load_adjustment_interval=1", "policy.reaction_min_interval_s=0.02", "max_gpu_budget=32")
STATE = "document.getElementById('now').dataset.state"
NOW = "document.getElementById('now').innerText"
BLOCKING = "document.getElementById('blocking').innerText"
TILES = """Object.fromEntries([...document.querySelectorAll('#figures dl')]
    .map((tile) => [tile.children[0].textContent, [tile.children[1].textContent, tile.dataset.level]]))"""


class EmptyPrometheus(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b'{"status":"success","data":{"resultType":"vector","result":[]}}'
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_: object) -> None:
        pass


class Dashboard(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.path = pathlib.Path(scratch.name)

    def enter(self, context):
        entered = context.__enter__()
        self.addCleanup(context.__exit__, None, None, None)
        return entered

    def fleet(self, *settings: str) -> tuple[Engines, Planner]:
        engines = self.enter(Engines(LOAD, "--engines", "4", "--rate", "100"))
        # On a busy machine, a burst of late FPMs would otherwise cause a scale-up that no test asked for.
        planner = self.enter(live_planner(DYNAPLAN, self.path, engines.endpoints(), *SETTINGS, "itl=400", "max_endpoint=4", *settings))
        return engines, planner

    def scraped_fleet(self, engines: list[FakeVllm], *settings: str) -> Browser:
        for engine in engines:
            self.addCleanup(engine.close)
        targets = json.dumps([engine.url for engine in engines])
        planner = self.enter(live_planner(DYNAPLAN, self.path, [], *SETTINGS, "mode=agg", f"scrape.targets={targets}", *settings))
        browser = self.enter(Browser())
        browser.visit(planner.url + "/")
        return browser

    def test_failing_scrapes_are_shown_and_the_replicas_are_not_green(self) -> None:
        engine = FakeVllm(fault=404)
        browser = self.scraped_fleet([engine])
        browser.wait_for(NOW, lambda text: f":{engine.port} " in text and "HTTP status 404" in text)
        browser.wait_for(TILES, lambda tiles: tiles["Replicas"] == ["1 / 1", "warn"])
        self.assertEqual(browser.complaints, [])

    def test_an_aggregated_fleet_has_no_roles_and_shows_an_unreachable_target(self) -> None:
        browser = self.scraped_fleet([FakeVllm(3)], "itl=5", "scrape.interval_s=0.1")
        browser.wait_for(f"{NOW}.includes('misses the ITL target of 5 ms')")
        browser.wait_for(f"{STATE} === 'live'")
        browser.draw_all()
        self.assertNotRegex(browser.text("body"), "Orange is prefill|: replicas|replicas, mean|from FPMs")
        self.assertNotIn("prefill", browser.ask("JSON.stringify(document.querySelector('#conclusions .chart').data)"))
        self.assertEqual(browser.complaints, [])

    def test_a_decision_is_shown_as_published_before_the_next_tick(self) -> None:
        browser = self.scraped_fleet([FakeVllm(1)], "min_endpoint=2", "load_adjustment_interval=5")
        browser.wait_for(f"{NOW}.includes('Decision #0') && document.getElementById('recent').innerText.includes('→')")
        self.assertIn("#0 pending", browser.text("#recent"))

    def test_a_hot_engine_is_named(self) -> None:
        engines = [FakeVllm(rate, seed=seed) for seed, rate in enumerate((1, 1, 1, 40))]
        browser = self.scraped_fleet(engines, "itl=30", "scrape.interval_s=0.1", "advisory=true")
        browser.wait_for(NOW, lambda text: f":{engines[-1].port} (rank 0) is overloaded" in text)

    def test_a_decision_appears_while_one_looks_and_its_end_too(self) -> None:
        browser = self.enter(Browser())
        engines, planner = self.fleet("itl=40")
        browser.visit(planner.url + "/")
        engines.started()
        browser.wait_for(f"{STATE} === 'live'")
        self.assertFalse(browser.ask("document.querySelector('#decisions tbody tr') !== null"))
        browser.ask("window.notReloaded = true")
        tiles = browser.wait_for(TILES, lambda tiles: tiles["ITL (estimated)"][1] == "good" and tiles["Replicas"] == ["4 / 4", "good"])
        self.assertEqual(tiles["GPUs"][0], "4 / 32")
        engines.breach()
        self.assertEqual(planner.call("PATCH", "/v1/config", {"max_endpoint": 32})[0], 200)
        code, decision = planner.call("GET", "/v1/decisions/next?after=-1&wait=20s")
        self.assertEqual(code, 200)
        engines.calm()
        browser.wait_for(f"{NOW}.includes('Decision #0 is awaiting')")
        browser.unfold()
        browser.wait_for("(document.querySelector('#decisions tbody') || {innerText: ''}).innerText.includes('scale_up')")
        browser.wait_for(TILES, lambda tiles: tiles["Replicas"] == [f"4 / {decision['decode']}", "warn"])
        self.assertRegex(browser.ask(NOW), rf"awaiting acknowledgement: {decision['decode']} replicas\. Published .* ago")
        self.assertIn(f"4 → {decision['decode']}", browser.text("#recent"))
        self.assertTrue(all(map(browser.on_first_screen, ("#figures", "#blocking", "#recent"))))
        browser.picture(PICTURES / "dashboard.png")
        self.assertEqual(planner.call("POST", f"/v1/decisions/{decision['decision_id']}/complete")[0], 200)
        browser.wait_for(f"!{NOW}.includes('is awaiting')")
        browser.wait_for("document.querySelector('#answers .chart').dataset.drawn === 'yes'")  # hidden until now, and off screen
        drawn = {name for name, state in browser.draw_all().items() if state == "yes"}
        self.assertGreater(drawn, {"replicas", "itl", "kv", "gpus", "holds", "conclusions"})
        self.assertTrue(browser.ask("window.notReloaded"))
        browser.picture(PICTURES / "dashboard-whole.png", whole_page=True)
        self.assertEqual(browser.complaints, [])

    def test_the_panels_go_on_by_themselves_stand_still_when_told_and_follow_the_keyboard(self) -> None:
        engines, planner = self.fleet()
        engines.started()
        browser = self.enter(Browser())
        browser.visit(planner.url + "/")
        browser.wait_for("(document.querySelector('#replicas .chart') || {dataset: {}}).dataset.drawn === 'yes'")
        newest = "Math.max(...document.querySelector('#replicas .chart').data[0].x.map(Date.parse))"
        before = browser.ask(newest)
        browser.wait_for(newest, lambda x: x > before)
        for key, name in (("Tab", "span"), ("Tab", "pause")):
            browser.press(key)
            browser.wait_for(f"document.activeElement.id === '{name}'")
        browser.press(" ")
        browser.wait_for(f"{STATE} === 'paused'")
        # A redraw may still be queued: wait until the chart ends where the header does.
        end = "document.querySelector('#replicas .chart').layout.xaxis.range[1].slice(11, 19)"
        browser.wait_for(f"document.getElementById('run').textContent.includes({end} + ' UTC')")
        still = browser.wait_for(f"[{newest}, document.getElementById('pause').textContent]")
        ticks = planner.metric_sum("dynaplan_load_ticks_total")
        until(lambda: planner.metric_sum("dynaplan_load_ticks_total") >= ticks + 3, "three more ticks")
        self.assertEqual(browser.ask(f"[{newest}, document.getElementById('pause').textContent]"), still)
        browser.press(" ")
        browser.wait_for(newest, lambda x: x > still[0])
        self.assertEqual(browser.complaints, [])

    def test_a_planner_that_goes_away_is_said_to_be_gone_and_is_found_again(self) -> None:
        engines, planner = self.fleet()
        engines.started()
        browser = self.enter(Browser())
        browser.visit(planner.url + "/")
        browser.wait_for(f"{STATE} === 'live'")
        self.assertEqual(browser.complaints, [])
        self.assertEqual(planner.stop(), 0)
        browser.wait_for(f"{STATE} === 'disconnected'")
        self.assertIn("reconnecting", browser.ask(NOW))
        browser.picture(PICTURES / "dashboard-disconnected.png")
        self.enter(live_planner(DYNAPLAN, self.path, engines.endpoints(), *SETTINGS, f"http.listen={planner.listen}"))
        browser.wait_for(f"{STATE} === 'live'")

    def test_a_healthy_start_is_a_warm_up_and_a_missed_target_is_red(self) -> None:
        browser = self.enter(Browser())  # first, because it can take longer than the warm-up
        engines, planner = self.fleet("policy.engine_silent_s=300", "model_name=llama", "namespace=chat")
        engines.started()
        browser.visit(planner.url + "/")
        browser.wait_for(f"{NOW}.trim() === 'Live' && {BLOCKING}.includes('only just connected')")
        self.assertNotIn("engines_missing", browser.ask(BLOCKING))
        self.assertRegex(browser.text("#run"), "model llama.*namespace chat")
        self.assertEqual(planner.call("PATCH", "/v1/config", {"itl": 2})[0], 200)
        browser.wait_for(TILES, lambda tiles: tiles["ITL (estimated)"][1] == "bad")
        self.assertEqual(browser.complaints, [])

    def test_a_prometheus_without_series_is_a_warning(self) -> None:
        prometheus = self.enter(http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmptyPrometheus))
        threading.Thread(target=prometheus.serve_forever, daemon=True).start()
        self.addCleanup(prometheus.shutdown)
        engines, planner = self.fleet(f"metric_pulling_prometheus_endpoint=http://127.0.0.1:{prometheus.server_port}",
                                      "throughput_adjustment_interval=2")
        engines.started()
        browser = self.enter(Browser())
        browser.visit(planner.url + "/")
        browser.wait_for(NOW, lambda text: "Live, 2 problems" in text and "Traffic metrics unavailable" in text and "dynamo_frontend" in text)
        self.assertEqual(browser.ask("document.querySelector('#connection p').dataset.level"), "warn")
        browser.picture(PICTURES / "dashboard-warning.png")
        self.assertEqual(browser.complaints, [])

    def test_without_engines_it_says_what_is_missing(self) -> None:
        hostile = '"><img src=x onerror=window.broken=1></script><script>window.broken=2</script>'
        planner = self.enter(live_planner(DYNAPLAN, self.path, ["tcp://127.0.0.1:9"], *SETTINGS, f"model_name={hostile}"))
        browser = self.enter(Browser())
        browser.visit(planner.url + "/")
        browser.wait_for(NOW, lambda text: "No engine has answered" in text)
        browser.wait_for(f"document.body.innerText.includes({json.dumps(hostile)})")
        self.assertEqual(browser.ask("[String(window.broken), document.querySelectorAll('img').length]"), ["undefined", 0])
        self.assertEqual(browser.complaints, [])


if __name__ == "__main__":
    run_with_browser()
