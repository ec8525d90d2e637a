#!/usr/bin/env python3
"""The Grafana dashboard and the alert rules use only metrics and labels that exist, and Prometheus accepts rules and scrape.
Usage: monitoring_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "program", "live")]

import case_runner  # noqa: E402
from live_programs import BOUND_S, LiveCase, until  # noqa: E402
from live_servers import Prometheus, need  # noqa: E402

LiveCase.dynaplan, LiveCase.recorder = sys.argv[1:3]
sys.argv = sys.argv[:1]

RULES = ROOT / "tools" / "monitoring" / "alert-rules.yaml"
DASHBOARD = ROOT / "tools" / "monitoring" / "grafana-dashboard.json"
SCRAPED = {"job", "instance"}  # labels that Prometheus adds


def listed() -> dict[str, set[str]]:
    page = (ROOT / "proto" / "metrics.md").read_text()
    return {name: set(re.findall(r"`(\w+)`", labels)) for name, labels in re.findall(r"^\| `(dyna\w+)` \| \w+ \| ([^|]*)\|", page, re.M)}


class Monitoring(LiveCase):
    def promtool(self, *words: str, text: str = "", allow: str = "^$") -> None:
        """Fails for every complaint that does not match `allow`."""
        if not shutil.which("promtool"):
            self.assertNotEqual(os.environ.get("CI"), "true", "promtool is missing: tools/setup installs it with prometheus")
            self.skipTest("promtool is not installed")
        done = subprocess.run(["promtool", *words], input=text, capture_output=True, text=True, timeout=BOUND_S)
        complaints = [line for line in (done.stdout + done.stderr).splitlines() if not re.search(allow, line)]
        self.assertTrue(done.returncode == 0 or not complaints, complaints)

    def check_rules(self, series: list[dict], **checks: list[dict]) -> None:
        """Applies the rules to series with a sample each minute. `checks` are those of promtool's unit tests."""
        path = self.folder / "rules_test.json"
        path.write_text(json.dumps({"rule_files": [str(RULES.resolve())], "tests": [{"interval": "1m", "input_series": series} | checks]}))
        self.promtool("test", "rules", str(path))

    def expressions(self) -> list[str]:
        dashboard = json.loads(DASHBOARD.read_text())
        shown = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
        rules = re.findall(r"^\s+expr: (\".*\")$", RULES.read_text(), re.M)
        self.assertGreater(min(len(shown), len(rules)), 10)
        return shown + [json.loads(rule) for rule in rules]

    def test_every_metric_and_label_exists(self) -> None:
        metrics = listed()
        for expression in self.expressions():
            with self.subTest(expression=expression):
                names = re.findall(r"dyna\w+", expression)
                self.assertTrue(names)
                for name in names:
                    self.assertIn(name, metrics)
                for name, selector in re.findall(r"(dyna\w+)\{([^}]*)\}", expression):
                    self.assertLessEqual(set(re.findall(r"(\w+)[=!]", selector)) - SCRAPED, metrics[name])

    def test_prometheus_accepts_the_rules(self) -> None:
        self.promtool("check", "rules", str(RULES))

    def test_rejections_and_misses_fire_on_the_leader_when_they_last(self) -> None:
        def planner(name: str, leader: int, rejected: str, attainment: str, source: str = "measured") -> list[dict]:
            values = {"dynaplan_leader{": f"{leader}x12", "dynaplan_rejected_requests_per_second{": rejected,
                      "dynaplan_measured_attainment_ratio{": attainment, "dynaplan_target_attainment_ratio{": "0.9x12",
                      f'dynaplan_attainment_source{{source="{source}",': "1x12"}
            return [{"series": f'{start}instance="{name}"}}', "values": value} for start, value in values.items()]

        series = (planner("rejecting", 1, "2x12", "0.95x12") + planner("late", 1, "0x12", "0.89x12") + planner("on-target", 1, "0x12", "0.9x12")
                  + planner("short-peak", 1, "0x8 2x3", "1x8 0.5x3") + planner("standby", 0, "2x12", "0.5x12")
                  + planner("blind", 1, "_x12", "_x12", "unknown"))
        series += [{"series": f'dynaplan_ticks_total{{reason="maximum_applied",instance="{name}"}}', "values": values}
                   for name, values in (("capped", "0+12x12"), ("capped-briefly", "0x6 4x5"))]
        alerts = {"DynaplanRequestsRejected": "rejecting", "DynaplanSloMissed": "late", "DynaplanAttainmentUnknown": "blind",
                  "DynaplanMaximumReached": "capped"}
        firing = {"expr": f'count by (alertname, instance) (ALERTS{{alertstate="firing",alertname=~"{"|".join(alerts)}"}})', "eval_time": "12m",
                  "exp_samples": [{"labels": f'{{alertname="{alert}",instance="{name}"}}', "value": 1} for alert, name in alerts.items()]}
        self.check_rules(series, promql_expr_test=[firing])

    def test_scaling_does_not_help_fires_alone_and_also_while_the_symptom_flaps(self) -> None:
        baselines = {"lasting": "0.02x60", "flapping": "0.02 stale _x3 " * 12, "brief": "_x47 0.02x2 stale", "cured": "0.02x30 stale",
                     "standby": "0.02x60"}
        series = []
        for name, values in baselines.items():
            series += [{"series": f'dynaplan_symptom_baseline{{symptom="rejections",instance="{name}"}}', "values": values.strip()},
                       {"series": f'dynaplan_leader{{instance="{name}"}}', "values": f"{int(name != 'standby')}x60"}]
        series += [{"series": 'dynaplan_hold{reason="growth_ineffective",instance="lasting"}', "values": "1x60"},
                   {"series": "dynaplan_build_info", "values": "1x60"}]
        firing = {"expr": 'count by (alertname, instance) (ALERTS{alertstate="firing"})', "eval_time": "58m",
                  "exp_samples": [{"labels": f'{{alertname="DynaplanScalingDoesNotHelp",instance="{name}"}}', "value": 1}
                                  for name in ("lasting", "flapping")]}
        self.check_rules(series, promql_expr_test=[firing])

    def test_a_safety_limit_fires_on_the_leader_however_briefly_it_acts(self) -> None:
        limits = {"lasting": ("1x60", "1x60"), "brief": ("0x60", "0x49 1x10"), "past": ("1x10 0x49", "1x60"), "standby": ("1x60", "1x60")}
        series = []
        for name, (acts, activations) in limits.items():
            series += [{"series": f'dynaplan_safety_limit{{limit="growth",instance="{name}"}}', "values": acts},
                       {"series": f'dynaplan_safety_limit_activations_total{{limit="growth",instance="{name}"}}', "values": activations},
                       {"series": f'dynaplan_leader{{instance="{name}"}}', "values": f"{int(name != 'standby')}x60"}]
        firing = {"expr": 'count by (instance) (ALERTS{alertstate="firing",alertname="DynaplanSafetyLimit"})', "eval_time": "58m",
                  "exp_samples": [{"labels": f'{{instance="{name}"}}', "value": 1} for name in ("lasting", "brief")]}
        self.check_rules(series, promql_expr_test=[firing])

    def test_the_third_reversal_of_a_count_fires(self) -> None:
        counts = {"fought": "0x49 1 2 3x8", "twice": "0x49 1 2x9", "past": "0 1 2 3x57"}
        series = [{"series": f'dynaplan_kubernetes_reversals_total{{instance="{name}"}}', "values": values}
                  for name, values in counts.items()]
        firing = {"expr": 'count by (instance) (ALERTS{alertstate="firing",alertname="DynaplanCountReverted"})', "eval_time": "58m",
                  "exp_samples": [{"labels": '{instance="fought"}', "value": 1}]}
        self.check_rules(series, promql_expr_test=[firing])

    def test_a_pool_that_stays_unavailable_fires_on_the_leader(self) -> None:
        since = {"lasting": "_x9 600x50", "brief": "_x39 2400x20", "returned": "0x50 stale", "standby": "0x60"}
        series = []
        for name, values in since.items():
            series += [{"series": f'dynaplan_pool_unavailable_since_timestamp_seconds{{pool="spot",instance="{name}"}}', "values": values},
                       {"series": f'dynaplan_leader{{instance="{name}"}}', "values": f"{int(name != 'standby')}x60"}]
        firing = {"expr": 'count by (pool, instance) (ALERTS{alertstate="firing",alertname="DynaplanPoolUnavailable"})', "eval_time": "58m",
                  "exp_samples": [{"labels": '{pool="spot",instance="lasting"}', "value": 1}]}
        self.check_rules(series, promql_expr_test=[firing])

    def test_prometheus_accepts_a_scrape(self) -> None:
        planner = self.planner()
        planner.decision(0)
        # Dynamo's names are as they are.
        self.promtool("check", "metrics", text=planner.call("GET", "/metrics")[1], allow=r"^dynamo_planner_\w+ metric names should not")

    def test_a_real_prometheus_scrapes_the_planner_and_applies_the_rules(self) -> None:
        need("prometheus")
        planner = self.planner()
        planner.decision(0)
        page = planner.call("GET", "/metrics")[1]
        prometheus = Prometheus(self.folder, [planner.listen], {}, RULES)
        self.addCleanup(prometheus.stop)
        prometheus.start()
        until(lambda: [target["health"] for target in prometheus.ask("targets")["activeTargets"]] == ["up"], "a scrape that works")
        kept = until(lambda: prometheus.ask("query", query='{__name__=~"dyna.+"}')["result"], "metrics of the planner")
        self.assertLessEqual(set(re.findall(r"^(dyna\w+)[ {]", page, re.M)), {series["metric"]["__name__"] for series in kept})

        def rules() -> list[dict]:
            return [rule for group in prometheus.ask("rules")["groups"] for rule in group["rules"]]

        until(lambda: all(rule["health"] != "unknown" for rule in rules()), "rules that were applied")
        self.assertEqual({rule["name"]: rule.get("lastError", "") for rule in rules() if rule["health"] != "ok"}, {})
        self.assertEqual([rule["name"] for rule in rules() if rule["state"] == "firing"], [])

    def test_a_decision_is_one_entry_of_the_log_with_its_record(self) -> None:
        planner = self.planner("", "--set", "log.format=json")
        decision = planner.decision(0)
        entry = json.loads(planner.err.until(r"^(.*decision 0:.*)$"))
        self.assertEqual(entry["message"], f"decision 0: decode 2 -> {decision['decode']} ({decision['reason']})")
        self.assertEqual((entry["level"], entry["decision"]["why"]), ("info", decision["why"]))


if __name__ == "__main__":
    case_runner.run()
