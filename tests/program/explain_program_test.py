#!/usr/bin/env python3
"""`control --explain` and the log say why a scraped fleet does not scale down.
Usage: explain_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import datetime
import json
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[3]).resolve()
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(ROOT / "tests" / "support")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from live_programs import BOUND_S, Planner, until  # noqa: E402

SETTINGS = {"mode": "agg", "ttft": 2000, "itl": 100, "http.listen": "127.0.0.1:0", "scrape.interval_s": 0.1, "load_adjustment_interval": 1,
            "policy.engine_silent_s": 2}


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def engine(self, **options) -> FakeVllm:
        engine = FakeVllm(1, **options)
        self.addCleanup(engine.close)
        return engine

    def serve(self, engines: list[FakeVllm] | None = None, **settings) -> Planner:
        targets = [engine.url for engine in engines or [self.engine(seed=seed) for seed in range(3)]]
        config = self.folder / "planner.json"
        config.write_text(json.dumps({**SETTINGS, "scrape.targets": targets, "decisions.path": f"{self.folder}/decisions",
                                      "journal.dir": f"{self.folder}/journal", "report_output_dir": f"{self.folder}/reports", **settings}))
        planner = Planner(PROGRAM, "serve", "--config", config)
        self.addCleanup(planner.close)
        return planner

    def run_program(self, *words, code: int = 0) -> str:
        done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def explain(self, planner: Planner, pattern: str) -> str:
        """The output of `control --explain --stages`, once it matches."""
        def matches():
            if planner.call("GET", "/v1/explain")[0] != 200:
                return None
            text = self.run_program("control", "--url", planner.url, "--explain", "--stages")
            return re.search(pattern, text) and text
        return until(matches, pattern)


class Explain(Case):
    def test_a_hold_comes_first_and_the_failing_target_is_named(self) -> None:
        hung = self.engine(fault="hang")
        planner = self.serve([self.engine(), self.engine(seed=1), hung])
        lines = self.explain(planner, rf"(?s)Outcomes: .*warning: .*:{hung.port} .*timed out").splitlines()
        self.assertRegex(lines[0],
                         r"^Scale-down is blocked, because some engines report no metrics[a-z ]*\. This ends ")
        for answer in (planner.call("GET", "/v1/explain")[1], planner.call("GET", "/v1/status")[1]["deployments"][0]):
            self.assertIn("engines_missing", answer["roles"]["decode"]["reasons"])
        stages = [match[1] for line in lines if (match := re.match(r"  (\w+): ", line))]
        self.assertEqual(stages, ["Demand", "Capacity", "Outcomes", "Recommend", "Stabilize", "Hold", "Limit"])

    def test_the_window_is_known_before_a_startup_was_measured(self) -> None:
        planner = self.serve(startup_time_s=200)
        self.assertIn("The scale-down window is 400 s.", self.explain(planner, r"^Keeping 3 replicas.*stabilization window"))
        self.assertEqual(planner.metric("dynaplan_shrink_after_seconds"), 400)

    def test_the_earliest_scale_down_is_when_the_decision_comes(self) -> None:
        planner = self.serve(scale_down_window_s=8)
        self.explain(planner, r"^.* earliest scale-down is in about [1-4] s")
        earliest = planner.call("GET", "/v1/explain")[1]["roles"]["decode"]["scale_down_at"]
        published = datetime.datetime.fromisoformat(planner.decision(0)["published_at"])
        self.assertAlmostEqual(published.timestamp(), earliest, delta=3)

    def test_the_minimum_is_named_instead_of_the_window(self) -> None:
        text = self.explain(self.serve(min_endpoint=3), r"^Keeping 3 replicas, because the minimum replica count applies")
        self.assertNotIn("earliest", text)

    def test_an_unreachable_target_is_explained_and_logged_once(self) -> None:
        planner = self.serve(itl=5)
        self.explain(planner, r"\n  Even an idle replica misses the ITL target of 5 ms")
        ticks = planner.metric("dynaplan_load_ticks_total")
        until(lambda: planner.metric("dynaplan_load_ticks_total") >= ticks + 2, "two more ticks")
        self.assertEqual(planner.stop(), 0)
        self.assertEqual(len(re.findall(r"warning .*misses the ITL target of 5 ms.*\(sla_unreachable\)", planner.err.text)), 1)

    def test_another_server_is_named_by_its_url(self) -> None:
        url = f"http://127.0.0.1:{self.engine(fault=404).port}"
        self.assertIn(f"{url}/v1/config returned HTTP 404", self.run_program("control", "--url", url, code=1))


class Log(Case):
    def test_advisory_mode_logs_each_recommendation_once(self) -> None:
        planner = self.serve(advisory=True, scale_down_window_s=1, min_endpoint=2)
        self.assertRegex(planner.err.text, r"starting dynaplan \S+ \(mode agg, preset dynaplan\)")
        planner.err.wait_for("advisory mode is on")
        planner.err.wait_for(r"advisory: would scale replicas 3 -> 2 \(scale_down\)")
        self.assertIn("Advisory mode is on", self.explain(planner, "^Would scale from 3 to 2 replicas"))
        ticks = planner.metric("dynaplan_load_ticks_total")
        until(lambda: planner.metric("dynaplan_load_ticks_total") >= ticks + 2, "two more ticks")
        gauges = ('dynaplan_recommended_replicas{role="decode"}', "dynamo_planner_predicted_num_decode_replicas")
        self.assertEqual([planner.metric(name) for name in gauges], [2, 2])
        self.run_program("control", "--url", planner.url, "min_endpoint=3")
        planner.err.wait_for("advisory: would keep replicas at 3")
        self.assertEqual([planner.metric(name) for name in gauges], [3, 2])
        self.assertEqual(planner.err.text.count("would scale"), 1)

    def test_no_count_is_recommended_while_the_engines_cannot_be_counted(self) -> None:
        planner = self.serve([self.engine(fault="loading") for _ in range(3)], advisory=True)
        until(lambda: planner.metric("dynaplan_load_ticks_total") >= 4, "four ticks")
        self.assertNotIn("dynaplan_recommended_replicas{", planner.call("GET", "/metrics")[1])

    def test_reload_and_restart_log_the_values_that_they_revert(self) -> None:
        engines = [self.engine()]
        planner = self.serve(engines)
        self.run_program("control", "--url", planner.url, "advisory=true")
        planner.process.send_signal(signal.SIGHUP)
        planner.err.wait_for("configuration: 1 field changed: advisory: true -> false")
        planner.err.wait_for("advisory mode is off")
        self.run_program("control", "--url", planner.url, "min_endpoint=2")
        self.assertEqual(planner.stop(), 0)
        self.serve(engines).err.wait_for("configuration: 1 field changed: min_endpoint: 2 -> 1")
        self.assertIn("A restart or SIGHUP reverts", self.run_program("control", "--help"))

    def test_watch_reports_a_failed_decision(self) -> None:
        planner = self.serve(min_endpoint=4)
        output = self.run_program("decisions", "watch", "--url", planner.url, "--count", "1", "--exec", "false", code=1)
        self.assertIn("decision 0 is marked as failed", output)


class Hints(Case):
    def test_commands(self) -> None:
        for typed, meant in (("serve planner.yaml", "--config planner.yaml"), ("planner.yaml", "serve --config planner.yaml"),
                             ("explain", "control --explain"), ("decisions ack 0", "complete"),
                             ("config validate x", "check")):
            with self.subTest(typed):
                self.assertIn(f"did you mean '{meant}'?", self.run_program(*typed.split(), code=2))

    def test_configuration(self) -> None:
        for text, hint in (("min_replicas: 1", "did you mean min_endpoint?"), ("minReplicas: 1", "did you mean min_endpoint?"),
                           ("max_replicas: 1", "did you mean max_endpoint?"),
                           ("mode:agg\nttft: 500", 'planner.yaml:1: add a space after "mode:"'),
                           ("ttft: 500\nmode:agg", 'add a space after "mode:"'),
                           ("scrape:\n  targets: [\n    localhost:8000\n  ]\n mode: agg", "planner.yaml:5: ")):
            with self.subTest(text):
                (self.folder / "planner.yaml").write_text(text + "\n")
                self.assertIn(hint, self.run_program("serve", "--config", "planner.yaml", code=2))

    def test_the_drain_example_checks_its_environment_before_it_cordons(self) -> None:
        decision = {"decision_id": 0, "prefill": None, "decode": 1, "remove_workers": {"prefill": [], "decode": ["a"]}}
        done = subprocess.run([sys.executable, ROOT / "docs/examples/drain-scheduler/drain.py"], capture_output=True, text=True,
                              timeout=BOUND_S, env={"DYNAPLAN_DECISION": json.dumps(decision), "DRAIN_SETTLE_S": "0"})
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertRegex(done.stderr, "^DYNAPLAN_URL is not set")


if __name__ == "__main__":
    case_runner.run()
