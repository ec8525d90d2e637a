"""Long, wide and oversized inputs take bounded memory. Usage: input_limits_test.py DYNAPLAN SOURCE_ROOT"""

import gzip
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(ROOT / "tests" / "live")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from input_scaling import CONFIG, fpms, measure, replay_cases, step_line, trace_line  # noqa: E402

measures_memory = unittest.skipIf(re.search(b"__[at]san_init", PROGRAM.read_bytes()), "sanitizers change memory use")


def outcome(result: dict) -> list:
    return [result["decisions"], result["holds"], result.get("sizing"), result["summary"]["fpm"]]


class Limits(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.input = self.folder / "input"

    def run_command(self, *command: object, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=100)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def run_within(self, mib: int, *words: str, code: int = 0) -> subprocess.CompletedProcess:
        return self.run_command("prlimit", f"--data={mib << 20}", PROGRAM, *words, code=code)

    @measures_memory
    def test_replay_memory_does_not_grow_with_the_fpms(self) -> None:
        peaks = {}
        for count in (20_000, 200_000):
            results = {}
            for name, words in replay_cases(PROGRAM, self.folder, count).items():
                peak, _, results[name] = measure([PROGRAM, *words])
                with self.subTest(name):
                    self.assertEqual(results[name]["summary"]["fpm"]["taken"], count)
                    self.assertLess(peak - peaks.setdefault(name, peak), 6)
            self.assertEqual(outcome(results["replay, one trace"]), outcome(results["replay, rotated gzip traces"]))
            self.assertEqual(outcome(results["replay, journal"] | {"sizing": None}), outcome(results["replay, step file"]))

    @measures_memory
    def test_replay_memory_does_not_grow_with_the_effects_of_a_step_file(self) -> None:
        peaks = []
        for ticks in (1000, 10_000):
            self.input.write_text(CONFIG + "".join(f'{{"t":{5 * i},"event":"tick"}}\n' for i in range(ticks)))
            peaks.append(measure([PROGRAM, "replay", self.input])[0])
        self.assertLess(peaks[1] - peaks[0], 4)

    @measures_memory
    def test_simulate_and_forecast_take_ten_times_the_period(self) -> None:
        for command, minutes in (("simulate --seeds 1 --no-baselines --minutes 600", 60), ("forecast --predictor constant", 1440)):
            peaks = []
            for rows in (minutes, 10 * minutes):
                self.input.write_text("time,requests,isl,osl\n" + "".join(f"{60 * i},{2 + i % 5},900,9\n" for i in range(rows)))
                name, *flags = command.split()
                peaks.append(measure([PROGRAM, name, self.input, *flags])[0])
            self.assertLess(peaks[1], 2 * peaks[0])

    @measures_memory
    def test_simulate_memory_does_not_grow_with_the_requests(self) -> None:
        load = "constant --rate 20 --isl 100 --osl 2 --set mode=agg --scrape-interval 5 --seeds 1 --no-baselines".split()
        short, long = (measure([PROGRAM, "simulate", *load, "--minutes", minutes])[0] for minutes in ("90", "600"))
        self.assertLess(long - short, 4)

    @measures_memory
    def test_a_json_array_beyond_the_line_limit_is_read_in_bounded_memory(self) -> None:
        records = (f'{{"time":{i / 100},"isl":900,"osl":9,"prompt":"{"x" * 200}"}}' for i in range(180_000))
        self.input.write_text('{"data":{"requests":[' + ",".join(records) + "]}}")
        self.assertGreater(self.input.stat().st_size, 40 << 20)
        self.assertIn("180000 requests", self.run_within(100, "forecast", "input", "--interval", "60", "--predictor", "constant").stderr)

    @measures_memory
    def test_many_workers_fit_or_get_a_clear_message(self) -> None:
        self.input.write_text("".join(trace_line(*fpm) for fpm in fpms(range(1), range(10_000))))
        self.assertIn("10000 decode", self.run_within(200, "replay", "input").stdout)
        self.assertIn("replay: out of memory; raise", self.run_within(16, "replay", "input", code=1).stderr)

    def test_engines_beyond_the_limit_are_skipped_with_a_clear_message(self) -> None:
        workers = list(fpms(range(1), range(16_384 + 7)))
        skipped = r"\b7  too_many_engines\n.*at most 16384 engines; check that each engine keeps its worker ID"
        self.input.write_text("".join(trace_line(*fpm) for fpm in workers))
        self.assertRegex(self.run_command(PROGRAM, "replay", "input").stdout, skipped)
        steps = "".join(step_line(0, fpm) for _, fpm in workers[:-1])
        steps += '{"t":0,"event":"engine_joined","role":"decode","worker_id":"new"}\n'
        steps += step_line(1, workers[0][1])  # A known engine is still heard.
        self.input.write_text(CONFIG + steps)
        self.assertRegex(self.run_command(PROGRAM, "replay", "input").stdout, skipped)
        done = subprocess.run([PROGRAM, "step", "--set", "mode=decode"], input=steps, capture_output=True, text=True, timeout=100)
        self.assertRegex(done.stderr, skipped)
        self.assertEqual(done.stdout.count('"effect":"error"'), 7)

    @measures_memory
    def test_oversized_input_is_refused(self) -> None:
        for text in ("x" * 50_000_000, '{"a":' + "[" * 200_000 + "]" * 200_000 + "}"):
            self.input.write_text(text + "\n")
            self.assertIn("no valid FPMs", self.run_within(100, "replay", "input", code=1).stderr)
            self.assertIn("unrecognized trace format", self.run_within(100, "forecast", "input", code=1).stderr)
            self.run_within(100, "config", "check", "input", code=2)
        self.input.write_text("a0: &a0 [1]\n" + "".join(f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}, *a{i}, *a{i}]\n" for i in range(14)))
        self.run_within(100, "config", "check", "input", code=2)

    def test_replay_leaves_no_temporary_file_and_works_without_one(self) -> None:
        self.input.write_text("".join(trace_line(*fpm) for fpm in fpms(range(1500), range(8))))
        spilled, in_memory = (self.run_command("env", f"TMPDIR={path}", PROGRAM, "replay", "input", "--json") for path in (".", "missing"))
        self.assertEqual(outcome(json.loads(spilled.stdout)), outcome(json.loads(in_memory.stdout)))
        self.assertEqual([done.stderr.count("set TMPDIR") for done in (spilled, in_memory)], [0, 1])
        self.assertEqual(list(self.folder.iterdir()), [self.input])

    def test_more_gzip_step_files_than_file_descriptors(self) -> None:
        text = CONFIG + "".join(step_line(*fpm) for fpm in fpms(range(3), range(1)))
        for i in range(40):
            (self.folder / f"{i}.gz").write_bytes(gzip.compress(text.encode()))
        self.assertIn("120 accepted", self.run_command("prlimit", "--nofile=32", PROGRAM, "replay", "*.gz").stdout)


if __name__ == "__main__":
    case_runner.run()
