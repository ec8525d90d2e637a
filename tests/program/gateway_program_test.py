#!/usr/bin/env python3
"""`serve` with a gateway: real HAProxy, a real Prometheus, scripted pages and pushes, in front of stand-in engines.
Usage: gateway_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import http.client
import http.server
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

PROGRAM, ROOT = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / part) for part in ("docs/examples/llama_cpp", "tests/lint", "tests/support", "tests/live")]
sys.argv = sys.argv[:1]
sys.dont_write_bytecode = True

import case_runner  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from haproxy import HAProxy, find_haproxy  # noqa: E402
from journal_text import journal_text  # noqa: E402
from live_programs import BOUND_S, Planner, until  # noqa: E402
from live_servers import Prometheus, need  # noqa: E402
from query_proxy import QueryProxy  # noqa: E402

FAST = {"scrape.interval_s": 0.1, "load_adjustment_interval": 1, "throughput_adjustment_interval": 2, "policy.idle_windows": 1,
        "policy.averages_window_s": 2, "scale_down_window_s": 1, "startup_time_s": 1}


class Server(http.server.ThreadingHTTPServer):
    """Answers GET with `text`. Answers POST with the length of its body, once `open` is set."""

    def __init__(self, text):
        super().__init__(("127.0.0.1", 0), Handler)
        self.text, self.logins, self.paths, self.open = text, [], [], threading.Event()
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, text):
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        self.server.logins.append(self.headers["Authorization"])
        self.server.paths.append(self.path)
        self.answer(self.server.text)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.open.wait(BOUND_S)
        self.answer(str(len(body)))

    def log_message(self, *_):
        pass


class GatewayPlanner(Planner):
    def __init__(self, config):
        super().__init__(PROGRAM, "serve", "--config", config)

    def wait_for(self, state, reason=""):
        def reached():
            view = self.call("GET", "/v1/state")[1]["gateway"]
            return view["state"] == state and reason in view["reason"] and view
        return until(reached, f"{state}: {reason}")

    def apply(self, number):
        decision = self.decision(number)
        self.call("POST", f"/v1/decisions/{number}/complete")
        return decision["decode"], decision["reason"]


def post(address, size=10):
    with closing(http.client.HTTPConnection(address, timeout=BOUND_S)) as connection:
        connection.request("POST", "/v1/completions", b"x" * size)
        response = connection.getresponse()
        return response.status, response.read().decode()


class GatewayCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.list_engines()

    def list_engines(self, *urls):
        (self.folder / "next.txt").write_text("".join(f"{url}\n" for url in urls) or "[]")
        (self.folder / "next.txt").replace(self.folder / "engines.txt")

    def add_engine(self):
        engine = FakeVllm(0)
        self.addCleanup(engine.close)
        self.list_engines(engine.url)

    def server(self, text=""):
        server = Server(text)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def config(self, gateway, **more):
        path = self.folder / "planner.json"
        path.write_text(json.dumps({
            "mode": "agg", "ttft": 500, "itl": 30, "min_endpoint": 0, "decode_engine_num_gpu": 1, "http.listen": "127.0.0.1:0",
            "scrape.targets": [{"file": f"{self.folder}/engines.txt"}], "decisions.path": f"{self.folder}/decisions",
            "journal.dir": f"{self.folder}/journal", "report_output_dir": f"{self.folder}/reports", "gateway": gateway,
            **FAST, **more}, indent=1))
        return path

    def serve(self, **gateway):
        gateway = gateway if "push" in gateway else {"interval_s": 0.05, **gateway}
        planner = GatewayPlanner(self.config(gateway, **{"traffic.query_timeout_s": 30}))
        self.addCleanup(planner.close)
        return planner

    def events(self):
        text = journal_text(self.folder / "journal")
        return [json.loads(line) for line in re.findall(r'{"t":[^,]+,"event":"unserved"[^{}]*}', text) if "can_wake" in line]

    def wait_event(self, **fields):
        until(lambda: any(fields.items() <= event.items() for event in self.events()), str(fields))

    def total(self, name):
        return sum(event.get(name, 0) for event in self.events())

    def check_one_replica_stays(self, planner):
        until(lambda: "wake_unavailable" in str(planner.call("GET", "/v1/explain")[1]), "the idle replica is kept")
        self.assertEqual(planner.decisions(), [])


class RealHAProxy(GatewayCase):
    def start(self, backend="engines", **more):
        need("haproxy")
        proxy = HAProxy(find_haproxy(), self.folder, **more)
        self.addCleanup(proxy.stop)
        return proxy, self.serve(preset="haproxy", scrape_urls=[proxy.metrics_url], labels={"proxy": backend})

    def test_from_zero_to_zero_and_back_without_a_lost_request(self):
        proxy, planner = self.start()
        clients = self.enterContext(ThreadPoolExecutor())
        planner.wait_for("ok")
        until(lambda: planner.metric("dynaplan_load_ticks_total") > 1, "two ticks")
        self.assertEqual(planner.decisions(), [])
        size = 100_000  # more than HAProxy's buffer
        answers = [clients.submit(post, proxy.address, size)]
        self.assertEqual(planner.apply(0), (1, "scale_from_zero"))

        answers += [clients.submit(post, proxy.address, size) for _ in range(3)]
        backend = self.server()
        proxy.add(backend.address, 1)
        self.wait_event(waiting_decode=3)  # without the request that has reached the engine
        backend.open.set()
        self.assertEqual([answer.result() for answer in answers], [(200, str(size))] * 4)
        self.add_engine()
        self.assertEqual(planner.apply(1)[0], 0)

        proxy.route_to(backend.address, False)
        self.list_engines()
        answer = clients.submit(post, proxy.address)
        self.assertEqual(planner.apply(2), (1, "scale_from_zero"))
        proxy.route_to(backend.address, True)
        self.assertEqual(answer.result()[0], 200)
        self.assertEqual(planner.stop(), 0)
        self.assertEqual(self.total("rejected"), 0)
        self.assertNotIn("scale to zero", planner.err.text)
        replay = subprocess.run([PROGRAM, "replay", self.folder / "journal"], capture_output=True, text=True, timeout=BOUND_S)
        self.assertEqual(replay.returncode, 0, replay.stderr)

    def test_a_request_that_times_out_is_rejected(self):
        proxy, planner = self.start(queue_timeout_s=1)
        planner.wait_for("ok")
        self.assertEqual(post(proxy.address)[0], 503)
        self.wait_event(rejected=1)

    def test_a_wrong_backend_keeps_one_replica(self):
        self.add_engine()
        _, planner = self.start("engine")
        planner.wait_for("partial", "no series has the label proxy='engine'; found 'engines'")
        self.check_one_replica_stays(planner)
        self.assertEqual(planner.err.text.count("no series has the label"), 1)

    def test_a_gateway_that_is_down_keeps_one_replica(self):
        proxy, planner = self.start()
        self.wait_event(can_wake=True)
        proxy.stop()
        planner.wait_for("unavailable", proxy.metrics_url)
        self.add_engine()
        self.check_one_replica_stays(planner)
        planner.err.wait_for("gateway: .*does not scale to zero")


class OtherSources(GatewayCase):
    def test_own_series_with_a_token_that_changes(self):
        def page(n):
            return f'queue {n}\nhttp_total{{code="200"}} {10 * n}\nhttp_total{{code="429"}} {n}\nhttp_total{{code="503"}} {2 * n}\n'
        gateway, token = self.server(page(0)), self.folder / "token"
        token.write_text("first\n")
        planner = self.serve(scrape_urls=[f"http://{gateway.address}"], token_file=str(token), waiting="queue",
                             rejected='http_total{code=~"429|503"}', requests="http_total")
        planner.wait_for("ok")
        gateway.text = page(2)
        self.wait_event(waiting_decode=2, rejected=6, unrouted=26, can_wake=True)
        self.assertEqual(planner.apply(0), (1, "scale_from_zero"))
        self.assertEqual(set(gateway.logins), {"Bearer first"})
        token.write_text("second\n")
        until(lambda: gateway.logins[-1] == "Bearer second", "the new token")

    def test_an_outage_is_missed_requests_and_no_saving(self):
        gateway, engine = self.server("queue 0\nrejected_total 0\n"), self.enterContext(closing(FakeVllm(10)))
        self.list_engines(engine.url)
        planner = self.serve(scrape_urls=[f"http://{gateway.address}"], waiting="queue", rejected="rejected_total")

        def usage():
            return planner.call("GET", "/v1/usage")[1]["total"]
        until(lambda: usage()["compared_hours"] and usage()["requests_in_time"], "requests are served")
        self.list_engines()
        lost = time.monotonic()

        def outage_counts():
            gateway.text = f"queue 0\nrejected_total {int(200 * (time.monotonic() - lost))}\n"
            return total if (total := usage())["attainment"] < 0.3 else None
        total = until(outage_counts, "the rejected requests count as missed")
        self.assertIn("below_setting", total["marks"])
        self.assertLessEqual(max(total["saved_gpu_hours"], total["saved_gpu_hours_over_hpa"]), 1e-9)

    def test_an_envoy_url_can_have_a_filter_and_no_path(self):
        names = ("pending_active", "pending_overflow", "total")
        gateway = self.server("".join(f'envoy_cluster_upstream_rq_{name}{{envoy_cluster_name="a"}} 0\n' for name in names))
        query = r"?filter=^cluster\.(a|b)[.]"
        self.serve(preset="envoy", scrape_urls=[f"http://{gateway.address}{query}"], labels={"envoy_cluster_name": "a"}).wait_for("ok")
        self.assertEqual(set(gateway.paths), {"/stats/prometheus" + query})

    def test_a_blank_page_is_a_fresh_router_only_while_no_replica_runs(self):
        planner = self.serve(preset="sglang", scrape_urls=[f"http://{self.server().address}"])
        planner.wait_for("ok")
        idle = "because the fleet is idle. A request wakes it through smg_http_requests_total. None has come"
        until(lambda: idle in str(planner.call("GET", "/v1/explain")[1]), "the explanation")
        self.add_engine()
        planner.wait_for("partial", "missing series smg_http_requests_total")
        self.check_one_replica_stays(planner)

    def test_a_missing_queue_does_not_keep_a_replica_while_requests_are_read(self):
        self.add_engine()
        planner = self.serve(scrape_urls=["http://" + self.server("http_total 0\n").address], waiting="queue", requests="http_total")
        planner.wait_for("partial", "missing series queue")
        self.assertEqual(planner.apply(0)[0], 0)
        self.assertNotIn("does not scale to zero", planner.err.text)

    def test_one_push_wakes_the_fleet(self):
        planner = self.serve(push=True)
        until(lambda: planner.metric("dynaplan_load_ticks_total") > 0, "a tick")
        self.assertEqual(planner.call("POST", "/v1/gateway", {"requests": 1})[0], 204)
        self.assertEqual(planner.apply(0), (1, "scale_from_zero"))
        self.assertFalse(any("rejected" in event for event in self.events()))

    def prometheus(self, *gateways):
        need("prometheus")
        prometheus = Prometheus(self.folder, [gateway.address for gateway in gateways], {})
        self.addCleanup(prometheus.stop)
        return prometheus

    def test_a_pool_in_prometheus_is_selected_by_a_label_that_stays_text(self):
        pool = 'a"} or up{x=~".*|\\'

        def page(name, n=0):
            return (f"llm_d_epp_ready_endpoints{{name={json.dumps(name)}}} 0\nllm_d_epp_info 1\n"
                    + (f'llm_d_epp_flow_control_queue_size {n}\nllm_d_epp_request_error_total{{error_code="ResourceExhausted"}} {n}\n'
                       if n else ""))
        first, second, other = self.server(page(pool)), self.server(page(pool)), self.server(page("a", 50))
        prometheus = self.prometheus(first, second, other)
        planner = self.serve(preset="llm-d", prometheus_url=prometheus.url, labels={"name": pool, "job": "frontend"})
        planner.wait_for("unavailable", "failed to connect")
        prometheus.start()
        until(lambda: planner.wait_for("ok")["frontends"] == 2, "both processes")
        first.text, second.text, other.text = page(pool, 1), page(pool, 2), page("a", 90)
        self.wait_event(waiting_decode=3, can_wake=True)
        self.assertEqual(planner.apply(0), (1, "scale_from_zero"))
        self.assertEqual(self.total("rejected"), 3)

    def test_a_query_must_return_one_number(self):
        gateway = self.server("shed 0\n")
        prometheus = self.prometheus(gateway)
        prometheus.start()
        planner = self.serve(prometheus_url=prometheus.url, waiting_query="queue", rejected_rate_query="sum(shed)")
        for text, reason in (("", "returned no series"), ('queue{a="1"} 0\nqueue{a="2"} 0\n', "returned several series"),
                             ("queue NaN\n", "not a number")):
            gateway.text = "shed 0\n" + text
            planner.wait_for("partial", reason)
            planner.err.wait_for(f"gateway.waiting_query: .*{reason}")
        self.assertEqual({event["can_wake"] for event in self.events()}, {False})
        self.assertEqual(planner.decisions(), [])
        gateway.text = "shed 4\nqueue 7\n"
        self.wait_event(waiting_decode=7, can_wake=True)
        self.assertEqual(planner.apply(0), (1, "scale_from_zero"))
        event = until(lambda: [e for e in self.events() if e.get("rejected")], "rejections")[-1]
        self.assertAlmostEqual(event["rejected"] / event["window_s"], 4, places=3)

    def test_a_partial_answer_keeps_one_replica(self):
        prometheus = self.prometheus()
        prometheus.start()
        proxy = self.enterContext(QueryProxy(prometheus.url))
        proxy.added = {"isPartial": True}
        self.add_engine()
        planner = self.serve(prometheus_url=proxy.url, waiting_query="vector(0)")
        planner.wait_for("unavailable", "partial")
        self.check_one_replica_stays(planner)

    def test_invalid_promql_is_reported(self):
        prometheus = self.prometheus()
        prometheus.start()
        self.serve(prometheus_url=prometheus.url, request_rate_query="sum(").wait_for("unavailable", "parse error")


class Configuration(GatewayCase):
    def check(self, config):
        done = subprocess.run([PROGRAM, "config", "check", config], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
        return done.returncode, done.stdout + done.stderr

    def test_errors_name_the_setting_and_the_remedy(self):
        url = "http://gateway.invalid"
        scraped, queried = {"scrape_urls": [url]}, {"prometheus_url": url}
        for gateway, message in [
                ({"preset": "haproxy"}, "gateway.preset: requires gateway.scrape_urls"),
                (scraped, "gateway.scrape_urls: requires gateway.preset"),
                (scraped | {"preset": "nginx"}, "haproxy"),
                (scraped | {"preset": "haproxy"}, "{proxy: BACKEND}"),
                (scraped | {"preset": "envoy"}, "{envoy_cluster_name: CLUSTER}"),
                (scraped | {"preset": "llm-d", "labels": {'a="b",c': "d"}}, "gateway.labels: each entry"),
                (scraped | {"preset": "llm-d", "labels": {"a": ""}}, "gateway.labels"),
                (scraped | queried | {"preset": "llm-d"}, "gateway.prometheus_url: conflicts"),
                (scraped | {"push": True}, "conflicts with gateway.push"),
                (scraped | {"waiting_query": "a"}, "gateway.waiting_query: requires gateway.prometheus_url"),
                (scraped | {"waiting": "sum(a)"}, "for PromQL, use gateway.waiting_query"),
                (scraped | {"rejected": 'a{code=~"5.."}'}, "only plain values"),
                (scraped | {"waiting": "a", "token_file": "absent"}, "gateway.token_file: "),
                (scraped | {"waiting": "a", "tls_ca": "absent"}, "gateway.tls_ca: "),
                ({"scrape_urls": [url, url], "waiting": "a"}, "twice"),
                ({"scrape_urls": ["gateway:80"], "waiting": "a"}, "must start with http://"),
                ({"scrape_urls": ["http://a:b@gateway.invalid"], "waiting": "a"}, "use gateway.token_file"),
                ({"scrape_urls": [url + "?access_token=a"], "waiting": "a"}, "use gateway.token_file"),
                ({"scrape_urls": [url + "?filter=a b"], "waiting": "a"}, "percent-encode"),
                (scraped | {"preset": "sglang", "priorities": [0]}, "gateway.priorities: the series of sglang have no priority"),
                (scraped | {"preset": "llm-d", "priorities": ["batch"]}, "whole numbers"),
                (scraped | {"present": "up"}, "requires gateway.preset, or one of"),
                (queried | {"waiting_query": "a", "labels": {"a": "b"}}, "gateway.labels: does not apply to queries"),
                ({"push": True, "interval_s": 5}, "gateway.interval_s: does not apply")]:
            with self.subTest(gateway=gateway):
                status, output = self.check(self.config(gateway))
                self.assertNotEqual(status, 0, output)
                self.assertIn(message, output)
        self.assertIn("needs the API", self.check(self.config({"push": True}, **{"http.listen": "off"}))[1])
        classic = self.config({"push": True}, **{"optimization_target": "latency"})
        self.assertIn("gateway.push: needs the default policy", self.check(classic)[1])


if __name__ == "__main__":
    case_runner.run()
