#!/usr/bin/env python3
"""Runs the program with the configurations, arguments and variables of Dynamo's planner.

Usage: dynamo_config_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import base64
import http.server
import json
import os
import pathlib
import queue
import re
import shlex
import subprocess
import sys
import threading

DYNAPLAN, RECORDER = (os.path.abspath(path) for path in sys.argv[1:3])
ROOT = pathlib.Path(sys.argv[3]).resolve()
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "program", "live")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from dynamo_records import card, card_key, channel, channel_key  # noqa: E402
from journal_text import segment_bytes  # noqa: E402
from live_programs import BOUND_S, LiveCase, Program, until  # noqa: E402
from live_servers import Etcd, need  # noqa: E402

CONFIGS = ROOT / "tests/program/dynamo_configs"
# Used only with `config`, which connects to nothing.
POD = {"DYN_NAMESPACE": "prod-graph", "DYN_COMPONENT": "planner", "DYN_PARENT_DGD_K8S_NAME": "graph",
       "DYN_PARENT_DGD_K8S_NAMESPACE": "prod", "POD_NAME": "planner-0", "POD_NAMESPACE": "prod", "POD_UID": "1",
       "PLANNER_PROMETHEUS_PORT": "9085", "DYN_SYSTEM_PORT": "9090", "DYN_DISCOVERY_BACKEND": "kubernetes"}
LOCAL = {"mode": "decode", "decode_engine_num_gpu": 1, "http.listen": "127.0.0.1:0", "bus.endpoints": ["ipc://engine"]}
ALIASES = {"ttft_ms": "ttft", "itl_ms": "itl", "load_adjustment_interval_seconds": "load_adjustment_interval",
           "throughput_adjustment_interval_seconds": "throughput_adjustment_interval"}
NOT_SHOWN = {"aic_interpolation", "aic_perf_model", "ais_perf_model", "batch_scheduling", "control_api_port",
             "global_planner_managed_allocation", "plugin_registration", "pool_key", "pre_deployment_sweeping_mode",
             "scheduling", "throughput_require_eligible_capacity", "throughput_target_utilization", "throughput_mode",
             "load_agg_itl_estimate", "load_scale_cooldown_seconds", "load_scale_down_min_completion_ratio",
             "load_scale_down_spacing_request_factor", "load_scale_down_hold_share_ticks",
             "allow_throughput_scale_up_during_startup"}
STARTED = r"state and metrics: (http://\S+)"


class DynamoConfig(LiveCase):
    dynaplan, recorder = DYNAPLAN, RECORDER

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)

    def command(self, *words: str, env: dict | None = None, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([DYNAPLAN, *words], env={"HOME": str(self.folder), **(env or {})},
                              capture_output=True, text=True, timeout=BOUND_S)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def serve(self, *words: str, env: dict | None = None) -> Program:
        planner = self.start(Program(DYNAPLAN, *words, env=env))
        planner.err.wait_for(STARTED)
        return planner

    def test_configurations_pass_and_keep_their_values(self) -> None:
        paths = sorted(set(CONFIGS.iterdir()) - {CONFIGS / "example-batch-jobs.json"})
        self.assertGreaterEqual(len(paths), 27)
        for path in paths:
            with self.subTest(path.name):
                flags = ["--allow-unknown"] if path.stem == "user-own-key" else []
                for config, env in ((str(path), POD), (path.read_text(), POD), (str(path), {})):
                    self.command("config", "check", config, *flags, env=env)
                shown = json.loads(self.command("config", "show", "--json", str(path), *flags, env=POD).stdout)
                self.assertEqual(shown["config"]["bus"]["plane"], "event")
                for name, value in json.loads(path.read_text()).items():
                    if name not in NOT_SHOWN:
                        self.assertEqual(shown["config"][ALIASES.get(name, name)], value, name)

    def test_batch_scheduling_is_refused_by_name(self) -> None:
        done = self.command("config", "check", str(CONFIGS / "example-batch-jobs.json"), env=POD, code=2)
        [problem] = [line for line in done.stderr.splitlines() if not line.startswith("warning: ")]
        self.assertIn("batch scheduling is not supported", problem)

    def generated(self, **fields: object) -> str:
        return json.dumps(json.loads((CONFIGS / "generated-1.9-sla.json").read_text()) | fields)

    def test_rules_that_are_missing_are_refused_by_name(self) -> None:
        values = {"throughput_require_eligible_capacity": True, "throughput_mode": "feedforward", "load_agg_itl_estimate": "expected",
                  "load_scale_cooldown_seconds": 30, "load_scale_down_min_completion_ratio": 0.9,
                  "load_scale_down_spacing_request_factor": 2, "load_scale_down_hold_share_ticks": 1,
                  "throughput_target_utilization": 1.2, "mpc_scaling.enabled": True, "agent_scaling.enabled": "yes",
                  "burst_scaling.throughput.peak_demand": True, "burst_scaling.throughput.sla_feedback": True,
                  "burst_scaling.load.scale_down_floor": True, "burst_scaling.load.observed_latency": True}
        for path, value in values.items():
            with self.subTest(path):
                field, *inner = path.split(".")
                for key in reversed(inner):
                    value = {key: value}
                done = self.command("config", "check", self.generated(**{field: value}), env=POD, code=2)
                [problem] = [line for line in done.stderr.splitlines() if not line.startswith("warning: ")]
                self.assertIn(f" {path}: ", problem)

    def test_policies_that_are_off_only_warn(self) -> None:
        config = self.generated(burst_scaling={"load": {"observed_latency": False, "learned_capacity": True}},
                                mpc_scaling={"enabled": False, "scale_up": True})
        self.assertIn("burst_scaling, mpc_scaling: ignored", self.command("config", "check", config).stderr)

    def test_the_utilization_is_translated(self) -> None:
        def shown(**fields: object) -> tuple[float | None, str]:
            done = self.command("config", "show", "--json", self.generated(**fields), env=POD)
            return json.loads(done.stdout)["config"]["target_utilization"], done.stderr

        self.assertIsNone(shown()[0])
        self.assertEqual(shown(throughput_target_utilization=0.8)[0], 80)
        value, warnings = shown(throughput_target_utilization=0.8, target_utilization=60)
        self.assertEqual(value, 60)
        self.assertIn("throughput_target_utilization: is overridden", warnings)
        both = {"throughput_target_utilization": 0.8, "allow_throughput_scale_up_during_startup": True}
        for name in both:
            self.assertNotIn(name, shown(**both)[1])
            self.assertRegex(shown(**both, preset="dynamo")[1], f"{name}: .*classic policy")

    def test_an_unknown_field_only_warns_in_the_pod_of_the_operator(self) -> None:
        config = self.generated(next_release=1, scheduling={"next_release": {"enabled": False}})
        warnings = self.command("config", "check", config, env=POD).stderr
        for name in ("next_release", "scheduling.next_release"):
            self.assertRegex(warnings, f"warning: .* {name}: unknown field")
        for variable in ("DYN_COMPONENT", "DYN_PARENT_DGD_K8S_NAME"):
            self.assertIn("unknown field", self.command("config", "check", config, env=POD | {variable: ""}, code=2).stderr)
        self.command("config", "check", self.generated(ttft_ms=-1), env=POD, code=2)

    def test_a_generated_configuration_starts_without_its_profile_folder(self) -> None:
        config = json.loads((CONFIGS / "generated-1.9-sla.json").read_text()) | LOCAL
        del config["control_api_port"]
        config.update(environment="virtual", live_dashboard_port=0, enable_throughput_scaling=False,
                      profile_results_dir=str(self.folder / "absent"))
        warning = "absent does not exist; starting without a profile"
        self.assertIn(warning, self.command("config", "check", "--strict", json.dumps(config)).stderr)
        self.assertIn(warning, self.serve("--config", json.dumps(config)).err.text)

    def test_arguments_of_the_python_planner_start_serve(self) -> None:
        for words in ("", "-m dynamo.planner", "dynamo.planner", "serve -m dynamo.planner", "-m planner_sla"):
            with self.subTest(words):
                self.assertEqual(self.serve(*words.split(), "--config", json.dumps(LOCAL)).stop(), 0)
        self.assertIn("Everyday commands", self.command("--help").stdout)
        self.command("--version")
        self.command(code=2)
        self.command("--no-such-flag", code=2)

    def test_legacy_flags_take_effect_or_warn(self) -> None:
        done = self.command("config", "show", "--json", "--environment=kubernetes", "--backend=sglang",
                            "--adjustment-interval=60", "--profile-results-dir=/profiles", "--no-correction",
                            "--loadbased-router-metrics-url=unused")
        expected = {"environment": "kubernetes", "backend": "sglang", "throughput_adjustment_interval": 60,
                    "profile_results_dir": "/profiles", "no_correction": True}
        self.assertEqual({name: json.loads(done.stdout)["config"][name] for name in expected}, expected)
        self.assertIn("warning: --loadbased-router-metrics-url", done.stderr)

    def test_check_refuses_what_serve_refuses(self) -> None:
        (self.folder / "junk.pem").write_text("junk")
        cases: list[tuple[dict, str, int]] = [
            ({"mode": "disagg"}, "needs role", 2),
            ({"bus.endpoints": ["inproc://a"]}, "cannot reach an engine", 1),
            ({"traffic.scrape_urls": ["frontend"]}, "must start with http", 2),
            ({"throughput_method": "interpolation", "profile_results_dir": "absent"}, "needs a profile", 2),
            ({"profile_results_dir": "."}, "has no decode profile", 2),
            ({"load_predictor_warmup_trace": "absent.jsonl"}, "absent.jsonl", 2),
            ({"enable_power_awareness": True, "total_gpu_power_limit": 900}, "needs environment: kubernetes", 2),
            ({"http.token_file": "absent.token"}, "absent.token", 1),
            ({"traffic.scrape_urls": ["https://" + self.record_requests(queue.Queue())],
              "metric_pulling_prometheus_ca_bundle": "junk.pem"}, "junk.pem failed to load", 1),
        ]
        for fields, message, code in cases:
            with self.subTest(message):
                config = json.dumps(LOCAL | fields)
                self.assertIn(message, self.command("config", "check", config, code=2).stderr)
                self.assertIn(message, self.command("serve", "--config", config, code=code).stderr)
        self.assertEqual(os.listdir(self.folder), ["junk.pem"])

    def test_outside_the_pod_only_what_the_pod_can_supply_is_a_warning(self) -> None:
        config = str(CONFIGS / "example-vllm-disagg.json")
        warnings = self.command("config", "check", config).stderr
        for missing in ("DYN_PARENT_DGD_K8S_NAME", "no Kubernetes credentials", "bus.endpoints"):
            self.assertRegex(warnings, f"warning: serve would not start here: .*{missing}")
        self.command("config", "check", "--strict", config, code=2)
        for mistake in ("traffic.scrape_urls=frontend", "bus.plane=engine", "live_dashboard_port=9086"):
            self.command("config", "check", config, "--set", mistake, code=2)

    def test_the_global_planner_must_be_a_dynaplan(self) -> None:
        check = ("config", "check", str(CONFIGS / "example-global-prefill.json"))
        warnings = self.command(*check, env=POD).stderr
        self.assertIn("serve would not start here: global_planner.url", warnings)
        self.assertIn("must be Dynaplan with", warnings)
        self.command(*check, "--set", "global_planner.url=planner", env=POD, code=2)

    def overloaded_fleet(self) -> Etcd:
        need("etcd")
        etcd = Etcd(self.folder)
        self.addCleanup(etcd.stop)
        etcd.start()
        publisher = self.start(Program(DYNAPLAN, "publish", str(self.recording), "--speed", "20", "--plane", "event",
                                       "--bind", "tcp://127.0.0.1:*"))
        for worker in self.workers():
            etcd.put(card_key(worker), card(worker))
        etcd.put(channel_key(5), channel(5, publisher.out.wait_for(r"(tcp://\S+)")))
        return etcd

    def virtual_planner(self, etcd: Etcd, *more: str) -> Program:
        return self.serve("--config", str(CONFIGS / "user-virtual-rollouts.json"), "--namespace=dynamo", "--itl=40",
                          "--max-gpu-budget=16", "--set", "http.listen=127.0.0.1:0", "--set", "traffic.discover_frontend=false", *more,
                          env={"ETCD_ENDPOINTS": etcd.url})

    def test_a_virtual_environment_publishes_decisions_in_etcd(self) -> None:
        etcd = self.overloaded_fleet()
        planner = self.virtual_planner(etcd)
        until(lambda: etcd.get("v1/dynamo/planner/decision_id") == "0", "a decision in etcd")
        self.assertGreater(int(etcd.get("v1/dynamo/planner/num_decode_workers") or 0), 2)
        self.assertFalse((self.folder / "decisions").exists())
        self.assertEqual(planner.err.text.count("set optimization_target: throughput"), 1)

    def test_an_existing_file_store_keeps_its_decisions(self) -> None:
        def open_decision(planner: Program) -> dict:
            url = planner.err.wait_for(STARTED)
            return json.loads(self.command("decisions", "wait", "--after=-1", "--url", url).stdout)

        etcd = self.overloaded_fleet()
        before = self.virtual_planner(etcd, "--set", "decisions.store=file")
        decision = open_decision(before)
        self.assertEqual(before.stop(), 0)
        after = self.virtual_planner(etcd)
        self.assertRegex(after.err.text, "decisions/decisions exists.*Set decisions.store: etcd")
        self.assertEqual(open_decision(after), decision)
        self.assertIsNone(etcd.get("v1/dynamo/planner/decision_id"))

    def record_requests(self, requests: queue.Queue) -> str:
        """Starts a server that records the headers of each request and answers 401. Returns its address."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                requests.put(self.headers)
                self.send_error(401)

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def test_traffic_credentials_are_sent_but_never_recorded(self) -> None:
        login = base64.b64encode("reader:sésame".encode()).decode()
        config = LOCAL | {"traffic": {"username": "reader", "headers": {"X-Scope-OrgID": "team-a"}},
                          "load_adjustment_interval": 1, "throughput_adjustment_interval": 3}
        for field in ("metric_pulling_prometheus_endpoint", "traffic.scrape_urls"):
            with self.subTest(field):
                requests: queue.Queue = queue.Queue()
                url = "http://" + self.record_requests(requests)
                planner = self.serve("--config", json.dumps(config), "--set", f"{field}={url}",
                                     env={"DYNAPLAN_TRAFFIC_PASSWORD": "sésame"})
                headers = requests.get(timeout=BOUND_S)
                self.assertEqual(headers.get_all("Authorization"), ["Basic " + login])
                self.assertEqual(headers["X-Scope-OrgID"], "team-a")
                planner.err.wait_for("traffic: unknown: .*401")
                self.assertEqual(planner.stop(), 0)
                segment = max((self.folder / "journal").glob("*.journal"))
                recorded = planner.err.text + segment_bytes(segment).decode(errors="replace")
                self.assertIn("X-Scope-OrgID", recorded)
                self.assertEqual([secret for secret in ("sésame", login, "team-a") if secret in recorded], [])
                self.command("replay", str(segment))

    def test_examples_of_the_guide(self) -> None:
        guide = (ROOT / "docs/guides/dynamo.md").read_text()
        (self.folder / "planner.yaml").write_text((CONFIGS / "generated-1.7-sla.json").read_text())
        commands = re.findall(r"^    dynaplan (config .*)$", guide, re.M)
        blocks = re.findall(r"```yaml\n(.*?)```", guide, re.S)
        self.assertTrue(commands and blocks)
        for command in commands:
            self.command(*shlex.split(command))
        for block in blocks:
            (self.folder / "planner.yaml").write_text(block)
            self.command("config", "check", "--strict", "planner.yaml")


if __name__ == "__main__":
    case_runner.run()
