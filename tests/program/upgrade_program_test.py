#!/usr/bin/env python3
"""Changes of policy and settings on a released journal. Usage: upgrade_program_test.py DYNAPLAN SOURCE_ROOT"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = sys.argv[1], pathlib.Path(sys.argv[2])
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("support", "tools", "lint", "program")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
from live_programs import decode_planner  # noqa: E402
from profile_files import write_sweep  # noqa: E402

DEFAULT = ("--preset", "dynaplan")
DYNAMO = ("--preset", "dynamo", "--set", "optimization_target=sla", "--set", "environment=virtual", "--set", "enable_load_scaling=true")


class Upgrade(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)
        self.journal = shutil.copytree(ROOT / "tests/stored/v9/dynaplan-decode/journal", self.folder / "journal")

    def result(self, *words) -> dict:
        done = subprocess.run([PROGRAM, *words, "--json"], capture_output=True, text=True, timeout=100)
        self.assertEqual(done.returncode, 0, done.stderr + done.stdout[-2000:])
        return json.loads(done.stdout)

    def replay(self, *settings: str) -> dict:
        return self.result("replay", *self.journal.glob("*.journal"), *settings)

    def restart(self, *settings: str) -> str:
        """Runs without engines, so all that the planner knows comes from the journal. Returns the log."""
        planner = decode_planner(PROGRAM, self.folder, f"ipc://{self.folder}/engines", *settings)
        self.addCleanup(planner.close)
        self.assertEqual(planner.metric('dynaplan_model_ready{role="decode"}'), 1)
        self.assertAlmostEqual(planner.metric('dynaplan_startup_seconds{role="decode"}'), 5.75, places=2)
        self.assertEqual(planner.stop(), 0)
        return planner.err.text

    def test_restarts_keep_the_learned_state_and_the_journal_replays_across_them(self) -> None:
        before = self.replay()
        log = self.restart()
        self.assertIn("written by policy classic revision 1; now running pipeline", log)
        self.assertIn("kept: fleet, measured startup time, decode model, forecasts", log)
        self.assertNotIn("kept:", self.restart())
        self.assertIn("not kept: nothing", self.restart("--set", "load_adjustment_interval=2"))
        self.assertIn("from pipeline to classic", self.restart(*DYNAMO))
        self.assertRegex(self.restart(), r"from classic to pipeline(?s:.*)decode model \(refitted from \d+ samples\)")
        self.assertEqual(self.replay()["changed_decisions"], before["changed_decisions"])

    def test_a_profile_is_applied_when_the_policy_or_its_folder_changes(self) -> None:
        for name in ("first", "second"):
            write_sweep(self.folder / name)
            profile = ("--set", f"profile_results_dir={self.folder / name}")
            self.assertIn("from the profile", self.restart(*profile))
            self.assertNotIn("from the profile", self.restart(*profile))
        self.replay()

    def use_journal_of_dynamo(self) -> None:
        self.journal = ROOT / "tests/stored/v9/dynamo-decode/journal"

    def test_replay_uses_the_recorded_policy_unless_another_is_set(self) -> None:
        self.assertEqual(self.replay("--set", "itl=40")["policy"], "pipeline", "it takes the place of the rules of 0.1.0")
        self.use_journal_of_dynamo()
        self.assertEqual(self.replay("--set", "itl=40")["policy"], "classic")
        self.assertEqual(self.replay(*DEFAULT)["policy"], "pipeline")

    def test_a_removed_setting_is_refused_with_its_place(self) -> None:
        simulate = ("simulate", "sine", "--minutes", "1", "--seeds", "1")
        for words, message in (
                (("replay", self.journal, "--set", "policy.load_step=one"), "policy.load_step: has been removed; delete it"),
                (("replay", self.journal, "--set", "policy.algorithm=classic"), "policy.algorithm: classic has been removed"),
                ((*simulate, "--policy", "other=policy.load_step=one"), "--policy other: policy.load_step: has been removed")):
            done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=100)
            self.assertEqual((done.returncode, message in done.stderr), (2, True), done.stderr)

    def test_the_baseline_dynamo_runs_beside_a_percentile_target(self) -> None:
        rows = self.result("simulate", "sine", "--minutes", "1", "--seeds", "1", "--baselines", "all",
                           "--set", "ttft_percentile=95")["rows"]
        self.assertIn("dynamo", [row["name"] for row in rows])

    def test_simulate_uses_the_recorded_policy_unless_another_is_set(self) -> None:
        def row(*settings: str) -> dict:
            return self.result("simulate", "sine", "--minutes", "3", "--from", self.journal, "--seeds", "1", *settings)["rows"][0]

        self.assertEqual(row(), row("--set", "policy.algorithm=auto"))
        self.use_journal_of_dynamo()
        self.assertEqual((row()["name"], row(*DEFAULT)["name"]), ("dynamo", "dynaplan"))


if __name__ == "__main__":
    case_runner.run()
