#!/usr/bin/env python3
"""The ledger, `usage`, and reports of several deployments. Usage: usage_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import csv
import io
import json
import re
import signal
import subprocess
import time

from operate_case import DYNAPLAN, OperateCase, run_cases  # sets the path for the other imports
import ledger_records
from fake_vllm import ISL, OSL
from ledger_records import record, this_hour
from live_programs import BOUND_S, until


class UsageCase(OperateCase):
    def offline(self, *words, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([DYNAPLAN, *words], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def stored(self) -> dict:
        return json.loads(self.offline("usage", "--journal", "journal", "--json").stdout)["total"]

    @staticmethod
    def total(models) -> dict:
        return json.loads(models.run("usage", "--json").stdout)["total"]

    def wait_seconds(self, models, seconds: float) -> dict:
        def counted():
            total = models.planner.call("GET", "/v1/usage")[1]["total"]
            return total if 3600 * total["hours"] >= seconds else time.sleep(0.2)
        return until(counted, f"{seconds} s are counted")


class Live(UsageCase):
    def test_the_ledger_follows_the_engines_and_a_new_price(self) -> None:
        models = self.models({"chat": 20}, {"price": 3600, "min_endpoint": 3, "max_gpu_budget": 8}, replicas=3)
        planner = models.serve()
        models.wait_measured()
        engines = models.fleets["chat"].engines
        before, served = self.wait_seconds(models, 5), sum(engine.batcher.totals["answers"] for engine in engines)
        after = self.wait_seconds(models, 25)
        served = sum(engine.batcher.totals["answers"] for engine in engines) - served
        self.assertAlmostEqual((after["requests"] - before["requests"]) / served, 1, delta=0.2)
        self.assertAlmostEqual(after["tokens"] / after["requests"] / (ISL + OSL), 1, delta=0.2)
        self.assertAlmostEqual(after["gpu_hours"] / after["hours"], 3, delta=0.05)
        self.assertAlmostEqual(after["cost"], 3600 * after["gpu_hours"])
        self.assertGreater(after["attainment"], 0.95)
        # The baselines have the minimum too.
        self.assertRegex(models.run("usage").stdout, r"chat .* at 100% +0 \*\nThe baselines are .*\nchat: less than a day is too short")

        models.configure({"price": 0})
        until(lambda: models.rows()["chat"]["cost_per_hour"] == 0, "the new price applies")
        changed = self.total(models)
        later = self.wait_seconds(models, 3600 * changed["hours"] + 2)
        self.assertEqual(later["cost"], changed["cost"])
        self.assertGreaterEqual(later["cost"], after["cost"])
        self.assertNotIn("restarting", planner.err.text)
        self.assertAlmostEqual(planner.metric('dynaplan_usage_cost_total{deployment="chat"}'), later["cost"], delta=0.01)

    def test_advice_a_pause_and_prepaid_gpus_save_no_money(self) -> None:
        models = self.models({"chat": 3}, {"price": 3600, "prepaid": True, "scale_down_window_s": 3600}, replicas=3)
        planner = models.serve()
        models.wait_measured()
        until(lambda: self.total(models)["saved_gpu_hours"], "3 replicas are compared with 1")
        self.assertEqual(self.total(models)["saved_cost"], 0)
        until(lambda: re.search(r'backtest_gpu_hours{.*fleet="hpa"', planner.call("GET", "/metrics")[1]), "the metrics have the baselines")
        self.assertNotIn("\ndynaplan_backtest_saved_gpu_hours", planner.call("GET", "/metrics")[1])
        models.configure({"advisory": True, "scale_down_window_s": 1})
        until(lambda: self.total(models)["advised_gpu_hours"], "the advice has a price")
        self.assertRegex(models.run("usage", "--if-startup-time", "10").stdout, r"IF STARTED IN 10 S\n.* at [\d.]+%\n")
        self.assertEqual(planner.call("GET", "/v1/usage?if_slo_attainment=x")[0], 400)
        until(lambda: re.search(r"ADVISED +STATUS\n\S+ +3/3 .* [12] +Advisory", models.run("status").stdout), "status shows the advice")
        models.run("pause")
        until(lambda: "paused" in self.total(models)["marks"], "the pause is marked")

    def test_a_crash_loses_no_gpu_time_and_counts_none_twice(self) -> None:
        models = self.models({"": 3}, {"min_endpoint": 2}, replicas=2)
        first = models.serve()
        models.wait_measured()
        begun, before = time.time(), self.wait_seconds(models, 0.5)
        self.wait_ticks(first, 4)  # which are not written
        first.stop(signal.SIGKILL)
        second = models.serve()
        models.wait_measured()
        self.wait_ticks(second, 2)
        self.assertEqual(second.stop(), 0)
        self.assertAlmostEqual(3600 * (self.stored()["hours"] - before["hours"]), time.time() - begun, delta=2.5)

    def test_a_full_disk_is_told_and_loses_nothing_while_the_planner_runs(self) -> None:
        (ledger := self.folder / "journal.ledger").symlink_to("/dev/full")
        models = self.models({"": 3}, {"model_name": '=1+"1"'})
        planner = models.serve()
        self.wait_seconds(models, 3)
        planner.err.until("ledger: cannot write to .*No space left on device")
        self.assertEqual(planner.metric("dynaplan_ledger_degraded"), 1)
        self.assertIn("Ledger: cannot write", models.run("status").stdout)
        (row,) = csv.DictReader(io.StringIO(models.run("usage", "--csv").stdout))
        self.assertEqual(row["model"], '\'=1+"1"')
        ledger.unlink()
        self.wait_seconds(models, 5)
        planner.err.until("ledger: it is written again")
        self.assertGreaterEqual(3600 * self.stored()["hours"], 5)

    def test_a_ledger_within_the_journal_is_not_read_as_a_segment(self) -> None:
        hour = this_hour() - 2
        ledger_records.write(self.folder / "journal" / ".ledger", {hour: record(hour, 2, 1.5)})
        planner = self.models({"": 3}).serve()
        self.wait_ticks(planner, 2)
        self.assertEqual(planner.stop(), 0)
        self.assertFalse((self.folder / "journal.ledger").exists())
        for command in ("replay", "report"):
            done = self.offline(command, "journal")
            self.assertNotRegex(done.stdout + done.stderr, r"\.ledger|\.load|warning")
        self.assertRegex((self.folder / "report.html").read_text(), r'"usage":.*"gpu_hours":2[.,]')

    def test_a_report_covers_all_deployments_or_one(self) -> None:
        models = self.models({"chat": 3, "code": 3})
        planner = models.serve()
        self.wait_seconds(models, 2)
        planner.stop()
        self.assertIn("--deployment with one of: chat, code", self.offline("report", "journal").stdout)
        self.assertRegex((self.folder / "report.html").read_text(), '"overview":true.*"name":"chat".*"name":"code"')
        self.offline("report", "journal", "--deployment", "chat")
        self.assertRegex((self.folder / "report.html").read_text(), '"deployment":"chat","usage":')
        self.assertIn("belongs to another deployment", self.offline("report", "journal/chat", "journal/code", code=1).stderr)
        self.assertIn("chat, code", self.offline("report", "journal", "--csv", "tables", code=2).stderr)
        for words in (["replay", "journal"], ["simulate", "--from", "journal"]):
            done = subprocess.run([DYNAPLAN, *words], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
            self.assertIn("name the directory of one: chat, code", done.stderr)


class Stored(UsageCase):
    def test_damaged_and_missing_hours_are_marked_and_the_others_count(self) -> None:
        hour = this_hour() - 10
        ledger_records.write(self.folder / "journal" / "chat.ledger", {
            hour: record(hour, 2, 1.5), hour + 1: record(hour + 1, 6, 5.5), hour + 2: record(hour + 2, 9, 9)[:100] + b"x",
            hour + 3: record(hour + 3, 9, 9, version=2), hour + 4: record(hour + 4 - ledger_records.RECORDS, 9, 9)})
        ledger_records.write(self.folder / "journal" / "code.ledger", {hour: record(hour, 4, 1)})
        done = self.offline("usage", "--journal", "journal", "--last", "1d")
        self.assertRegex(done.stderr, "chat: .*no data for 1 hour, because the file is damaged.*\n.*1 hour that a newer version")
        for line in (r"chat +2 +8 +16 +2.22 +72000 +99% +24 at 100% +16 at 100% +0 \*", r"code .* 2 at 100% +loss of 6 \(300%\) \*",
                     r"total +- +12 +24 .* 26 at 100% +18 at 100% +loss of 6 \(33%\) \*", "chat, code: some hours have no load history",
                     r"chat: no data from \S+ to \S+, \S+ to \S+\."):
            self.assertRegex(done.stdout, line)
        rows = list(csv.DictReader(io.StringIO(self.offline("usage", "chat", "--journal", "journal", "--hourly", "--csv").stdout)))
        self.assertEqual((len(rows), [row["gpu_hours"] for row in rows if row["gpu_hours"]]), (169, ["2", "6"]))

    def write_days(self, name: str, fleet, control: int = 0) -> dict[int, bytes]:
        """Two days of a load of 1.5 at night and 7.5 by day. `fleet` gives the replicas for a load."""
        hours = {hour: 1.5 if hour // 12 % 2 else 7.5 for hour in range(this_hour() - 48, this_hour())}
        blocks = {12 * hour + i: ledger_records.block(12 * hour + i, fleet(load), load, control)
                  for hour, load in hours.items() for i in range(12)}
        folder = self.folder / "journal"
        ledger_records.write(folder / f"{name}.ledger", {hour: record(hour, fleet(load), load) for hour, load in hours.items()})
        ledger_records.write(folder / f"{name}.load", blocks, ledger_records.BLOCKS)
        return blocks

    def test_the_load_history_gives_the_baselines_and_prices_advice(self) -> None:
        self.write_days("chat", lambda load: load + 1.5)
        self.write_days("code", lambda load: 12, control=1)
        chat, code = json.loads(self.offline("usage", "--journal", "journal", "--json").stdout)["deployments"]
        self.assertEqual((chat["fixed_replicas"], chat["saved_gpu_hours"], chat["marks"]), ({"decode": 8}, 2 * 48, []))
        self.assertAlmostEqual(chat["saved_gpu_hours_over_hpa"], -48, delta=8)
        self.assertEqual((code["saved_cost"], code["advisory_hours"], code["marks"]),
                         (None, 48, ["advice_below_setting", "advisory"]))
        self.assertAlmostEqual(code["advised_gpu_hours"] / 48, 5.1, delta=0.2)
        self.assertRegex(self.offline("usage", "--journal", "journal").stdout,
                         r"WITH DYNAPLAN\nchat .* loss of [\d.]+ \(\d+%\) +-\ncode .* - +- +- +4\d\d at 9[\d.]+% \*\n")

    def test_what_if(self) -> None:
        self.write_days("chat", lambda load: load + 1.5)
        self.write_days("code", lambda load: 12, control=1)
        words = ("usage", "--journal", "journal", "--if-slo-attainment", "99", "--if-startup-time", "0", "--if-startup-time", "1800")
        answer = json.loads(self.offline(*words, "--json").stdout)
        for row, today in zip(answer["deployments"], ("gpu_hours", "advised_gpu_hours")):
            same, quick, slow = row["what_if"]
            self.assertAlmostEqual(same["gpu_hours"], row[today], delta=0.01)
            self.assertGreater(quick["attainment"], same["attainment"])
            self.assertLess(quick["gpu_hours"], slow["gpu_hours"])
        self.assertAlmostEqual(answer["total"]["what_if"][1]["cost"], sum(row["what_if"][1]["cost"] for row in answer["deployments"]))
        self.assertRegex(self.offline(*words).stdout,
                         r"IF SET TO 99% +IF STARTED IN 0 S +IF STARTED IN 1800 S\nchat .*( +\d+ at [\d.]+%){3}\n")
        self.assertIn("--if-slo-attainment", self.offline("usage", "--if-slo-attainment", "0.95", code=2).stderr)

    def test_a_damaged_load_history_is_named_and_the_ledger_stands_in(self) -> None:
        blocks = self.write_days("chat", lambda load: load + 0.5)
        first = min(blocks)
        blocks |= {first + i: blocks[first + i][:200] + b"x" for i in range(12)}
        blocks[first + 12] = ledger_records.block(first + 12, 1, 1, version=2)
        ledger_records.write(self.folder / "journal" / "chat.load", blocks, ledger_records.BLOCKS)
        done = self.offline("usage", "--journal", "journal", "--json")
        self.assertRegex(done.stderr, "chat.load: no load history in at least 1 hour, because the file is damaged.*\n.*a newer version")
        total = json.loads(done.stdout)["total"]
        self.assertEqual((total["marks"], round(total["compared_hours"])), ([], 48))

    def test_bad_input(self) -> None:
        ledger_records.write(self.folder / "journal" / "chat.ledger", {})
        for words, code, message in ((["--journal", "absent"], 1, "absent: has no ledger"), (["--last", "week"], 2, "such as 12h or 7d"),
                                     (["x", "--journal", "journal"], 1, "choose one of: chat"), (["--hourly"], 2, "needs --csv")):
            self.assertIn(message, self.offline("usage", *words, code=code).stderr)


if __name__ == "__main__":
    run_cases()
