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
        self.assertAlmostEqual(after["saved_gpu_hours"], 0, delta=1e-4)
        self.assertRegex(models.run("usage").stdout,
                         r"chat +smallest fixed fleet( +-){4}\n\nThe saving is .*\nchat: less than a day is too short")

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
        self.assertRegex(models.run("usage", "--if-startup-time", "10").stdout, r"IF STARTED IN 10 S +USEFUL\n.* at [\d.]+% +\d+%\n")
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
        planner.err.wait_for("ledger: cannot write to .*No space left on device")
        self.assertEqual(planner.metric("dynaplan_ledger_degraded"), 1)
        self.assertIn("Ledger: cannot write", models.run("status").stdout)
        (row,) = csv.DictReader(io.StringIO(models.run("usage", "--csv").stdout))
        self.assertEqual(row["model"], '\'=1+"1"')
        ledger.unlink()
        self.wait_seconds(models, 5)
        planner.err.wait_for("ledger: it is written again")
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
        answer = json.loads(self.offline("usage", "--journal", "journal", "--last", "1d", "--json").stdout)
        self.assertEqual([[round(row[key], 3) for key in ("fixed_cost", "hpa_cost", "saved_cost_over_hpa")]
                          for row in (*answer["deployments"], answer["total"])], [[24, 16, 0], [2, 2, -6], [26, 18, -6]])
        for line in (r"chat +2 +8 +16 +2.22 +72000 +99% +-\n", r"total +- +12 +24 ", "chat, code: some hours have no load history",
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
                         r"WITH DYNAPLAN +USEFUL\nchat .* - +-\ncode .* 4\d\d at 9[\d.]+% \* +-\n(.*\n){3}"
                         r"chat +smallest fleet: fixed 8 +48 +384 at [\d.]+% +288 at 99% +96 \(25%\) +768 +576 +192 \(25%\)\n"
                         r"code +none( +-){7}\n"
                         r"total +- +48 +384 .* 192 \(25%\)\n\n.*\nThe real GPU-hours are within \d+% of")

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
                         r"IF SET TO 99% +IF STARTED IN 0 S +IF STARTED IN 1800 S +USEFUL\nchat .*( +\d+ at [\d.]+%){3} +-\n")
        self.assertIn("--if-slo-attainment", self.offline("usage", "--if-slo-attainment", "0.95", code=2).stderr)

    def test_a_damaged_load_history_is_named_and_the_ledger_stands_in(self) -> None:
        blocks = self.write_days("chat", lambda load: load + 0.5)
        first = min(blocks)
        blocks |= {first + i: blocks[first + i][:200] + b"x" for i in range(12)}
        blocks[first + 12] = ledger_records.block(first + 12, 1, 1, version=3)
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


class Saving(UsageCase):
    def write_takeover(self, name: str) -> None:
        """What release 0.5.0 stored of two days of advice to 12 replicas, and of two days of scaling."""
        # If the next hour began before the planner starts, the last day would have only 23 hours of data.
        until(lambda: time.time() % 3600 < 3555, "the hour has 45 s left")
        hours, blocks = {}, {}
        for hour in range(this_hour() - 96, this_hour()):
            advised, load = hour < this_hour() - 48, 1.5 if hour // 12 % 2 else 7.5
            replicas = 12 if advised else load + 1.5
            hours[hour] = record(hour, replicas, load, levels=0 if advised else 1)
            blocks |= {12 * hour + i: ledger_records.block(12 * hour + i, replicas, load, int(advised)) for i in range(12)}
        ledger_records.write(self.folder / "journal" / f"{name}.ledger", hours)
        ledger_records.write(self.folder / "journal" / f"{name}.load", blocks, ledger_records.BLOCKS)

    def stored_row(self) -> dict:
        (row,) = csv.DictReader(io.StringIO(self.offline("usage", "chat", "--journal", "journal", "--csv").stdout))
        return row

    def test_what_ran_before_is_found_after_an_upgrade_and_outlives_the_load_history(self) -> None:
        self.write_takeover("chat")
        self.assertRegex(self.offline("usage", "--journal", "journal").stdout,
                         r"chat +as before: fixed 12 +48 +576 at 99% +288 at 99% +288 \(50%\) +1152 +576 +576 \(50%\)\n")
        models = self.models({"chat": 3}, {"price": 2})
        planner = models.serve()
        saved = 'dynaplan_saved_gpu_hours{deployment="chat",baseline="before"}'
        until(lambda: saved in planner.call("GET", "/metrics")[1], "the metrics have the saving")
        self.assertAlmostEqual(planner.metric(saved), 6 * 24, delta=3)
        self.assertEqual(planner.stop(), 0)
        (self.folder / "journal" / "chat.load").unlink()
        row = self.stored_row()
        self.assertEqual((row["baseline_source"], row["baseline_name"]), ("before", "as before: fixed 12"))
        self.assertAlmostEqual(float(row["saved_cost_over_baseline"]), 576, delta=1)

    def test_a_stated_baseline_applies_on_a_reload_and_is_stored(self) -> None:
        self.write_takeover("chat")
        models = self.models({"chat": 3}, {"baseline": "fixed 20"})
        planner = models.serve()
        for setting, name in (("fixed 20", "as stated: fixed 20"), (None, "as before: fixed 12"), ("hpa 50% min 2", "as stated: HPA 50%")):
            models.configure({"baseline": setting})
            until(lambda name=name: name in models.run("usage").stdout and self.stored_row()["baseline_name"] == name, name)
        self.assertNotIn("restarting", planner.err.text)
        models.configure({"baseline": "hpa 0.7"})
        planner.err.wait_for("baseline: the utilization must be from 1% to 100%")

    def test_a_removed_model_stays_in_the_total(self) -> None:
        self.write_takeover("code")
        models = self.models({"chat": 3, "code": 3}, {"price": 2})
        planner = models.serve()
        before = self.wait_seconds(models, 96 * 3600 + 2)
        config = json.loads(models.config.read_text())
        models.write(json.dumps(config | {"deployments": config["deployments"][:1]}))
        until(lambda: "code: this planner does not run the model now" in models.run("usage").stdout, "the model is removed")
        after = self.total(models)
        self.assertGreaterEqual(after["cost"], before["cost"])
        self.assertAlmostEqual(after["saved_cost_over_baseline"], 576, delta=1)
        self.assertEqual([row["name"] for row in planner.call("GET", "/deployments/chat/v1/usage")[1]["deployments"]], ["chat"])

    def test_a_record_that_cannot_be_read_is_named(self) -> None:
        self.write_takeover("chat")
        stored = ledger_records.baselines((0, 300, 10, 10))
        for data, name, warning in ((stored, "fixed 10", "^$"), (stored[:100] + b"x", "fixed 12", "baseline is ignored.*damaged"),
                                    (ledger_records.baselines((0, 300, 10, 10), version=2), "fixed 12",
                                     "baseline is ignored.*newer version")):
            ledger_records.write_baselines(self.folder / "journal" / "chat.ledger", data)
            done = self.offline("usage", "--journal", "journal")
            self.assertIn(f"as before: {name} ", done.stdout)
            self.assertRegex(done.stderr, warning)

    def test_a_baseline_in_doubt_shows_its_likely_figure_and_its_range(self) -> None:
        self.write_takeover("chat")
        ledger_records.write_baselines(self.folder / "journal" / "chat.ledger", ledger_records.baselines((0.5, 300, 12, 12)))
        self.assertRegex(self.offline("usage", "--journal", "journal").stdout,
                         r"about 576 \(4\d\d to 576\) at 99% +288 at 99% +about 288 \(1\d\d to 288\) ")

    def test_advice_after_earlier_scaling_is_not_what_ran_before(self) -> None:
        self.write_takeover("chat")
        with (self.folder / "journal" / "chat.ledger").open("r+b") as ledger:
            for hour in range(this_hour() - 1000, this_hour() - 998):
                ledger.seek(hour % ledger_records.RECORDS * ledger_records.RECORD)
                ledger.write(record(hour, 2, 1.5))
        self.assertEqual(self.stored_row()["baseline_source"], "smallest_fixed")


if __name__ == "__main__":
    run_cases()
