"""The Helm chart, installed on the API server."""

import json
import shutil

import yaml

from harness.case import UP_AND_DOWN, shipped_rbac
from harness.definitions import schemaless
from harness.pods import PodCase
from harness.support import ROOT, until
from harness.workloads import pod_template

CHART = "tools/deploy/helm/dynaplan"
REQUIRED = {"graph": "my-graph", "image": {"repository": "registry.invalid/dynaplan"}}


def nested(settings: dict) -> dict:
    result = {}
    for name, value in settings.items():
        section, _, key = name.rpartition(".")
        (result.setdefault(section, {}) if section else result)[key] = value
    return result


class Chart(PodCase):
    def helm(self, *command: str, check: bool = True, **values):
        file = self.folder / "values.json"
        file.write_text(json.dumps(REQUIRED | values))
        return self.run_tool("helm", *command, "--values", file, check=check)

    def install(self, chart=CHART, **values) -> None:
        self.helm("upgrade", "--install", "dynaplan", chart, **values)

    def test_the_pod_scales_a_graph_up_and_down(self):
        self.create_graph()
        self.install(config=nested(UP_AND_DOWN) | {"capabilities": {"decode": {"max_kv_tokens": 2000000}}})
        self.assertEqual(self.api.get("roles", "dynaplan")["rules"], shipped_rbac()["Role"]["rules"])
        self.run_pod(self.planner_pods()[0]).wait_ready()
        self.assert_scales_up_and_down()

    def test_two_replicas_are_ready_and_the_standby_takes_over(self):
        self.create_graph()
        self.install(replicas=2, config=nested(UP_AND_DOWN))
        self.assertIn("leader_election: true", self.api.get("configmaps", "dynaplan")["data"]["planner.yaml"])
        self.assertIsNotNone(self.api.get("poddisruptionbudgets", "dynaplan"))
        first, second = self.planner_pods(2)
        leader = self.run_pod(first)
        leader.wait_ready()
        self.assertFalse(self.run_pod(second).state()["leader"])
        self.assertEqual(leader.stop(), 0)
        self.assert_scales_up()
        self.assertIn(second["metadata"]["name"], self.api.get("leases", "my-graph-dynaplan")["spec"]["holderIdentity"])

    def test_a_changed_configuration_replaces_the_pod(self):
        self.install()
        before = self.planner_pods()[0]["metadata"]["name"]
        self.install(config={"log": {"level": "error"}})
        until(lambda: self.planner_pods()[0]["metadata"]["name"] != before, "the pod is replaced")

    def test_the_packaged_chart_installs_with_monitoring_and_a_volume(self):
        self.cluster.define([schemaless(kind, ["v1"], {}, "monitoring.coreos.com") for kind in ("ServiceMonitor", "PrometheusRule")])
        copy = shutil.copytree(ROOT / CHART, self.folder / "dynaplan", symlinks=True)
        self.helm("lint", "--strict", copy)
        self.run_tool("helm", "package", copy, "--destination", self.folder)
        enabled = {"enabled": True, "labels": {"release": "prometheus"}}
        self.install(next(self.folder.glob("*.tgz")), serviceMonitor=enabled, prometheusRule=enabled,
                     persistence={"enabled": True, "storageClass": "fast", "size": "2Gi"})
        rule, monitor, service, claim = (self.api.get(resource, "dynaplan")
                                         for resource in ("prometheusrules", "servicemonitors", "services", "persistentvolumeclaims"))
        (pod,) = self.planner_pods()
        self.assertEqual(rule["spec"], yaml.safe_load((ROOT / "tools/monitoring/alert-rules.yaml").read_text()))
        self.assertEqual({obj["metadata"]["labels"]["release"] for obj in (rule, monitor)}, {"prometheus"})
        self.assertLessEqual(monitor["spec"]["selector"]["matchLabels"].items(), service["metadata"]["labels"].items())
        self.assertEqual(monitor["spec"]["endpoints"][0]["port"], service["spec"]["ports"][0]["name"])
        self.assertLessEqual(service["spec"]["selector"].items(), pod["metadata"]["labels"].items())
        self.assertEqual((claim["spec"]["storageClassName"], claim["spec"]["resources"]["requests"]["storage"]), ("fast", "2Gi"))
        self.assertIn({"name": "state", "persistentVolumeClaim": {"claimName": "dynaplan"}}, pod["spec"]["volumes"])
        self.assertIn(pod["spec"]["containers"][0]["image"].rpartition(":")[2], self.run_tool(self.dynaplan, "--version").stdout)

    def test_optional_values_reach_the_pod_and_the_role(self):
        placement = {"imagePullSecrets": [{"name": "pull"}], "nodeSelector": {"pool": "cpu"}, "priorityClassName": "high",
                     "tolerations": [{"operator": "Exists"}], "affinity": {"nodeAffinity": {}}}
        rule = {"apiGroups": ["nvidia.com"], "resources": ["dynamographdeployments"], "verbs": ["list"]}
        variable, mount = {"name": "A", "value": "b"}, {"name": "profile", "mountPath": "/profile"}
        self.install(**placement, extraArgs=["--itl=30"], extraEnv=[variable], extraVolumeMounts=[mount], metrics={"port": 9100},
                     extraVolumes=[{"name": "profile", "emptyDir": {}}], podLabels={"team": "a"}, podAnnotations={"note": "b"},
                     serviceAccount={"create": False, "name": "default"}, rbac={"extraRules": [rule]},
                     persistence={"enabled": True, "existingClaim": "mine"},
                     config={"kubernetes": {"discovery_mode": "container"}, "journal": {"dir": None}})
        template = self.api.get("deployments", "dynaplan")["spec"]["template"]
        container = template["spec"]["containers"][0]
        self.assertEqual({name: template["spec"][name] for name in placement}, placement)
        self.assertEqual([container[name][-1] for name in ("args", "env", "volumeMounts")], ["--itl=30", variable, mount])
        self.assertEqual((template["metadata"]["labels"]["team"], template["metadata"]["annotations"]["note"]), ("a", "b"))
        self.assertIn({"name": "state", "persistentVolumeClaim": {"claimName": "mine"}}, template["spec"]["volumes"])
        self.assertEqual(self.api.items("persistentvolumeclaims"), [])
        self.assertEqual(self.api.get("rolebindings", "dynaplan")["subjects"][0]["name"], "default")
        rules = self.api.get("roles", "dynaplan")["rules"]
        self.assertIn(rule, rules)
        self.assertIn(["pods"], [entry["resources"] for entry in rules])
        config = yaml.safe_load(self.api.get("configmaps", "dynaplan")["data"]["planner.yaml"])
        self.assertEqual((config["metric_reporting_prometheus_port"], container["ports"][0]["containerPort"]), (9100, 9100))
        self.assertIsNone(config["journal"]["dir"])

    def test_names_labels_and_annotations_reach_every_object(self):
        digest, note = "sha256:" + "0" * 64, {"annotations": {"note": "own"}}
        spread = [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway"}]
        values = {"fullnameOverride": "scaler", "nameOverride": "planner", "commonLabels": {"team": "a"}, "replicas": 2,
                  "commonAnnotations": {"note": "common"}, "image": REQUIRED["image"] | {"digest": digest}, "serviceAccount": note,
                  "service": note, "persistence": note | {"enabled": True, "accessMode": "ReadWriteMany"},
                  "topologySpreadConstraints": spread, "extraEnvFrom": [{"secretRef": {"name": "s"}}]}
        self.install(**values)
        for resource in ("configmaps", "deployments", "poddisruptionbudgets", "roles", "rolebindings", "services", "serviceaccounts",
                         "persistentvolumeclaims"):
            metadata = self.api.get(resource, "scaler")["metadata"]
            own = resource in ("services", "serviceaccounts", "persistentvolumeclaims")
            self.assertEqual((metadata["labels"]["team"], metadata["labels"]["app.kubernetes.io/name"], metadata["annotations"]["note"]),
                             ("a", "planner", "own" if own else "common"), resource)
        pod = self.api.get("deployments", "scaler")["spec"]["template"]
        container = pod["spec"]["containers"][0]
        self.assertEqual((pod["metadata"]["labels"]["team"], pod["spec"]["topologySpreadConstraints"]), ("a", spread))
        self.assertEqual((container["image"].partition("@")[2], container["envFrom"]), (digest, values["extraEnvFrom"]))

    def test_booleans_written_as_strings_give_the_same_role(self):
        def rules(advisory, deletion_cost):
            kubernetes = {"decode_workload": "deployment/a", "pod_deletion_cost": deletion_cost}
            self.install(graph="", config={"advisory": advisory, "ttft_ms": "300", "kubernetes": kubernetes})
            return self.api.get("roles", "dynaplan")["rules"]
        self.assertEqual(rules("false", "no"), rules(False, False))
        self.assertEqual(rules("Yes", "on"), rules(True, True))
        self.assertNotEqual(rules(False, False), rules(True, False))

    def test_the_right_to_create_events_can_be_turned_off(self):
        self.install(rbac={"events": False})
        self.assertEqual(self.api.get("roles", "dynaplan")["rules"],
                         [rule for rule in shipped_rbac()["Role"]["rules"] if rule["resources"] != ["events"]])

    def test_watch_nodes_gets_a_cluster_role(self):
        account = f"--as=system:serviceaccount:{self.namespace}:dynaplan"
        for watches in (True, False):
            self.install(config={"kubernetes": {"watch_nodes": watches}})
            until(lambda: (self.run_tool("kubectl", "auth", "can-i", "watch", "nodes", account, check=False).returncode == 0) == watches,
                  f"the right to watch nodes is {watches}")
        self.assertIsNone(self.api.get("clusterroles", f"dynaplan.{self.namespace}"))

    def test_only_whole_nodes_shows_the_pods_of_other_namespaces(self):
        whole = {"": ["nodes", "pods", "resourcequotas"], "scheduling.k8s.io": ["priorityclasses"]}
        for setting, groups in (("watch_nodes", {"": ["nodes"]}), ("whole_nodes", whole)):
            self.install(config={"kubernetes": {setting: True}})
            self.assertEqual(self.api.get("clusterroles", f"dynaplan.{self.namespace}")["rules"],
                             [{"apiGroups": [group], "resources": names, "verbs": ["list", "watch"]} for group, names in groups.items()])

    def test_only_a_planner_that_sets_deletion_costs_may_patch_pods(self):
        for config, patches in (({}, True), ({"advisory": True}, False), ({"kubernetes": {"pod_deletion_cost": False}}, False),
                                ({"preset": "dynamo"}, False), ({"optimization_target": "latency"}, False)):
            with self.subTest(config):
                role = yaml.safe_load(self.helm("template", CHART, "--show-only=templates/rbac.yaml", config=config).stdout.split("---")[1])
                self.assertEqual(["patch" in rule["verbs"] for rule in role["rules"] if rule["resources"] == ["pods"]], [patches])

    def test_openshift_assigns_the_ids(self):
        def context(*flags, **values):
            manifest = self.helm("template", CHART, "--show-only=templates/deployment.yaml", *flags, **values).stdout
            return yaml.safe_load(manifest)["spec"]["template"]["spec"]["securityContext"]
        openshift, rest = "--api-versions=security.openshift.io/v1", {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
        ids = dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"), 10001)
        self.assertEqual(context(), rest | ids)
        self.assertEqual(context(openshift), rest)
        self.assertEqual(context(openshift, podSecurityContext={"fsGroup": 1000680000}), rest | {"fsGroup": 1000680000})
        self.assertEqual(context(podSecurityContext=dict.fromkeys(ids)), rest)

    def test_the_role_names_each_workload(self):
        for kind, group, resource in (("sts", "apps", "statefulsets"), ("LeaderWorkerSet", "leaderworkerset.x-k8s.io", "leaderworkersets"),
                                      ("pools.v1beta1.example.com", "example.com", "pools")):
            with self.subTest(kind):
                named = ["get", "list", "watch", "patch"]
                self.install(graph="", config={"mode": "prefill", "kubernetes": {"prefill_workload": f"{kind}/p"}})
                rules = self.api.get("roles", "dynaplan")["rules"]
                self.assertIn({"apiGroups": [group], "resources": [resource], "resourceNames": ["p"], "verbs": named}, rules)
                self.assertIn(["p-dynaplan-prefill"], [rule.get("resourceNames") for rule in rules])
                self.assertIn({"apiGroups": [""], "resources": ["pods"], "verbs": ["list", "watch", "patch"]}, rules)

    def test_pools_get_only_the_rights_that_they_need(self):
        def grants(**values):
            self.helm("lint", "--strict", CHART, **values)
            self.install(**values)
            return {(rule["resources"][0], *rule.get("resourceNames", [])): rule["verbs"]
                    for rule in self.api.get("roles", "dynaplan")["rules"]}
        pools = [{"name": "spot", "price": 1.3, "workload": "deploy/a"}, {"name": 7, "price": 7, "workload": "sts/b"}]
        lease = f"dynaplan.{self.namespace}"
        self.assertEqual(grants(graph="", config={"mode": "agg", "pools": pools}), {
            ("deployments", "a"): ["get", "list", "watch", "patch"], ("deployments/scale", "a"): ["get", "patch"],
            ("statefulsets", "b"): ["get", "list", "watch", "patch"], ("statefulsets/scale", "b"): ["get", "patch"],
            ("endpointslices",): ["list", "watch"], ("pods",): ["list", "watch", "patch"], ("resourceclaims",): ["list", "watch"],
            ("leases", lease): ["get", "update"], ("leases",): ["create"], ("horizontalpodautoscalers",): ["list"],
            ("events",): ["create"]})
        config = yaml.safe_load(self.api.get("configmaps", "dynaplan")["data"]["planner.yaml"])
        self.assertEqual((config["pools"], config["kubernetes"]), (pools, {"lease_name": lease}))
        self.assertEqual(grants(config={"pools": [{"name": "spot", "component": "Spot"}]})[("pods",)], ["list", "watch", "patch"])

    def test_the_pod_scales_a_workload_in_another_namespace(self):
        other = self.closing(self.cluster.api(self.namespace + "-llm"))
        other.create({"kind": "Namespace", "metadata": {"name": other.namespace}})
        other.create({"kind": "Deployment", "metadata": {"name": "vllm"},
                      "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "vllm"}}, "template": pod_template()}})
        values = {"graph": "", "config": {"mode": "agg", "load_adjustment_interval": 1, "scrape": {"targets": [{"service": "vllm"}]},
                                          "kubernetes": {"namespace": other.namespace, "decode_workload": "deployment/vllm"}}}
        self.install(**values)
        self.run_pod(self.planner_pods()[0])
        until(lambda: other.get("deployments", "vllm")["spec"]["replicas"] == 1, "the Deployment has its minimum")
        self.assertIsNotNone(other.get("leases", "vllm-dynaplan"))
        self.assertEqual(self.api.items("roles"), [])
        self.helm("install", "dynaplan", CHART, "--namespace", other.namespace, **values)  # The same name does not clash.

    def test_invalid_values_are_refused(self):
        for values, message in (({"config": {"kubernetes": {"discover_namespaces": ["a"]}}}, "config.deployments"),
                                ({"image": {}}, "repository"), ({"replicas": 0}, "replicas"),
                                ({"replicaCount": 2}, "replicaCount"), ({"serviceAccount": {"create": False}}, "serviceAccount.name"),
                                ({"replicas": 2, "persistence": {"enabled": True}}, "ReadWriteMany"),
                                ({"persistence": {"existingClaim": "mine", "enabled": False}}, "persistence.enabled"),
                                ({"replicas": 2, "config": {"kubernetes": {"leader_election": False}}}, "requires leader election"),
                                ({"config": {"kubernetes": {"graph": "other"}}}, "set graph instead"),
                                ({"config": {"kubernetes": {"decode_workload": "deploy/a"}}}, "set either graph"),
                                ({"graph": "", "config": {"kubernetes": {"decode_workload": "pool/a"}}}, "PLURAL.GROUP/NAME"),
                                ({"config": {"pools": [{"name": "spot", "workload": "deploy/a"}]}}, "with graph a component"),
                                ({"graph": "", "config": {"pools": [{"name": "spot"}]}}, '"spot" needs a workload'),
                                ({"config": {"pools": [{"name": "spot", "component": "A", "price": -1}]}}, "price"),
                                ({"extraArgs": ["--set", "kubernetes.namespace=llm"]}, "set config.kubernetes.namespace"),
                                ({"extraEnv": [{"name": "DYN_PARENT_DGD_K8S_NAMESPACE", "value": "llm"}]}, "kubernetes.namespace"),
                                ({"config": {"max_gpu_budgets": 8}}, "max_gpu_budgets"), ({"config": {"ttft": "fast"}}, "ttft"),
                                ({"config": {"metric_reporting_prometheus_port": 9000}}, "metrics.port")):
            with self.subTest(values):
                result = self.helm("template", CHART, check=False, **values)
                self.assertNotEqual(result.returncode, 0)
                self.assertIn(message, result.stderr)
