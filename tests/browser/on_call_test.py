#!/usr/bin/env python3
"""What the pages say while something is wrong. Usage: on_call_test.py DYNAPLAN PICTURES"""

import datetime
import json
import pathlib
import signal
import subprocess
import sys
import time

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "program")]

from browser import Browser, run_with_browser  # noqa: E402
from models_case import DYNAPLAN, TESTS, ModelsCase, entry_of  # noqa: E402

import ledger_records  # noqa: E402
from fake_models import QUICK, Models  # noqa: E402
from fake_router import FakeRouter  # noqa: E402
from live_programs import until  # noqa: E402

PICTURES = pathlib.Path(sys.argv.pop(1))
STATE = "document.getElementById('now').dataset.state"
# By model, the text of each column, and the color of the status.
ROWS = """Object.fromEntries([...document.querySelectorAll('[aria-label=Models] tbody tr')].map((row, place) => [row.dataset.key, {
    place, level: row.querySelector('.prose .levelled').dataset.level,
    ...Object.fromEntries([...row.cells].map((cell) => [cell.dataset.label, cell.textContent]))}]))"""
TILES = """Object.fromEntries([...document.querySelectorAll('#figures dl')].map(({children: [name, value, about], dataset}) =>
    [name.textContent, {value: value.textContent, about: about.textContent, level: dataset.level}]))"""
COVERED_PLOTS = """[...document.querySelectorAll('.chart')].filter((chart) => {
    const [legend, plot] = ['.legend .bg', '.nsewdrag'].map((part) => chart.querySelector(part)?.getBoundingClientRect());
    return legend?.height && plot?.height && legend.bottom > plot.top + 2;
}).map((chart) => chart.closest('section').id)"""
CUT_TABLES = "[...document.querySelectorAll('.table')].filter((table) => table.scrollHeight > table.clientHeight).length"


def text_of(selector: str) -> str:
    return f"document.querySelector({json.dumps(selector)})?.innerText ?? ''"


def choose(browser: Browser, menu: str, value: str) -> None:
    browser.ask(f"Object.assign(document.getElementById('{menu}'), {{value: '{value}'}}).dispatchEvent(new Event('change'))")


class OnCall(ModelsCase):
    def setUp(self) -> None:
        super().setUp()
        self.browser = self.enterContext(Browser())

    def tearDown(self) -> None:
        self.assertEqual([text for text in self.browser.complaints if not text.startswith("Failed to load resource")], [])

    def models(self, rates: dict[str, float], settings: dict) -> Models:
        return self.enterContext(Models(DYNAPLAN, self.folder, rates, QUICK | settings, replicas=2))

    def take_pictures(self, name: str) -> None:
        """On a phone in the dark, and on a laptop."""
        for width, look in ((390, "dark"), (1366, "light")):
            self.browser.prefer(look)
            self.browser.resize(width, 768)
            self.browser.wait_for("[...document.querySelectorAll('.chart')].every((chart) => !chart.layout || !chart.clientWidth ||"
                                  " chart.closest('details') || chart.layout.width === chart.clientWidth)")
            self.assertLessEqual(self.browser.ask("document.documentElement.scrollWidth"), width)
            self.browser.wait_for(COVERED_PLOTS, lambda covered: not covered)
            self.browser.picture(PICTURES / f"on-call-{name}-{width}.png", whole_page=True)

    def test_the_last_of_20_models_comes_first_when_its_scale_up_is_refused(self) -> None:
        browser = self.browser
        for i in range(19):
            self.cluster.add_model("a", f"model-{i:02}", rate=1)
        last = self.cluster.add_model("b", "search", rate=1, max_replicas=4)
        planner = self.serve_scaling(last, settings={"max_gpu_budget": 40, "gpu_price": 2})
        browser.visit(planner.url + "/")
        browser.wait_for(ROWS, lambda rows: len(rows) == 20 and (rows["b_search"]["place"], rows["b_search"]["GPUs"]) == (19, "1"))
        browser.wait_for(TILES, lambda tiles: (tiles["Models"]["about"], tiles["GPUs"]["value"]) == ("no problems", "20 / 40"))
        browser.ask("document.querySelector('[data-key=b_search] a').focus()")

        with self.cluster.fail(403, resource="deployments/scale", verb="patch"):
            last.annotate(min_replicas=4)
            row = browser.wait_for(ROWS, lambda rows: "deployments/scale" in rows["b_search"]["Status"])["b_search"]
            self.assertEqual((row["place"], row["level"]), (0, "bad"))
            self.assertRegex(row["Status"], r"^Cannot scale to 4.* [Rr]ole.* Since \d\d:\d\d:\d\d UTC\.")
            self.assertEqual(browser.ask(TILES)["Models"], {"value": "20", "about": "1 critical", "level": "bad"})
            self.assertEqual(browser.ask("document.activeElement.textContent"), "b_search")
            self.assertTrue(browser.on_first_screen("[data-key=b_search]"))

            browser.wait_for("document.querySelectorAll('[aria-label=Cost] tbody tr').length === 21")
            self.assertEqual(browser.ask(CUT_TABLES), 0)
            browser.ask(f"addEventListener('beforeprint', () => {{ window.printed = [{CUT_TABLES}, document.body.scrollWidth]; }})")
            browser.call("Page.printToPDF")
            self.assertEqual(browser.ask("window.printed"), [0, 700])
            browser.ask("scrollTo(0, 500)")
            browser.wait_for(text_of("#models"), browser.text("#models").__ne__)
            self.assertEqual(browser.ask("[scrollY > 400, document.activeElement.textContent]"), [True, "b_search"])
            self.take_pictures("20-models")

            browser.press("Enter")
            browser.wait_for(text_of("#alerts strong"), lambda text: text.startswith("Cannot scale to 4") and "deployments/scale" in text)
            browser.wait_for(f"{STATE} === 'live'")
            self.assertEqual(browser.ask("document.querySelector('#connection p').dataset.level"), "bad")
            self.assertNotRegex(browser.text("#now") + browser.text("#blocking"), "decision store|Scaling from|Ends when")
            self.take_pictures("refused")
        planner.wait_replicas(last, 4)
        browser.wait_for(text_of("#now"), lambda text: "Cannot scale" not in text)

    def test_a_dead_model_has_no_present_figures(self) -> None:
        browser = self.browser
        models = self.models({"chat": 6, "code": 6}, {"min_endpoint": 2, "max_endpoint": 2, "max_gpu_budget": 8})
        planner = models.serve()
        models.wait_measured()
        browser.visit(planner.url + "/deployments/code/")
        tiles = browser.wait_for(TILES, lambda tiles: tiles.get("SLO attainment (measured)", {}).get("level") == "good")
        self.assertEqual(tiles["GPUs"], {"value": "2", "about": "in use", "level": "none"})  # the grant is no limit
        for engine in models.fleets["code"].all:
            engine.fault = "hang"
        browser.wait_for(TILES, lambda tiles: tiles.get("SLO attainment", {}).get("value") == "Unknown" and
                         tiles["Load"]["value"] == "No data" and all(tile["level"] != "good" for tile in tiles.values()))
        self.assertRegex(browser.text("#alerts strong"), "(?i)no engine has answered")
        self.take_pictures("dead")
        browser.ask("document.getElementById('all-models').click()")
        row = browser.wait_for(ROWS)["code"]
        self.assertEqual([row[name] for name in ("place", "level", "Requests/s", "Load", "Attainment")], [0, "bad", "–", "–", "Unknown"])
        self.assertRegex(row["Status"], "(?i)no engine has answered")

    def test_a_backlog_shows_its_deadline_and_its_own_requests(self) -> None:
        browser = self.browser
        models = self.models({"chat": 8, "code": 3}, {"max_gpu_budget": -1, "min_endpoint": 2})
        planner = models.serve()
        router = FakeRouter(models.fleets["chat"])
        self.addCleanup(router.close)
        until(lambda: models.rows()["chat"].get("batch", {}).get("spare"), "the model has spare capacity")
        requests = self.folder / "requests.jsonl"
        request = {"url": "/v1/completions", "body": {"prompt": "a"}}
        requests.write_text("".join(json.dumps(request | {"custom_id": str(i)}) + "\n" for i in range(20_000)))
        deadline = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=8)
        dispatcher = self.enterContext(subprocess.Popen(
            [sys.executable, TESTS.parent / "docs/examples/batch-dispatcher/dispatcher.py", requests, self.folder / "results.jsonl",
             "--endpoint", router.url, "--planner", planner.url + "/deployments/chat", "--name", "nightly", "--max-in-flight", "16",
             "--deadline", deadline.isoformat()]))
        self.addCleanup(dispatcher.kill)
        told = r"The dispatcher 'nightly' has a backlog of \d+ requests, which ends in about \d+ \w+\. Its deadline is in 8 hours\."
        browser.visit(planner.url + "/")
        row = browser.wait_for(ROWS, lambda rows: "ends in about" in rows.get("chat", {}).get("Status", ""))["chat"]
        self.assertRegex(row["Status"], told)
        self.assertRegex(row["Requests/s"], r"^[\d.]+ \+ [\d.]+ batch$")
        self.assertRegex(models.run("status").stdout, told)
        self.take_pictures("deadline-overview")
        browser.visit(planner.url + "/deployments/chat/")
        self.assertRegex(browser.wait_for(text_of("#blocking"), lambda text: "ends in about" in text), told)
        self.assertRegex(browser.ask(TILES)["Load"]["about"], r"[\d.]+ online and [\d.]+ batch requests/s")
        browser.wait_for("document.querySelector('#traffic .chart')?.data?.map(({name}) => name.split(',')[0]) ?? []",
                         lambda names: {"online", "batch"} <= set(names))
        self.take_pictures("deadline")
        dispatcher.kill()
        browser.wait_for(text_of("#blocking"), lambda text: "'nightly' last had a backlog" in text and "ends in" not in text)
        self.assertNotIn("ends_in_s", json.dumps(models.rows()["chat"]["batch"]))

    def test_an_empty_start_and_a_paused_model(self) -> None:
        browser = self.browser
        planner = self.serve({"gpu_price": 2})
        browser.visit(planner.url + "/")
        self.assertNotIn("gpu_price", browser.wait_for(text_of("main"), lambda text: "dynaplan/managed=true" in text))
        self.cluster.add_model("a", "chat", rate=3, pause="true")
        self.cluster.add_model("a", "typo", ttft="fast")
        browser.wait_for(ROWS, lambda rows: rows.get("a_chat", {}).get("State") == "paused")

    def test_a_decision_shows_its_own_fate_and_why_it_was_made(self) -> None:
        browser = self.browser
        chat = self.cluster.add_model("a", "chat", rate=150, max_replicas=2)
        planner = self.serve_scaling(chat)
        planner.wait_replicas(chat, 2)
        browser.visit(planner.url + "/deployments/a_chat/")
        self.assertIn("More capacity needed", browser.wait_for(text_of("#recent"), lambda text: "1 → 2" in text and "#0" in text))
        # After a restart, the state has a decision that the run's data lack.
        run = {"from": 1000, "to": 1020, "unix_offset": 0}
        for published_at, fate in ("1970-01-01T00:15:00Z", "not published"), ("1970-01-01T00:17:00Z", "#7 acknowledged"):
            state = {"decision": {"decision_id": 7, "state": "acknowledged", "published_at": published_at}}
            self.assertEqual(browser.ask(f"""((data) => {{
                Live.prototype.addPublication.call({json.dumps({"state": state})}, data);
                return fate(data.decisions[0]);
            }})({json.dumps({"run": run, "decisions": [{"t": 20_000}]})})"""), fate)

    def test_a_planner_that_hangs_and_costs_that_fail(self) -> None:
        browser = self.browser
        planner = self.models({"chat": 3, "code": 3}, {}).serve()
        browser.visit(planner.url + "/")
        browser.wait_for(text_of("#usage"), lambda text: "Total" in text)
        browser.call("Network.enable")
        browser.call("Network.setBlockedURLs", urls=["*/v1/usage*"])
        choose(browser, "period", "30d")
        self.assertNotIn("Total", browser.wait_for(text_of("#usage"), lambda text: "Cannot show the costs" in text))
        browser.call("Network.setBlockedURLs", urls=[])
        browser.wait_for(text_of("#usage"), lambda text: "Total" in text)
        planner.process.send_signal(signal.SIGSTOP)
        try:
            browser.wait_for(text_of("#connection"), lambda text: "has not answered within 10 s; last update" in text)
        finally:
            planner.process.send_signal(signal.SIGCONT)
        browser.wait_for(f"{STATE} === 'live'")

    def test_only_what_counts_is_held_against_the_budget(self) -> None:
        models = self.models({"chat": 3, "code": 3}, {"min_endpoint": 2, "max_gpu_budget": 3})
        models.configure({}, {"code": {"measure_only": True}})
        self.browser.visit(models.serve().url + "/")
        self.browser.wait_for(TILES, lambda tiles: tiles.get("GPUs") == {
            "value": "2 / 3", "about": "in use / budget; 2 more are only measured", "level": "none"})
        self.browser.wait_for("document.querySelector('#shared-gpus .chart').data?.map(({name, y}) => [name, y.at(-1)])",
                              [["chat", 2], ["budget", 3]].__eq__)
        self.assertIn("2 of 3 GPUs are in use.", models.run("status").stdout)

    def test_refused_entries_are_named_and_the_others_apply(self) -> None:
        planner = self.serve({"deployments": [entry_of(self.cluster.add_model("a", "chat", label=None))]})
        planner.wait_state("chat", "scaling")
        targets = {"code": 500, "bad": -1, "worse": "x"}
        added = [entry_of(self.cluster.add_model("a", name, label=None), ttft=ttft) for name, ttft in targets.items()]
        planner.configure({"deployments": planner.settings["deployments"] + added})
        planner.wait_state("code", "scaling")
        self.browser.visit(planner.url + "/")
        rows = self.browser.wait_for(ROWS, lambda rows: len(rows) == 4)
        self.assertCountEqual([name for name, row in rows.items() if row["place"] < 2 and "ttft" in row["Status"]], ["bad", "worse"])
        self.assertRegex(self.browser.text("#alerts"), "(?s)bad.*worse")
        self.assertNotIn("file is not in force", self.browser.text("#alerts"))
        self.take_pictures("refused-entries")

    def test_the_page_of_a_model_that_does_not_run(self) -> None:
        browser = self.browser
        chat = self.cluster.add_model("a", "chat", rate=3, min_replicas=2)
        self.cluster.add_model("a", "typo", ttft="fast")
        planner = self.serve_scaling(chat)
        planner.wait_replicas(chat, 2)
        browser.visit(planner.url + "/deployments/a_chat/")
        browser.wait_for(text_of("#recent"), lambda text: "1 → 2" in text)
        chat.label(None)
        for _ in ("the open page", "a new one"):
            browser.wait_for(text_of("#now"), lambda text: "Not running: removed" in text and "no longer manages" in text)
            browser.wait_for(text_of("#past-decisions"), lambda text: "1 → 2" in text)
            self.take_pictures("removed")
            browser.visit(planner.url + "/deployments/a_chat")
        chat.label("true")
        browser.wait_for(f"{STATE} === 'live' && !document.body.classList.contains('past')")
        for name, words in (("a_typo", ("Not running: refused", "ttft")), ("other", ("no model of this name",))):
            browser.visit(f"{planner.url}/deployments/{name}/")
            text = browser.wait_for(text_of("main"), lambda text: "No history is stored" in text)
            self.assertEqual([word for word in words if word not in text], [])
        self.assertEqual(planner.call("GET", "/deployments/a_typo/v1/state")[0], 404)
        self.assertEqual(planner.call("GET", "/v1/history?deployment=../journal/a_chat")[0], 404)

    def test_choices_last_and_the_last_hour_outlasts_a_restart(self) -> None:
        browser = self.browser
        now = int(time.time() // 300)
        ledger_records.write(self.folder / "journal" / "chat.load", {i: ledger_records.block(i, 7, 5) for i in range(now - 20, now - 1)},
                             ledger_records.BLOCKS)
        planner = self.models({"chat": 3, "code": 3}, {}).serve()
        browser.call("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
        browser.visit(planner.url + "/")
        browser.ask("document.getElementById('look').click()")
        choose(browser, "zone", "local")
        choose(browser, "period", "30d")
        browser.visit(planner.url + "/deployments/code/")
        choose(browser, "span", "3600")
        browser.visit(planner.url + "/deployments/chat/")
        browser.wait_for(text_of("#run"), lambda text: "UTC+05:30" in text)
        menus = "['period', 'span'].map((id) => document.getElementById(id).value)"
        self.assertEqual(browser.ask(f"[document.documentElement.dataset.look, ...{menus}]"), ["dark", "30d", "3600"])
        chart = "document.querySelector('#replicas .chart')"
        browser.wait_for(f"{chart}?.data?.some(({{name, y}}) => name === 'stored' && y.includes(7))")
        self.assertEqual(browser.ask(f"(([from, to]) => Math.round((to - from) / 60000))({chart}.layout.xaxis.range.map(Date.parse))"), 60)
        browser.picture(PICTURES / "on-call-restarted.png")


if __name__ == "__main__":
    run_with_browser()
