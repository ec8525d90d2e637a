#!/usr/bin/env python3
"""`forget` on a running planner. Usage: forget_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import datetime
import re
import shlex
import subprocess

from live_programs import until
from operate_case import DYNAPLAN, ROOT, OperateCase, run_cases

CALM, OVERLOAD = 3, 40


def in_days(days: float) -> str:
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=days)).strftime("%Y-%m-%dT%H:%M")


class Forget(OperateCase):
    def test_the_commands_of_the_manual_are_journaled_and_replay(self) -> None:
        section = (ROOT / "docs/concepts/scaling.md").read_text().partition("### Load tests and outages")[2].partition("\n## ")[0]
        before, after, everything = (shlex.split(line, comments=True)[1:] for line in re.findall(r"^dynaplan .*", section, re.M))
        models = self.models({"chat": CALM, "code": CALM}, {"max_gpu_budget": -1})
        planner = models.serve()
        models.wait_measured()
        self.assertRegex(models.run(*before).stdout, r"\Achat: The load from .* is left out .* still scales for that load")
        self.assertIn("the tuning starts anew", models.run("forget", "code", "--last", "1h").stdout)
        self.assertRegex(models.run("status").stdout, r"\nchat: The load from .* to .* is left out of the tuning.\n")
        self.assertEqual(models.rows()["code"]["notes"], [])
        self.assertEqual(models.run(*after).stderr, "")
        later = models.run("forget", "chat", "--from", in_days(30), "--to", in_days(31))
        self.assertIn("will be left out", later.stdout)
        self.assertIn("This replaces the period from", later.stderr)
        self.assertEqual(models.run(*everything).stdout, "chat: The tuning is forgotten, and starts anew.\n")
        self.wait_ticks(planner, 2)
        self.assertEqual(planner.stop(), 0)
        for name in "chat", "code":
            subprocess.run([DYNAPLAN, "replay", self.folder / "journal" / name], check=True, capture_output=True)

    def test_a_wrong_period_or_model_is_refused_with_the_remedy(self) -> None:
        models = self.models({"chat": CALM, "code": CALM}, {"max_gpu_budget": -1})
        models.serve()
        models.wait_measured()
        for words, message in ((["--last", "0s"], "--last: .* is not a duration above 0"),
                               (["--next", "soon"], "--next: .* is not a duration"),
                               (["--last", "8d"], "at most 7 days .* give no period"),
                               (["--from", "9d", "--to", "8d"], "within the last 7 days"),
                               (["--from", "1h", "--to", "2h"], "must be before the end"),
                               (["--from", in_days(1)], "also give the end"),
                               (["--from", in_days(400), "--to", in_days(401)], "more than a year ahead"),
                               (["--to", "1h"], "give either last, next, or from"),
                               (["--last", "1h", "--next", "1h"], "give either")):
            self.assertRegex(models.run("forget", "chat", *words, code=2).stderr, message)
        self.assertIn("choose one of: chat, code", models.run("forget", "chats", code=2).stderr)
        self.assertIn("several models; name one", models.run("forget", code=1).stderr)

    def test_an_overloaded_model_says_so_and_keeps_its_replicas(self) -> None:
        models = self.models({"": OVERLOAD}, {"max_endpoint": 2}, replicas=2)
        planner = models.serve()
        until(lambda: "Dynaplan removes none" in models.run("forget").stderr, "the overload is measured")
        self.wait_ticks(planner, 5)
        self.assertEqual(len(models.fleets[""].engines), 2)


if __name__ == "__main__":
    run_cases()
