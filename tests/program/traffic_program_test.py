#!/usr/bin/env python3
"""`dynaplan serve` with traffic: through a real Prometheus, and read from the frontend itself. Engines that could carry on as they
are get company because the forecast asks for it. Usage: traffic_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import http.server
import pathlib
import re
import subprocess
import sys
import threading
import time

DYNAPLAN, RECORDER, ROOT = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "program", "live")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from live_programs import LiveCase, Program, until  # noqa: E402
from live_servers import Prometheus, need  # noqa: E402

RATE = 400  # requests/s: many times what two engines carry


class Frontend:
    """A frontend's metrics page. Its counters follow the clock, so that a rate is the same however often they are read."""

    def __init__(self):
        self.started, self.frozen, self.rate = time.monotonic(), None, RATE
        frontend = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                page = frontend.page().encode()
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.send_header("Content-Length", str(len(page)))
                self.end_headers()
                self.wfile.write(page)

            def log_message(self, *_) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def page(self) -> str:
        n = int((self.frozen or time.monotonic() - self.started) * self.rate)
        lines = ["# TYPE dynamo_frontend_requests_started_total counter", f'dynamo_frontend_requests_started_total{{model="m"}} {n}']
        for name, each in (("input_sequence_tokens", 1000), ("output_sequence_tokens", 200)):
            lines += [f"# TYPE dynamo_frontend_{name} histogram", f'dynamo_frontend_{name}_bucket{{model="m",le="+Inf"}} {n}',
                      f'dynamo_frontend_{name}_sum{{model="m"}} {n * each}', f'dynamo_frontend_{name}_count{{model="m"}} {n}']
        return "\n".join(lines) + "\n"

    def freeze(self) -> None:
        self.frozen = time.monotonic() - self.started

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()


class TrafficSource(LiveCase):
    dynaplan, recorder = DYNAPLAN, RECORDER

    def setUp(self) -> None:
        super().setUp()
        self.frontend = Frontend()
        self.addCleanup(self.frontend.stop)

    def serve(self, *more: str):
        """Targets that the engines meet with ease: only demand can make the fleet grow."""
        return self.planner("", "--set", "itl=2000", "--set", "load_adjustment_interval=1", "--set",
                            "throughput_adjustment_interval=3", "--set", "enable_load_scaling=false", *more)

    def grows_by_forecast(self, planner) -> None:
        state = until(lambda: (s := planner.call("GET", "/v1/state")[1])["traffic"]["state"] == "known" and s, "known traffic")
        for name, expected in (("isl", 1000), ("osl", 200), ("window_s", 3)):
            self.assertAlmostEqual(state["traffic"][name], expected, 6, name)
        self.assertGreater(planner.decision(0)["decode"], 2)

        def forecast() -> float:
            found = re.search(r'dynaplan_forecast_requests_per_second\{bound="high"\} (\S+)', planner.call("GET", "/metrics")[1])
            return float(found[1]) if found else 0.0

        until(lambda: forecast() > 0.9 * RATE, "a forecast of the frontend's rate")

    def ends(self, planner) -> None:
        self.assertEqual(planner.stop(), 0)
        for segment in sorted((self.folder / "journal").iterdir()):
            replay = self.start(Program(DYNAPLAN, "replay", segment))
            self.assertEqual(replay.wait(), 0, replay.err.text)

    def test_traffic_out_of_prometheus_is_forecast_and_an_outage_is_said(self) -> None:
        need("prometheus")
        prometheus = Prometheus(self.folder, [self.frontend.address], {"dynamo_namespace": "ns_a_c76086f3"})
        self.addCleanup(prometheus.stop)
        prometheus.start()
        planner = self.serve("--set", f"metric_pulling_prometheus_endpoint={prometheus.url}", "--set", "namespace=ns-a", "--set",
                             "model_name=M")
        planner.err.wait_for(f"traffic: Prometheus at {prometheus.url}, metrics of the frontend")
        self.grows_by_forecast(planner)
        self.assertEqual(planner.metric('dynaplan_traffic_reading{state="known"}'), 1)
        self.assertGreater(planner.metric('dynaplan_traffic_requests_total{result="answered"}'), 0)
        self.assertGreater(planner.metric("dynaplan_traffic_reading_seconds_count"), 0)
        prometheus.stop()
        planner.err.wait_for("traffic: unknown: .*failed to connect")
        self.assertEqual(planner.metric('dynaplan_traffic_reading{state="unknown"}'), 1)
        prometheus.start()
        until(lambda: planner.metric('dynaplan_traffic_reading{state="known"}') == 1, "known again")
        self.ends(planner)

    def test_traffic_read_from_the_frontend_itself(self) -> None:
        planner = self.serve("--set", f"traffic.scrape_urls=http://{self.frontend.address}/metrics")
        planner.err.wait_for(f"traffic: metrics of the frontend at http://{self.frontend.address}/metrics")
        self.grows_by_forecast(planner)
        self.frontend.freeze()
        until(lambda: planner.metric('dynaplan_traffic_reading{state="idle"}') == 1, "idle traffic")
        self.ends(planner)

    def test_a_selector_that_matches_nothing_is_named_once(self) -> None:
        planner = self.serve("--set", f"traffic.scrape_urls=http://{self.frontend.address}", "--set", "model_name=llama")
        planner.err.wait_for("model_name: has not matched any series yet: no series has model 'llama'")
        self.assertEqual(planner.metric('dynaplan_traffic_never_matched{field="model_name"}'), 1)
        self.assertEqual(planner.call("GET", "/v1/state")[1]["traffic"]["never_matched"], ["model_name"])
        ticks = planner.metric("dynaplan_throughput_ticks_total")
        until(lambda: planner.metric("dynaplan_throughput_ticks_total") > ticks, "one more window")
        self.ends(planner)
        self.assertEqual(sum("has not matched" in line for line in planner.err.lines), 1)

    def test_what_cannot_be_asked_is_refused(self) -> None:
        for setting, *more in (["traffic.scrape_urls=frontend:8000"], ["metric_pulling_prometheus_endpoint=prometheus:9090"],
                               ["traffic.accept_length=true", "preset=dynamo"],
                               ["traffic.accept_length=true", "traffic.scrape_urls=http://127.0.0.1:9/metrics"]):
            words = [word for each in ("mode=decode", 'bus.endpoints=["tcp://127.0.0.1:9"]', setting, *more) for word in ("--set", each)]
            run = subprocess.run([DYNAPLAN, "serve", *words], capture_output=True, text=True, timeout=60)
            self.assertEqual(run.returncode, 2, run.stderr)
            self.assertIn(setting.split("=")[0] + ": ", run.stderr)


if __name__ == "__main__":
    case_runner.run()
