#!/usr/bin/env python3
"""One process plans two deployments under one budget: each answers below its own address, and the GPUs stay within the budget.
Usage: deployments_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import pathlib
import re
import signal
import subprocess
import sys

ROOT = pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(pathlib.Path(__file__).parent)]

import case_runner  # noqa: E402
from live_programs import BOUND_S, LiveCase, Planner, until  # noqa: E402

LiveCase.dynaplan, LiveCase.recorder = sys.argv[1:3]
sys.argv = sys.argv[:1]


class Deployments(Planner):
    """`dynaplan serve` with a file that has `deployments`."""

    def __init__(self, dynaplan: str, config: pathlib.Path, *more: str):
        super().__init__(dynaplan, "serve", "--config", str(config), *more)
        self.root = self.url

    def of(self, name: str) -> "Deployments":
        self.url = f"{self.root}/deployments/{name}"
        return self


class SeveralDeployments(LiveCase):
    def config(self, budget: int = 5, chat: str = "", code: str = "") -> pathlib.Path:
        path = self.folder / "planner.yaml"
        path.write_text(json.dumps({
            "mode": "decode", "itl": 40, "decode_engine_num_gpu": 1, "max_gpu_budget": budget,
            "capabilities": {"decode": {"max_kv_tokens": 1000000}}, "http": {"listen": "127.0.0.1:0"},
            "decisions": {"path": f"{self.folder}/decisions"}, "journal": {"dir": f"{self.folder}/journal"},
            "deployments": [{"name": name, "bus": {"endpoints": [{"url": url or "tcp://127.0.0.1:9", "role": "decode"}]}}
                            for name, url in (("chat", chat), ("code", code))]}))
        return path

    def both(self, *more: str, **config) -> Deployments:
        return self.start(Deployments(self.dynaplan, self.config(**config), *more))

    def test_threads_do_not_grow_with_the_deployments(self) -> None:
        names, path = [f"model-{number}" for number in range(60)], self.config(budget=100)
        config = json.loads(path.read_text())
        path.write_text(json.dumps(config | {"deployments": [config["deployments"][0] | {"name": name} for name in names]}))
        planner = self.start(Deployments(self.dynaplan, path))
        until(lambda: all(one["leader"] for one in planner.call("GET", "/v1/deployments")[1]["deployments"]), "it leads them all")
        tasks = pathlib.Path(f"/proc/{planner.process.pid}/task")
        until(lambda: len(list(tasks.iterdir())) < len(names), "there are fewer threads than deployments")
        self.assertEqual(planner.stop(), 0)
        self.assertEqual([name for name in names if not list((self.folder / "journal" / name).glob("*.journal"))], [])

    def test_each_grows_at_its_own_address_and_together_they_keep_the_budget(self) -> None:
        planner = self.both(chat=self.engines(), code=self.engines())
        totals = []

        def settled() -> bool:
            answer = planner.call("GET", "/v1/deployments")[1]
            totals.append(sum(max(d["held"], d["limit"] or 0) for d in answer["deployments"]))
            for name in ("chat", "code"):
                newest = planner.of(name).decisions()[-1:]
                if newest and newest[0]["state"] == "published":
                    planner.call("POST", f"/v1/decisions/{newest[0]['decision_id']}/complete")
            planner.url = planner.root
            return answer["budget"]["settled"] and any(d["grant"] for d in answer["deployments"]) and answer

        answer = until(settled, "the budget is shared out")
        self.assertLessEqual(max(totals), 5)
        self.assertEqual([d["name"] for d in answer["deployments"]], ["chat", "code"])
        self.assertEqual(answer["budget"]["max_gpu_budget"], 5)
        targets = 0
        for name in ("chat", "code"):
            newest = planner.of(name).decisions()[-1:]
            targets += newest[0]["decode"] if newest else 2
        self.assertLessEqual(targets, 5)
        planner.url = planner.root
        metrics = planner.call("GET", "/metrics")[1]
        for sample in (r'dynaplan_fpm_received_total\{deployment="chat"\} [1-9]',
                       r'dynaplan_deployment_gpus\{deployment="code",what="limit"\} [1-9]'):
            self.assertTrue(re.search(sample, metrics), sample)  # assertRegex would print all of them
        self.assertEqual(len(re.findall(r"^# TYPE dynaplan_leader ", metrics, re.M)), 1)
        self.assertEqual(planner.stop(), 0)
        for name in ("chat", "code", "_budget"):
            segments = sorted(str(p) for p in (self.folder / "journal" / name).iterdir())
            verified = subprocess.run([self.dynaplan, "replay", *segments, "--json"], capture_output=True, timeout=BOUND_S)
            self.assertEqual(verified.returncode, 0, name + verified.stderr.decode())
            self.assertGreater(json.loads(verified.stdout)["summary"]["effects_verified"], 0, name)

    def test_wrong_budgets_by_type_or_namespace_are_named(self) -> None:
        for settings, code, message in (
                ({"gpu_budgets": [16]}, 2, "gpu_budgets: must be a map, such as"),
                ({"gpu_budgets": {"H100": -1}}, 2, "gpu_budgets.H100: must be"),
                ({"gpu_budgets": {"H100": 4, "h100": 8}}, 2, "gpu_budgets.h100: is given twice"),
                ({"gpu_budgets": {"-": 4}}, 2, "must name a type of GPU"),
                ({"gpu_budgets": {"H100": 4}, "gpu_type": "H10"}, 0, "gpu_type: matches no entry of gpu_budgets"),
                ({"gpu_budgets": {"H100": 4}, "deployments": None}, 2, "gpu_budgets: needs deployments"),
                ({"deployments": [{"name": "a", "gpu_budgets": {}}]}, 2, "set it at the top level"),
                ({"namespace_budgets": {"a": 8}}, 2, "namespace_budgets.a: must be a map"),
                ({"namespace_budgets": {"a": {"gpus": 8}}}, 2, "a namespace has max_gpus and weight"),
                ({"namespace_budgets": {"a": {"weight": 0}}}, 2, "namespace_budgets.a.weight: must be"),
                ({"namespace_budgets": {"teama": {}}, "deployments": None, "environment": "kubernetes",
                  "kubernetes.discover_namespaces": ["team-a"]}, 0, "namespace_budgets.teama: has no effect"),
                ({"namespace_budgets": {"Team A": {}}}, 2, "must name a Kubernetes namespace")):
            with self.subTest(message):
                config = {key: value for key, value in (json.loads(self.config().read_text()) | settings).items() if value}
                checked = subprocess.run([self.dynaplan, "config", "check", "--config", json.dumps(config)],
                                         capture_output=True, text=True, timeout=BOUND_S)
                self.assertIn(message, checked.stdout + checked.stderr)
                self.assertEqual(checked.returncode, code)

    def test_the_root_and_each_deployment_answer(self) -> None:
        planner = self.both()
        self.assertEqual(planner.call("GET", "/healthz")[0], 200)
        code, missing = planner.call("GET", "/readyz")
        self.assertEqual((code, set(missing["deployments"])), (503, {"chat", "code"}))
        self.assertIn('href="deployments/chat/"', planner.call("GET", "/")[1])
        for path, wanted in (("/v1/state", 404), ("/deployments/none/v1/state", 404), ("/deployments/chat/v1/state", 200),
                             ("/deployments/chat/metrics", 200), ("/deployments/code", 200), ("/deployments/code/", 200)):
            self.assertEqual(planner.call("GET", path)[0], wanted, path)
        lost = subprocess.run([self.dynaplan, "control", "--url", planner.root], capture_output=True, text=True, timeout=BOUND_S)
        self.assertRegex(lost.stderr, "pass --deployment NAME.* chat, code")
        shown = subprocess.run([self.dynaplan, "decisions", "show", "--url", planner.root, "--deployment", "chat"],
                               capture_output=True, text=True, timeout=BOUND_S)
        self.assertNotIn("unknown field", shown.stderr)
        self.assertEqual(planner.stop(), 0)

    def test_the_budget_may_change_while_running(self) -> None:
        planner = self.both()
        self.config(budget=9)
        planner.process.send_signal(signal.SIGHUP)
        planner.err.wait_for("shared GPU budget set to 9")
        self.config(budget=1)
        planner.process.send_signal(signal.SIGHUP)
        planner.err.wait_for(r"deployment minimums exceed the GPU budget: 1 \(chat\) \+ 1 \(code\) = 2 GPUs, budget 1")
        self.assertEqual(planner.call("GET", "/v1/deployments")[1]["budget"]["max_gpu_budget"], 9)
        self.assertEqual(planner.stop(), 0)

    def test_a_budget_that_cannot_hold_the_minimums_is_refused_at_start(self) -> None:
        done = subprocess.run([self.dynaplan, "serve", "--config", self.config(budget=1)], capture_output=True, text=True,
                              timeout=BOUND_S)
        self.assertEqual(done.returncode, 2)
        self.assertIn("1 (chat) + 1 (code) = 2 GPUs, budget 1", done.stderr)


if __name__ == "__main__":
    case_runner.run()
