#!/usr/bin/env python3
"""Opens a copy of the journal in v10-pipeline-14. Usage: pipeline_14_test.py DYNAPLAN [TEST...]"""

import hashlib

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
from continued import Continued
from stored_test import DYNAPLAN, HERE

SHA256 = "6940a167b93c5d6fcd904c61695f9f9928a4fa5f010d67cd59d98d2ac2cc687e"


class Revision14(stored_test.WithCopy):
    def test_the_files_are_unchanged(self):
        files = sorted((HERE / "v10-pipeline-14").rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), SHA256)

    def test_replay_reads_every_record(self):
        self.assertEqual(self.replay(*self.unpack("v10-pipeline-14/trial-agg"))["fpm"]["taken"], 1018)

    def test_the_open_trial_keeps_its_lowest_utilization(self):
        """The engines were two thirds full while requests were rejected. Full engines without rejections then end the trial."""
        fleet = Continued(DYNAPLAN, self.unpack("v10-pipeline-14/trial-agg")[-1], {"decode": list(range(1, 7))})
        self.assertEqual(fleet.run(5, rps=57, rejected_share=0.3)["decode"]["trial"]["symptom"], "rejections")
        self.assertNotIn("trial", fleet.run(30, rps=57)["decode"])


if __name__ == "__main__":
    case_runner.run()
