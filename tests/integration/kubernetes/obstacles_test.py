"""Pods that cannot come: the planner names the cause, and falls back long before a start would be overdue."""

from events_test import CREATE_EVENTS, assert_describes, without_events
from harness.nodes import LIST_PODS, POOL_SETTINGS, NodeCase, pool
from harness.support import until
from harness.workloads import pod_template, workload_rules
from removal_order_test import RULES

SETTINGS = POOL_SETTINGS | {"min_endpoint": 2, "max_gpu_budget": 6, "startup_time_s": 3600}


class Obstacles(NodeCase):
    def assert_falls_back(self, cause: str, kind: str = "deployment"):
        self.create_pool("backup", 0, room=4)
        planner = self.serve(SETTINGS | {"pools": [pool("spot", 1, workload=f"{kind}/spot"), pool("backup", 9)]},
                             without_events(workload_rules()) + RULES + [LIST_PODS, CREATE_EVENTS])
        assert_describes(self, kind, "spot", "Warning", "ReplicasCannotStart", rf"Pool spot: 1 replica cannot start \({cause}")
        until(lambda: "fallback" in [one["reason"] for one in planner.state()["stages"]["decode"]["pools"]], "backup stands in")
        self.wait_ready(backup=1)
        return planner

    def limit_pods_of_spot(self) -> None:
        """The scope leaves out the pods of `backup`, which request CPU."""
        self.api.create({"kind": "ResourceQuota", "metadata": {"name": "gpus"}, "spec": {"hard": {"pods": "0"}, "scopes": ["BestEffort"]}})
        until(lambda: self.api.get("resourcequotas", "gpus")["status"].get("used"), "the quota is in effect")

    def create_pool(self, name: str, replicas: int, **options) -> None:
        if name == "backup":
            options["resources"] = {"limits": {"nvidia.com/gpu": 1}, "requests": {"cpu": "1m"}}
        super().create_pool(name, replicas, **options)

    def test_a_full_quota_of_a_deployment(self) -> None:
        self.create_pool("spot", 1, room=4)
        self.limit_pods_of_spot()
        self.assert_falls_back(r"FailedCreate: .*exceeded quota: gpus")

    def test_a_full_quota_of_a_statefulset(self) -> None:
        self.create_workload("StatefulSet", "spot")
        self.limit_pods_of_spot()
        planner = self.assert_falls_back(r"FailedCreate: .*quota", "statefulset")
        self.assertEqual(planner.err.text.count("statefulset/spot starts one pod at a time"), 1)

    def test_a_scheduling_gate(self) -> None:
        self.add_node("spot", 4)
        template = pod_template("spot")
        del template["spec"]["nodeName"]
        template["spec"] |= {"nodeSelector": {self.namespace: "spot"}, "schedulingGates": [{"name": "example.com/queue"}]}
        self.api.create({"kind": "Deployment", "metadata": {"name": "spot"},
                         "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "spot"}}, "template": template}})
        self.create_service("spot")
        admitted = until(lambda: self.api.items("pods"), "the first pod exists")[0]["metadata"]["name"]
        self.api.patch("pods", admitted, {"spec": {"schedulingGates": None}})
        self.wait_ready(spot=1)
        self.assert_falls_back(r"SchedulingGated: pod spot-")

    def test_a_container_that_crashes(self) -> None:
        self.create_pool("spot", 1, room=4)
        start = self.kubelet.start

        def crash(name: str, pod: dict) -> None:
            if not name.startswith("spot-"):
                return start(name, pod)
            container = {"name": "vllm", "image": "vllm", "ready": False, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}
            self.api.patch("pods", f"{name}/status", {"status": {"phase": "Running", "containerStatuses": [container]}})

        self.kubelet.start = crash
        self.assert_falls_back(r"CrashLoopBackOff: pod spot-")
