"""Labelled models that share nodes of 8 GPUs, which a node autoscaler adds and removes."""

import collections
import contextlib
import dataclasses
import itertools
import json
import math
import pathlib
import re
import threading
import time

from .api import CONNECTION_ERRORS, Api, ApiError, Informer
from .case import eras
from .dynamo_operator import label
from .models import SETTINGS, ModelsCase, requested_gpus
from .serving_kubelet import ServingKubelet
from .support import ROOT, until

NODE_GPUS = 8
ROOM = {"pods": "100", "cpu": "100", "memory": "100Gi", "nvidia.com/gpu": str(NODE_GPUS)}
HOSTNAME = "kubernetes.io/hostname"  # The scheduler spreads a workload's pods over the values of this label.
CHART = "tools/deploy/helm/dynaplan"
(PAY_FOR_NODES,) = re.findall(r"```sh\n(.*?)```", (ROOT / "docs/guides/nodes.md").read_text(), re.S)
# At a low utilization, a few requests need many replicas, and overload none.
QUICK = {name: SETTINGS[name] for name in ("load_adjustment_interval", "policy.averages_window_s", "startup_time_s", "scale_down_window_s",
                                           "scale_down_rate")} | {"scrape.interval_s": 1, "target_utilization": 15}
VALLEY_RPS, PEAK_RPS = 0.5, 5  # for each replica
SETTLING_TICKS = 6  # more than a scale-down window


@dataclasses.dataclass(frozen=True)
class Model:
    """Its minimum and maximum fix the counts, so that runs can be compared."""

    gpus: int
    valley: int
    peak: int


MODELS = {"chat": Model(1, 3, 12), "code": Model(2, 2, 6), "large": Model(4, 1, 3)}
VALLEY = {name: model.valley for name, model in MODELS.items()}
# Each size divides the next, so the replicas can be packed without gaps.
FEWEST_NODES = math.ceil(sum(model.gpus * model.valley for model in MODELS.values()) / NODE_GPUS)


def create_node(api: Api, name: str) -> None:
    api.create({"kind": "Node", "metadata": {"name": name, "labels": {api.namespace: "gpu", HOSTNAME: name}},
                "status": {"capacity": ROOM, "allocatable": ROOM}})
    api.patch("nodes", name, {"spec": {"taints": None}})  # A new node is tainted as not ready.


def node_of(pod: dict) -> str:
    return pod["spec"].get("nodeName", "")


def is_unschedulable(pod: dict) -> bool:
    return not node_of(pod) and any(one.get("reason") == "Unschedulable" for one in pod["status"].get("conditions", []))


class Record:
    """Sees every change of a resource. `objects` are those that `keeps` accepts."""

    def __init__(self, api: Api, resource: str, keeps):
        self.keeps = keeps
        self.objects: dict[str, dict] = {}
        self.history: list[tuple[float, dict[str, dict]]] = []
        self.started = threading.Event()
        self.informer = Informer(api, resource, self)
        self.started.set()

    def close(self) -> None:
        self.informer.close()

    def set(self) -> None:
        self.started.wait()
        self.objects = {name: obj for name, obj in self.informer.objects.items() if self.keeps(obj)}
        self.history.append((time.time(), self.objects))

    def since(self, begin: float) -> list[dict]:
        """Each version of each object."""
        return [obj for at, objects in list(self.history) if at >= begin for obj in objects.values()]

    def hours(self, amount, begin: float, end: float) -> float:
        """The integral of `amount`, which takes a list of objects."""
        history = list(self.history)
        return sum(amount(list(objects.values())) * max(0.0, min(later, end) - max(at, begin))
                   for (at, objects), (later, _) in zip(history, [*history[1:], (end, {})])) / 3600


class FakeNodeAutoscaler:
    """Adds a node for an unschedulable pod, and removes the nodes that stay empty. It evicts nothing."""

    EMPTY_S = 3

    def __init__(self, api: Api, pods):
        self.api, self.pods = api, pods
        self.most = math.inf  # nodes; a slow scheduler can make it add one too many
        self.numbers = itertools.count()
        self.used_at: dict[str, float] = {}
        self.closed = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def close(self) -> None:
        self.closed.set()
        self.thread.join()
        for name in self.used_at:
            self.api.delete("nodes", name)

    def run(self) -> None:
        while not self.closed.wait(0.3):
            with contextlib.suppress(ApiError, *CONNECTION_ERRORS):
                self.reconcile(self.pods())

    def reconcile(self, pods: list[dict]) -> None:
        empty = self.used_at.keys() - map(node_of, pods)
        self.used_at |= dict.fromkeys(self.used_at.keys() - empty, time.monotonic())
        if len(self.used_at) < self.most and not empty and any(map(is_unschedulable, pods)):
            name = f"{self.api.namespace}-node-{next(self.numbers)}"
            create_node(self.api, name)
            self.used_at[name] = time.monotonic()
        for name in empty:
            if all(map(node_of, pods)) and time.monotonic() > self.used_at[name] + self.EMPTY_S:
                self.api.delete("nodes", name)
                del self.used_at[name]


@eras("nodes")
class PeakCase(ModelsCase):
    initial_nodes = 0

    def make_kubelet(self, changed) -> ServingKubelet:
        return ServingKubelet(self.api, self.port(), changed)

    def setUp(self) -> None:
        super().setUp()
        self.neighbor = self.closing(self.cluster.api(f"{self.namespace}-ml"))  # a team that does not use Dynaplan
        self.neighbor.create({"kind": "Namespace", "metadata": {"name": self.neighbor.namespace}})
        self.neighbor.create({"kind": "ServiceAccount", "metadata": {"name": "default"}})
        self.gpu_nodes = self.closing(Record(self.api, "nodes", lambda node: label(node, self.namespace)))
        self.own_pods, self.other_pods = (self.closing(Record(api, "pods", requested_gpus)) for api in (self.api, self.neighbor))
        self.start_node_autoscaler()

    def start_node_autoscaler(self) -> None:
        self.autoscaler = self.closing(FakeNodeAutoscaler(self.api, self.gpu_pods))

    def diagnostics(self) -> str:
        return "\n".join([super().diagnostics(), str(self.layout()), self.status() if self.planners else ""])

    def gpu_pods(self) -> list[dict]:
        return [*self.own_pods.objects.values(), *self.other_pods.objects.values()]

    def layout(self) -> dict[str, collections.Counter[str]]:
        """The pods of each model, by node. Other pods have an empty model, and pending ones an empty node."""
        nodes = collections.defaultdict(collections.Counter)
        for pod in self.gpu_pods():
            nodes[node_of(pod)][label(pod, "model")] += 1
        return dict(nodes)

    def add_model(self, name: str, replicas: int) -> None:
        model, manifest = MODELS[name], self.manifest(name, replicas)
        manifest["metadata"] |= {"labels": {"dynaplan/managed": "true"}, "annotations": {
            "dynaplan/ttft": "500ms", "dynaplan/itl": "50ms", "dynaplan/min_replicas": str(replicas),
            "dynaplan/max_replicas": str(max(replicas, model.peak))}}
        manifest["spec"]["template"]["spec"]["containers"][0]["resources"] = {"limits": {"nvidia.com/gpu": model.gpus}}
        self.create_model(manifest, VALLEY_RPS * model.valley, service=False)

    def annotate(self, name: str, **settings: int) -> None:
        self.api.patch("deployments", name, {"metadata": {"annotations": {f"dynaplan/{key}": str(n) for key, n in settings.items()}}})

    def install(self, **config) -> None:
        (values := self.folder / "values.json").write_text(json.dumps({
            "image": {"repository": "registry.invalid/dynaplan"}, "persistence": {"enabled": True}, "config": config,
            "nodeSelector": {"test.invalid/runs": "outside"}}))
        self.run_tool("helm", "install", "dynaplan", CHART, "--values", values)

    def pay_for_nodes(self) -> None:
        self.run_tool("sh", "-euc", PAY_FOR_NODES)

    def start_planner(self) -> None:
        self.server = self.run_pod(self.current_pod(), QUICK)
        self.wait_measured()

    def wait_measured(self) -> None:
        until(lambda: {name for name, row in self.rows().items() if row["roles"]["decode"]["load"] is not None}
              == self.kubelet.clients.keys(), "the load of each model is measured")

    def wait_settled(self, holds, what: str) -> None:
        """Until the condition has held for several ticks, in which no pod has come or gone."""
        def is_steady() -> bool:
            pods = self.own_pods.objects
            return holds() and len(pods) == len(self.kubelet.serving()) == sum(self.desired().values())

        def stays() -> bool:
            before = set(until(lambda: is_steady() and self.own_pods.objects, what))
            self.wait_ticks(SETTLING_TICKS)
            return is_steady() and before == self.own_pods.objects.keys()
        until(stays, f"for several ticks, {what}")

    def desired(self) -> dict[str, int]:
        return {name: self.counts.now[name] for name in self.kubelet.clients}

    def needed(self) -> dict[str, int]:
        return {name: (role := row["roles"]["decode"])["desired"] - role.get("spare", 0) for name, row in self.rows().items()}

    def wait_needed(self, **counts: int) -> None:
        self.wait_settled(lambda: self.needed() == counts, f"the needed replicas are {counts}")

    def wait_empty_nodes_gone(self) -> int:
        until(lambda: self.gpu_nodes.objects.keys() == self.layout().keys(), "the empty nodes are gone")
        return len(self.gpu_nodes.objects)

    def show_the_capacity(self) -> None:
        """Until engines have run several requests at once, their capacity is a guess, which can ask for replicas at this utilization."""
        for name, replicas in self.desired().items():
            self.set_rate(name, PEAK_RPS * replicas)
        self.wait_ticks(SETTLING_TICKS)
        for name in self.desired():
            self.set_rate(name, VALLEY_RPS * MODELS[name].valley)

    def rise(self) -> None:
        for name, model in MODELS.items():
            self.set_rate(name, PEAK_RPS * model.peak)
        for name, model in MODELS.items():
            self.wait_serving(name, model.peak)
        self.peak_nodes = len(self.layout())

    def fall(self) -> int:
        """Returns how many nodes remain."""
        for name, model in MODELS.items():
            self.set_rate(name, VALLEY_RPS * model.valley)
        self.wait_needed(**VALLEY)
        nodes = self.wait_empty_nodes_gone()
        print(f"{self.id()}: {self.peak_nodes} nodes at the peak, and {nodes} after it with the replicas {self.desired()}; "
              f"the needed ones fit on {FEWEST_NODES}\n", end="", flush=True)
        return nodes

    def add_models(self) -> None:
        for name, model in MODELS.items():
            self.add_model(name, model.valley)

    def assert_no_node_has_only_spare_replicas(self, needed: dict[str, int]) -> None:
        for node, pods in self.layout().items():
            self.assertTrue(any(not name or count > self.desired()[name] - needed[name] for name, count in pods.items()),
                            f"no model needs {node}")

    def assert_the_log_names_the_pods_that_went(self) -> None:
        """A scale-down names a pod again if the previous one has not removed it yet."""
        named = {name for names in re.findall(r"; remove workers? ([\w -]+)", self.server.err.text) for name in names.split()}
        gone = {pod["metadata"]["name"] for pod in self.own_pods.since(0)} - self.own_pods.objects.keys()
        self.assertEqual(named, gone)

    def denials(self) -> list[str]:
        return [event["requestURI"] for event in self.audit() if event["responseStatus"]["code"] == 403]

    def pod_writes(self) -> list[str]:
        return [event["requestURI"] for event in self.audit()
                if event.get("objectRef", {}).get("resource") == "pods" and event["verb"] not in ("get", "list", "watch")]

    def journal(self) -> pathlib.Path:
        (folder,) = {path.parent for path in (self.folder / "claims").rglob("_cluster.nodes")}
        return folder

    def assert_the_journals_replay(self) -> None:
        for name in self.kubelet.clients:
            replayed = self.run_tool(self.dynaplan, "replay", self.journal() / name, "--json")
            self.assertGreater(json.loads(replayed.stdout)["summary"]["effects_verified"], 0, name)
