#!/usr/bin/env python3
"""Labelled models at the limits of the budget, the disk and the API. Usage: models_limits_test.py DYNAPLAN"""

import resource

from models_case import ModelsCase, name_of, run_cases


class Budget(ModelsCase):
    def test_a_pin_or_an_event_above_the_whole_budget_is_refused(self) -> None:
        chat, code = self.cluster.add_model("a", "chat"), self.cluster.add_model("b", "code", gpus=2)
        planner = self.serve_scaling(chat, code, settings={"max_gpu_budget": 14, "namespace_budgets": {"a": {"weight": 2}}})
        planner.wait_for(lambda: planner.running()["b_code"]["gpus"] == 2, "the size of a replica is known")
        event = ("control", "--deployment", "b_code", "--add-schedule", "big", "duration_s=600")
        for words in ("pause", "b_code", "--replicas", "8"), (*event, "min_endpoint=8"):
            refused = planner.command(*words)
            self.assertEqual(refused.returncode, 1, words)
            self.assertIn("needs 16 GPUs, and max_gpu_budget is 14", refused.stderr)
        self.assertIn("did you mean min_endpoint?", planner.command(*event, "min_replicas=2").stderr)
        code.annotate(pause="replicas=8")
        pause = planner.wait_for(lambda: planner.running()["b_code"]["pause"], "code is paused")
        self.assertEqual((pause["valid"], code.replicas), (False, 1))
        self.assertEqual(planner.command("pause", "b_code", "--replicas", "6").returncode, 0)
        planner.wait_replicas(code, 6)

    def test_the_totals_count_refused_models_and_are_absent_while_unknown(self) -> None:
        chat = self.cluster.add_model("a", "chat", min_replicas=2, replicas=2)
        self.cluster.add_model("b", "code", replicas=3, tfft="1s")
        planner = self.serve_scaling(chat, settings={"max_gpu_budget": 8})
        planner.wait_for(lambda: "5 of 8 GPUs are in use" in planner.command("status").stdout, "all GPUs count")
        self.assertEqual({team["namespace"]: team["gpus"] for team in planner.status()["teams"]}, {"a": 2, "b": 3})
        self.assertIn("does not run; dynaplan status tells why", planner.command("usage", "b_code").stderr)
        self.cluster.fail(503)
        planner.restart()
        self.assertNotIn("GPUs are in use", planner.command("status").stdout)


class Disk(ModelsCase):
    def test_a_model_that_starts_on_a_full_disk_gets_its_journal_later(self) -> None:
        planner = self.serve_scaling(self.cluster.add_model("a", "chat"))
        del planner.settings["journal.dir"]  # a configured folder is never given up
        planner.restart({})
        unlimited = resource.prlimit(planner.program.process.pid, resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))
        code = self.cluster.add_model("a", "code", min_replicas=2)
        planner.wait_replicas(code, 2)
        self.assertRegex(planner.command("status").stdout, "a_code: There is no journal, because .*a_code cannot be written")
        usage = planner.command("usage", "a_code")
        self.assertIn("there is no journal, so the ledger begins anew", usage.stdout + usage.stderr)
        resource.prlimit(planner.program.process.pid, resource.RLIMIT_FSIZE, unlimited)
        planner.wait_for(lambda: list(planner.folder.rglob("a_code.ledger")) and list(planner.folder.rglob("a_code/*.journal")),
                         "code has a ledger and a journal")
        planner.wait_state(name_of(code), "scaling")
        self.assertNotIn("There is no journal", planner.command("status").stdout)
        self.assertEqual(planner.program.err.text.count("can now be written"), 1)


if __name__ == "__main__":
    run_cases()
