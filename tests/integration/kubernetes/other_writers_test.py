"""Grove, GitOps tools and autoscalers beside the planner."""

import json

from events_test import assert_describes
from graph_case import GraphCase
from harness import graphs
from harness.api import GRAPHS
from harness.case import GRAPH, UP_AND_DOWN
from harness.support import DATA, until


class OtherWriters(GraphCase):
    def create_on_grove(self, *pools: dict, min_available: int) -> None:
        manifest = graphs.manifest(self.era, GRAPH, [graphs.pool("frontend"), *pools])
        for component in manifest["spec"]["components"][1:]:
            component["minAvailable"] = min_available
            self.operator.extra_status[component["name"]] = {"componentKind": "PodClique"}
        self.api.create(manifest)
        self.wait_graph_ready()

    def test_min_available_is_the_least_count(self):
        self.create_on_grove(graphs.pool("decode", 3, adapter=True), min_available=2)
        planner = self.ready_planner(UP_AND_DOWN | {"mode": "decode"})
        self.wait_replicas("Decode", 2)
        self.wait_ticks(planner, 5)
        self.assertEqual([decision["decode"] for decision in planner.decisions()], [2])

    def test_an_unused_pool_on_grove_goes_to_zero_only_if_that_is_allowed(self):
        self.create_on_grove(graphs.pool("decode", name="Spot"), graphs.pool("decode", 0, name="Backup"), min_available=1)
        settings = UP_AND_DOWN | {"mode": "decode", "pools": [{"name": "spot", "component": "Spot", "price": 1, "min_replicas": 1},
                                                              {"name": "backup", "component": "Backup", "price": 5}]}
        planner = self.ready_planner(settings)
        self.wait_record(planner, "decode", desired=2, ready=2)
        self.wait_ticks(planner, 3)
        self.assertEqual((self.replicas("Backup"), planner.state()["stages"]["decode"]["pools"][1]["replicas"]), (1, 1))
        self.assertEqual(planner.stop(), 0)
        self.engines.set_load("decode", "idle")
        self.planner(settings | {"kubernetes.grove_scale_to_zero": True, "kubernetes.leader_election": False})
        self.wait_replicas("Backup", 0)

    def test_settings_that_would_have_no_effect_are_refused(self):
        for name, under_dynamo in (("kubernetes.grove_scale_to_zero", "requires environment: kubernetes and preset: dynaplan"),
                                   ("kubernetes.watch_nodes", "needs the default policy")):
            self.assertIn(f"{name}: {under_dynamo}", self.refusal({name: True, "preset": "dynamo"}))
            self.assertIn(f"{name}: requires environment: kubernetes", self.refusal({name: True, "environment": "virtual"}))

    def test_a_count_that_is_reset_again_and_again_is_reported(self):
        self.create_graph()
        planner = self.ready_planner({"min_endpoint": 1, "decode_min_endpoint": 2, "policy.guard_deadline_s": 1})
        for reversals in (1, 2, 3):
            self.assertNotIn("CountReverted", planner.err.text)
            self.wait_replicas("Decode", 2)
            self.wait_record(planner, "decode", ready=2)
            self.scale("Decode", 1)
            until(lambda: planner.metric("dynaplan_kubernetes_reversals_total") == reversals, "the reversal is counted")
        message = r"Scaling does not take effect \(CountReverted: another writer has undone the count 3 times"
        assert_describes(self, GRAPHS, GRAPH, "Warning", "ScaleNotApplied", "Decode: " + message)
        self.assertRegex(planner.call("GET", "/v1/explain")[1]["roles"]["decode"]["conclusion"], message)

    def test_an_autoscaler_of_an_adapter_is_reported(self):
        self.create_graph(graphs.pool("frontend"), graphs.pool("decode", adapter=True))
        target = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoGraphDeploymentScalingAdapter", "name": f"{GRAPH}-decode"}
        self.api.create({"kind": "HorizontalPodAutoscaler", "metadata": {"name": "rival"},
                         "spec": {"maxReplicas": 2, "scaleTargetRef": target}})
        self.planner({"mode": "decode"}).err.wait_for(f"'rival' also scales dynamographdeploymentscalingadapter/{GRAPH}-decode")

    def test_server_side_apply_without_replicas_changes_the_image_and_keeps_the_count(self):
        if not DATA:
            self.skipTest("needs the schema of the real definitions in DYNAPLAN_DATA")

        def apply(image: str) -> None:
            manifest = graphs.manifest(self.era, GRAPH, [graphs.pool("frontend"), graphs.pool("decode", image=image)])
            del manifest["spec"]["components"][1]["replicas"]
            (self.folder / "graph.json").write_text(json.dumps(manifest | {"apiVersion": "nvidia.com/v1beta1"}))
            self.run_tool("kubectl", "apply", "--server-side", "--force-conflicts", "--field-manager=gitops",
                          "-f", self.folder / "graph.json")
        apply("registry.invalid/old")
        planner = self.planner({"mode": "decode", "min_endpoint": 3})
        until(lambda: graphs.pools(self.graph())["Decode"].get("replicas") == 3, "the planner sets the count")
        self.assertEqual(planner.stop(), 0)
        apply("registry.invalid/new")
        decode = graphs.pools(self.graph())["Decode"]
        self.assertEqual((graphs.main_container(decode)["image"], decode["replicas"]), ("registry.invalid/new", 3))
