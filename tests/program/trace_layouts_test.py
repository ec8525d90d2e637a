"""Logs whose names do not tell everything: no lengths, no usual time column, or no unit.
Usage: trace_layouts_test.py DYNAPLAN SOURCE_ROOT"""

import datetime
import json
import pathlib
import subprocess
import sys
import unittest

PROGRAM, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.path.insert(0, str(ROOT / "tests" / "lint"))
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402

START = datetime.datetime(2026, 4, 21, 8)
LENGTHS = ("--isl", "900", "--osl", "20")
# 150 requests in 298 s, more than the reader searches for a header.
SECONDS = [2 * i + i * (149 - i) % 3 for i in range(150)]
READ = {"requests": 150, "span_s": 298, "mean_isl": 900, "mean_osl": 20}


def log(header: str, row: str, seconds: list[int] = SECONDS) -> str:
    """In `row`, `at` is the arrival, `end` is later by `took`, and `old` is long ago."""
    def line(i: int, s: int) -> str:
        at, took = START + datetime.timedelta(seconds=s), 1 + i * 3 % 7
        return row.format(at=at, end=at + datetime.timedelta(seconds=took), took=took, old=at - datetime.timedelta(days=9 + i), s=s,
                          ms=1000 * s, unix=1_776_758_400 + s)

    return "\n".join([*header.splitlines(), *(line(i, s) for i, s in enumerate(seconds)), ""])


def workload(request: dict) -> list[dict]:
    return [{"timestamp": 0, "requests": []}, *({"timestamp": 21 + 50 * i, "requests": [request] * 2} for i in range(101))]


def jsonl(records: list[dict]) -> str:
    return "".join(json.dumps(record) + "\n" for record in records)


class Layouts(unittest.TestCase):
    def simulate(self, text: str, *words: str, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([PROGRAM, "simulate", "-", "--seeds", "1", "--no-baselines", "--minutes", "0.2", "--json", *words],
                              input=text, capture_output=True, text=True, timeout=100)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def assert_read(self, text: str, *words: str, says: str = "", **changes: float) -> None:
        with self.subTest(text[:100]):
            done = self.simulate(text, *words)
            trace = json.loads(done.stdout)["trace"]
            for key, value in (READ | changes).items():
                self.assertAlmostEqual(trace[key], value, places=3, msg=key)
            self.assertIn(says, done.stderr)
            self.assertNotRegex(done.stderr, "warning: (?!--minutes)")

    def assert_refused(self, text: str, *words: str, says: str) -> None:
        with self.subTest(text[:100]):
            self.assertRegex(self.simulate(text, *words, code=2).stderr, says)

    def test_an_aibrix_workload_is_in_milliseconds(self) -> None:
        for request in ({"Prompt Length": 900, "Output Length": 20}, {"prompt": "a", "prompt_length": 900, "output_length": 20}):
            for text in (jsonl(workload(request)), json.dumps(workload(request), indent=1)):
                self.assert_read(text, says="AIBrix", requests=202, span_s=5)
        self.assert_read(jsonl(workload(request)), "--time-unit", "s", requests=202, span_s=5000)

    def test_an_aibrix_workload_may_lack_lengths(self) -> None:
        open_ended = jsonl(workload({"prompt": "a", "prompt_length": 900, "output_length": None}))
        self.assert_read(open_ended, "--osl", "20", requests=202, span_s=5)
        self.assert_refused(open_ended, says="--osl")
        prompts = workload({"prompt": "a"})
        # A limit: requests with neither length field are not found.
        self.assert_refused(jsonl(prompts), *LENGTHS, says="unrecognized trace format")

    def test_dates_are_the_arrival_under_any_name(self) -> None:
        for header, row in (("gmt_create,exec_time_seconds", "{at},{took}"), ("exec_time_seconds,gmt_create", "{took},{at}"),
                            ("gmt_create", "{at}"), ("id,gmt_modified,gmt_create", "{took},{end},{at}"),
                            ("finish_time,gmt_create", "{end},{at}"), ("version,gmt_create", "2024-05-13,{at}")):
            self.assert_read(log(header + ",prompt_tokens,output_tokens", row + ",900,20"), says='time="gmt_create"')
        self.assert_read(log("", '{{"id": "a", "eingang": "{at}", "isl": 900, "osl": 20}}'), says='time="eingang"')
        self.assert_read(log("gmt_create,isl,osl", "{at},900,20"), "--header-line", "1")

    def test_dates_that_may_not_be_the_arrival_are_named(self) -> None:
        self.assert_refused(log("signup,gmt_create,isl,osl", "{old},{at},900,20"), says='"signup", "gmt_create".*time=NAME')
        self.assert_refused(log("version,exec_time,isl,osl", "2024-05-13,{took},900,20"), says='"version".*time=NAME')
        self.assert_refused(log("gmt_create,exec_time,isl,osl", "{unix},{took},900,20"), says='"gmt_create".*time=NAME')
        self.assert_refused(log("id,isl,osl", "{s},900,20"), says="unrecognized trace format.*time=NAME")
        self.assert_refused(log("gmt_create,isl,osl", "{at},900,20"), "--columns", "time=typo", says="time=NAME")

    def test_flags_supply_the_lengths_that_a_log_lacks(self) -> None:
        for text in (log("timestamp,status", "{at},200"), log("timestamp", "{unix}"), log("id;start_time", "a;{at}"),
                     log("Requests by start time\nid\tstart_time", "\t{at}"), log("gmt_create,exec_time_seconds", "{at},{took}"),
                     log("time,isl,osl", "{at},,"), log("", '{{"start_ms": {ms}, "ttft": 0.1}}'),
                     json.dumps({"start_time": 0, "results": [{"start_time": s} for s in SECONDS]}, indent=1),
                     json.dumps({"start_times": SECONDS})):
            self.assert_read(text, *LENGTHS)
        self.assert_read(log("timestamp,prompt_tokens", "{at},900"), "--osl", "20", says="osl from --osl")
        self.assert_read(log("time,requests", "{at},30", [0, 60, 120, 180, 240]), *LENGTHS, span_s=300)

    def test_supplied_lengths_are_simulated_and_listed(self) -> None:
        short, long = (json.loads(self.simulate(log("timestamp", "{at}"), "--isl", isl, "--osl", "2").stdout) for isl in ("100", "8000"))
        self.assertGreater(long["rows"][0]["ttft_ms"][0], 10 * short["rows"][0]["ttft_ms"][0])
        self.assertEqual([short["inputs"][name]["value"] for name in ("isl", "osl", "spread")], [100, 2, 0.5])

    def test_flags_replace_no_length_of_a_log(self) -> None:
        nested = jsonl([{"time": s, "calls": [{"isl": 900, "osl": 20}] * 2} for s in SECONDS])
        for text in (log("Export by time\ntime,isl,osl", "{at},900,20"), nested):
            done = self.simulate(text, "--isl", "5", "--osl", "5")
            self.assertEqual(json.loads(done.stdout)["trace"]["mean_isl"], 900)
            self.assertIn("warning: --isl and --osl do not change", done.stderr)

    def test_an_error_names_the_flags_for_missing_lengths(self) -> None:
        text = log("timestamp,status", "{at},200")
        self.assert_refused(text, says="isl=NAME,osl=NAME.*--isl and --osl")
        self.assert_refused(text, "--isl", "900", says="--osl")
        self.assert_refused(text, *LENGTHS, "--columns", "isl=typo", says="isl=NAME")
        self.assert_refused("timestamp,status\n", *LENGTHS, says="no valid requests")


if __name__ == "__main__":
    case_runner.run()
