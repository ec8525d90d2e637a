#!/usr/bin/env python3
"""What a model is and holds comes from the cluster and its engines. Usage: models_facts_test.py DYNAPLAN"""

import json
import shutil

from models_case import ModelsCase, run_cases


class Facts(ModelsCase):
    def test_a_model_at_zero_starts_again_without_a_volume(self) -> None:
        chat = self.cluster.add_model("a", "chat", min_replicas=2, replicas=2)
        planner = self.serve_scaling(chat)
        chat.annotate(pause="replicas=0")
        planner.wait_for(lambda: chat.replicas == 0, "the pin applies")
        planner.stop()
        shutil.rmtree(planner.folder / "journal")
        planner.start()
        chat.annotate(pause=None)
        planner.wait_for(lambda: chat.replicas == 2, "the minimum applies")

    def check_still_counted(self, planner, code, state: str, stuck: int = 0) -> None:
        planner.wait_state("a_chat", state)
        day = {"name": "day", "cron": "* * * * *", "duration_s": 3600, "min_replicas": 8}
        code.annotate(min_replicas=None, schedules=json.dumps([day]))
        planner.wait_for(lambda: code.replicas > 2, "the free GPUs are used")
        self.assertEqual(code.replicas, 4)
        planner.wait_for(lambda: f"{8 + stuck} of 8 GPUs" in planner.command("status").stdout, "status counts them")

    def test_the_pods_of_a_refused_model_hold_their_gpus(self) -> None:
        self.cluster.add_model("a", "chat", replicas=2, gpus=2, itl="fast")
        code = self.cluster.add_model("b", "code", replicas=2, min_replicas=2)
        self.check_still_counted(self.serve_scaling(code, settings={"max_gpu_budget": 8}), code, "refused")

    def test_the_pods_of_a_failed_model_hold_their_gpus(self) -> None:
        self.cluster.fail(500, namespace="a", resource="leases")
        self.cluster.add_model("a", "chat", replicas=4)
        code = self.cluster.add_model("b", "code", replicas=2, min_replicas=2)
        self.check_still_counted(self.serve_scaling(code, settings={"max_gpu_budget": 8}), code, "failed")

    def test_the_pods_of_a_model_whose_pages_fail_hold_their_gpus(self) -> None:
        self.cluster.add_model("a", "chat", replicas=4, ready=False)
        code = self.cluster.add_model("b", "code", replicas=2, min_replicas=2)
        self.check_still_counted(self.serve_scaling(code, settings={"max_gpu_budget": 8}), code, "no_engine")

    def test_the_stuck_pods_of_a_refused_model_hold_no_budget(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=4, itl="fast")
        for pod in chat.pods()[:3]:
            pod.terminate(30, ago_s=7200)
        code = self.cluster.add_model("b", "code", replicas=2, min_replicas=2)
        self.check_still_counted(self.serve_scaling(code, settings={"max_gpu_budget": 8}), code, "refused", stuck=3)

    def test_a_pod_that_fails_its_probe_but_works_counts_and_is_named(self) -> None:
        chat = self.cluster.add_model("a", "chat", rate=5, replicas=2, min_replicas=2)
        planner = self.serve_scaling(chat)
        chat.serving.works_unready = True
        chat.set_ready(False)
        planner.program.err.wait_for("is not Ready, but runs requests")
        self.assertEqual(planner.get("/deployments/a_chat/v1/state")["inventory"]["decode"]["ready"], 2)

    def test_a_failed_write_of_the_annotations_is_repeated(self) -> None:
        planner = self.serve()
        stored = planner.folder / "journal" / "_annotations.json"
        planner.wait_for(stored.exists, "the first write")
        stored.unlink()
        stored.mkdir()
        chat = self.cluster.add_model("a", "chat")
        planner.wait_answer(chat, "Accepted")
        planner.program.err.wait_for("after a restart, a model with wrong annotations")
        stored.rmdir()
        planner.wait_for(lambda: stored.is_file() and "chat" in stored.read_text(), "the write is repeated")


if __name__ == "__main__":
    run_cases()
