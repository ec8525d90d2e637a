"""A stand-in for a Kubernetes cluster on loopback: its API server, its workload controllers, and engines in the pods.

    with FakeCluster(crds=["LeaderWorkerSet"]) as cluster:
        cluster.write_kubeconfig(path)
        chat = cluster.add_model("team-a", "chat", replicas=2, rate=30, max_endpoint=4)   # labelled, with targets
        chat.annotate(itl="40ms")
        chat.label(None)
        with cluster.fail(500, namespace="team-a", resource="leases"):
            ...
        chat.replicas, chat.events()

Pods start, stop and are replaced at once, in the request that causes it. Any namespace exists, and everything is allowed.
For a workload of another shape, pass a manifest and its pages to `add_workload`:

    first = cluster.reserve_ports(2)
    cluster.add_workload(manifest, pages={(first, "/metrics"): "another program's page", (first + 1, "/v1/metrics"): ENGINE})

After the first `add_node`, a pod needs free GPUs, and is pending until there are some:

    cluster.add_node("node-a", gpus=8)
    cluster.add_model("team-a", "code", replicas=3, nodes=["node-a", "node-a"])   # the scheduler places the third
    cluster.add_pod("ml", "training", gpus=4)
    cluster.add_quota("team-a", gpus=4)   # further pods are not created, and their Deployment has the condition ReplicaFailure
    cluster.kill_node("node-a")
"""

import contextlib
import copy
import functools
import json
import pathlib
import socket
import time
from collections.abc import Iterable

from fake_cluster_api import Api, Fault
from fake_cluster_http import LoopbackServer
from fake_cluster_nodes import GPU, GPU_TYPE, is_dead, is_overdue, node_of, termination, victims_of
from fake_cluster_pods import ENGINE, REVISION, Controllers, Pages, Serving, pod_status
from fake_cluster_quotas import QUOTA
from fake_cluster_store import KINDS, Selection, Store, Watch, merge_patch, timestamp_of

LABEL = "dynaplan/managed"
Names = str | tuple[str, ...] | None


def annotations_of(settings: dict[str, object]) -> dict[str, str | None]:
    return {f"dynaplan/{name}": None if value is None else str(value) for name, value in settings.items()}


class FakeObject:
    """An object by its name, with what `kubectl` can do to it."""

    def __init__(self, cluster: "FakeCluster", kind: str, namespace: str, name: str):
        self.cluster, self.kind, self.namespace, self.name = cluster, kind, namespace, name
        self.key = kind, namespace, name

    def get(self) -> dict | None:
        return copy.deepcopy(self.cluster.store.find(*self.key))

    def patch(self, patch: dict, manager: str = "kubectl-patch") -> None:
        """A merge patch. Unless it sets `managedFields`, the fields that it changes pass to `manager`."""
        with self.cluster.store.lock:
            self.cluster.put(merge_patch(self.cluster.store.get(*self.key), patch), manager)

    def delete(self) -> None:
        with self.cluster.store.lock:
            self.cluster.controllers.on_write(self.cluster.store.remove(*self.key))

    def terminate(self, grace_s: int, ago_s: int = 0) -> None:
        """Deletes a pod gracefully. A Deployment replaces it at once, and it stays until `delete` or `end_terminations`."""
        self.patch(termination(grace_s, ago_s))

    def events(self, *reasons: str) -> list[dict]:
        """The Events on objects of this name, oldest first. With `reasons`, only those."""
        return [event for event in self.cluster.objects("Event", self.namespace)
                if (event["involvedObject"]["kind"], event["involvedObject"]["name"]) == (self.kind, self.name)
                and (not reasons or event["reason"] in reasons)]


class FakeWorkload(FakeObject):
    @property
    def serving(self) -> Serving:
        return self.cluster.controllers.serving[self.key]

    @property
    def replicas(self) -> int:
        return self.cluster.store.get(*self.key)["spec"]["replicas"]

    def pods(self) -> list[FakeObject]:
        return [FakeObject(self.cluster, "Pod", self.namespace, name) for name in self.cluster.controllers.made[self.key]]

    def nodes(self) -> list[str]:
        """The node of each pod, sorted. That of a pending pod is empty."""
        with self.cluster.store.lock:
            return sorted(node_of(pod.get()) or "" for pod in self.pods())

    def scale(self, replicas: int) -> None:
        self.patch({"spec": {"replicas": replicas}}, "kubectl")

    def label(self, value: str | None) -> None:
        """Sets dynaplan/managed, or removes it."""
        self.patch({"metadata": {"labels": {LABEL: value}}}, "kubectl-label")

    def annotate(self, **settings: object) -> None:
        """Sets dynaplan/NAME for each setting. None removes it."""
        self.patch({"metadata": {"annotations": annotations_of(settings)}}, "kubectl-annotate")

    def roll_out(self, version: str) -> None:
        """Changes the pod template of a Deployment or a StatefulSet."""
        self.patch({"spec": {"template": {"metadata": {"annotations": {"example.com/version": version}}}}}, "kubectl-set")

    @contextlib.contextmanager
    def rolling_out(self, version: str):
        """In this block, a Deployment has its old pods, and one of the new template."""
        with self.cluster.store.lock:
            self.serving.old_template = self.get()["spec"]["template"]
            self.roll_out(version)
        yield
        with self.cluster.store.lock:
            self.serving.old_template = None
            self.cluster.controllers.on_write(self.get())

    def roll_back(self) -> None:
        """As `kubectl rollout undo` does, restores a Deployment's previous template and the annotations that it had then."""
        with self.cluster.store.lock:
            item, previous = self.get(), self.serving.revisions[-2]
            item["spec"]["template"] = previous["spec"]["template"]
            revision = {REVISION: item["metadata"]["annotations"][REVISION]}
            item["metadata"]["annotations"] = previous["metadata"].get("annotations", {}) | revision
            self.cluster.put(item, "kubectl-rollout")

    def set_ready(self, ready: bool) -> None:
        """For the present pods that have a living node, and for later ones."""
        with self.cluster.store.lock:
            self.serving.ready = ready
            for pod in self.pods():
                if (node := node_of(pod.get())) and node not in self.cluster.dead_nodes():
                    pod.patch({"status": pod_status(pod.get()["status"]["podIP"], ready)})

    def add_autoscaler(self, kind: str = "HorizontalPodAutoscaler") -> FakeObject:
        """An HPA or a ScaledObject, which does nothing."""
        target = {"apiVersion": KINDS[self.kind].api_version, "kind": self.kind, "name": self.name}
        return self.cluster.put({"kind": kind, "metadata": {"namespace": self.namespace, "name": self.name},
                                 "spec": {"scaleTargetRef": target}})


class FakeCluster(contextlib.ExitStack):
    """`crds` names the custom kinds that are installed: LeaderWorkerSet and ScaledObject.

    `requests` lists what the API has been asked, and `scalings` the writes to scale subresources."""

    def __init__(self, crds: tuple[str, ...] | list[str] = ()):
        super().__init__()
        self.store, self.server = Store(), LoopbackServer()
        self.controllers = Controllers(self.store, self.server)
        self.api = Api(self.store, self.controllers.on_write)
        self.requests, self.scalings = self.api.requests, self.api.scalings
        self.callback(self.drop_watches)
        self.callback(self.end_faults)
        self.callback(self.server.close)
        self.engine_port = self.reserve_ports(1)
        self.install(*crds)

    def install(self, *kinds: str) -> None:
        self.api.installed |= set(kinds)

    def url(self, user: str = "planner") -> str:
        """A new address of the API. Requests to it count as those of `user`."""
        return f"http://127.0.0.1:{self.server.listen('127.0.0.1', 0, functools.partial(self.api.answer, user)).port}"

    def write_kubeconfig(self, path: pathlib.Path, namespace: str = "home", user: str = "planner") -> str:
        path.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "fake", "users": [{"name": user, "user": {}}],
            "clusters": [{"name": "fake", "cluster": {"server": self.url(user)}}],
            "contexts": [{"name": "fake", "context": {"cluster": "fake", "user": user, "namespace": namespace}}]}))
        return str(path)

    def reserve_ports(self, count: int) -> int:
        """The first of `count` consecutive ports for this cluster's pods. Nobody else gets them."""
        while True:
            with contextlib.ExitStack() as holders, contextlib.suppress(OSError, OverflowError):
                first = 0
                for offset in range(count):
                    holder = holders.enter_context(socket.socket())
                    holder.bind(("127.0.0.1", first + offset))
                    first = first or holder.getsockname()[1]
                self.enter_context(holders.pop_all())
                return first

    def put(self, item: dict, manager: str = "kubectl-create") -> FakeObject:
        """Creates or replaces an object."""
        with self.store.lock:
            self.controllers.on_write(self.store.write(item, manager))
        return self.handle(item)

    def objects(self, kind: str, namespace: str | None = None) -> list[dict]:
        """In the order of their creation. Do not change them."""
        return self.store.select(Selection(kind, namespace))

    def add_node(self, name: str, gpus: int = 8, gpu_type: str = "NVIDIA-H100-80GB-HBM3", devices: dict | None = None) -> FakeObject:
        """`devices` is what pods can request, if not the whole GPUs."""
        capacity = {"cpu": "96"} | {device: str(count) for device, count in ({GPU: gpus} if devices is None else devices).items()}
        self.controllers.has_nodes = True
        return self.put({"kind": "Node", "metadata": {"name": name, "labels": {GPU_TYPE: gpu_type, GPU + ".count": str(gpus)}}, "spec": {},
                         "status": {"capacity": capacity, "allocatable": capacity}})

    def cordon(self, node: str) -> None:
        taint = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule", "timeAdded": timestamp_of(time.time())}
        with self.store.lock:
            taints = self.store.get("Node", "", node)["spec"].get("taints", [])
            FakeObject(self, "Node", "", node).patch({"spec": {"unschedulable": True, "taints": [*taints, taint]}})

    def kill_node(self, node: str, ago_s: int = 0) -> None:
        """Its kubelet stops reporting, so its pods are not ready, and none of them ends. Nothing evicts them."""
        since = timestamp_of(time.time() - ago_s)
        taints = [{"key": "node.kubernetes.io/unreachable", "effect": effect, "timeAdded": since} for effect in ("NoSchedule", "NoExecute")]
        condition = {"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown", "lastTransitionTime": since}
        with self.store.lock:
            FakeObject(self, "Node", "", node).patch({"spec": {"taints": taints}, "status": {"conditions": [condition]}})
            for pod in self.pods_on(node):
                status = pod_status(pod.get()["status"]["podIP"], False)
                status["conditions"].append({"type": "ContainersReady", "status": "True"})  # the kubelet's last word
                pod.patch({"status": status})

    def dead_nodes(self) -> set[str]:
        return {node["metadata"]["name"] for node in self.objects("Node") if is_dead(node)}

    def handle(self, item: dict) -> FakeObject:
        return FakeObject(self, item["kind"], item["metadata"].get("namespace", ""), item["metadata"]["name"])

    def pods_on(self, node: str) -> list[FakeObject]:
        return [self.handle(pod) for pod in self.objects("Pod") if node_of(pod) == node]

    def end_terminations(self) -> None:
        """Removes the pods whose grace period is over, unless they have a finalizer or a dead node."""
        with self.store.lock:
            for pod in self.objects("Pod"):
                if is_overdue(pod) and not pod["metadata"].get("finalizers") and node_of(pod) not in self.dead_nodes():
                    self.handle(pod).delete()

    def preempt_for(self, pod: FakeObject) -> list[FakeObject]:
        """If the pod is pending, it takes the place of pods with a lower `priority`. Returns those."""
        with self.store.lock:
            victims = [] if node_of(pod.get()) else victims_of(self.store, pod.get())
            removed = [self.store.remove(*self.handle(victim).key) for victim in victims]
            self.controllers.on_write(pod.get())
            for victim in removed:
                self.controllers.on_write(victim)
            return [self.handle(victim) for victim in victims]

    def add_priority_class(self, name: str, value: int, **fields: object) -> FakeObject:
        return self.put({"kind": "PriorityClass", "metadata": {"name": name}, "value": value, **fields})

    def add_quota(self, namespace: str, gpus: int) -> FakeObject:
        """It limits the pods of workloads. Those of `add_pod` count, but are never refused."""
        return self.put({"kind": "ResourceQuota", "metadata": {"namespace": namespace, "name": "gpus"},
                         "spec": {"hard": {QUOTA: str(gpus)}}})

    def add_pod(self, namespace: str, name: str, gpus: int = 1, node: str | None = None, **spec: object) -> FakeObject:
        """A pod of no workload."""
        container = {"name": "main", "image": "job", "resources": {"limits": {GPU: str(gpus)} if gpus else {}}}
        pod = {"kind": "Pod", "metadata": {"namespace": namespace, "name": name}, "spec": {"containers": [container]} | spec}
        with self.store.lock:
            return self.put(self.controllers.placed(pod, node))

    def add_workload(self, manifest: dict, pages: Pages | None = None, worker_pages: Pages | None = None, rate: float = 0.0,
                     ready: bool = True, nodes: Iterable[str] = ()) -> FakeWorkload:
        """By default, a replica has one engine, at `engine_port`. Serving describes the arguments."""
        workload = FakeWorkload(self, manifest["kind"], manifest["metadata"]["namespace"], manifest["metadata"]["name"])
        pages = {(self.engine_port, "/metrics"): ENGINE} if pages is None else pages
        with self.store.lock:
            self.controllers.serving[workload.key] = Serving(pages, worker_pages or {}, rate, ready, nodes=list(nodes))
            self.put(manifest)
        return workload

    def manifest(self, namespace: str, name: str, kind: str = "Deployment", replicas: int = 1, gpus: int = 1,
                 label: str | None = "true", **settings: object) -> dict:
        """A workload with latency targets. Each setting is an annotation dynaplan/NAME, and None leaves it out."""
        container = {"name": "engine", "image": "engine", "ports": [{"name": "metrics", "containerPort": self.engine_port}],
                     "resources": {"limits": {"nvidia.com/gpu": str(gpus)}}}
        template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
        spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
        if kind == "LeaderWorkerSet":
            spec = {"leaderWorkerTemplate": {"size": 1, "workerTemplate": template}}
        metadata = {"namespace": namespace, "name": name, "labels": {LABEL: label},
                    "annotations": annotations_of({"ttft": "500ms", "itl": "50ms"} | settings)}
        return merge_patch({}, {"kind": kind, "metadata": metadata, "spec": spec | {"replicas": replicas}})

    def add_model(self, namespace: str, name: str, rate: float = 0.0, pages: Pages | None = None, ready: bool = True,
                  nodes: Iterable[str] = (), **shape: object) -> FakeWorkload:
        """`shape` has further arguments of `manifest`."""
        return self.add_workload(self.manifest(namespace, name, **shape), pages, rate=rate, ready=ready, nodes=nodes)

    def fail(self, status: int | None = None, *, delay_s: float = 0.0, hang: bool = False, namespace: Names = None,
             resource: Names = None, verb: Names = None, name: Names = None, user: Names = None) -> Fault:
        """New requests that match wait for `delay_s`, or `hang` until the fault ends. Then they get `status`, or else succeed.

        Open watches go on, as they do when a Role is deleted. See Request for the names of resources."""
        fault = Fault(status, delay_s, hang, namespace=namespace, resource=resource, verb=verb, name=name, user=user)
        self.api.faults = [known for known in self.api.faults if not known.ended.is_set()] + [fault]
        return fault

    def end_faults(self) -> None:
        for fault in self.api.faults:
            fault.end()

    def drop_watches(self, namespace: str | None = None, resource: str | None = None) -> None:
        """Breaks the connections of the open watches."""
        for watch in self.store.take_watches(namespace, resource):
            watch.events.put(Watch.DROP)

    @contextlib.contextmanager
    def lagging(self, namespace: str | None = None, resource: str | None = None):
        """Like `unwatched`, but the cluster and its clients go on during the block."""
        watches = self.store.take_watches(namespace, resource)
        yield
        with self.store.lock:
            self.store.compact()
            for watch in watches:
                watch.expire("too old resource version")

    @contextlib.contextmanager
    def unwatched(self, namespace: str | None = None, resource: str | None = None):
        """The open watches miss the changes in this block, and then end with 410, so clients must list again."""
        with self.store.lock:
            watches = self.store.take_watches(namespace, resource)
            yield
            self.store.compact()
            for watch in watches:
                watch.expire("too old resource version")
