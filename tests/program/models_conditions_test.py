#!/usr/bin/env python3
"""The line of a model names its problem, and so do the Events and the metrics. Usage: models_conditions_test.py DYNAPLAN"""

import json
import shlex
import ssl
import subprocess
import time

from models_case import DYNAPLAN, ModelsCase, entry_of, run_cases

from fake_cluster_store import timestamp_of
from fake_models import QUICK, Models
from fake_vllm import FakeVllm
from live_programs import until


class Unwilling(Models):
    def carry_out(self, name: str, decision: dict) -> str:
        return "fail"


class Conditions(ModelsCase):
    def wait_line(self, planner, model: str, words: str) -> dict:
        planner.wait_for(lambda: words in planner.running()[model]["activity"], words, lambda: planner.running()[model]["conditions"])
        return planner.running()[model]

    def types(self, row: dict) -> list[str]:
        return [one["type"] for one in row["conditions"]]

    def engines_of(self, chat) -> dict:
        """The batcher of each pod."""
        servers = self.cluster.controllers.pod_servers
        return {pod.name: next(iter(servers[pod.namespace, pod.name].batchers.values())) for pod in chat.pods()}

    def test_a_refused_scale_up(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=1, rate=60, max_endpoint=4)
        fault = self.cluster.fail(403, resource="deployments/scale", verb="patch")
        planner = self.serve_scaling(chat)
        row = self.wait_line(planner, "a_chat", "Cannot scale to")
        self.assertIn("deployments/scale", row["activity"])
        self.assertEqual((row["conditions"][0]["type"], row["conditions"][0]["severity"]), ("ScaleNotApplied", "critical"))
        self.assertNotIn("decision store", json.dumps(planner.call("GET", "/deployments/a_chat/v1/explain")[1]))
        row = planner.wait_for(lambda: "TargetsMissed" in self.types(row := planner.running()["a_chat"]) and row, "late requests")
        self.assertNotIn("Scaling from", json.dumps(row))
        planner.wait_for(lambda: "is not applied" in planner.get("/deployments/a_chat/v1/explain")["roles"]["decode"]["conclusion"],
                         "the explanation agrees")
        planner.wait_for(lambda: chat.events("ScaleNotApplied"), "the Event")
        labels = {"deployment": "a_chat", "workload_namespace": "a", "condition": "ScaleNotApplied", "level": "critical"}
        self.assertIn(labels, planner.gauges("dynaplan_condition", "a_chat"))
        fault.end()
        planner.wait_for(lambda: all(one["type"] != "ScaleNotApplied" for one in planner.running()["a_chat"]["conditions"]), "it ends")

    def test_a_refused_scale_down_is_forgotten_when_the_load_needs_the_replicas(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=2, rate=2, max_endpoint=2)
        self.cluster.fail(403, resource="deployments/scale", verb="patch")
        planner = self.serve_scaling(chat, settings=QUICK)
        self.wait_line(planner, "a_chat", "Cannot scale to 1")
        chat.serving.rate = 60
        row = planner.wait_for(lambda: "MaximumReached" in self.types(row := planner.running()["a_chat"]) and row, "the maximum binds")
        self.assertNotIn("ScaleNotApplied", self.types(row))

    def test_engines_that_stop_answering(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=2, rate=10, min_endpoint=2, max_endpoint=2)
        planner = self.serve_scaling(chat)
        planner.wait_for(lambda: planner.running()["a_chat"]["attainment"], "an attainment")
        pages = dict(chat.serving.pages)
        chat.serving.pages.update(dict.fromkeys(pages, 503))
        row = self.wait_line(planner, "a_chat", "No engine has answered for")
        self.assertIn("503", row["activity"])
        self.assertIsNone(row["attainment"])
        chat.serving.pages.update(pages)
        self.wait_line(planner, "a_chat", "Keeping 2")

    def test_the_limit_that_binds_and_who_holds_the_gpus(self) -> None:
        code = self.cluster.add_model("a", "code", replicas=3, min_endpoint=3)
        chat = self.cluster.add_model("a", "chat", replicas=1, rate=150)
        own = self.cluster.add_model("b", "own", replicas=1, rate=150, label=None)
        planner = self.serve_scaling(code, chat, settings={"max_gpu_budget": 100, "namespace_budgets": {"a": {"max_gpus": 5}},
                                                           "deployments": [entry_of(own, max_gpu_budget=2)]})
        self.wait_line(planner, "a_chat", "by max_gpus of the namespace a, which is 5 (a_code has 3)")
        self.assertEqual(planner.running()["a_chat"]["conditions"][0]["remedy"], "Raise that budget.")  # no weight lowers a minimum
        row = self.wait_line(planner, "own", "by its own max_gpu_budget")
        self.assertRegex(row["activity"], "^Limited to 2 of")
        self.assertEqual(planner.running()["a_code"]["conditions"], [])

    def test_the_gpus_that_are_granted_to_a_failing_order(self) -> None:
        code = self.cluster.add_model("a", "code", replicas=1, min_endpoint=4)
        chat = self.cluster.add_model("b", "chat", replicas=1, rate=150)
        self.cluster.fail(403, namespace="a", resource="deployments/scale", verb="patch")
        planner = self.serve_scaling(code, chat, settings={"max_gpu_budget": 6})
        self.wait_line(planner, "b_chat", "by max_gpu_budget, which is 6 (a_code has 1 and awaits ")

    def test_an_overloaded_model_waits_for_the_gpus_of_spare_replicas(self) -> None:
        self.cluster.add_node("n1")
        chat = self.cluster.add_workload(self.cluster.manifest("a", "chat", replicas=7), nodes=["n1"] * 7, rate=3)
        code = self.cluster.add_workload(self.cluster.manifest("b", "code"), nodes=["n1"], rate=3)
        chat.serving.lingers = True
        settings = {"kubernetes.whole_nodes": True, "scale_down_window_s": 2, "scale_down_rate": 100}
        planner = self.serve_scaling(chat, code, settings=settings)
        planner.wait_for(lambda: planner.running()["a_chat"]["roles"]["decode"].get("spare") == 6, "6 replicas are spare")
        code.serving.rate = 60
        planner.wait_for(lambda: self.types(planner.running()["b_code"])[:2] == ["AwaitingGpus", "TargetsMissed"], "the wait comes first")

    def test_the_wait_after_a_start_is_not_blamed_on_the_fleet(self) -> None:
        """The budget waits for the count of a model whose engine does not answer."""
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"chat": 80, "code": 3}, QUICK | {"max_gpu_budget": 16}))
        models.fleets["code"].all[0].fault = "hang"
        models.serve()
        lines = set()
        until(lambda: lines.add(models.rows().get("chat", {}).get("activity", "")) or len(models.fleets["chat"].engines) > 1, "it scales")
        self.assertEqual([line for line in lines if line.startswith("Cannot scale")], [])

    def test_failed_decisions_end_when_the_fleet_has_their_count(self) -> None:
        models = self.enterContext(Unwilling(DYNAPLAN, self.folder, {"": 3}, QUICK | {"min_endpoint": 3}))
        models.serve()
        until(lambda: "ScaleNotApplied" in self.types(*models.rows().values()), "the decisions fail")
        models.fleets[""].scale(3)
        until(lambda: [row for row in models.rows().values() if row["roles"]["decode"]["ready"] == 3], "3 replicas serve")
        until(lambda: "ScaleNotApplied" not in self.types(*models.rows().values()), "the condition ends", 20)

    def test_a_stuck_engine_is_named(self) -> None:
        """One shows a queue, and the other only running requests."""
        chat = self.cluster.add_model("a", "chat", replicas=3, rate=15, min_endpoint=3, max_endpoint=3)
        planner = self.serve_scaling(chat)
        planner.wait_for(lambda: planner.running()["a_chat"]["attainment"], "an attainment")
        (first, queued), (second, running), _ = sorted(self.engines_of(chat).items())
        for engine, waiting in (queued, [0.0] * 5), (running, []):
            with next(server for server in self.cluster.controllers.pod_servers.values() if engine in server.batchers.values()).lock:
                engine.advance, engine.running, engine.waiting = lambda rate: None, [1] * 5, waiting
        row = self.wait_line(planner, "a_chat", f"Engines {first}, {second} have requests, but have made no progress")
        self.assertEqual(set(self.types(row)) - {"TargetsMissed"}, {"EnginesStuck"})
        planner.wait_for(lambda: any(second in event["message"] for event in chat.events("EnginesStuck")), "the Event")
        planner.program.err.wait_for(f"{second} ha[sve]+ requests, but")
        for pod in chat.pods():
            pod.delete()
        planner.wait_for(lambda: "EnginesStuck" not in self.types(planner.running()["a_chat"]), "it ends")

    def test_a_slow_engine_is_named_at_equal_traffic(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=3, rate=21, min_endpoint=3, max_endpoint=3)
        planner = self.serve_scaling(chat)
        (name, engine), (_, other), _ = sorted(self.engines_of(chat).items())
        planner.wait_for(lambda: engine.totals["request_success_total"] > 450, "each engine has a model of its own")
        engine.speed = 0.3
        self.wait_line(planner, "a_chat", f"Engine {name} (rank 0) is much slower")
        # Meanwhile, the role's model takes in its passes.
        for served in 800, 1200:
            planner.wait_for(lambda: other.totals["request_success_total"] > served, "time passes")
        row = self.wait_line(planner, "a_chat", f"Engine {name} (rank 0) is much slower")
        self.assertNotIn("router", json.dumps(row["conditions"]))

    def test_a_dead_node_and_a_cordoned_one(self) -> None:
        for node in "n1", "n2", "n3":
            self.cluster.add_node(node)
        chat = self.cluster.add_workload(self.cluster.manifest("a", "chat", replicas=2, min_endpoint=2, max_endpoint=2),
                                         nodes=["n1", "n2"], rate=3)
        self.cluster.kill_node("n1")
        self.cluster.cordon("n3")
        planner = self.serve_scaling(chat, settings={"kubernetes.whole_nodes": True})
        self.assertIn("node n1", self.wait_line(planner, "a_chat", "1 pod is on a node that is not ready")["activity"])
        nodes = planner.wait_for(lambda: len(found := planner.status().get("nodes", {}).get("list", [])) == 3 and found, "the nodes")
        self.assertEqual({node["name"]: node["message"].split()[0] for node in nodes}, {"n1": "Not", "n2": "Stays", "n3": "Cordoned."})

    def test_a_pod_that_the_kubelet_fails(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=2, rate=3, min_endpoint=2, max_endpoint=2)
        planner = self.serve_scaling(chat)
        chat.serving.ready = False
        pod = chat.pods()[0]
        conditions = [{"type": "Ready", "status": "False", "lastTransitionTime": timestamp_of(time.time())}]
        pod.patch({"status": {"phase": "Failed", "reason": "UnexpectedAdmissionError", "message": "GPU is lost", "conditions": conditions}})
        pod.delete()
        self.wait_line(planner, "a_chat", f"has failed the pod {pod.name} (UnexpectedAdmissionError: GPU is lost)")
        chat.set_ready(True)
        self.wait_line(planner, "a_chat", "Keeping 2")

    def test_an_engine_that_serves_only_https(self) -> None:
        key, context = self.folder / "key.pem", ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=engine",
                        "-keyout", key, "-out", self.folder / "certificate.pem"], check=True, capture_output=True)
        context.load_cert_chain(self.folder / "certificate.pem", key)
        engine = FakeVllm(tls=context)
        self.addCleanup(engine.close)
        models = self.enterContext(Models(DYNAPLAN, self.folder, {"": 0}, QUICK))
        models.fleets[""].file.write_text(f"http://{engine.worker_id}\n")
        models.polls = lambda name: False
        models.serve()
        until(lambda: "the port serves only HTTPS" in models.run("status").stdout, "the cause")

    def test_a_pause_with_an_end(self) -> None:
        chat = self.cluster.add_model("a", "chat", rate=3)
        self.cluster.add_model("a", "typo", ttft="fast")
        planner = self.serve_scaling(chat)
        planner.command("pause", "--deployment", "a_chat", "--for", "3h")
        planner.wait_for(lambda: "This ends in 3 hours" in json.dumps(planner.call("GET", "/deployments/a_chat/v1/explain")), "its end")
        self.assertRegex(planner.command("status").stdout, r"(?m)^a_chat .* paused +Scaling is paused")

    def test_a_start_without_a_model(self) -> None:
        planner = self.serve()
        planner.wait_for(lambda: "dynaplan/managed=true" in planner.command("status").stdout, "how to add one")

    def test_the_first_event_gives_the_patch_that_lets_requests_finish(self) -> None:
        manifest = self.cluster.manifest("a", "chat")
        container = manifest["spec"]["template"]["spec"]["containers"][0]
        container["image"] = "vllm/vllm-openai"
        chat = self.cluster.add_workload(manifest, rate=1)
        planner = self.serve_scaling(chat)
        planner.wait_for(lambda: chat.events("Accepted"), "the Event")
        command = chat.events("Accepted")[0]["message"].split("replace its pods with: ")[1]
        planner.wait_for(lambda: command in planner.command("status").stdout, "the status has the same command")
        *words, patch = shlex.split(command)
        self.assertEqual(words, ["kubectl", "-n", "a", "patch", "deployment/chat", "-p"])
        patch = json.loads(patch)
        containers = patch["spec"]["template"]["spec"]["containers"]
        self.assertEqual(containers[0]["name"], container["name"])
        containers[0] |= container  # the stand-in does not merge lists
        chat.patch(patch)
        planner.wait_for(lambda: "preStop" not in planner.command("status").stdout, "the warning ends")


if __name__ == "__main__":
    run_cases()
