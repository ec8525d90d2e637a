#!/usr/bin/env python3
"""`serve` and `record` with scrape.targets, against fake vLLM engines on loopback.
Usage: scrape_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import pathlib
import signal
import ssl
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(ROOT / "tests" / "support")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from fake_vllm import Batcher, FakeVllm  # noqa: E402
from live_programs import BOUND_S, Planner, until  # noqa: E402

FAST = {"scrape.interval_s": 0.1, "load_adjustment_interval": 1, "policy.engine_silent_s": 2}


class Scraper(Planner):
    def __init__(self, config: pathlib.Path, env: dict | None = None):
        super().__init__(PROGRAM, "serve", "--config", config, env=env)

    def state(self) -> dict:
        return until(lambda: (answer := self.call("GET", "/v1/state"))[0] == 200 and answer[1], "the state")

    def ready(self, role: str = "decode") -> float:
        return self.metric(f'dynaplan_replicas{{role="{role}",state="ready"}}')

    def wait_for(self, **targets: int) -> None:
        until(lambda: all(self.metric(f'dynaplan_scrape_targets{{state="{state}"}}') == n for state, n in targets.items()), str(targets))

    def wait_ready(self, count: int, role: str = "decode") -> None:
        until(lambda: self.ready(role) == count, f"{count} ready")

    def wait_remark(self, text: str) -> None:
        until(lambda: text in str(self.state()["discovery"]["remarks"]), text)

    def holds(self) -> set[str]:
        return {hold["reason"] for hold in self.state()["holds"]}


class ScrapeCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "engines.txt"

    def engine(self, rate: float = 0, **more) -> FakeVllm:
        engine = FakeVllm(rate, **more)
        self.addCleanup(engine.close)
        return engine

    def config(self, targets: list, settings: dict | None = None) -> pathlib.Path:
        path = self.folder / "planner.json"
        path.write_text(json.dumps({"mode": "agg", "ttft": 500, "itl": 30, "scrape.targets": targets, "http.listen": "127.0.0.1:0",
                                    "decisions.path": f"{self.folder}/decisions", "journal.dir": f"{self.folder}/journal",
                                    "report_output_dir": f"{self.folder}/reports", **(settings or {})}))
        return path

    def serve(self, targets: list, settings: dict | None = None, base: dict = FAST, env: dict | None = None) -> Scraper:
        planner = Scraper(self.config(targets, {**base, **(settings or {})}), env)
        self.addCleanup(planner.close)
        return planner

    def run_program(self, *words, code: int = 0) -> str:
        done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def wait_scrapes(self, engine: FakeVllm, count: int) -> None:
        total = len(engine.requests) + count
        until(lambda: len(engine.requests) >= total, f"{count} more scrapes")


class Scaling(ScrapeCase):
    def test_minimal_configuration_scales_up_and_its_journal_replays(self):
        engines = [self.engine(35, seed=seed) for seed in range(2)]
        planner = self.serve([engine.url for engine in engines], base={})
        self.assertGreater(planner.decision(0)["decode"], 2)
        self.assertNotIn("traffic_unknown", planner.holds())
        self.assertEqual(planner.state()["discovery"]["workers"], {"decode": 2})
        self.assertEqual(planner.stop(), 0)
        self.assertNotRegex(planner.err.text, r"(?i)prometheus|FPM|forward-pass|bus\.")
        self.assertNotIn("capabilities", planner.err.text)
        self.run_program("replay", "journal")

    def test_rejections_and_latency_come_from_the_pages(self):
        engines = [self.engine(30, seed=seed) for seed in range(2)]
        for engine in engines:
            engine.batcher.max_in_flight = 8
        planner = self.serve([engine.url for engine in engines], {"itl": 100})
        self.assertGreater(planner.decision(0)["decode"], 2)
        measured = until(lambda: (m := planner.state().get("measured")) and m.get("rejected_rps") and m.get("attainment") and m, "outcomes")
        self.assertLess(measured["attainment"], 0.8)
        self.assertGreater(measured["ttft_ms"], 0)
        self.assertEqual(planner.stop(), 0)
        self.run_program("replay", "journal")

    def test_lengths_and_a_wrong_limit_come_from_the_pages(self):
        planner = self.serve([self.engine(12).url], {"advisory": True, "capabilities.decode.max_num_seqs": 2})
        planner.err.wait_for(r"(max_num_seqs is given as 2, but an engine has run at least)")
        until(lambda: 35 < (planner.state()["traffic"]["osl"] or 0) < 45, "the output length")
        self.assertAlmostEqual(planner.metric("dynamo_planner_observed_input_sequence_tokens"), 200, delta=10)
        self.assertEqual(planner.stop(), 0)
        self.assertEqual(planner.err.text.count("capabilities.decode.max_num_seqs"), 1)

    def test_a_paused_engine_is_no_replica_and_its_requests_are_misses(self):
        engines = [self.engine(10, seed=seed) for seed in range(2)]
        planner = self.serve([engine.url for engine in engines], {"advisory": True, "itl": 100})
        planner.wait_ready(2)
        engines[0].pause()
        planner.wait_ready(1)
        planner.wait_remark("asleep or paused")
        until(lambda: ((planner.state().get("measured") or {}).get("attainment") or 1) < 0.75, "misses")
        self.assertEqual(planner.stop(), 0)
        self.run_program("replay", "journal")

    def test_a_model_in_the_query_reaches_the_engine(self):
        engine = self.engine()
        self.serve([engine.url + "?model=org/name:Q4"]).wait_ready(1)
        self.assertEqual(engine.requests[0], "/metrics?model=org/name:Q4")

    def test_recording_replays(self):
        output = self.run_program("record", "--config", self.config([self.engine(10).url], FAST), "--out", "run.journal", "--reports", "10")
        self.assertIn("10 FPMs (0 messages rejected, 0 lost)", output)
        self.run_program("replay", "run.journal")

    def test_hanging_engine_blocks_scale_down_until_it_recovers(self):
        engines = [self.engine(1, seed=seed) for seed in range(4)] + [self.engine(1, fault="hang")]
        planner = self.serve([engine.url for engine in engines], {"itl": 100, "ttft": 2000, "scale_down_window_s": 1, "startup_time_s": 1})
        until(lambda: planner.metric("dynaplan_load_ticks_total") >= 10, "enough ticks for a scale-down")
        self.assertRegex(self.run_program("control", "--url", planner.url, "--explain", "--stages"),
                         r"Recommend: [1-4] replica.*Scale-down is blocked, because some engines report no metrics")
        self.assertEqual((planner.ready(), planner.decisions()), (5, []))
        engines[-1].fault = None
        self.assertLess(planner.decision(0)["decode"], 5)

    def test_loading_and_stopped_engines_are_not_replicas_and_block_nothing(self):
        first, second = self.engine(), self.engine(fault="loading")
        planner = self.serve([first.url, f"localhost:{second.port}"])
        planner.wait_remark("is not ready: HTTP status 503")
        until(lambda: planner.ready() == 1 and not planner.holds(), "1 replica and no hold")
        second.fault = None
        planner.wait_ready(2)
        second.close()
        until(lambda: planner.ready() == 1 and not planner.holds(), "1 replica and no hold")

    def test_disaggregated_engines_need_a_role(self):
        planner = self.serve([{"url": self.engine().url, "role": role} for role in ("prefill", "decode")] + [self.engine().url],
                             {"mode": "disagg"})
        planner.wait_for(up=2)
        planner.wait_remark("give the target role")
        self.assertEqual(planner.state()["discovery"]["workers"], {"prefill": 1, "decode": 1})


class Responses(ScrapeCase):
    def test_bad_responses_leave_a_replica_with_an_unknown_load(self):
        good, bad = self.engine(), self.engine()
        planner = self.serve([good.url, bad.url])
        planner.wait_ready(2)
        for fault, padding, message in [("html", "", "is HTML"), (404, "", "--enable-metrics"), (503, "", "status 503"),
                                        ("disconnect", "", "unknown load"), ("truncated", "", "unknown load"),
                                        (None, "#" * (9 << 20), "exceeds 8388608 bytes"), ("html", "", "is HTML")]:
            with self.subTest(fault=fault):
                bad.fault, bad.padding = fault, padding
                planner.wait_remark(message)
                self.wait_scrapes(bad, 2)
                self.assertEqual(planner.ready(), 2)
                bad.fault, bad.padding = None, ""
                planner.wait_for(up=2)
        self.assertEqual(planner.err.text.count("is HTML"), 1)

    def test_reset_and_frozen_counters_are_reported(self):
        engine = self.engine(40)
        planner = self.serve([engine.url], {"advisory": True})
        until(lambda: planner.metric("dynaplan_fpm_decoded_total") >= 10, "reports")
        engine.restart()
        planner.err.wait_for("unknown load: counters decreased")
        self.wait_scrapes(engine, 5)
        with engine.lock:
            engine.batcher.running, engine.batcher.waiting = [1], []
            engine.batcher.advance = lambda rate: None
        planner.wait_remark("do not advance")
        self.assertEqual(planner.ready(), 1)

    def test_idle_rank_does_not_hide_a_stalled_one(self):
        engine = self.engine()
        stalled = Batcher()
        stalled.running = [1]
        samples = [line for line in stalled.page().splitlines(keepends=True) if not line.startswith("#")]
        engine.padding = "".join(samples).replace('engine="0"', 'engine="1"')
        planner = self.serve([engine.url])
        planner.wait_remark("do not advance")
        self.assertIn("engines_missing", planner.holds())

    def test_hanging_engine_delays_neither_others_nor_shutdown(self):
        good, hanging = self.engine(), self.engine(fault="hang")
        planner = self.serve([hanging.url, good.url], {"scrape.timeout_s": 3600})
        self.wait_scrapes(good, 10)
        self.assertEqual((len(hanging.requests), len(good.connections)), (1, 1))
        self.assertEqual(planner.stop(), 0)

    def test_a_page_that_comes_after_its_timeout_is_a_reading(self):
        planner = self.serve([self.engine(fault="late").url], {"scrape.timeout_s": 0.05})
        until(lambda: planner.state()["bus"]["received"] >= 2, "late pages give reports")

    def test_redirects_and_closed_connections(self):
        absolute, relative, closing, looping, foreign, other = engines = [self.engine() for _ in range(6)]
        absolute.redirect, relative.redirect = absolute.url + "/metrics/", "/metrics/"
        looping.redirect, foreign.redirect = "/metrics", other.url + "/metrics"
        closing.keep_alive = False
        planner = self.serve([engine.url for engine in engines[:-1]], {"scrape.timeout_s": BOUND_S})
        planner.wait_for(up=3, unknown=2)
        self.wait_scrapes(closing, 5)
        self.assertEqual((absolute.requests.count("/metrics"), other.requests), (1, []))
        self.assertNotIn(closing.worker_id + " has an unknown load", planner.err.text)

    def test_tls_and_a_rotated_token(self):
        key, certificate, token = (self.folder / name for name in ("key.pem", "cert.pem", "token"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=engine",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        engine = self.engine(tls=tls)
        engine.token = "new-secret"
        token.write_text("old-secret\n")
        planner = self.serve([engine.url], {"scrape.tls_ca": str(certificate), "scrape.token_file": str(token)})
        planner.wait_remark("401; check scrape.token_file")
        token.write_text("new-secret\n")
        planner.wait_for(up=1)
        self.assertNotIn("secret", planner.err.text)

    def test_engine_in_traffic_scrape_urls_points_to_scrape_targets(self):
        engine = self.engine()
        planner = self.serve([engine.url], {"traffic.scrape_urls": [engine.url], "throughput_adjustment_interval": 3})
        self.assertIn("scrape.targets", planner.err.wait_for("not a frontend.*"))


class TargetFiles(ScrapeCase):
    def test_formats(self):
        a, b = self.engine(), self.engine()
        planner = self.serve([{"file": str(self.file)}])
        planner.err.wait_for("engines.txt: No such file.*waiting for a valid list")
        group = {"targets": [a.worker_id], "labels": {"job": "vllm", "worker_id": "json"}}
        for text, ids in [(f"\ufeff# engines\r\n\r\n  {a.url}/ # first\r\n{b.worker_id}\r\n{a.url}/metrics", {a.worker_id, b.worker_id}),
                          (json.dumps([group], indent="\t"), {"json"}),
                          (f"# engines\n---\n- targets:\n  - {b.worker_id}\n  labels: {{worker_id: yaml, role: decode}}\n", {"yaml"}),
                          (json.dumps([a.url]), {a.worker_id}), ("[]\n", set())]:
            (self.folder / "new").write_text(text)
            (self.folder / "new").rename(self.file)
            until(lambda: {engine["worker_id"] for engine in planner.state()["engines"]} == ids, text)

    def test_config_map_update_keeps_unchanged_targets(self):
        a, b = self.engine(), self.engine()
        self.file.symlink_to("..data/engines.txt")
        planner = self.serve([{"file": str(self.file)}], {"scrape.timeout_s": BOUND_S})
        for version, engines in enumerate([[a], [a, b], [a]]):
            (self.folder / f"..{version}").mkdir()
            (self.folder / f"..{version}/engines.txt").write_text("\n".join(engine.url for engine in engines))
            (self.folder / "..new").symlink_to(f"..{version}")
            (self.folder / "..new").rename(self.folder / "..data")
            planner.wait_ready(len(engines))
        self.assertEqual(len(a.connections), 1)

    def test_an_engine_that_is_skipped_for_its_id_blocks_scale_down(self):
        a, b = self.engine(), self.engine()
        self.file.write_text(a.url + "\n")
        planner = self.serve([{"file": str(self.file)}])
        planner.wait_ready(1)
        until(lambda: "engines_missing" not in planner.holds(), "no hold")
        self.file.write_text(json.dumps([{"targets": [a.worker_id, b.worker_id], "labels": {"worker_id": a.worker_id}}]))
        planner.wait_remark("set a unique worker_id; scale-down is blocked")
        self.assertIn("engines_missing", planner.holds())

    def test_bad_file_keeps_the_previous_targets(self):
        a, b = self.engine(), self.engine()
        good = f"{a.url}\n{b.url}/metrics\n"
        self.file.write_text(good)
        planner = self.serve([{"file": str(self.file)}])
        planner.wait_ready(2)
        for text, message in [("", ":1: the file lists no targets"), (good[:-4], ":2: the line looks cut off"),
                              (f"{a.url}\n\nengine two\n", ":3: expected one URL"), (f'[\n\n\n{{"targets": ["{a.worker_id}"', r":4: "),
                              (f"http://me:hunter2@{a.worker_id}\n", ":1: a URL must not contain credentials"),
                              (f"{a.url}\n" * 2001, ":2001: exceeds the limit of 2000"), ("#" * (2 << 20), ": exceeds the limit"),
                              ('\n["http://me:hunter2@', ":2: "), (None, ": No such file")]:
            with self.subTest(message=message):
                self.file.unlink()
                if text is not None:
                    self.file.write_text(text)
                planner.err.wait_for(f"warning.*engines.txt{message}.*keeping the previous targets")
                self.assertEqual((planner.ready(), planner.state()["discovery"]["state"]), (2, "stale"))
                self.assertIn("engines_missing", planner.holds())
        self.assertNotIn("hunter2", planner.err.text)
        self.file.write_text(b.url)
        planner.wait_ready(1)
        self.assertEqual(planner.state()["discovery"]["state"], "ok")
        until(lambda: not planner.holds(), "the hold ends")


class Settings(ScrapeCase):
    URL = "http://127.0.0.1:1"  # `config check` does not connect

    def test_invalid_targets(self):
        for targets, message in [([{"role": "decode"}], "exactly one of"), ([{"url": self.URL, "file": "x"}], "exactly one of"),
                                 ([{"url": self.URL, "port": 1}], "only to a service"),
                                 ([{"url": self.URL, "path": "/m"}], "put it in the URL"),
                                 ([{"service": "s", "path": "m"}], "start with /"),
                                 ([{"file": "x", "worker_id": "a"}], "only to a url"),
                                 ([{"url": self.URL, "worker_id": "a b"}], "without spaces"), ([{"fille": "x"}], "did you mean file"),
                                 (["engines.txt"], "expected one URL"), (["tcp://127.0.0.1:1"], "must start with http"),
                                 (["me:hunter2@127.0.0.1:1"], "credentials"), ([self.URL + "?key=hunter2"], "credentials"),
                                 ([self.URL, self.URL + "/metrics"], "listed twice"), ([self.URL, self.URL + "/b"], "unique worker_id"),
                                 ([{"url": self.URL, "role": "prefill"}], "has no role prefill"), ([self.URL] * 2001, "limit of 2000")]:
            with self.subTest(message=message):
                output = self.run_program("config", "check", self.config(targets), code=2)
                self.assertIn(message, output)
                self.assertNotIn("hunter2", output)

    def test_conflicting_settings(self):
        for name, value, code, message in [
                ("bus.endpoints", ["ipc://x"], 2, "conflicts with"), ("discovery.backend", "file", 2, "conflicts with"),
                ("preset", "dynamo", 2, "remove preset: dynamo"), ("policy.algorithm", "classic", 2, "classic has been removed"),
                ("optimization_target", "latency", 2, "remove optimization_target"), ("scrape.interval_s", 30, 2, "engine_silent_s"),
                ("scrape.interval_s", 30, 2, "load_adjustment_interval"), ("scrape.token_file", "none", 2, "No such file"),
                ("scrape.tls_ca", "none", 2, "No such file"), ("bus.plane", "event", 0, "no effect with scrape.targets"),
                ("min_endpoint", 0, 0, "needs a traffic source"),
                ("mode", "disagg", 0, "needs role"), ("enable_throughput_scaling", True, 0, "default Prometheus address"),
                ("scrape.targets", [{"file": "none"}], 0, "none: No such file")]:
            with self.subTest(name=name):
                self.assertIn(message, self.run_program("config", "check", self.config([self.URL], {name: value}), code=code))
        self.assertIn("no effect without scrape.targets", self.run_program("config", "check", self.config([], {"scrape.input_length": 9})))

    def test_shown_configuration_loads_again(self):
        targets = [{"url": self.URL, "worker_id": "a", "role": "decode"}, {"service": "vllm", "port": "8000"}, {"file": "engines.txt"}]
        (self.folder / "shown.yaml").write_text(self.run_program("config", "show", self.config(targets, {"decode_engine_num_gpu": 1})))
        shown = self.run_program("config", "show", "shown.yaml")
        self.assertIn(json.dumps(targets, separators=(",", ":")), shown)
        self.assertNotIn("with scrape.targets", shown)

    def test_dynamo_variables_do_not_select_another_source(self):
        other = self.engine()
        planner = self.serve([self.engine().url], env={"ETCD_ENDPOINTS": other.url, "DYN_DISCOVERY_BACKEND": "etcd"})
        planner.wait_ready(1)
        self.assertEqual((planner.state()["discovery"]["backend"], other.connections), ("scrape", []))

    def test_a_reload_takes_new_targets(self):
        planner = self.serve([self.engine().url])
        planner.wait_ready(1)
        self.config([(other := self.engine()).url], FAST)
        planner.process.send_signal(signal.SIGHUP)
        planner.err.wait_for("restarting its planner for scrape.targets")
        self.wait_scrapes(other, 2)


if __name__ == "__main__":
    case_runner.run()
