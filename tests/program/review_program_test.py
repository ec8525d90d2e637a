#!/usr/bin/env python3
"""`decisions list`, and periods in `usage` and `report`. Usage: review_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import re
import shutil
import signal
import subprocess
import time

from operate_case import DYNAPLAN, OperateCase, run_cases  # sets the path for the other imports
import ledger_records
from ledger_records import BLOCKS, decisions, record, this_hour
from live_programs import BOUND_S, until


def at(hour: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M", time.gmtime(3600 * hour))


def listed(done: subprocess.CompletedProcess) -> list[dict]:
    return json.loads(done.stdout)["deployments"][0]["decisions"]


class Review(OperateCase):
    def offline(self, *words, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([DYNAPLAN, *map(str, words)], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def report(self, *period) -> dict:
        self.offline("report", "journal", *period)
        return json.loads(re.search(r'id="data">(.*?)</script>', (self.folder / "report.html").read_text())[1])

    @staticmethod
    def wait_states(models, states: list[str], *model: str) -> list[dict]:
        def found():
            rows = listed(models.run("decisions", "list", *model, "--json"))
            return rows if [row["state"] for row in rows] == states else None
        return until(found, f"the decisions are {states}")

    def test_decisions_outlast_a_crash_the_journal_and_the_decision_store(self) -> None:
        models = self.models({"chat": 3, "code": 3}, {"max_endpoint": 1})
        models.configure({}, {"chat": {"min_endpoint": 3, "max_endpoint": 3}})
        planner = models.serve()
        before = self.wait_states(models, ["acknowledged"], "chat")
        self.assertRegex(models.run("decisions", "list", "chat").stdout, r"Z +0 +1 -> 3 +acknowledged +\w+ +.*minimum")
        self.assertIn("No decisions", models.run("decisions", "list", "code").stdout)
        self.assertIn("name one of the models", models.run("decisions", "list", code=1).stderr)
        planner.stop(signal.SIGKILL)
        self.assertEqual(listed(self.offline("decisions", "list", "chat", "--journal", "journal", "--json")), before)
        self.assertIn("choose one of: chat, code", self.offline("decisions", "list", "--journal", "journal", code=1).stderr)
        for folder in ("decisions", "journal/chat"):
            shutil.rmtree(self.folder / folder)
        models.configure({}, {"chat": {"min_endpoint": 4, "max_endpoint": 4}})
        models.serve()
        old, new = self.wait_states(models, 2 * ["acknowledged"], "chat")
        self.assertEqual(([old], new["decode"]["to"]), (before, 4))
        self.assertEqual(listed(models.run("decisions", "list", "chat", "--json", "--to", new["time"])), [old])
        self.assertEqual(listed(models.run("decisions", "list", "chat", "--json", "--from", new["time"])), [new])

    def test_an_outcome_after_a_restart_joins_its_decision(self) -> None:
        models = self.models({"": 3}, {"min_endpoint": 2, "max_endpoint": 2})
        planner = models.serve(scheduled=False)
        until(lambda: planner.call("GET", "/v1/decisions/open")[0] == 200, "a decision is open")
        self.assertEqual(planner.stop(), 0)
        (before,) = listed(self.offline("decisions", "list", "--journal", "journal", "--json"))
        self.assertEqual(before["state"], "published")
        models.serve()
        self.assertEqual(self.wait_states(models, ["acknowledged"]), [before | {"state": "acknowledged"}])

    def test_advice_is_listed_once_and_a_missing_directory_is_named(self) -> None:
        models = self.models({"": 3}, {"min_endpoint": 2, "max_endpoint": 2, "advisory": True, "journal.dir": None})
        planner = models.serve()
        advice = self.wait_states(models, ["advised"])
        self.wait_ticks(planner, 3)
        done = models.run("decisions", "list", "--json")
        self.assertEqual((listed(done), advice[0]["decode"]), (advice, {"from": 1, "to": 2}))
        self.assertIn("a restart loses it", done.stderr)

    def test_damage_and_dropped_decisions_are_reported(self) -> None:
        first = 12 * (this_hour() - 20 * 24)
        ledger_records.write(self.folder / "journal.ledger", {})
        ledger_records.write(self.folder / "journal.decided", {
            first: decisions(first, 7, 2, 5, "\x1b[2J", dropped=3), first + 1: decisions(first + 1, 8, 5, 6)[:30],
            first + 2: decisions(first + 2, 9, 6, 7, version=2), first + 3: decisions(first + 3 - BLOCKS, 1, 1, 2)}, BLOCKS)
        done = self.offline("decisions", "list", "--journal", "journal", "--last", "40d")
        self.assertRegex(done.stdout, rf"DETAIL\n{at(first / 12)}:00Z +7 +2 -> 5 +acknowledged +scale_up +\?\[2J\nPeriod")
        for warning in ("journal.decided: decisions may be missing .* damaged", "a newer version", "lacks 3 decisions", "keeps 32 days"):
            self.assertRegex(done.stderr, warning)

    def test_usage_counts_only_the_hours_of_the_period(self) -> None:
        hour = this_hour() - 30
        ledger_records.write(self.folder / "journal.ledger", {hour + i: record(hour + i, 2 ** i, 1) for i in range(4)})
        models = self.models({"": 3})
        models.serve()
        for period in (["--from", at(hour + 1), "--to", at(hour + 3)], ["--from", at(hour + 1.5), "--to", at(hour + 2.5)],
                       ["--last", "2h", "--to", at(hour + 3)]):
            words = ["usage", "--json", "--hourly", *period]
            for done in (models.run(*words), self.offline(*words, "--journal", "journal")):
                usage = json.loads(done.stdout)
                self.assertEqual([row["gpu_hours"] for row in usage["deployments"][0]["hourly"]], [2, 4])
                self.assertEqual((usage["total"]["gpu_hours"], usage["to"]), (6, at(hour + 3) + ":00Z"))

    def test_a_report_covers_only_the_period(self) -> None:
        models = self.models({"": 3}, {"min_endpoint": 2, "max_endpoint": 2})
        planner = models.serve()
        self.wait_states(models, ["acknowledged"])
        middle = time.time()
        self.wait_ticks(planner, 3)
        planner.stop()
        whole, early, late = self.report(), self.report("--to", middle), self.report("--from", middle)
        self.assertEqual(early["totals"]["ticks"] + late["totals"]["ticks"], whole["totals"]["ticks"])
        self.assertTrue(early["run"]["to"] <= middle <= late["run"]["from"])
        for part, count in ((early, 1), (late, 0)):
            self.assertEqual((part["totals"]["published"], len(part["history"]["deployments"][0]["decisions"])), (count, count))
        for period in (["--to", "1d"], ["--from", time.time()]):
            self.assertEqual(self.report(*period)["totals"]["ticks"], 0)

    def test_a_wrong_period_is_refused(self) -> None:
        for command in (["usage", "--journal"], ["report"], ["decisions", "list", "--journal"]):
            for period, message in ((["--from", "03/04/2026"], "--from: .* is not a time; use"), (["--to", "22:00"], "--to: "),
                                    (["--from", "1h", "--to", "2h"], "before the end"), (["--from", "1h", "--last", "1h"], "--last")):
                self.assertRegex(self.offline(*command, "journal", *period, code=2).stderr, message)


if __name__ == "__main__":
    run_cases()
