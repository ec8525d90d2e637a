#!/usr/bin/env python3
"""`status --engines` and its route. Usage: engines_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import re

from api_document import ApiDocument
from operate_case import ROOT, OperateCase, run_cases, until

# The counts stay as they are.
ADVISORY = {"advisory": True}


def true_ms(usual_pass: dict, speed: float) -> float:
    """As the stand-in for vLLM computes it."""
    return (12 + 0.05 * usual_pass["prompt_tokens"] + 0.003 * usual_pass["kv_tokens"]) / speed


class Engines(OperateCase):
    def test_a_slow_engine_among_two_models_and_then_a_silent_one(self) -> None:
        models = self.models({"chat": 30, "idle": 0}, ADVISORY, replicas=3)
        slow, gone, _ = models.fleets["chat"].engines
        slow.batcher.speed = 0.6
        planner = models.serve()
        document = ApiDocument(ROOT / "proto/decisions-api.yaml")

        def compared(name: str) -> dict:
            answer = json.loads(models.run("status", name, "--engines", "--json").stdout)
            document.validate({"$ref": "#/components/schemas/EngineComparison"}, answer)
            return answer["deployments"][0]["roles"]["decode"]

        def all_known() -> dict | None:
            role = compared("chat")
            known = [engine for engine in role["engines"] if engine["capacity_rps"] and (engine["speed"] or {}).get("measured")]
            return role if len(known) == 3 else None

        role = until(all_known, "every engine has a speed and a capacity")
        scale = role["scales"]["decode"]
        usual = scale["batches"].index(scale["usual_pass"]["requests"])
        self.assertEqual(role["engines"][0]["worker_id"], slow.worker_id)
        for engine, speed in zip(role["engines"], (0.6, 1, 1), strict=True):
            self.assertAlmostEqual(engine["speed"]["value"], speed, delta=0.15)
            self.assertAlmostEqual(engine["decode"]["pass_ms"][usual]["value"] / true_ms(scale["usual_pass"], speed), 1, delta=0.2)
            self.assertNotIn("passes", engine["decode"])

        slowest, _, fastest = (engine["capacity_rps"]["value"] for engine in role["engines"])
        self.assertLess(slowest, 0.7 * fastest)

        text = models.run("status", "--engines").stdout
        self.assertRegex(text, r"^Decode passes of chat, in ms by requests:\n"
                               r"ENGINE +(AT \d+ +){4,6}LARGEST +SPEED +CAPACITY +RANGE +BOTTLENECK\n"
                               rf"{re.escape(slow.worker_id)} +(\S+ +){{4,6}}\d+ +~?0\.\d+ +~?[\d.]+ "
                               r"+[\d.]+ to [\d.]+ +[a-z_]+\n")
        self.assertRegex(text, r"\nDecode passes of idle, in ms by requests:\nENGINE .*\n(\S+( +-){5}\n){3}No such pass has been")
        self.assertNotIn("of idle", models.run("status", "chat", "--engines").stdout)
        models.run("status", "--engines", "--targets", code=2)
        self.assertIn("choose one of: chat, idle", models.run("status", "code", "--engines", code=2).stderr)

        answer = planner.call("GET", "/v1/engines?passes")[1]
        document.validate({"$ref": "#/components/schemas/EngineComparison"}, answer)
        for engine in answer["deployments"][0]["roles"]["decode"]["engines"]:
            self.assertTrue(engine["decode"]["passes"] and engine["decode"]["curve"])

        gone.fault = 503
        until(lambda: compared("chat")["engines"][-1]["silent"], "the engine is silent")
        self.assertRegex(models.run("status", "chat", "--engines").stdout, rf"\n{re.escape(gone.worker_id)} \(silent\) .*\d( +-){{4}}\n")

    def test_what_is_missing_has_its_reason(self) -> None:
        models = self.models({"": 0}, {"measure_only": True}, replicas=0)
        models.serve()
        self.assertTrue(models.run("status", "--engines").stdout.endswith("in ms by requests:\nNo engine has reported yet.\n"))
        models.fleets[""].scale(1)
        until(lambda: "A capacity needs latency targets" in models.run("status", "--engines").stdout, "the engine is listed")


if __name__ == "__main__":
    run_cases()
