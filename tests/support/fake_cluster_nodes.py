"""The GPU nodes of a FakeCluster: where the scheduler puts a pod, and which pods a ReplicaSet removes."""

import collections
import time

from fake_cluster_store import Store, timestamp_of

GPU = "nvidia.com/gpu"
GPU_TYPE = "nvidia.com/gpu.product"
COST = "controller.kubernetes.io/pod-deletion-cost"
UNSCHEDULABLE = {"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable",
                                                     "message": "No node has enough free GPUs."}]}


def is_ready(pod: dict) -> bool:
    return {"type": "Ready", "status": "True"} in pod["status"].get("conditions", [])


def is_terminating(pod: dict) -> bool:
    return "deletionTimestamp" in pod["metadata"]


def is_overdue(pod: dict) -> bool:
    """Whether the pod is still terminating after its grace period."""
    return is_terminating(pod) and pod["metadata"]["deletionTimestamp"] < timestamp_of(time.time())


def termination(grace_s: int, ago_s: int = 0) -> dict:
    """The patch for a pod that was deleted so long ago. As in Kubernetes, the timestamp is the end of the grace period."""
    return {"metadata": {"deletionTimestamp": timestamp_of(time.time() - ago_s + grace_s), "deletionGracePeriodSeconds": grace_s}}


def is_dead(node: dict) -> bool:
    return any(one["type"] == "Ready" and one["status"] != "True" for one in node["status"].get("conditions", []))


def node_of(pod: dict) -> str | None:
    return pod["spec"].get("nodeName")


def cost_of(pod: dict) -> int:
    return int(pod["metadata"].get("annotations", {}).get(COST, 0))


def requests_of(pod: dict) -> collections.Counter:
    limits = [container.get("resources", {}).get("limits", {}) for container in pod["spec"]["containers"]]
    return sum((collections.Counter({name: int(count) for name, count in one.items() if "/" in name}) for one in limits),
               collections.Counter())


def find_node(store: Store, pod: dict, without: list[dict] | tuple = ()) -> str | None:
    """As in Kubernetes, the emptiest node that fits, if the pods `without` were gone.

    Only devices, the node selector, cordons and dead nodes count."""
    held, wanted, fitting = collections.defaultdict(collections.Counter), requests_of(pod), []
    for other in store.objects["Pod"].values():
        if other["status"]["phase"] not in ("Succeeded", "Failed") and other not in without:
            held[node_of(other)] += requests_of(other)
    for (_, name), node in store.objects["Node"].items():
        selected = pod["spec"].get("nodeSelector", {}).items() <= node["metadata"]["labels"].items()
        fits = all(held[name][device] + count <= int(node["status"]["allocatable"].get(device, 0)) for device, count in wanted.items())
        if selected and fits and not node["spec"].get("unschedulable") and not is_dead(node):
            fitting.append((held[name].total(), name))
    return min(fitting)[1] if fitting else None


def victims_of(store: Store, pod: dict) -> list[dict]:
    """The pods that the scheduler preempts for this one: the fewest of a lower priority on one node, and of those the newest."""
    lower = [other for other in reversed(store.objects["Pod"].values())
             if other["spec"].get("priority", 0) < pod["spec"].get("priority", 0) and requests_of(other) and not is_terminating(other)]
    by_node = [[other for other in lower if node_of(other) == name] for _, name in store.objects["Node"]]
    choices = [pods[:count] for pods in by_node for count in range(len(pods) + 1) if find_node(store, pod, pods[:count])]
    return min(choices, key=len, default=[])


def removal_order(pods: dict[int, dict]) -> list[int]:
    """As in a ReplicaSet: without a node, not ready, the lowest cost, on the node with most of these pods, and the newest."""
    crowds = collections.Counter(map(node_of, pods.values()))
    return sorted(pods, key=lambda index: (bool(node_of(pod := pods[index])), is_ready(pod), cost_of(pod), -crowds[node_of(pod)], -index))
