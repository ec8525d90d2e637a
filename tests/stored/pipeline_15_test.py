#!/usr/bin/env python3
"""Opens a copy of the journals in v10-pipeline-15 and v10-paused. Usage: pipeline_15_test.py DYNAPLAN [TEST...]"""

import hashlib

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
from continued import Continued
from stored_test import DYNAPLAN, HERE

SHA256 = "882f7786af3e5b1a9e2a899b9d4cc18f03c4b2d2fca39ef618c50ec934f3a62a"
PAUSED_SHA256 = "46c583188b3790922b9eda63089ebcd03fca8c3daba29f49c29d2392d75f867c"
# A later revision explains only a recorded tick, so the events must keep the phase of the stored ticks.
TICK_AT, PAUSED_TICK_AT = 1798628561.7056224, 1798630773
OBSTACLE = {"unschedulable": 2, "disrupted": 1, "cause": "Unschedulable: no GPUs"}


class Revision15(stored_test.WithCopy):
    def test_the_files_are_unchanged(self):
        files = sorted((HERE / "v10-pipeline-15").rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), SHA256)

    def test_replay_reads_every_record(self):
        self.assertEqual(self.replay(*self.unpack("v10-pipeline-15"))["refused"], 0)

    def test_the_checkpoint_keeps_the_obstacles_of_the_inventory(self):
        fleet = Continued(DYNAPLAN, self.unpack("v10-pipeline-15")[-1], {"decode": [1, 2, 3]})
        fleet.report = lambda *_: None  # It would send a new inventory.
        fleet.t = TICK_AT
        self.assertEqual(fleet.run(10, rps=1)["decode"]["obstacles"], [OBSTACLE])


class Paused(stored_test.WithCopy):
    def test_the_files_are_unchanged(self):
        files = sorted((HERE / "v10-paused").rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), PAUSED_SHA256)

    def test_the_pause_lasts_until_the_next_inventory(self):
        fleet = Continued(DYNAPLAN, self.unpack("v10-paused")[-1], {"decode": [1, 2, 3]})
        fleet.report = lambda *_: None
        fleet.t = PAUSED_TICK_AT
        self.assertEqual(fleet.run(10, rps=1)["decode"]["hold"]["reason"], "paused")
        del fleet.report
        self.assertNotEqual(fleet.run(10, rps=1)["decode"]["hold"]["reason"], "paused")


if __name__ == "__main__":
    case_runner.run()
