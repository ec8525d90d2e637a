#!/usr/bin/env python3
"""Opens copies of the data that released versions stored. Usage: stored_test.py DYNAPLAN [TEST...]"""

import hashlib
import http.server
import json
import lzma
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from typing import NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / part) for part in ("lint", "program", "live", "support")]

import case_runner  # noqa: E402
from fake_vllm import FakeVllm  # noqa: E402
from live_programs import BOUND_S, Planner, until  # noqa: E402
from live_servers import Etcd, need  # noqa: E402

DYNAPLAN = pathlib.Path(sys.argv.pop(1)).resolve()
V9_SUMS_SHA256 = "796c4f8acb726dfecf4bbd1df81b2c255495c004a011cbfeca911be73bb197e6"
V10_SHA256 = "862a3772eb19d9ce5862773b1002a2efcdc2734ca6ca1c048277402369182722"
SCRAPED_SHA256 = "db321ba1cae58d7f75e141f6b56043144a7c71ef233965945a41d9ddde3f8e7a"
SCHEDULE_V1_SHA256 = "7b0ad382d4bfad8cc990dcd1b51ee6c13fbee0450f9b68b8683b1ef39303962c"
PIPELINE_10_SHA256 = "1e23f8c1301880351c0c8ab5e5d96fb05c4055980ff2c9dfe733c38d5e80ef5e"
FLEET_V2_SHA256 = "e3980df2f039c4d1a93b31a5704b17755c381589ed50a7c9dbf11cd82cdda2a5"


class Recorded(NamedTuple):
    """What the released program reported for a journal."""
    reports: int
    effects: int
    decisions: int
    samples: int  # in the model of each role
    startup_s: dict[str, float]


JOURNALS = {
    "dynaplan-disagg/journal": Recorded(428, 110, 3, 64, {"prefill": 4.32}),
    "dynaplan-prefill/journal": Recorded(432, 132, 3, 64, {"prefill": 6.06}),
    "dynaplan-decode/journal": Recorded(295, 140, 3, 64, {"decode": 5.75}),
    "dynaplan-agg/journal": Recorded(285, 125, 2, 64, {"decode": 6.06}),
    "dynamo-disagg/journal": Recorded(426, 101, 2, 54, {"prefill": 4.0, "decode": 4.0}),
    "dynamo-prefill/journal": Recorded(213, 101, 2, 54, {"prefill": 4.0}),
    "dynamo-decode/journal": Recorded(252, 102, 3, 64, {"decode": 4.0}),
    "dynamo-agg/journal": Recorded(213, 101, 2, 54, {"decode": 4.0}),
    "budget/journal/chat": Recorded(274, 70, 2, 64, {"decode": 6.0}),
    "budget/journal/code": Recorded(274, 70, 2, 64, {"decode": 6.0}),
    "etcd/journal": Recorded(52, 6, 0, 64, {"prefill": 3.37}),
}
# The others ran the rules of release 0.1.0, and the default policy has taken their place.
OF_DYNAMO = {journal: recorded for journal, recorded in JOURNALS.items() if journal.startswith("dynamo")}


class Learned(NamedTuple):
    """What the writer of a folder with compressed segments reported when it stopped."""
    reports: int
    effects: int
    decisions: int
    samples: dict[str, int]
    startup_s: dict[str, float]


PACKED = {
    "v10-pipeline-2/classic-disagg": Learned(1468, 154, 5, {"prefill": 64, "decode": 64}, {"prefill": 4.99, "decode": 4.99}),
    "v10-pipeline-2/fpm-agg": Learned(1214, 100, 4, {"decode": 359}, {"decode": 5.0}),
    "v10-pipeline-2/fpm-decode": Learned(1220, 112, 3, {"decode": 208}, {"decode": 5.0}),
    "v10-pipeline-2/fpm-disagg": Learned(956, 157, 4, {"prefill": 171, "decode": 190}, {"prefill": 5.0, "decode": 5.0}),
    "v10-pipeline-2/fpm-prefill": Learned(428, 148, 3, {"prefill": 167}, {"prefill": 5.0}),
    "v10-pipeline-2/scraped-agg": Learned(210, 151, 3, {"decode": 166}, {"decode": 4.99}),
    "v10-pipeline-2/scraped-disagg": Learned(302, 105, 3, {"prefill": 134, "decode": 162}, {"prefill": 5.0, "decode": 5.0}),
    "v10-prefixed/classic-disagg": Learned(1462, 159, 5, {"prefill": 64, "decode": 64}, {"prefill": 5.0, "decode": 5.0}),
    "v10-prefixed/fpm-disagg": Learned(983, 161, 3, {"prefill": 165, "decode": 196}, {"prefill": 5.0, "decode": 5.0}),
    "v10-pipeline-6-gateway/gateway-agg": Learned(279, 162, 2, {"decode": 177}, {"decode": 6.0}),
    "v10-pipeline-8/trial-agg": Learned(806, 498, 3, {"decode": 153}, {"decode": 7.0}),
    "v10-pipeline-8/pools-agg": Learned(684, 461, 5, {"decode": 157}, {"decode": 7.0}),
}
PACKED_SHA256 = {
    "v10-pipeline-8": "6facdb229301574f50b5ae9f102a627b71e254e1da38004a5e6e66ad0c62783c",
    "v10-pipeline-6-gateway": "7ed9fda58918452df0aeb68de32ec3d09759b3544d7d0f6a968efe90dee2bdb4",
    "v10-prefixed": "ba11418e085b6b131742bcb0921bebb454585ca896c71f8712695d7045d4f6b6",
    "v10-pipeline-2": "1a00b398677be5ec8d75f569bc17ea4a17df9a2f1bc15b84999bfa52a7b57c97",
}
DECISION_FIELDS = ("decision_id", "prefill", "decode", "reason", "state")


class Frontend(http.server.BaseHTTPRequestHandler):
    """Serves the metrics of a frontend that handles 5 requests per second."""

    def do_GET(self) -> None:
        requests = int(time.monotonic() * 5)
        samples = {"requests_started_total": requests,
                   "input_sequence_tokens_count": requests, "input_sequence_tokens_sum": requests * 1000,
                   "output_sequence_tokens_count": requests, "output_sequence_tokens_sum": requests * 100}
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write("".join(f'dynamo_frontend_{name}{{model="m"}} {value}\n' for name, value in samples.items()).encode())

    def log_message(self, *_) -> None:
        pass


class WithCopy(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch = pathlib.Path(scratch.name)
        self.copy = shutil.copytree(HERE / "v9", self.scratch / "v9")

    def dynaplan(self, *words) -> str:
        result = subprocess.run([DYNAPLAN, *words], cwd=self.copy, capture_output=True, text=True, timeout=BOUND_S)
        self.assertEqual(result.returncode, 0, result.stderr + result.stdout[-2000:])
        return result.stdout

    def segments(self, journal: str) -> list[pathlib.Path]:
        return sorted((self.copy / journal).glob("*.journal"))

    def unpack(self, name: str) -> list[pathlib.Path]:
        for path in shutil.copytree(HERE / name, self.copy / name).glob("journal/*.xz"):
            path.with_suffix("").write_bytes(lzma.decompress(path.read_bytes()))
            path.unlink()
        return self.segments(f"{name}/journal")

    def replay(self, *words) -> dict:
        result = json.loads(self.dynaplan("replay", *words, "--json"))
        self.assertEqual((result["problems"], result["summary"]["refused"]), ([], 0))
        return result["summary"]


class Offline(WithCopy):
    def test_the_files_are_unchanged(self) -> None:
        listed = {name: digest for digest, name in map(str.split, (self.copy / "SHA256SUMS").read_text().splitlines())}
        found = {str(path.relative_to(self.copy)): hashlib.sha256(path.read_bytes()).hexdigest()
                 for path in self.copy.rglob("*") if path.is_file()}
        self.assertEqual(found, {**listed, "SHA256SUMS": V9_SUMS_SHA256})

    def test_version_10_is_unchanged_and_opens(self) -> None:
        segments = sorted((HERE / "v10" / "journal").iterdir())
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in segments)).hexdigest(), V10_SHA256)
        self.assertEqual(self.replay(*segments)["fpm"]["taken"], 428)
        self.assertEqual(self.replay(*segments, "--set", "itl=40")["fpm"]["taken"], 428)
        # The last segment has no FPMs, so its models come from the checkpoint.
        page = self.scratch / "report.html"
        self.dynaplan("report", segments[-1], "--out", page)
        data = json.loads(re.search(r'id="data"[^>]*>(.*?)</script', page.read_text(), re.DOTALL)[1])
        self.assertEqual([len(model["samples"]) > 64 for model in data["models"]], [True, True])

    def test_replay_verifies_every_effect_of_preset_dynamo(self) -> None:
        for journal, recorded in OF_DYNAMO.items():
            with self.subTest(journal):
                result = json.loads(self.dynaplan("replay", *self.segments(journal), "--json"))
                summary = result["summary"]
                self.assertEqual((summary["fpm"]["taken"], summary["effects_verified"], summary["published"], result["changed_decisions"]),
                                 (recorded.reports, recorded.effects, recorded.decisions, []))

    def test_replay_lists_what_the_default_policy_decides_in_place_of_the_removed_rules(self) -> None:
        for journal in JOURNALS.keys() - OF_DYNAMO.keys():
            with self.subTest(journal):
                result, recorded = json.loads(self.dynaplan("replay", *self.segments(journal), "--json")), JOURNALS[journal]
                self.assertEqual((result["policy"], result["problems"], result["differences"]), ("pipeline", [], []))
                self.assertEqual((result["summary"]["fpm"]["taken"], result["summary"]["published"]),
                                 (recorded.reports, recorded.decisions))
                self.assertRegex(" ".join(result["warnings"]), "written by policy classic revision 1; now running pipeline")
                self.assertNotRegex(" ".join(result["warnings"]), "empty|ignored")
                self.assertEqual(bool(result["changed_decisions"]), recorded.decisions > 0)

    def test_each_segment_replays_from_its_own_checkpoint(self) -> None:
        effects = {journal: recorded.effects for journal, recorded in OF_DYNAMO.items()} | {"budget/journal/_budget": 6}
        for journal, expected in effects.items():
            with self.subTest(journal):
                self.assertEqual(sum(self.replay(segment)["effects_verified"] for segment in self.segments(journal)), expected)
        for journal, recorded in JOURNALS.items():
            with self.subTest(journal):
                self.assertEqual(sum(self.replay(segment)["fpm"]["taken"] for segment in self.segments(journal)), recorded.reports)

    def test_replay_with_other_settings_reads_every_report(self) -> None:
        for journal, recorded in JOURNALS.items():
            with self.subTest(journal):
                summary = self.replay(*self.segments(journal), "--set", "itl=40", "--set", "ttft=400")
                self.assertEqual(summary["fpm"]["taken"], recorded.reports)
                self.assertGreater(summary["ticks"], 0)

    def test_report_shows_the_reports_decisions_and_models(self) -> None:
        page = self.scratch / "report.html"
        for journal, recorded in JOURNALS.items():
            with self.subTest(journal):
                self.dynaplan("report", journal, "--out", page)
                data = json.loads(re.search(r'id="data"[^>]*>(.*?)</script', page.read_text(), re.DOTALL)[1])
                self.assertEqual((data["totals"]["reports"], data["totals"]["published"]), (recorded.reports, recorded.decisions))
                # The report's model can lag behind the planner's by one tick of up to three engines.
                self.assertGreaterEqual(min(len(model["samples"]) for model in data["models"]), recorded.samples - 3)

    def test_simulate_takes_the_configuration_and_load_from_the_journal(self) -> None:
        for journal in JOURNALS:
            with self.subTest(journal):
                name = journal.split("/")[0]
                # Decode engines without a traffic source record no requests.
                load = ["sine", "--minutes", "1"] if name == "budget" else []
                result = json.loads(self.dynaplan("simulate", *load, "--from", journal, "--seeds", "1", "--json"))
                self.assertEqual(result["mode"], json.loads((self.copy / name / "planner.json").read_text())["mode"])
                self.assertGreater(result["rows"][0]["requests"], 0)


class Packed(WithCopy):
    def test_the_files_are_unchanged(self) -> None:
        for folder, digest in PACKED_SHA256.items():
            files = sorted(path for path in (HERE / folder).rglob("*") if path.is_file())
            self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), digest)
        self.assertEqual({f"{folder}/{path.name}" for folder in PACKED_SHA256 for path in (HERE / folder).iterdir()}, set(PACKED))

    def test_replay_verifies_the_same_revision_and_compares_another(self) -> None:
        for name, learned in PACKED.items():
            with self.subTest(name):
                result = json.loads(self.dynaplan("replay", *self.unpack(name), "--json"))
                summary, warnings = result["summary"], " ".join(result["warnings"])
                self.assertEqual((result["problems"], result["differences"], summary["refused"]), ([], [], 0))
                self.assertEqual((summary["fpm"]["taken"], summary["published"]), (learned.reports, learned.decisions))
                self.assertNotRegex(warnings, "empty|ignored")
                if "written by policy" in warnings:
                    self.assertIsInstance(result["changed_decisions"], list)
                else:
                    self.assertEqual((summary["effects_verified"], warnings), (learned.effects, ""))

    def test_revision_10_is_unchanged_and_opens(self) -> None:
        files = sorted((HERE / "v10-pipeline-10").rglob("*.xz"))
        self.assertEqual(hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest(), PIPELINE_10_SHA256)
        for name, reports, effects in (("trial-agg", 806, 507), ("pools-agg", 684, 470)):
            segments = self.unpack(f"v10-pipeline-10/{name}")
            result = json.loads(self.dynaplan("replay", *segments, "--json"))
            self.assertEqual((result["problems"], result["differences"], result["summary"]["fpm"]["taken"]), ([], [], reports))
            if "written by policy pipeline" not in " ".join(result["warnings"]):
                self.assertEqual(result["summary"]["effects_verified"], effects)
        # The last segment has no FPMs, so the pools' speeds come from its checkpoint.
        tick = self.replay(segments[-1])["first_t"] + 2
        explained = json.loads(self.dynaplan("replay", segments[-1], "--explain", str(tick), "--json"))["explained"]
        pools = explained["roles"]["decode"]["why"]["stages"]["pools"]
        self.assertEqual([(round(pool["replica_rps"]), pool["startup_s"]) for pool in pools], [(20, 7), (20, 7)])

    def test_the_last_checkpoint_has_the_load_history(self) -> None:
        """Without a history, the pipeline states no load before its third tick."""
        for name in (name for name in PACKED if "classic" not in name):
            with self.subTest(name):
                last = self.unpack(name)[-1]
                ticks = last.read_bytes().partition(b'"effect":"diagnostics"')[2]
                recorded = re.findall(rb'"demand":\{"basis":"\w+","load":([0-9.]+)', ticks)
                first_tick = self.replay(last)["first_t"] + 1
                roles = json.loads(self.dynaplan("replay", last, "--explain", str(first_tick), "--json"))["explained"]["roles"]
                self.assertEqual(set(roles), set(PACKED[name].samples))
                for i, role in enumerate(roles.values()):
                    # A breach may add a tick to that second, and another revision may price the same work differently.
                    load, first_two = role["why"]["stages"]["demand"]["load"], recorded[i:2 * len(roles):len(roles)]
                    self.assertLess(min(abs(load / float(stated) - 1) for stated in first_two), 0.4)

    def test_the_last_checkpoint_has_the_outcomes_and_the_schedule(self) -> None:
        """Nearly all misses and the `schedule` event are in earlier segments. The values are those of the release."""
        last = self.unpack("v10-pipeline-6-gateway/gateway-agg")[-1]
        first_tick = self.replay(last)["first_t"] + 1
        explained = json.loads(self.dynaplan("replay", last, "--explain", str(first_tick), "--json"))["explained"]
        stages = explained["roles"]["decode"]["why"]["stages"]
        self.assertEqual(stages["capacity"]["attainment_source"], "measured")
        self.assertAlmostEqual(stages["capacity"]["attainment"], 0.795, delta=0.03)
        self.assertEqual((stages["schedule"]["name"], stages["schedule"]["replicas"]), ("batch", 8))

    def test_checkpoints_have_the_open_trial_and_the_baseline(self) -> None:
        def first_stages(segment: pathlib.Path) -> dict:
            first_tick = self.replay(segment)["first_t"] + 1
            explained = json.loads(self.dynaplan("replay", segment, "--explain", str(first_tick), "--json"))["explained"]
            return explained["roles"]["decode"]["why"]["stages"]

        segments = self.unpack("v10-pipeline-8/trial-agg")
        self.assertEqual(first_stages(segments[1])["trial"]["symptom"], "rejections")
        baseline, = first_stages(segments[-1])["baselines"]
        self.assertAlmostEqual(baseline["level"], 0.1055, delta=0.001)


class Serve(WithCopy):
    def serve(self, name: str, **settings) -> Planner:
        """Starts paused and without engines, so all that the planner knows comes from the stored data."""
        folder = self.copy / name
        config = json.loads((folder / "planner.json").read_text()) | {"pause_prefill": True, "pause_decode": True} | settings
        config.get("policy", {}).pop("algorithm", None)  # the step that the changelog asks for
        config["journal"]["dir"] = str(folder / "journal")
        config["decisions"]["path"] = str(folder / "decisions")
        if "scale_requests" in config:
            config["scale_requests"]["path"] = str(folder / "granted.json")
        for deployment in config.get("deployments", [config]):
            for endpoint in deployment.get("bus", {}).get("endpoints", []):
                endpoint["url"] = f"ipc://{self.scratch}/{endpoint['role']}"
        for target in (t for owner in [config, *config.get("pools", [])] for t in owner.get("scrape", {}).get("targets", [])):
            engine = FakeVllm(fault="loading")
            self.addCleanup(engine.close)
            if "file" in target:
                (folder / target["file"]).write_text(engine.url + "\n")
            else:
                target["url"] = engine.url
        if "traffic" in config:
            frontend = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Frontend)
            threading.Thread(target=frontend.serve_forever, args=(0.05,), daemon=True).start()
            self.addCleanup(frontend.server_close)
            self.addCleanup(frontend.shutdown)
            config["traffic"]["scrape_urls"] = [f"http://127.0.0.1:{frontend.server_port}/metrics"]
        if "gateway" in config:
            gateway = FakeVllm(fault="loading")
            self.addCleanup(gateway.close)
            config["gateway"]["scrape_urls"] = [gateway.url]
        (folder / "planner.json").write_text(json.dumps(config))
        planner = Planner(DYNAPLAN, "serve", "--config", folder / "planner.json")
        self.addCleanup(planner.close)
        return planner

    def test_version_2_of_the_fleet_section_is_unchanged_and_opens(self) -> None:
        folder = shutil.copytree(HERE / "fleet-v2", self.copy / "fleet-v2")
        self.assertEqual(hashlib.sha256(self.segments("fleet-v2/journal")[0].read_bytes()).hexdigest(), FLEET_V2_SHA256)
        replicas = self.serve(folder.name).call("GET", "/v1/state")[1]["replicas"]["decode"]
        self.assertEqual([replicas[key] for key in ("desired", "ready", "lost")], [6, 3, 1])
        self.assertEqual((replicas["gpus_per_replica"], replicas["watts_per_replica"]), (4, 2800))
        self.assertEqual(replicas["starting"] + replicas["overdue"], 2)

    def test_the_schedule_section_is_unchanged_and_opens(self) -> None:
        folder = shutil.copytree(HERE / "schedule-v1", self.copy / "schedule-v1")
        segment, = self.segments("schedule-v1/journal")
        self.assertEqual(hashlib.sha256(segment.read_bytes()).hexdigest(), SCHEDULE_V1_SHA256)
        self.assertEqual(self.replay(segment)["published"], 1)
        self.assertEqual(self.serve(folder.name).call("GET", "/v1/schedules")[1]["schedules"][1],
                         {"name": "launch", "source": "api", "state": "upcoming", "begin": "2990-03-01T18:00:00Z",
                          "end": "2990-03-01T20:00:00Z", "decode_min_endpoint": 4, "requests_per_second": 40.5})

    def test_the_last_checkpoint_has_what_was_learned_of_each_pool(self) -> None:
        """The starts and the loss are in earlier segments."""
        last = self.unpack("v10-pipeline-8/pools-agg")[-1]
        first_tick = self.replay(last)["first_t"] + 1
        explained = json.loads(self.dynaplan("replay", last, "--explain", str(first_tick), "--json"))["explained"]
        spot, on_demand = explained["roles"]["decode"]["why"]["stages"]["pools"]
        self.assertEqual((spot["reason"], on_demand["reason"]), ("unavailable", "fallback"))
        self.assertGreater(spot["losses_per_day"], 20)
        for pool in (spot, on_demand):
            self.assertAlmostEqual(pool["startup_s"], 7, delta=0.1)
            self.assertAlmostEqual(pool["replica_rps"], 19.8, delta=2)

    def test_the_store_alone_keeps_a_one_off_event(self) -> None:
        name = "v10-pipeline-8/pools-agg"
        self.unpack(name)
        shutil.rmtree(self.copy / name / "journal")
        planner = self.serve(name)
        launch, = until(lambda: planner.call("GET", "/v1/schedules")[1]["schedules"], "the store is read")
        self.assertEqual((launch["name"], launch["begin"]), ("launch", "2990-03-01T18:00:00Z"))

    def test_a_restart_keeps_a_one_off_event_beside_a_gateway(self) -> None:
        name = "v10-pipeline-6-gateway/gateway-agg"
        self.unpack(name)
        launch, = (one for one in self.serve(name).call("GET", "/v1/schedules")[1]["schedules"] if one["name"] == "launch")
        self.assertEqual((launch["begin"], launch["min_endpoint"], launch["requests_per_second"]), ("2990-03-01T18:00:00Z", 4, 40.5))

    def test_scraped_totals_and_named_workers_are_unchanged_and_open(self) -> None:
        journal, decisions = (path.read_bytes() for path in sorted((HERE / "scraped").iterdir()))
        self.assertEqual(hashlib.sha256(journal + decisions).hexdigest(), SCRAPED_SHA256)
        folder = self.copy / "scraped"
        for name, content in (("journal/000000000000.journal", lzma.decompress(journal)), ("decisions/decisions", decisions)):
            (folder / name).parent.mkdir(parents=True)
            (folder / name).write_bytes(content)
        summary = self.replay(folder / "journal")
        self.assertEqual((summary["fpm"]["taken"], summary["published"]), (1758, 5))
        (folder / "planner.json").write_text(json.dumps({"mode": "agg", "journal": {}, "decisions": {}, "http": {"listen": "127.0.0.1:0"},
                                                        "bus": {"endpoints": [{"role": "decode"}]}}))
        planner = self.serve(folder.name)
        last = max(until(planner.decisions, "the store is read"), key=lambda decision: decision["decision_id"])
        self.assertEqual(last["remove_workers"]["decode"], ["127.0.0.1:46055", "127.0.0.1:43799"])

    def stored_decisions(self, folder: str) -> list[dict]:
        lines = (HERE / (folder if folder.rpartition("/")[0] in PACKED else f"v9/{folder}") / "decisions").read_text().splitlines()[1:]
        transactions = [json.loads(line.split(" ", 2)[2]) for line in lines]
        return list({record["decision_id"]: record for one in transactions for record in one.get("put", [])}.values())

    def assert_restored(self, planner: Planner, recorded: Recorded | Learned, stored: list[dict]) -> None:
        until(lambda: "leader" not in str(planner.call("GET", "/readyz")[1]) and planner.decisions(), "the store is read")
        newest = stored[-1]
        self.assertEqual(newest["state"], "published")
        # The open decision has the longest timeout that the release allowed, which is one year.
        if time.time() > newest["published_wall_ms"] / 1000 + newest["timeout_s"]:
            planner.settled(newest["decision_id"])
            newest["state"] = "timed_out"
        self.assertEqual([[decision[field] for field in DECISION_FIELDS] for decision in planner.decisions()],
                         [[decision.get(field) for field in DECISION_FIELDS] for decision in stored])
        metrics = planner.call("GET", "/metrics")[1]

        def by_role(name: str) -> dict[str, float]:
            return {role: round(float(value), 2) for role, value in re.findall(name + r'\{.*role="(\w+)".*\} (\S+)', metrics)}

        samples = by_role("dynaplan_model_samples")
        if re.search("written by policy classic .*now running pipeline", planner.err.text):
            # The default policy gets the stored samples, and keeps more passes of the last segment than the removed rules did.
            stored_samples = recorded.samples if isinstance(recorded, Recorded) else min(recorded.samples.values())
            self.assertGreaterEqual(min(samples.values()), stored_samples, planner.err.text)
        elif isinstance(recorded, Learned):
            for role, count in recorded.samples.items():  # another revision may keep other passes of the last segment
                self.assertAlmostEqual(samples[role], count, delta=0.1 * count, msg=planner.err.text)
        else:
            self.assertEqual(set(samples.values()), {recorded.samples}, planner.err.text)
        self.assertEqual(set(by_role("dynaplan_model_ready").values()), {1})
        self.assertEqual(by_role("dynaplan_startup_seconds"), recorded.startup_s)

    def assert_ids_continue(self, planner: Planner, newest: dict) -> None:
        """Raises the minimum to force a decision that does not depend on the load."""
        # A new leader can list the decisions before it accepts an acknowledgement.
        until(lambda: planner.call("POST", f"/v1/decisions/{newest['decision_id']}/complete")[0] == 200, "an acknowledgement is accepted")
        inventory = {role: {"ready": newest[role], "expected": newest[role]} for role in ("prefill", "decode") if role in newest}
        if "pools" in newest:
            inventory = {"decode": [{"pool": pool, "ready": count, "expected": count} for pool, count in newest["pools"].items()]}
        self.assertLess(planner.call("PUT", "/v1/inventory", inventory)[0], 300)
        self.assertEqual(planner.call("PATCH", "/v1/config", {"min_endpoint": 9, "pause_prefill": False, "pause_decode": False})[0], 200)
        planner.decision(newest["decision_id"] + 1)

    def test_a_restart_keeps_the_learned_state_and_the_decisions(self) -> None:
        names = [f"{preset}-{mode}" for preset in ("dynaplan", "dynamo") for mode in ("disagg", "prefill", "decode", "agg")]
        for name in names:
            with self.subTest(name):
                planner = self.serve(name)
                stored = self.stored_decisions(f"{name}/decisions")
                self.assert_restored(planner, JOURNALS[f"{name}/journal"], stored)
                if name.startswith("dynaplan"):  # preset dynamo decides nothing without engines
                    self.assert_ids_continue(planner, stored[-1])
                self.assertEqual(planner.stop(), 0)
                self.replay(*self.segments(f"{name}/journal"))  # old and new segments together

    def test_a_restart_keeps_every_section_of_a_packed_journal(self) -> None:
        for name, learned in PACKED.items():
            with self.subTest(name):
                last = self.unpack(name)[-1]
                # In this one, a pool has just replaced another, so the next tick begins to learn the pass times anew.
                planner = self.serve(name, **({"load_adjustment_interval": 20} if name == "v10-pipeline-8/pools-agg" else {}))
                if "traffic" in json.loads((HERE / name / "planner.json").read_text()):
                    self.assert_forecast_has_a_history(planner)
                stored = self.stored_decisions(f"{name}/decisions")
                self.assert_restored(planner, learned, stored)
                self.assert_ids_continue(planner, stored[-1])
                self.assertEqual(planner.stop(), 0)
                self.assertIn(f"resuming from {last}", planner.err.text)
                self.assertNotRegex(planner.err.text, "starts empty|empty state|refitted|rebuilt|not kept: (?!nothing)")
                self.replay(*self.segments(f"{name}/journal"))  # old and new segments together

    def test_a_restart_keeps_the_forecast_history(self) -> None:
        self.assert_forecast_has_a_history(self.serve("dynaplan-disagg"))

    def assert_forecast_has_a_history(self, planner: Planner) -> None:
        # A prediction interval needs past errors, so a new predictor has none for its first forecast.
        pattern = r'dynaplan_forecast_requests_per_second\{bound="(\w+)"\} (\S+)'
        forecast = dict(until(lambda: re.findall(pattern, planner.call("GET", "/metrics")[1]), "a forecast"))
        self.assertLess(float(forecast["low"]), float(forecast["high"]))

    def test_a_restart_keeps_each_deployment_of_a_shared_budget(self) -> None:
        planner = self.serve("budget")
        root = planner.url
        for name in ("chat", "code"):
            planner.url = f"{root}/deployments/{name}"
            self.assert_restored(planner, JOURNALS[f"budget/journal/{name}"], self.stored_decisions(f"budget/decisions/{name}"))
        self.assertEqual(planner.stop(), 0)
        self.replay(*self.segments("budget/journal/_budget"))

    def test_a_restart_keeps_the_decisions_in_etcd(self) -> None:
        need("etcd")
        etcd = Etcd(self.scratch)
        self.addCleanup(etcd.stop)
        etcd.start()
        keys = json.loads((self.copy / "etcd/keys.json").read_text())
        until(lambda: all(etcd.takes(key, value) for key, value in keys.items()), "etcd accepts writes")
        stored = [json.loads(value) for key, value in keys.items() if "/decisions/" in key]
        planner = self.serve("etcd", etcd={"endpoints": [etcd.url]})
        self.assert_restored(planner, JOURNALS["etcd/journal"], stored)
        self.assert_ids_continue(planner, stored[-1])
        self.assertGreater(int(etcd.get("v1/dynamo/planner/decision_id")), stored[-1]["decision_id"])

    def test_a_restart_keeps_the_granted_replicas(self) -> None:
        planner = self.serve("scale-requests")

        def ask_for_prefill(replicas: int) -> dict:
            body = {"caller_namespace": "ns-chat", "graph_deployment_name": "chat", "k8s_namespace": "ns",
                    "target_replicas": [{"sub_component_type": "prefill", "desired_replicas": replicas}]}
            return planner.call("POST", "/v1/scale-requests", body)[1]

        until(lambda: planner.metric("dynaplan_leader"), "the planner leads")
        self.assertEqual(ask_for_prefill(3)["status"], "rejected")  # the stored grants use all 16 GPUs
        self.assertEqual(ask_for_prefill(1)["current_replicas"], {"prefill": 1, "decode": 4})


if __name__ == "__main__":
    case_runner.run()
