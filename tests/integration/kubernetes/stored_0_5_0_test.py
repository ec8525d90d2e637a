"""Continues from what release 0.5.0 stored for two labelled models. See tests/stored/README.md."""

import json

from harness.support import ROOT, until
from labels_test import LabelCase, wait_told

FOLDER = ROOT / "tests/stored/release-0.5.0/kubernetes"
PAUSE, STAMP = "dynaplan/pause", "dynaplan/last-order"
LAST_ORDER = {"serial": 1798800810056, "value": "decode=4", "ended": "decode=2"}


class StoredObjects(LabelCase):
    """The pod templates must keep their digests, and so their port. No pod starts, so nothing uses that port."""

    def setUp(self) -> None:
        super().setUp()
        self.renamed = {"test-0": self.namespace}

    def stored(self, file: str) -> str:
        """With this test's namespace, and the UIDs of the restored objects."""
        text = (FOLDER / file).read_text()
        for old, new in self.renamed.items():
            text = text.replace(old, new)
        return text

    def restore(self, file: str) -> None:
        stored = json.loads(self.stored(file))
        kind, metadata = stored["kind"], stored["metadata"]
        # The controller creates no pods for a paused Deployment, and leaves its revision alone.
        created = self.api.create({"kind": kind, "spec": stored["spec"] | ({"paused": True} if kind == "Deployment" else {}),
                                   "metadata": {key: metadata.get(key) for key in ("name", "labels", "annotations")}})
        self.api.patch(kind.lower() + "s", metadata["name"], {"metadata": {"managedFields": metadata["managedFields"]}})
        self.renamed[metadata["uid"]] = created["metadata"]["uid"]

    def restore_volume_and_start(self) -> None:
        (journal := self.folder / "claims/dynaplan/journal").mkdir(parents=True)
        (journal / "_annotations.json").write_text(self.stored("_annotations.json"))
        self.start()

    def annotations(self, resource: str, name: str) -> dict:
        return (self.api.get(resource, name) or {}).get("metadata", {}).get("annotations", {})

    def assert_last_order_applies(self) -> None:
        until(lambda: (self.rows().get("code", {}).get("pause") or {}).get("decode") == 4, "code is pinned")
        self.wait_ticks("code", 2)
        stamp = json.loads(self.annotations("deployments", "code")[STAMP])
        self.assertEqual({key: stamp.get(key) for key in LAST_ORDER}, LAST_ORDER)
        self.assertEqual((self.desired(name="code"), self.vllm), (4, {}))

    def test_the_accepted_annotations_outlast_a_rollback(self) -> None:
        self.restore("chat.json")
        self.shell("kubectl annotate deployment chat dynaplan/tfft=1s")
        self.restore_volume_and_start()
        wait_told(self.api, "chat", "Refused", "scales the model chat with ttft 500 ms, itl 40 ms, max_endpoint 4, min_endpoint 3")
        self.shell("kubectl annotate --overwrite deployment chat dynaplan/tfft- dynaplan/max_endpoint=4")
        wait_told(self.api, "chat", "Accepted", "itl 50 ms, max_endpoint 4, min_endpoint 3. A rollback has removed dynaplan/min_endpoint")
        self.assertEqual((self.desired(name="chat"), self.vllm), (3, {}))

    def test_the_workload_gives_the_last_order_to_a_new_lease(self) -> None:
        self.restore("code.json")
        self.restore_volume_and_start()
        until(lambda: str(LAST_ORDER["serial"]) in str(self.annotations("leases", "code-dynaplan")), "the Lease has the order")
        self.assert_last_order_applies()

    def test_the_lease_gives_the_last_order_to_a_workload_that_was_rolled_back(self) -> None:
        self.restore("code-rolled-back.json")
        self.restore("code-lease.json")
        self.assertEqual(self.annotations("deployments", "code")[PAUSE], "decode=2")
        self.restore_volume_and_start()
        until(lambda: self.annotations("deployments", "code")[PAUSE] == "decode=4", "the annotation is repaired")
        self.assert_last_order_applies()
        decision = self.server.call("GET", "/deployments/code/v1/decisions/1")[1]
        self.assertEqual((decision["decode"], decision["state"]), (4, "acknowledged"))
