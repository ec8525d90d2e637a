#!/usr/bin/env python3
"""Opens a copy of all that a release stored for three labelled models. Usage: release_test.py DYNAPLAN VERSION [TEST...]

The folder's `expected.json` has the figures that the release shows for these files."""

import datetime
import hashlib
import json
import lzma
import os
import pathlib
import re
import sys
import tempfile
import time
import unittest

from stored_test import DECISION_FIELDS, DYNAPLAN, HERE  # takes DYNAPLAN from the arguments, and sets the path for the other imports
import case_runner
import ledger_records
from journal_text import journal_text
from ledger_records import BLOCKS, RECORD, RECORDS
from release_0_5_0_test import moved
from release_fleet import CHAT, CODE, EARLIER_HOURS, EVENT, FORGOTTEN_S, GONE, LOST, PIN, ReleaseFleet, backlog_blocks

RELEASES = {  # the policy's revision, and the folder's SHA-256
    "0.6.0": (21, "26aed2ae3d9d415dea18691e866eb863f9fd8fb0632ada643125417e791db9f5"),
    "0.7.0": (22, "6f55cb2e2db7210b91bbb8954c79de3faffe11600e9b236e1dd6a2b4d59f54b3"),
}
VERSION = sys.argv.pop(1)
REVISION, SHA256 = RELEASES[VERSION]
FOLDER = HERE / f"release-{VERSION}"
FILES = {str(path.relative_to(FOLDER)): path.read_bytes() for path in FOLDER.rglob("*") if path.is_file()}
EXPECTED = json.loads(FILES["expected.json"])
OTHER_REVISION = f"written by policy pipeline revision {REVISION}; now running"
BASELINES = {CHAT: ("stated", {"utilization": 0.7, "window_s": 600, "minimum": 2}), CODE: ("before", {"replicas": 5})}
DAY_S = 86_400


class WithCopy(unittest.TestCase):
    """The copy's files are new, its records are recent, and its model was removed an hour ago. Otherwise they would expire."""

    def setUp(self):
        self.copy = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        first, last = EXPECTED["hours"]
        self.later_hours = ledger_records.this_hour() - 24 - last
        if abs(self.later_hours) < last - first:  # A restart adds the store's decisions to the history, at their original times.
            self.later_hours = first - last
        if self.later_hours * 12 % BLOCKS == 0:  # A restart writes the outcome of the last decision to its old place.
            self.later_hours -= 1
        self.begin, self.end = (3600 * (hour + self.later_hours) for hour in EXPECTED["hours"])
        for name, data in FILES.items():
            self.unpack(self.copy / name.removesuffix(".xz"), lzma.decompress(data) if name.endswith(".xz") else data)
        self.fleet = self.enterContext(ReleaseFleet(self.copy, json.loads(FILES["planner.json"])))
        self.fleet.dynaplan = DYNAPLAN

    def unpack(self, path: pathlib.Path, data: bytes) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        if path.suffix == ".ledger":
            ledger_records.write(path, moved(data[:RECORDS * RECORD], True, self.later_hours))
            ledger_records.write_baselines(path, data[RECORDS * RECORD:])
        elif path.suffix == ".nodes":
            ledger_records.write(path, moved(data, True, self.later_hours))
        elif path.suffix in (".load", ".decided"):
            ledger_records.write(path, moved(data, False, self.later_hours), BLOCKS)
        elif path.name == "_models.json":
            path.write_bytes(re.sub(rb'("(?:removed|stopped)_at":)\d+', rb"\g<1>%d" % (time.time() - 3600), data))
        else:
            path.write_bytes(data)

    def assert_usage(self, usage: dict) -> None:
        rows = {row["name"]: row for row in usage["deployments"]}
        for name, amounts in EXPECTED["usage"].items():
            for key, amount in amounts.items():
                self.assertAlmostEqual(rows[name].get(key), amount, 6, (name, key))
            self.assertEqual(rows[name]["warnings"], [])
        chat = rows[CHAT]
        self.assertTrue(chat["batch_tokens"] > 0 and 0 < chat["batch_ratio"] < chat["useful_ratio"] < 1, chat)
        self.assertGreater(chat["saved_cost_over_baseline"], 0)
        self.assert_baselines(usage)
        if "nodes" in EXPECTED:  # since 0.7.0
            for key, stored in EXPECTED["nodes"].items():
                self.assertEqual(usage["nodes"][key], stored, key)
            self.assertTrue(all(usage["nodes"]["paid"][part]["cost"] > 0 for part in ("models", "spare", "other", "idle")), usage["nodes"])
            self.assertEqual(rows[GONE]["namespace"], "team-b")

    def assert_baselines(self, usage: dict) -> None:
        found = {row["name"]: (row["baseline_source"], row["baseline_settings"].get("decode")) for row in usage["deployments"]}
        self.assertEqual({name: found[name] for name in BASELINES}, BASELINES)

    def assert_decided(self, name: str, history: dict) -> None:
        def fields(decision: dict, later_hours: int) -> tuple:
            at = datetime.datetime.fromisoformat(decision["time"]) + datetime.timedelta(hours=later_hours)
            return at, *map(decision["decode"].get, ("from", "to")), *map(decision.get, ("decision_id", "state", "reason", "detail"))

        (row,) = history["deployments"]
        self.assertEqual(([fields(one, 0) for one in row["decisions"]], row["warnings"]),
                         ([fields(one, self.later_hours) for one in EXPECTED["decided"][name]], []))


class Offline(WithCopy):
    def query(self, *words: str, begin: int = 0) -> dict:
        return self.fleet.query(*words, "--journal", "journal", "--from", begin or self.begin, "--to", self.end)

    def first_stages(self, name: str) -> dict:
        """Of the first tick after the restart, which has little more than the checkpoint."""
        result = self.fleet.query("replay", self.fleet.segments(name)[-1], "--explain", self.fleet.recorded_ticks(name)[0]["t"])
        return result["explained"]["roles"]["decode"]["why"]["stages"]

    def test_the_files_are_unchanged(self):
        self.assertEqual(hashlib.sha256(b"".join(name.encode() + FILES[name] for name in sorted(FILES))).hexdigest(), SHA256)

    def test_replay_verifies_the_same_revision_and_compares_another(self):
        for name, event in (CHAT, "batch"), (CODE, "forget"):
            self.assertIn(f'"event":"{event}"', journal_text(self.copy / "journal" / name))
        for name, reports in EXPECTED["reports"].items():
            with self.subTest(name):
                result = self.fleet.query("replay", *self.fleet.segments(name))
                summary, warnings = result["summary"], " ".join(result["warnings"])
                self.assertEqual((result["problems"], result["differences"], summary["refused"]), ([], [], 0))
                self.assertEqual(summary["fpm"]["taken"], reports)
                self.assertNotRegex(warnings, LOST)
                if OTHER_REVISION not in warnings:
                    effects = journal_text(self.copy / "journal" / name).count(',"effect":"')
                    self.assertEqual((summary["effects_verified"], EXPECTED["effects"][name]), (effects, effects))

    def test_the_journal_of_the_budget_verifies_from_each_checkpoint(self):
        results = [self.fleet.query("replay", segment) for segment in self.fleet.segments("_budget")]
        self.assertEqual([problem for result in results for problem in result["problems"]], [])
        self.assertEqual(sum(result["summary"]["effects_verified"] for result in results), EXPECTED["effects"]["_budget"])

    def test_the_tuning_and_the_forgotten_period_survive(self):
        for name in CHAT, CODE:
            recorded, tuning = self.fleet.recorded_ticks(name)[0]["why"]["decode"]["stages"]["tuning"], self.first_stages(name)["tuning"]
            self.assertGreater(recorded["tested_s"], 60)
            self.assertAlmostEqual(tuning["tested_s"], recorded["tested_s"], delta=30)
            self.assertAlmostEqual(tuning.get("left_out_for_s", 0), FORGOTTEN_S if name == CODE else 0, delta=3600)

    def test_every_figure_of_the_ledgers_is_read(self):
        self.assert_usage(self.query("usage"))

    def test_the_baselines_come_from_their_own_record(self):
        """Without the earlier day, a reader cannot find the earlier fleet again."""
        with (self.copy / "journal" / f"{CODE}.ledger").open("r+b") as ledger:
            for hour in range(self.begin // 3600, self.begin // 3600 + EARLIER_HOURS):
                ledger.seek(hour % RECORDS * RECORD)
                ledger.write(bytes(RECORD))
        self.assert_baselines(self.query("usage"))

    def test_the_time_of_the_backlog_is_read(self):
        self.assertTrue(backlog_blocks(self.copy))
        usage = self.query("usage", begin=self.begin + 3600 * EARLIER_HOURS)
        self.assertEqual([row["name"] for row in usage["deployments"] if "backlog" in row["marks"]], [CHAT])

    def test_every_past_decision_is_read(self):
        self.assertIn("batch_deadline", [one["reason"] for one in EXPECTED["decided"][CHAT]])
        for name in CHAT, CODE:
            self.assert_decided(name, self.query("decisions", "list", name))


class Restart(WithCopy):
    """The cluster has the stored objects, except for the removed model. The engines are idle, so the planner learns nothing new."""

    def serve(self) -> ReleaseFleet:
        for item in json.loads(FILES["cluster.json"]):
            if item["kind"] == "Lease":
                self.fleet.cluster.put(item)
            elif item["kind"] == "Node":
                self.fleet.cluster.add_node(item["metadata"]["name"])
            elif item["metadata"]["name"] != "gone":
                item["spec"]["template"]["spec"]["containers"][0]["ports"][0]["containerPort"] = self.fleet.cluster.engine_port
                self.fleet.cluster.add_workload(item)
        self.fleet.start(DYNAPLAN)
        return self.fleet

    def test_it_continues_with_what_was_learned_and_decided(self):
        fleet = self.serve()
        for name, learned in EXPECTED["learned"].items():
            self.assertEqual(fleet.metric(name, "model_ready"), 1)
            for metric, value in learned.items():
                self.assertGreater(value, 0)
                self.assertAlmostEqual(fleet.metric(name, metric), value, delta=0.1 * value, msg=(name, metric))
            lines = FILES[f"decisions/{name}/decisions"].splitlines()[1:]
            stored = {record["decision_id"]: record for line in lines for record in json.loads(line.split(b" ", 2)[2]).get("put", [])}
            listed = fleet.wait_for(lambda: fleet.decisions(name), "the store is read")[:len(stored)]
            self.assertEqual(*([list(map(one.get, DECISION_FIELDS)) for one in records] for records in (listed, stored.values())))
        fleet.wait_for(lambda: (fleet.row(CODE)["pause"] or {}).get("decode") == PIN, "code is pinned")
        if "schedules" in EXPECTED:  # since 0.7.0
            self.assertIn(EVENT, EXPECTED["schedules"])
            self.assertEqual(fleet.wait_for(lambda: fleet.schedules(CHAT), "the event is read"), EXPECTED["schedules"])
        fleet.stop()
        self.assertNotRegex(fleet.log, LOST)
        for name in CHAT, CODE, "_budget":
            self.assertEqual(fleet.query("replay", *fleet.segments(name))["problems"], [])  # old and new segments together

    def test_it_shows_the_forgotten_period_until_that_ends(self):
        """A checkpoint's times cannot be moved. Offline has the check that does not depend on today's date."""
        end = json.loads(re.search(r'\{[^{]*"event":"forget".*', journal_text(self.copy / "journal" / CODE))[0])["until"]
        fleet = self.serve()
        fleet.wait_for(lambda: fleet.row(CODE)["paused"] and fleet.state(CODE) == "scaling", "code is pinned")
        fleet.run("resume", CODE, "--url", fleet.url)  # A paused model has no notes.
        fleet.wait_for(lambda: not fleet.row(CODE)["paused"], "code is resumed")
        fleet.wait_for(lambda: ("left out of the tuning" in " ".join(fleet.row(CODE)["notes"])) == (time.time() < end), "the note is right")

    def test_it_keeps_the_ledgers_and_the_histories(self):
        fleet, period = self.serve(), f"from={self.begin}&to={self.end}"
        for name in CHAT, CODE:
            self.assert_decided(name, fleet.get(f"/deployments/{name}/v1/history?{period}"))
        self.assert_usage(fleet.get(f"/v1/usage?{period}"))

    def test_it_knows_the_removed_model(self):
        fleet = self.serve()
        fleet.row(CHAT)
        (gone,) = (model for model in fleet.get("/v1/status")["models"] if model["name"] == GONE)
        self.assertEqual((gone["state"], gone["namespace"], gone["source"], gone["scaling_stopped"]), ("removed", "team-b", "label", False))
        self.assertIn("dynaplan/managed=false", gone["message"])

    def test_a_start_with_a_clock_that_is_ahead_deletes_nothing(self):
        for path in self.copy.rglob("*"):
            os.utime(path, (time.time() - 402 * DAY_S,) * 2)
        self.serve().wait_for((self.copy / "journal/.retention/.checked").exists, "the retention has run")
        self.assertTrue(all((self.copy / name.removesuffix(".xz")).exists() for name in FILES))

    def test_the_removed_model_is_deleted_after_its_wait(self):
        for path in self.copy.rglob("*"):
            if path.suffix != ".known":  # The earlier release has run until now.
                os.utime(path, (time.time() - 40 * DAY_S,) * 2)
        fleet = self.serve()
        fleet.wait_for(lambda: not (self.copy / "journal" / GONE).exists(), "its journal is deleted")
        self.assertEqual([path.name for path in self.copy.glob(f"journal/{GONE}*")], [f"{GONE}.ledger"])
        self.assertTrue(all((self.copy / name.removesuffix(".xz")).exists() for name in FILES if GONE not in name))

    def test_the_report_counts_toward_the_limit(self):
        (report,) = self.copy.glob(f"reports/{CHAT}/*.html")
        os.utime(report, (0, 0))
        self.fleet.settings |= {"retention.reports_mb": 0, "report_interval_hours": 0.0003}
        self.serve().wait_for(lambda: not report.exists(), "a new report has replaced the stored one")


if __name__ == "__main__":
    case_runner.run()
