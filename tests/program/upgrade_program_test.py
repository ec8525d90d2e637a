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

AUTO = ("--set", "policy.algorithm=auto")
CLASSIC = ("--set", "policy.algorithm=classic")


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
        self.assertIn("from classic to pipeline", log)
        self.assertRegex(log, r"kept: fleet, measured startup time, decode model \(refitted from 64 samples\), forecasts")
        self.assertNotIn("kept:", self.restart())
        self.assertIn("not kept: nothing", self.restart("--set", "load_adjustment_interval=2"))
        self.assertIn("from pipeline to classic", self.restart(*CLASSIC))
        self.assertEqual(self.replay()["changed_decisions"], before["changed_decisions"])

    def test_a_profile_is_applied_when_the_policy_or_its_folder_changes(self) -> None:
        for name in ("first", "second"):
            write_sweep(self.folder / name)
            profile = ("--set", f"profile_results_dir={self.folder / name}")
            self.assertIn("from the profile", self.restart(*profile))
            self.assertNotIn("from the profile", self.restart(*profile))
        self.replay()

    def test_replay_uses_the_recorded_policy_unless_another_is_set(self) -> None:
        self.assertEqual(self.replay("--set", "itl=40")["policy"], "classic")
        self.assertEqual(self.replay(*AUTO)["policy"], "pipeline")

    def test_a_rule_switch_that_selects_the_classic_policy_is_named(self) -> None:
        switch, warning = "policy.load_step=one", "policy.load_step: selects the classic policy"
        self.assertIn(warning, " ".join(self.replay(*AUTO, "--set", switch)["warnings"]))
        self.assertNotIn(warning, " ".join(self.replay("--set", switch)["warnings"]), "the journal has the classic policy anyway")
        words = ("simulate", "sine", "--minutes", "1", "--seeds", "1", "--no-baselines", "--policy", f"other={switch}")
        simulated = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=100, check=True)
        self.assertIn(f"--policy other: {warning}", simulated.stderr)

    def test_simulate_uses_the_recorded_policy_unless_another_is_set(self) -> None:
        def row(*settings: str) -> dict:
            return self.result("simulate", "sine", "--minutes", "3", "--from", self.journal, "--seeds", "1", *settings)["rows"][0]

        recorded = row()
        self.assertEqual(recorded, row(*CLASSIC))
        self.assertNotEqual(recorded, row(*AUTO))


if __name__ == "__main__":
    case_runner.run()
