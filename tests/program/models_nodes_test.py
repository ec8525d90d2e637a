#!/usr/bin/env python3
"""Scaling by nodes, as docs/guides/nodes.md describes it. Usage: models_nodes_test.py DYNAPLAN

Most models have little load, so that `min_replicas` is exactly what they need."""

import json
import pathlib
import re
import signal
import subprocess

from models_case import DYNAPLAN, WAIT_S, ClusterPlanner, ModelsCase, name_of, run_cases

from fake_cluster import FakeWorkload
from fake_cluster_nodes import COST, GPU, GPU_TYPE
from fake_cluster_store import merge_patch

QUICK = {"scale_down_window_s": 2, "scale_down_rate": 100}
WHOLE_NODES = QUICK | {"kubernetes.whole_nodes": True}
PARTS = ("models", "spare", "other", "idle")


def samples(planner: ClusterPlanner, metric: str, label: str) -> dict[str, float]:
    return {key: float(value) for key, value in re.findall(rf'(?m)^{metric}\{{.*\b{label}="([^"]*)".*\}} (\S+)$', planner.get("/metrics"))}


class NodesCase(ModelsCase):
    planner: ClusterPlanner

    def add_nodes(self, *names: str, **shape: object) -> None:
        for name in names:
            self.cluster.add_node(name, **shape)

    def add_model(self, name: str, nodes: str, needs: int = 1, namespace: str = "a", pod: dict | None = None, rate: float = 3.0,
                  **shape: object) -> FakeWorkload:
        """`nodes` names the node of each replica, which has 2 GPUs. `pod` is a patch of the pods' spec."""
        manifest = self.cluster.manifest(namespace, name, replicas=len(nodes.split()), min_replicas=needs, **{"gpus": 2} | shape)
        return self.cluster.add_workload(merge_patch(manifest, {"spec": {"template": {"spec": pod or {}}}}), nodes=nodes.split(), rate=rate)

    def start(self, *workloads: FakeWorkload, settings: dict = WHOLE_NODES) -> None:
        self.planner = self.serve_scaling(*workloads, settings=settings)
        self.addCleanup(self.check_journals)

    def start_with_spare(self, settings: dict | None = None, **shape: object) -> FakeWorkload:
        """chat fills the only node, and needs one of its four replicas."""
        self.add_nodes("n1")
        chat = self.add_model("chat", "n1 n1 n1 n1", **shape)
        self.start(chat, settings=WHOLE_NODES | (settings or {}))
        self.wait_spare(chat, 3)
        return chat

    def check_journals(self) -> None:
        self.planner.stop()
        for folder in filter(pathlib.Path.is_dir, (self.planner.folder / "journal").glob("[!.]*")):
            replay = subprocess.run([DYNAPLAN, "replay", *sorted(folder.iterdir()), "--json"], capture_output=True, text=True,
                                    timeout=WAIT_S)
            self.assertEqual(replay.returncode, 0, f"{folder.name}: {replay.stderr}{replay.stdout[-2000:]}")
            self.assertTrue(json.loads(replay.stdout)["summary"]["effects_verified"] or folder.name == "_budget", folder.name)

    def printed(self, *words: str) -> str:
        done = self.planner.command(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def nodes(self) -> dict:
        return self.planner.status().get("nodes", {"list": [], "notes": []})

    def role(self, workload: FakeWorkload) -> dict:
        return self.planner.running().get(name_of(workload), {"roles": {}})["roles"].get("decode", {})

    def counts(self, workload: FakeWorkload) -> list[int]:
        """What the planner has written."""
        return [scaling.after for scaling in self.cluster.scalings if scaling.name == workload.name]

    def pod_patches(self) -> list[str]:
        return [request.name for request in self.cluster.requests if (request.verb, request.resource) == ("patch", "pods")]

    def wait_equal(self, look, wanted: object) -> None:
        self.planner.wait_for(lambda: look() == wanted, f"it is {wanted}", lambda: f"{look()}\n{self.printed('status')}")

    def wait_nodes(self, workload: FakeWorkload, nodes: str) -> None:
        self.wait_equal(workload.nodes, nodes.split())

    def wait_spare(self, workload: FakeWorkload, replicas: int) -> None:
        self.wait_equal(lambda: self.role(workload).get("spare", 0), replicas)

    def wait_gpus(self, *parts: float) -> None:
        self.wait_equal(lambda: self.nodes().get("gpus"), dict(zip(PARTS, parts)))

    def wait_says(self, pattern: str) -> None:
        """In the output of `dynaplan status`."""
        def texts() -> str:
            status = self.planner.status()
            return json.dumps([status.get("nodes"), [row["activity"] for row in status["deployments"]]])
        self.planner.wait_for(lambda: re.search(pattern, texts()), pattern, texts)
        self.assertRegex(self.printed("status"), pattern)

    def wait_ticks(self, ticks: int = 5) -> None:
        """Until each model has had that many more chances to act."""
        def counted() -> dict[str, float]:
            return samples(self.planner, "dynaplan_load_ticks_total", "deployment")
        before = counted()
        self.assertTrue(before)
        self.planner.wait_for(lambda: all(count >= before[name] + ticks for name, count in counted().items()), "ticks pass", counted)


class ApiFailures(NodesCase):
    def test_a_stale_watch_ends_the_spare_replicas(self) -> None:
        self.add_nodes("n1")
        chat = self.add_model("chat", "n1 n1 n1 n1", needs=2)
        self.start(chat)
        self.wait_gpus(4, 4, 0, 0)
        self.cluster.fail(500, resource="nodes")
        self.cluster.drop_watches(resource="nodes")
        self.wait_ticks()
        self.assertEqual(self.counts(chat), [], "a short break changes nothing")
        self.wait_says("nodes and pods cannot be read, so no replica is spare")
        self.wait_nodes(chat, "n1 n1")
        self.assertNotIn("gpus", self.nodes())
        self.assertEqual(min(self.counts(chat)), 2)

    def test_nodes_that_may_not_be_listed(self) -> None:
        self.add_nodes("n1", "n2")
        self.cluster.fail(403, resource="nodes")
        chat = self.add_model("chat", "n1 n1 n1 n2", needs=2)
        self.start(chat)
        self.wait_says("no replica is spare.*a ClusterRole must allow list and watch on nodes and pods")
        self.wait_nodes(chat, "n1 n1")
        self.assertEqual(self.planner.program.err.text.count("nodes and pods cannot be read"), 1)
        self.assertEqual(samples(self.planner, "dynaplan_node_gpus", "use"), {})
        self.assertEqual(min(self.counts(chat)), 2)

    def test_pods_that_may_not_be_patched(self) -> None:
        self.add_nodes("n1")
        self.cluster.fail(403, resource="pods", verb="patch")
        chat = self.add_model("chat", "n1 n1 n1", needs=2)
        self.start(chat)
        self.wait_says("a_chat: .*no replica is spare, because the Role does not allow patch on pods")
        self.wait_nodes(chat, "n1 n1")
        self.assertEqual(self.pod_patches(), [])

    def test_a_failed_patch_does_not_stop_the_scale_down(self) -> None:
        self.add_nodes("n1", "n2")
        self.cluster.fail(422, resource="pods", verb="patch")
        chat = self.add_model("chat", "n1 n1 n2", needs=2)
        self.start(chat, settings=QUICK)
        self.wait_nodes(chat, "n1 n2")
        self.planner.program.err.wait_for("Kubernetes chooses the pods of this scale-down")

    def test_what_a_watch_has_missed_is_listed_again(self) -> None:
        self.add_nodes("n1", "n2")
        chat = self.add_model("chat", "n1 n2")
        job = self.cluster.add_pod("ml", "job", 4, "n2")
        self.cluster.add_pod("ml", "notebook", 1, "n1")
        self.start(chat)
        self.wait_gpus(2, 2, 5, 7)
        with self.cluster.unwatched():
            job.delete()
            self.add_nodes("n3")
        self.wait_nodes(chat, "n1")
        self.wait_gpus(2, 0, 1, 21)


class Choice(NodesCase):
    def test_a_scale_down_empties_the_node_with_the_fewest_gpus_of_all_models(self) -> None:
        """Kubernetes would take a pod from n2, and by its own pods alone, chat would leave n1."""
        self.add_nodes("n1", "n2", "n3")
        chat = self.add_model("chat", "n1 n2 n2 n2 n3 n3", needs=4)
        code = self.add_model("code", "n1", namespace="b", gpus=6)
        leaving = [pod.name for pod in chat.pods()[4:]]
        self.start(chat, code, settings=QUICK)
        self.wait_equal(lambda: chat.replicas, 4)
        self.assertEqual(chat.nodes(), ["n1", "n2", "n2", "n2"])
        self.assertEqual(sorted(self.pod_patches()), leaving)
        for name in leaving:
            self.planner.program.err.wait_for(name)
        self.wait_says("Stays while a_chat and b_code need it")
        self.assertRegex(self.printed("status"), r"(?m)^n1 +8 +a_chat 2, b_code 6 ")
        self.assertNotIn("gpus", self.nodes())
        self.assertEqual([one for one in self.cluster.requests if one.resource in ("nodes", "pods") and not one.namespace], [])
        self.assertEqual(sum(request.resource == "selfsubjectaccessreviews" for request in self.cluster.requests), 2)
        self.assertIn("To see the idle GPUs of the nodes, set kubernetes.whole_nodes", self.printed("usage"))

    def test_a_pod_that_went_is_not_kept_while_the_watch_lags(self) -> None:
        """Its node looks like the best one to keep."""
        self.add_nodes("n1", "n2", "n3")
        chat = self.add_model("chat", "n1 n2 n3", needs=3)
        code = self.add_model("code", "n2 n3", needs=2, namespace="b")
        self.start(chat, code, settings=QUICK)
        names = {pod.name for pod in chat.pods()}
        with self.cluster.lagging("a", "pods"):
            chat.annotate(min_replicas=2)
            self.wait_nodes(chat, "n2 n3")
            code.delete()
            self.planner.wait_state(name_of(self.add_model("late", "n1", namespace="b")), "scaling")
            self.wait_says("Stays while a_chat and b_late need it|b_late needs it")
            self.wait_equal(lambda: "b_code" in json.dumps(self.nodes()), False)
            chat.annotate(min_replicas=1)
            self.wait_equal(lambda: chat.replicas, 1)
        self.assertEqual(set(self.pod_patches()), names - {chat.pods()[0].name})

    def test_a_protected_pod_stays(self) -> None:
        self.add_nodes("n1", "n2", "n3")
        chat = self.add_model("chat", "n1 n1 n1 n2 n2 n3", needs=4)
        (protected := chat.pods()[-1]).patch({"metadata": {"annotations": {COST: "100"}}})
        self.start(chat, settings=QUICK)
        self.wait_nodes(chat, "n1 n1 n1 n3")
        self.assertNotIn(protected.name, self.pod_patches())
        self.assertEqual(self.nodes()["notes"], [])

    def test_the_costs_of_another_writer_are_left_alone(self) -> None:
        chat = self.start_with_spare()
        first, *_, last = pods = chat.pods()
        with self.cluster.store.lock:
            for rank, pod in enumerate(pods):
                pod.patch({"metadata": {"annotations": {COST: str(rank - 10)}}})
        self.wait_says("no replica is spare, because somebody else sets controller.kubernetes.io/pod-deletion-cost")
        self.wait_nodes(chat, "n1")
        self.assertEqual((first.get(), last.get()["metadata"]["annotations"], self.pod_patches()), (None, {COST: "-7"}, []))

    def test_a_writer_that_undoes_each_cost_is_not_fought(self) -> None:
        self.add_nodes("n1", "n2")
        chat = self.add_model("chat", "n1 n1 n1 n2", needs=3)
        on_write = self.cluster.api.on_write

        def rewrite(item: dict) -> None:
            if item["kind"] == "Pod":
                item = self.cluster.store.write(merge_patch(item, {"metadata": {"annotations": {COST: "0"}}}))
            on_write(item)

        self.cluster.api.on_write = rewrite
        self.start(chat)
        self.wait_says("somebody else sets")
        self.wait_ticks()
        self.assertEqual((self.counts(chat), len(self.pod_patches())), ([3], 1))

    def test_workloads_whose_pods_cannot_be_chosen_scale_as_usual(self) -> None:
        self.add_nodes("n1", "n2", "n3", "n4")
        self.add_nodes("mig", gpus=1, devices={"nvidia.com/mig-1g.10gb": 7})
        self.add_nodes("sliced", gpus=1, devices={GPU: 8})
        self.add_nodes("dra", devices={})
        engine = self.cluster.manifest("a", "any")["spec"]["template"]["spec"]["containers"][0]
        ordered = self.add_model("ordered", "n1 n2 n1", needs=2, kind="StatefulSet")
        mig = self.add_model("mig", "mig mig mig", needs=2,
                             pod={"containers": [engine | {"resources": {"limits": {"nvidia.com/mig-1g.10gb": "1"}}}]})
        sliced = self.add_model("sliced", "sliced sliced sliced", needs=2)
        dra = self.add_model("dra", "dra dra dra", needs=2,
                             pod={"containers": [engine | {"resources": {"claims": [{"name": "gpu"}]}}],
                                  "resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "gpu"}]})
        for pod in dra.pods():
            self.cluster.put({"kind": "ResourceClaim", "metadata": {"namespace": "a", "name": pod.name},
                              "spec": {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu.nvidia.com"}}]}}})
            pod.patch({"status": {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": pod.name}]}})
        self.start(*(models := (ordered, mig, sliced, dra)))
        self.wait_equal(lambda: [self.counts(model) for model in models], 4 * [[2]])
        self.wait_says("a_ordered: .*no replica is spare, because its workload removes the pod with the highest index")
        self.wait_says("a_dra, a_mig and a_sliced: No replica is spare, because its nodes have no whole GPUs")
        self.assertEqual([name for name in self.pod_patches() if name.startswith("ordered")], [])
        self.wait_equal(lambda: round(self.nodes()["gpus"]["models"], 3), round(4 + 2 / 7 + 4 / 8 + 2, 3))
        self.assertAlmostEqual(sum(self.nodes()["gpus"].values()), 4 * 8 + 1 + 1 + 8)

    def test_costs_can_be_turned_off(self) -> None:
        self.add_nodes("n1", "n2")
        chat = self.add_model("chat", "n1 n1 n2", needs=2)
        self.start(chat, settings=WHOLE_NODES | {"kubernetes.pod_deletion_cost": False})
        self.wait_nodes(chat, "n1 n2")
        self.wait_says("because kubernetes.pod_deletion_cost is false")
        self.assertEqual(self.pod_patches(), [])


class Spare(NodesCase):
    def test_they_go_with_their_node_and_an_empty_node_that_stays_changes_nothing(self) -> None:
        self.add_nodes("n1", "n2", "n3")
        chat = self.add_model("chat", "n1 n1 n2 n3")
        code = self.add_model("code", "n1 n1 n2", namespace="b")
        job = self.cluster.add_pod("ml", "job", 1, "n2")
        self.cluster.add_pod("ml", "agent", 0, "n3").patch({"metadata": {"ownerReferences": [{"kind": "DaemonSet", "name": "agent"}]}})
        self.start(chat, code, settings=WHOLE_NODES | {"scale_down_rate": 50})
        self.wait_equal(lambda: (chat.nodes(), code.nodes()), (["n2"], ["n2"]))
        job.delete()
        self.wait_gpus(4, 0, 0, 20)
        self.wait_says(r"Empty for \d+ seconds?, so it can go")
        writes = len(self.cluster.scalings), len(self.pod_patches())
        self.wait_ticks()
        self.assertEqual((len(self.cluster.scalings), len(self.pod_patches())), writes)
        self.assertEqual([(node["name"], node["state"]) for node in self.nodes()["list"]],
                         [("n1", "empty"), ("n3", "empty"), ("n2", "needed")])

    def test_they_stay_beside_another_teams_pod_until_it_ends(self) -> None:
        self.add_nodes("n1", "n2")
        chat = self.add_model("chat", "n1 n2 n2")
        self.cluster.add_pod("ml", "notebook", 1, "n1")
        job = self.cluster.add_pod("ml", "job", 4, "n2")
        self.start(chat)
        self.wait_spare(chat, 2)
        self.wait_ticks()
        self.assertEqual((self.counts(chat), self.pod_patches()), ([], []))
        self.wait_says("Keeping 3 replicas, because the spare replicas run on nodes that must stay")
        self.assertIn("2 of the replicas can go at any time", json.dumps(self.planner.get("/deployments/a_chat/v1/explain")))
        job.patch({"status": {"phase": "Succeeded"}})
        self.wait_nodes(chat, "n1")

    def test_a_pending_pod_gets_their_gpus_but_no_needed_ones(self) -> None:
        chat = self.start_with_spare()
        self.add_nodes("small", gpus=1, gpu_type="NVIDIA-L4")
        self.cluster.add_pod("ml", "huge", 8)
        self.cluster.add_pod("ml", "other-type", 2, nodeSelector={GPU_TYPE: "NVIDIA-L4"})
        self.cluster.add_pod("ml", "no-gpus", 0, nodeSelector={"zone": "none"})
        self.wait_says("The pod ml/huge has waited .* for a node")
        self.wait_ticks()
        self.assertEqual(self.counts(chat), [])
        job = self.cluster.add_pod("ml", "job", 4)
        self.wait_equal(lambda: job.get()["spec"].get("nodeName"), "n1")
        self.wait_ticks()
        self.assertEqual(self.counts(chat), [2])

    def test_a_model_orders_its_replica_when_they_are_gone(self) -> None:
        self.add_nodes("n1")
        chat = self.add_model("chat", "n1 n1 n1")
        code = self.add_model("code", "n1", namespace="b")
        chat.serving.lingers = True
        pods = chat.pods()
        self.start(chat, code)
        self.wait_spare(chat, 2)
        code.annotate(min_replicas=2)
        self.wait_equal(lambda: chat.replicas, 2)
        self.wait_ticks()
        self.assertIn("awaiting_gpus", json.dumps(self.role(code)["reasons"]))
        self.assertRegex(self.printed("status"), "b_code .* Waiting for other pods to free their GPUs")
        self.assertEqual((self.counts(chat), self.counts(code)), ([2], []))
        next(pod for pod in pods if "deletionTimestamp" in pod.get()["metadata"]).delete()
        self.wait_nodes(code, "n1 n1")
        code.annotate(min_replicas=4)
        self.wait_equal(lambda: code.replicas, 4)
        self.wait_says(r"\d pods? ha\w+ waited .* for a node")
        self.add_nodes("n2")
        self.wait_equal(lambda: "" in code.nodes(), False)
        self.assertGreaterEqual(min(self.counts(chat)), 1)

    def test_there_are_none_where_a_pod_could_preempt(self) -> None:
        self.cluster.add_priority_class("system-node-critical", 2_000_001_000)
        self.cluster.add_priority_class("polite", 1000, preemptionPolicy="Never")
        chat = self.start_with_spare()
        self.cluster.add_priority_class("urgent", 1000)
        self.wait_says("No replica is spare, because pods of the PriorityClass urgent could preempt")
        self.wait_nodes(chat, "n1")

    def test_there_are_none_under_a_quota_of_gpus(self) -> None:
        self.cluster.add_quota("b", 8)
        chat = self.start_with_spare()
        self.cluster.add_quota("a", 8)
        self.wait_says("No replica is spare, because it would count against the ResourceQuota a/gpus")
        self.wait_nodes(chat, "n1")

    def test_there_are_none_while_priorities_may_not_be_read(self) -> None:
        self.add_nodes("n1")
        self.cluster.fail(403, resource="priorityclasses")
        chat = self.add_model("chat", "n1 n1 n1 n1")
        self.start(chat)
        self.wait_says("No replica is spare.*a ClusterRole must allow list and watch on priorityclasses")
        self.wait_nodes(chat, "n1")
        self.wait_gpus(2, 0, 0, 6)

    def test_a_pod_without_gpus_keeps_its_node(self) -> None:
        self.add_nodes("n1")
        frontend = self.cluster.add_pod("web", "frontend", 0, "n1")
        self.add_nodes("n2")
        chat = self.add_model("chat", "n2")
        self.start(chat)
        self.wait_says("Stays for pods without GPUs: web/frontend")
        frontend.delete()
        self.wait_says("Empty for")

    def test_a_pin_does_not_wait_for_the_gpus_of_spare_replicas(self) -> None:
        self.add_nodes("n1")
        chat, code = self.add_model("chat", "n1 n1 n1"), self.add_model("code", "n1", namespace="b")
        chat.serving.lingers = True
        self.start(chat, code)
        self.wait_spare(chat, 2)
        code.annotate(pause="replicas=2")
        self.wait_equal(lambda: code.replicas, 2)

    def test_the_replicas_that_a_load_needs_are_not_spare(self) -> None:
        self.add_nodes("n1")
        chat = self.add_model("chat", "n1 n1 n1 n1", rate=40)  # one engine serves about 25
        self.start(chat)
        self.planner.wait_for(lambda: self.role(chat).get("spare"), "replicas are spare")
        self.cluster.add_pod("ml", "large", 6)
        small = self.cluster.add_pod("ml", "small", 2)
        self.wait_equal(lambda: small.get()["spec"].get("nodeName"), "n1")
        self.wait_ticks()
        self.assertGreaterEqual(min(self.counts(chat)), 2)

    def test_a_maximum_and_a_budget_hold(self) -> None:
        chat = self.start_with_spare({"max_gpu_budget": 8})
        chat.annotate(max_replicas=3)
        self.wait_nodes(chat, "n1 n1 n1")
        self.planner.configure({"max_gpu_budget": 4})
        self.wait_nodes(chat, "n1 n1")
        self.wait_spare(chat, 1)
        self.assertEqual(self.counts(chat), [3, 2])

    def test_they_leave_a_shared_budget_to_a_model_that_needs_it(self) -> None:
        self.add_nodes("n1", "n2")
        chat = self.add_model("chat", "n1 n1 n1")
        code = self.add_model("code", "n2", namespace="b")
        self.start(chat, code, settings=WHOLE_NODES | {"max_gpu_budget": 8})
        self.wait_spare(chat, 2)
        code.annotate(schedules=json.dumps([{"name": "day", "cron": "* * * * *", "duration_s": 3600, "min_replicas": 3}]))
        self.wait_equal(lambda: (chat.replicas, code.replicas), (1, 3))
        replicas = {"chat": 3, "code": 1}
        for scaling in self.cluster.scalings:
            replicas[scaling.name] = scaling.after
            self.assertLessEqual(sum(replicas.values()), 4, self.cluster.scalings)

    def test_a_rollout_gets_their_gpus(self) -> None:
        chat = self.start_with_spare()
        with chat.rolling_out("2"):
            self.wait_equal(lambda: "" in chat.nodes(), False)
            self.wait_spare(chat, 0)
        self.wait_ticks()
        self.assertGreaterEqual(min(self.counts(chat)), 1)
        self.assertEqual(self.counts(chat), sorted(self.counts(chat), reverse=True))

    def test_a_rollout_gets_their_gpus_also_after_its_first_pod(self) -> None:
        chat = self.start_with_spare()
        node = self.cluster.add_node("n2", gpus=2)
        with chat.rolling_out("2"):
            self.wait_spare(chat, 0)
            self.wait_ticks()
            node.delete()
            chat.pods()[-1].delete()
            self.wait_equal(lambda: "" in chat.nodes(), False)
        self.assertGreaterEqual(min(self.counts(chat)), 1)

    def test_a_paused_model_keeps_them(self) -> None:
        chat = self.start_with_spare()
        chat.annotate(pause="true")
        self.wait_equal(lambda: self.planner.running()["a_chat"]["paused"], True)
        job = self.cluster.add_pod("ml", "job", 2)
        self.wait_ticks()
        self.assertEqual((self.counts(chat), self.pod_patches()), ([], []))
        chat.annotate(pause=None)
        self.wait_equal(lambda: job.get()["spec"].get("nodeName"), "n1")
        self.wait_spare(chat, 2)
        self.assertEqual(self.counts(chat), [3])

    def test_they_outlive_a_crash_while_the_nodes_are_slow_to_list(self) -> None:
        chat = self.start_with_spare()
        with self.cluster.fail(hang=True, resource="nodes"):
            self.planner.restart(how=signal.SIGKILL)
            self.planner.wait_state("a_chat", "scaling")
            self.wait_ticks()
        self.wait_gpus(2, 6, 0, 0)
        self.assertEqual(self.counts(chat), [])


if __name__ == "__main__":
    run_cases()
