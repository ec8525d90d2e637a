#!/usr/bin/env python3
"""Opens copies of the journals in v10-pipeline-13. Usage: pipeline_13_test.py DYNAPLAN [TEST...]"""

import hashlib
import json
import lzma
import shutil

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
from live_programs import until
from stored_test import HERE

FOLDER = HERE / "v10-pipeline-13"
SHA256 = "4361a3ee06f0d803cdad53646eafee11c0fed5531ca18d46fa9f081352383597"


class Revision13(stored_test.WithCopy):
    serve = stored_test.Serve.serve

    def setUp(self):
        super().setUp()
        self.copy = shutil.copytree(FOLDER, self.scratch / FOLDER.name)
        for path in list(self.copy.rglob("*.xz")):
            path.with_suffix("").write_bytes(lzma.decompress(path.read_bytes()))

    def test_the_files_are_unchanged(self):
        files = sorted(FOLDER.rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), SHA256)

    def test_replay_reads_every_record(self):
        for journal, reports in (("pools-agg/journal", 2048), ("budget/journal/chat", 0)):
            with self.subTest(journal):
                self.assertEqual(self.replay(*self.segments(journal))["fpm"]["taken"], reports)
        self.assertEqual(self.replay(*self.segments("budget/journal/_budget"))["effects_verified"], 2)

    def test_the_speed_of_each_pool_survives(self):
        last = self.segments("pools-agg/journal")[-1]
        first_tick = self.replay(last)["first_t"] + 5
        explained = json.loads(self.dynaplan("replay", last, "--explain", str(first_tick), "--json"))["explained"]
        for pool, rps in zip(explained["roles"]["decode"]["why"]["stages"]["pools"], (10.0, 13.2), strict=True):
            self.assertAlmostEqual(pool["replica_rps"], rps, delta=0.1 * rps)

    def test_terminating_replicas_still_hold_their_gpus(self):
        planner = self.serve("budget")
        until(lambda: [one["held"] for one in planner.call("GET", "/v1/deployments")[1]["deployments"]] == [5, 1], "chat holds 5 GPUs")


if __name__ == "__main__":
    case_runner.run()
