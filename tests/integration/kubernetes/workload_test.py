"""Scaling through the `scale` subresource."""

from harness.definitions import schemaless
from harness.proxy import Fault
from harness.support import until
from harness.workloads import CALM, WorkloadCase, pod_template, workload_rules

COST, OWN_COST = "controller.kubernetes.io/pod-deletion-cost", "dynaplan/pod-deletion-cost"
HOLD = {"scale_down_window_s": 3600}


def rules_for(group: str, *resources: str) -> list[dict]:
    return [*workload_rules(), {"apiGroups": [group], "resources": resources, "verbs": ["get"]},
            {"apiGroups": [group], "resources": [name + "/scale" for name in resources], "verbs": ["get", "patch"]}]


def wait_inventory(planner, **expected) -> None:
    until(lambda: expected.items() <= planner.state()["inventory"]["decode"].items(), f"the inventory has {expected}")


class Workloads(WorkloadCase):
    def define(self, kind: str, group: str, replicas_path: str, short_name: str) -> list[dict]:
        plural = kind.lower() + "s"
        scale = {"specReplicasPath": replicas_path, "statusReplicasPath": ".status.replicas"}
        definition = schemaless(kind, ["v1"], {"scale": scale}, group)
        definition["spec"]["names"]["shortNames"] = [short_name]
        self.cluster.define([definition])
        self.cluster.wait_for(f"/apis/{group}/v1")
        self.api.groups[plural] = f"{group}/v1"
        return rules_for(group, plural)

    def test_a_stateful_set_follows_the_load(self):
        self.create_workload("StatefulSet")
        self.serve({"kubernetes.decode_workload": "sts/vllm"}, rules_for("apps", "statefulsets"))
        self.assert_follows_load(lambda: self.desired("statefulsets"))

    def test_batch_limits_come_from_the_arguments_of_the_engines_container(self):
        template = pod_template()
        engine = template["spec"]["containers"][0]
        script = "vllm serve m --max-num-seqs 64 --max-num-batched-tokens $TOKENS"
        template["spec"]["containers"] = [engine | {"name": "sidecar", "resources": {}}, engine | {"command": ["sh", "-c", script]}]
        self.api.create({"kind": "Deployment", "metadata": {"name": "vllm"}, "spec": {
            "replicas": 1, "selector": {"matchLabels": {"app": "vllm"}}, "template": template}})
        self.create_service()
        planner = self.serve({"advisory": True})
        planner.err.wait_for("deployment/vllm: max_num_seqs is 64, from --max-num-seqs$")
        planner.err.wait_for("max_num_batched_tokens is unknown, because .* comes from a variable")
        until(lambda: planner.state()["engines"], "the engine is scraped")
        self.assertNotIn("set capabilities.decode.max_num_seqs", planner.err.text)
        self.serve({"advisory": True, "capabilities.decode.max_num_seqs": 8}).err.wait_for("max_num_seqs overrides it with 8")

    def test_a_custom_resource_without_status_or_template(self):
        rules = self.define("ModelPool", "example.com", ".spec.size", "mp")
        self.api.create({"kind": "ModelPool", "metadata": {"name": "vllm"}, "spec": {"size": 1}})
        self.create_workload()
        self.proxy.choose = lambda method, path: Fault(status=503) if path == "/apis/batch/v1" else None
        planner = self.serve({"kubernetes.decode_workload": "ModelPool/vllm", "decode_engine_num_gpu": 1, "min_endpoint": 2}, rules)
        until(lambda: self.api.get("modelpools", "vllm")["spec"]["size"] == 2, "the pool scales up")
        wait_inventory(planner, ready=1, expected=2)

    def test_a_custom_resource_is_followed_to_another_version(self):
        rules = self.define("ModelSet", "example.com", ".spec.size", "ms")
        self.api.create({"kind": "ModelSet", "metadata": {"name": "vllm"}, "spec": {"size": 1}})
        self.create_workload()
        planner = self.serve({"kubernetes.decode_workload": "modelsets.example.com/vllm", "decode_engine_num_gpu": 1}, rules)
        wait_inventory(planner, expected=1)
        (old,) = self.api.get("customresourcedefinitions", "modelsets.example.com")["spec"]["versions"]
        versions = [old | {"served": False}]
        self.api.patch("customresourcedefinitions", "modelsets.example.com", {"spec": {"versions": versions}})
        planner.err.wait_for("has no resource type 'modelsets.example.com'")
        versions.append(old | {"name": "v2", "storage": False})
        self.api.patch("customresourcedefinitions", "modelsets.example.com", {"spec": {"versions": versions}})
        until(lambda: planner.state()["fleet"]["state"] == "ok", "the set is read again")
        self.api.groups["modelsets"] = "example.com/v2"
        self.assertEqual(planner.call("PATCH", "/v1/config", {"min_endpoint": 2})[0], 200)
        until(lambda: self.api.get("modelsets", "vllm")["spec"]["size"] == 2, "the set scales up")

    def test_each_role_has_its_own_workload(self):
        self.create_workload("StatefulSet", "prefill")
        self.create_workload(replicas=0)
        self.serve({"mode": "disagg", "kubernetes.prefill_workload": "statefulsets.v1.apps/prefill", "min_endpoint": 2, "max_gpu_budget": 4,
                    "scrape.targets": [{"service": "prefill", "role": "prefill"}, {"service": "vllm", "role": "decode"}]},
                   rules_for("apps", "statefulsets"))
        until(lambda: (self.desired("statefulsets", "prefill"), self.desired()) == (2, 2), "both scale up")

    def test_a_conflict_is_retried_and_an_outside_change_is_adopted(self):
        self.create_workload()
        conflicts = [Fault(status=409)]
        self.proxy.choose = lambda method, path: conflicts.pop() if method == "PATCH" and conflicts else None
        planner = self.serve(HOLD | {"min_endpoint": 2})
        planner.err.wait_for("decision 0: applied: deployment/vllm from 1 to 2 replicas")
        self.assertEqual(conflicts, [])
        self.set_desired(3)
        planner.err.wait_for("scaled externally: replicas from 2 to 3")
        wait_inventory(planner, ready=3, expected=3)

    def test_a_rolling_update_is_reported(self):
        self.create_workload()
        planner = self.serve()
        wait_inventory(planner, ready=1, rolling=False)
        self.kubelet.paused = True
        self.api.patch("deployments", "vllm", {"spec": {"template": pod_template(gpus=2)}})
        wait_inventory(planner, ready=1, rolling=True)
        self.kubelet.paused = False
        wait_inventory(planner, ready=1, rolling=False)

    def test_a_standby_takes_over(self):
        self.create_workload()
        leader = self.serve()
        until(lambda: leader.state()["leader"], "the first planner leads")
        standby = self.serve({"kubernetes.decode_workload": "deploy/vllm", "min_endpoint": 2})
        self.wait_workers(standby, list(self.vllm))
        self.assertEqual((standby.state()["leader"], self.desired()), (False, 1))
        self.assertEqual(leader.stop(), 0)
        until(lambda: self.desired() == 2, "the standby scales up")

    def test_warns_of_an_autoscaler_with_the_same_target(self):
        self.create_workload()
        for name, kind in (("another", "StatefulSet"), ("rival", "Deployment")):
            self.api.create({"kind": "HorizontalPodAutoscaler", "metadata": {"name": name}, "spec": {
                "maxReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": kind, "name": "vllm"}}})
        planner = self.serve()
        planner.err.wait_for("'rival' also scales deployment/vllm")
        self.assertNotIn("'another'", planner.err.text)

    def test_mistakes_are_refused_at_startup(self):
        self.create_workload(gpus=0)
        workload = "kubernetes.decode_workload"
        for settings, message in (
                ({}, "(for a listed model, decode_engine_num_gpu)"), ({workload: "vllm"}, "must be KIND/NAME"),
                ({workload: "deplyoment/vllm"}, "no resource type 'deplyoment'"), ({workload: "svc/vllm"}, "has no scale subresource"),
                ({workload: "sts/vllm"}, "statefulset/vllm not found in namespace"),
                ({workload: "deploy/other"}, "allow the verb 'get' on the resource 'deployments'"),
                ({"mode": "disagg"}, "is required in mode disagg"), ({"kubernetes.prefill_workload": "sts/p"}, "is not used in mode agg"),
                ({"mode": "disagg", "kubernetes.prefill_workload": "deploy/vllm"}, "cannot serve both roles"),
                ({"environment": "virtual"}, "requires environment: kubernetes"),
                ({"kubernetes.graph": "g"}, "only to a DynamoGraph"), ({"kubernetes.api_version": "v1beta1"}, "only to a DynamoGraph"),
                *(({"optimization_target": "latency", f"kubernetes.{name}": True}, f"{name}: needs the default policy")
                  for name in ("pod_deletion_cost", "whole_nodes"))):
            with self.subTest(settings):
                planner = self.serve(settings, rules_for("apps", "statefulsets"), wait=False)
                self.assertEqual(planner.wait(), 2)
                self.assertIn(message, planner.err.text)


class DeletionCost(WorkloadCase):
    def annotate(self, pod: str, annotations: dict) -> None:
        self.api.patch("pods", pod, {"metadata": {"annotations": annotations}})

    def costs(self) -> dict:
        return {pod["metadata"]["name"]: cost for pod in self.api.items("pods")
                if (cost := pod["metadata"].get("annotations", {}).get(COST))}

    def test_the_replica_set_removes_the_idle_pod(self):
        self.create_workload(replicas=3)
        idle, stale, foreign = self.vllm
        self.annotate(stale, {COST: "-5", OWN_COST: "-5"})  # Unless this is cleared, the ReplicaSet removes this pod.
        self.annotate(foreign, {COST: "7"})
        self.idle_pods, self.rate, self.keep_terminating = {idle}, 5 * CALM, True
        planner = self.serve({"min_endpoint": 2, "itl": 100})
        removed = until(lambda: [pod["metadata"]["name"] for pod in self.api.items("pods") if "deletionTimestamp" in pod["metadata"]],
                        "a pod terminates")
        self.assertEqual((removed, self.costs()), ([idle], {idle: "-1", foreign: "7"}))
        wait_inventory(planner, ready=2, expected=2)
        until(lambda: [(w["worker_id"], w["drained"]) for w in planner.state()["draining"]] == [(idle, True)], "the pod has drained")

    def test_a_scale_up_clears_costs_only_in_its_own_deployment(self):
        self.create_workload()
        self.create_workload(name="vllm-canary", app="vllm")
        own, canary = self.vllm
        for pod in (own, canary):
            self.annotate(pod, {COST: "-1", OWN_COST: "-1"})
        self.serve(HOLD | {"min_endpoint": 3})
        until(lambda: self.desired() > 1, "the Deployment scales up")
        self.assertEqual(self.costs(), {canary: "-1"})

    def test_scales_without_the_optional_permissions(self):
        self.create_workload(replicas=2)
        planner = self.serve(rules=workload_rules()[:3])
        until(lambda: self.desired() == 1, "the Deployment scales down")
        planner.err.wait_for("pods cannot be seen.*allow the verb 'list' on the resource 'pods'")
        self.assertIn("Scale-downs free fewer nodes, because its pods cannot be read",
                      self.run_tool(self.dynaplan, "status", "--url", planner.url).stdout)

    def test_the_status_says_that_a_stateful_set_ignores_costs(self):
        self.create_workload("StatefulSet", replicas=2)
        planner = self.serve({"kubernetes.decode_workload": "sts/vllm", "kubernetes.pod_deletion_cost": True},
                             rules_for("apps", "statefulsets"))
        self.keep_terminating = True
        until(lambda: self.desired("statefulsets") == 1, "the StatefulSet scales down")
        self.assertEqual(self.costs(), {})
        self.assertIn("because its workload removes the pod with the highest index",
                      self.run_tool(self.dynaplan, "status", "--url", planner.url).stdout)
