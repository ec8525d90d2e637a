#!/usr/bin/env python3
"""Leases on a running planner, and the batch guide. Usage: batch_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import http.client
import json
import os
import re
import shlex
import subprocess
import sys
import urllib.parse
from typing import Any
from live_programs import BOUND_S, until
from operate_case import DYNAPLAN, ROOT, OperateCase, run_cases

from fake_async import FakeAsync
from fake_router import FakeRouter
from ports import reserve_port

EXAMPLE = ROOT.resolve() / "docs/examples/batch-dispatcher"
GUIDE = (ROOT / "docs/guides/batch.md").read_text().replace("\\\n", "")
SHOWN = re.findall(r"^```sh\n(.*?)\n```", GUIDE, re.M | re.S)
LEASE = "/v1/batch/lease"


def line_of(number: int) -> str:
    return json.dumps({"custom_id": f"r{number}", "url": "/v1/completions", "body": {"prompt": "a", "user": f"u{number}"}}) + "\n"


def ask(url: str, method: str = "GET", body: Any = None, token: str = "") -> tuple[http.client.HTTPResponse, str]:
    """Offers to keep the connection."""
    parts = urllib.parse.urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=BOUND_S)
    try:
        connection.request(method, parts.path, body and json.dumps(body), {"Authorization": f"Bearer {token}"} if token else {})
        answer = connection.getresponse()
        return answer, answer.read().decode()
    finally:
        connection.close()


class Batch(OperateCase):
    def test_the_guide_and_a_dispatcher_that_crashes(self) -> None:
        simulate, dispatch, status, curl = (one for one in SHOWN if not one.startswith("kubectl"))
        shown = subprocess.run([DYNAPLAN, *shlex.split(simulate)[1:], "--seeds", "1", "--minutes", "5"],
                               capture_output=True, text=True, check=True).stdout
        self.assertRegex(shown, r"with backlog finished [1-9]\d* of \d+ batch requests")

        models = self.models({"chat": 8, "code": 3}, {"max_gpu_budget": -1, "scale_down_window_s": 600}, replicas=2)
        planner = models.serve()
        router = FakeRouter(models.fleets["chat"])
        self.addCleanup(router.close)
        output = self.folder / "results.jsonl"

        def here(command: str) -> list[str]:
            command = command.replace("http://localhost:9086", planner.url).replace("http://localhost:8000", router.url)
            return shlex.split(command.replace("results.jsonl", str(output)).replace("python3", sys.executable))

        models.wait_measured()
        self.wait_ticks(planner, 30)  # the load of new engines counts as unknown
        until(lambda: models.rows()["chat"]["batch"]["spare"], "the model has spare capacity")
        router.statuses = {None: 401}
        done = subprocess.run(here(dispatch), cwd=ROOT, capture_output=True, text=True, timeout=BOUND_S)
        self.assertIn("does not serve", done.stderr)
        self.assertNotIn("401", output.read_text())
        output.unlink()
        done = subprocess.run(here(dispatch), cwd=ROOT, capture_output=True, text=True, timeout=BOUND_S)
        self.assertEqual(done.stdout, "3 requests done, 0 of them with an error\n", done.stderr)
        self.assertIn("chat: Batch work has", models.run(*shlex.split(status)[1:]).stdout)
        body = here(curl)[here(curl).index("-d") + 1]
        self.assertEqual(planner.call("POST", here(curl)[-1].removeprefix(planner.url), json.loads(body))[1]["limit"], 0)

        output.unlink()
        (self.folder / "many.jsonl").write_text("".join(map(line_of, range(200))))
        router.statuses = {"u150": 503, "u160": 400}
        many = [self.folder / "many.jsonl" if word.endswith("requests.jsonl") else word for word in here(dispatch)]
        with subprocess.Popen(many, cwd=ROOT) as first:
            try:
                until(lambda: models.rows()["chat"]["attainment_includes_batch"] and output.exists()
                      and output.read_text().count("\n") > 30, "it runs")
            finally:
                first.kill()
        with output.open("a") as file:
            file.write('{"custom_id": "r19')
        subprocess.run(many, cwd=ROOT, capture_output=True, timeout=BOUND_S)
        results = [json.loads(line) for line in output.read_text().splitlines()]
        self.assertCountEqual([result["custom_id"] for result in results], [f"r{number}" for number in range(200)])
        self.assertEqual([result["custom_id"] for result in results if result["response"]["status_code"] != 200], ["r160"])
        self.assertEqual(len({result["id"] for result in results if result["response"]["request_id"]}), 200)
        self.assertEqual(len(models.fleets["chat"].all), 2)
        self.assertEqual(models.rows()["code"]["batch"]["dispatchers"], [])
        usage = until(lambda: [row for row in planner.call("GET", "/v1/usage")[1]["deployments"] if row["batch_tokens"]], "it is counted")
        self.assertEqual([row["name"] for row in usage], ["chat"])
        self.assertTrue(0 < usage[0]["batch_ratio"] < usage[0]["useful_ratio"] <= 1, usage)
        self.assertRegex(models.run("usage").stdout, r"USEFUL +BATCH TOKENS\nchat .* \d+% +[1-9]\d*\n")
        self.assertEqual(planner.stop(), 0)
        subprocess.run([DYNAPLAN, "replay", self.folder / "journal" / "chat"], check=True, capture_output=True)

    def test_llm_d_async_follows_the_gauge(self) -> None:
        processor = FakeAsync("default", "right", backlog=10**6)
        self.addCleanup(processor.close)
        token = self.folder / "token"
        token.write_text("right")
        values, entry = (dict(re.findall(r"(\w+): (\S+)", block)) for block in re.findall(r"^```yaml\n(.*?)```", GUIDE, re.M | re.S))
        settings = entry | {"pool": "default"}
        models = self.models({"chat": 8}, {"max_gpu_budget": -1, "scale_down_window_s": 600}, replicas=2)
        port = reserve_port()
        models.configure({"metric_reporting_prometheus_port": port},
                         {"chat": {"llm_d_async": settings | {"url": processor.url, "token_file": str(token)}}})
        planner = models.serve()
        router = FakeRouter(models.fleets["chat"])
        self.addCleanup(router.close)
        gate = {"url": values["url"].replace("http://dynaplan:9085", f"http://127.0.0.1:{port}"), "metric": values["metric"]}
        transport = {"queues": [{"igw_base_url": router.url, "gate_type": values["gate_type"], "gate_params": gate}]}
        processor.dispatch(transport)
        models.wait_measured()
        self.wait_ticks(planner, 30)  # the load of new engines counts as unknown
        until(lambda: processor.series["successful_requests_total{"] > 60, "batch requests are served")
        (seen,) = until(lambda: [one for one in models.rows()["chat"]["batch"]["dispatchers"] if one["granted"]], "they are granted")
        self.assertEqual((seen["name"], seen.get("fault")), ("llm-d-async", None))
        self.assertGreater(seen["backlog"], 900_000)
        self.assertEqual(len(models.fleets["chat"].all), 2)

        for change, cause in ({"token": "other"}, "llm_d_async.token_file"), ({"token": "right", "pool": "code"}, "pool_name"):
            vars(processor).update(change)
            until(lambda: cause in models.run("status").stdout, "status names the problem")
            self.assertEqual(processor.budget(gate), 0)
        self.assertEqual(planner.stop(), 0)
        subprocess.run([DYNAPLAN, "replay", self.folder / "journal" / "chat"], check=True, capture_output=True)

    def test_a_lease_token_gets_one_models_leases_and_nothing_else(self) -> None:
        tokens = self.folder / "tokens"
        tokens.mkdir()
        for file, token in ((self.folder / "api", "secret-api"), (tokens / "chat", "secret-chat\n"), (tokens / "code", "secret-code")):
            file.write_text(token)
        port = reserve_port()
        models = self.models({"chat": 3, "code": 3, "other": 3}, {
            "http.token_file": str(self.folder / "api"), "http.lease_token_dir": str(tokens), "metric_reporting_prometheus_port": port})
        planner = models.serve()
        models.wait_measured()
        metrics = f"http://127.0.0.1:{port}"

        def code_of(url: str, token: str, path: str, method: str = "POST") -> int:
            answer, text = ask(url + path, method, {"dispatcher": "a", "in_flight": 0}, token)
            self.assertNotIn("secret-", text)
            return answer.status

        for url in metrics, planner.url:
            self.assertEqual(code_of(url, "secret-chat", "/deployments/chat" + LEASE), 200)
            for token, model in ("", "chat"), ("secret-code", "chat"), ("secret-chat", "code"), ("secret-chat", "other"):
                self.assertEqual(code_of(url, token, f"/deployments/{model}{LEASE}"), 401, (url, token, model))
            for method, path in ("PUT", "/v1/pause"), ("POST", "/v1/forget"), ("PATCH", "/v1/min-endpoints"):
                for below in "", "/deployments/chat":
                    self.assertEqual(code_of(url, "secret-chat", below + path, method), 404 if url == metrics else 401)
        self.assertEqual([code_of(url, "secret-api", "/deployments/chat" + LEASE) for url in (metrics, planner.url)], [401, 200])

        router = FakeRouter(models.fleets["chat"])
        self.addCleanup(router.close)
        command = [sys.executable, EXAMPLE / "dispatcher.py", EXAMPLE / "requests.jsonl", self.folder / "out", "--endpoint", router.url,
                   "--planner", metrics + "/deployments/chat"]
        for token, says in ("secret-code", "invalid token"), ("secret-\nchat", "one line"), ("secret-chat\n", "3 requests done"):
            done = subprocess.run(command, env=os.environ | {"DYNAPLAN_TOKEN": token}, capture_output=True, text=True, timeout=BOUND_S)
            self.assertIn(says, done.stdout + done.stderr)
            self.assertNotIn("secret-", done.stdout + done.stderr)
        (tokens / "chat").unlink()
        self.assertEqual(code_of(metrics, "secret-chat", "/deployments/chat" + LEASE), 401)
        self.assertNotIn("secret-", "".join(planner.err.lines))

    def test_only_the_leader_keeps_a_connection(self) -> None:
        models = self.models({"chat": 3})
        leader = models.serve()
        models.wait_measured()
        standby = models.serve("--set", f"journal.dir={self.folder}/second", scheduled=False)
        for path in "/metrics", "/deployments/chat/metrics":
            until(lambda: ask(standby.url + path)[0].status == 200, "the standby runs the model")
            self.assertEqual([ask(planner.url + path)[0].will_close for planner in (leader, standby)], [False, True])

    def test_a_backlog_takes_prepaid_gpus(self) -> None:
        models = self.models({"": 9}, {"prepaid": True, "max_gpu_budget": 2})
        planner = models.serve()
        models.wait_measured()
        self.wait_ticks(planner, 30)
        report = {"dispatcher": "a", "in_flight": 0, "backlog": 10**6}
        until(lambda: planner.call("POST", LEASE, report) and len(models.fleets[""].all) == 2, "the free GPU is used")

    def test_a_wrong_report_is_refused_and_a_name_stays_text(self) -> None:
        models = self.models({"": 3})
        planner = models.serve()
        models.wait_measured()
        for body, message in (({"dispatcher": "a"}, "in_flight"),
                              ({"dispatcher": "a", "inflight": 1, "in_flight": 1}, "inflight"),
                              ({"dispatcher": "a" * 129, "in_flight": 1}, "1 to 128 bytes"),
                              ({"dispatcher": "a", "in_flight": -1}, "must not be negative"),
                              ({"dispatcher": "a", "in_flight": 0, "deadline_in_s": 60}, "needs a backlog"),
                              ({"dispatcher": "a", "in_flight": 0, "backlog": 1, "deadline_in_s": 1.8e9}, "not a Unix time"),
                              ({"dispatcher": "a", "in_flight": 0, "prepaid": True}, "a setting of the model"),
                              ({"dispatcher": "a", "in_flight": 0, "cached_isl": 5}, "needs an isl"),
                              ([], "expected a JSON object")):
            code, answer = planner.call("POST", LEASE, body)
            self.assertEqual(code, 422, body)
            self.assertIn(message, answer["error"])
        report = {"dispatcher": 'x"\n\x1b[2J', "in_flight": 500, "backlog": 10**12, "deadline_in_s": -5}
        until(lambda: len(planner.call("POST", LEASE, report)[1]["warnings"]) == 2, "the dispatcher is warned")
        shown = models.run("status").stdout
        self.assertRegex(shown, "has 500 requests in flight, and its lease covers .* count as load")
        self.assertIn("has missed its deadline", shown)
        self.assertNotIn("\x1b", shown)
        self.assertRegex(planner.call("GET", "/metrics")[1], r'dynaplan_dispatcher_problem\{dispatcher="x\\"\\n.*,problem="late"\} 1')

    def test_settings_without_leases_are_named(self) -> None:
        planner = self.models({"": 3}, {"measure_only": True}).serve()
        code, answer = planner.call("POST", LEASE, {"dispatcher": "a", "in_flight": 0})
        self.assertEqual((code, "measure_only" in answer["error"]), (422, True))
        for settings in {"llm_d_async.pool": "a"}, {"llm_d_async.url": "ftp://a"}, {"llm_d_async.url": planner.url, "measure_only": True}:
            refused = subprocess.run([DYNAPLAN, "config", "check", "--config", json.dumps(settings)], capture_output=True, text=True)
            self.assertEqual((refused.returncode, "llm_d_async.url: " in refused.stderr), (2, True), refused.stderr)
        refused = subprocess.run([DYNAPLAN, "simulate", "--backlog", "5", "--set", "optimization_target=latency"],
                                 capture_output=True, text=True)
        self.assertEqual((refused.returncode, "--backlog: needs the default policy" in refused.stderr), (2, True))

    def test_the_example_names_the_line_of_a_wrong_request(self) -> None:
        for wrong in line_of(0), "{", "[]", line_of(1).replace("/v1/completions", "@elsewhere"):
            (self.folder / "in.jsonl").write_text(line_of(0) + "\r\n" + wrong)
            done = subprocess.run([sys.executable, EXAMPLE / "dispatcher.py", "in.jsonl", "out.jsonl", "--endpoint", "", "--planner", ""],
                                  cwd=self.folder, capture_output=True, text=True, timeout=BOUND_S)
            self.assertRegex(done.stderr, "^in.jsonl:3: expected a JSON object")


if __name__ == "__main__":
    run_cases()
