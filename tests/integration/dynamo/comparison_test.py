#!/usr/bin/env python3
"""Tests tools/compare_planners.py in a copy of the repository. Only the class Replay needs Dynamo. DYNAPLAN names the program."""

import argparse
import contextlib
import dataclasses
import io
import json
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tools/rigs"), str(ROOT / "tests/docs")]

import compare_planners  # noqa: E402
import manual  # noqa: E402
from dynamo_replay import report, results, runner  # noqa: E402
from dynamo_replay.results import Result, Run  # noqa: E402
from base_rig.installation import Unavailable  # noqa: E402
from base_rig.isolation import map_isolated  # noqa: E402

DYNAPLAN = os.path.abspath(os.environ["DYNAPLAN"])
MEASURE, REGENERATE = (shlex.split(text)[1:] for place, text in manual.commands() if place.startswith(report.PAGE))
STORED = "docs/benchmarks/dynamo-planner.jsonl"
GENERATED = ["README.md", report.PAGE, "docs/benchmarks/dynamo-planner.svg"]
AZURE = "traces/AzureLLMInferenceTrace_conv.csv"
SVG = "{http://www.w3.org/2000/svg}"


class Case(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("tools", "docs/benchmarks"):
            shutil.copytree(ROOT / folder, self.root / folder)
        shutil.copy(ROOT / "README.md", self.root)
        (self.root / "traces").mkdir()
        rng = random.Random(1)
        (self.root / AZURE).write_text("TIMESTAMP,ContextTokens,GeneratedTokens\n" + "".join(
            f"2023-11-16 18:{i // 240:02}:{i % 240 / 4:010.7f},{rng.randint(1000, 3000)},{rng.randint(20, 200)}\n" for i in range(720)))

    def tool(self, *arguments, status=0):
        done = subprocess.run([self.root / "tools/compare_planners.py", *arguments], cwd=self.root, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertNotIn("Traceback", done.stderr)
        return done

    def store(self, *rows, name="out.jsonl"):
        results.save({row.run: row for row in rows}, self.root / name)


class Report(Case):
    def test_the_manual_shows_the_stored_results(self):
        for name in GENERATED:
            (self.root / name).write_text(report.GENERATED.sub(r"\1\2", (ROOT / name).read_text()) if name.endswith(".md") else "")
        self.tool(*REGENERATE)
        for name in GENERATED:
            self.assertEqual((self.root / name).read_text(), (ROOT / name).read_text(), "run tools/compare_planners.py --publish")

    def test_table_and_picture(self):
        self.store(*(Result("dense-wave", *row, "") for row in [
            ("dynaplan", "", 97, 4), ("dynamo", "", 80, 3), ("dynaplan", "slo_attainment=70", 79.9, 1),
            ("dynaplan", "slo_attainment=80", 84, 2), ("dynaplan", "itl=9 slo_attainment=80", 81, 9),
            ("static", "5", 96, 3), ("static", "6", 98, 4.5), ("static", "99", 100, 70),
            ("foresight", "7", 90, 1), ("foresight", "8", 95, 2)]))
        self.assertEqual(self.tool("--results", "out.jsonl").stdout.splitlines()[2:7], [
            "| dynaplan | 97.0%, 4.00 |", "| dynaplan, lower slo_attainment | 84.0%, 2.00 (80) |", "| dynamo | 80.0%, 3.00 |",
            "| static | 98.0%, 4.50 (6) |", "| foresight | 95.0%, 2.00 (8) |"])
        panel = ElementTree.parse(self.root / "out.svg").find(SVG + "g")
        marks = {report.ROWS[int(use.get("href")[2:])]: (float(use.get("x")), float(use.get("y"))) for use in panel.iter(SVG + "use")}
        self.assertEqual(sorted(marks, key=lambda row: marks[row][1]), ["static", "dynaplan", "foresight", report.EQUAL, "dynamo"])
        self.assertTrue(marks[report.EQUAL][0] < marks["dynamo"][0] < marks["dynaplan"][0] < marks["static"][0] < 230, marks)

    def test_equal_attainment_is_published_only_if_measured(self):
        stored = [row for row in results.load(ROOT / STORED).values() if row.planner != "dynaplan" or not row.setting]
        lowered = [dataclasses.replace(row, planner="dynaplan", setting="slo_attainment=80") for row in stored if row.planner == "dynamo"]
        for rows in ([], lowered):
            self.store(*stored, *rows, name=STORED)
            self.tool("--publish")
            self.assertEqual("lowered to 80, which was chosen in hindsight" in (self.root / "README.md").read_text(), bool(rows))
            self.assertEqual("in both figures on 7 fleets" in (self.root / "README.md").read_text(), bool(rows))
            self.assertEqual("with a lower `slo_attainment` | all |" in (self.root / report.PAGE).read_text(), bool(rows))

    def test_incomplete_or_mixed_results_are_not_published(self):
        stored = results.load(ROOT / STORED)
        one = stored.pop(Run("moe-steps", "dynaplan", ""))
        for rows, message in (([], "without dynaplan on moe-steps"), ([dataclasses.replace(one, program="other")], "different builds")):
            self.store(*stored.values(), *rows, name=STORED)
            self.assertIn(message, self.tool("--publish", status=1).stderr)

    def test_without_a_program_it_sets_up_and_builds(self):
        (self.root / "tools/setup").write_text("#!/bin/sh\nmkdir build\ncat >build/build.ninja <<'EOF'\n"
                                               f"rule link\n command = ln -s {DYNAPLAN} $out\nbuild src/app/dynaplan: link\nEOF\n")
        self.assertIn("dynaplan rejects the settings", self.tool("traces", "--set", "no_such_field=1", status=1).stderr)
        (self.root / "tools/setup").write_text("#!/bin/sh\nexit 1\n")
        self.assertIn("tools/setup --for dynamo failed", self.tool("traces", status=1).stderr)

    def test_bad_options(self):
        for arguments, message in {
            "nowhere": "not a directory", "traces --scenarios x": "dense-wave", "traces --planners x": "dynamo-tuned",
            "traces --jobs 0": "at least 1", "traces --equal 20": "50 to 99.99", "traces --set itl": "FIELD=VALUE",
            "traces --dynaplan README.md": "not a program", "--equal": "directory of the traces", "--results a.svg": ".jsonl",
            "traces --planners static --keep k": "add dynaplan", "--publish --set itl=9": "omit --set",
        }.items():
            with self.subTest(arguments):
                self.assertIn(message, self.tool(*arguments.split(), status=2).stderr.splitlines()[-1])

    def test_bad_files_and_settings_fail_before_any_run(self):
        def error(*arguments):
            return self.tool("traces", "--dynaplan", DYNAPLAN, "--results", "out.jsonl", *arguments, status=1).stderr

        self.assertIn("no results", self.tool(status=1).stderr)
        self.assertIn("no_such_field", error("--set", "no_such_field=1"))
        self.assertIn("conversation_trace.jsonl is missing", error())
        for name, text, message in (
            ("traces/conversation_trace.jsonl", '\n{"timestamp": 0}\n', "conversation_trace.jsonl:2: expected"),
            ("traces/conversation_trace.jsonl", '{"timestamp":9000000,"input_length":1,"output_length":1,"hash_ids":[0]}', "no requests"),
            (AZURE, "header\n2023-11-16 18:00:00,-1,5\n", "conv.csv:2: expected"), (AZURE, "header\n", "missing or empty"),
            ("out.jsonl", "[]\n", "out.jsonl:1: expected"),
        ):
            (self.root / name).write_text(text)
            self.assertIn(message, error("--scenarios", "dense-azure" if name == AZURE else "minimax-mooncake"))


class FakeRunner(runner.Runner):
    """Dynamo's planner attains 85%, and Dynaplan 6 points more than it is set to."""

    def measure(self, runs, jobs):
        for run in runs:
            self.done.append(f"{run.planner} {run.setting}".strip())
            attainment = 85 if run.planner == "dynamo" else float(run.setting.partition("slo_attainment=")[2] or 93) + 6
            yield Result(*run, attainment, 1, self.inputs[run.scenario], self.program_digest)


class Cache(Case):
    def runs(self, build="1", inputs="a", **changes):
        (self.root / "program").write_text(build)
        fake = FakeRunner(self.root, self.root / "program", None, {"dense-wave": inputs})
        fake.done = []
        options = argparse.Namespace(**{"scenarios": ["dense-wave"], "planners": ["dynaplan", "dynamo"], "setting": "", "equal": None,
                                        "rerun": False, "keep": None, "jobs": 1, "results": self.root / "out.jsonl", **changes})
        with contextlib.redirect_stderr(io.StringIO()):
            compare_planners.complete(results.load(options.results), options, fake)
        return fake.done

    def test_only_missing_or_outdated_results_are_measured(self):
        self.assertEqual(self.runs(), ["dynaplan", "dynamo"])
        self.assertEqual(self.runs(), [])
        self.assertEqual(self.runs(setting="itl=9"), ["dynaplan itl=9"])
        self.assertEqual(self.runs(build="2"), ["dynaplan"])
        self.assertEqual([run.setting for run in results.load(self.root / "out.jsonl")], ["", ""])
        self.assertEqual(self.runs(build="2", keep=self.root), ["dynaplan"])
        self.assertEqual(self.runs(build="2", planners=["dynamo"], rerun=True), ["dynamo"])
        self.assertEqual(self.runs(build="2", inputs="b"), ["dynaplan", "dynamo"])

    def test_the_search_stops_when_it_has_crossed_the_attainment_or_has_no_values_left(self):
        self.assertEqual(self.runs(planners=["dynaplan"], equal=[])[:2], ["dynaplan", "dynamo"])
        for values, tried in (([], [80, 70]), ([60, 75, 88, 92], [75, 88]), ([90, 92], [90]), ([50, 60], [60])):
            self.assertEqual(self.runs(planners=["dynaplan"], equal=values, rerun=True),
                             ["dynaplan", *(f"dynaplan slo_attainment={value}" for value in tried)])


class Replay(Case):
    def setUp(self):
        super().setUp()
        try:
            list(map_isolated(str, [0], 1))
        except Unavailable as error:
            (self.fail if os.environ.get("CI") == "true" else self.skipTest)(str(error))

    def test_simulate_agrees_with_the_replay(self):
        done = subprocess.run([self.root / "tools/check_simulator.py", "traces", "--dynaplan", DYNAPLAN, "--scenarios", "dense-azure"],
                              cwd=self.root, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("4 of 4 results are within", done.stdout)

    def test_a_short_scenario_with_each_kind_of_planner(self):
        command = [*MEASURE, "80", "--dynaplan", DYNAPLAN, "--scenarios", "dense-azure", "--planners", "dynaplan", "dynamo", "static",
                   "foresight"]
        first = self.tool(*command, "--keep", "kept")
        self.assertNotIn("warning: Dynaplan saw", first.stderr)
        found = {run[1:]: result for run, result in results.load(self.root / "build/dynamo-planner.jsonl").items()}
        small, large, ours = found["static", "4"], found["static", "12"], found["dynaplan", ""]
        self.assertAlmostEqual(large.gpu_hours / small.gpu_hours, 3, delta=0.3)
        self.assertLess(small.attainment, large.attainment)
        self.assertLess(small.gpu_hours, min(ours.gpu_hours, found["foresight", "9"].gpu_hours))
        self.assertGreater(found["dynamo", ""].decisions, 0)
        effects = [json.loads(line) for line in (self.root / "kept/dense-azure.jsonl").read_text().splitlines()]
        self.assertEqual(sum(effect["effect"] == "scale_to" for effect in effects), ours.decisions)
        self.assertIn("diagnostics", [effect["effect"] for effect in effects])
        self.assertIn(report.EQUAL, first.stdout)
        second = self.tool(*command)
        self.assertEqual((second.stdout, second.stderr), (first.stdout, ""))


if __name__ == "__main__":
    manual.run_tests()
