"""The planner finds workers through their metadata objects and the readiness of their pods."""

import time

from harness.api import WORKERS
from harness.case import GRAPH, ClusterCase, eras, shipped_rbac, slow
from harness.graphs import MODEL, pool
from harness.proxy import FaultProxy
from harness.support import until
from harness.workloads import FakeVllm

OBSERVE = {"advisory": True, "kubernetes.leader_election": False}


class Discovery(ClusterCase):
    def wait_decode_workers(self, planner, count: int) -> None:
        until(lambda: planner.state()["discovery"]["workers"].get("decode", 0) == count, f"{count} decode workers are known")

    def test_a_worker_needs_its_metadata_and_a_ready_pod(self):
        self.create_graph(pool("prefill"), pool("decode", 3))
        planner = self.planner(OBSERVE)
        self.wait_all_engines_report(planner)
        first, second, _ = self.pods("Decode")
        self.api.delete(WORKERS, first)
        self.wait_decode_workers(planner, 2)
        self.api.patch("pods", f"{second}/status", {"status": {"conditions": [{"type": "Ready", "status": "False"}]}})
        self.wait_decode_workers(planner, 1)

    def test_frontend_pods_are_found_behind_their_service(self):
        service, port = f"{GRAPH}-frontend", self.port()
        for number in (1, 2):
            self.closing(FakeVllm(host=f"127.0.0.{number}", port=port)).padding = f'dynamo_frontend_model_ready{{model="{MODEL}"}} 1\n'
        # Without a selector, the Service has only this slice. The proxy maps its addresses to loopback.
        self.api.create({"kind": "Service", "metadata": {"name": service}, "spec": {"clusterIP": "None"}})
        self.api.create({"kind": "EndpointSlice", "metadata": {"name": "pods", "labels": {"kubernetes.io/service-name": service}},
                         "addressType": "IPv4", "endpoints": [{"addresses": [f"192.0.2.{number}"]} for number in (1, 2)],
                         "ports": [{"name": "http", "port": port}]})
        proxy = self.closing(FaultProxy(self.api))
        proxy.replacements = {b'"192.0.2.': b'"127.0.0.'}
        self.create_graph()
        planner = self.planner(OBSERVE, env={"PROMETHEUS_ENDPOINT": None, "KUBECONFIG": self.kubeconfig(None, {"server": proxy.url})})
        until(lambda: planner.state()["frontend"]["frontends"] == 2, "both frontends are read")
        self.assertEqual(planner.state()["frontend"]["source"],
                         f"discovered at http://127.0.0.1:{port}/metrics http://127.0.0.2:{port}/metrics")

    def test_container_mode_follows_container_readiness(self):
        rules = [rule for rule in shipped_rbac()["Role"]["rules"] if rule["resources"] != ["endpointslices"]]
        self.grant([*rules, {"apiGroups": [""], "resources": ["pods"], "verbs": ["list", "watch"]}])
        self.create_graph(pool("prefill"), pool("decode", 2))
        planner = self.planner(OBSERVE, env={"DYN_KUBE_DISCOVERY_MODE": "container"})
        self.wait_all_engines_report(planner)
        unready = [{"op": "replace", "path": "/status/containerStatuses/0/ready", "value": False}]
        self.api.patch("pods", self.pods("Decode")[0] + "/status", unready)
        self.wait_decode_workers(planner, 1)

    @eras("april", "august")
    def test_starts_before_the_operator_has_created_workers(self):
        self.operator.paused = True
        self.create_graph(wait=False)
        planner = self.planner()
        self.assertIn("engines", planner.state()["missing"])
        self.operator.paused = False
        self.wait_graph_ready()
        self.assert_scales_up()

    @eras("april", "august")
    def test_follows_a_rolling_update_to_new_workers_and_cards(self):
        self.create_graph()
        planner = self.planner({"max_gpu_budget": 3, "optimization_target": "latency"})
        planner.wait_ready()
        self.assertEqual(planner.decisions(), [])
        self.engines.runtime_config["total_kv_blocks"] = 600  # The calm load fills more than half of this.
        self.update_pool(pool("decode", image="registry.invalid/next"))
        until(lambda: self.replicas("Decode") == 2, "the smaller KV cache causes a scale-up")
        self.wait_graph_ready()
        self.wait_all_engines_report(planner)

    @slow
    def test_lists_workers_in_pages(self):
        self.create_graph(pool("prefill"), pool("decode", 60))
        self.wait_all_engines_report(self.planner(OBSERVE | {"max_gpu_budget": 64}))
        self.assertTrue(any("continue=" in event["requestURI"] for event in self.audit()))

    @slow
    def test_watches_outlast_two_compactions_without_a_change(self):
        self.create_graph()
        planner = self.planner({"kubernetes.poll_interval_s": 5})
        planner.wait_ready()
        for _ in range(66):  # The API server compacts its history every 5 minutes.
            time.sleep(10)
            self.assertEqual(planner.state()["discovery"]["workers"], {"prefill": 1, "decode": 1})
        self.assert_scales_up()
        self.wait_all_engines_report(planner)
