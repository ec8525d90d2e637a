"""estimate on a real Prometheus. Usage: estimate_program_test.py DYNAPLAN"""

import json
import math
import pathlib
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

from estimate_fleets import DAY_S, REPLICA_RPS, Model, add_model, daily, sample_models
from history_fleets import FRONTEND, Backfill

DYNAPLAN = pathlib.Path(sys.argv.pop(1)).resolve()
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / name) for name in ("lint", "docs")]

import case_runner  # noqa: E402
import manual  # noqa: E402

HOSTILE = '<script>"a\\b".*</script>\x1b'
URL = "http://prometheus:9090"


def odd_models() -> list[Model]:
    def fixed(name: str, rate=daily(5), replicas: int = 2, **more) -> Model:
        return Model(name, rate, lambda _: replicas, **more)

    return [
        fixed("tight", daily(13), 4), fixed("roomy", daily(6), 4), fixed(HOSTILE), fixed("idle", lambda _: 0),
        fixed("overloaded", lambda _: 20), fixed("gaps", scraped=lambda at: not 0.8 * DAY_S < at < 1.2 * DAY_S),
        fixed("upgraded", slowness=lambda at: 1.0 if at < DAY_S else 0.7),
        fixed("burst", lambda at: 1000 if 30_000 < at < 42_000 else daily(5)(at)), fixed("sglang", engine="sglang"),
        fixed("twice", labels={"namespace": "a"}), fixed("twice", replicas=3, labels={"namespace": "b"}),
        fixed("vllm roles", osl=1), fixed("vllm roles", replicas=3),
        fixed("sglang roles", engine="sglang", labels={"engine_type": "prefill"}),
        fixed("sglang roles", replicas=3, engine="sglang", labels={"engine_type": "decode"}),
    ]


class Estimate(unittest.TestCase):
    def dynaplan(self, *words: str, code: int = 0, says: str = "") -> str:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        done = subprocess.run([DYNAPLAN, "estimate", *words], cwd=self.folder, capture_output=True, text=True, timeout=200, env={})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(says, done.stderr)
        return done.stdout


@unittest.skipUnless(shutil.which("prometheus") and shutil.which("promtool"), "needs prometheus and promtool")
class RealPrometheus(Estimate):
    @classmethod
    def setUpClass(cls) -> None:
        backfill = Backfill(1_790_000_400)
        backfill.fleet("sample", 7 * 1440)
        for model in sample_models():
            add_model(backfill, model, 120)
        backfill.fleet("odd", 2 * 1440)
        for model in odd_models():
            add_model(backfill, model, 240)
        for name in ("tight", "frontend only"):
            backfill.target(FRONTEND, scrape=240, model=name, instance=name)
        backfill.fleet("empty")
        cls.periods = backfill.periods
        server = backfill.serve(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        cls.addClassCleanup(server.close)
        cls.url = "http://" + server.err.wait_for(r"address=(127\.0\.0\.1:[1-9]\d*)")
        server.err.wait_for("Server is ready")

    def models(self, *words: str) -> dict[str, dict]:
        answer = json.loads(self.dynaplan(self.url, "--period", self.periods["odd"], "--json", *words))
        return {model["label"]: model for model in answer["models"]} | {"total": answer["total"]}

    def one(self, name: str, *words: str) -> dict:
        return self.models("--selector", f"model_name={name}", *words)[name]

    def test_the_commands_of_the_guide_run_and_its_sample_has_their_form(self) -> None:
        text = (ROOT / "docs/guides/estimate.md").read_text()
        commands = [command.text for command in manual.commands_in("", text)]
        commands.append(commands[0] + " --if-slo-attainment 95 --if-startup-time 10")
        outputs = [self.dynaplan(*shlex.split(command.replace(URL, self.url))[2:], "--period", self.periods["sample"])
                   for command in commands]
        lines = outputs[0].splitlines()
        self.assertIn(lines[0].split(), [line.split() for line in text.splitlines()])
        self.assertIn("\n".join(lines[5:7]), text)
        self.assertRegex(lines[1], r"^chat +7 +1000 +50 +2016 at 99.6% +\d+ at [\d.]+% +about \d+% \(\d+% to \d+%\) +(high|medium)$")
        self.assertIn("chat: counted 6 replicas of 2 GPUs, by the label pod.", lines)

    def test_the_fleet_is_read_exactly_and_the_advice_is_near_what_the_load_needs(self) -> None:
        model = self.one("tight", "--ttft", "1000", "--itl", "50", "--startup-time", "60")
        self.assertAlmostEqual(model["gpu_hours"], 4 * 48, delta=0.5)
        self.assertLess(model["attainment"], 0.9)
        # With 70% of its time for work, an engine has a median ITL of 40 ms, and 1% of its requests are late.
        least = sum(math.ceil(daily(13)(60 * minute) / (0.7 * REPLICA_RPS)) for minute in range(2 * 1440)) / 60
        self.assertTrue(least <= model["advised_gpu_hours"] <= 1.2 * least, (least, model))
        self.assertGreater(model["advised_attainment"], 0.985)

    def test_looser_targets_save_more_and_widen_the_range(self) -> None:
        today = self.one("roomy")
        self.assertEqual((today["ttft_ms"], today["itl_ms"], today["confidence"]), (500, 25, "medium"))
        loose = self.one("roomy", "--ttft", "2500", "--itl", "50")
        self.assertLess(loose["advised_gpu_hours"], 0.8 * today["advised_gpu_hours"])
        self.assertIn("far_beyond_seen", loose["marks"])
        widths = [model["advised_gpu_hours_max"] / model["advised_gpu_hours_min"] for model in (today, loose)]
        self.assertGreater(widths[1], 1.15 * widths[0])
        self.assertGreater(self.one("roomy", "--min-replicas", "3")["advised_gpu_hours"], 3 * 48)
        self.assertEqual(self.one("roomy", "--ttft", "10", "--itl", "5")["marks"], ["always_late"])

    def test_what_if(self) -> None:
        model = self.one("tight", "--ttft", "1000", "--itl", "50", "--startup-time", "900",
                         "--if-slo-attainment", "90", "--if-startup-time", "0")
        lower, quicker = model["what_if"]
        self.assertEqual((lower["slo_attainment"], quicker["startup_time_s"]), (90, 0))
        self.assertLess(max(lower["gpu_hours"], quicker["gpu_hours"]), 0.99 * model["advised_gpu_hours"])
        self.assertTrue(0.88 < lower["attainment"] < model["advised_attainment"], model)

    def test_odd_histories_are_marked_or_withheld(self) -> None:
        models = self.models()
        for name, mark, confidence in (("idle", "idle", "medium"), ("overloaded", "always_late", "none"),
                                       ("frontend only", "no_engines", "none"), ("gaps", "gaps", "medium"),
                                       ("upgraded", "speed_changed", "low"), ("burst", "overloaded", "low")):
            with self.subTest(name):
                self.assertIn(mark, models[name]["marks"])
                self.assertEqual(models[name]["confidence"], confidence)
                self.assertEqual(models[name]["advised_gpu_hours"] is None, confidence == "none")
        self.assertAlmostEqual(models["gaps"]["hours"], 48 - 9.6, delta=0.2)
        for name, replicas in (("a:twice", 2), ("b:twice", 3), ("sglang", 2), ("vllm roles", 5), ("sglang roles", 5), (HOSTILE, 2)):
            with self.subTest(name):
                self.assertAlmostEqual(models[name]["gpu_hours"], replicas * 48, delta=1)
                self.assertTrue(0.5 < models[name]["advised_gpu_hours"] / models[name]["gpu_hours"] < 1.2, models[name])
                # The prefill engines have no prefill time.
                marks = {"under_a_week", "startup_assumed", "gpus_assumed"}
                marks |= {"capacity_bound", "two_roles"} if "roles" in name else set()
                unsure = {"beyond_seen", "far_beyond_seen"} | ({"capacity_bound"} if name == "b:twice" else set())
                marks |= {"itl_per_token"} if "sglang" in name else set()
                self.assertEqual(set(models[name]["marks"]) - unsure, marks)
        total = models.pop("total")
        self.assertEqual(len(models), 14)
        self.assertAlmostEqual(total["gpu_hours"], sum(model["gpu_hours"] for model in models.values() if model["advised_gpu_hours"]))

    def test_a_name_stays_text(self) -> None:
        table = self.dynaplan(self.url, "--period", self.periods["odd"], "--selector", "model_name=~<.*", "--html", "page.html")
        page = (self.folder / "page.html").read_text()
        self.assertIn(HOSTILE[:-1] + "?", table)
        self.assertNotIn("<script", page)
        self.assertEqual([page.count(f'<path class="{line}"') for line in ("load", "replicas", "advised")], [1, 1, 1])
        self.assertNotRegex(page, r"nan|null|inf")

    def test_a_period_without_models(self) -> None:
        self.dynaplan(self.url, "--period", self.periods["empty"], code=1, says="no request counter")


class BadInput(Estimate):
    def test_wrong_options_are_named_before_any_query(self) -> None:
        port = self.enterContext(socket.socket())
        port.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{port.getsockname()[1]}"
        self.dynaplan("prometheus:9090", code=2, says="must start with http://")
        for option, value in (("--ttft", "0.5"), ("--itl", "nan"), ("--slo-attainment", "0.99"), ("--period", "week"),
                              ("--selector", "chat"), ("--min-replicas", "0"), ("--if-slo-attainment", "100"),
                              ("--if-startup-time", "nan"), ("--row-seconds", "0")):
            self.dynaplan(url, option, value, code=2, says=option)
        self.dynaplan(url, code=1, says="refused")


if __name__ == "__main__":
    case_runner.run()
