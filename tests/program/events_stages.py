"""Where the events of events_seeded_test.py happen: a planner with several models, on a cluster or with a polling scheduler."""

import collections
import contextlib
import copy
import math
import pathlib
import signal
import threading

from models_case import DYNAPLAN, ClusterPlanner

from events_facts import Change, Look, Model
from fake_cluster import FakeCluster, FakeObject, FakeWorkload
from fake_cluster_nodes import GPU, find_node, is_overdue, is_ready, is_terminating, node_of, requests_of
from fake_cluster_pods import ENGINE
from fake_cluster_quotas import refusal_of
from fake_models import Models
from fake_vllm import Batcher

# The planner is quick to scale down, so that spare replicas and wrong scale-downs have time to show.
QUICK = {"scrape.interval_s": 1, "scrape.timeout_s": 20, "load_adjustment_interval": 1, "scale_down_window_s": 2, "scale_down_rate": 100,
         "startup_time_s": 10}


class Stage(contextlib.ExitStack):
    """`models` has what the users and the operators ask for. `look` adds what the models have."""

    label, lock = "", None

    def __init__(self, models: list[Model], budget: int):
        super().__init__()
        self.models = {model.name: model for model in models}
        self.budgets: dict[str | None, int] = {None: budget}
        self.now, self.added_at = 0.0, -math.inf
        self.changes: list[Change] = []
        self.rows: dict[str, dict] = {}  # of the last status, by the planner's names

    def set_budget(self, gpus: int) -> None:
        self.budgets[None] = gpus
        self.configure({"max_gpu_budget": gpus})

    @contextlib.contextmanager
    def cutting_off(self, *names: str):
        """In this block, the planner cannot see or change these models. Without names, all."""
        models = [self.models[name] for name in names or self.models]
        for model in models:
            model.cut_off += 1
        yield
        for model in models:
            model.cut_off -= 1

    def look(self) -> Look:
        with self.lock:
            for model in self.models.values():
                row = self.rows.get(self.name_of(model), {})
                model.spare = row.get("roles", {}).get("decode", {}).get("spare", 0)
                model.condition = (row.get("conditions") or [{}])[0]
                self.count(model)
                model.strained |= model.short
                model.has_served |= model.serving > 0
            return Look(self.now, {name: copy.copy(model) for name, model in self.models.items()}, dict(self.budgets), self.added_at)

    def step(self) -> tuple[list[Change], Look]:
        """The planner's changes since the last step, and the present."""
        code, status = self.planner.call("GET", "/v1/status")
        assert code == 200, f"GET /v1/status: {code} {status}"
        with self.lock:
            self.rows = {row["name"]: row for row in status["deployments"]}
            changes, self.changes = self.changes, []
            return changes, self.look()

    def is_measured(self) -> bool:
        rows = [self.rows.get(self.name_of(model), {}) for model in self.models.values()]
        return all(row.get("roles", {}).get("decode", {}).get("load") for row in rows)


class ClusterStage(Stage):
    """Three nodes of 8 GPUs. Another team has a pod on each, so they must stay."""

    def __init__(self, folder: pathlib.Path, whole_nodes: bool):
        super().__init__([], budget=16)
        self.label = "with whole_nodes" if whole_nodes else "without whole_nodes"
        self.cluster = self.enter_context(FakeCluster())
        self.lock = self.cluster.store.lock
        self.workloads: dict[str, FakeWorkload] = {}
        self.jobs: list[FakeObject] = []
        self.preempted: set[str] = set()
        self.needed_then = 0
        for node in ("n1", "n2", "n3"):
            self.cluster.add_node(node)
            self.cluster.add_pod("ml", f"notebook-{node}", 1, node)
        for model in (Model("chat", "a", 3, 1), Model("code", "a", 20, 2), Model("search", "b", 30, 2), Model("embed", "b", 5, 1, gpus=2),
                      Model("legacy", "b", 2, 1)):
            self.add_model(model)
        self.planner = ClusterPlanner(self.cluster, folder, QUICK | {
            "kubernetes.whole_nodes": whole_nodes, "max_gpu_budget": self.budgets[None], "kubernetes.request_timeout_s": 5})
        self.configure, self.write = self.planner.configure, self.planner.write
        self.callback(self.planner.stop)
        self.scalings_seen = 0
        self.cluster.api.on_write = self.on_write

    def name_of(self, model: Model) -> str:
        return f"{model.namespace}_{model.name}"

    def start(self) -> None:
        self.added_at = -math.inf  # the planner begins with a list of all pods
        self.planner.start()

    def restart(self, how: int) -> None:
        self.planner.restart(how=how)

    def log(self) -> list[str]:
        return self.planner.program.err.lines if self.planner.program else []

    def add_model(self, model: Model, **annotations: object) -> None:
        with self.lock:
            self.workloads[model.name] = self.cluster.add_model(model.namespace, model.name, model.rate, replicas=model.count,
                                                                gpus=model.gpus, max_replicas=model.most, **annotations)
            self.models[model.name], self.added_at = model, self.now

    def delete_model(self, name: str) -> None:
        with self.lock:
            if self.models.pop(name, None):
                self.workloads.pop(name).delete()

    def add_job(self, name: str, gpus: int, **spec: object) -> FakeObject:
        self.jobs.append(self.cluster.add_pod("ml", name, gpus, **spec))
        return self.jobs[-1]

    def set_rate(self, name: str, rate: float) -> None:
        self.models[name].rate = self.workloads[name].serving.rate = rate

    def set_bounds(self, name: str, least: int, most: int) -> None:
        self.models[name].least, self.models[name].most = least, most
        self.workloads[name].annotate(min_replicas=least, max_replicas=most)

    def pause(self, name: str) -> None:
        self.models[name].paused = True
        self.workloads[name].annotate(pause="true")

    def set_pages_failing(self, name: str, failing: bool) -> None:
        pages = self.workloads[name].serving.pages
        pages.update(dict.fromkeys(pages, 503 if failing else ENGINE))

    def batchers(self, name: str) -> list[Batcher]:
        with self.lock:
            servers = [self.cluster.controllers.pod_servers.get((pod.namespace, pod.name)) for pod in self.workloads[name].pods()]
            return [batcher for server in servers if server for batcher in server.batchers.values()]

    def on_write(self, item: dict) -> None:
        self.cluster.controllers.on_write(item)
        for scaling in self.cluster.scalings[self.scalings_seen:]:
            self.changes.append(Change(scaling.name, scaling.before, scaling.after, self.look()))
        self.scalings_seen = len(self.cluster.scalings)

    def pods_of(self, model: Model) -> list[dict]:
        return [pod for pod in self.cluster.objects("Pod", model.namespace) if pod["metadata"].get("labels", {}).get("app") == model.name]

    def count(self, model: Model) -> None:
        pods, dead_nodes = self.pods_of(model), self.cluster.dead_nodes()
        living = [pod for pod in pods if not is_terminating(pod)]
        model.count, model.serving = self.workloads[model.name].replicas, sum(map(is_ready, living))
        cordoned = {node["metadata"]["name"] for node in self.cluster.objects("Node") if node.get("spec", {}).get("unschedulable")}
        model.cordoned = sum(is_ready(pod) and node_of(pod) in cordoned for pod in living)
        model.on_order = max(0, model.count - model.serving - sum(node_of(pod) in dead_nodes for pod in living))
        model.unplaced = sum(not node_of(pod) for pod in living)
        model.stuck = tuple(pod["metadata"]["name"] for pod in pods
                            if is_overdue(pod) or (is_terminating(pod) and node_of(pod) in dead_nodes))
        model.stopping = len(pods) - len(living) - len(model.stuck)

    def fits_without_spare(self, pod: dict) -> bool:
        """Any of a model's replicas can be the spare ones, so each node is tried with as many as possible."""
        def spare_on(node: str) -> list[dict]:
            return [one for model in self.models.values() if not model.fixed
                    for one in [one for one in self.pods_of(model) if node_of(one) == node and is_ready(one)][:model.spare]]
        return any(find_node(self.cluster.store, pod, spare_on(node["metadata"]["name"])) for node in self.cluster.objects("Node"))

    def is_kept_out(self, model: Model) -> bool:
        workload = self.workloads[model.name]
        if workload.key in self.cluster.controllers.refusals:
            neighbors = [other for other in self.models.values() if other.namespace == model.namespace]
            freed = sum(other.spare * other.gpus for other in neighbors if not other.fixed)
            return not refusal_of(self.cluster.store, model.namespace, workload.get()["spec"]["template"], freed) or self.waits(model)
        return self.waits(model)

    def waits(self, model: Model) -> bool:
        return any(self.fits_without_spare(pod) for pod in self.pods_of(model) if not node_of(pod))

    def free_gpus(self, node: str) -> int:
        return 8 - sum(requests_of(pod.get())[GPU] for pod in self.cluster.pods_on(node))

    def step(self) -> tuple[list[Change], Look]:
        self.cluster.end_terminations()
        changes, look = super().step()
        with self.lock:
            pending = {job.name: pod for job in self.jobs if (pod := job.get()) and not node_of(pod)}
            look.pending, look.preempted, look.needed_then = set(pending), set(self.preempted), self.needed_then
            look.kept_out = {name for name, pod in pending.items() if self.fits_without_spare(pod)}
            look.kept_out |= {name for name, model in self.models.items() if self.is_kept_out(model)}
        return changes, look


class Scheduler(Models):
    """Tells the stage what it changes, and has the faults that events give it."""

    def __init__(self, stage: "SchedulerStage", folder: pathlib.Path):
        self.stage = stage
        self.outages: collections.Counter[str] = collections.Counter()  # of the polling, by model
        self.losing: set[str] = set()  # models whose next acknowledgement gets lost
        self.lost: set[tuple[str, int]] = set()
        self.failing: set[str] = set()  # models whose scale-ups fail
        rates = {name: model.rate for name, model in stage.models.items()}
        super().__init__(DYNAPLAN, folder, rates, QUICK | {"max_gpu_budget": stage.budgets[None]}, replicas=2)

    @contextlib.contextmanager
    def away_from(self, *names: str):
        with self.stage.cutting_off(*names):
            self.outages.update(names)
            yield
            self.outages.subtract(names)

    def polls(self, name: str) -> bool:
        return not self.outages[name]

    def carry_out(self, name: str, decision: dict) -> str | None:
        with self.stage.lock:
            before, key = len(self.fleets[name].engines), (name, decision["decision_id"])
            if key in self.lost:
                return None
            if name in self.failing and decision["decode"] > before:
                return "fail"
            answer = super().carry_out(name, decision)
            self.stage.changes.append(Change(name, before, decision["decode"], self.stage.look()))
            if name not in self.losing:
                return answer
            self.losing.remove(name)
            self.lost.add(key)
            return None


class SchedulerStage(Stage):
    label = "with a scheduler"

    def __init__(self, folder: pathlib.Path):
        super().__init__([Model(name, "", rate, 2, most=12) for name, rate in (("chat", 3), ("code", 20), ("search", 30))], budget=24)
        folder.mkdir()
        self.lock, self.planner = threading.RLock(), None
        self.asked: dict[str, int] = {}  # by each model's decision that is open or new
        self.last_ids: dict[str, int] = {}
        self.scheduler = self.enter_context(Scheduler(self, folder))
        self.fleets, self.write = self.scheduler.fleets, self.scheduler.write
        self.configure({})

    def name_of(self, model: Model) -> str:
        return model.name

    def start(self) -> None:
        self.planner = self.scheduler.serve("--watch-config", f"--last-good-config={self.scheduler.folder / 'last-good.yaml'}")

    def restart(self, how: int) -> None:
        code = self.planner.stop(how)
        assert code == (0 if how == signal.SIGTERM else -how), f"exit code {code}:\n{self.planner.err.text[-8000:]}"
        self.start()

    def log(self) -> list[str]:
        return self.planner.err.lines if self.planner else []

    def configure(self, settings: dict) -> None:
        self.scheduler.configure(settings, {name: {"min_endpoint": model.least, "max_endpoint": model.most}
                                            for name, model in self.models.items()})

    def set_rate(self, name: str, rate: float) -> None:
        with self.lock:
            self.models[name].rate = rate
            self.fleets[name].set_rate(rate)

    def set_bounds(self, name: str, least: int, most: int) -> None:
        self.models[name].least, self.models[name].most = least, most
        self.configure({})

    def pause(self, name: str) -> None:
        self.models[name].paused = True
        self.scheduler.run("pause", name)

    def set_pages_failing(self, name: str, failing: bool) -> None:
        for engine in self.fleets[name].all:
            engine.fault = 503 if failing else None

    def batchers(self, name: str) -> list[Batcher]:
        return [engine.batcher for engine in self.fleets[name].engines]

    def count(self, model: Model) -> None:
        model.count = model.serving = len(self.fleets[model.name].engines)
        model.on_order = max(0, self.asked.get(model.name, 0) - model.count)

    def last_decision(self, name: str) -> dict:
        code, answer = self.planner.call("GET", f"/deployments/{name}/v1/decisions")
        return max(answer.get("decisions", []) if code == 200 else [], key=lambda decision: decision["decision_id"], default={})

    def step(self) -> tuple[list[Change], Look]:
        for name in self.models:
            last = self.last_decision(name)
            counts = last and (last["state"] == "published" or last["decision_id"] != self.last_ids.get(name))
            self.asked[name], self.last_ids[name] = last["decode"] if counts else 0, last.get("decision_id")
        return super().step()
