#!/usr/bin/env python3
"""The `latency` and `unserved` events that `dynaplan serve` journals for a scripted frontend: scraped, through a real Prometheus,
and discovered. Usage: frontend_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import http.server
import json
import pathlib
import re
import socket
import sys
import tempfile
import threading
import unittest
from typing import Any

DYNAPLAN, ROOT = sys.argv[1], pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "program", "live")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from dynamo_records import card, card_key, channel, channel_key, file_name  # noqa: E402
from journal_text import journal_text  # noqa: E402
from live_programs import Planner, Program, decode_planner, until  # noqa: E402
from live_servers import Prometheus, need  # noqa: E402
from query_proxy import QueryProxy  # noqa: E402


def page(served: int = 0, rejected: int = 0, waiting: int = 0, *, model: str = "model", other_ready: int = 0) -> str:
    """Each served request has a TTFT of 0.25 s and 10 more tokens at 0.02 s. Like Dynamo, it omits counters that are 0."""
    lines = ["disconnected_clients 0", f'model_ready{{model="{model}"}} 1', f'model_ready{{model="other"}} {other_ready}',
             f'queued_requests{{model="{model}"}} {waiting + 1}',
             f'router_queue_pending_requests{{model="{model}",worker_type="decode"}} {waiting}']
    if rejected:
        lines += [f'requests_total{{model="{model}",status="error",error_type="overload"}} {rejected}',
                  f'model_rejection_total{{model="{model}"}} {rejected}']
    histograms = (("time_to_first_token_seconds", served, 0.25), ("inter_token_latency_seconds", 10 * served, 0.02))
    for name, count, each in histograms if served else ():
        lines += [f'{name}_bucket{{model="{model}",le="{bound}"}} {count if each <= float(bound) else 0}' for bound in ("0.1", "1", "+Inf")]
        lines += [f'{name}_sum{{model="{model}"}} {count * each}', f'{name}_count{{model="{model}"}} {count}']
    return "".join(f"dynamo_frontend_{line}\n" for line in lines)


class Frontend(http.server.ThreadingHTTPServer):
    def __init__(self, text: str) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.text = text
        self.tenants: list[str | None] = []  # one entry per request
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    server: Frontend

    def do_GET(self) -> None:
        body = self.server.text.encode()
        self.server.tenants.append(self.headers["X-Tenant"])
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class FrontendEvents(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.silent = f"127.0.0.1:{self.enterContext(socket.create_server(('127.0.0.1', 0))).getsockname()[1]}"  # never answers

    def frontend(self, text: str) -> Frontend:
        server = Frontend(text)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def serve(self, *settings: str) -> Planner:
        settings = ("traffic.scrape_interval_s=0.05", "traffic.headers=X-Tenant=a", *settings)
        planner = decode_planner(DYNAPLAN, self.folder, f"tcp://{self.silent}",
                                 *(word for setting in settings for word in ("--set", setting)))
        self.addCleanup(planner.close)
        return planner

    def events(self, kind: str) -> list[dict[str, Any]]:
        text = journal_text(self.folder / "journal")
        return [json.loads(line) for line in re.findall(rf'{{"t":[^,]+,"event":"{kind}"(?:[^{{}}]|{{[^{{}}]*}})*}}', text)]

    def wait_for(self, planner: Planner, state: str, frontends: int) -> dict[str, Any]:
        def reached() -> dict[str, Any] | None:
            view = planner.call("GET", "/v1/state")[1]["frontend"]
            return view if (view["state"], view["frontends"]) == (state, frontends) else None
        return until(reached, f"{frontends} frontends, {state}")

    def check_totals(self, planner: Planner, served: int, rejected: int, waiting: int) -> None:
        """Waits for two windows with the final queue, so that a repeated increase would show."""
        until(lambda: sum(e.get("waiting_decode") == waiting for e in self.events("unserved")) > 1, "the queue in the journal")
        self.assertEqual(planner.stop(), 0)
        latency = [event for event in self.events("latency") if "ttft" in event]
        self.assertEqual(latency[-1]["ttft"]["up_to_ms"], [100, 1000])
        self.assertGreater(latency[-1]["pending"], waiting)
        for name, counts, sum_ms in (("ttft", [0, served, 0], 250 * served), ("itl", [10 * served, 0, 0], 200 * served)):
            self.assertEqual([sum(column) for column in zip(*(event[name]["counts"] for event in latency), strict=True)], counts)
            self.assertAlmostEqual(sum(event[name]["sum_ms"] for event in latency), sum_ms)
        self.assertEqual(sum(event.get("rejected", 0) for event in self.events("unserved")), rejected)
        replay = Program(DYNAPLAN, "replay", str(self.folder / "journal"))
        self.addCleanup(replay.close)
        self.assertEqual(replay.wait(), 0, replay.err.text)

    def test_scrapes_sum_over_frontends_while_one_hangs(self) -> None:
        first, second = self.frontend(page()), self.frontend(page(100, 100))
        urls = [f"http://{address}" for address in (first.address, second.address, self.silent)]
        planner = self.serve(f"traffic.scrape_urls={json.dumps(urls)}", "model_name=model", "enable_throughput_scaling=false")
        self.assertIn(urls[2], self.wait_for(planner, "partial", 2)["reason"])
        first.text, second.text = page(7, 3, 4), page(101, 102, 5)
        self.check_totals(planner, served=8, rejected=5, waiting=9)
        self.assertEqual(sum("frontend: " + urls[2] in line for line in planner.err.lines), 1)
        self.assertEqual(set(first.tenants), {"a"})

    def test_another_ready_model_can_wake_the_fleet(self) -> None:
        frontend = self.frontend(page(other_ready=1))
        self.serve(f"traffic.scrape_urls=http://{frontend.address}", "model_name=model")
        until(lambda: any(event["can_wake"] for event in self.events("unserved")), "can_wake")
        self.assertFalse(self.events("unserved")[0]["can_wake"])
        frontend.text = page()
        until(lambda: not self.events("unserved")[-1]["can_wake"], "the other model has left")

    def test_prometheus_gives_each_sample_once_and_recovers(self) -> None:
        need("prometheus")
        first, second = self.frontend(page()), self.frontend(page(100, 100))
        prometheus = Prometheus(self.folder, [first.address, second.address], {"dynamo_namespace": "ns_a"})
        self.addCleanup(prometheus.stop)
        planner = self.serve(f"metric_pulling_prometheus_endpoint={prometheus.url}", "namespace=ns-a", "model_name=model",
                             "traffic.query_timeout_s=30")
        self.assertIn("failed to connect", until(lambda: self.wait_for(planner, "unavailable", 0)["reason"], "a reason"))
        prometheus.start()
        self.assertEqual(self.wait_for(planner, "ok", 2)["source"], f"Prometheus at {prometheus.url}")
        first.text, second.text = page(7, 3, 4), page(101, 102, 5)
        self.check_totals(planner, served=8, rejected=5, waiting=9)
        self.assertLessEqual(len(self.events("latency")), len(first.tenants) + len(second.tenants))

    def test_a_server_with_exact_names_warnings_and_partial_responses(self) -> None:
        need("prometheus")
        frontend = self.frontend(page())
        prometheus = Prometheus(self.folder, [frontend.address], {})
        self.addCleanup(prometheus.stop)
        prometheus.start()
        proxy = self.enterContext(QueryProxy(prometheus.url))
        proxy.added = {"warnings": ["a store is down"]}
        planner = self.serve(f"metric_pulling_prometheus_endpoint={proxy.url}", "model_name=model", "traffic.query_timeout_s=30")
        self.wait_for(planner, "ok", 1)
        proxy.added = {"isPartial": True}
        planner.err.wait_for("frontend: .*partial data.*queue are unknown")
        self.assertEqual(planner.err.text.count("warns: 'a store is down'"), 1)
        proxy.added = {}
        self.wait_for(planner, "ok", 1)

    def serve_with_discovery(self, frontend: Frontend, *settings: str) -> Planner:
        load = channel(7, f"tcp://{self.silent}") | {"topic": "kv_metrics"}
        for key, record in ((card_key(7), card(7)), (channel_key(7).replace("forward-pass-metrics", "kv_metrics"), load)):
            folder = self.folder / "store" / "v1" / key.split("/")[1]
            folder.mkdir(parents=True)
            (folder / file_name(key)).write_text(json.dumps(record))
        return self.serve("discovery.backend=file", f"discovery.path={self.folder}/store",
                          f"traffic.frontend_port={frontend.server_port}", *settings)

    def test_a_frontend_beside_a_worker_is_discovered(self) -> None:
        frontend = self.frontend(page(other_ready=1))
        planner = self.serve_with_discovery(frontend)
        self.assertEqual(self.wait_for(planner, "ok", 1)["source"], f"discovered at http://{frontend.address}/metrics")
        frontend.text = page(7, 3, 4, other_ready=1)
        self.check_totals(planner, served=7, rejected=3, waiting=4)
        self.assertEqual({event["can_wake"] for event in self.events("unserved")}, {False})
        self.assertEqual(set(frontend.tenants), {None})

    def check_not_read(self, planner: Planner) -> None:
        until(lambda: planner.metric("dynaplan_load_ticks_total") > 1, "two ticks")
        self.wait_for(planner, "none", 0)
        self.assertEqual(planner.stop(), 0)
        self.assertEqual(self.events("unserved"), [])

    def check_foreign(self, text: str) -> None:
        frontend = self.frontend(text)
        planner = self.serve_with_discovery(frontend, "load_adjustment_interval=1")
        until(lambda: len(frontend.tenants) > 1, "two scrapes")
        self.check_not_read(planner)

    def test_the_frontend_of_another_model_is_not_ours(self) -> None:
        self.check_foreign(page(model="stranger"))

    def test_the_frontend_of_another_namespace_is_not_ours(self) -> None:
        self.check_foreign(page() + 'dynamo_component_router_requests_total{dynamo_namespace="staging"} 1\n')

    def test_discovery_can_be_turned_off(self) -> None:
        frontend = self.frontend(page())
        planner = self.serve_with_discovery(frontend, "traffic.discover_frontend=false", "load_adjustment_interval=1")
        self.check_not_read(planner)
        self.assertIn("traffic.frontend_port: has no effect", planner.err.text)
        self.assertEqual(frontend.tenants, [])

    def test_the_classic_policy_gets_no_events(self) -> None:
        frontend = self.frontend(page())
        planner = self.serve(f"traffic.scrape_urls=http://{frontend.address}", "optimization_target=latency", "load_adjustment_interval=1")
        self.check_not_read(planner)
        self.assertIn("traffic.scrape_interval_s: has no effect", planner.err.text)


if __name__ == "__main__":
    case_runner.run()
