"""A StatefulSet removes its highest index, so a lower count does not cancel an unready pod of index 0."""

from harness.nodes import LIST_PODS, POOL_SETTINGS, NodeCase, pool
from harness.support import until
from harness.workloads import pod_template, workload_rules

RULES = [{"apiGroups": ["apps"], "resources": ["deployments", "statefulsets"], "verbs": ["get"]},
         {"apiGroups": ["apps"], "resources": ["deployments/scale", "statefulsets/scale"], "verbs": ["get", "patch"]}]
SETTINGS = {"max_gpu_budget": 8, "scale_down_window_s": 3600, "policy.engine_silent_s": 3}
TICKS = 30  # Several scale-down windows, and several rounds of a fallback.


class RestartOfIndexZero(NodeCase):
    def create_set(self, name: str) -> None:
        self.api.create({"kind": "StatefulSet", "metadata": {"name": name}, "spec": {
            "replicas": 4, "podManagementPolicy": "Parallel", "selector": {"matchLabels": {"app": name}}, "template": pod_template(name)}})
        self.create_service(name)
        until(lambda: self.api.get("statefulsets", name)["status"].get("readyReplicas") == 4, f"{name} is ready")

    def assert_keeps(self, planner, name: str, serving: int) -> None:
        """Pod 0 stays unready, and the load needs `serving` of the others."""
        def ticks() -> float:
            lines = planner.call("GET", "/metrics")[1].splitlines()
            return sum(float(line.split()[-1]) for line in lines if line.startswith('dynaplan_ticks_total{kind="load"'))

        def load() -> float:
            return planner.state().get("stages", {}).get("decode", {}).get("demand", {}).get("load", 0)

        def sees_restart() -> bool:
            """The pod counts until its last request has ended, and another replica may be ready by then."""
            state = planner.state()
            return state["inventory"]["decode"]["ready"] <= 3 or state["replicas"]["decode"]["lost"] > 0

        until(lambda: load() > serving - 1, f"the load needs {serving} replicas")
        self.idle_pods = {f"{name}-0"}
        self.api.patch("pods", f"{name}-0/status", {"status": {"conditions": [{"type": "Ready", "status": "False"}]}})
        until(sees_restart, "the planner sees the restart")
        self.assertEqual(planner.call("PATCH", "/v1/config", {"scale_down_window_s": 1})[0], 200)
        end = ticks() + TICKS
        while ticks() < end:
            self.assertGreater(self.desired("statefulsets", name), serving, "the count removes a serving pod that the load needs")
            seen = ticks()
            until(lambda: ticks() > seen, "the next tick")

    def test_a_scale_down_keeps_the_serving_pods_that_the_load_needs(self) -> None:
        self.rate = 27
        self.keep_terminating = True  # The set's status counts a draining pod as ready.
        self.create_set("vllm")
        planner = self.serve(SETTINGS | {"kubernetes.decode_workload": "sts/vllm"}, workload_rules() + RULES)
        self.assert_keeps(planner, "vllm", serving=2)

    def test_a_fallback_keeps_the_serving_pods_that_the_load_needs(self) -> None:
        self.rate = 50
        self.create_set("spot")
        self.create_pool("backup", 0, room=4)
        self.kubelet.limit(None, 4)  # The fallback starts more slowly than the test runs.
        pools = [pool("spot", 1, workload="sts/spot"), pool("backup", 9)]
        planner = self.serve(SETTINGS | POOL_SETTINGS | {"pools": pools}, workload_rules() + RULES + [LIST_PODS])
        self.assert_keeps(planner, "spot", serving=3)
