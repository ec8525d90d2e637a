"""Request traces as simulate, forecast and the warm-up read them. Usage: trace_program_test.py DYNAPLAN SOURCE_ROOT"""

import datetime
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.path.insert(0, str(ROOT / "tests" / "lint"))
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402

EPOCH = 1_776_758_400
MINUTES = range(20)
SIMULATE = ("simulate", "trace", "--seeds", "1", "--no-baselines", "--json")
FORECAST = ("forecast", "trace", "--interval", "60", "--predictor", "constant", "--json")
WARM_UP = ("replay", "steps.jsonl", "--set", "mode=decode", "--set", "decode_engine_num_gpu=1",
           "--set", "throughput_adjustment_interval=60", "--set", "load_predictor_warmup_trace=trace")


def table(header: str, row: str, minutes: range = MINUTES) -> str:
    rows = [row.format(m=m, s=60 * m, ms=60_000 * m, unix=EPOCH + 60 * m, day=46133 + m / 1440) for m in minutes]
    return "\n".join([header, *rows, ""])


def jsonl(records) -> str:
    return "".join(json.dumps(record) + "\n" for record in records)


PLAIN = table("time,isl,osl", "{unix},900,9")
RATES = "time,rate,isl,osl"
# Seconds after EPOCH of 600 requests in 20 minutes.
ARRIVALS = [2 * i + i * i % 7 / 4 for i in range(600)]


def rows_at(header: str, row: str, seconds) -> str:
    rows = [row.format(unix=EPOCH + s, at=datetime.datetime.fromtimestamp(EPOCH + s, datetime.timezone.utc), latency=1 + i * 3 % 7)
            for i, s in enumerate(seconds)]
    return "\n".join([header, *rows, ""])


class Traces(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        (self.folder / "steps.jsonl").write_text('{"t":0,"event":"bus","connected":true}\n')

    def run_on(self, text: str, *words: str, code: int = 0) -> subprocess.CompletedProcess:
        (self.folder / "trace").write_text(text)
        done = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=100)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def assert_read(self, text: str, says: str, requests: int = 20, **options: str) -> None:
        """All three commands find 20 minutes of traffic, and print `says`."""
        flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
        simulated = self.run_on(text, *SIMULATE, "--speed", "20", *flags)
        self.assertAlmostEqual(json.loads(simulated.stdout)["length_s"], 69, delta=2)
        self.assertIn(says, simulated.stderr)
        forecast = self.run_on(text, *FORECAST, *flags)
        self.assertGreater(json.loads(forecast.stdout)["evaluated"], 0)
        warmed = self.run_on(text, *WARM_UP, *(f"--set=warmup.{name}={value}" for name, value in options.items()))
        for output in (forecast.stderr, warmed.stdout + warmed.stderr):
            self.assertIn(f"20 windows of 60 s, {requests} requests", output)
            self.assertIn(says, output)

    def assert_refused(self, text: str, says: str, warm_up_code: int = 0) -> None:
        for command, code in ((SIMULATE, 2), (FORECAST, 1), (WARM_UP, warm_up_code)):
            self.assertIn(says, self.run_on(text, *command, code=code).stderr)

    def test_formats_of_other_tools(self) -> None:
        lengths = {"input_length": 900.0, "output_length": 9}
        self.assert_read(jsonl({"timestamp": EPOCH + 60 * m, **lengths} for m in MINUTES), "Unix seconds")
        self.assert_read(jsonl({"chat_id": m, "parent_chat_id": -1, "timestamp": 60 * m, **lengths} for m in MINUTES), "Bailian")
        self.assert_read(json.dumps({"request_rate": float("inf"), "start_times": [81234.5 + 60 * m for m in MINUTES],
                                     "input_lens": [900] * 20, "output_lens": [9] * 20}, indent=1), "vLLM")
        served = {"metrics": {"input_sequence_length": {"value": 900}, "output_sequence_length": {"value": 9}}, "error": None}
        failed = {"metrics": {"error_isl": {"value": 900}}, "error": {"code": 499}}
        self.assert_read(jsonl({"metadata": {"request_start_ns": (EPOCH + 60 * m) * 10**9}, **(served if m else failed)}
                               for m in MINUTES), "AIPerf")
        self.assert_read(json.dumps({"data": [{"created": EPOCH + 60 * m, "usage": lengths} for m in MINUTES]}), "usage.input_length")
        self.assert_read(table("time,isl,osl", "{day:.8f},900,9"), "spreadsheet days")
        self.assert_read(table("time,rate,isl,osl", "{s},0.05,1.2 K,9").replace(",9", ",NaN", 2), "lengths in 2 rows", requests=60)

    def test_both_commands_print_what_they_read(self) -> None:
        periods = "time,requests,isl,osl\n" + "".join(f"{60 * m},{(1, 3)[m % 2]},{(100, 500)[m % 2]},{(50, 10)[m % 2]}\n" for m in MINUTES)
        read = {"requests": 40, "span_s": 1200, "mean_isl": 400, "mean_osl": 20}
        line = "read 40 requests over 20 min, mean ISL 400.0, mean OSL 20.0"
        forecast = self.run_on(periods, *FORECAST)
        self.assertEqual(json.loads(forecast.stdout)["trace"], read)
        self.assertIn(line, forecast.stderr)
        changed = ("--scale", "9", "--speed", "2", "--minutes", "0.3")
        self.assertEqual(json.loads(self.run_on(periods, *SIMULATE, *changed).stdout)["trace"], {**read, "text": line})
        self.assertIn(f" in 18 s, 1 seed\n{line}\n", self.run_on(periods, *SIMULATE[:-1], *changed).stdout)
        self.assertIn(line, self.run_on(periods, "forecast", "trace", code=1).stderr)

    def test_the_manual_shows_the_totals_of_its_first_trace(self) -> None:
        page = (ROOT / "docs/reference/traces.md").read_text()
        shown = page.split("```csv requests.csv\n")[1].split("```")[0]
        printed = self.run_on(shown, "forecast", "trace", "--interval", "30", *FORECAST[4:]).stderr
        self.assertIn(printed.splitlines()[1], [line.strip() for line in page.splitlines() if line.startswith("    read ")])

    def read_folder(self, files: dict[str, str], code: int = 0) -> subprocess.CompletedProcess:
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for name, text in files.items():
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_text(text)
        return self.run_on("", "forecast", str(folder), "--interval", "1", *FORECAST[4:], code=code)

    def test_the_directory_of_inference_perf(self) -> None:
        def entry(i: int) -> dict:
            tokens = 300 if i % 3 else 0
            return {"start_time": 43_200 + i / 4 + i * i % 7 / 100, "end_time": 43_202 + i / 4,  # 12 hours after the machine started
                    "info": {"request_metrics": {"text": {"input_tokens": tokens}}, "input_tokens": tokens,
                             "response_metrics": {"output_tokens": 50} if tokens else None},
                    "error": None if tokens else {"error_type": "HTTP Error 503", "error_msg": ""}}

        summary = {"summary_lifecycle_metrics.json": json.dumps({"load_summary": {}, "successes": {}, "failures": {}}, indent=2)}
        done = self.read_folder({**summary, "per_request_lifecycle_metrics.json": json.dumps([entry(i) for i in range(161)], indent=2)})
        self.assertIn("read 161 requests over 40 s, mean ISL 300.0, mean OSL 50.0", done.stderr)
        self.assertEqual(done.stderr.count("warning"), 1)
        self.assertIn("carried over missing lengths in 54 rows", done.stderr)
        self.assertIn("report.request_lifecycle.per_request", self.read_folder(summary, code=1).stderr)

    def test_only_the_directory_of_aiperf_may_have_other_json_lines(self) -> None:
        starts = [{"metadata": {"request_start_ns": (EPOCH + s) * 10**9}} for s in range(20)]
        lengths = {"metrics": {"input_sequence_length": {"value": 900}, "output_sequence_length": {"value": 9}}}
        raw = jsonl({**start, "responses": [], "error": None} for start in starts)
        others = {"profile_export_raw.jsonl": raw, "raw_records/0.jsonl": raw, "gpu_telemetry_export.jsonl": '{"timestamp_ns": 1}\n'}
        export = jsonl({**start, **lengths} for start in starts)
        done = self.read_folder({"profile_export.jsonl": export, **others})
        self.assertEqual(json.loads(done.stdout)["trace"]["requests"], 20)
        self.assertEqual(done.stderr.count(": skipped"), 3)
        self.assertIn("use profile_export.jsonl", self.read_folder({"profile_export_raw.jsonl": raw}, code=1).stderr)
        for trace in ({"a.jsonl": PLAIN}, {"z.jsonl": PLAIN}, {"run/profile_export.jsonl": export}):
            self.assertIn("unrecognized trace format", self.read_folder({**trace, **others}, code=1).stderr)

    def assert_same(self, plain: str, *texts: str) -> None:
        expected = json.loads(self.run_on(plain, *SIMULATE, "--minutes", "3").stdout)["rows"]
        for text in texts:
            with self.subTest(text[:120]):
                self.assertEqual(json.loads(self.run_on(text, *SIMULATE, "--minutes", "3").stdout)["rows"], expected)

    def test_unrelated_fields_are_not_counts(self) -> None:
        self.assert_same(
            PLAIN, table("Timestamp,Request tokens,Response tokens,requests", "{s},900,9,a"),
            table("time,request_id,request_rate,isl,osl", "{s},r{m},0.1,900,9"),
            *(jsonl({"timestamp": 60_000 * m, "input_length": 900, "output_length": 9, "requests": other} for m in MINUTES)
              for other in (7, "chat", [1], None)),
            jsonl({"time": 60 * m, "isl": 900, "osl": 9, "requests": ["a"]} for m in MINUTES),
            json.dumps({"date": "today", "requests": 20, "time": [60 * m for m in MINUTES], "isl": [900] * 20, "osl": [9] * 20}))

    def test_separate_date_and_time_columns(self) -> None:
        midnight = "2026-04-20,23:59,900,9\n"
        self.assert_same(
            PLAIN, table("Date,Time,isl,osl", "2026-04-21,00:{m:02}:00,900,9", range(19)) + midnight,
            table("Start Time,isl,osl,Start Date", "8:{m:02} PM,900,9,4/21/2026"),
            table("date,time,isl,osl", "2026-04-21 00:00:00,08:{m:02},900,9"),
            table("date,time,isl,osl", "2026-04-21,{s},900,9"),
            table("date,hour,isl,osl", "2026-04-21 08:{m:02},8,900,9"),
            jsonl({"date": "21.04.2026", "time": f"08:{m:02}", "isl": 900, "osl": 9} for m in MINUTES))
        self.assert_read(table("Tag,Zeit,isl,osl", "21.04.2026,08:{m:02},900,9"), 'date from "Tag"', columns="date=Tag,time=Zeit")
        self.assertIn("3600 s per row", self.run_on(table("date,hour,requests,isl,osl", "2026-04-21,{m},5,900,9"), *FORECAST).stderr)

    def test_dates_written_as_one_number(self) -> None:
        self.assert_same(PLAIN, *(table("time,isl,osl", "2026042108{m:02}" + seconds + ",900,9") for seconds in ("", "00")))
        self.assertIn("3600 s per row", self.run_on(table("time,requests,isl,osl", "20260421{m:02},5,900,9"), *FORECAST).stderr)

    def test_rates_with_units(self) -> None:
        self.assert_same(table("time,requests,isl,osl", "{s},30,900,9"), *(table("Time," + header, "{s}," + row) for header, row in (
            ("req/s,isl,osl", "0.5,900,9"), ("Requests/min,isl,osl", "30,900,9"), ("requests_per_second,isl,osl", "0.5,900,9"),
            ("requests,isl,osl", "0.500 req/s,900,9"), ("rate,isl,osl", "30 req/m,900,9"),
            ("rps,input tok/s,Output Tokens/s", "0.5,450,4.5"))))

    def test_litellm_exports(self) -> None:
        self.assert_same(PLAIN, table("request_id,total_tokens,prompt_tokens,completion_tokens,endTime,startTime",
                                      "a,909,900,9,2026-04-21 09:00:00,2026-04-21 08:{m:02}:00.000"))
        self.assert_same(table("time,requests,isl,osl", "2026-04-2{m},9000,900,9", range(3)),
                         table("date,prompt_tokens,completion_tokens,api_requests,created_at",
                               "2026-04-2{m},8100000,81000,9000,2026-04-2{m} 0{m}:10", range(3)))

    def test_a_latency_is_not_taken_for_the_arrival_time(self) -> None:
        text = jsonl({"created_at": EPOCH + 60 * m, "time_ms": 700 + m * 2 % 5, "isl": 900, "osl": 9} for m in MINUTES)
        self.assert_refused(text, '"created_at" orders the rows differently')
        self.assert_read(text, "Unix seconds", columns="time=created_at")

    def test_summaries_are_not_taken_for_requests(self) -> None:
        vllm = {"date": "20260421-080000", "num_prompts": 2, "completed": 2, "total_input_tokens": 1800, "total_output_tokens": 18}
        for text, says in ((json.dumps(vllm), "--save-detailed"), ('{"input_sequence_length": {"avg": 900}}', "profile_export.jsonl"),
                           (table("Time,load,avg prompt tokens,avg output tokens", "{s},2,900,9"), "no column counts them")):
            with self.subTest(says):
                self.assert_refused(text, says, warm_up_code=2)

    def test_each_guess_has_an_override(self) -> None:
        self.assert_read(table("", "{m}~900~9"), 'separator "~"',
                         separator="~", header_line="0", columns="time=1,isl=2,osl=3", time_unit="min")
        self.assert_read("time,rate,isl,osl\n0,0.05,900,9\n", "1200 s per row", requests=60, row_seconds="1200")
        dates = table("time,isl,osl", "04/05/2026 8:{m:02},900,9")
        self.assert_refused(dates, 'trace:2: column "time": "04/05/2026 8:00" is ambiguous')
        self.assert_read(dates, "day before month", date_order="dmy")
        numbers = table("time;requests;isl;osl", "{s};2;1.234;9")
        self.assert_refused(numbers, '"1.234" is ambiguous')
        self.assert_read(numbers, "decimal comma", requests=40, decimal="comma")
        self.assertIn("--time-unit: must be", self.run_on(PLAIN, *FORECAST, "--time-unit", "weeks", code=2).stderr)
        self.assertIn("warmup.decimal: must be", self.run_on(PLAIN, *WARM_UP, "--set=warmup.decimal=x", code=2).stderr)
        self.assertIn("require a request trace", self.run_on("", "simulate", "sine", "--time-unit", "s", code=2).stderr)

    def test_the_decimal_mark_is_found_per_column_and_not_from_one_typo(self) -> None:
        self.assert_read(table("time;requests;isl;osl", "{s};2.000e+00;900,5;9,5"), "decimal comma", requests=40)
        self.assert_refused(table("time,requests,isl,osl", '{s},2,"1,234",9').replace("234", "23", 1), "is ambiguous")

    def test_token_totals_equal_their_means(self) -> None:
        totals = table("time,requests,input_tokens,output_tokens", "{s},10,9000,90", range(2))
        self.assert_refused(totals, "isl_total=input_tokens")
        self.assertEqual(self.run_on(totals, *SIMULATE, "--columns", "isl_total=input_tokens,osl_total=output_tokens").stdout,
                         self.run_on(table("time,requests,isl,osl", "{s},10,900,9", range(2)), *SIMULATE).stdout)

    def test_doubtful_guesses_get_a_warning(self) -> None:
        for text, says in ((table("time,requests,isl,osl", "{ms},1,900,9"), "--time-unit ms"),
                           (jsonl({"timestamp": 60 * m, "input_length": 9, "output_length": 9} for m in MINUTES), "--time-unit s"),
                           (table("time,requests,isl_total,osl_total", "{s},1{m},1{m}00,1{m}0"), "cumulative counter"),
                           (table("time,isl_total,osl_total", "{s},900,9"), "if a row covers several requests"),
                           (table("date,requests,isl,osl", "2026-04-21,2,900,9"), "--row-seconds"),
                           (table("time,hits,isl,osl", "{s},5,900,9"), 'unused numeric columns: "hits"')):
            self.assertIn(says, self.run_on(text, *SIMULATE, "--minutes", "1").stderr)

    def forecast(self, text: str, *flags: str) -> str:
        return self.run_on(text, *FORECAST, *flags).stderr

    def test_the_row_duration_does_not_depend_on_the_order_of_rows(self) -> None:
        times = [60 * m for m in range(4000)]
        for order in (random.Random(1).sample(times, len(times)), times[::2] + times[1::2]):
            output = self.forecast(rows_at(RATES, "{unix},2,900,9", order))
            self.assertIn("4000 windows of 60 s, 480000 requests", output)
            self.assertIn("; 60 s per row", output)
            self.assertNotIn("warning", output)
        piped = subprocess.run([PROGRAM, "forecast", "/dev/stdin"], input=rows_at(RATES, "{unix},2,900,9", order),
                               capture_output=True, text=True, timeout=100)
        self.assertEqual(piped.returncode, 1)
        self.assertIn("--row-seconds 60", piped.stderr)

    def test_rates_without_one_step_need_the_row_duration(self) -> None:
        for times in ([*range(0, 6000, 300), *range(6000, 90_000, 60)], [*range(0, 600, 60), *range(600, 9000, 300)]):
            self.assert_refused(rows_at(RATES, "{unix},2,900,9", times), "instead of")
            self.assertIn("--row-seconds", self.forecast(rows_at("time,requests,isl,osl", "{unix},2,900,9", times)))
        two_series = rows_at(RATES, "{unix},2,900,9", (60 * m + offset for m in MINUTES for offset in (0, 7)))
        self.assert_refused(two_series, "unevenly spaced")
        self.assertNotIn("warning", self.forecast(two_series, "--row-seconds", "60"))
        self.assert_refused(jsonl({"time": m * m, "qps": 1, "isl": 9, "osl": 9} for m in MINUTES), "if each row is one request")
        self.assertNotIn("warning", self.forecast(rows_at(RATES, "{unix},2,900,9", (60 * m + m * m % 3 for m in range(99)))))

    def test_usage_exports_are_not_taken_for_single_requests(self) -> None:
        self.assert_same(
            table("time,requests,isl,osl", "{s},30,900,9"), table("time,rpm,isl,osl", "{s},30,900,9"),
            table("time,cnt,isl,osl", "{s},30,900,9"), table("time,Invocations,isl,osl", "{s},30,900,9"),
            table("start_time,num_model_requests,input_tokens,output_tokens", "{unix},30.0,27000.0,270.0"),
            json.dumps({"results": [{"date": f"2026-04-21 08:{m:02}", "metrics": {
                "api_requests": 30, "prompt_tokens": 27000, "completion_tokens": 270}} for m in MINUTES]}))
        self.assertIn("tokens are means", self.forecast(table("time,RequestCount,InputTokenCount,OutputTokenCount", "{s},5,900,9")))
        for times in (range(0, 1200, 15), (60 * m * m for m in MINUTES)):
            text = rows_at("time,model,n,qwen2.5,isl,osl", "{unix},a,5,1.5,900,9", times)
            self.assertIn('unused numeric columns: "n", "qwen2.5"', self.forecast(text))
            self.assertNotIn("warning", self.forecast(text, "--columns", "requests="))
        self.assertIn('columns: "n"', self.forecast(jsonl({"time": 60 * m, "n": 5, "isl": 900, "osl": 9} for m in MINUTES)))
        busy_log = rows_at("time,status,isl,osl", "{unix},200,900,9", (i // 3 for i in range(3600)))
        self.assertNotIn("warning", self.forecast(busy_log))

    def test_requests_with_coarse_times_are_spread(self) -> None:
        self.assert_read(rows_at("time,isl,osl", "{at:%m/%d/%Y %H:%M},900,9", ARRIVALS), "spreading", requests=600)
        days = rows_at("date,isl,osl", "{at:%F},900,9", [0] * 240 + [86_400] * 240)
        played = json.loads(self.run_on(days, *SIMULATE, "--minutes", "60").stdout)["rows"][0]["requests"]
        self.assertAlmostEqual(played, 10, delta=2)
        one_time = rows_at("time,isl,osl", "1.77676E+12,900,9", ARRIVALS)
        self.assert_refused(one_time, "all 600 requests have the same time")
        self.assertIn("20 windows of 60 s, 600 requests", self.forecast(one_time, "--row-seconds", "1200"))
        bursts = jsonl({"timestamp": 60_000 * (i // 30), "input_length": 9, "output_length": 9} for i in range(600))
        self.assertIn("arrive in bursts", self.forecast(bursts))
        seconds = jsonl({"timestamp": int(24 * s), "input_length": 9, "output_length": 9} for s in ARRIVALS)
        self.assertIn("--time-unit", self.run_on(seconds, *SIMULATE).stderr)

    def test_a_better_time_column_is_found_by_its_content(self) -> None:
        for header, row, columns in (("sent,time", "{at:%FT%T},{latency}", "time=sent"), ("date,sent", "{at:%F},{at:%FT%T}", "time=sent"),
                                     ("date,clock", "{at:%F},{at:%T}", "date=date,time=clock")):
            text = rows_at(header + ",isl,osl", row + ",900,9", ARRIVALS)
            self.assert_refused(text, "columns " + columns)
            self.assertIn("20 windows of 60 s, 600 requests", self.forecast(text, "--columns", columns))

    def test_gaps_and_repeated_times_get_a_warning(self) -> None:
        def minutes(*numbers: int) -> str:
            return rows_at(RATES, "{unix},2,900,9", (60 * m for m in numbers))

        self.assertIn("2026-04-21T08:20:00Z to 2026-04-21T08:30:00Z", self.forecast(minutes(*range(20), *range(30, 50))))
        self.assertIn("2026-04-21T08:10:00Z to 2026-04-21T08:20:00Z", self.forecast(minutes(*range(20), *range(10, 30))))
        nulls = table(RATES, "{s},2,900,9").replace("\n300,2,900,9", "\n300,,,")
        self.assertIn("no traffic in 1 empty row (trace:7:", self.forecast(nulls))
        self.assertNotIn("warning", self.forecast(minutes(*MINUTES, *MINUTES)))
        self.assertEqual(self.forecast(minutes(*MINUTES, 900_000)).count("warning"), 1)

    def test_a_cumulative_request_count_gets_a_warning(self) -> None:
        for order in (MINUTES, MINUTES[::-1]):
            self.assertIn('"requests_total" keeps growing', self.forecast(table("time,requests_total,isl,osl", "{s},5{s:04},900,9", order)))
        self.assertNotIn("warning", self.forecast(table("time,requests,isl,osl", "{s},1{m:02},900,9")))

    def test_cached_input_tokens_count(self) -> None:
        cached = {"input_tokens": 4, "cache_read_input_tokens": 800, "cache_creation_input_tokens": 96}
        text = jsonl({"time": 60 * m, "usage": {**(cached if m else {"input_tokens": 900}), "output_tokens": 9}} for m in MINUTES)
        self.assert_same(PLAIN, text, table("time,input_tokens,cache_read_input_tokens,output_tokens", "{s},100,800,9"),
                         table("time,prompt_tokens,cache_read_input_tokens,completion_tokens", "{s},900,800,9"))
        self.assertIn("cache_read_input_tokens", self.forecast(text))

    def test_reasoning_tokens_count_once(self) -> None:
        def usages(*kinds: dict) -> str:
            return jsonl({"time": 60 * m, "usage": kinds[m % len(kinds)]} for m in MINUTES)

        def openai(output: int, reasoning: int, **more: int) -> dict:
            return {"prompt_tokens": 900, "completion_tokens": output, "completion_tokens_details": {"reasoning_tokens": reasoning}, **more}

        def gemini(**counts: int) -> dict:
            return {"promptTokenCount": 900, **{f"{name}TokenCount": count for name, count in counts.items()}}

        header = "time,input_tokens,output_tokens,reasoning_tokens"
        texts = {
            "a part": usages(openai(9, 7), openai(9, 9)),
            "a part, by the total": usages(openai(9, 7, total_tokens=909)),
            "both kinds, by the total": usages({"prompt_tokens": 900, "completion_tokens": 9, "total_tokens": 909},
                                               openai(7, 2, total_tokens=909), openai(9, 2, total_tokens=909)),
            "apart, since some exceed the output": usages(openai(7, 2), openai(2, 7)),
            "Gemini": usages(gemini(candidates=9), gemini(candidates=7, thoughts=2)),
            "Gemini without an answer": usages(gemini(candidates=7, thoughts=2), gemini(thoughts=9)),
            "OpenTelemetry": usages({"cache_read.input_tokens": 5, "input_tokens": 900, "reasoning.output_tokens": 7, "output_tokens": 9}),
            "a limit": table("time,input_tokens,output_tokens,max_thinking_tokens", "{s},900,9,1024"),
            "a table, a part": table(header, "{s},900,9,7"),
            "a table, apart": table(header, "{s},900,2,7"),
            "totals of periods": table("time,requests,total_input_tokens,total_output_tokens,total_reasoning_tokens", "{s},10,9000,20,70"),
            "a total beside means": table("time,requests,isl,osl,reasoning_tokens", "{s},10,900,9,70"),
        }
        for name, text in texts.items():
            with self.subTest(name):
                self.assertIn("mean ISL 900.0, mean OSL 9.0", self.forecast(text))
        self.assertIn('"reasoning_tokens" added to osl', self.forecast(texts["a table, apart"]))
        self.assertIn('"reasoning_tokens" taken as a part of osl', self.forecast(texts["a table, a part"]))
        self.assertIn("mean OSL 2.0", self.forecast(texts["a table, apart"], "--columns", "osl=output_tokens"))

    def test_dates_with_two_digit_years(self) -> None:
        for spelling in ("%y/%m/%d", "%d/%m/%y"):
            text = rows_at("time,requests,isl,osl", "{at:" + spelling + " %H:%M},60,900,9", range(0, 72 * 3600, 3600))
            self.assertIn("4320 windows", self.forecast(text))
        one_day = table("time,requests,isl,osl", "26/04/21 08:{m:02},5,900,9")
        self.assertIn("--date-order ymd", self.forecast(one_day))
        self.assert_read(one_day, "year first", requests=100, date_order="ymd")

    def test_simulate_ends_with_the_trace(self) -> None:
        longer = self.run_on(PLAIN, *SIMULATE, "--minutes", "600")
        self.assertIn("--minutes: the trace ends after", longer.stderr)
        self.assertEqual(json.loads(longer.stdout)["rows"], json.loads(self.run_on(PLAIN, *SIMULATE).stdout)["rows"])

    def test_simulate_reports_what_it_changed_or_ignored(self) -> None:
        self.assertIn("warning: --isl and --osl", self.run_on(PLAIN, *SIMULATE, "--minutes", "1", "--isl", "100").stderr)
        self.assertIn("truncated 1 of 1 ", self.run_on(table("time,isl,osl", "{s},9000000,9"), *SIMULATE, "--minutes", "1").stderr)

    def test_implausible_profiles_and_settings_get_a_warning(self) -> None:
        for ttft, says in (([15, 41, 80, 0], "TTFT is 0 at 1 of 4 points"), ([15e3, 41e3, 80e3, 170e3], "microseconds")):
            (self.folder / "prefill_raw_data.json").write_text(json.dumps(
                {"prefill_isl": [200, 800, 1600, 3200], "prefill_ttft": ttft, "prefill_thpt_per_gpu": [13333, 19512, 20000, 18824]}))
            self.assertIn(says, self.run_on("", "profile", "show", ".").stderr)
        for setting, says in (("load_adjustment_interval: 5000", "looks like milliseconds"), ("itl: 500\nttft: 50", "swapped"),
                              ("throughput_adjustment_interval: 180000", "looks like milliseconds")):
            self.assertIn(says, self.run_on(setting, "config", "check", "trace").stderr)
        self.assertNotIn("looks like", self.run_on("throughput_adjustment_interval: 3600", "config", "check", "trace").stderr)

    def test_more_than_one_percent_of_invalid_rows_needs_the_flag(self) -> None:
        for row, says in (("0,2,950,9", "4 fields, header has 3"), ('0,"9,9', "unclosed quote"), ("0,many,9", 'column "isl": "many"')):
            text = PLAIN.replace("\n", f"\n{row}\n", 1)
            self.assert_refused(text, f"trace:2: {says}")
            self.assertIn("20 requests", self.run_on(text, *FORECAST, "--skip-bad-rows").stderr)
        for valid, code in ((98, 1), (99, 0)):
            self.run_on(table("time,isl,osl", "{s},900,9", range(valid)) + "x,1,1\n", *FORECAST, code=code)

    def test_a_stray_time_affects_only_its_row(self) -> None:
        for time in (0, EPOCH - 30_000_000, EPOCH + 7200, EPOCH * 1000):
            self.assert_read(PLAIN.replace("\n", f"\n{time},900,9\n", 1), "skipped 1 outlier row (trace:2: ")
        self.assertIn("121 windows", self.run_on(PLAIN + f"{EPOCH + 7200},900,9\n", *FORECAST, "--keep-outliers").stderr)

    def test_valid_rows_are_not_dropped_or_stretched(self) -> None:
        since_midnight = "time,requests,isl,osl\n" + "".join(f"{43200 + i * 0.04:.2f},1,100,10\n" for i in range(30_000))
        uptime = jsonl({"timestamp": 1_200_000_000 + 60_000 * m, "input_length": 9, "output_length": 9} for m in MINUTES)
        for text, says in ((since_midnight, "time in seconds"), (uptime, "20 windows"),
                           (table("time,requests,isl,osl", "{s},5,900,9") + "7200,800,900,9\n", "900 requests"),
                           (table("time,task,isl,osl", "Apr 21 2026 08:{m:02}:00,sum,900,9"), "20 requests"),
                           (table("Timestamp,Model,Request tokens,Response tokens", "{s},a,100.5,9"), "20 requests")):
            with self.subTest(text[:60]):
                self.assertIn(says, self.run_on(text, *FORECAST).stderr)

    def test_a_dash_is_standard_input(self) -> None:
        def piped(*words: str) -> subprocess.CompletedProcess:
            return subprocess.run([PROGRAM, *words], cwd=self.folder, input=PLAIN, capture_output=True, text=True, timeout=100)

        expected = json.loads(self.run_on(PLAIN, *SIMULATE).stdout)["rows"]
        self.assertEqual(json.loads(piped("simulate", "-", *SIMULATE[2:]).stdout)["rows"], expected)
        self.assertIn("20 windows of 60 s, 20 requests", piped("forecast", "-", *FORECAST[2:]).stderr)

    def test_replay_points_to_simulate(self) -> None:
        event = {"schema": "dynamo.request.trace.v1", "event_type": "request_end",
                 "request": {"request_received_ms": 1000 * EPOCH, "input_tokens": 900, "output_tokens": 9}}
        done = self.run_on(jsonl([{"timestamp": 1, "event": event}]), "replay", "trace", code=1)
        self.assertIn("dynaplan simulate trace", done.stderr)
        self.assertNotIn("expected a string", done.stdout + done.stderr)

    def test_pasted_files_are_read(self) -> None:
        for text in ("```yaml\nttft: 450\nitl: 40\n```\n", "ttft: 450\ritl: 40\r", '```json\r\n{"ttft": 450}\r\n```'):
            self.assertRegex(self.run_on(text, "config", "show", "trace").stdout, r"ttft: 450\b")
        self.assertIn("trace:3: itl", self.run_on("```\rttft: 450\ritl: fast\r```", "config", "check", "trace", code=2).stderr)
        (self.folder / "prefill_raw_data.json").write_text(
            '```json\n{"prefill_isl": [200, 800], "prefill_ttft": [15, 41], "prefill_thpt_per_gpu": [13333, 19512]}\n```\n')
        self.assertIn("800", self.run_on("", "profile", "show", ".").stdout)

    def test_errors_name_the_cause(self) -> None:
        for text, says in (('{"data": {"resultType": "matrix"}}', "Prometheus"), ('{"experiments": []}', "GenAI-Perf"),
                           ('{"time": {"0": 0}, "isl": {"0": 9}, "osl": {"0": 9}}', 'orient="records"'),
                           ('{"columns": ["time", "isl", "osl"], "data": [[0, 9, 9]]}', 'orient="records"'),
                           ("[1, 2]", "JSON array"), ("PK\x03\x04", "Excel"), ("Title\ntime,isl,out\n", 'found "time", "isl", "out"')):
            self.assert_refused(text, says, warm_up_code=2)
        self.assert_refused(table("time,isl,osl,osl", "{s},1,2,3"), 'duplicate column "osl"')
        self.assert_refused(table("time,requests,isl,osl", "{s},5,2,950,9"), "contains no valid requests")

    @unittest.skipIf(b"__asan_init" in PROGRAM.read_bytes(), "AddressSanitizer retains freed memory")
    def test_memory_does_not_grow_with_rows_beyond_the_simulated_minutes(self) -> None:
        peaks = []
        for rows in (30_000, 300_000):
            (self.folder / "trace").write_text(table("time,isl,osl", "{m},900,9", range(rows)))
            # The program blocks on its report, which is larger than a pipe's buffer, so its peak can be read.
            with subprocess.Popen([PROGRAM, *SIMULATE, "--minutes", "1", "--html", "/dev/stdout"], cwd=self.folder,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, pipesize=4096) as process:
                os.read(process.stdout.fileno(), 1)
                peaks.append(int(pathlib.Path(f"/proc/{process.pid}/status").read_text().split("VmHWM:")[1].split()[0]))
                process.communicate(timeout=100)
        self.assertLess(peaks[1], 1.4 * peaks[0])


if __name__ == "__main__":
    case_runner.run()
