#!/usr/bin/env python3
"""The Helm chart agrees with the program: its version, its copies, and the configurations that it accepts.
Usage: chart_files_test.py DYNAPLAN"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import jsonschema
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path[:0] = [str(ROOT / "tests/lint"), str(ROOT / "tools")]

import case_runner  # noqa: E402
from update_chart import CHART, chart_files  # noqa: E402

VALIDATOR = jsonschema.Draft7Validator(json.loads((CHART / "values.schema.json").read_text()))
SAMPLES = (None, True, False, 0, 1, 7, -1, 0.5, 2e6, "8", " 8 ", "+8", "1_000", "8.0", ".5", "1e3", "true", "No", "ON", "f", "off", "auto",
           "none", "", "fast", "agg", [], ["a"], [7], {}, {"a": 1})


def refused_by_chart(config: dict, **values) -> set[str]:
    errors = VALIDATOR.iter_errors({"image": {"repository": "r"}, "replicas": 1, "config": config, **values})
    return {".".join(map(str, list(error.path)[1:])) for error in errors}


def check(config: dict) -> subprocess.CompletedProcess:
    """Loads the YAML that the chart would write."""
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "planner.yaml").write_text(yaml.safe_dump(config))
        chosen = [f"--deployment={entry['name']}" for entry in config.get("deployments", [])[:1]]
        return subprocess.run([PROGRAM, "config", "show", "--config", "planner.yaml", *chosen], capture_output=True, text=True,
                              cwd=folder, env={})


def field_names(schema: dict, prefix: str = "") -> list[str]:
    return [name for key, one in schema["properties"].items()
            for name in (field_names(one, f"{prefix}{key}.") if "properties" in one else [prefix + key])]


class ChartFiles(unittest.TestCase):
    def test_the_copies_are_current(self):
        for path, text in chart_files().items():
            self.assertTrue(path.read_text() == text, f"{path.name} is stale: run tools/update_chart.py")

    def test_the_chart_has_no_links(self):
        self.assertEqual([path for path in CHART.rglob("*") if path.is_symlink()], [])

    def test_the_program_the_chart_and_the_manual_have_one_version(self):
        version = subprocess.run([PROGRAM, "--version"], capture_output=True, text=True, check=True).stdout.split()[1]
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))
        for page in [ROOT / "README.md", *(ROOT / "docs").rglob("*.md")]:
            self.assertLessEqual(set(re.findall(r"dynaplan[:_-](\d+\.\d+\.\d+)", page.read_text())), {version}, page)

    def test_no_value_is_refused_that_the_program_accepts(self):
        names = [name for name in field_names(json.loads((ROOT / "proto/config.schema.json").read_text())) if name != "deployments"]
        for value in SAMPLES:
            with self.subTest(value):
                refused = refused_by_chart(dict.fromkeys(names, value))
                # A run reports all problems, but of a field and its alias it may read only one.
                while refused:
                    problems = check(dict.fromkeys(refused, value)).stderr
                    named = {name for name in refused
                             if re.search(rf"(?m)^(?!warning).*: {re.escape(name.removesuffix('.0'))}\b", problems)}
                    self.assertTrue(named, f"the program accepts {sorted(refused)}")
                    refused -= named

    def test_whole_configurations(self):
        configs = [json.loads(path.read_text()) for path in (ROOT / "tests/program/dynamo_configs").glob("*.json")]
        configs += [{"ttft_ms": "300", "policy.idle_windows": "3", "capabilities": {"decode.max_num_seqs": 8}, "model_name": 7,
                     "bus": None},
                    {"scrape": {"targets": ["a:1", {"url": "b:1", "worker_id": 7, "role": "agg"}]}, "mode": "agg"},
                    {"schedules": [{"name": 1, "cron": "0 9 * * *", "duration_s": "60", "min_endpoint": "2"}]},
                    {"max_gpu_budget": "-1", "deployments": [{"name": 1, "weight": "2", "ttft": 100}]}]
        accepted = [config for config in configs if check(config).returncode == 0]
        self.assertEqual(accepted[-4:], configs[-4:])
        self.assertGreater(len(accepted), 15)
        for config in accepted:
            self.assertEqual(refused_by_chart(config), set(), config)

    def test_mistakes_are_refused(self):
        for config in ({"max_gpu_budgets": 8}, {"ttft": "fast"}, {"ttft": 0}, {"mode": "aggregated"}, {"advisory": "maybe"},
                       {"max_gpu_budget": 1.5}, {"policy": {"nothing": 1}}, {"policy.nothing": 1}, {"policy.idle_windows": "x"},
                       {"scrape": {"targets": "a:1"}}, {"scrape": {"targets": [{"uri": "a:1"}]}}, {"name": "a"}, {"weight": 1},
                       {"deployments": [{"name": "a", "ttfts": 1}]}, {"deployments": [{"name": "a", "policy": {"idle_windows": "x"}}]},
                       {"deployments": [{"name": "a", "weight": 0}]}, {"deployments": [{"name": "A"}]}):
            with self.subTest(config):
                self.assertTrue(refused_by_chart(config))
                self.assertEqual(check(config).returncode, 2)
        self.assertEqual(refused_by_chart({"max_gpu_budgets": 8}, extraArgs=["--allow-unknown"]), set())


if __name__ == "__main__":
    case_runner.run()
