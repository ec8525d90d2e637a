"""The guide on paying for fewer nodes, with the real scheduler and ReplicaSet controller."""

import json
import math
import re
import time

from graph_case import GraphCase
from harness.case import UP_AND_DOWN
from harness.dynamo_operator import POOL_LABEL, label
from harness.gpu_nodes import (FEWEST_NODES, HOSTNAME, MODELS, NODE_GPUS, SETTLING_TICKS, VALLEY, PeakCase,
                               create_node, is_unschedulable, node_of)
from harness.graphs import pool
from harness.models import requested_gpus
from harness.support import until
from harness.workloads import pod_template

GPU_PRICE = 2.5  # in the guide
PARTS = ("models", "spare", "other", "idle")
# The planner looks at the nodes once a second, so it sees each of about 6 nodes come and go up to a second late.
LEAST_NODE_SECONDS = 350  # at the end of the peak


def placed_gpus(pods: list[dict]) -> int:
    return sum(requested_gpus(pod) for pod in pods if node_of(pod))


class WhichPodsGo(PeakCase):
    def test_a_scale_down_empties_nodes(self):
        self.add_models()
        self.install()
        self.start_planner()
        self.rise()
        self.assertEqual(self.pod_writes(), [])
        self.assertLessEqual(self.fall(), FEWEST_NODES + 1)
        self.assertEqual(self.desired(), VALLEY)
        self.assert_the_log_names_the_pods_that_went()

        writes = self.pod_writes()
        self.wait_ticks(SETTLING_TICKS)
        self.assertEqual(self.pod_writes(), writes)
        status = self.status()
        self.assertEqual(set(re.findall(r"(?m)^(\S+) .* Stays while ", status)), self.layout().keys())
        self.assertNotIn("fewer nodes", status)
        self.assertEqual(self.denials(), [])
        self.assertEqual(self.server.stop(), 0)
        self.assert_the_journals_replay()

    def test_without_deletion_costs_kubernetes_chooses(self):
        self.add_models()
        self.install(kubernetes={"pod_deletion_cost": False})
        self.start_planner()
        self.rise()
        self.fall()
        self.assertIn("chat, code and large: Scale-downs free fewer nodes, because kubernetes.pod_deletion_cost is false.", self.status())
        self.assertEqual((self.pod_writes(), self.denials()), ([], []))
        self.assertNotIn("; remove", self.server.err.text)

    def test_without_the_right_to_patch_pods_scaling_goes_on(self):
        self.add_model("chat", 3)
        self.install()
        role = f"dynaplan.{self.namespace}.discovery"
        self.api.patch("roles", role, {"rules": [rule | {"verbs": ["list", "watch"]} if rule["resources"] == ["pods"] else rule
                                                 for rule in self.api.get("roles", role)["rules"]]})
        self.start_planner()
        until(lambda: "chat: Scale-downs free fewer nodes, because the Role does not allow patch on pods." in self.status(),
              "the status says what is lost")
        self.annotate("chat", min_replicas=1)
        self.wait_serving("chat", 1)
        self.assertEqual((self.pod_writes(), self.denials()), ([], []))
        self.assertNotIn("; remove", self.server.err.text)
        self.assertEqual(self.server.err.text.count("allow the verb 'patch' on the resource 'pods'"), 1)


class WholeNodes(PeakCase):
    """One planner runs through all steps, because the check of its ledger needs a long time."""

    concurrent = False  # The planner counts all nodes of the cluster.

    def test_spare_replicas_and_the_paid_hours(self):
        self.autoscaler.most = 2
        self.add_model("code", 1)
        self.annotate("code", max_replicas=1)
        self.add_model("chat", 2 * NODE_GPUS - 2)
        self.install()
        self.pay_for_nodes()
        self.start_planner()
        measured_at = time.time()

        self.show_the_capacity()
        self.check_that_spare_replicas_stay()
        self.check_that_they_yield_to_a_model()
        self.check_that_they_yield_to_a_pending_pod()
        self.check_that_they_keep_no_node()
        self.autoscaler.most = math.inf
        self.check_a_peak(measured_at)

        self.assert_the_log_names_the_pods_that_went()
        self.assertEqual(self.denials(), [])
        self.check_the_usage(measured_at)
        self.assert_the_journals_replay()

    def check_that_spare_replicas_stay(self) -> None:
        """Two nodes are full, and 9 replicas of chat need both."""
        self.annotate("chat", min_replicas=9)
        self.wait_needed(chat=9, code=1)
        self.assertEqual((self.counts.changes, self.pod_writes()), ([], []))
        status = self.status()
        self.assertIn("2 nodes with 16 GPUs, for 40 an hour: 11 for models, 5 spare, 0 for other workloads, 0 idle.", status)
        self.assertEqual(sum(map(int, re.findall(r"chat (\d+) \(spare\)", status))), 5)

    def check_that_they_yield_to_a_model(self) -> None:
        begin = time.time()
        self.annotate("code", min_replicas=2, max_replicas=2)
        self.wait_needed(chat=9, code=2)
        self.assertEqual(self.desired(), {"chat": 12, "code": 2})
        self.assertFalse(any(map(is_unschedulable, self.own_pods.since(begin))), "a pending pod would have brought a node")

    def check_that_they_yield_to_a_pending_pod(self) -> None:
        self.shared_node = next(node for node, pods in self.layout().items() if pods["code"])
        pod = pod_template("training", gpus=2)
        pod["spec"] = {"nodeSelector": {HOSTNAME: self.shared_node}, "containers": pod["spec"]["containers"]}
        self.neighbor.create(pod | {"kind": "Pod", "metadata": {"name": "training"}})
        until(lambda: placed_gpus(self.other_pods.objects.values()), "the other team's pod has a node")
        self.wait_needed(chat=9, code=2)
        self.assertEqual(self.desired(), {"chat": 10, "code": 2})
        self.assertRegex(self.status(), rf"{self.shared_node} +8/8 .*-ml 2 \(other\).* Stays for other pods, in {self.neighbor.namespace}")

    def check_that_they_keep_no_node(self) -> None:
        staying = self.layout()[self.shared_node]
        for name in ("chat", "code"):
            self.annotate(name, min_replicas=1)
        self.wait_needed(chat=1, code=1)
        self.assertEqual(self.layout(), {self.shared_node: staying})
        self.wait_empty_nodes_gone()
        self.neighbor.delete("pods", "training?gracePeriodSeconds=0")

    def check_a_peak(self, begin: float) -> None:
        for name in ("chat", "code"):
            self.annotate(name, min_replicas=MODELS[name].valley, max_replicas=MODELS[name].peak)
        self.add_model("large", MODELS["large"].valley)
        self.wait_measured()
        self.rise()
        writes = self.pod_writes()
        until(lambda: 3600 * self.gpu_nodes.hours(len, begin, time.time()) >= LEAST_NODE_SECONDS, "the ledger has enough to compare")
        self.assertEqual(self.pod_writes(), writes)
        self.assertLessEqual(self.fall(), FEWEST_NODES + 1)
        self.assert_no_node_has_only_spare_replicas(VALLEY)

    def check_the_usage(self, measured_at: float) -> None:
        shown = self.run_tool(self.dynaplan, "usage", "--url", self.server.url).stdout
        self.assertRegex(shown, r"PAID FOR .*\nmodels .*\nspare replicas .*\nother workloads .*\nidle .*\ntotal .* 100% ")
        end = time.time()
        self.assertEqual(self.server.stop(), 0)
        usage = json.loads(self.run_tool(self.dynaplan, "usage", "--journal", self.journal(), "--json").stdout)
        paid = usage["nodes"]["paid"]
        begin = end - 3600 * paid["hours"]
        self.assertLess(begin, measured_at + 1, "the ledger has a gap")
        node_hours = self.gpu_nodes.hours(len, begin, end)
        total, hours = NODE_GPUS * node_hours, {part: paid[part]["gpu_hours"] for part in (*PARTS, "total")}
        pairs = {"node-hours": (paid["node_hours"], node_hours, node_hours),
                 "node-hours of the models": (usage["nodes"]["model_node_hours"], self.own_pods.hours(
                     lambda pods: len(set(map(node_of, pods)) - {""}), begin, end), node_hours),
                 "paid GPU-hours": (hours["total"], total, total),
                 "models and spare replicas": (hours["models"] + hours["spare"], self.own_pods.hours(placed_gpus, begin, end), total),
                 "other workloads": (hours["other"], self.other_pods.hours(placed_gpus, begin, end), total)}
        errors = {name: (counted - recorded) / whole for name, (counted, recorded, whole) in pairs.items()}
        print("errors of the ledger:", ", ".join(f"{name} {error:+.2%}" for name, error in errors.items()), flush=True)
        self.assertEqual({name: error for name, error in errors.items() if abs(error) > 0.01}, {})
        self.assertGreater(min(hours.values()), 0)
        self.assertAlmostEqual(sum(hours[part] for part in PARTS) / hours["total"], 1, places=4)
        for part, gpu_hours in hours.items():
            self.assertAlmostEqual(paid[part]["cost"] / gpu_hours, GPU_PRICE, places=3, msg=part)


class SpareReplicasHarmNobody(PeakCase):
    """Two nodes are full. chat has 14 replicas and needs 9, which is more than one node holds."""

    concurrent = False  # The planner sees all nodes and priorities of the cluster.

    def setUp(self) -> None:
        super().setUp()
        self.autoscaler.most = 2
        self.add_model("code", 1)
        self.annotate("code", max_replicas=1)
        self.add_model("chat", 2 * NODE_GPUS - 2)
        self.install()
        self.pay_for_nodes()
        self.start_planner()
        self.show_the_capacity()
        self.annotate("chat", min_replicas=9)
        self.wait_needed(chat=9, code=1)
        self.assertEqual(self.desired(), {"chat": 14, "code": 1})

    def test_they_leave_a_quota_to_a_job(self):
        self.api.create({"kind": "ResourceQuota", "metadata": {"name": "gpus"}, "spec": {"hard": {"requests.nvidia.com/gpu": "16"}}})
        self.wait_settled(lambda: self.desired() == {"chat": 9, "code": 1}, "no replica is spare")
        self.assertIn(f"it would count against the ResourceQuota {self.namespace}/gpus", self.status())
        until(lambda: self.api.get("resourcequotas", "gpus")["status"].get("used") == {"requests.nvidia.com/gpu": "11"},
              "the quota has room")

    def test_an_urgent_job_preempts_nobody(self):
        self.api.create({"kind": "PriorityClass", "metadata": {"name": self.namespace}, "value": 1000})
        self.addCleanup(self.api.delete, "priorityclasses", self.namespace)
        self.wait_settled(lambda: self.desired() == {"chat": 9, "code": 1}, "no replica is spare")
        self.assertIn(f"pods of the PriorityClass {self.namespace} could preempt", self.status())
        serving = set(self.own_pods.objects)
        pod = pod_template("urgent", gpus=2)
        pod["spec"] = {"priorityClassName": self.namespace, "containers": pod["spec"]["containers"]}
        for name in ("first", "second"):
            self.neighbor.create(pod | {"kind": "Pod", "metadata": {"name": name}})
        until(lambda: placed_gpus(self.other_pods.objects.values()) == 4, "the job has its nodes")
        self.assertEqual(set(self.own_pods.objects), serving)
        self.assertEqual(self.denials(), [])

    def test_a_scale_down_empties_the_cordoned_node(self):
        """Without the cordon, the node of code would stay."""
        cordoned = next(node for node, pods in self.layout().items() if pods["code"])
        self.api.patch("nodes", cordoned, {"spec": {"unschedulable": True}})
        self.annotate("chat", min_replicas=3)
        until(lambda: not self.layout()[cordoned]["chat"], "chat has left the cordoned node")
        self.assertGreaterEqual(sum(pods["chat"] for node, pods in self.layout().items() if node), 3)


class GraphComponent(GraphCase):
    def placed(self) -> dict[str, str]:
        return {pod["metadata"]["name"]: node_of(pod) for pod in self.api.items("pods") if label(pod, POOL_LABEL) == "Decode"}

    def test_a_scale_down_empties_a_node(self):
        """Left to itself, the ReplicaSet would keep a pod on each node."""
        self.enterContext(self.cluster.full())
        for name in (f"{self.namespace}-a", f"{self.namespace}-b"):
            create_node(self.api, name)
            self.addCleanup(self.api.delete, "nodes", name)
        self.operator.node_selectors["Decode"] = {self.namespace: "gpu"}
        self.kubelet.waits_for_scheduler = True
        self.create_graph(pool("frontend"), pool("prefill"), pool("decode", 6, gpus=2))
        before = self.placed()
        self.assertEqual(len(set(before.values())), 2)

        planner = self.ready_planner(UP_AND_DOWN | {"max_gpu_budget": 16, "min_endpoint": 2})
        after = until(lambda: len(pods := self.placed()) == 2 and pods, "Decode scales down")
        self.assertEqual(len(set(after.values())), 1)
        named = {name for names in re.findall(r"; remove decode ([\w -]+)", planner.err.text) for name in names.split()}
        self.assertEqual(named, before.keys() - after.keys())
