"""Each synthetic file in input_files gives its result in expected.json. Usage: input_files_test.py DYNAPLAN SOURCE_ROOT

`requests`, `minutes` and `ttft_p50_ms` are the results of the same rows as a plain table. `or_says` matches an acceptable
refusal, `warns` a required warning, and `shows` the output of `config show`.
"""

import json
import pathlib
import subprocess
import sys
import unittest

PROGRAM, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.path.insert(0, str(ROOT / "tests" / "lint"))
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402

FILES = ROOT / "tests" / "program" / "input_files"
EXPECTED = json.loads((FILES / "expected.json").read_text())
SIMULATE = "simulate --seeds 1 --no-baselines --json "
FORECAST = "forecast --interval 60 --predictor constant "
WARM_UP = "replay limits/stray-report-hour.jsonl --set throughput_adjustment_interval=60 --set load_predictor_warmup_trace="


class InputFiles(unittest.TestCase):
    def run_on(self, command: str, name: str, expected: dict) -> subprocess.CompletedProcess | None:
        """Returns None after an acceptable refusal."""
        done = subprocess.run([PROGRAM, *(command + name).split()], cwd=FILES, capture_output=True, text=True, timeout=100)
        message = (done.stdout + done.stderr).replace(name, "FILE")  # a pattern must not match the file's name
        if "or_says" in expected and (done.returncode != 0 or set(expected) == {"kind", "or_says"}):
            self.assertIn(done.returncode, (1, 2), message)
            self.assertRegex(message, expected["or_says"])
            return None
        self.assertEqual(done.returncode, 0, message)
        if "warns" in expected:
            self.assertRegex("\n".join(line for line in message.splitlines() if "warning" in line), expected["warns"])
        return done

    def check_trace(self, name: str, expected: dict) -> None:
        if done := self.run_on(FORECAST, name, expected):
            self.assertIn(f"{expected['minutes']} windows of 60 s, {expected['requests']} requests", done.stderr)
        if done := self.run_on(SIMULATE, name, expected):
            result = json.loads(done.stdout)
            self.assertEqual(round(result["length_s"] / 60), expected["minutes"])
            # The arrivals within a row that has a count are random.
            self.assertAlmostEqual(result["rows"][0]["requests"] / expected["requests"], 1, delta=0.05)
            if "ttft_p50_ms" in expected:
                self.assertAlmostEqual(result["rows"][0]["ttft_ms"][0] / expected["ttft_p50_ms"], 1, delta=0.05)

    def check_config(self, name: str, expected: dict) -> None:
        self.run_on("config check ", name, expected)
        if "shows" in expected:
            self.assertRegex(self.run_on("config show --config ", name, expected).stdout, expected["shows"])

    def check_fpm(self, name: str, expected: dict) -> None:
        if done := self.run_on("replay --json ", name, expected):
            self.assertEqual(json.loads(done.stdout)["summary"]["fpm"]["taken"], expected["reports"])

    def check_profile(self, name: str, expected: dict) -> None:
        self.run_on("profile show ", name, expected)

    def test_every_file_gives_its_expected_result(self) -> None:
        self.assertEqual({path.name for path in FILES.iterdir()}, {*EXPECTED, "expected.json", "limits"})
        for name, expected in EXPECTED.items():
            with self.subTest(name):
                getattr(self, "check_" + expected["kind"])(name, expected)

    def test_every_command_skips_a_stray_row_and_names_its_line(self) -> None:
        for name, line in (("limits/stray-row-1970.csv", 9), ("limits/stray-row-last-year.csv", 22)):
            rows = (FILES / name).read_text().splitlines()
            requests = sum(int(row.split(",")[1]) for row in rows[1:line - 1] + rows[line:])
            expected = {"minutes": 20, "requests": requests, "warns": rf"1 outlier row \(FILE:{line}:"}
            self.check_trace(name, expected)
            self.assertIn(f"20 windows of 60 s, {requests} requests", self.run_on(WARM_UP, name, expected).stdout)

    def test_a_stray_fpm_affects_only_itself(self) -> None:
        summary = json.loads(self.run_on("replay --json ", "limits/stray-report-hour.jsonl", {}).stdout)["summary"]
        self.assertEqual((summary["fpm"]["taken"], summary["fpm"]["late"], summary["refused"], summary["span_s"]), (39, 0, 1, 39))

    def test_a_wrong_time_unit_gets_a_warning(self) -> None:
        self.run_on("replay ", "limits/unit-reports-in-seconds.jsonl", {"warns": "unit must be milliseconds"})
        for command in (FORECAST, SIMULATE + "--minutes 60 "):
            self.run_on(command, "limits/unit-rows-in-ms.csv", {"warns": "--time-unit ms"})


if __name__ == "__main__":
    case_runner.run()
