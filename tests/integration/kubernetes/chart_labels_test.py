"""Where the chart lets labels apply, who can install it, and what an upgrade keeps."""

import json
import os
import subprocess
from typing import Any

import yaml

from chart_test import CHART
from harness.case import slow
from harness.definitions import schemaless
from harness.support import ROOT, until
from labels_test import FAST, TARGETS, LabelCase, wait_told

Values = dict[str, Any]
RELEASED_CHART = "tests/stored/chart-0.5.0/dynaplan-0.5.0.tgz"
OPTIONAL_KINDS = {"leaderworkerset.x-k8s.io": "LeaderWorkerSet", "keda.sh": "ScaledObject"}
SAMPLES: dict[str, list[Any]] = {"boolean": [True, False], "integer": [0, 2, 30], "number": [0.5, 30], "string": ["a"],
                                 "array": [["tcp://127.0.0.1:1"]]}


def entry(name: str, **more: Any) -> Values:
    return {"name": name, "kubernetes": {"decode_workload": f"deployment/{name}"}} | more


def listing(*names: str) -> Values:
    return {"mode": "agg", "deployments": [entry(name) for name in names]}


def watching(*namespaces: str) -> Values:
    return {"kubernetes": {"discover_namespaces": list(namespaces)}}


def without_patch_on_pods(rule: Values) -> Values:
    return rule | {"verbs": [verb for verb in rule["verbs"] if verb != "patch"]} if rule["resources"] == ["pods"] else rule


class ReleaseCase(LabelCase):
    def helm(self, command: str, config: Values | None = None, chart: str = CHART, check: bool = True,
             **values: Any) -> subprocess.CompletedProcess[str]:
        (file := self.folder / "values.json").write_text(json.dumps({
            "image": {"repository": "registry.invalid/dynaplan"}, "persistence": {"enabled": True}, "config": config or {}, **values}))
        return self.run_tool("helm", *command.split(), "dynaplan", chart, "--values", file, check=check)

    def install(self, config: Values | None = None, **values: Any) -> str:
        """Returns the notes."""
        return self.helm("upgrade --install", config, **values).stdout

    def rendered(self, config: Values, **values: Any) -> str:
        return yaml.safe_load(self.helm("template --show-only=templates/configmap.yaml", config, **values).stdout)["data"]["planner.yaml"]

    def installed(self) -> Values:
        return yaml.safe_load(self.api.get("configmaps", "dynaplan")["data"]["planner.yaml"])

    def watched(self) -> list[str]:
        return self.installed().get("kubernetes", {}).get("discover_namespaces", [])

    def optional_groups(self) -> set[str]:
        rules = self.api.get("roles", f"dynaplan.{self.namespace}.discovery")["rules"]
        return {rule["apiGroups"][0] for rule in rules} & OPTIONAL_KINDS.keys()

    def set_optional_kinds(self, installed: bool) -> None:
        for group, kind in OPTIONAL_KINDS.items():
            name = f"{kind.lower()}s.{group}"
            self.shell(f"kubectl delete customresourcedefinition {name} --ignore-not-found")
            if installed:
                self.cluster.define([schemaless(kind, ["v1"], {}, group)])
            until(lambda: (group in self.shell("kubectl api-versions")) == installed, f"API discovery knows about {group}")


class Namespaces(ReleaseCase):
    def test_a_first_installation(self) -> None:
        own, single = self.namespace, {"kubernetes": {"decode_workload": "deployment/a"}}
        cases: list[tuple[Values, Values, list[str]]] = [
            ({}, {}, [own]), (listing("a"), {}, [own]), (watching("a"), {}, ["a", own]), (watching("*"), {}, ["*"]),
            (listing("a") | {"kubernetes.namespace": "llm"}, {}, ["llm"]), (single, {}, []), ({}, {"graph": "g"}, []),
            (listing("a"), {"discoverOwnNamespace": False}, []), (watching("a"), {"discoverOwnNamespace": False}, ["a"]),
            (listing("a") | watching(), {}, []), (listing("a") | {"preset": "dynamo"}, {}, []),
            (listing("a"), {"extraArgs": ["--set", "optimization_target=latency"]}, []),
            (listing("a"), {"extraArgs": ["--optimization-target", "load"]}, []), (listing("a"), {"rbac": {"create": False}}, []),
            (listing("a"), {"rbac": {"create": False}, "discoverOwnNamespace": True}, [own])]
        for config, values, expected in cases:
            with self.subTest(config=config, values=values):
                kubernetes = yaml.safe_load(self.rendered(config, **values)).get("kubernetes", {})
                self.assertEqual(kubernetes.get("discover_namespaces", []), expected)
        self.assertIn("leaves no model", self.helm("template", check=False, discoverOwnNamespace=False).stderr)
        self.assertIn("config.deployments", self.helm("template", single, check=False, discoverOwnNamespace=True).stderr)

    def test_an_upgrade_names_what_it_stops_scaling(self) -> None:
        team, own = self.team("a"), self.namespace
        self.add(self.api, "chat", TARGETS, replicas=0)
        self.add(self.api, "unlabelled", replicas=0)
        self.add(team, "code", TARGETS, kind="StatefulSet", replicas=0)

        def dropped(config: Values, **values: Any) -> list[str]:
            warning = self.install(config, **values).partition("no longer scaled")[2]
            return [line.strip() for line in warning.splitlines()[1:] if line.strip()]

        self.assertEqual(dropped({}), [])
        self.assertEqual(dropped(listing("a", "b") | watching(team.namespace)), [])
        self.assertEqual(dropped({"deployments": [entry("a") | {"name": "renamed"}]}),
                         [f"deployments/b in {own}, of the entry b, unless it has the label dynaplan/managed=true",
                          f"labelled workloads in {team.namespace}", f"statefulsets/code in {team.namespace}"])
        for config, values in (({"kubernetes": {"decode_workload": "deploy/a"}}, {}), ({}, {"graph": "g"}),
                               ({}, {"graph": "g", "fullnameOverride": "other"}), (listing("a") | {"preset": "dynamo"}, {})):
            self.assertIn(f"would stop scaling the labelled deployments/chat in {own}, because",
                          self.helm("upgrade", config, check=False, **values).stderr)
        self.assertEqual(self.watched(), [own])
        self.assertEqual(dropped({}, graph="g", discoverOwnNamespace=False),
                         [f"deployments/a in {own}, of the entry renamed", f"labelled workloads in {own}", f"deployments/chat in {own}"])
        self.assertEqual(dropped(watching("*")), [f"dynamographdeployments/g in {own}"])
        lines = dropped(watching(team.namespace))
        self.assertEqual(([line for line in lines if line.endswith((own, team.namespace))], self.watched()), ([], [team.namespace, own]))
        self.assertIn("labelled workloads in all other namespaces", lines)
        self.assertEqual(dropped({}, rbac={"lookupWorkloads": False}), [f"labelled workloads in {team.namespace}"])
        self.assertEqual(dropped({"kubernetes": {"decode_workload": "deploy/chat"}}), [f"labelled workloads in {own}"])
        self.assertEqual(["No model is scaled" in self.install(rbac={"create": False}) for _ in range(2)], [True, False])

    def test_the_mode_follows_from_the_workloads_or_is_refused(self) -> None:
        both = {"name": "b", "kubernetes": {"decode_workload": "deploy/d", "prefill_workload": "deploy/p"}}
        pooled = {"name": "c", "pools": [{"name": "spot", "workload": "deploy/spot"}]}
        text = self.rendered({"deployments": [entry("a"), both, pooled, entry("e", mode="decode")]})
        self.assertEqual([one.get("mode") for one in yaml.safe_load(text)["deployments"]], ["agg", None, "agg", "decode"])
        (file := self.folder / "planner.yaml").write_text(text)
        self.run_tool(self.dynaplan, "config", "show", "--config", file, "--deployment", "a")
        self.assertNotIn("mode:", self.rendered({"deployments": [entry("a")]}, extraArgs=["--mode=decode"]))
        for config in ({"mode": "disagg", "deployments": [entry("b")]}, {"mode": "agg", "deployments": [both]},
                       {"deployments": [{"name": "b", "kubernetes": {"prefill_workload": "deploy/p"}}]}):
            self.assertRegex(self.helm("template", config, check=False).stderr, r"config.deployments: b: mode \w+ needs workloads for")

    @slow
    def test_no_default_of_a_valid_list_makes_labels_invalidate_the_file(self) -> None:
        def is_valid(config: Values | str) -> bool:
            (file := self.folder / "planner.yaml").write_text(config if isinstance(config, str) else json.dumps(config))
            result = subprocess.run([self.dynaplan, "config", "check", file], capture_output=True, text=True, env={})
            return result.returncode == 0 and "has no effect without scrape.targets" not in result.stdout + result.stderr

        def samples(properties: Values, prefix: str = "") -> list[tuple[str, Any]]:
            found = []
            for name, one in properties.items():
                found += samples(one.get("properties", {}), f"{prefix}{name}.")
                values = one.get("enum") or [value for kind, some in SAMPLES.items() if kind in one.get("type", "") for value in some]
                found += [(prefix + name, value) for value in values]
            return found

        # Some defaults are valid only together with settings of the entry.
        own = {"gateway": {"preset": "llm-d", "scrape_urls": ["http://127.0.0.1:1/metrics"]}, "total_gpu_power_limit": 9000,
               "enable_power_awareness": True}
        graph = {"environment": "kubernetes", "deployments": [{"name": "a", "kubernetes": {"graph": "g"}} | own]}
        conflicts = 0
        for name, value in samples(json.loads((ROOT / "proto/config.schema.json").read_text())["properties"]):
            config = graph | {name: value}
            if not is_valid(config | {"kubernetes.discover_namespaces": ["a"]}) and is_valid(config):
                conflicts += 1
                with self.subTest(name=name, value=value):
                    self.assertTrue(is_valid(self.rendered(config)))
        self.assertGreater(conflicts, 20)


class NamespaceAdmin(ReleaseCase):
    def setUp(self) -> None:
        super().setUp()
        self.shell("kubectl create rolebinding owner --clusterrole=admin --user=owner")
        until(lambda: self.run_tool("kubectl", "auth", "can-i", "create", "roles", "--as=owner", check=False).returncode == 0,
              "the admin has their rights")
        self.command = "upgrade --install --kube-as-user=owner"

    def test_without_the_optional_kinds_no_value_is_needed(self) -> None:
        self.set_optional_kinds(False)
        self.add(self.api, "chat", TARGETS | {"dynaplan/min_endpoint": "2"})
        self.helm(self.command)
        self.server = self.run_pod(self.planner_pods()[0], FAST)
        until(lambda: self.desired(name="chat") == 2, "chat has its minimum")
        self.assertIn(f"deployments/chat in {self.namespace}", self.helm(self.command, listing("a"), discoverOwnNamespace=False).stdout)

    def test_values_leave_out_the_kinds_on_which_the_admin_has_no_rights(self) -> None:
        self.set_optional_kinds(True)
        self.addCleanup(self.set_optional_kinds, False)
        self.assertIn("attempting to grant RBAC permissions not currently held", self.helm(self.command, check=False).stderr)
        without = {"leaderWorkerSets": False, "scaledObjects": False}
        self.helm(self.command, rbac=without)
        self.assertEqual(self.optional_groups(), set())
        self.add(self.api, "chat", TARGETS | {"dynaplan/min_endpoint": "2"})
        self.server = self.run_pod(self.planner_pods()[0], FAST)
        until(lambda: self.desired(name="chat") == 2, "chat has its minimum")
        self.install()
        self.assertEqual(self.optional_groups(), OPTIONAL_KINDS.keys())
        self.assertIn(f"labelled LeaderWorkerSets in {self.namespace}", self.install(rbac=without))
        for group in OPTIONAL_KINDS:
            self.assertIn(group, self.helm("template").stdout, "without a cluster, the chart must assume that the kind is installed")


class ReleasedChart(ReleaseCase):
    def test_an_upgrade_keeps_scaling(self) -> None:
        """DYNAPLAN_PREVIOUS can name the source of a release in which tools/package has run. Its chart and program then come first."""
        def assert_scales_to(replicas: int) -> None:
            self.shell(f"kubectl annotate --overwrite deployment chat dynaplan/min_endpoint={replicas}")
            until(lambda: self.desired(name="chat") == replicas, f"chat has {replicas} replicas")

        def uids() -> list[str]:
            return [one["metadata"]["uid"] for resource in ("leases", "persistentvolumeclaims") for one in self.api.items(resource)]

        def cost() -> float:
            return self.server.call("GET", "/deployments/chat/v1/usage")[1]["total"]["cost"]

        self.set_optional_kinds(False)
        self.add(self.api, "chat", TARGETS)
        self.add(self.api, "code", TARGETS)
        current, chart = self.dynaplan, RELEASED_CHART
        if previous := os.environ.get("DYNAPLAN_PREVIOUS"):
            self.dynaplan, chart = f"{previous}/build-release/src/app/dynaplan", f"{previous}/tools/deploy/helm/dynaplan"
        self.helm("install", {"price": 2.5}, chart)
        self.server = self.run_pod(self.planner_pods()[0], FAST)
        assert_scales_to(2)
        wait_told(self.api, "code", "Accepted")
        until(lambda: self.api.get("leases", "code-dynaplan"), "code has a Lease")
        self.run_tool(self.dynaplan, "pause", "code", "--replicas", "3", "--url", self.server.url)
        spent = until(cost, "the ledger has a cost")
        kept = uids()

        self.assertNotIn("WARNING", self.run_tool("helm", "upgrade", "dynaplan", CHART, "--reuse-values").stdout)
        self.assertEqual(self.optional_groups(), set())
        assert_scales_to(3)
        self.dynaplan = current
        self.restart()
        assert_scales_to(4)
        until(lambda: (self.rows().get("code", {}).get("pause") or {}).get("decode") == 3, "code is still pinned")
        self.assertGreater(cost(), spent)
        self.assertEqual(uids(), kept)
        self.assert_no_denials()

    def test_an_upgrade_changes_nothing_but_the_right_to_patch_pods(self) -> None:
        def state() -> tuple:
            return self.installed(), [(role["metadata"]["name"], [without_patch_on_pods(rule) for rule in role["rules"]])
                                      for api in (self.api, team) for role in api.items("roles")]

        self.set_optional_kinds(True)
        self.addCleanup(self.set_optional_kinds, False)
        team = self.team("a")
        for config in (listing("a"), watching(team.namespace), listing("a") | watching(team.namespace), {},
                       {"mode": "agg", "advisory": True, "kubernetes": {"decode_workload": "deploy/a"}}):
            with self.subTest(config):
                self.helm("upgrade --install", config, RELEASED_CHART)
                before = state()
                for notes in (self.install(config), self.install(config)):
                    self.assertNotIn("WARNING", notes)
                    self.assertEqual("has no effect in the namespace" in notes, bool(config))
                self.assertEqual(state(), before)

    def test_a_release_that_has_lost_its_labels_gets_them_back(self) -> None:
        self.helm("install", {"deployments": [entry("a")]}, RELEASED_CHART)
        self.assertIn("set discoverOwnNamespace=true", self.install({"deployments": [entry("a")]}))
        self.install({"deployments": [entry("a")]}, discoverOwnNamespace=True)
        self.assertEqual(self.watched(), [self.namespace])
