"""Runs the commands of the Kubernetes guide."""

import re

from harness.case import eras, shipped_rbac
from harness.definitions import GRAPH_VERSION
from harness.graphs import pool
from harness.pods import PodCase
from harness.support import ROOT, until

GUIDE = (ROOT / "docs/guides/kubernetes.md").read_text()
SCRIPTS = {section.partition("\n")[0]: "".join(re.findall(r"```sh\n(.*?)```", section, re.S))
           for section in re.split(r"^#+ ", GUIDE, flags=re.M) if "```sh" in section}
REPLACE = "Replace the graph's Planner"
HELM = ("Install with Helm", "Workers that publish on NATS", "Add a standby")
PLAIN = ("Apply the plain manifests", "Permissions")
NEEDS_CONTAINER = "Check the planner"


class Guide(PodCase):
    def run_sections(self, *titles: str, nats: str = "") -> None:
        self.run_tool("env", f"NAMESPACE={self.namespace}", "REGISTRY=registry.invalid", f"NATS_SERVER={nats}",
                      "sh", "-euc", "".join(SCRIPTS[title] for title in titles))

    def test_every_section_with_commands_is_covered(self):
        self.assertEqual(set(SCRIPTS), {REPLACE, *HELM, *PLAIN, NEEDS_CONTAINER, *GRAPH_VERSION.values()})

    def test_granting_leases_to_the_operators_account(self):
        self.run_sections(REPLACE)
        account = f"--as=system:serviceaccount:{self.namespace}:planner-serviceaccount"
        until(lambda: self.run_tool("kubectl", "auth", "can-i", "update", "leases", account, check=False).returncode == 0, "it has access")

    @eras("april", "august")
    def test_stopping_the_graphs_planner(self):
        self.create_graph(pool("frontend"), pool("planner"), pool("decode"))
        self.run_sections(GRAPH_VERSION[self.era])
        self.assertEqual([self.replicas(name) for name in ("Frontend", "Planner", "Decode")], [1, 0, 1])

    @eras("april")
    def test_helm(self):
        nats = self.use_nats()
        self.create_graph()
        self.run_sections(*HELM, nats=nats)
        self.run_pod(self.planner_pods(2)[0])
        self.assert_scales_up()

    def test_plain_manifests(self):
        self.run_sections(*PLAIN)
        # Logs and port forwarding need a real kubelet, so only their target is checked.
        (target,) = {line.split()[2] for line in SCRIPTS[NEEDS_CONTAINER].splitlines()}
        self.run_tool("kubectl", "get", target)

    def test_the_table_of_permissions_is_the_role(self):
        rows = re.findall(r"^\| `([\w.]+)` \| `([\w/]+)` \| ([a-z, ]+) \|", GUIDE, re.M)
        self.assertEqual([{"apiGroups": [group], "resources": [resource], "verbs": verbs.split(", ")} for group, resource, verbs in rows],
                         shipped_rbac()["Role"]["rules"])
