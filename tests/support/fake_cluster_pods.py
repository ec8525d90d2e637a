"""The controllers and the kubelet of a FakeCluster: pods that follow their workload at once, and the engines in them."""

import dataclasses
import functools
import hashlib
import itertools
import json
import threading

from fake_cluster_http import Exchange, Listener, LoopbackServer
from fake_cluster_nodes import UNSCHEDULABLE, find_node, is_ready, is_terminating, node_of, removal_order, termination
from fake_cluster_quotas import refusal_of, write_usage
from fake_cluster_store import Store, merge_patch
from fake_vllm import Batcher

ENGINE = object()  # in Pages: the metrics of a vLLM engine
REVISION = "deployment.kubernetes.io/revision"
SET_LABEL = "leaderworkerset.sigs.k8s.io/"
# By port and path: ENGINE, a fixed text, or an HTTP status. Other paths of these ports give 404, and other ports refuse.
Pages = dict[tuple[int, str], object]


@dataclasses.dataclass
class Serving:
    """What the pods of a workload do. A test may change `rate` and the values of `pages` at any time."""

    pages: Pages
    worker_pages: Pages  # of the other pods in a LeaderWorkerSet's group
    rate: float = 0.0  # requests per second, which the engines of the ready pods share
    ready: bool = True  # of new pods. A pod that is not ready refuses connections,
    works_unready: bool = False  # unless it has been ready, and this is set.
    nodes: list[str] = dataclasses.field(default_factory=list)  # of the next pods. The scheduler places the rest.
    lingers: bool = False  # a removed pod is terminating until the test deletes it, or calls `end_terminations`
    grace_s: int = 600  # of such a pod
    old_template: dict | None = None  # of a Deployment's pods in a rollout that stands still after one surge pod
    engines: int = 0
    indexes: list[int] = dataclasses.field(default_factory=list)  # of a Deployment's pods
    revisions: list[dict] = dataclasses.field(default_factory=list)  # of a Deployment: itself, as each ReplicaSet last saw it


class PodServer:
    """The listeners of one ready pod."""

    def __init__(self, server: LoopbackServer, address: str, serving: Serving, pages: Pages, seed: int):
        self.serving, self.pages, self.lock = serving, pages, threading.Lock()
        self.batchers = {place: Batcher(seed * 100 + rank) for rank, place in enumerate(pages)}
        self.listeners: list[Listener] = [server.listen(address, port, functools.partial(self.answer, port))
                                          for port in {port for port, _ in pages}]

    def answer(self, port: int, exchange: Exchange) -> None:
        page = self.pages.get((port, exchange.path), 404)
        if page is ENGINE:
            with self.lock:
                batcher = self.batchers[port, exchange.path]
                batcher.advance(self.serving.rate / max(self.serving.engines, 1))
                page = batcher.page()
        exchange.reply(*((page, "") if isinstance(page, int) else (200, page)), "text/plain; version=0.0.4")


def hash_of(value: object) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:10]


def pod_from(template: dict, name: str, owner: tuple[str, str], labels: dict, annotations: dict | None = None) -> dict:
    references = [{"apiVersion": "apps/v1", "kind": owner[0], "name": owner[1], "uid": hash_of(owner), "controller": True}]
    return merge_patch(template, {"kind": "Pod", "metadata": {
        "name": name, "labels": labels, "annotations": annotations or {}, "ownerReferences": references}})


def replica_of(workload: dict, index: int) -> list[dict]:
    """The pods of one replica, with its leader first."""
    name, spec = workload["metadata"]["name"], workload["spec"]
    revision = hash_of(spec.get("template") or spec["leaderWorkerTemplate"])
    if workload["kind"] == "Deployment":
        return [pod_from(spec["template"], f"{name}-{revision}-{index}", ("ReplicaSet", f"{name}-{revision}"),
                         {"pod-template-hash": revision})]
    leader = f"{name}-{index}"
    if workload["kind"] == "StatefulSet":
        return [pod_from(spec["template"], leader, ("StatefulSet", name),
                         {"statefulset.kubernetes.io/pod-name": leader, "controller-revision-hash": f"{name}-{revision}"})]
    group, pods = spec["leaderWorkerTemplate"], []
    for worker in range(size := group.get("size", 1)):
        pod = f"{leader}-{worker}" if worker else leader
        labels = {SET_LABEL + "name": name, SET_LABEL + "group-index": str(index), SET_LABEL + "worker-index": str(worker),
                  SET_LABEL + "template-revision-hash": revision, "statefulset.kubernetes.io/pod-name": pod}
        template = group["workerTemplate"] if worker else group.get("leaderTemplate", group["workerTemplate"])
        pods.append(pod_from(template, pod, ("StatefulSet", leader if worker else name), labels, {SET_LABEL + "size": str(size)}))
    return pods


def pod_status(address: str, ready: bool) -> dict:
    return {"phase": "Running", "podIP": address, "conditions": [{"type": "PodScheduled", "status": "True"},
                                                                 {"type": "Ready", "status": str(ready)}]}


class Controllers:
    """Keys are a kind, a namespace and a name. The caller holds the store's lock."""

    def __init__(self, store: Store, server: LoopbackServer):
        self.store, self.server = store, server
        self.serving: dict[tuple[str, str, str], Serving] = {}
        self.made: dict[tuple[str, str, str], dict[str, dict]] = {}  # each workload's pods, as they were made
        self.pod_servers: dict[tuple[str, str], PodServer] = {}
        self.numbers = itertools.count()
        self.has_nodes = False  # otherwise, all pods run on one node that the API does not list
        self.pending: list[tuple[str, str]] = []
        self.refusals: dict[tuple[str, str, str], str] = {}  # why a quota does not let a workload create its pods

    def on_write(self, item: dict) -> None:
        self.follow_owners(item)
        for key in list(self.refusals):
            self.follow(key)
        write_usage(self.store)
        for namespace, name in list(self.pending):
            if (pod := self.store.find("Pod", namespace, name)) and not (node := find_node(self.store, pod)):
                continue
            self.pending.remove((namespace, name))
            if pod:
                self.follow_owners(self.store.write(self.placed(pod, node)))

    def placed(self, pod: dict, node: str | None = None, ready: bool = True) -> dict:
        """The pod on this node or the scheduler's choice, or else pending. Each has its own loopback address, so ports never clash."""
        if not (node := node or (find_node(self.store, pod) if self.has_nodes else "node")):
            self.pending.append((pod["metadata"]["namespace"], pod["metadata"]["name"]))
            return pod | {"status": UNSCHEDULABLE}
        number = next(self.numbers)
        address = f"127.{1 + number // 62_500}.{number // 250 % 250}.{1 + number % 250}"
        return merge_patch(pod, {"spec": {"nodeName": node}, "status": pod_status(address, ready)})

    def follow_owners(self, item: dict) -> None:
        namespace, name = item["metadata"].get("namespace", ""), item["metadata"]["name"]
        if item["kind"] == "Pod":
            for key in [key for key, pods in self.made.items() if key[1] == namespace and name in pods]:
                self.follow(key)
        elif (item["kind"], namespace, name) in self.serving:
            self.follow((item["kind"], namespace, name))

    def follow(self, key: tuple[str, str, str]) -> None:
        namespace, serving, workload = key[1], self.serving[key], self.store.find(*key)
        replicas = self.replicas_of(workload, serving) if workload else []
        wanted = {pod["metadata"]["name"]: pod for replica in replicas for pod in replica}
        for name, pod in self.made.get(key, {}).items():
            present = self.store.find("Pod", namespace, name)
            if wanted.get(name) != pod or not present:
                self.stop_pod(namespace, name)
                if present and is_terminating(present):
                    continue
                if present and serving.lingers and node_of(present):
                    self.store.write(merge_patch(present, termination(serving.grace_s)))
                elif present:
                    self.store.remove("Pod", namespace, name)
        self.refusals.pop(key, None)
        ready = sum([all([self.run_pod(key, pod, serving, serving.worker_pages if place else serving.pages)
                          for place, pod in enumerate(replica)]) for replica in replicas])
        self.made[key] = {name: pod for name, pod in wanted.items() if self.store.find("Pod", namespace, name)}
        created = sum(replica[0]["metadata"]["name"] in self.made[key] for replica in replicas)
        serving.engines = sum(list(self.pod_servers[namespace, name].pages.values()).count(ENGINE)
                              for name in wanted if (namespace, name) in self.pod_servers)
        if workload:
            self.write_status(self.note_revision(workload, serving) if key[0] == "Deployment" else workload, created, ready,
                              1 if serving.old_template else created, self.refusals.get(key))

    def replicas_of(self, workload: dict, serving: Serving) -> list[list[dict]]:
        count = workload["spec"]["replicas"]
        if workload["kind"] != "Deployment":
            return [replica_of(workload, index) for index in range(count)]
        running = workload | {"spec": workload["spec"] | {"template": serving.old_template or workload["spec"]["template"]}}

        def pod_at(index: int) -> dict | None:
            return self.store.find("Pod", workload["metadata"]["namespace"], replica_of(running, index)[0]["metadata"]["name"])

        pods = {index: pod for index in serving.indexes if (pod := pod_at(index)) and not is_terminating(pod)}
        kept = removal_order(pods)[max(0, len(pods) - count):]
        unused = (index for index in itertools.count() if index not in kept and not ((pod := pod_at(index)) and is_terminating(pod)))
        serving.indexes = sorted([*kept, *itertools.islice(unused, count - len(kept))])
        return [replica_of(running, index) for index in serving.indexes] + ([replica_of(workload, 0)] if serving.old_template else [])

    def run_pod(self, key: tuple[str, str, str], wanted: dict, serving: Serving, pages: Pages) -> bool:
        """Whether the pod is ready."""
        namespace, name, number = key[1], wanted["metadata"]["name"], next(self.numbers)
        if not self.store.find("Pod", namespace, name) and (refusal := refusal_of(self.store, namespace, wanted)):
            self.refusals.setdefault(key, refusal)
            return False
        pod = self.store.find("Pod", namespace, name) or self.placed(
            merge_patch(wanted, {"metadata": {"namespace": namespace}}), serving.nodes.pop(0) if serving.nodes else None, serving.ready)
        if not is_ready(pod):
            if not serving.works_unready:
                self.stop_pod(namespace, name)
        elif (namespace, name) not in self.pod_servers:
            self.pod_servers[namespace, name] = PodServer(self.server, pod["status"]["podIP"], serving, pages, number)
        self.store.write(pod)
        return is_ready(pod)

    def stop_pod(self, namespace: str, name: str) -> None:
        if pod_server := self.pod_servers.pop((namespace, name), None):
            for listener in pod_server.listeners:
                self.server.unlisten(listener)

    def note_revision(self, deployment: dict, serving: Serving) -> dict:
        """The newest ReplicaSet gets the Deployment's annotations, which is why a rollback restores them."""
        revisions = serving.revisions
        if revisions and revisions[-1]["spec"]["template"] == deployment["spec"]["template"]:
            revisions.pop()
        revisions.append(deployment)
        numbered = merge_patch(deployment, {"metadata": {"annotations": {REVISION: str(len(revisions))}}})
        return self.store.write(numbered, "kube-controller-manager")

    def write_status(self, workload: dict, replicas: int, ready: int, updated: int, refusal: str | None) -> None:
        counts = {"replicas": replicas, "updatedReplicas": updated, "readyReplicas": ready, "availableReplicas": ready}
        status = {name: count for name, count in counts.items() if count}
        if refusal and workload["kind"] == "Deployment":
            status["conditions"] = [{"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "message": refusal}]
        self.store.write(workload | {"status": status | {"observedGeneration": workload["metadata"]["generation"]}})
