#!/usr/bin/env python3
"""Every answer of the HTTP API, on every path and with every status, is one that proto/decisions-api.yaml allows; and the
document and the program have the same routes. Usage: api_contract_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import contextlib
import http.client
import io
import json
import pathlib
import re
import signal
import socket
import sys
import time
import zlib

ARGUMENTS, ROOT = sys.argv[1:3], pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(pathlib.Path(__file__).parent)]

from api_document import ApiDocument, jsonschema  # noqa: E402
import case_runner  # noqa: E402
from deployment_reload_test import Serve  # noqa: E402
from listeners import system_client  # noqa: E402
from live_programs import BOUND_S, LiveCase, Planner, until  # noqa: E402

LiveCase.dynaplan, LiveCase.recorder = ARGUMENTS
sys.argv = sys.argv[:1]

NOWHERE = "tcp://127.0.0.1:9"  # a bus that never connects
RECONFIGURABLE = ("--set", "http.system_port=0", "--set", "enable_runtime_reconfiguration=true")


class Contract(LiveCase):
    document = ApiDocument(ROOT / "proto" / "decisions-api.yaml")

    def ask(self, planner: Planner, method: str, target: str, body: object = None, headers: dict | None = None) -> tuple[int, object]:
        """The answer, which the document has allowed."""
        connection = http.client.HTTPConnection(planner.listen, timeout=BOUND_S)
        with contextlib.closing(connection):
            data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
            connection.request(method, target, data, headers or {})
            answer = connection.getresponse()
            text = answer.read().decode()
        self.document.judge(method, target, answer.status, answer.msg, text)
        return answer.status, json.loads(text) if text.startswith(("{", "[")) else text

    def expect(self, status: int, planner: Planner, method: str, target: str, body: object = None, headers: dict | None = None) -> object:
        got, answer = self.ask(planner, method, target, body, headers)
        self.assertEqual(got, status, f"{method} {target}: {answer}")
        return answer

    def listen(self, planner: Planner) -> dict:
        """The data of the first event, which the document has allowed."""
        connection = http.client.HTTPConnection(planner.listen, timeout=BOUND_S)
        with contextlib.closing(connection):
            connection.request("GET", "/v1/events")
            answer = connection.getresponse()
            lines = [answer.readline().decode() for _ in range(5)]
        self.document.judge("GET", "/v1/events", answer.status, answer.msg, "".join(lines))
        summary = json.loads(lines[3].removeprefix("data: "))
        self.document.validate({"$ref": "#/components/schemas/Summary"}, summary)
        return summary

    def test_0_live_traffic_from_the_first_decision_to_its_end(self) -> None:
        planner = self.planner()
        self.expect(200, planner, "GET", "/v1/decisions/next?after=-1&wait=30s")
        self.expect(204, planner, "GET", "/v1/decisions/next?after=0&wait=1ms")
        self.expect(200, planner, "GET", "/v1/decisions")
        self.expect(200, planner, "GET", "/v1/decisions/0")
        self.assertTrue(self.expect(200, planner, "GET", "/v1/state")["holds"])
        self.expect(200, planner, "POST", "/v1/decisions/0/fail")
        for _ in range(2):  # as after a restart of the scheduler
            self.assertEqual(self.expect(200, planner, "GET", "/v1/decisions/open?wait=30s")["decision_id"], 1)
        self.expect(204, planner, "GET", "/v1/decisions/open?after=1&wait=1ms")
        self.expect(200, planner, "GET", "/v1/decisions/next?after=0&wait=30s")
        self.expect(200, planner, "POST", "/v1/decisions/1/complete")
        self.expect(204, planner, "GET", "/v1/decisions/open")
        self.expect(204, planner, "PUT", "/v1/inventory", {"decode": {"ready": 3, "expected": None, "rolling": True}})
        until(lambda: self.ask(planner, "GET", "/readyz")[0] == 200, "the planner is ready")
        state = self.expect(200, planner, "GET", "/v1/state")
        self.assertEqual((state["ready"], len(state["engines"])), (True, 2))
        for probe in ("/healthz", "/live", "/health"):
            self.expect(200, planner, "GET", probe)
        self.expect(200, planner, "GET", "/metrics")
        self.expect(200, planner, "GET", "/v1/config")
        self.expect(200, planner, "PATCH", "/v1/config", {"itl": 41})
        self.expect(200, planner, "GET", "/v1/min-endpoints")
        self.expect(200, planner, "PATCH", "/v1/min-endpoints", {"decode_min_endpoint": 2})
        self.expect(200, planner, "GET", "/")
        self.expect(200, planner, "GET", "/v1/run")
        summary = self.listen(planner)
        self.assertEqual((summary["leader"], summary["missing"], summary["decision"]["decision_id"]), (True, [], 1))
        role = self.expect(200, planner, "GET", "/v1/explain")["roles"]["decode"]
        self.assertIn("Recommend: ", role["text"])
        self.assertIn(role["why"]["minimum"], (1, 2))

    def test_0_refusals(self) -> None:
        planner = self.planner(NOWHERE)
        self.expect(200, planner, "GET", "/v1/state")
        until(lambda: planner.call("GET", "/v1/decisions")[0] == 200, "the store is read")
        self.expect(503, planner, "GET", "/readyz")
        self.expect(503, planner, "GET", "/v1/explain")
        self.expect(503, planner, "GET", "/v1/run")
        self.assertIsNone(self.listen(planner)["tick_at"])
        for path in ("/v1/config", "/v1/min-endpoints"):
            self.expect(400, planner, "PATCH", path, {})
            self.expect(400, planner, "PATCH", path, b'{"itl":' + b"[" * 200_000 + b"]" * 200_000 + b',"ttft":1}')
            self.expect(422, planner, "PATCH", path, {"decode_min_endpoint": -5})
        for query in ("after=x", "after=-2", "wait=61s", "more=1"):
            self.expect(400, planner, "GET", "/v1/decisions/next?" + query)
            self.expect(400, planner, "GET", "/v1/decisions/open?" + query)
        self.expect(400, planner, "GET", "/v1/decisions/x")
        self.expect(404, planner, "GET", "/v1/decisions/5")
        for verb in ("complete", "fail"):
            self.expect(400, planner, "POST", f"/v1/decisions/x/{verb}")
            self.expect(409, planner, "POST", f"/v1/decisions/5/{verb}")
        told = self.document.document["components"]["schemas"]["InventoryTold"]
        for body in ([], {}, {"decode": 3}, {"decode": {"ready": -1}}, {"decode": {"reddy": 1}}, {"decode": {"ready": 1.5}},
                     {"decode": {"rolling": None}}, {"router": {"ready": 1}}):
            with self.assertRaises(jsonschema.ValidationError, msg=f"{told} allows {body}"):
                self.document.validate({"$ref": "#/components/schemas/InventoryTold"}, body)
            self.expect(400, planner, "PUT", "/v1/inventory", body)
        for body in ({"decode": {}}, {"decode": {"ready": 0}}, {"decode": {"ready": None, "expected": 1000000, "rolling": False}}):
            self.document.validate({"$ref": "#/components/schemas/InventoryTold"}, body)
            self.expect(204, planner, "PUT", "/v1/inventory", body)
        self.assertIn("gateway.push", self.expect(404, planner, "POST", "/v1/gateway", {"waiting": 1})["error"])
        self.expect(413, planner, "PUT", "/v1/inventory", headers={"Content-Length": str(2 << 20)})
        self.expect(414, planner, "GET", "/v1/state?" + "x" * 9000)
        self.expect(431, planner, "GET", "/v1/state", headers={"X-Long": "x" * 17000})

    def test_0_a_token_is_asked_for_where_something_changes(self) -> None:
        (self.folder / "token").write_text("s3cret")
        planner = self.planner(NOWHERE, "--set", f"http.token_file={self.folder}/token")
        for headers in ({}, {"Authorization": "Bearer other"}):
            for verb in ("complete", "fail"):
                self.expect(401, planner, "POST", f"/v1/decisions/0/{verb}", headers=headers)
            self.expect(401, planner, "PUT", "/v1/inventory", {"decode": {"ready": 1}}, headers)
            self.expect(401, planner, "PATCH", "/v1/config", {"itl": 41}, headers)
            self.expect(401, planner, "POST", "/v1/forget", {}, headers)
            self.expect(401, planner, "POST", "/v1/batch/lease", {"dispatcher": "a", "in_flight": 0}, headers)
            self.expect(401, planner, "PATCH", "/v1/min-endpoints", {"decode_min_endpoint": 2}, headers)
            for method in ("PUT", "DELETE"):
                self.expect(401, planner, method, "/v1/schedules/a", headers=headers)
                self.expect(401, planner, method, "/v1/pause", headers=headers)
        self.expect(204, planner, "PUT", "/v1/inventory", {"decode": {"ready": 1}}, {"Authorization": "Bearer s3cret"})
        self.expect(200, planner, "GET", "/v1/state")

    def test_0_schedules(self) -> None:
        event = {"duration_s": 60, "min_endpoint": 2, "requests_per_second": 0.5}
        configured = [{"name": "day", "cron": "0 9 * * *", "time_zone": "Europe/Berlin", **event},
                      {"name": "past", "begin": "2020-01-01T00:00", **event}]
        planner = self.planner(NOWHERE, "--set", "schedules=" + json.dumps(configured))
        self.assertEqual(len(self.expect(200, planner, "PUT", "/v1/schedules/a", event)["schedules"]), 3)
        self.expect(422, planner, "PUT", "/v1/schedules/a", {})
        self.expect(422, planner, "PUT", "/v1/schedules/%ff", event)
        self.expect(409, planner, "PUT", "/v1/schedules/day", event)
        for status, name in ((200, "a"), (404, "a"), (409, "day")):
            self.expect(status, planner, "DELETE", "/v1/schedules/" + name)
        self.assertEqual(self.expect(200, planner, "GET", "/v1/schedules")["schedules"][1]["state"], "ended")
        pattern = self.document.plain["paths"]["/v1/schedules/{name}"]["put"]["parameters"][0]["schema"]["pattern"]
        for name in ("a-b_c", "a.b", "a" * 63, "a" * 64):
            self.expect(200 if re.fullmatch(pattern, name) else 422, planner, "PUT", "/v1/schedules/" + name, event)

    def test_0_gateway_figures(self) -> None:
        (self.folder / "token").write_text("s3cret")
        planner = self.planner(NOWHERE, "--set", f"http.token_file={self.folder}/token", "--set", "gateway.push=true")
        token = {"Authorization": "Bearer s3cret"}
        self.expect(401, planner, "POST", "/v1/gateway", {"waiting": 1})
        for body in ([], {}, b"{", {"waiting": -1}, {"waiting": 1.5}, {"waiting": "1"}, {"requests": 10**9 + 1}, {"queued": 1}):
            self.expect(400, planner, "POST", "/v1/gateway", body, token)
        self.assertEqual(self.expect(200, planner, "GET", "/v1/state")["gateway"]["state"], "unavailable")
        self.expect(204, planner, "POST", "/v1/gateway", {"waiting": 3, "rejected": 1, "requests": 12}, token)
        self.assertEqual(self.expect(200, planner, "GET", "/v1/state")["gateway"]["state"], "ok")

    def test_0_scale_requests_of_other_planners(self) -> None:
        path = "/v1/scale-requests"
        asked = {"caller_namespace": "ns-a", "graph_deployment_name": "a", "k8s_namespace": "ns",
                 "target_replicas": [{"sub_component_type": "decode", "desired_replicas": 3}]}
        plain = self.planner(NOWHERE)
        self.expect(404, plain, "POST", path, asked)
        self.expect(404, plain, "GET", path + "/health")
        self.assertEqual(plain.stop(), 0)
        (self.folder / "token").write_text("s3cret")
        owner = self.planner(NOWHERE, "--set", f"http.token_file={self.folder}/token", "--set", "scale_requests.enabled=true",
                             "--set", f"scale_requests.path={self.folder}/granted.json", "--set", "scale_requests.max_total_gpus=4",
                             "--set", 'scale_requests.pools=[{"graph": "ns/a", "role": "decode", "replicas": 2, "gpus": 1}]')
        token = {"Authorization": "Bearer s3cret"}
        self.assertEqual(self.expect(200, owner, "GET", path + "/health")["managed_namespaces"], "all")
        self.expect(401, owner, "POST", path, asked)
        for body in ([], {}, {**asked, "target_replicas": [{"sub_component_type": "router", "desired_replicas": 3}]}):
            with self.assertRaises(jsonschema.ValidationError):
                self.document.validate({"$ref": "#/components/schemas/ScaleRequest"}, body)
            self.expect(400, owner, "POST", path, body, token)
        self.document.validate({"$ref": "#/components/schemas/ScaleRequest"}, asked)
        for change, status in (({}, "success"), ({"target_replicas": [{"sub_component_type": "decode", "desired_replicas": 5}]}, "rejected"),
                               ({"caller_namespace": "ns-b"}, "error")):
            self.assertEqual(self.expect(200, owner, "POST", path, {**asked, **change}, token)["status"], status)

    def test_0_runtime_reconfiguration(self) -> None:
        (self.folder / "token").write_text("s3cret")
        system = system_client(self.planner(f"ipc://{self.folder}/engines", *RECONFIGURABLE, "--set", f"http.token_file={self.folder}/token"))
        path, token = "/engine/planner/config", {"Authorization": "Bearer s3cret"}
        update = {"instance_id": self.expect(200, system, "GET", path)["instance_id"], "expected_revision": 0, "request_id": "a",
                  "config": {"itl_ms": 41}}
        self.document.validate({"$ref": "#/components/schemas/ConfigUpdate"}, update)
        self.expect(401, system, "PATCH", path, update)
        for status, body in ((202, update), (400, b"{"), (409, {**update, "request_id": "b"}), (413, b" " * 65537),
                             (422, b"[" * 32768 + b"]" * 32768)):
            self.expect(status, system, "PATCH", path, body, token)
        self.expect(200, system, "GET", "/engine/planner/operations/a")
        self.expect(404, system, "GET", "/engine/planner/operations/b")

    def test_0_several_deployments(self) -> None:
        self.expect(404, self.planner(f"ipc://{self.folder}/engines"), "GET", "/v1/deployments")
        config = self.folder / "deployments.json"
        config.write_text(json.dumps({
            "mode": "decode", "itl": 40, "decode_engine_num_gpu": 1, "max_gpu_budget": 8, "load_adjustment_interval": 1,
            "http.listen": "127.0.0.1:0", "bus.endpoints": [{"url": f"ipc://{self.folder}/engines", "role": "decode"}],
            "decisions.store": "memory", "journal.dir": f"{self.folder}/journals", "report_output_dir": f"{self.folder}/reports",
            "deployments": [{"name": "chat"}, {"name": "code"}, {"name": "invalid", "itl": -1}]}))
        planner = self.start(Serve(self.dynaplan, config, "--skip-invalid-deployments"))
        planner.listen = planner.url.removeprefix("http://")

        def granted() -> dict | None:
            answer = self.expect(200, planner, "GET", "/v1/deployments")
            return answer if all(one["grant"] for one in answer["deployments"]) else None

        answer = until(granted, "the budget is divided")
        self.assertEqual([(one["name"], one["limit"]) for one in answer["deployments"]], [("chat", 4), ("code", 4)])
        self.assertEqual([one["name"] for one in answer["refused"]], ["invalid"])
        self.expect(200, planner, "PATCH", "/v1/min-endpoints", {"max_gpu_budget": -1})
        self.assertIsNone(self.expect(200, planner, "GET", "/v1/deployments")["budget"]["max_gpu_budget"])
        self.assertIn("refused invalid", self.expect(200, planner, "GET", "/v1/status?history")["config_error"])

    def test_0_pauses_and_usage(self) -> None:
        planner = self.planner(NOWHERE)
        until(lambda: self.ask(planner, "PUT", "/v1/pause", {"replicas": 2, "duration_s": 60})[0] == 200, "the planner leads")
        self.assertEqual(self.expect(200, planner, "GET", "/v1/status")["deployments"][0]["pause"]["decode"], 2)
        for status, body in ((400, {"replica": 1}), (400, {"replicas": -1}), (400, b"["), (422, {"replicas": 17})):
            self.expect(status, planner, "PUT", "/v1/pause", body)
        self.assertIsNone(self.expect(200, planner, "DELETE", "/v1/pause")["deployments"][0]["pause"])
        self.expect(503, self.planner(NOWHERE, "--set", f"journal.dir={self.folder}/journal2"), "PUT", "/v1/pause", {})
        self.assertEqual(len(self.expect(200, planner, "GET", "/v1/usage?last=2h&hourly")["deployments"][0]["hourly"]), 3)
        self.expect(400, planner, "GET", "/v1/usage?last=401d")
        self.assertEqual(self.expect(200, planner, "GET", "/v1/engines?passes")["deployments"][0]["roles"]["decode"]["engines"], [])
        self.assertIn("left out", self.expect(200, planner, "POST", "/v1/forget", {"next": "2h"})["deployments"][0]["message"])
        for body in {"next": 7200}, {"until": "now"}, b"[":
            self.expect(422, planner, "POST", "/v1/forget", body)
        self.expect(200, planner, "GET", "/v1/history?from=2h&lines")
        for query in ("from=night", "from=2h&last=1h", "limit=0"):
            self.expect(400, planner, "GET", f"/v1/history?{query}")

    def test_0_leases(self) -> None:
        planner = self.planner(NOWHERE)
        report = {"dispatcher": "a", "in_flight": 0, "isl": 9, "osl": 9, "backlog": 5, "deadline_in_s": -1}
        until(lambda: self.ask(planner, "POST", "/v1/batch/lease", report)[0] == 200, "the planner leads")
        until(lambda: self.expect(200, planner, "POST", "/v1/batch/lease", report)["late"], "a tick has seen the dispatcher")
        self.assertTrue(self.expect(200, planner, "GET", "/v1/status")["deployments"][0]["batch"]["dispatchers"][0]["late"])
        self.expect(422, planner, "POST", "/v1/batch/lease", {"dispatcher": "a"})
        names = iter(range(10_000))
        until(lambda: self.ask(planner, "POST", "/v1/batch/lease", report | {"dispatcher": f"d{next(names)}"})[0] == 429,
              "the model has too many dispatchers")

    def test_0_a_stand_by(self) -> None:
        self.planner(NOWHERE)
        second = self.planner(NOWHERE, "--set", f"journal.dir={self.folder}/journal2")
        for verb in ("complete", "fail"):
            self.expect(503, second, "POST", f"/v1/decisions/0/{verb}")
        self.expect(503, second, "POST", "/v1/batch/lease", {"dispatcher": "a", "in_flight": 0})
        self.assertIn("leader", self.expect(503, second, "GET", "/readyz")["missing"])
        state = self.expect(200, second, "GET", "/v1/state")
        self.assertEqual((state["leader"], state["store"]["state"]), (False, "unavailable"))
        until(lambda: second.call("GET", "/v1/decisions")[0] == 200, "the store is read")
        self.assertEqual(self.expect(200, second, "GET", "/v1/decisions")["decisions"], [])
        self.expect(503, second, "GET", "/v1/decisions/7")
        self.expect(503, second, "GET", "/v1/decisions/open?wait=30s")

    def test_0_a_store_that_is_not_there(self) -> None:
        planner = self.planner(NOWHERE, "--set", "decisions.store=etcd", "--set", "etcd.endpoints=http://127.0.0.1:9")
        for path in ("", "/7", "/open", "/next", "/next?wait=10ms"):
            self.expect(503, planner, "GET", "/v1/decisions" + path)

    def test_0_a_decision_that_is_no_longer_kept(self) -> None:
        record = {"decision_id": 200, "proposal": 0, "state": "published", "timeout_s": 1e6}
        state = json.dumps({"state": {"revision": 0, "current": 200, "records": [record]}}).encode()
        (self.folder / "decisions").mkdir()
        (self.folder / "decisions" / "decisions").write_bytes(
            b"dynaplan decisions 1\n%08x %08x %s\n" % (len(state), zlib.crc32(state), state))
        planner = self.planner(NOWHERE)
        until(lambda: self.expect(200, planner, "GET", "/v1/state")["store"]["state"] == "ok", "the store is read")
        decision = self.expect(200, planner, "GET", "/v1/decisions/200")
        self.assertEqual((decision["decode"], decision["reason"], decision["published_at"]), (None, None, None))
        self.assertEqual(self.expect(200, planner, "POST", "/v1/decisions/7/complete"), {"decision_id": 7})
        self.assertEqual(self.expect(200, planner, "POST", "/v1/decisions/7/fail"), {"decision_id": 7})
        self.expect(404, planner, "GET", "/v1/decisions/7")
        self.expect(409, planner, "POST", "/v1/decisions/201/complete")

    def test_0_clients_that_wait_are_bounded_and_do_not_keep_others_out(self) -> None:
        planner = self.planner(NOWHERE)
        with contextlib.ExitStack() as sockets:
            host, port = planner.listen.split(":")
            waiting = []
            for _ in range(128):
                client = sockets.enter_context(socket.create_connection((host, int(port))))
                client.sendall(b"GET /v1/decisions/next?after=-1&wait=60s HTTP/1.1\r\nHost: localhost\r\n\r\n")
                waiting.append(client)
            until(lambda: planner.metric("dynaplan_waiters") == 128, "all wait")
            answer = self.expect(503, planner, "GET", "/v1/decisions/next?after=-1&wait=60s")
            self.assertIn("too many clients are waiting", answer["error"])
            self.expect(409, planner, "POST", "/v1/decisions/0/complete")
            planner.process.send_signal(signal.SIGTERM)
            stopped = http.client.HTTPResponse(waiting[0])
            stopped.begin()
            self.document.judge("GET", "/v1/decisions/next", stopped.status, stopped.msg, stopped.read().decode())
            self.assertEqual(stopped.status, 503)
        self.assertEqual(planner.wait(), 0)

    def test_0_listeners_are_bounded(self) -> None:
        planner = self.planner(NOWHERE)
        with contextlib.ExitStack() as sockets:
            for _ in range(64):
                client = sockets.enter_context(socket.create_connection(planner.listen.split(":")))
                client.sendall(b"GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n")
            until(lambda: planner.metric("dynaplan_listeners") == 64, "all listen")
            self.assertIn("subscriber limit reached", self.expect(503, planner, "GET", "/v1/events")["error"])

    def test_0_too_many_requests(self) -> None:
        planner = self.planner(NOWHERE)
        until(lambda: planner.state()["leader"], "it leads, and so keeps connections")
        host, port = planner.listen.split(":")
        # Unknown paths are cheap to answer, so they exceed the rate also on a slow build.
        paths = (["/v1/config"] + ["/none"] * 99) * 10
        statuses = set()
        for _ in range(5):
            began = time.monotonic()
            with socket.create_connection((host, int(port)), timeout=BOUND_S) as client:
                client.sendall("".join(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n" for path in paths).encode() +
                               b"GET /none HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                answers = io.BytesIO(b"".join(iter(lambda: client.recv(1 << 16), b"")))
            for path in paths:
                status = int(answers.readline().split()[1])
                headers = http.client.parse_headers(answers)
                body = answers.read(int(headers["Content-Length"])).decode()
                self.assertEqual("Retry-After" in headers, status == 429)
                if path != "/none":
                    statuses.add(status)
                    self.document.judge("GET", path, status, headers, body)
            if 429 in statuses:
                break
            self.assertGreater(200 + 500 * (time.monotonic() - began), len(paths), "more than the burst and 500 requests/s were answered")
        else:
            self.skipTest("on this machine, the planner answers more slowly than its rate limit")
        self.assertTrue({200, 429} <= statuses, statuses)

    def test_0_the_program_has_the_documents_routes_and_no_others(self) -> None:
        source = "".join(path.read_text() for folder in ("edge/runtime", "app") for path in (ROOT / "src" / folder).rglob("*.cpp"))
        routes = re.findall(r'\brouter_?\.add\(\s*"([A-Z]+)",\s*"([^"]+)"', source)
        shared = re.findall(r'\ball_\.add\(\s*"([A-Z]+)",\s*"([^"]+)"', source)  # at the root of several deployments
        shared += re.findall(r'^ +add\("([A-Z]+)", "([^"]+)"', source, re.M)  # of one deployment or all
        self.assertEqual({*routes, *shared}, self.document.operations())
        self.assertEqual(len(re.findall(r"\brouter_?\.add\(", source)), len(routes), "a route that this test cannot read")
        planner = self.planner(NOWHERE, *RECONFIGURABLE)
        for path in {path for _, path in routes}:
            methods = {method for method, of in self.document.operations() if of == path}
            server = system_client(planner) if path.startswith("/engine/") else planner
            connection = http.client.HTTPConnection(server.listen, timeout=BOUND_S)
            with contextlib.closing(connection):
                connection.request("POST" if "DELETE" in methods else "DELETE", re.sub(r"\{\w+\}", "1", path))
                answer = connection.getresponse()
                self.assertEqual(answer.status, 405, path)
                allowed = set(answer.headers["Allow"].split(", "))
            self.assertEqual(allowed, methods | ({"HEAD"} if "GET" in methods else set()), path)

    def test_1_each_documented_status_has_been_seen(self) -> None:
        """Runs last, by its name; unittest sorts them."""
        self.assertEqual(self.document.documented() - self.document.seen, set())


if __name__ == "__main__":
    case_runner.run()
