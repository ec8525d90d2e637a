"""`dynaplan simulate --from` reproduces the latency of the recorded engine. Usage: simulate_journal_test.py DYNAPLAN SOURCE_ROOT"""

import collections
import json
import math
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.path.insert(0, str(ROOT / "tests" / "lint"))
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402

PASS_S, PROMPT_TOKEN_S, KV_TOKEN_S = 0.02, 5e-5, 2e-7
SCRAPE_S, LENGTH_S, MAX_BATCH = 2, 480, 40


def record(overhead_s: float, rate=lambda _: 4.0, source: str = "engines") -> tuple[list[dict], list[float]]:
    """Runs one scraped engine, independently of the simulator. Returns its events, and each request's TTFT in ms."""
    draw = random.Random(1)
    events = [{"t": 0, "event": "engine_joined", "role": "decode", "worker_id": "a", "dp_rank": 0,
               "capabilities": {"num_gpu": 1, "max_num_seqs": MAX_BATCH}}]
    now, arrival, waiting, batch, ttfts = 0.0, 0.0, [], [], []
    for scrape in range(SCRAPE_S, LENGTH_S + 1, SCRAPE_S):
        totals, first = collections.Counter(passes=0), len(ttfts)
        while now < scrape:
            while arrival <= now:
                waiting.append((arrival, round(1000 * draw.lognormvariate(-0.125, 0.5))))
                arrival += draw.expovariate(rate(arrival))
            new, waiting = waiting[:MAX_BATCH - len(batch)], waiting[MAX_BATCH - len(batch):]
            if not new and not batch:
                now = arrival
                continue
            prompts, context = sum(isl for _, isl in new), sum(tokens for tokens, _ in batch)
            seconds = PASS_S + PROMPT_TOKEN_S * prompts + KV_TOKEN_S * context
            totals.update(passes=1, seconds=seconds, requests=len(new), prompt_tokens=prompts, decodes=len(batch), kv_tokens=context)
            now += seconds
            ttfts += [1000 * (now - at + overhead_s) for at, _ in new]
            batch = [(tokens + 1, left - 1) for tokens, left in batch if left > 1] + [(isl, 99) for _, isl in new]
        passes = max(totals["passes"], 1)
        mean = {"sum_prefill_tokens": totals["prompt_tokens"] // passes, "num_decode_requests": math.ceil(totals["decodes"] / passes)}
        events.append({"t": scrape, "event": "fpm", "role": "decode", "totals": totals,
                       "fpm": {"worker_id": "a", "counter_id": scrape, "wall_time": totals["seconds"] / passes, "scheduled_requests": mean,
                               "queued_requests": {"num_prefill_requests": len(waiting)}}})
        if source:
            events.append({"t": scrape, "event": "latency", "window_s": SCRAPE_S, "from_engines": source == "engines",
                           "ttft": {"up_to_ms": [1e6], "counts": [len(ttfts) - first], "sum_ms": sum(ttfts[first:])}})
    return events, ttfts


class Journals(unittest.TestCase):
    def simulate(self, events: list[dict], *words: str) -> subprocess.CompletedProcess:
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "steps.jsonl").write_text("".join(json.dumps(event) + "\n" for event in events))
            for command in (("replay", "steps.jsonl", "--set", "mode=agg", "--journal", "run.journal"),
                            ("simulate", "--from", "run.journal", "--seeds", "1", "--no-baselines", "--decode", "1",
                             "--set", "pause_decode=true", *words)):
                done = subprocess.run([PROGRAM, *command], cwd=folder, capture_output=True, text=True, timeout=100)
                self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def result(self, events: list[dict], *words: str) -> dict:
        return json.loads(self.simulate(events, "--json", *words).stdout)

    def test_the_simulated_ttft_is_the_recorded_one(self) -> None:
        for overhead_s, source in ((0.045, "engines"), (0.2, "frontend"), (0, "engines")):
            with self.subTest(overhead_s):
                events, ttfts = record(overhead_s, source=source)
                said = self.result(events)
                self.assertAlmostEqual(said["rows"][0]["ttft_ms"][0], statistics.median(ttfts), delta=7)
                overhead = said["inputs"]["ttft_overhead_ms"]
                self.assertAlmostEqual(overhead["value"], 1000 * overhead_s, delta=7)
                self.assertEqual(overhead["origin"], "measured")

    def test_a_queue_is_no_overhead(self) -> None:
        events, ttfts = record(0.045, lambda at: 4.0 if at < 150 else 12.0)
        self.assertGreater(statistics.median(ttfts), 5000)
        self.assertAlmostEqual(self.result(events)["inputs"]["ttft_overhead_ms"]["value"], 45, delta=12)

    def test_a_journal_that_does_not_show_the_overhead_gives_none(self) -> None:
        for events, warning in ((record(0.045, source="")[0], ""), (record(0.045, lambda _: 15.0)[0], ""),
                                (record(3)[0], "--ttft-overhead")):
            done = self.simulate(events, "--json", "--minutes", "1")
            overhead = json.loads(done.stdout)["inputs"]["ttft_overhead_ms"]
            self.assertEqual((overhead["value"], overhead["origin"]), (0, "assumed"))
            self.assertIn(warning, done.stderr)

    def test_the_flag_replaces_the_overhead_and_leaves_the_itl(self) -> None:
        events, _ = record(0.045)
        without, slow = (self.result(events, "--ttft-overhead", ms)["rows"][0] for ms in ("0", "600"))
        self.assertAlmostEqual(slow["ttft_ms"][0] - without["ttft_ms"][0], 600, delta=1)
        self.assertAlmostEqual(slow["itl_ms"][0], without["itl_ms"][0], places=2)
        self.assertEqual(slow["attainment"], 0)

    def test_the_printed_coefficients_give_the_same_engine(self) -> None:
        events, _ = record(0.045)
        said = self.result(events)
        fitted = said["inputs"]["decode.pass_time"]["value"]
        per_pass, per_token = map(float, fitted.split(",")[:2])
        self.assertAlmostEqual(per_pass, 1e3 * PASS_S, delta=0.5)
        self.assertAlmostEqual(per_token, 1e6 * PROMPT_TOKEN_S, delta=1.5)
        self.assertRegex(self.simulate(events).stdout, rf"\npass_time +{fitted} +measured \(journal\) +--pass-time\n")
        given = self.result(events, "--pass-time", fitted)
        self.assertAlmostEqual(given["rows"][0]["itl_ms"][0], said["rows"][0]["itl_ms"][0], delta=0.2)
        self.assertNotIn("decode.pass_time", given["inputs"])


if __name__ == "__main__":
    case_runner.run()
