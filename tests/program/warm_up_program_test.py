#!/usr/bin/env python3
"""load_predictor_warmup_trace as `step`, `replay` and `serve` take it. Usage: warm_up_program_test.py DYNAPLAN SOURCE_ROOT"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = sys.argv[1], pathlib.Path(sys.argv[2])
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "tests" / "lint"), str(ROOT / "tests" / "program")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from live_programs import Planner, decode_planner  # noqa: E402

WINDOW_S = 180
GROWING = [90 + 18 * n for n in range(10)]  # requests a window
DECODE = ["--set", "mode=decode", "--set", "decode_engine_num_gpu=1", "--set", "max_gpu_budget=8", "--set", "load_predictor=kalman"]


def trace(counts: list[int]) -> str:
    """A plain table, a row for each window."""
    return "time,requests,isl,osl\n" + "".join(f"{WINDOW_S * n},{count},3000,300\n" for n, count in enumerate(counts))


def traffic(counts: list[int]) -> str:
    """The same as a planner reads it while it runs."""
    return '{"t":0,"event":"bus","connected":true}\n' + "".join(
        f'{{"t":{WINDOW_S * (n + 1)},"event":"traffic","window_s":{WINDOW_S},"num_req":{count},"isl":3000,"osl":300}}\n'
        for n, count in enumerate(counts))


class Case(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        (self.folder / "past.csv").write_text(trace(GROWING))

    def warmed_with(self, name: str) -> list[str]:
        return ["--set", f"load_predictor_warmup_trace={self.folder / name}"]

    def run_program(self, *arguments: str, lines: str = "", code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([PROGRAM, *arguments], input=lines, capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done


class Step(Case):
    def forecast(self, counts: list[int], *arguments: str) -> float:
        """Of the requests in the next window, after these."""
        answers = map(json.loads, self.run_program("step", *DECODE, *arguments, lines=traffic(counts)).stdout.splitlines())
        return [a["predicted_num_req"] for a in answers if a.get("ran_throughput")][-1]

    def test_the_first_window_is_forecast_as_if_the_planner_had_seen_the_past_itself(self) -> None:
        now = GROWING[-1] + 18
        self.assertEqual(self.forecast([now]), now, "a planner that knows one window expects the same again")
        warmed = self.forecast([now], *self.warmed_with("past.csv"))
        self.assertGreater(warmed, now + 9, "traffic grows by 18 a window")
        self.assertEqual(warmed, self.forecast([*GROWING, now]))

    def test_idle_windows_of_the_past_leave_the_lengths_as_they_were(self) -> None:
        (self.folder / "idle.csv").write_text(trace([*GROWING, 0, 0]))
        answers = self.run_program("step", *DECODE, *self.warmed_with("idle.csv"), lines=traffic([90])).stdout.splitlines()
        told = [a for a in map(json.loads, answers) if a.get("ran_throughput")][-1]
        self.assertAlmostEqual(told["predicted_isl"], 3000, delta=1)

    def test_a_trace_that_is_not_there_is_wrong_configuration(self) -> None:
        done = self.run_program("step", *DECODE, *self.warmed_with("none.csv"), code=2)
        self.assertRegex(done.stderr, r"^step: load_predictor_warmup_trace: .*none.csv: No such file or directory\n$")

    def test_the_preset_of_the_reference_goes_on_without_it(self) -> None:
        april = ["--preset", "dynamo", "--set", "optimization_target=sla"]
        done = self.run_program("step", *DECODE, *april, *self.warmed_with("none.csv"))
        self.assertIn("none.csv: No such file or directory; starting without warm-up", done.stderr)

    def test_the_default_predictor_has_no_use_for_it_and_says_so(self) -> None:
        done = self.run_program("step", *DECODE[:-2], *self.warmed_with("past.csv"))
        self.assertIn("load_predictor_warmup_trace: has no effect with load_predictor constant; choose another", done.stderr)

    def test_easy_targets_ignore_it_and_say_so(self) -> None:
        done = self.run_program("step", *DECODE, "--set", "optimization_target=latency", *self.warmed_with("none.csv"))
        self.assertRegex(done.stderr, r"load_predictor_warmup_trace: has no effect")

    def test_lines_that_are_not_used_are_told_with_their_place(self) -> None:
        (self.folder / "bad.csv").write_text(trace(GROWING) + "x,1,2,3\n")
        done = self.run_program("step", *DECODE, *self.warmed_with("bad.csv"))
        self.assertRegex(done.stderr, r'skipped 1 invalid row \(\S*bad.csv:12: column "time": "x" is not a number\)\n')


class Replay(Case):
    def test_the_first_window_is_forecast_from_the_past(self) -> None:
        steps = self.folder / "steps.jsonl"
        steps.write_text(traffic([270]) + '{"expect":{"diagnostics":{"predicted_num_req":{"between":[300,310]}}}}\n')
        self.run_program("replay", str(steps), *DECODE, *self.warmed_with("past.csv"))
        self.run_program("replay", str(steps), *DECODE, code=3)

    def test_a_journal_carries_what_the_planner_was_warmed_with(self) -> None:
        steps, journal = self.folder / "steps.jsonl", self.folder / "run.journal"
        steps.write_text(traffic([288, 306]))
        said = self.run_program("replay", str(steps), *DECODE, *self.warmed_with("past.csv"), "--journal", str(journal)).stdout
        self.assertIn("warmed up predictors with 10 windows of 180 s, 1710 requests, from ", said)
        (self.folder / "past.csv").unlink()
        self.assertRegex(self.run_program("replay", str(journal)).stdout, r"verified +\d+ effects, all identical")

    def test_a_trace_that_is_not_there_is_wrong_usage(self) -> None:
        steps = self.folder / "steps.jsonl"
        steps.write_text(traffic([288]))
        done = self.run_program("replay", str(steps), *DECODE, *self.warmed_with("none.csv"), code=2)
        self.assertIn("none.csv: No such file or directory", done.stderr)


class Serve(Case):
    def serve(self, *more: str) -> Planner:
        planner = decode_planner(PROGRAM, self.folder, "tcp://127.0.0.1:1", *self.warmed_with("past.csv"), *more)
        self.addCleanup(planner.close)
        return planner

    def test_a_restart_goes_on_from_its_journal_and_is_not_warmed_again(self) -> None:
        first = self.serve()
        self.assertEqual(first.stop(), 0)
        self.assertIn("warmed up predictors with 10 windows of 180 s, 1710 requests", first.err.text)
        second = self.serve()
        self.assertEqual(second.stop(), 0)
        self.assertIn("resuming from", second.err.text)
        self.assertNotIn("warmed up predictors with", second.err.text)
        segments = sorted(map(str, (self.folder / "journal").iterdir()))
        self.run_program("replay", *segments)

    def test_there_is_no_start_without_the_trace(self) -> None:
        done = self.run_program("serve", *DECODE, "--set", "http.listen=off", "--set", "journal.dir=null",
                                "--set", f"decisions.path={self.folder}/decisions", "--config",
                                json.dumps({"bus": {"endpoints": [{"url": f"ipc://{self.folder}/fpm", "role": "decode"}]}}),
                                *self.warmed_with("none.csv"), code=2)
        self.assertIn("load_predictor_warmup_trace: ", done.stderr)


if __name__ == "__main__":
    case_runner.run()
