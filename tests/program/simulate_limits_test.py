"""The baselines of `dynaplan simulate` get the limits of the configuration. Usage: simulate_limits_test.py DYNAPLAN"""

import json
import pathlib
import subprocess
import sys
import unittest

DYNAPLAN = pathlib.Path(sys.argv[1]).resolve()
sys.argv = sys.argv[:1]
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lint"))

import case_runner  # noqa: E402

MINUTES = 8
# Slow engines need many replicas for few requests.
LOAD = ("step", "--rate", "1", "--peak", "6", "--osl", "30", "--pass-time", "6,600,20,0.1", "--startup", "20", "--seeds", "2",
        "--minutes", str(MINUTES))
BASELINES = {"static fleet", "KEDA, vLLM guide", "KEDA, llm-d guide", "tuned HPA", "best static fleet", "clairvoyant schedule",
             "fixed fleet", "HPA at 70 %"}


def simulate(*words: str, **settings) -> str:
    config = json.dumps({"mode": "agg", "ttft": 3000, "itl": 200, "max_gpu_budget": -1} | settings)
    return subprocess.run([DYNAPLAN, "simulate", *LOAD, "--config", config, *words], check=True, capture_output=True, text=True).stdout


def rows_of(**settings) -> dict[str, dict]:
    said = json.loads(simulate("--json", **settings))
    return {row["name"]: row for row in said["rows"] + said["costs"]["rows"]}


def mean_gpus(row: dict) -> float:
    return row["gpu_hours"] * 60 / MINUTES


class Limits(unittest.TestCase):
    def baselines(self, **settings) -> list[dict]:
        rows = rows_of(**settings)
        return [rows[name] for name in sorted(BASELINES)]

    def test_a_maximum_or_a_budget_bounds_each_baseline(self) -> None:
        for settings, gpus in (({"max_endpoint": 2}, 2), ({"max_gpu_budget": 2}, 2),
                               ({"max_gpu_budget": 5, "decode_engine_num_gpu": 2}, 4)):
            for row in self.baselines(**settings):
                with self.subTest(settings, row=row["name"]):
                    self.assertLessEqual(mean_gpus(row), gpus + 0.01)
                    self.assertIn(row["max_replicas"]["decode"], (1, 2) if "fleet" in row["name"] else (2,))

    def test_the_roles_share_the_budget_by_their_load(self) -> None:
        for row in self.baselines(mode="disagg", max_gpu_budget=5):
            with self.subTest(row["name"]):
                self.assertLessEqual(mean_gpus(row), 5.01)
                self.assertLessEqual(row["max_replicas"]["prefill"], 4)
                self.assertEqual(row["max_replicas"]["decode"], 1)

    def test_a_minimum_holds_for_each_baseline(self) -> None:
        for settings in ({"min_endpoint": 30}, {"min_gpu_budget": 30}, {"min_gpu_budget": 30, "mode": "disagg"}):
            for row in self.baselines(**settings):
                with self.subTest(settings, row=row["name"]):
                    # An autoscaler may need its first decision to get there.
                    self.assertGreater(mean_gpus(row), 28)

    def test_the_limits_of_a_pool_hold(self) -> None:
        rows = rows_of(pools=[{"name": "only", "min_replicas": 2, "max_replicas": 2}])
        for name in BASELINES & rows.keys():
            self.assertAlmostEqual(mean_gpus(rows[name]), 2, delta=0.01, msg=name)
            self.assertEqual(rows[name]["max_replicas"], {"decode": 2})

    def test_the_overprovisioned_fleet_shows_what_the_limits_cost(self) -> None:
        rows = rows_of(max_endpoint=2)
        self.assertGreater(rows["never short"]["attainment"], rows["static fleet"]["attainment"] + 0.3)
        self.assertRegex(rows["never short"]["about"], r"^\d+ replicas, ignores the limits$")

    def test_without_limits_the_maximum_is_the_overprovisioned_fleet(self) -> None:
        rows = rows_of()
        self.assertEqual(rows["KEDA, vLLM guide"]["max_replicas"], rows["never short"]["max_replicas"])
        self.assertGreater(rows["never short"]["max_replicas"]["decode"], 4)

    def test_the_text_has_each_maximum(self) -> None:
        text = simulate(max_endpoint=2)
        for name in ("KEDA, vLLM guide", "KEDA, llm-d guide", "tuned HPA", "oracle"):
            self.assertRegex(text, rf"\n{name} .*at most 2 replicas\n")


if __name__ == "__main__":
    case_runner.run()
