#!/usr/bin/env python3
"""Counts and explanations around an overload, compared with the engines. Usage: models_overload_test.py DYNAPLAN"""

import re
import signal
import time

from models_case import DYNAPLAN, ModelsCase, run_cases  # sets the path for the other imports
from fake_models import Models
from live_programs import until

RATE = 70  # requests per second; two engines serve about 50
QUICK = {"load_adjustment_interval": 1, "scrape.interval_s": 0.5}


def add_queue(engine, requests: int) -> None:
    """As after a minute of overload."""
    with engine.lock:
        engine.batcher.waiting.extendleft([time.monotonic() - 60] * requests)


class Counts(ModelsCase):
    def check_counts(self, disturb, least_share: float) -> None:
        """Two engines are overloaded. After `disturb`, the ledger has at least this share of the requests, and none twice."""
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": RATE}, QUICK | {"max_gpu_budget": 2}, replicas=2))
        engines = models.fleets["chat"].engines
        models.serve()
        until(lambda: models.rows()["chat"]["requests_per_second"], "requests are counted")
        for engine in engines:
            add_queue(engine, 600)
        disturb(models)
        until(lambda: models.rows()["chat"]["requests_per_second"], "requests are counted again")

        def usage() -> dict:
            return {name: value or 0 for name, value in models.planner.call("GET", "/v1/usage")[1]["total"].items()}

        before, rates = usage(), []

        def has_run() -> bool:
            time.sleep(0.5)
            rates.append(models.rows()["chat"]["requests_per_second"])
            return 3600 * (usage()["hours"] - before["hours"]) >= 20

        until(has_run, "20 s are counted")
        after = usage()
        self.assertLess(max(rates), 1.5 * RATE, rates)
        share = (after["requests"] - before["requests"]) / (3600 * (after["hours"] - before["hours"]) * RATE)
        self.assertTrue(least_share < share < 1.15, share)
        self.assertLess(after["requests_in_time"] - before["requests_in_time"], RATE)

    def test_after_a_restart_of_the_planner(self) -> None:
        self.check_counts(lambda models: (models.planner.stop(), models.serve()), least_share=0.8)

    def test_after_a_crash_when_one_engine_answers_late(self) -> None:
        def disturb(models: Models) -> None:
            late = models.fleets["chat"].engines[1]
            models.planner.stop(signal.SIGKILL)
            late.fault = 503
            models.serve()
            until(lambda: models.rows()["chat"]["requests_per_second"], "the first engine is counted")
            late.fault = None
        self.check_counts(disturb, least_share=0.5)  # nobody sees the requests of the silent engine


class Causes(ModelsCase):
    def test_a_queue_on_one_engine_keeps_the_replicas(self) -> None:
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 4}, QUICK | {"max_gpu_budget": 2, "ttft": 30_000}, replicas=2))
        add_queue(engine := models.fleets["chat"].engines[0], 3000)
        engine.batcher.speed = 0.5
        models.serve()
        engine.rate = 0
        until(lambda: re.search("an engine has a queue|is overloaded while most others are not", models.rows()["chat"]["activity"]),
              "the queue or its engine is named")
        self.assertEqual(models.rows()["chat"]["roles"]["decode"]["desired"], 2)

    def test_another_writer_resets_the_count(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=3, rate=60, max_endpoint=4)
        planner = self.serve_scaling(chat)
        planner.wait_replicas(chat, 4)
        planner.wait_for(lambda: planner.running()["a_chat"]["activity"].startswith("Keeping 4"), "the new replicas are measured")
        self.assertNotIn("another writer", planner.command("status").stdout)
        chat.scale(0)
        planner.wait_replicas(chat, 4)
        self.assertRegex(planner.command("status").stdout, r"warning: a_chat: .*another writer.* replicas of \S*chat from 4 to 0; take")
        planner.wait_for(lambda: any("lost most of its replicas" in event["message"] for event in chat.events()), "the Event has the cause",
                         lambda: [event["message"] for event in chat.events()])

    def test_a_count_that_is_set_during_a_pause_is_no_warning(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=2, min_endpoint=2)
        planner = self.serve_scaling(chat)
        self.assertEqual(planner.command("pause", "a_chat").returncode, 0)
        planner.wait_for(lambda: planner.running()["a_chat"]["paused"], "the pause applies")
        chat.scale(3)
        planner.wait_for(lambda: planner.running()["a_chat"]["roles"]["decode"]["desired"] == 3, "the count is seen")
        self.assertNotIn("another writer", planner.command("status").stdout)


if __name__ == "__main__":
    run_cases()
