#!/usr/bin/env python3
"""Opens a copy of all that release 0.5.0 stored for four models. Usage: release_0_5_0_test.py DYNAPLAN [TEST...]

../integration/kubernetes/stored_0_5_0_test.py opens the folder `kubernetes`."""

import datetime
import hashlib
import json
import lzma
import os
import re
import shutil
import struct
import zlib

import stored_test  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
import ledger_records
from journal_text import segment_bytes
from ledger_records import BLOCKS, RECORD, RECORDS
from live_programs import until
from stored_test import DECISION_FIELDS, DYNAPLAN, HERE, Learned, Planner

FOLDER = HERE / "release-0.5.0"
SHA256 = "a16a13de519ef9cad1d6674bb9b890b1c37f6ebb102f8569bb72967d6410fc05"
PIPELINE_20_SHA256 = "1fdff8a99185a0c2d8e9e07ad9608d9298d571e20b97699dcc62db5f9e929484"
WRITTEN_HOUR = 499_666  # 2027-01-01T10:00Z
# Segment 1 follows a rotation, and segment 3 a restart, which drops the limits and the measured outcomes.
ROTATED, RESTARTED = "000000000001.journal", "000000000003.journal"
# All figures are those that the release shows for these files.
PLANNERS = {"chat": Learned(417, 156, 3, {"decode": 183}, {"decode": 15}), "code": Learned(379, 155, 3, {"decode": 177}, {"decode": 15}),
            "long": Learned(138, 163, 0, {"decode": 138}, {}), "new": Learned(139, 143, 0, {"decode": 136}, {})}
LEDGER_KEYS = ("requests", "requests_in_time", "tokens", "hours", "gpu_hours", "need_gpu_hours", "cost", "compared_hours", "advisory_hours")
LEDGERS = {
    "chat": (8213, 6375, 1955394, 0.09647, 0.30084, 0.11383, 0.75211, 0.08385, 0),
    "code": (12772, 10115, 3058926, 0.09647, 0.27332, 0.20841, 0.72242, 0.07865, 0),
    "long": (1297, 1037, 1607816, 0.09647, 0.09647, 0.08898, 0.24119, 0, 0.09054),
    "new": (2884, None, 692182, 0.09647, 0.09647, 0, 0.24119, 0, 0),
}
DECIDED = {  # the time within the hour, the id, the state, the replicas before and after, the reason and the detail
    "chat": [("54:36.911", 0, "acknowledged", 1, 2, "scale_up", "one engine has an ITL of 119 ms, above the limit of 50 ms"),
             ("54:46.668", 1, "acknowledged", 2, 4, "maximum_applied", "requests are queued"),
             ("58:46.666", 2, "published", 4, 2, "maximum_applied",
              "forecast load of 2 replicas, at 100% utilization, based on the minimum that earlier peaks have needed")],
    "code": [("56:21.669", 0, "failed", 2, 3, "scale_up", "forecast load of 2.55 replicas, at 92.6% utilization; pools owned 1 -> 2"),
             ("56:21.874", 1, "acknowledged", 2, 3, "scale_up", "forecast load of 2.55 replicas, at 92.6% utilization; pools owned 1 -> 2"),
             ("56:26.669", 2, "acknowledged", 3, 4, "scale_up",
              "forecast load of 3.57 replicas, at 93.7% utilization; pools rented 1 -> 2")],
    "long": [("53:36.676", None, "advised", 1, 2, "scale_up", "forecast load of 0.776 replicas, at 66.8% utilization"),
             ("58:17.458", None, "advised", 1, 2, "scale_up", "forecast load of 0.883 replicas, at 67.6% utilization")],
    "new": [],
}
CHAT_LINES = {  # without repeated values
    "load": [0.61, 0.59, 0.59, 0.6, 0.59, 0.8, 2.84, 1.91, 0.64, 0.66, 1.16, 3.38, 2.06, 0.49, 0.49, 0.75, 3.15, 2.59, 0.49, 0.49, 0.49,
             0.61, 0.45],
    "ready": [1, 1.7, 4], "gpus": [1, 1.48, 3.76, 4], "target_attainment": [99], "paused": [1],
    "attainment": [100, 99.84, 68.67, 33.14, 21.16, 20.01, 27.62, 66.18, 92.45, 98.5, 98.46, 98.42, 96.56, 95.23, 95.54, 95.47, 86.75],
}
LOST = "starts empty|empty state|ignored|refitted|rebuilt|not kept: (?!nothing)"


def moved(ring: bytes, is_ledger: bool, hours: int) -> dict[int, bytes]:
    """The records of a ring, that much later. They would be forgotten after 32 days, or after 400 in a ledger."""
    per_hour = 1 if is_ledger else 12
    records = {}
    for offset in range(0, len(ring), RECORD):
        if not ring[offset]:
            continue
        body = bytearray(ring[offset:offset + RECORD - 4])
        index_at = 8 if body.startswith(b"DPLG") else 6
        index = struct.unpack_from("<I", body, index_at)[0]
        assert struct.unpack_from("<I", ring, offset + len(body))[0] == zlib.crc32(body)
        assert offset == index % (RECORDS if is_ledger else BLOCKS) * RECORD
        index += hours * per_hour
        struct.pack_into("<I", body, index_at, index)
        if is_ledger:
            struct.pack_into("<d", body, index_at + 4, struct.unpack_from("<d", body, index_at + 4)[0] + 3600 * hours)
        records[index] = bytes(body) + struct.pack("<I", zlib.crc32(body))
    return records


class WithCopy(stored_test.WithCopy):
    def setUp(self):
        super().setUp()
        self.copy = shutil.copytree(FOLDER, self.scratch / FOLDER.name)
        hour = ledger_records.this_hour() - 24
        if (hour - WRITTEN_HOUR) * 12 % BLOCKS == 0:  # A restart may write the outcome of the open decision to its old place.
            hour -= 1
        self.begin, self.end = 3600 * hour, 3600 * (hour + 1)
        for packed in list(self.copy.rglob("*.xz")):
            path, data = packed.with_suffix(""), lzma.decompress(packed.read_bytes())
            if path.suffix == ".journal":
                path.write_bytes(data)
            else:
                is_ledger = path.suffix == ".ledger"
                ledger_records.write(path, moved(data, is_ledger, hour - WRITTEN_HOUR), RECORDS if is_ledger else BLOCKS)
            packed.unlink()

    def assert_ledgers(self, usage: dict) -> None:
        found = {row["name"]: tuple(row[key] and round(row[key], 5) for key in LEDGER_KEYS) for row in usage["deployments"]}
        self.assertEqual(found, LEDGERS)

    def assert_decided(self, name: str, history: dict) -> None:
        hour = datetime.datetime.fromtimestamp(self.begin, datetime.timezone.utc)
        (row,) = history["deployments"]
        found = [(one["time"], one["decision_id"], one["state"], one["decode"]["from"], one["decode"]["to"], one["reason"], one["detail"])
                 for one in row["decisions"]]
        self.assertEqual((found, row["warnings"]), ([(f"{hour:%Y-%m-%dT%H}:{time}Z", *rest) for time, *rest in DECIDED[name]], []))


class Offline(WithCopy):
    def first_tick(self, name: str, segment: str) -> dict:
        """It has only the checkpoint and at most 5 s of scrapes."""
        path = self.copy / "journal" / name / segment
        time = re.search(rb'"t":([0-9.]+),"effect":"diagnostics"', segment_bytes(path))[1].decode()
        return json.loads(self.dynaplan("replay", path, "--explain", time, "--json"))["explained"]["roles"]["decode"]

    def first_stages(self, name: str, segment: str = RESTARTED) -> dict:
        return self.first_tick(name, segment)["why"]["stages"]

    def query(self, *words: str) -> dict:
        return json.loads(self.dynaplan(*words, "--journal", "journal", "--from", str(self.begin), "--to", str(self.end), "--json"))

    def test_the_files_are_unchanged(self):
        files = sorted(str(path) for path in FOLDER.rglob("*") if path.is_file())
        self.assertEqual(hashlib.sha256(b"".join((FOLDER / path).read_bytes() for path in files)).hexdigest(), SHA256)

    def test_the_new_events_are_in_compressed_blocks(self):
        for name, text in (("chat", b'"decode_max":4'), ("code", b'"event":"limits"'), ("long", b'"departed_ms":'),
                           ("long", b'"preempted":'), ("_budget", b'"gpu_type":"H100"')):
            path = self.segments(f"journal/{name}")[0]
            self.assertEqual((path.read_bytes()[8], text in path.read_bytes(), text in segment_bytes(path)), (2, False, True), text)

    def test_replay_verifies_the_same_revision_and_compares_another(self):
        for name, learned in PLANNERS.items():
            with self.subTest(name):
                segments = self.segments(f"journal/{name}")
                result = json.loads(self.dynaplan("replay", *segments, "--json"))
                summary, warnings = result["summary"], " ".join(result["warnings"])
                self.assertEqual((result["problems"], result["differences"], summary["refused"]), ([], [], 0))
                self.assertEqual((summary["fpm"]["taken"], summary["published"]), (learned.reports, learned.decisions))
                self.assertNotRegex(warnings, LOST)
                if "written by policy pipeline revision 19; now running" not in warnings:
                    self.assertEqual(summary["effects_verified"], learned.effects)
                    self.assertEqual(sum(self.replay(segment)["effects_verified"] for segment in segments), learned.effects)

    def test_revision_20_is_unchanged_and_verifies(self):
        files = sorted((HERE / "v10-pipeline-20").rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), PIPELINE_20_SHA256)
        for name, reports, effects in (("chat", 416, 156), ("code", 380, 155), ("long", 139, 173)):
            with self.subTest(name):
                result = json.loads(self.dynaplan("replay", *self.unpack(f"v10-pipeline-20/{name}"), "--json"))
                summary, warnings = result["summary"], " ".join(result["warnings"])
                self.assertEqual((result["problems"], result["differences"], summary["fpm"]["taken"]), ([], [], reports))
                self.assertNotRegex(warnings, LOST)
                if "written by policy pipeline revision 20; now running" not in warnings:
                    self.assertEqual(summary["effects_verified"], effects)

    def test_the_journal_of_the_budget_verifies_from_each_checkpoint(self):
        segments = self.segments("journal/_budget")
        self.assertEqual(self.replay(*segments)["effects_verified"], 17)
        self.assertEqual(sum(self.replay(segment)["effects_verified"] for segment in segments), 17)

    def test_the_tuning_survives(self):
        """Three bursts have given chat a minimum. In this tick, code chooses again from the stored sums."""
        for name, load, minimum, tested_s, replicas in (("chat", 0.49, 2, 270, 3.56), ("code", 3.29, 3, 300, 3.4)):
            with self.subTest(name):
                stages = self.first_stages(name)
                self.assertAlmostEqual(stages["demand"]["load"], load, delta=0.15 * load)
                self.assertEqual(stages["tuning"]["minimum"], minimum)
                self.assertAlmostEqual(stages["tuning"]["tested_s"], tested_s, delta=30)
                self.assertAlmostEqual(stages["tuning"]["replicas"], replicas, delta=0.2)

    def test_the_scheduled_maximum_survives(self):
        maximum = self.first_stages("chat", ROTATED)["schedule_maximum"]
        self.assertEqual((maximum["name"], maximum["replicas"]), ("maintenance", 4))

    def test_the_limits_of_the_pools_survive(self):
        """Without its limit, the cheaper pool would replace the other."""
        pools = self.first_stages("code", ROTATED)["pools"]
        self.assertEqual([(pool["name"], pool["replicas"], pool["reason"], round(pool["startup_s"])) for pool in pools],
                         [("owned", 2, "budget", 20), ("rented", 2, "cheapest", 15)])

    def test_the_prompt_lengths_survive(self):
        self.assertAlmostEqual(self.first_stages("long")["demand"]["long_prompt_share"], 0.05, delta=0.01)

    def test_departed_and_preempted_requests_survive(self):
        text = self.first_tick("long", ROTATED)["text"]
        self.assertIn("without 36 clients", text)
        self.assertIn("up to 41.4 ms if preempted", text)

    def test_a_model_that_was_only_measured_still_has_no_load(self):
        self.assertNotIn("load", self.first_stages("new")["demand"])

    def test_every_figure_of_the_ledgers_is_read(self):
        self.assert_ledgers(self.query("usage"))

    def test_every_past_decision_is_read(self):
        for name in PLANNERS:
            self.assert_decided(name, self.query("decisions", "list", name))


class Restart(WithCopy):
    """The planner has the configuration of the release and no engines, so all that it knows comes from the stored data."""

    def setUp(self):
        super().setUp()
        for name in ("chat", "owned", "rented", "long", "new"):
            (self.copy / f"{name}.txt").touch()
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.copy)  # The configuration has relative paths.
        self.planner = Planner(DYNAPLAN, "serve", "--config", self.copy / "planner.json")
        self.addCleanup(self.planner.close)

    def get(self, path: str):
        return until(lambda: (answer := self.planner.call("GET", path))[0] == 200 and answer[1], f"{path} answers")

    def test_it_keeps_the_models_and_the_startup_times(self):
        for name, learned in PLANNERS.items():
            metrics = dict(re.findall(r'(?m)^dynaplan_(\w+)\{.*role="decode".*\} (\S+)', self.get(f"/deployments/{name}/metrics")))
            self.assertEqual((metrics["model_ready"], round(float(metrics.get("startup_seconds", 0)))),
                             ("1", learned.startup_s.get("decode", 0)), name)
            self.assertAlmostEqual(float(metrics["model_samples"]), learned.samples["decode"], delta=0.1 * learned.samples["decode"])
        self.assertEqual(self.planner.stop(), 0)
        self.assertNotRegex(self.planner.err.text, LOST)
        for name in PLANNERS:
            self.assertRegex(self.planner.err.text, rf"resuming from \S*journal/{name}/{RESTARTED}")
        for name in (*PLANNERS, "_budget"):
            self.replay(*self.segments(f"journal/{name}"))  # old and new segments together

    def test_it_keeps_the_decisions(self):
        for name in ("chat", "code"):
            lines = (FOLDER / "decisions" / name / "decisions").read_text().splitlines()[1:]
            stored = {record["decision_id"]: record for line in lines for record in json.loads(line.split(" ", 2)[2]).get("put", [])}
            self.assertEqual(len(stored), PLANNERS[name].decisions)
            listed = until(lambda: self.get(f"/deployments/{name}/v1/decisions").get("decisions"), "the store is read")
            found = {decision["decision_id"]: decision for decision in listed}
            for number, record in stored.items():
                # An open decision has timed out since.
                for field in {*DECISION_FIELDS, "pools"} - ({"state"} if record["state"] == "published" else set()):
                    self.assertEqual(found[number].get(field), record.get(field), (name, number, field))

    def test_it_keeps_the_pause_the_pin_and_the_event(self):
        def pins() -> dict:
            return {row["name"]: row["pause"].get("decode") for row in self.get("/v1/status")["deployments"] if row["pause"]}
        until(lambda: pins() == {"chat": 2, "code": None}, "chat is pinned, and code is paused")
        (event,) = until(lambda: [one for one in self.get("/deployments/chat/v1/schedules")["schedules"] if one["name"] == "move"],
                         "the event is listed")
        self.assertEqual((event["begin"], event["end"], event["max_endpoint"]), ("2099-03-01T18:00:00Z", "2099-03-01T20:00:00Z", 2))

    def test_it_keeps_the_ledgers_and_the_histories(self):
        period = f"from={self.begin}&to={self.end}"
        self.assert_ledgers(self.get(f"/v1/usage?{period}"))
        for name in PLANNERS:
            self.assert_decided(name, self.get(f"/deployments/{name}/v1/history?{period}"))
        lines = self.get(f"/deployments/chat/v1/history?{period}&lines=1")["deployments"][0]["lines"]
        found = {line["name"]: [round(value, 2) for value in dict.fromkeys(line["v"]) if value is not None] for line in lines}
        self.assertEqual({name: found.get(name) for name in CHAT_LINES}, CHAT_LINES)


if __name__ == "__main__":
    case_runner.run()
