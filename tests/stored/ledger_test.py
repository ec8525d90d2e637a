#!/usr/bin/env python3
"""Opens a copy of the ledger and of the pause in ledger-v1. Usage: ledger_test.py DYNAPLAN [TEST...]"""

import hashlib
import json
import lzma
import shutil
import struct
import zlib

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
import ledger_records
from fake_models import QUICK, Models
from live_programs import until
from stored_test import DYNAPLAN, HERE

SHA256 = "ad2d8afb6e169f822e809ac4110fe44f46b6564c026b3c2de1e0807fa4f22ff9"
PAUSE, LEDGER = HERE / "ledger-v1/decisions/schedules", HERE / "ledger-v1/journal.ledger.xz"


class LedgerVersion1(stored_test.WithCopy):
    def test_the_files_are_unchanged(self):
        self.assertEqual(hashlib.sha256(PAUSE.read_bytes() + LEDGER.read_bytes()).hexdigest(), SHA256)

    def test_every_figure_is_read(self):
        # The hour moves to yesterday, because a ledger forgets it after 400 days.
        record, hour = bytearray(lzma.decompress(LEDGER.read_bytes())[-ledger_records.RECORD:]), ledger_records.this_hour() - 24
        self.assertEqual(struct.pack("<I", zlib.crc32(record[:-4])), record[-4:])
        index, until_s = struct.unpack_from("<Id", record, 8)
        struct.pack_into("<Id", record, 8, hour, until_s + 3600 * (hour - index))
        ledger_records.write(self.copy / "moved.ledger", {hour: bytes(record[:-4]) + struct.pack("<I", zlib.crc32(record[:-4]))})
        (row,) = json.loads(self.dynaplan("usage", "--journal", self.copy / "moved", "--json"))["deployments"]
        self.assertEqual((row["requests_in_time"], row["tokens"], row["fixed_replicas"], row["warnings"]), (366, 87910, {"decode": 1}, []))
        self.assertEqual([round(row[name], 5) for name in ("hours", "gpu_hours", "need_gpu_hours", "cost", "saved_cost")],
                         [0.0089, 0.0192, 0.00533, 0.048, -0.02494])

    def test_the_pin_holds(self):
        (folder := self.copy / "pinned").mkdir()
        shutil.copytree(PAUSE.parent, folder / "decisions")
        with Models(DYNAPLAN, folder, {"": 1}, QUICK) as models:
            models.serve().err.wait_for("Scaling is paused at 3 replicas")
            until(lambda: len(models.fleets[""].engines) == 3, "the pin is applied")
            until(lambda: json.loads((folder / "decisions/schedules").read_text()).get("pause") == "decode=3", "the pin has its plain form")


if __name__ == "__main__":
    case_runner.run()
