#!/usr/bin/env python3
"""Opens a copy of the journal in v10-pipeline-16. Usage: pipeline_16_test.py DYNAPLAN [TEST...]"""

import hashlib

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
from continued import Continued
from stored_test import DYNAPLAN, HERE

SHA256 = "e26f097c23a0cffaeed88aa3938683781c1e7a6a750b1ce96f26bb96507813c8"


class Revision16(stored_test.WithCopy):
    def test_the_files_are_unchanged(self):
        files = sorted((HERE / "v10-pipeline-16").rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), SHA256)

    def test_replay_reads_every_record(self):
        self.assertEqual(self.replay(*self.unpack("v10-pipeline-16"))["refused"], 0)

    def test_the_checkpoint_keeps_the_load_that_a_replica_has_carried(self):
        fleet = Continued(DYNAPLAN, self.unpack("v10-pipeline-16")[-1], {"decode": [1, 2]})
        self.assertAlmostEqual(fleet.run(30, rps=2)["decode"]["capacity"]["rps_min"], 4, delta=1)


if __name__ == "__main__":
    case_runner.run()
