"""Models that teams add with a label. readme_test.py has the short path."""

import json
import re
import threading
import time

import yaml

from chart_test import CHART
from harness.case import slow
from harness.definitions import schemaless
from harness.kubelet import Kubelet
from harness.proxy import Fault
from harness.support import ROOT, until
from harness.workloads import OVERLOAD, QUICK, WorkloadCase, pod_template

MANAGED = {"dynaplan/managed": "true"}
TARGETS = {"dynaplan/ttft": "500ms", "dynaplan/itl": "50ms"}
FAST = {name: value for name, value in QUICK.items() if name != "max_gpu_budget"}
INSTALL = f"helm upgrade --install dynaplan {CHART} --set image.repository=registry.invalid/dynaplan,persistence.enabled=true"


def scripts_of(guide: str) -> list[str]:
    return re.findall(r"```sh\n(.*?)```", (ROOT / "docs/guides" / guide).read_text(), re.S)


def events_of(api, reason: str) -> list[dict]:
    return api.request("GET", f"{api.path('events')}?fieldSelector=source%3Ddynaplan,reason%3D{reason}")["items"]


def wait_told(api, name: str, reason: str, words: str = "") -> None:
    until(lambda: any(event["involvedObject"]["name"] == name and words in event["message"] for event in events_of(api, reason)),
          f"{name} has the Event {reason}: {words}")


class LabelCase(WorkloadCase):
    """Each engine has the load `rate`, however many there are."""

    dynamo_variables = False

    def setUp(self) -> None:
        self.kubelets: list[Kubelet] = []
        super().setUp()
        self.proxy.socket.listen(1024)

    def start_engine(self, pod: dict, address: str) -> None:
        if pod["metadata"]["labels"].get("app") != "web":
            super().start_engine(pod | {"metadata": pod["metadata"] | {"name": address}}, address)

    def follow_pods(self, pods: dict) -> None:
        for kubelet in self.kubelets:
            kubelet.reconcile()
        for engine in self.vllm.values():
            engine.rate = self.rate
        for name, pod in pods.items():
            if "deletionTimestamp" in pod["metadata"]:
                self.api.delete("pods", name + "?gracePeriodSeconds=0")

    def team(self, name: str):
        api = self.closing(self.cluster.api(f"{self.namespace}-{name}"))
        api.create({"kind": "Namespace", "metadata": {"name": api.namespace}})
        api.create({"kind": "ServiceAccount", "metadata": {"name": "default"}})
        kubelet = self.closing(Kubelet(api, self.engines, threading.Event()))
        kubelet.hosts, kubelet.on_start = self.kubelet.hosts, self.start_engine
        self.kubelets.append(kubelet)
        return api

    def add(self, api, name: str, annotations: dict | None = None, kind: str = "Deployment", replicas: int = 1, gpus: int = 1) -> None:
        """With annotations, it also gets the label."""
        template = pod_template(name, gpus)
        template["spec"]["containers"][0]["ports"] = [{"containerPort": self.engine_port}]
        api.create({"kind": kind, "metadata": {"name": name, "labels": annotations and MANAGED, "annotations": annotations},
                    "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}})

    def shell(self, script: str) -> str:
        return self.run_tool("env", "REGISTRY=registry.invalid", "sh", "-euc", script.replace("team-", f"{self.namespace}-")).stdout

    def start(self, config: dict | None = None, script: str = "", settings: dict = FAST) -> None:
        self.shell(script or f"echo '{json.dumps({'config': config or {}})}' | {INSTALL} --values -")
        self.server = self.run_pod(self.current_pod(), settings)

    def restart(self) -> None:
        self.assertEqual(self.server.stop(), 0)
        self.server = self.run_pod(self.planner_pods()[0], FAST, self.server.ports)

    def rows(self) -> dict[str, dict]:
        return {row["name"]: row for row in self.server.call("GET", "/v1/status")[1]["deployments"]}

    def ticks(self) -> dict[str, float]:
        lines = re.findall(r'(?m)^dynaplan_load_ticks_total{deployment="([^"]+)"} (\S+)$', self.server.call("GET", "/metrics")[1])
        return {name: float(count) for name, count in lines}

    def wait_ticks(self, name: str, count: int) -> None:
        def ticks() -> float:
            found = re.search(r"(?m)^dynaplan_load_ticks_total (\S+)$", str(self.server.call("GET", f"/deployments/{name}/metrics")[1]))
            return float(found[1]) if found else 0
        goal = ticks() + count
        until(lambda: ticks() >= goal, f"{name} has run more ticks")

    def status(self) -> str:
        return self.run_tool(self.dynaplan, "status", "--url", self.server.url).stdout

    def assert_no_denials(self) -> None:
        self.assertEqual([event["requestURI"] for event in self.audit() if event["responseStatus"]["code"] == 403], [])


class Labels(LabelCase):
    def test_only_all_namespaces_need_a_cluster_role(self) -> None:
        for namespaces, roles in (([], [("Role", self.namespace)]),
                                  (["a", "b"], [("Role", name) for name in ("a", "b", self.namespace)]),
                                  (["*"], [("ClusterRole", None)])):
            text = self.shell(INSTALL.replace("upgrade --install", "template")
                              + f" --set-json 'config.kubernetes.discover_namespaces={json.dumps(namespaces)}'")
            found = [(one["kind"], one["metadata"].get("namespace")) for one in yaml.safe_load_all(text) if one and "Role" in one["kind"]]
            self.assertCountEqual(found, [(kind + suffix, namespace) for kind, namespace in roles for suffix in ("", "Binding")])

    def test_the_guide_for_teams(self) -> None:
        install, add, join, remove = scripts_of("teams.md")
        first, second = self.team("a"), self.team("b")
        self.add(first, "chat")
        self.add(second, "prefill", kind="StatefulSet")
        for name in ("decode", "spot", "code"):
            self.add(second, name)
        self.start(script=f"{INSTALL}\n{install}")
        self.shell(add + join)
        chat = f"{first.namespace}_chat"
        wait_told(first, "chat", "Accepted", f"{chat} with ttft 500 ms, itl 50 ms, max_replicas 6")
        for name, model in (("prefill", "big"), ("decode", "big"), ("spot", "code"), ("code", "code")):
            wait_told(second, name, "Accepted", f"{second.namespace}_{model} ")
        self.shell("kubectl -n team-b annotate statefulset prefill dynaplan/min_replicas=2\n"
                   "kubectl -n team-b annotate deployment spot dynaplan/min_replicas=3")
        until(lambda: second.get("statefulsets", "prefill")["spec"]["replicas"] == 2
              and second.get("deployments", "spot")["spec"]["replicas"] == 3, "the role and the pool have their minimums")
        self.shell("kubectl -n team-a annotate --overwrite deployment chat dynaplan/min_replicas=17 dynaplan/max_replicas=20")
        wait_told(first, "chat", "GpuBudget")
        self.assertLessEqual(first.get("deployments", "chat")["spec"]["replicas"], 16)
        self.shell("kubectl -n team-a annotate deployment chat dynaplan/min_replicas-")

        def cost() -> float:
            return self.server.call("GET", f"/deployments/{chat}/v1/usage")[1]["total"]["cost"]
        spent = until(cost, "the ledger has a cost")
        self.shell(remove)
        until(lambda: chat not in self.rows(), "the model has stopped")
        self.shell(remove.replace("managed=false", "managed=true"))
        until(lambda: chat in self.rows(), "the model is back")
        self.assertGreaterEqual(cost(), spent)
        wait_told(first, "chat", "Released")
        until(lambda: not self.rows()[chat]["advisory"], "the model is scaled")
        self.shell(remove.replace("managed=false", "managed-"))
        wait_told(first, "chat", "Unlabelled")
        alerting = f'dynaplan_model_scaling_stopped{{deployment="{chat}",workload_namespace="{first.namespace}"}} 1'
        until(lambda: alerting in self.server.call("GET", "/metrics")[1], "the alert's series is 1")
        self.assert_no_denials()

    def test_a_leader_worker_set_is_one_model_although_its_parts_have_the_label(self) -> None:
        """The test stands in for the controller."""
        scale = {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas", "labelSelectorPath": ".status.selector"}
        self.cluster.define([schemaless("LeaderWorkerSet", ["v1"], {"scale": scale}, "leaderworkerset.x-k8s.io")])
        self.addCleanup(self.api.delete, "customresourcedefinitions", "leaderworkersets.leaderworkerset.x-k8s.io")
        owner, template = {"leaderworkerset.sigs.k8s.io/name": "big"}, pod_template("big")
        template["metadata"]["labels"] |= owner
        self.api.create({"kind": "StatefulSet", "metadata": {"name": "big", "labels": MANAGED | owner},
                         "spec": {"selector": {"matchLabels": owner}, "template": template}})
        self.api.create({"kind": "LeaderWorkerSet",
                         "metadata": {"name": "big", "labels": MANAGED, "annotations": TARGETS | {"dynaplan/port": str(self.engine_port)}},
                         "spec": {"replicas": 1, "leaderWorkerTemplate": {"size": 1, "workerTemplate": template}},
                         "status": {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1, "selector": "app=big"}})
        self.start()
        self.rate = OVERLOAD
        until(lambda: self.desired("leaderworkersets", "big") > 1, "it scales up")
        self.assertEqual([event["involvedObject"]["kind"] for event in events_of(self.api, "Accepted")], ["LeaderWorkerSet"])
        self.assert_no_denials()

    def test_moving_from_keda_and_back(self) -> None:
        self.cluster.define([schemaless("ScaledObject", ["v1alpha1"], {}, "keda.sh")])
        (self.folder / "chat-scaledobject.yaml").write_text(json.dumps({
            "apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "chat"},
            "spec": {"scaleTargetRef": {"name": "chat"}}}))
        compare, switch, back = (f"cd {self.folder}\n{script}" for script in scripts_of("keda.md")[:3])
        self.add(self.api, "chat")
        self.add(self.api, "code", TARGETS)
        self.shell(back + "kubectl autoscale deployment code --max 4")
        self.start()
        self.shell(compare)
        wait_told(self.api, "chat", "Advising", "The ScaledObject chat scales")
        wait_told(self.api, "code", "Advising", "The HorizontalPodAutoscaler code scales")
        self.assertIn("The ScaledObject chat scales", self.status())
        self.rate = OVERLOAD
        until(lambda: all((row["roles"]["decode"].get("advised") or 0) > 1 for row in self.rows().values()), "both get advice")
        self.assertEqual(self.desired(name="chat"), 1)
        self.shell(switch)
        until(lambda: self.desired(name="chat") > 1, "chat scales up")
        self.shell(back)
        until(lambda: self.rows()["chat"]["advisory"], "chat is advisory again")
        self.assertEqual(self.desired(name="code"), 1)
        self.shell("kubectl label deployment chat code dynaplan/managed-")
        until(lambda: not self.rows(), "no model is left")
        self.shell("kubectl delete hpa code; kubectl label deployment code dynaplan/managed=true")
        until(lambda: self.desired(name="code") > 1, "code scales up")

    def test_mistakes_rollbacks_and_outages_remove_no_replica(self) -> None:
        self.add(self.api, "chat", TARGETS | {"dynaplan/max_endpoint": "3"})
        self.add(self.api, "web", TARGETS | {"dynaplan/max_endpoint": "1"}, replicas=9)
        self.add(self.api, "proxy", TARGETS, gpus=0)
        self.start({"max_gpu_budget": 14})  # of which web and proxy hold 10
        annotate = "kubectl annotate --overwrite deployment chat dynaplan/"
        wait_told(self.api, "chat", "Accepted")
        self.shell("kubectl set image deployment/chat vllm=registry.invalid/vllm:2; kubectl rollout status deployment/chat\n"
                   + annotate + "min_endpoint=3 dynaplan/max_endpoint=4")
        until(lambda: self.desired(name="chat") == 3, "chat has its minimum")
        wait_told(self.api, "web", "NoEngine")
        wait_told(self.api, "proxy", "Refused", "GPU")
        for script, reason, words in ((annotate + "tfft=1s", "Refused", "did you mean dynaplan/ttft?"),
                                      (annotate + "tfft- dynaplan/ttft=0.5", "Refused", "means 0.5 ms"),
                                      ("kubectl rollout undo deployment/chat", "Accepted", "max_endpoint 3, min_endpoint 3. A rollback"),
                                      (annotate + "max_endpoint=5", "Accepted", "max_endpoint 5, min_endpoint 3. A rollback")):
            self.shell(script)
            wait_told(self.api, "chat", reason, words)
            self.assertIn(words, self.status())
        self.assertIn("warning: proxy: ", self.status())

        with self.cluster.outage():
            until(lambda: "are not seen" in self.status(), "the status names the outage")
            self.wait_ticks("chat", 2)
        self.assertNotIn("removed;", self.server.err.text)
        self.proxy.choose = lambda method, path: Fault(status=503)
        self.restart()
        until(lambda: "are not seen" in self.status(), "the new planner names the outage")
        self.proxy.choose = lambda method, path: None
        self.wait_ticks("chat", 15)
        self.assertFalse(self.rows()["chat"]["advisory"])
        self.assertEqual([self.desired(name=name) for name in ("chat", "web")], [3, 9])
        self.assertEqual([event["message"] for event in events_of(self.api, "Scaled") if "from 3 to" in event["message"]], [])
        self.shell(annotate + "min_endpoint=4")
        until(lambda: self.desired(name="chat") == 4, "the corrected annotations apply")

        self.assertNotIn("is unreadable", self.server.err.text)
        self.assertEqual(self.server.stop(), 0)
        self.shell(annotate + "tfft=1s")
        next(self.folder.rglob("_annotations.json")).write_text("{")
        self.server = self.run_pod(self.planner_pods()[0], FAST, self.server.ports)
        self.wait_ticks("web", 2)
        self.assertIn("_annotations.json is unreadable", self.server.err.text)
        wait_told(self.api, "chat", "Refused", "Dynaplan does not scale the model chat")
        self.assertEqual(self.desired(name="chat"), 4)

    def test_a_measured_model_keeps_its_replicas_when_it_gets_targets(self) -> None:
        self.add(self.api, "code", TARGETS | {"dynaplan/min_endpoint": "2"})
        self.add(self.api, "chat", {"dynaplan/price": "1"}, replicas=6)
        self.start({"max_gpu_budget": 8, "load_adjustment_interval": 1, "scale_down_window_s": 3600}, settings={})
        until(lambda: self.desired(name="code") == 2, "the budget is divided")
        self.wait_ticks("chat", 5)
        self.shell("kubectl annotate deployment chat dynaplan/ttft=500ms dynaplan/itl=50ms")
        wait_told(self.api, "chat", "Accepted")
        self.wait_ticks("chat", 20)
        self.assertEqual(self.desired(name="chat"), 6)

    def test_all_namespaces_with_a_standby_and_a_list(self) -> None:
        self.shell("kubectl label deployments,statefulsets -A -l dynaplan/managed dynaplan/managed-")  # of earlier tests
        other = self.team("a")
        self.add(self.api, "listed", TARGETS | {"dynaplan/min_endpoint": "5"})
        self.start({"kubernetes": {"discover_namespaces": ["*"]},
                    "deployments": [{"name": "own", "mode": "agg", "kubernetes": {"decode_workload": "deploy/listed"}}]})
        pod = self.planner_pods()[0]
        pod["metadata"]["name"] = "standby"
        pod["spec"]["volumes"] = [{key: one[key] for key in one.keys() - {"persistentVolumeClaim"}} for one in pod["spec"]["volumes"]]
        standby = self.run_pod(pod, FAST)
        for api in (self.api, other):
            self.add(api, "chat", TARGETS)
        wait_told(self.api, "listed", "Listed")
        for planner in (self.server, standby):
            planner.err.wait_for(f"scales the model {other.namespace}_chat")
        self.wait_ticks("own", 3)
        self.assertEqual(len(events_of(other, "Accepted")), 1)
        self.assertEqual(self.server.stop(), 0)
        self.server = standby
        self.shell("kubectl delete deployment chat; kubectl -n team-a annotate deployment chat dynaplan/min_endpoint=2")
        until(lambda: other.get("deployments", "chat")["spec"]["replicas"] == 2, "the standby scales the namesake")
        self.assertEqual((self.rows().keys(), self.desired(name="listed")), ({"own", f"{other.namespace}_chat"}, 1))


@slow
class ManyLabels(LabelCase):
    def test_thirty_models_in_three_namespaces(self) -> None:
        tick_s = 5  # the default
        teams = [self.team(name) for name in "abc"]
        self.start({"kubernetes": {"discover_namespaces": [api.namespace for api in teams]}}, settings={})
        for api in teams:
            for number in range(10):
                self.add(api, f"model-{number}", TARGETS | {"dynaplan/max_endpoint": "2"})
        until(lambda: sum(len(events_of(api, "Accepted")) for api in teams) == 30, "all are accepted")
        until(lambda: min(self.ticks().values()) > 0, "all have run a tick")

        before, begin = self.ticks(), time.monotonic()
        self.add(teams[0], "extra", TARGETS)
        wait_told(teams[0], "extra", "Accepted")
        print(f"one more model was accepted after {time.monotonic() - begin:.1f} s")
        self.wait_ticks(f"{teams[0].namespace}_extra", 2)
        self.shell("kubectl -n team-a label deployment extra dynaplan/managed-")
        until(lambda: len(self.rows()) == 30, "the extra model has stopped")
        self.wait_ticks(min(before), 2)
        due, after = (time.monotonic() - begin - 1) // tick_s, self.ticks()  # A tick may be a second late.
        self.assertEqual([name for name in before if after[name] - before[name] < due], [])
        self.assertNotIn("restarting its planner", self.server.err.text)

        self.rate = OVERLOAD
        for kubelet in self.kubelets:
            kubelet.paused = True  # More engines would only slow the test down.
        until(lambda: sum(one["spec"]["replicas"] == 2 for api in teams for one in api.items("deployments")) == 30, "all scale up")
        self.assert_no_denials()

    def test_a_thousand_labelled_workloads(self) -> None:
        flood = self.team("a")
        self.addCleanup(flood.request, "DELETE", flood.path("statefulsets"))
        self.add(self.api, "chat", TARGETS | {"dynaplan/min_endpoint": "2"}, replicas=2)
        self.start({"kubernetes": {"discover_namespaces": [self.namespace, flood.namespace]}})
        for number in range(1000):
            self.add(flood, f"w-{number}", TARGETS, kind="StatefulSet", replicas=0, gpus=0)
        self.add(self.api, "code", TARGETS)
        wait_told(self.api, "code", "Accepted")
        until(lambda: len(set(re.findall(r"StatefulSet/w-\d+", self.server.err.text))) == 1000, "all are answered", bound_s=300)
        until(lambda: len({event["involvedObject"]["name"] for event in events_of(flood, "Refused")}) == 1000, "each has an Event")
        wait_told(flood, "w-999", "Refused", "the limit of 100 models")
        self.assertIn("1000 labelled models are refused", self.status())
        self.assertEqual((self.desired(name="chat"), events_of(self.api, "Scaled")), (2, []))
