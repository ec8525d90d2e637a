#!/usr/bin/env python3
"""The calculations behind the figures of the GPU trial."""

import json
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tools/rigs"), str(ROOT / "tests/lint")]

import case_runner  # noqa: E402
from base_rig.load import Request  # noqa: E402
from gpu_rig import capacity, loop  # noqa: E402
from gpu_rig.hpa import Rule  # noqa: E402
from gpu_rig.models import GIB, MEASURED  # noqa: E402
from gpu_rig.rates import Point, point_of, rate_at_targets  # noqa: E402
from gpu_rig.standby import StandbyFleet  # noqa: E402


class TrueCapacity(unittest.TestCase):
    QUEUE = [Point(rate, 100, 5 / (1 - rate / 40)) for rate in (30, 4, 14, 36)]

    def test_it_is_exact_for_a_queue(self):
        self.assertAlmostEqual(rate_at_targets(self.QUEUE, 2000, 10), 20)

    def test_the_ttft_can_come_first(self):
        self.assertAlmostEqual(rate_at_targets([Point(10, 500, 5), Point(20, 4000, 6)], 1000, 50), 10 + 10 / 1.75)

    def test_a_stalled_step_counts_as_too_slow(self):
        stalled = point_of(20, [Request(sent=0, osl=9), Request(sent=2, osl=9)], now=4)
        self.assertEqual(stalled.ttft_ms, 3000)
        self.assertEqual(rate_at_targets([Point(10, 100, 5), stalled, point_of(0, [], 4)], 2000, 10), 15)

    def test_it_is_not_extrapolated(self):
        self.assertIsNone(rate_at_targets(self.QUEUE, 2000, 100))
        self.assertIsNone(rate_at_targets(self.QUEUE, 2000, 5))


class Memory(unittest.TestCase):
    def test_the_models_have_their_published_sizes(self):
        billions = {name: round(model.weight_bytes / 2e9, 1) for name, model in MEASURED.items()}
        self.assertEqual(billions, {"llama-8b": 8.0, "qwen-30b-a3b": 30.5, "qwen-32b": 32.8})

    def test_a_small_gpu_gets_a_smaller_cache_or_model(self):
        self.assertLess(capacity.engine_for(MEASURED["llama-8b"], 23 * GIB).kv_tokens, 50_000)
        self.assertEqual([loop.engine_for(size * GIB).model.name for size in (139, 79, 23)], ["llama-3b", "llama-1b", "smollm-135m"])


class HpaRule(unittest.TestCase):
    def sizes(self, *rates):
        rule, sizes = Rule(capacity=10, most=3, window_s=60), []
        for step, rate in enumerate(rates):
            rule.step(15 * step, rate)
            sizes.append(rule.replicas)
        return sizes

    def test_it_rises_at_once_beyond_its_tolerance(self):
        self.assertEqual(self.sizes(7.6, 7.8, 99), [1, 2, 3])

    def test_it_falls_to_the_highest_count_of_its_window(self):
        self.assertEqual(self.sizes(20, 10, 0, 0, 0, 0), [3, 3, 3, 3, 2, 1])


class Standby(unittest.TestCase):
    def test_a_replica_costs_from_its_order_until_it_has_drained_and_is_listed_once_it_serves(self):
        targets = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "targets.json"
        clock = self.enterContext(mock.patch("time.monotonic", return_value=0))
        fleet = StandbyFleet([7001, 7002], 1, targets, 1, 2000, 50)
        listed = []
        for clock.return_value, action in (10, fleet.launch), (30, fleet.admit), (50, fleet.cordon), (55, fleet.kill):
            action(8101)
            listed.append([group["targets"][0][-4:] for group in json.loads(targets.read_text())])
        self.assertEqual(listed, [["7001"], ["7001", "7002"], ["7001", "7002"], ["7001"]])
        self.assertEqual(fleet.replica_seconds(5, 100), 95 + 45)
        self.assertEqual(fleet.replica_seconds(0, 20), 20 + 10)


if __name__ == "__main__":
    case_runner.run()
