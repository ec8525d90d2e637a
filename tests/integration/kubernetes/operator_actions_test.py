"""What operators do to two models on one budget, with real kubectl, and the guide that describes it."""

import contextlib
import json
import math
import re
import signal

from chart_test import CHART, nested
from harness.case import eras
from harness.models import BAD_IMAGE, CALM, SETTINGS, ModelsCase, rate_for
from harness.support import ROOT, until

GUIDE = (ROOT / "docs/guides/update.md").read_text()
UPDATE, ROLL_BACK, CANARY, PIN_CANARY, SWITCH, RESUME, REMOVE = re.findall(r"```sh\n(.*?)```", GUIDE, re.S)
WINDOW_TICKS = 8  # more than the windows of the load and of a scale-down together


class ActionCase(ModelsCase):
    def install(self, budget: int, chat: int = 3, entry: dict | None = None, settings: dict | None = None, labelled: bool = False) -> None:
        """The load of `chat` needs that many replicas, and that of `code` one. `entry` is added to the entry of `chat`."""
        self.create_model(self.manifest("chat", chat), rate_for(chat))
        self.create_model(self.manifest("code"))
        entries = [{"name": name, "kubernetes": {"decode_workload": f"deployment/{name}"}} | more
                   for name, more in (("chat", entry or {}), ("code", {}))]
        config = nested(SETTINGS | {"max_gpu_budget": budget, "price": 2.5} | (settings or {}))
        (values := self.folder / "values.json").write_text(json.dumps({
            "image": {"repository": "registry.invalid/dynaplan"}, "persistence": {"enabled": True},
            "nodeSelector": {"test.invalid/runs": "outside"}, "config": config | ({} if labelled else {"deployments": entries})}))
        self.run_tool("helm", "install", "dynaplan", CHART, "--values", values)
        if labelled:
            self.kubectl("label deployment chat code dynaplan/managed=true")
        self.server = self.run_pod(self.planner_pods()[0])
        until(lambda: len(self.rows()) == 2, "both models run")
        self.wait_load("chat", chat - 1)
        self.kubelet.startup_s = 1
        self.assert_gpus_agree()

    def tearDown(self) -> None:
        self.assertEqual([event["requestURI"] for event in self.audit() if event["responseStatus"]["code"] == 403], [])

    def shell(self, script: str) -> None:
        script = re.sub(r"(?m)^dynaplan (.*)", rf"{self.dynaplan} \1 --url {self.server.url}", script)
        self.run_tool("env", "IMAGE=registry.invalid/new", "sh", "-euc", script.replace("-f chat", f"-f {self.folder}/chat"))

    def restart(self, how: int = signal.SIGTERM) -> None:
        self.server.stop(how)
        self.server = self.run_pod(self.planner_pods()[0], ports=self.server.ports)

    def wait_load(self, name: str, replicas: float) -> None:
        until(lambda: (self.rows()[name]["roles"]["decode"]["load"] or 0) > replicas, f"the load of {name} is above {replicas}")

    def assert_gpus_agree(self) -> None:
        """The status, the budget and the ledger have the GPUs of the pods that have a node."""
        seen = {}

        def agree() -> bool:
            rows, budget = self.rows(), self.server.call("GET", "/v1/deployments")[1]["deployments"]
            seen.update(pods={name: self.placed_gpus(name) for name in rows}, status={name: row["gpus"] for name, row in rows.items()},
                        budget={one["name"]: one["held"] for one in budget}, ledger=self.series("dynaplan_gpus"))
            return all(gpus == seen["pods"] for gpus in seen.values())
        try:
            until(agree, "the GPUs agree")
        except AssertionError as error:
            raise AssertionError(f"{error}: {seen}") from None

    @contextlib.contextmanager
    def step(self, *, stops: str = "", ticks: int = WINDOW_TICKS):
        """During the block and some ticks after it, no model loses a serving replica that it needs, but the one that the action stops."""
        with self.kubelet.lock:
            self.kubelet.least.clear()
            kept = {model: min(self.need(model), self.kubelet.capacity(model)) for model in self.kubelet.clients if model != stops}
        yield
        self.wait_ticks(ticks)
        self.assert_gpus_agree()
        for model, replicas in kept.items():
            self.assertGreaterEqual(self.kubelet.least[model], min(replicas, self.need(model)), f"{model} has lost serving replicas")

    def overload_code(self, replicas: int) -> None:
        """Returns when the budget denies it the replicas."""
        self.set_rate("code", rate_for(replicas))
        until(lambda: "budget" in self.rows()["code"]["activity"], "the budget holds code back")
        self.assertLess(self.counts.now["code"], replicas)


@eras("august")
class Guide(ActionCase):
    def test_from_a_rolling_update_to_the_removal(self):
        self.install(budget=9, labelled=True)
        for script in (UPDATE, ROLL_BACK):
            with self.step(ticks=2):
                self.shell(script)
        with self.step(ticks=2):
            self.file_of(self.manifest("chat-v2", model="chat"))
            self.shell(CANARY)
            until(lambda: self.rows().get("chat-v2", {}).get("advisory") is False, "the canary is scaled")
            self.shell(PIN_CANARY)
            self.wait_load("chat-v2", 0.2)
        with self.step():
            self.shell(SWITCH)
            self.wait_load("chat-v2", 2)
            self.shell(RESUME)
        with self.step(ticks=2):
            self.shell(REMOVE)
            until(lambda: "chat" not in self.rows(), "chat has stopped")
            self.set_rate("code", rate_for(4))
            self.wait_served("code")
        self.assertRegex(self.status(), r"chat\b.*removed")


class Updates(ActionCase):
    def test_replicas_with_more_gpus_under_a_tight_budget(self):
        self.install(budget=7, chat=4, entry={"max_endpoint": 4})
        with self.step():
            self.kubelet.startup_s = math.inf
            self.kubectl("set resources deployment/chat --limits=nvidia.com/gpu=2")
            until(lambda: self.placed_gpus("chat") == 6, "the first new pod has a node")
        self.assertEqual((self.counts.now["chat"], self.rows()["chat"]["gpus"]), (4, 6))
        with self.step():
            self.restart()
        with self.step():
            self.kubelet.startup_s = 2
            self.kubectl("rollout status deployment/chat")
            until(lambda: self.placed_gpus("chat") <= 6, "the pods fit the budget")

    def test_a_bad_image_and_its_rollback(self):
        self.install(budget=8)
        with self.step():
            self.kubectl(f"set image deployment/chat vllm={BAD_IMAGE}")
            self.wait_status("CrashLoopBackOff")
        with self.step():
            self.shell(ROLL_BACK)
            self.wait_status("CrashLoopBackOff", shown=False)

    def test_pods_that_crash_hold_their_gpus(self):
        self.install(budget=4)
        with self.step(stops="chat"):
            self.kubelet.waiting_reasons["chat"] = "CrashLoopBackOff"
            for run in self.kubelet.serving("chat"):
                self.kubelet.restart(run)
            self.wait_status("CrashLoopBackOff")
        row = self.rows()["chat"]
        self.assertEqual((row["gpus"], row["cost_per_hour"], row["attainment"]), (3, 7.5, None))
        with self.step():
            self.kubelet.waiting_reasons.clear()
            self.wait_served("chat")

    def test_a_node_is_cordoned_and_drained(self):
        self.install(budget=10, settings={"kubernetes.watch_nodes": True})
        node = self.kubelet.serving("chat")[0].node
        with self.step(ticks=2):
            self.kubectl(f"cordon {node}")
            for model in ("chat", "code"):
                until(lambda: sum(run.node != node for run in self.kubelet.serving(model)) >= self.need(model), f"{model} is replaced")
        with_replacements = self.counts.now["chat"]
        with self.step():
            self.kubectl(f"drain {node} --pod-selector=model")
            until(lambda: self.counts.now["chat"] < with_replacements, "the additional replicas are gone")


class Pauses(ActionCase):
    def test_pause_pin_and_resume(self):
        self.install(budget=6)
        with self.step():
            self.shell("dynaplan pause chat\nkubectl scale deployment chat --replicas=5")
            self.wait_serving("chat", 5)
        self.assertEqual(self.counts.now["chat"], 5)
        with self.step():
            self.shell("dynaplan pause chat --replicas 4")
            self.restart(signal.SIGKILL)
            self.wait_serving("chat", 4)
        self.overload_code(4)
        with self.step(stops="chat"):
            self.shell("dynaplan pause chat --replicas 0")
            self.wait_served("code")
        self.assertEqual(self.placed_gpus("chat"), 0)
        with self.step():
            self.set_rate("code", CALM)
            self.shell("dynaplan resume chat")
            self.wait_served("chat")


class Replacements(ActionCase):
    def test_a_workload_is_deleted_and_created_again_while_the_planner_restarts(self):
        self.install(budget=5, entry={"weight": 100})
        self.overload_code(4)
        with self.step(stops="chat"):
            self.kubectl("delete deployment chat")
            self.wait_status("deployment/chat is missing")
            self.wait_served("code")
        self.assertEqual((self.rows()["chat"]["gpus"], self.rows()["chat"]["cost_per_hour"]), (0, 0))
        with self.step():
            self.restart()
            until(lambda: re.search("deployment/chat (is missing|not found)", self.status()), "the status names the workload")
        with self.step():
            self.set_rate("code", CALM)
            self.kubectl(f"create -f {self.file_of(self.manifest('chat'))}")
            self.wait_served("chat")
            self.wait_status("is missing|not found", shown=False)

    def test_a_workload_is_replaced_by_one_with_another_selector(self):
        self.install(budget=6)
        with self.step(stops="chat", ticks=1):
            self.kubectl(f"replace --force -f {self.file_of(self.manifest('chat', selector={'release': 'second'}))}")
            until(lambda: all("release" in run.pod["metadata"]["labels"] for run in self.kubelet.serving("chat")), "the old pods are gone")
            self.wait_served("chat")
        with self.step():
            self.wait_load("chat", 2)
        # The manifest has also set the count, of which the planner rightly warns for 10 minutes.
        self.wait_status("Kubernetes:(?!.*nother writer)", shown=False)


class ServiceTargets(ActionCase):
    def test_a_canary_and_a_switch_of_the_service(self):
        self.install(budget=12, entry={"scrape": {"targets": [{"service": "chat"}]}})
        with self.step():
            self.kubectl(f"create -f {self.file_of(self.manifest('green', model='chat'))}")
            self.wait_status("the Service chat lists 1 pod of other workloads, such as green-")
        self.kubectl("scale deployment green --replicas=3")
        self.wait_serving("green", 3)
        with self.step():
            self.kubectl("""patch service chat -p '{"spec": {"selector": {"app": "green"}}}'""")
            self.wait_status("the Service chat lists 3 pods of other workloads, .* and none of this model")
            before = self.counts.now["chat"]
            self.set_rate("chat", rate_for(5))
        self.assertEqual(self.counts.now["chat"], before)
        with self.step(stops="chat", ticks=2):
            self.kubectl("""patch service chat -p '{"spec": {"selector": {"app": "chat"}}}'""")
            self.wait_served("chat")
            self.wait_status("other workloads", shown=False)
