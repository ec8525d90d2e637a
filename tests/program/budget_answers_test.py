#!/usr/bin/env python3
"""What one model's scheduler answers, or fails to answer, keeps no GPUs of a shared budget from another model.

Usage: budget_answers_test.py DYNAPLAN"""

import pathlib
import tempfile
import unittest

from models_case import DYNAPLAN, WAIT_S, run_cases

from fake_models import Models
from live_programs import until

SETTINGS = {"max_gpu_budget": 6, "scrape.interval_s": 1, "scrape.timeout_s": 20, "load_adjustment_interval": 1,
            "scale_down_window_s": 2, "scale_down_rate": 100, "startup_time_s": 10}
LONG_WINDOW = {"scale_down_window_s": 900}  # only the budget lowers a count


class Scheduler(Models):
    """`answer` handles the decisions of chat, which has a higher weight than code."""

    def __init__(self, folder, answer, replicas, settings):
        self.answer = answer
        super().__init__(DYNAPLAN, folder, dict.fromkeys(replicas, 3), SETTINGS | settings)
        for name, count in replicas.items():
            self.fleets[name].scale(count)
        self.configure({}, {"chat": {"weight": 4}, "search": {"weight": 100}})

    def carry_out(self, name, decision):
        return self.answer(self, decision) if name == "chat" else super().carry_out(name, decision)

    def fail(self, decision, reason):
        self.planner.call("POST", f"/deployments/chat/v1/decisions/{decision['decision_id']}/fail",
                          {"reason": reason, "decode": len(self.fleets["chat"].engines)})


class Answers(unittest.TestCase):
    def serve(self, answer, chat, settings=None, **others):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        scheduler = self.enterContext(Scheduler(folder, answer, {"chat": chat, "code": 1} | others, settings or {}))
        scheduler.serve()
        scheduler.wait_measured()
        return scheduler

    def check_code_grows(self, scheduler):
        scheduler.fleets["code"].set_rate(70)
        until(lambda: len(scheduler.fleets["code"].engines) >= 4, lambda: f"code has 4 replicas: {scheduler.rows()}", WAIT_S)

    def test_a_scale_down_without_an_answer_frees_its_gpus(self):
        self.check_code_grows(self.serve(lambda scheduler, decision: scheduler.fleets["chat"].scale(decision["decode"]), 5))

    def test_a_lost_answer_does_not_stop_the_budget_from_taking_more_of_a_reserve(self):
        scheduler = self.serve(lambda scheduler, decision: scheduler.fleets["chat"].scale(decision["decode"]), 5, LONG_WINDOW)
        scheduler.fleets["code"].set_rate(20)
        until(lambda: len(scheduler.fleets["chat"].engines) < 5, "chat gives a replica", WAIT_S)
        self.check_code_grows(scheduler)

    def test_another_model_gives_its_reserve_while_scale_downs_fail(self):
        scheduler = self.serve(lambda scheduler, decision: scheduler.fail(decision, "change freeze"), 5,
                               LONG_WINDOW | {"max_gpu_budget": 10}, search=4)
        self.check_code_grows(scheduler)

    def test_a_model_that_is_refused_at_a_restart_keeps_its_gpus(self):
        journal = self.enterContext(tempfile.TemporaryDirectory())
        scheduler = self.serve(lambda scheduler, decision: None, 3, LONG_WINDOW | {"journal.dir": journal})
        until(lambda: scheduler.planner.call("GET", "/v1/deployments")[1]["budget"]["settled"], "the budget is divided", WAIT_S)
        scheduler.fleets["code"].set_rate(20)
        until(lambda: len(scheduler.fleets["code"].engines) > 1, "code grows", WAIT_S)
        self.assertEqual(scheduler.planner.stop(), 0)
        scheduler.configure({}, {"chat": {"itl": "fast"}})
        scheduler.fleets["code"].set_rate(120)
        scheduler.serve("--skip-invalid-deployments")
        until(lambda: "GpuBudget" in str(scheduler.rows().get("code")) and len(scheduler.fleets["code"].engines) > 2,
              "the budget binds", WAIT_S)
        self.assertEqual(len(scheduler.fleets["code"].engines), 3)
        until(lambda: "6 of 6 GPUs are in use" in scheduler.run("status").stdout, "status counts them", WAIT_S, every_s=0.5)

    def test_refused_replicas_reserve_no_gpus(self):
        scheduler = self.serve(lambda scheduler, decision: scheduler.fail(decision, "the quota allows 1"), 1)
        scheduler.fleets["chat"].set_rate(90)
        until(lambda: "the quota allows 1" in str(scheduler.rows()["chat"]["conditions"]), "chat's orders fail", WAIT_S)
        self.check_code_grows(scheduler)

    def test_a_refused_scale_down_is_named_to_the_model_that_waits(self):
        scheduler = self.serve(lambda scheduler, decision: scheduler.fail(decision, "change freeze"), 5)
        scheduler.fleets["code"].set_rate(70)
        until(lambda: "The decisions of chat fail." in str(scheduler.rows()["code"]["conditions"][:1]),
              lambda: f"code's first condition names chat: {scheduler.rows()}", WAIT_S)


if __name__ == "__main__":
    run_cases()
