"""What `dynaplan simulate` compares with, and the hit rate that it derives. Usage: simulate_verdict_test.py DYNAPLAN SOURCE_ROOT"""

import json
import pathlib
import subprocess
import sys
import unittest

DYNAPLAN, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.argv = sys.argv[:1]
sys.path.insert(0, str(ROOT / "tests" / "lint"))

import case_runner  # noqa: E402

# Slow engines need several replicas for few requests.
ENGINE = ("--isl", "1000", "--osl", "2", "--pass-time", "6,1000,20,0.1", "--set", "mode=prefill", "--set", "ttft=5000",
          "--set", "max_gpu_budget=-1", "--seeds", "1")
WAVE = ("sine", "--rate", "0.5", "--peak", "7", "--minutes", "90", "--startup", "10", *ENGINE)
LEVEL = ("constant", "--rate", "3", "--minutes", "20", "--startup", "10", *ENGINE)
BRIEF = ("--minutes", "0.5", "--seeds", "1", "--no-baselines")


def simulate(*words: str, trace: str = "") -> subprocess.CompletedProcess:
    return subprocess.run([DYNAPLAN, "simulate", *words], input=trace, capture_output=True, text=True, check=False)


def result(*words: str, trace: str = "") -> dict:
    done = simulate(*words, "--json", trace=trace)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


class Verdict(unittest.TestCase):
    def test_the_baseline_is_the_smallest_fixed_fleet_that_reaches_the_setting(self) -> None:
        said = result(*WAVE)
        verdict, (row,) = said["verdict"], [row for row in said["costs"]["rows"] if row.get("baseline")]
        baseline = verdict["baseline"]
        self.assertEqual((verdict["outcome"], baseline["stated"], baseline["gpu_hours"]), ("pays", False, row["gpu_hours"]))
        self.assertGreaterEqual(baseline["attainment"], 0.99)
        self.assertAlmostEqual(baseline["saving"], 1 - verdict["policy"]["gpu_hours"] / baseline["gpu_hours"], places=4)
        smaller = result(*WAVE, "--against", f"fixed={row['max_replicas']['prefill'] - 1}")["verdict"]["baseline"]
        self.assertLess(smaller["attainment"], 0.99)

    def test_hindsight_is_a_yardstick_and_the_verdict_comes_last(self) -> None:
        text = simulate(*WAVE).stdout
        for name in "tuned HPA", "static fleet":
            self.assertRegex(text, rf"\n{name} +[\d.]+ +[\d.]+ % +yardstick ")
        last = text.split("\n\n")[-1]
        self.assertRegex(last, r"^Autoscaling would pay.*\nAgainst the smallest fixed fleet that reaches slo_attainment \(99 %\):\n")
        self.assertNotIn("more GPU-hours", last)

    def test_a_level_load_does_not_pay(self) -> None:
        self.assertEqual(result(*LEVEL)["verdict"]["outcome"], "does_not_pay")

    def test_a_saving_from_missed_requests_does_not_pay(self) -> None:
        verdict = result("spike", "--rate", "1", "--peak", "6", "--minutes", "20", "--startup", "120", *ENGINE)["verdict"]
        self.assertGreater(verdict["baseline"]["saving"], 0.05)
        self.assertEqual(verdict["outcome"], "does_not_pay")
        self.assertIn("saves only by missing slo_attainment", verdict["text"])

    def test_a_stated_fleet_decides_the_verdict(self) -> None:
        for replicas, outcome in (12, "pays"), (3, "attains_more"):
            verdict = result(*LEVEL, "--against", f"fixed={replicas}")["verdict"]
            self.assertEqual((verdict["outcome"], verdict["baseline"]["stated"]), (outcome, True))
            self.assertAlmostEqual(verdict["baseline"]["gpu_hours"], replicas / 3, places=3)

    def test_a_stated_autoscaler_is_run_with_its_settings(self) -> None:
        for against, name in ("hpa=70%", "HPA at 70 %"), ("keda-vllm", "KEDA, vLLM guide"), ("keda-llm-d", "KEDA, llm-d guide"):
            said = result(*LEVEL, "--against", against)
            rows = {row["name"]: row for row in said["costs"]["rows"]}
            self.assertEqual(said["verdict"]["baseline"]["gpu_hours"], rows[name]["gpu_hours"])
        cautious = result(*LEVEL, "--against", "hpa=35")["verdict"]["baseline"]
        self.assertGreater(cautious["gpu_hours"], 1.5 * rows["HPA at 70 %"]["gpu_hours"])

    def test_an_untuned_autoscaler_that_does_better_is_named(self) -> None:
        verdict = result(*LEVEL, "--set", "slo_attainment=90", "--set", "pause_prefill=true",
                         "--prefill", "30", "--against", "fixed=40")["verdict"]
        self.assertIn("An autoscaler with usual settings does better", verdict["text"])

    def test_a_wrong_baseline_is_refused_with_the_forms(self) -> None:
        for words, says in ((("fixed=3",), "needs fixed=PREFILL,DECODE"), (("fixed=3,2", "--set", "mode=agg"), "needs fixed=N"),
                            (("fixed=0,1",), "1 to 10000"), (("hpa=0.7",), "as in hpa=70"), (("",), "keda-vllm"), (("best",), "keda-vllm"),
                            (("hpa=70", "--no-baselines"), "remove --no-baselines")):
            done = simulate("constant", "--minutes", "1", "--against", *words)
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertIn(says, done.stderr)


def mooncake(hashes=lambda i: [1, 100 + i], **more) -> list[dict]:
    return [{"timestamp": 1000 * i, "input_length": 1024, "output_length": 5, "hash_ids": hashes(i), **more} for i in range(100)]


def lines(records: list[dict]) -> str:
    return "".join(json.dumps(record) + "\n" for record in records)


class HitRate(unittest.TestCase):
    def rate(self, trace: str, *words: str) -> tuple:
        chosen = result("-", *BRIEF, *words, trace=trace)["inputs"]["kv_hit_rate"]
        return chosen["value"], chosen.get("from", chosen["origin"])

    def test_each_form_of_hashes_gives_the_rate(self) -> None:
        records = mooncake()
        dynamo = [{"schema": "dynamo.request.trace.v1", "event_type": "request_end",
                   "request": {"request_received_ms": 1779163048815 + r["timestamp"], "output_tokens": 5,
                               "replay": {"trace_block_size": 1024, "input_length": 2048,
                                          "input_sequence_hashes": [2**64 - 1, r["timestamp"]]}}}
                  for r in records]
        table = "timestamp,input_length,output_length,hash_ids\n" + "".join(f'{i},1024,5,"[1, {100 + i}]"\n' for i in range(100))
        for trace in lines(records), json.dumps(records, indent=1), lines(dynamo), table:
            self.assertEqual(self.rate(trace), (0.495, "block hashes"))
        del records[0]["hash_ids"]
        self.assertEqual(self.rate(lines(records)), (0.49, "block hashes"))
        self.assertEqual(self.rate(lines(mooncake(chat_id=1, parent_chat_id=-1))), (0.015, "block hashes"))

    def test_the_rate_is_simulated_and_called_an_upper_bound(self) -> None:
        derived, given = (result("-", *BRIEF, *words, trace=lines(mooncake())) for words in ((), ("--kv-hit-rate", "0")))
        self.assertLess(derived["rows"][0]["ttft_ms"][0], 0.8 * given["rows"][0]["ttft_ms"][0])
        self.assertRegex(derived["notes"][0], "upper bound.*blocks of 512 tokens")
        self.assertEqual((given["notes"], given["inputs"]["kv_hit_rate"]["origin"]), (derived["notes"][1:], "flag"))

    def test_hashes_of_parts_without_lengths_give_no_rate(self) -> None:
        self.assertEqual(self.rate(lines(mooncake(lambda _: {"history": [1]}))), (0, "assumed"))

    def test_malformed_hashes_make_a_row_invalid(self) -> None:
        one, many = (lines(mooncake(lambda i, bad=bad: [1, None] if i in bad else [1, 100 + i])) for bad in ({7}, range(7, 20)))
        self.assertRegex(simulate("-", *BRIEF, trace=one).stderr, r"skipped 1 invalid row .*:8: hash_ids must be a list")
        done = simulate("-", *BRIEF, trace=many)
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, r"more than 1 % .*--kv-hit-rate.*--skip-bad-rows")
        self.assertEqual(result("-", *BRIEF, "--skip-bad-rows", trace=many)["trace"]["requests"], 87)
        self.assertEqual(result("-", *BRIEF, "--kv-hit-rate", "0.2", trace=many)["trace"]["requests"], 100)


if __name__ == "__main__":
    case_runner.run()
