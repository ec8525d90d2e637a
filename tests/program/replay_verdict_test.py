#!/usr/bin/env python3
"""`dynaplan replay` in a pipeline. Usage: replay_verdict_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import gzip
import json
import lzma
import pathlib
import subprocess
import sys
import tempfile
import unittest
from typing import Any

PROGRAM, RECORDER, ROOT = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("support", "lint")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402

SAMPLE = ROOT / "docs/examples/samples/fpm-trace.jsonl.gz"
TARGETS = ("--ttft", "2000", "--itl", "20")
Json = dict[str, Any]


def decode_fpm(i: int, batch: int) -> Json:
    """An idle engine takes about 12 ms for a pass. A batch of 0 is a heartbeat."""
    kv = batch * (1500 + 37 * (i % 11))
    return {"version": 1, "worker_id": "7", "dp_rank": 0, "counter_id": i, "wall_time": 0.01 + 1.2e-6 * kv if batch else 0,
            "scheduled_requests": {"num_decode_requests": batch, "sum_decode_kv_tokens": kv}}


def decode_trace(batches: list[int]) -> str:
    """The passes follow each other without a pause."""
    lines, ms = [], 0.0
    for i, batch in enumerate(batches):
        fpm = decode_fpm(i, batch)
        ms += 1000 * (fpm["wall_time"] or 1)
        lines.append(json.dumps({"event": {"schema": "dynamo.fpm.trace.v1", "source": {"component": "backend"}, "capture_mode": "full",
                                           "observed_at_unix_ms": 1_767_225_600_000 + int(ms), "fpm": fpm}}))
    return "\n".join(lines) + "\n"


def decode_steps(*first_lines: Json) -> str:
    lines, t = [{"config": {"mode": "decode", "decode_engine_num_gpu": 1, "itl": 200}}, *first_lines], 0.0
    for i in range(1500):
        fpm = decode_fpm(i, 4 + i % 29)
        t += fpm["wall_time"]
        lines.append({"t": t, "event": "fpm", "role": "decode", "fpm": fpm})
    return "".join(json.dumps(line) + "\n" for line in lines)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name: str, content: str | bytes) -> pathlib.Path:
        (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return self.folder / name

    def run_replay(self, *words: object, code: int = 0) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([PROGRAM, "replay", *map(str, words)], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, code, done.stdout[-2000:] + done.stderr)
        return done

    def replay(self, *words: object, code: int = 0) -> Json:
        result: Json = json.loads(self.run_replay(*words, "--json", code=code).stdout)
        self.assertEqual(result["exit_code"], code)
        return result

    def journal_of(self, *words: object) -> pathlib.Path:
        self.run_replay(*words, "--journal", self.folder / "run.journal")
        return self.folder / "run.journal"

    def stored(self, name: str) -> pathlib.Path:
        """A journal that `serve` has written."""
        folder = self.folder / name.replace("/", "-")
        folder.mkdir()
        for segment in (ROOT / "tests/stored" / name).glob("*.journal.xz"):
            (folder / segment.stem).write_bytes(lzma.decompress(segment.read_bytes()))
        return folder

    def assert_fails(self, result: str, message: str, *words: object, code: int = 5) -> Json:
        """The verdict is the same in JSON and in text, and names no count."""
        said = self.replay(*words, "--max-replicas", 1000, code=code)
        verdict = said["verdict"]
        self.assertEqual((verdict["ok"], verdict["result"], verdict["replicas"]), (False, result, None), verdict["message"])
        self.assertRegex(verdict["message"], message)
        done = self.run_replay(*words, "--max-replicas", 1000, code=code)
        self.assertTrue(done.stdout.endswith(f"verdict ({result}): {verdict['message']}\n"), done.stdout[-500:])
        self.assertRegex(done.stderr, "(?m)^replay: ")
        return said


class Sizing(Case):
    def test_a_journal_is_sized_like_the_trace_of_the_same_passes(self) -> None:
        journal = self.journal_of(SAMPLE, "--set", "ttft=3000", "--set", "itl=30")
        for words, same in (((), ("--ttft", 3000, "--itl", 30)), (TARGETS, TARGETS)):
            of_journal, of_trace = self.replay(journal, *words), self.replay(SAMPLE, *same)
            self.assertEqual(of_journal["sizing"], of_trace["sizing"])
            self.assertEqual(of_journal["verdict"], of_trace["verdict"])
            self.assertTrue(of_journal["verdict"]["ok"])

    def test_a_journal_from_a_pipe_is_sized(self) -> None:
        journal = self.journal_of(SAMPLE, *TARGETS)
        done = subprocess.run([PROGRAM, "replay", "/dev/stdin", "--json"], input=journal.read_bytes(), capture_output=True, check=True)
        self.assertEqual(json.loads(done.stdout)["sizing"], self.replay(journal)["sizing"])

    def test_journals_of_serve_are_sized_with_fpms_and_with_scraped_engines(self) -> None:
        for name, roles in (("fpm-agg", 1), ("fpm-disagg", 2), ("scraped-agg", 1), ("scraped-disagg", 2)):
            with self.subTest(name):
                said = self.replay(self.stored(f"v10-pipeline-2/{name}/journal"), "--ttft", 5000, "--itl", 100)
                self.assertEqual(len(said["sizing"]), roles)
                peaks = [role["replicas_recommended"]["peak"] for role in said["sizing"].values()]
                self.assertEqual(said["verdict"]["replicas"]["total"], sum(peaks))

    def test_a_recorded_change_does_not_undo_a_given_target(self) -> None:
        journal = self.journal_of(self.write("steps.jsonl", decode_steps({"t": 0, "event": "config", "set": {"itl": 300}})))
        self.assertIn("at ITL 300 ms", self.run_replay(journal).stdout)
        self.assertIn("at ITL 30 ms", self.run_replay(journal, "--itl", 30).stdout)


class Check(Case):
    def test_a_setting_is_checked_against_the_budget_of_the_journal(self) -> None:
        journal = self.journal_of(self.write("steps.jsonl", decode_steps()), "--set", "max_gpu_budget=20")
        self.assertEqual(self.replay(journal, "--set", "min_endpoint=12")["decisions"][0]["decode"], 12)
        self.assertIn("20", self.run_replay(journal, "--set", "min_endpoint=21", code=2).stderr)

    def test_the_limit_is_compared_with_the_recommended_peak(self) -> None:
        said = self.replay(SAMPLE, *TARGETS)
        peak = int(said["sizing"]["decode"]["replicas_recommended"]["peak"])
        self.assertEqual(said["verdict"], {"ok": True, "result": "holds", "message": f"the targets hold on {peak} replicas",
                                           "replicas": {"total": peak, "prefill": None, "decode": peak}})
        self.assertEqual(self.run_replay(SAMPLE, *TARGETS, "--max-replicas", peak).stderr, "")
        failed = self.replay(SAMPLE, *TARGETS, "--max-replicas", peak - 1, code=5)["verdict"]
        self.assertEqual((failed["ok"], failed["result"], failed["replicas"]["total"]), (False, "too_many_replicas", peak))

    def test_two_roles_are_limited_together_or_each(self) -> None:
        trace = self.folder / "disagg.jsonl"
        subprocess.run([RECORDER, "--out", trace, "--mode", "disagg", "--engines", "2", "--minutes", "2", "--rate", "12", "--seed", "3"],
                       check=True, stdout=subprocess.DEVNULL)
        counts = self.replay(trace, *TARGETS)["verdict"]["replicas"]
        self.assertEqual(counts["total"], counts["prefill"] + counts["decode"])
        for role, name in (("total", ""), ("prefill", "prefill="), ("decode", "decode=")):
            with self.subTest(role):
                self.run_replay(trace, *TARGETS, "--max-replicas", f"{name}{counts[role]}")
                self.run_replay(trace, *TARGETS, "--max-replicas", f"{name}{counts[role] - 1}", code=5)
        self.assert_fails("unreachable", "^decode: no replica count", trace, "--ttft", 2000, "--itl", 1)

    def test_a_checked_journal_is_still_verified(self) -> None:
        said = self.replay(self.journal_of(SAMPLE, *TARGETS), "--max-replicas", 1, code=5)
        self.assertGreater(said["summary"]["effects_verified"], 5)

    def test_an_option_that_cannot_apply_is_refused(self) -> None:
        for limit in ("0", "x", "prefil=2", "decode=", "prefill=2"):
            self.assertIn("--max-replicas", self.run_replay(SAMPLE, "--max-replicas", limit, code=2).stderr)
        self.assertIn("twice", self.run_replay(SAMPLE, "--max-replicas", 2, "--max-replicas", 3, code=2).stderr)
        self.assertIn("--journal", self.run_replay(self.write("steps.jsonl", decode_steps()), "--max-replicas", 2, code=2).stderr)
        stored = ROOT / "tests/stored/release-0.5.0/journal/_budget/000000000000.journal.xz"
        budget = self.write("budget.journal", lzma.decompress(stored.read_bytes()))
        self.assertIn("--set", self.run_replay(budget, "--set", "itl=9", code=2).stderr)


class NoAnswer(Case):
    def test_an_impossible_target_gets_no_count(self) -> None:
        for message, *words in (("ITL target of 5 ms: an idle replica takes 6", SAMPLE, "--ttft", 2000, "--itl", 5),
                                ("TTFT target of 10 ms", SAMPLE, "--ttft", 10, "--itl", 20),
                                ("% of the prompts are too long", self.stored("release-0.5.0/journal/long"))):
            sizing = self.assert_fails("unreachable", message, *words)["sizing"]["decode"]
            self.assertEqual([sizing[key] for key in ("engine_rps", "load", "replicas_needed", "replicas_recommended")], [None] * 4)
            self.assertIsNotNone(sizing["demand_rps"])

    def test_the_verdict_sets_the_exit_code_only_if_a_sizing_is_asked_for(self) -> None:
        self.run_replay(SAMPLE, "--itl", 5, code=5)
        self.assertIn("warning: no replica count", self.run_replay(SAMPLE, "--set", "ttft=2000", "--set", "itl=5").stderr)

    def test_engines_that_were_only_seen_full_do_not_prove_a_lower_target(self) -> None:
        trace = self.write("full.jsonl", decode_trace([60 + i % 3 for i in range(900)]))
        self.assert_fails("unknown_capacity", "only seen with large batches", trace, "--itl", 8)
        self.assertTrue(self.replay(trace, "--itl", 200)["verdict"]["ok"])

    def test_a_recording_without_load(self) -> None:
        trace = self.write("idle.jsonl", decode_trace([0] * 300))
        for path in (trace, self.journal_of(trace)):
            sizing = self.assert_fails("no_load", "has no load; record while", path)["sizing"]["decode"]
            self.assertEqual([sizing[key] for key in ("engine_rps", "demand_rps", "load", "replicas_recommended")], [None] * 4)

    def test_a_role_without_reports(self) -> None:
        trace = self.write("decode.jsonl", decode_trace([4 + i % 29 for i in range(1500)]))
        self.assert_fails("no_load", "prefill: no engine reports", trace, "--set", "mode=disagg")

    def test_an_unknown_capacity_names_its_cause(self) -> None:
        self.assert_fails("unknown_capacity", "record for longer", self.write("short.jsonl", decode_trace([4, 9, 20] * 9)))
        self.assert_fails("unknown_capacity", "only the default policy", SAMPLE, "--preset", "dynamo")
        self.assert_fails("unknown_capacity", "no latency targets", SAMPLE, "--set", "optimization_target=latency")

    def test_the_remedy_for_a_journal_of_the_classic_policy_works(self) -> None:
        journal = self.journal_of(SAMPLE, "--preset", "dynamo")
        self.assert_fails("unknown_capacity", "preset=dynaplan", journal, *TARGETS)
        self.assertTrue(self.replay(journal, *TARGETS, "--set", "preset=dynaplan")["verdict"]["ok"])

    def test_a_cut_file(self) -> None:
        text = gzip.decompress(SAMPLE.read_bytes())
        journal = self.journal_of(SAMPLE, *TARGETS).read_bytes()
        for name, data, message in (("cut.gz", SAMPLE.read_bytes()[:-999], "truncated"), ("cut.jsonl", text[:-9], "truncated"),
                                    ("cut.journal", journal[:-5], "torn tail")):
            for words in ((), TARGETS):
                with self.subTest(name=name, words=words):
                    self.assert_fails("incomplete", f"{name}.*{message}", self.write(name, data), *words, code=1)

    def test_skipped_reports(self) -> None:
        other = gzip.decompress(SAMPLE.read_bytes()).replace(b'"backend"', b'"other"')
        self.assert_fails("incomplete", "lines were skipped", SAMPLE, self.write("other.jsonl", other), *TARGETS, code=1)

    def test_a_journal_in_which_the_engines_fall_silent(self) -> None:
        journal = self.journal_of(self.write("steps.jsonl", decode_steps() + '{"t": 200, "event": "tick"}\n'))
        for words in ((), ("--itl", 200)):
            with self.subTest(words=words):
                self.assert_fails("incomplete", "engines are not heard", journal, *words, code=1)

    def test_a_journal_in_which_some_engines_are_never_reached(self) -> None:
        journal = self.journal_of(self.write("steps.jsonl", decode_steps({"t": 0, "event": "bus", "connected": False})))
        self.assert_fails("incomplete", "engines are not heard", journal, "--itl", 200, code=1)

    def test_two_journals_are_not_sized_as_one(self) -> None:
        journal = self.journal_of(SAMPLE, *TARGETS)
        self.assert_fails("incomplete", "one journal at a time", journal, self.write("copy.journal", journal.read_bytes()), code=1)


class Differences(Case):
    def assert_differences(self, before: Json, after: Json) -> None:
        """At each decision of either run, a difference is listed if and only if their counts differ."""
        runs = [[d for d in run["decisions"] if not d["refused"]] for run in (before, after)]
        self.assertTrue(after["differences"])
        for t in {d["t"] for run in runs for d in run}:
            counts = [([1] + [d["decode"] for d in run if d["t"] <= t])[-1] for run in runs]
            listed = [[d["before"]["decode"], d["after"]["decode"]] for d in after["differences"] if d["from_t"] <= t < d["to_t"]]
            self.assertEqual(listed, [] if counts[0] == counts[1] else [counts])

    def test_a_trace(self) -> None:
        config = ("--config", '{"ttft": 2000, "itl": 20}')
        self.assert_differences(self.replay(SAMPLE, *config), self.replay(SAMPLE, *config, "--set", "itl=10"))
        self.assertIn("without them: replicas 2; with them: replicas 3", self.run_replay(SAMPLE, *config, "--set", "itl=10").stdout)
        self.assertIn("change no decision", self.run_replay(SAMPLE, *config, "--set", "itl=20").stdout)

    def test_a_journal(self) -> None:
        journal = self.journal_of(SAMPLE, *TARGETS)
        self.assert_differences(self.replay(journal), self.replay(journal, "--set", "itl=10"))

    def test_a_step_file(self) -> None:
        steps = (self.write("steps.jsonl", decode_steps()), "--assume", "acknowledged")
        self.assert_differences(self.replay(*steps), self.replay(*steps, "--set", "itl=30"))

    def test_a_setting_without_effect_changes_nothing_in_a_journal_of_serve(self) -> None:
        journal = self.stored("v10-pipeline-2/fpm-disagg/journal")
        self.assertEqual(self.replay(journal, "--set", "max_endpoint=999")["differences"], [])
        self.assertNotEqual(self.replay(journal, "--set", "max_endpoint=1")["differences"], [])

    def test_a_configuration_that_needs_the_setting_has_no_baseline(self) -> None:
        done = self.run_replay(SAMPLE, "--config", '{"min_endpoint": 3, "max_endpoint": 2}', "--set", "max_endpoint=4")
        self.assertRegex(done.stderr, "warning: decisions are not compared: .*m.._endpoint")
        self.assertNotIn("change no decision", done.stdout)


if __name__ == "__main__":
    case_runner.run()
