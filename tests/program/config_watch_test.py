#!/usr/bin/env python3
"""A configuration file that changes or breaks. Usage: config_watch_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import signal

from live_programs import until
from operate_case import OperateCase, run_cases

GAUGE = "dynaplan_config_last_reload_successful"


class BrokenFile(OperateCase):
    def serve(self, models):
        self.copy = self.folder / "last-good.yaml"
        return models.serve("--watch-config", "--last-good-config", self.copy, "--skip-invalid-deployments")

    def wait_kept(self, models) -> None:
        until(lambda: self.copy.exists() and self.copy.read_text() == models.config.read_text(), "the file is the last good one")

    def check_a_syntax_error(self, models, config_path: str) -> None:
        planner = self.serve(models)
        models.configure({"itl": 40, "max_gpu_budget": 6})
        self.wait_kept(models)
        self.assertEqual(planner.metric(GAUGE), 1)
        models.write("mode: [agg")
        for _ in range(2):  # the running planner, and then a new one
            until(lambda: planner.metric(GAUGE) == 0 and "planner.json" in models.run("status").stdout, "the error shows")
            self.assertIn("configuration file is not in force", models.run("status").stdout)
            self.assertEqual(planner.call("GET", config_path)[1]["itl"], 40)
            self.assertEqual(planner.stop(), 0)
            planner = self.serve(models)
        models.configure({"itl": 35})
        self.wait_kept(models)
        until(lambda: (planner.metric(GAUGE), planner.call("GET", config_path)[1]["itl"]) == (1, 35), "the mended file is in force")

    def test_one_deployment(self) -> None:
        self.check_a_syntax_error(self.models({"": 0}), "/v1/config")

    def test_several_deployments(self) -> None:
        self.check_a_syntax_error(self.models({"chat": 0, "code": 0}), "/deployments/chat/v1/config")

    def test_an_invalid_entry_runs_as_before_and_the_others_change(self) -> None:
        models = self.models({"chat": 0, "code": 0})
        planner = self.serve(models)
        self.wait_kept(models)
        planner.stop()
        models.configure({}, {"chat": {"itl": -1}, "code": {"itl": 30}})
        planner = self.serve(models)
        until(lambda: planner.call("GET", "/deployments/code/v1/config")[1]["itl"] == 30, "the valid entry is in force")
        self.assertEqual(planner.call("GET", "/deployments/chat/v1/config")[1]["itl"], 50)
        models.write("deployments: [")
        planner.err.wait_for("reload failed")
        self.assertEqual((planner.metric(GAUGE), planner.metric("dynaplan_deployments_refused")), (0, 1))

    def test_others_can_never_read_the_copy(self) -> None:
        models = self.models({"": 0})
        (unfinished := self.folder / "last-good.yaml.new").touch(0o644)  # as a crash leaves it
        with unfinished.open() as opened_earlier:
            self.serve(models)
            self.wait_kept(models)
            self.assertEqual((opened_earlier.read(), self.copy.stat().st_mode & 0o137), ("", 0))

    def test_a_change_that_needs_a_restart_of_the_process_is_not_in_force(self) -> None:
        models = self.models({"": 0})
        planner = self.serve(models)
        self.wait_kept(models)
        models.configure({"retention.removed_models_days": 77})
        planner.err.wait_for("changing retention.removed_models_days requires a restart")
        self.assertEqual(planner.metric(GAUGE), 0)
        self.assertNotIn("retention", self.copy.read_text())

    def test_an_edit_keeps_what_was_changed_over_http(self) -> None:
        models = self.models({"": 0})
        planner = self.serve(models)
        self.assertEqual(planner.call("PATCH", "/v1/config", {"advisory": True})[0], 200)
        models.configure({"itl": 40})
        until(lambda: planner.call("GET", "/v1/config")[1]["itl"] == 40, "the edit applies")
        self.assertTrue(planner.call("GET", "/v1/config")[1]["advisory"])

    def check_a_restart_keeps_what_was_changed_over_http(self, models, below: str, changes: dict) -> None:
        planner = self.serve(models)

        def restarted_with(settings: dict) -> dict:
            models.configure(settings)
            self.wait_kept(models)
            return planner.call("GET", f"{below}/v1/config")[1]
        self.wait_kept(models)
        self.assertEqual(planner.call("PATCH", f"{below}/v1/config", changes | {"itl": 30})[0], 200)
        for settings in ({"scrape.timeout_s": 3, "itl": 40}, {"scrape.timeout_s": 2}):
            config = restarted_with(settings)
            self.assertEqual({name: config[name] for name in (*changes, "itl")}, changes | {"itl": 40})
        planner.err.wait_for("restarting its planner for scrape.timeout_s")
        planner.process.send_signal(signal.SIGHUP)
        until(lambda: planner.call("GET", f"{below}/v1/config")[1]["min_endpoint"] == 1, "SIGHUP undoes the changes")

    def test_a_restart_of_the_only_planner_keeps_what_was_changed_over_http(self) -> None:
        self.check_a_restart_keeps_what_was_changed_over_http(self.models({"": 0}), "", {"max_gpu_budget": 24, "min_endpoint": 9})

    def test_a_restart_of_a_listed_planner_keeps_what_was_changed_over_http(self) -> None:
        self.check_a_restart_keeps_what_was_changed_over_http(self.models({"chat": 0, "code": 0}), "/deployments/chat", {"min_endpoint": 3})

    def test_a_restart_of_the_planner_keeps_the_usage_without_a_journal(self) -> None:
        models = self.models({"": 3}, {"journal.dir": None, "min_endpoint": 2})
        planner = self.serve(models)

        def gpu_hours() -> float:
            return planner.call("GET", "/v1/usage")[1]["total"]["gpu_hours"] or 0

        def decisions() -> list:
            return planner.call("GET", "/v1/history")[1]["deployments"][0]["decisions"]
        until(lambda: gpu_hours() > 0 and decisions(), "the ledger has usage and a decision")
        used, decided = gpu_hours(), decisions()[0]
        models.configure({"scrape.timeout_s": 3})
        planner.err.wait_for("restarting its planner")
        self.wait_kept(models)
        self.assertGreaterEqual(gpu_hours(), used)
        self.assertEqual(decisions()[0]["time"], decided["time"])

    def test_a_file_applies_when_its_writer_has_closed_it(self) -> None:
        models = self.models({"": 0})
        planner = self.serve(models)
        self.wait_kept(models)
        self.wait_ticks(planner, 3)  # a writer that came before the planner's first look cannot be seen
        settings = json.loads(models.config.read_text())
        for itl, is_new in ((40, False), (35, True)):
            if is_new:
                models.config.unlink()
            with models.config.open("w") as file:
                print(json.dumps(settings | {"itl": itl}), file=file, flush=True)
                self.wait_ticks(planner, 3)
                self.assertNotEqual(planner.call("GET", "/v1/config")[1]["itl"], itl)
            until(lambda: planner.call("GET", "/v1/config")[1]["itl"] == itl, "the closed file applies")

    def test_a_file_that_has_lost_its_budget_waits(self) -> None:
        models = self.models({"": 0}, {"max_gpu_budget": 32})
        planner = self.serve(models)
        self.wait_kept(models)
        del models.settings["max_gpu_budget"]
        models.configure({})
        until(lambda: "no longer sets max_gpu_budget, which would fall from 32 to 8" in models.run("status").stdout, "status tells why")
        self.assertEqual(planner.call("GET", "/v1/config")[1]["max_gpu_budget"], 32)
        models.configure({"max_gpu_budget": 8})
        until(lambda: planner.call("GET", "/v1/config")[1]["max_gpu_budget"] == 8, "a budget that is stated applies at once")

    def test_a_budget_holds_without_the_gpus_of_a_replica(self) -> None:
        models = self.models({"": 60}, {"max_gpu_budget": 2, "decode_engine_num_gpu": None})
        planner = self.serve(models)
        self.assertEqual(planner.decision(0)["decode"], 2)
        self.wait_ticks(planner, 5)
        self.assertEqual(len(models.fleets[""].engines), 2)

    def test_one_model_takes_a_whole_edit_with_a_restart_of_its_planner(self) -> None:
        models = self.models({"": 0})
        planner = self.serve(models)
        day = {"name": "day", "cron": "* * * * *", "duration_s": 3600, "max_endpoint": 3}
        models.configure({"decode_engine_num_gpu": 2, "min_endpoint": 3, "schedules": [day]})
        planner.err.wait_for("restarting its planner for decode_engine_num_gpu")
        self.wait_kept(models)
        self.assertEqual(planner.call("GET", "/v1/config")[1]["min_endpoint"], 3)
        self.assertIn("'day'", str(planner.call("GET", "/v1/schedules")[1]))
        self.assertNotIn("keeping", planner.err.text)


if __name__ == "__main__":
    run_cases()
