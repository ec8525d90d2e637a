"""One planner owns a GPU budget and scales the graphs of others on request."""

from harness.api import GRAPHS
from harness.case import ClusterCase, set_flags, shipped_rbac
from harness.graphs import pool


class ScaleRequests(ClusterCase):
    def start_owner(self, gpus: int) -> None:
        for name in ("my-graph", "other"):
            self.create_graph(pool("decode", 2), name=name)
        self.grant([*shipped_rbac()["Role"]["rules"], {"apiGroups": ["nvidia.com"], "resources": [GRAPHS], "verbs": ["list"]}])
        settings = {"environment": "virtual", "mode": "decode", "decode_engine_num_gpu": 1, "advisory": True, "decisions.store": "file",
                    "discovery.backend": "engines", "kubernetes.poll_interval_s": 0.3, "scale_requests.enabled": True,
                    "scale_requests.max_total_gpus": gpus}
        self.owner = self.launch(["serve", *set_flags(settings)], {"KUBECONFIG": self.kubeconfig()})

    def request(self, graph: str, replicas: int) -> str:
        body = {"caller_namespace": f"{self.namespace}-{graph}", "graph_deployment_name": graph, "k8s_namespace": self.namespace,
                "target_replicas": [{"sub_component_type": "decode", "desired_replicas": replicas}]}
        return self.owner.call("POST", "/v1/scale-requests", body)[1]["status"]

    def test_a_granted_request_scales_the_graph(self):
        self.start_owner(gpus=5)
        self.engines.set_load("decode", "overloaded")
        endpoints = [{"url": engine.transport["config"]["endpoint"], "role": "decode"}
                     for pod, engine in self.engines.by_pod.items() if pod.startswith("my-graph")]
        planner = self.planner({"environment": "global-planner", "global_planner_namespace": "ctl", "global_planner.url": self.owner.url,
                                "namespace": f"{self.namespace}-my-graph", "mode": "decode", "decode_engine_num_gpu": 1,
                                "discovery.backend": "engines", "bus.endpoints": endpoints, "policy.decision_step_max": 1,
                                "capabilities.decode.max_kv_tokens": 1000000})
        self.assertEqual(planner.settled(0), "acknowledged")
        self.assertEqual((planner.decision(0)["decode"], self.replicas("Decode")), (3, 3))
        self.assertEqual(self.request("other", 3), "rejected")
        self.assertEqual(self.replicas("Decode", "other"), 2)

    def test_a_rejected_request_is_granted_when_another_frees_gpus(self):
        self.start_owner(gpus=4)
        self.assertEqual(self.request("other", 3), "rejected")
        self.assertEqual(self.request("my-graph", 1), "success")
        self.assertEqual((self.replicas("Decode"), self.replicas("Decode", "other")), (1, 3))
