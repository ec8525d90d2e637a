#!/usr/bin/env python3
"""The page of all models, and the table of costs. Usage: overview_test.py DYNAPLAN PICTURES"""

import datetime
import itertools
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "lint", "support")]

import ledger_records  # noqa: E402
from browser import Browser, run_with_browser  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402

DYNAPLAN, PICTURES = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2])
del sys.argv[1:3]
# The pixels of the table of savings that are out of view if its baselines are ranges.
HIDDEN_BY_RANGES = """(() => {
  const cells = document.querySelectorAll('#usage td:is([data-label^=Its], [data-label$=saved])');
  for (const cell of cells) cell.textContent = 'about 13,356 (12,505 to 13,356) at 99.9%';
  const frame = cells[0].closest('.table');
  return frame.scrollWidth - frame.clientWidth;
})()"""


def rows(card: str) -> str:
    return f"[...document.querySelectorAll('#{card} tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent))"


class Overview(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_all_models_on_a_desktop_and_a_phone(self) -> None:
        hour = ledger_records.this_hour() - 60
        for name, fleets in (("chat", 12 * ((2, 1.5), (8, 7.5))), ("code", ((4, 1), (4, 1)))):
            ledger_records.write(self.folder / "journal" / f"{name}.ledger",
                                 {hour + i: ledger_records.record(hour + i, *fleet) for i, fleet in enumerate(fleets)})
        settings = QUICK | {"price": 2, "max_gpu_budget": 8, "min_endpoint": 2}
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 10, "code": 3}, settings, replicas=2))
        planner = models.serve()
        models.wait_measured()
        models.run("pause", "code")
        for width, picture in ((1366, "overview.png"), (375, "overview-phone.png")):
            with Browser(width) as browser:
                browser.visit(planner.url + "/")
                code, chat = browser.wait_for(rows("models"))  # the paused one comes first
                self.assertEqual((chat[0], chat[1], chat[6]), ("chat", "2 / 2", "4"))
                self.assertRegex(code[-1], r"^Scaling is paused by an operator\. Since \d\d:")
                layers = browser.wait_for(
                    "document.querySelector('#shared-gpus .chart').data?.map((t) => [t.name, t.stackgroup, t.y.at(-1)])")
                self.assertEqual(layers, [["chat", "gpus", 2], ["code", "gpus", 2], ["budget", None, 8]])
                titles = browser.ask("['xtitle', 'ytitle'].map((axis) => document.querySelector(`#shared-gpus .${axis}`)?.textContent)")
                self.assertEqual(titles, [None, "GPUs"])
                chat, code, total = browser.wait_for(rows("usage"))[3:]
                self.assertRegex(" | ".join(chat),
                                 r"^chat \| smallest fleet: fixed 8 \| 24 \| 192 at 100% \| 120 at 99\S* \| 72\S* \(3\d%\) \* \| 38[45] ")
                self.assertEqual((code, total[2:]), (["code", "smallest fixed fleet", *7 * "–"], chat[2:]))
                self.assertIn("code: less than a day is too short", browser.text("#usage"))
                self.assertEqual(browser.ask("document.querySelectorAll('#usage [data-level=good]').length"), 0)
                self.assertIn("Useful time is the share", browser.text("#usage"))
                self.assertIn("best possible HPA", browser.text("#usage"))
                self.assertLessEqual(browser.ask("Math.max(document.documentElement.scrollWidth,"
                                                 " ...[...document.querySelectorAll('.table')].map((table) => table.scrollWidth))"), width)
                browser.picture(PICTURES / picture, whole_page=True)
                self.assertEqual(browser.ask(HIDDEN_BY_RANGES), 0)
                self.assertEqual(browser.complaints, [])
        with Browser() as browser:
            browser.visit(planner.url + "/deployments/code/")
            browser.wait_for("document.body.innerText",
                             lambda text: "deployment code" in text and "Scaling is paused by an operator" in text)
            browser.visit(planner.url + "/")
            browser.wait_for(rows("usage"), lambda found: len(found) == 6)
            browser.ask("{const period = document.getElementById('period'); period.value = '24h'; period.onchange();}")
            browser.wait_for(rows("usage"), lambda found: found and float(found[0][1]) < 1)
            models.write("<b>: [")
            browser.wait_for("document.getElementById('alerts').innerText", lambda text: "configuration file is not in force" in text)
            self.assertEqual(browser.complaints, [])
            planner.stop()
            browser.wait_for("document.getElementById('now').dataset.state === 'disconnected'")
            subprocess.run([DYNAPLAN, "report", "journal"], cwd=self.folder, check=True, capture_output=True)
            browser.open(self.folder / "report.html")
            self.assertEqual([row[0] for row in browser.wait_for(rows("usage"))], 2 * ["chat", "code", "Total"])

    def test_a_removed_model_keeps_a_row(self) -> None:
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 10, "code": 3}, QUICK, replicas=2))
        planner = models.serve()
        config = json.loads(models.config.read_text())
        models.write(json.dumps(config | {"deployments": config["deployments"][:1]}))
        with Browser() as browser:
            browser.visit(planner.url + "/")
            chat, code = sorted(browser.wait_for(rows("models"), lambda found: any("removed" in row for row in found)))
            self.assertEqual((chat[0], chat[7], code[0], code[7]), ("chat", "scaling", "code", "removed"))
            self.assertIn("the configuration no longer lists it", code[8])
            browser.picture(PICTURES / "overview-removed.png", whole_page=True)
            self.assertEqual(browser.complaints, [])

    def test_the_charts_keep_an_earlier_budget_and_the_gpus_of_a_model_that_was_created_again(self) -> None:
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 10, "code": 3}, QUICK | {"max_gpu_budget": 8}, replicas=3))
        models.configure({"min_endpoint": 3})
        planner = models.serve()
        lines = "Object.fromEntries((document.querySelector('#shared-gpus .chart').data ?? []).map((t) => [t.name, t.y]))"

        def levels(values: list) -> list:
            return [value for value, _ in itertools.groupby(itertools.dropwhile(lambda value: not value, values))]

        with Browser() as browser:
            browser.visit(planner.url + "/")
            browser.wait_for(lines, lambda found: levels(found.get("code", [])) == [3])
            models.wait_measured()
            config = json.loads(models.config.read_text())
            models.write(json.dumps(config | {"deployments": config["deployments"][:1]}))
            browser.wait_for(lines, lambda found: levels(found.get("code", [])) == [3, 0])
            models.fleets["code"].scale(1)
            models.configure({"max_gpu_budget": 5, "min_endpoint": 1}, {"chat": {"min_endpoint": 3}})
            found = browser.wait_for(lines, lambda found: found["code"][-1] > 0)
            self.assertEqual((levels(found["budget"]), levels(found["code"])[:2], levels(found["chat"])), ([8, 5], [3, 0], [3]))
            browser.picture(PICTURES / "overview-past.png", whole_page=True)
            self.assertEqual(browser.complaints, [])

    def test_the_columns_of_useful_time_batch_tokens_and_gaps(self) -> None:
        planner = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 0, "code": 0}, QUICK)).serve()
        with Browser() as browser:
            browser.visit(planner.url + "/")
            browser.wait_for(rows("usage"), lambda found: len(found) >= 3)
            usage = planner.call("GET", "/v1/usage")[1]
            # The second model has existed for a day, and the time before is no gap.
            begun = datetime.datetime.fromisoformat(usage["from"])
            for row, days in zip(usage["deployments"], (0, 6)):
                row["data_from"] = (begun + datetime.timedelta(days=days)).isoformat()
            for row, batch, missing in zip((*usage["deployments"], usage["total"]), (1_234_567, 0, 1_234_567), (0.0001, 146, 146.0001)):
                row |= {"useful_ratio": 0.5, "batch_tokens": batch, "hours_without_data": missing,
                        "advised_gpu_hours": 120, "advised_attainment": 0.99, "advice_reliable": True}
            shown = browser.ask(f"writeUsage({json.dumps(usage)}), {rows('usage')}")
            self.assertEqual([row[-3:] for row in shown[:3]], [["50%", "1,234,567", "–"], ["50%", "0", "2 h"], ["50%", "1,234,567", "–"]])
            self.assertEqual(shown[0][-4], "120 GPU-hours at 99%")
            self.assertEqual(browser.complaints, [])

    def test_a_models_name_stays_text(self) -> None:
        name = "<img src=x onerror=alert(1)>"
        planner = self.enterContext(Models(DYNAPLAN, self.folder, {"": 0}, QUICK | {"model_name": name})).serve()
        with Browser() as browser:
            browser.visit(planner.url + "/")
            self.assertEqual(browser.wait_for(rows("usage"))[0][0], name)
            self.assertEqual(browser.complaints, [])


if __name__ == "__main__":
    run_with_browser()
