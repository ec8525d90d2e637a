"""What the planner finds out from a graph when it starts."""

from graph_case import GraphCase
from harness.case import eras
from harness.graphs import MODEL, pool
from harness.support import until


class Start(GraphCase):
    @eras("april")
    def test_single_worker_of_a_v1alpha1_graph_is_scaled_without_naming_the_version(self):
        self.assertIn("v1beta1", [entry["version"] for entry in self.api.request("GET", "/apis/nvidia.com")["versions"]])
        self.create_graph(pool("frontend"), pool("worker"))
        self.assertEqual(self.refusal().count("no pool found for prefill"), 1)
        self.ready_planner({"mode": "agg", "min_endpoint": 2})
        self.wait_replicas("Worker", 2)

    @eras("april")
    def test_workers_of_a_graph_with_a_dot_are_found(self):
        self.create_graph(name="qwen3-0.6b")
        for namespace in (None, f"{self.namespace}-qwen3-0.6b"):
            planner = self.ready_planner(graph="qwen3-0.6b", env={"DYN_NAMESPACE": namespace})
            self.assertEqual(len(planner.state()["engines"]), 2)

    @eras("april")
    def test_configured_transport_is_kept(self):
        self.use_nats()
        self.create_graph()
        planner = self.planner({"bus.transport": "zmq"})
        until(lambda: any("NATS_SERVER" in remark for remark in planner.state()["discovery"]["remarks"]), "the remedy is named")
        self.assertEqual(planner.state()["bus"]["transport"], "zmq event")

    def test_arguments_need_not_name_the_model(self):
        cases = {"variable": ({"args": ["--model", "${MODEL}"]}, {"model_name": MODEL}),
                 "command": ({"command": ["worker", "--model", MODEL], "args": []}, {}),
                 "file": ({"args": ["--config", "engine.yaml"]}, {}),
                 "script": ({"command": ["sh", "-c"], "args": ["# Don't download.\nworker --model \\\n  /weights\n"]}, {})}
        for name, (container, _) in cases.items():
            self.create_graph(pool("decode", **container), name=name, wait=False)
        for name, (_, settings) in cases.items():
            with self.subTest(name):
                self.wait_graph_ready(name)
                planner = self.ready_planner({"mode": "decode"} | settings, graph=name)
                self.assertEqual(planner.stop(), 0)
                self.assertNotRegex(planner.err.text, "could not be parsed|model_name|cannot be read|failed to (parse|read)")

    def test_another_planner_in_the_graph_gets_one_warning(self):
        self.create_graph(pool("prefill"), pool("decode"), pool("planner"))
        for env, warnings in (({}, 1), ({"POD_NAME": self.pods("Planner")[0]}, 0), ({"DYN_PARENT_DGD_K8S_NAMESPACE": self.namespace}, 0)):
            planner = self.ready_planner(env=env)
            until(lambda: planner.metric("dynaplan_kubernetes_available"), "the graph was read")
            planner.stop()
            self.assertEqual(sum("'Planner'" in line and "replicas: 0" in line for line in planner.err.lines), warnings, env)
