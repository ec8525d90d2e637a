#!/usr/bin/env python3
"""Dynamo's routes that change a running planner. Usage: reconfiguration_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import gzip
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import uuid

ROOT = pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(pathlib.Path(__file__).parent)]

import case_runner  # noqa: E402
from listeners import Client, ListenerCase, system_client  # noqa: E402
from journal_text import segment_bytes  # noqa: E402
from live_programs import BOUND_S, until  # noqa: E402

ListenerCase.dynaplan, ListenerCase.recorder = sys.argv[1:3]
sys.argv = sys.argv[:1]

CONFIG, OPERATIONS, LIMITS = "/engine/planner/config", "/engine/planner/operations/", "/v1/min-endpoints"


def trace(counts: list[int]) -> bytes:
    """A table with one row per throughput interval."""
    return b"time,requests,isl,osl\n" + b"".join(b"%d,%d,3000,300\n" % (180 * n, count) for n, count in enumerate(counts))


GROWING = trace([10, 20, 30, 40, 50, 60])


class Case(ListenerCase):
    def open(self, prefix: str = "", **settings: object) -> None:
        self.program, self.api = self.serve({"DYN_SYSTEM_PORT": "0"}, enable_runtime_reconfiguration=True, **settings)
        self.system = system_client(self.program, prefix=prefix)

    def current(self) -> dict:
        return self.system.call("GET", CONFIG)[1]

    def request(self, config: object, **more: object) -> dict:
        current = self.current()
        return {"instance_id": current["instance_id"], "expected_revision": current["revision"], "request_id": uuid.uuid4().hex,
                "config": config, **more}

    def submit(self, request: dict) -> dict:
        """The operation, once it has ended."""
        status, accepted = self.system.call("PATCH", CONFIG, request)
        self.assertEqual(status, 202, accepted)
        path = OPERATIONS + accepted["operation_id"]
        return until(lambda: (found := self.system.call("GET", path)[1])["state"] != "warming" and found, "the operation ends")

    def assert_refused(self, request: object, status: int, reason: str) -> None:
        before = self.current()
        got, answer = self.system.call("PATCH", CONFIG, request)
        self.assertEqual(got, status, answer)
        self.assertIn(reason, answer["error"])
        self.assertEqual(self.current(), before)

    def replayed_journal(self, name: str = "") -> bytes:
        self.assertEqual(self.program.stop(), 0)
        segments = sorted((self.folder / "journal" / name).glob("*.journal"))
        done = subprocess.run([self.dynaplan, "replay", *segments], capture_output=True, text=True, timeout=BOUND_S)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return b"".join(map(segment_bytes, segments))


class Updates(Case):
    def test_an_update_is_applied_once_and_journalled(self) -> None:
        self.open()
        settings = {"ttft_ms": 812, "itl_ms": 12.5, "decode_min_endpoint": 2, "min_gpu_budget": 2, "max_gpu_budget": 64,
                    "max_throughput_scaling_replicas": 3, "load_scaling_down_sensitivity": 50, "decode_scale_up_kv_rate": 90,
                    "decode_scale_down_kv_rate": 20, "prefill_scale_up_queue_tokens": 900, "prefill_scale_down_queue_tokens": 9}
        request = self.request(settings, request_id="sweep-1")
        for _ in range(2):
            self.assertEqual(self.submit(request), {"operation_id": "sweep-1", "instance_id": request["instance_id"],
                                                    "expected_revision": 0, "state": "applied", "applied_revision": 1})
        current = self.current()
        self.assertEqual((current["revision"], current["supported_fields"]), (1, sorted(current["config"])))
        self.assertLessEqual(settings.items(), current["config"].items())
        self.assertEqual(self.api.call("GET", "/v1/config")[1]["itl"], 12.5)
        self.assert_refused({**request, "config": {"itl_ms": 13}}, 409, "request_id")
        self.assertEqual(self.replayed_journal().count(b'"ttft_ms":812'), 1)

    def test_a_restart_restores_the_settings_under_a_new_instance(self) -> None:
        self.open()
        request = self.request({"itl_ms": 70})
        self.submit(request)
        self.assertEqual(self.program.stop(), 0)
        self.open()
        self.assert_refused(request, 409, "instance_id")
        self.assertEqual(self.current()["config"]["itl_ms"], 40)

    def test_every_way_to_change_settings_advances_the_revision(self) -> None:
        self.open()
        stale = self.request({"itl_ms": 70})
        self.api.call("PATCH", LIMITS, {"decode_min_endpoint": 2})
        self.api.call("PATCH", "/v1/config", {"itl": 41})
        self.program.process.send_signal(signal.SIGHUP)
        until(lambda: self.current()["config"]["itl_ms"] == 40, "the file is read again")
        self.assert_refused(stale, 409, "revision 3")

    def test_invalid_updates_name_the_field_and_change_nothing(self) -> None:
        self.open()
        for name, value in (("advisory", True), ("itl", 9), ("itl_ms", "9"), ("itl_ms", None), ("itl_ms", -1), ("min_endpoint", 1),
                            ("prefill_min_endpoint", 1), ("max_gpu_budget", 8.0), ("max_gpu_budget", 2**64 - 1), ("max_gpu_budget", 0),
                            ("min_gpu_budget", 17), ("load_predictor", "oracle"), ("load_predictor_log1p", 1)):
            self.assert_refused(self.request({"ttft_ms": 700, name: value}), 422, name)
        for name, value in (("config", {}), ("instance_id", None), ("expected_revision", -1), ("request_id", "a/b"),
                            ("request_id", "a" * 129), ("cold_start", "yes"), ("warmup_trace", ""), ("warmup_trace", "a\0b"), ("more", 1)):
            self.assert_refused({**self.request({"ttft_ms": 700}), name: value}, 422, name)
        self.assert_refused(self.request({"load_predictor": "kalman"}, cold_start=True), 422, "enable_throughput_scaling")

    def test_the_last_32_operations_are_kept(self) -> None:
        self.open()
        for number in range(33):
            self.submit(self.request({"itl_ms": 50 + number}, request_id=str(number)))
        self.assertEqual([self.system.call("GET", OPERATIONS + name)[0] for name in "01"], [404, 200])

    def test_only_the_listener_with_the_system_port_takes_updates(self) -> None:
        port = self.reserve_port()
        for system_port, status in ((0, 404), (port, 200)):
            self.open(metric_reporting_prometheus_port=port, http={"system_port": system_port})
            self.assertEqual(Client(port).call("GET", CONFIG)[0], status)
            self.assertEqual(self.submit(self.request({"itl_ms": 70}))["state"], "applied")
            self.assertEqual(self.system.call("PATCH", "/v1/config", {"itl": 9})[0], 404)
            self.assertEqual(self.program.stop(), 0)

    def test_a_web_page_cannot_send_updates(self) -> None:
        self.open()
        page = {"Host": "other.example", "Origin": "http://other.example"}
        self.assertEqual(self.system.call("PATCH", CONFIG, self.request({"itl_ms": 70}), page)[0], 403)

    def test_each_deployment_has_its_own_route(self) -> None:
        self.open("/deployments/chat", deployments=self.two_deployments())
        self.submit(self.request({"itl_ms": 70}))
        self.assertEqual([self.api.call("GET", f"/deployments/{name}/v1/config")[1]["itl"] for name in ("chat", "code")], [70, 40])
        self.assert_refused(self.request({"max_gpu_budget": 9}), 422, "share one budget")
        self.assertIn("/deployments/NAME", system_client(self.program).call("GET", CONFIG)[1]["error"])


class Predictor(Case):
    def setUp(self) -> None:
        super().setUp()
        self.traces = self.folder / "traces"
        self.traces.mkdir()
        self.traffic = {"scrape_urls": [f"http://127.0.0.1:{self.reserve_port()}/metrics"]}
        self.open(runtime_warmup_trace_dir=str(self.traces), traffic=self.traffic, throughput_adjustment_interval=180)

    def warm(self, path: object) -> dict:
        return self.submit(self.request({"load_predictor": "kalman"}, warmup_trace=str(path)))

    def test_a_change_needs_either_a_cold_start_or_a_trace(self) -> None:
        settings = {"load_predictor": "kalman", "kalman_r": 3}
        self.assert_refused(self.request(settings), 422, "add cold_start")
        self.assert_refused(self.request(settings, cold_start=True, warmup_trace="a"), 422, "cannot be combined")
        self.assertEqual(self.submit(self.request(settings, cold_start=True))["state"], "applied")
        self.assertEqual(self.submit(self.request(settings))["state"], "applied", "equal values are no change")
        self.assertEqual(self.replayed_journal().count(b'"forecast_warmed","num_req":[]'), 1)

    def test_traces_inside_the_folder_warm_the_predictor(self) -> None:
        (self.traces / "..data").mkdir()
        (self.traces / "..data" / "a.csv").write_bytes(GROWING)
        (self.traces / "link.csv").symlink_to("..data/a.csv")
        (self.traces / "a.csv.gz").write_bytes(gzip.compress(GROWING))
        paths = ("..data/a.csv", "./link.csv", self.traces / "a.csv.gz")
        for path in paths:
            self.assertIsNone(self.warm(path).get("error"))
        self.assertEqual(self.replayed_journal().count(b'"num_req":[10,20,30,40,50,60]'), len(paths))

    def test_the_documented_request_works(self) -> None:
        shown = json.loads(re.search(r"```json\n(.*?)```", (ROOT / "docs/reference/system-port.md").read_text(), re.S)[1])
        lines = [json.dumps({"timestamp": 60_000 * n, "input_length": 900, "output_length": 90}) for n in range(30)]
        (self.traces / shown["warmup_trace"]).write_text("\n".join(lines))
        self.assertIsNone(self.submit({**shown, "instance_id": self.current()["instance_id"]}).get("error"))
        self.assertLessEqual(shown["config"].items(), self.current()["config"].items())

    def test_other_paths_fail_with_one_message(self) -> None:
        outside = self.folder / "traces-private"
        outside.mkdir()
        (outside / "a.csv").write_bytes(GROWING)
        (self.traces / "file").symlink_to(outside / "a.csv")
        (self.traces / "folder").symlink_to(outside)
        (self.traces / "loop").symlink_to("loop")
        os.mkfifo(self.traces / "pipe")
        for path in (outside / "a.csv", "../traces-private/a.csv", "file", "folder/a.csv", "folder/none", "loop", "pipe", ".", "*"):
            self.assertEqual(self.warm(path).get("error"),
                             "warmup_trace: must be a readable regular file inside runtime_warmup_trace_dir", path)
        self.assertEqual(self.current()["revision"], 0)

    def test_an_unusable_trace_changes_nothing(self) -> None:
        before = self.current()
        large = b"\n" * ((16 << 20) + 1)
        for content, reason in ((b"", "no valid requests"), (b"hello\n", "line 1: unrecognized"), (GROWING + b"x,1,2,3\n", "line 8"),
                                (trace([9, 9]), "predictor needs 5"), (trace([9] * 4097), "more than 4096"), (large, "16 MiB"),
                                (gzip.compress(large), "16 MiB"), (gzip.compress(GROWING)[:-9], "damaged"),
                                (gzip.compress(gzip.compress(GROWING)), "twice")):
            (self.traces / "bad").write_bytes(content)
            self.assertIn(reason, self.warm("bad").get("error", ""))
        self.assertEqual(self.current(), before)

    def test_a_url_is_never_fetched(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}"
            self.assertIn("must be a file", self.warm(url)["error"])
            self.assert_refused(self.request({"load_predictor_warmup_trace": url}), 422, "load_predictor_warmup_trace")
            server.setblocking(False)
            self.assertRaises(BlockingIOError, server.accept)

    def test_the_longest_trace_replays(self) -> None:
        (self.traces / "long.csv").write_bytes(trace([9] * 4096))
        self.assertIsNone(self.warm("long.csv").get("error"))
        self.assertEqual(self.replayed_journal().count(b",".join([b"9"] * 4096)), 1)

    def test_a_trace_needs_the_folder_setting(self) -> None:
        self.assertEqual(self.program.stop(), 0)
        (self.traces / "a.csv").write_bytes(GROWING)
        self.open(traffic=self.traffic)
        self.assertIn("needs runtime_warmup_trace_dir", self.warm(self.traces / "a.csv")["error"])


class Budgets(Case):
    def test_minimums_and_budgets_change_together_or_not_at_all(self) -> None:
        for preset in ("dynaplan", "dynamo"):
            self.open(preset=preset, environment="virtual", optimization_target="latency")
            wanted = {"decode_min_endpoint": 20, "min_gpu_budget": 24, "max_gpu_budget": 64}
            self.assertEqual(self.api.call("PATCH", LIMITS, wanted), (200, {"mode": "decode", **wanted}))
            for body in ({"decode_min_endpoint": 2, "min_gpu_budget": 65}, {"min_gpu_budget": -1, "max_gpu_budget": 19},
                         {"max_gpu_budget": None}, {"max_gpu_budget": 2**64 - 1}):
                self.assertEqual(self.api.call("PATCH", LIMITS, body)[0], 422, body)
            off = {"min_gpu_budget": -1, "max_gpu_budget": -1}
            self.assertEqual(self.api.call("PATCH", LIMITS, off), (200, {"mode": "decode", **wanted, **off}))
            self.assertEqual(self.program.stop(), 0)

    def test_decisions_keep_a_changed_budget(self) -> None:
        planner = self.planner("", "--set", "pause_decode=true", "--set", "max_gpu_budget=2")
        self.assertEqual(planner.call("PATCH", LIMITS, {"decode_min_endpoint": 3, "max_gpu_budget": 3})[0], 200)
        planner.call("PATCH", "/v1/config", {"pause_decode": False})
        self.assertEqual(planner.decision(0)["decode"], 3)

    def test_a_shared_budget_changes_at_the_root(self) -> None:
        (self.folder / "token").write_text("s3cret")
        token = {"Authorization": "Bearer s3cret"}
        self.open(deployments=self.two_deployments(), http={"token_file": f"{self.folder}/token"})
        wanted = {"min_gpu_budget": 4, "max_gpu_budget": 9}
        self.assertEqual(self.api.call("PATCH", LIMITS, wanted)[0], 401)
        self.assertEqual(self.api.call("PATCH", LIMITS, wanted, token), (200, wanted))
        for path, body in ((LIMITS, {"min_gpu_budget": 10}), (LIMITS, {"min_gpu_budget": -1, "max_gpu_budget": 1}),
                           (LIMITS, {"decode_min_endpoint": 2}), ("/deployments/chat" + LIMITS, {"max_gpu_budget": 5}),
                           ("/deployments/chat/v1/config", {"min_gpu_budget": 2})):
            self.assertEqual(self.api.call("PATCH", path, body, token)[0], 422, (path, body))
        self.assertLessEqual(wanted.items(), self.api.call("GET", "/v1/deployments")[1]["budget"].items())
        self.api.call("PATCH", LIMITS, {"max_gpu_budget": -1}, token)
        self.assertEqual(self.api.call("GET", LIMITS), (200, {**wanted, "max_gpu_budget": -1}))
        self.replayed_journal("_budget")

    def test_the_inventory_carries_the_removal_order(self) -> None:
        self.open()
        for value in (-1, 1.5, "1", 1_000_001):
            answer = self.api.call("PUT", "/v1/inventory", {"decode": {"unready_removed_first": value}})[1]
            self.assertIn("inventory.decode.unready_removed_first: expected a count from 0", answer["error"])
        for value in (0, None):
            told = {"ready": 2, "expected": 3, "unready_removed_first": value}
            self.assertEqual(self.api.call("PUT", "/v1/inventory", {"decode": told})[0], 204)
            self.assertEqual(self.api.call("GET", "/v1/state")[1]["inventory"]["decode"].get("unready_removed_first"), value)
        self.assertEqual(self.replayed_journal().count(b'"unready_removed_first":'), 1)

    def test_the_inventory_carries_the_cost_of_a_replica(self) -> None:
        self.open()
        for value in (0, 1.5, "4", 1_000_001):
            self.assertIn("gpus_per_replica", self.api.call("PUT", "/v1/inventory", {"decode": {"gpus_per_replica": value}})[1]["error"])
        self.assertEqual(self.api.call("PUT", "/v1/inventory", {"decode": {"ready": 2, "gpus_per_replica": 5}})[0], 204)
        self.assertIn("20 GPUs", self.api.call("PATCH", LIMITS, {"decode_min_endpoint": 4})[1]["error"])
        self.assertEqual(self.api.call("PATCH", LIMITS, {"decode_min_endpoint": 2})[0], 200)
        self.assertEqual(self.replayed_journal().count(b'"gpus_per_replica":5'), 1)


if __name__ == "__main__":
    case_runner.run()
