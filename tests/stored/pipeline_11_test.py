#!/usr/bin/env python3
"""Opens copies of v10-pipeline-11, which release 0.3.0 wrote. Usage: pipeline_11_test.py DYNAPLAN [TEST...]"""

import hashlib
import json
import lzma
import re
import shutil

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
from continued import Continued
from live_programs import until
from stored_test import DECISION_FIELDS, DYNAPLAN, HERE, Learned

FOLDER = HERE / "v10-pipeline-11"
SHA256 = "a2611f5d3bcf5a320915c6286c0fd3672ebef5b17b29ff5f5e58d121cdd15a46"
# By folder and deployment.
PLANNERS = {
    ("pools-agg", ""): Learned(2048, 746, 12, {"decode": 192}, {"decode": 125}),
    ("trial-agg", ""): Learned(1018, 415, 8, {"decode": 192}, {"decode": 125}),
    ("burst-disagg", ""): Learned(3211, 918, 20, {"prefill": 136, "decode": 200}, {"prefill": 125, "decode": 125}),
    ("budget", "chat"): Learned(659, 305, 7, {"decode": 192}, {"decode": 125}),
    ("budget", "code"): Learned(451, 302, 6, {"decode": 176}, {"decode": 65}),
    ("false-limit", ""): Learned(0, 2, 0, {"decode": 184}, {"decode": 125}),
    ("false-batch-limit", ""): Learned(0, 3, 0, {"decode": 136}, {"decode": 125}),
}
# The ready workers of each role at the last checkpoint.
WORKERS = {
    "trial-agg/journal": {"decode": range(1, 7)},
    "burst-disagg/journal": {"prefill": [1, 2, 12, 15], "decode": [3, 4, 16, 19, 20]},
    "budget/journal/chat": {"decode": [*range(1, 7), 11]},
    "budget/journal/code": {"decode": range(1, 5)},
    "false-limit/journal": {"decode": [*range(1, 5), 11, 12, *range(22, 158)]},
    "false-batch-limit/journal": {"decode": [*range(1, 9), *range(24, 54)]},
}
LOST = "starts empty|empty state|ignored|refitted|rebuilt|not kept: (?!nothing)"


class WithCopy(stored_test.WithCopy):
    serve = stored_test.Serve.serve

    def setUp(self):
        super().setUp()
        self.copy = shutil.copytree(FOLDER, self.scratch / FOLDER.name)
        for path in list(self.copy.rglob("*.xz")):
            path.with_suffix("").write_bytes(lzma.decompress(path.read_bytes()))
            path.unlink()

    def continued(self, journal):
        return Continued(DYNAPLAN, self.segments(journal)[-1], {role: list(ids) for role, ids in WORKERS[journal].items()})


class Replay(WithCopy):
    def test_the_files_are_unchanged(self):
        files = sorted(path for path in FOLDER.rglob("*") if path.is_file())
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), SHA256)

    def test_replay_verifies_the_same_revision_and_compares_another(self):
        for (name, deployment), learned in PLANNERS.items():
            with self.subTest(name, deployment=deployment):
                result = json.loads(self.dynaplan("replay", *self.segments(f"{name}/journal/{deployment}"), "--json"))
                summary, warnings = result["summary"], " ".join(result["warnings"])
                self.assertEqual((result["problems"], result["differences"], summary["refused"]), ([], [], 0))
                self.assertEqual((summary["fpm"]["taken"], summary["published"]), (learned.reports, learned.decisions))
                self.assertNotRegex(warnings, LOST)
                if "written by policy pipeline" in warnings:
                    changed = result["changed_decisions"]
                    self.assertEqual([change for change in changed if change["recorded"] != change["replayed"]], changed)
                else:
                    self.assertEqual(summary["effects_verified"], learned.effects)

    def test_the_journal_of_the_budget_verifies(self):
        self.assertEqual(self.replay(*self.segments("budget/journal/_budget"))["effects_verified"], 4)


class Checkpoints(WithCopy):
    """The last segments have no FPMs, so all that the planner knows comes from their checkpoints. The values are those of the release."""

    def test_the_load_history_survives(self):
        """Without a history, the pipeline states no load before its third tick."""
        for journal, rps, loads in (("budget/journal/chat", 40, {"decode": 4.0}), ("budget/journal/code", 24, {"decode": 2.35}),
                                    ("burst-disagg/journal", 15, {"prefill": 1.24, "decode": 1.16})):
            with self.subTest(journal):
                stages = self.continued(journal).run(5, rps)
                for role, load in loads.items():
                    self.assertAlmostEqual(stages[role]["demand"]["load"], load, delta=0.15 * load)

    def test_the_tuning_begins_in_place_of_the_burst_floor(self):
        stages = self.continued("burst-disagg/journal").run(60, rps=15)
        for role in ("prefill", "decode"):
            self.assertEqual(stages[role]["tuning"]["minimum"], 0)
            self.assertGreaterEqual(stages[role]["recommend"]["replicas"], 2)

    def test_the_open_trial_survives(self):
        trial = self.continued("trial-agg/journal").run(5, rps=40, rejected_share=0.3)["decode"]["trial"]
        self.assertEqual(trial["symptom"], "rejections")
        self.assertAlmostEqual(trial["level"], 0.3, delta=0.01)

    def test_what_was_learned_of_each_pool_survives(self):
        last = self.segments("pools-agg/journal")[-1]
        first_tick = self.replay(last)["first_t"] + 5
        explained = json.loads(self.dynaplan("replay", last, "--explain", str(first_tick), "--json"))["explained"]
        spot, on_demand = explained["roles"]["decode"]["why"]["stages"]["pools"]
        for pool, ready, startup_s, rps in ((spot, 2, 125, 10.0), (on_demand, 4, 95, 13.2)):
            self.assertEqual((pool["ready"], pool["startup_s"]), (ready, startup_s))
            self.assertAlmostEqual(pool["replica_rps"], rps, delta=0.1 * rps)
        self.assertGreater(spot["losses_per_day"], on_demand["losses_per_day"])


class FalseLimits(WithCopy):
    def assert_returns_to_its_need(self, name, rps, need):
        """The fleet follows the planner every 2 minutes. Nothing is rejected or late, and nothing waits."""
        fleet, counts = self.continued(f"{name}/journal"), []
        for _ in range(30):
            counts.append(fleet.run(120, rps)["decode"]["limit"]["replicas"])
            fleet.resize("decode", counts[-1])
        self.assertGreater(min(counts), rps / 10, counts)
        self.assertLessEqual(counts[-1], 1.25 * need + 1, counts)

    def test_a_false_learned_limit_is_gone_after_a_calm_hour(self):
        self.assert_returns_to_its_need("false-limit", rps=40, need=5)

    def test_a_false_batch_limit_is_gone_after_a_calm_hour(self):
        self.assert_returns_to_its_need("false-batch-limit", rps=80, need=10)


class Serve(WithCopy):
    def assert_restored(self, planner, name, deployment):
        learned, metrics = PLANNERS[name, deployment], planner.call("GET", "/metrics")[1]

        def by_role(metric):
            return {role: float(value) for role, value in re.findall(metric + r'\{.*role="(\w+)".*\} (\S+)', metrics)}

        self.assertEqual(by_role("dynaplan_model_ready"), dict.fromkeys(learned.samples, 1))
        self.assertEqual(by_role("dynaplan_startup_seconds"), learned.startup_s)
        for role, count in learned.samples.items():
            self.assertAlmostEqual(by_role("dynaplan_model_samples")[role], count, delta=0.1 * count)
        if learned.decisions:
            lines = (FOLDER / name / "decisions" / deployment / "decisions").read_text().splitlines()[1:]
            stored, = (record for line in lines for record in json.loads(line.split(" ", 2)[2]).get("put", []))
            found = until(planner.decisions, "the store is read")[0]
            # The state is left out, because the decision times out a year after it was stored.
            for field in {*DECISION_FIELDS, "pools"} - {"state"}:
                self.assertEqual(found.get(field), stored.get(field), field)

    def test_a_restart_keeps_the_models_the_startup_times_and_the_decisions(self):
        for name in dict(PLANNERS.keys()):
            with self.subTest(name):
                deployments = [deployment for folder, deployment in PLANNERS if folder == name]
                last = [self.segments(f"{name}/journal/{deployment}")[-1] for deployment in deployments]
                planner = self.serve(name)
                root = planner.url
                for deployment in deployments:
                    planner.url = f"{root}/deployments/{deployment}" if deployment else root
                    self.assert_restored(planner, name, deployment)
                self.assertEqual(planner.stop(), 0)
                self.assertNotRegex(planner.err.text, LOST)
                for segment in last:
                    self.assertIn(f"resuming from {segment}", planner.err.text)
                    self.replay(segment.parent)  # old and new segments together

    def test_a_restart_keeps_the_gpus_of_each_deployment(self):
        planner = self.serve("budget")

        def held():
            return {one["name"]: one["held"] for one in planner.call("GET", "/v1/deployments")[1]["deployments"]}

        until(lambda: held() == {"chat": 8, "code": 5}, "each deployment holds the GPUs of its stored decision")
        self.assertEqual(planner.stop(), 0)
        self.replay(*self.segments("budget/journal/_budget"))


if __name__ == "__main__":
    case_runner.run()
