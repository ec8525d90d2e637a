"""Runs the commands and loads the files that the manual shows."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import manual
from manual import ROOT

COMMANDS = [command for command in manual.commands() if not command.place.startswith(tuple(manual.TESTED_BY))]
BLOCKS = [(page, *block) for page in manual.PAGES for block in manual.FENCE.findall(page.read_text())]
STEPS = '{"t":0,"event":"inventory","role":"decode","ready":1,"expected":1,"rolling":false}\n{"t":5,"event":"tick"}\n'


def kind_of(command):
    if command.startswith("curl "):
        return "client"
    if not manual.PROGRAM.match(command):
        return "developer" if manual.DEVELOPER_COMMAND.match(command) else "other"
    if "--help" in command:
        return "offline"
    kinds = {"serve": "server", "record": "server", "decisions": "client", "control": "client", "usage": "client",
             "status": "client", "publish": "other"}
    return kinds.get(command.split()[1], "offline")


def request(url, method="GET", body=None):
    """The status and the first line of the body, so that an event stream does not block."""
    parts = urllib.parse.urlsplit(url)
    with contextlib.closing(http.client.HTTPConnection(parts.netloc, timeout=manual.TIMEOUT_S)) as connection:
        connection.request(method, url.partition(parts.netloc)[2], body)
        with connection.getresponse() as response:
            return response.status, response.readline().decode()


class ShownCommands(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for _, _, name, text in BLOCKS:
            if name:
                (directory / name).write_text(text.replace("tcp://127.0.0.1:", "ipc://engine-"))
        for name in ("steps.jsonl", "events.jsonl"):
            (directory / name).write_text(STEPS)
        shutil.copy(ROOT / "docs/examples/shell-scheduler/scale.sh", directory)
        subprocess.run([sys.executable, ROOT / "tests/tools/profile_files.py", directory], check=True)
        shutil.copytree(manual.SAMPLES, directory, dirs_exist_ok=True)
        cls.shell("dynaplan replay fpm-trace.jsonl.gz --journal run.journal")
        with cls.running("dynaplan serve --config planner.yaml") as (process, log):  # creates journal/
            cls.open_decision(manual.logged(process, log))

    @classmethod
    def shell(cls, command, url=""):
        done = subprocess.run(manual.isolated(command, url), shell=True, cwd=cls.directory, env=manual.environment(), input=STEPS,
                              capture_output=True, text=True, timeout=5 * manual.TIMEOUT_S)  # simulations are slow under sanitizers
        assert done.returncode == 0, f"{command}: exit status {done.returncode}\n{done.stdout[-2000:]}\n{done.stderr[-2000:]}"
        return done

    @classmethod
    @contextlib.contextmanager
    def running(cls, command, cwd=None):
        log = cls.directory / "server.log"
        with log.open("w") as output, subprocess.Popen(shlex.split(manual.isolated(command.rstrip("& "))), cwd=cwd or cls.directory,
                                                       env=manual.environment(), stdout=output, stderr=output) as process:
            try:
                yield process, log
                process.terminate()
                assert process.wait(manual.TIMEOUT_S) == 0, log.read_text()
            finally:
                process.kill()

    @staticmethod
    def open_decision(url):
        """Reports a fleet below its minimum, which makes the planner publish decision 0."""
        empty = '{"decode": {"ready": 0, "expected": 0}}'
        manual.until(lambda: request(url + "/v1/inventory", "PUT", empty)[0] == 204, lambda: request(url + "/v1/state"))
        manual.until(lambda: request(url + "/v1/decisions/next?wait=1s")[0] == 200, lambda: request(url + "/v1/state"))

    def for_each(self, kind, check):
        places = {text: place for place, text in COMMANDS if kind_of(text) == kind}
        self.assertTrue(places)
        for command, place in places.items():
            with self.subTest(place=place, command=command):
                check(command)

    def test_offline_commands_succeed(self):
        self.for_each("offline", self.shell)

    def test_servers_start_and_stop(self):
        def check(command):
            with self.running(command) as (process, log):
                manual.logged(process, log, "http://" if " serve" in command else "recording")
        self.for_each("server", check)

    def test_clients_succeed_against_a_planner(self):
        def check(command):
            config = "deployments" if "deployment " in command or "/deployments" in command else "planner"
            config = "global" if "/scale-requests" in command else config
            serve = f"dynaplan serve --config ../{config}.yaml --set load_adjustment_interval=1"
            with self.running(serve, cwd=tempfile.mkdtemp(dir=self.directory)) as (process, log):
                url = manual.logged(process, log)
                if re.search("decisions|explain|inventory", command):
                    self.open_decision(url + ("/deployments/chat" if config == "deployments" else ""))
                if command.startswith("curl "):
                    self.check_request(shlex.split(command), url)
                else:
                    self.shell(command if "--count" in command else command.replace(" watch", " watch --count 1"), url)
        self.for_each("client", check)

    def check_request(self, words, url):
        options = dict(zip(words, words[1:]))
        path = re.sub(r"^http://[^/]*", "", next(word for word in words if word.startswith("http://")))
        status, body = request(url + path, options.get("-X", "GET"), options.get("-d"))
        if path == "/readyz":  # this planner has no engines
            self.assertIn("engines", json.loads(body)["missing"])
        else:
            self.assertLess(status, 300, body)
        if path == "/v1/scale-requests":
            self.assertEqual(json.loads(body)["status"], "success")

    def test_developer_commands_name_existing_files_and_targets(self):
        build_files = "".join(path.read_text() for top in ("src", "tests") for path in (ROOT / top).rglob("meson.build"))

        def check(command):
            for path in re.findall(r"(?:^| )(?:\./|build[\w-]*/)?((?:tools|tests|src)/[\w./-]+)", command):
                self.assertTrue((ROOT / path).exists() or f"'{pathlib.Path(path).name}'" in build_files, path)
        self.for_each("developer", check)

    def test_every_other_command_has_a_test(self):
        tested = {text for place, text in manual.commands() if place.startswith(tuple(manual.TESTED_BY))}
        self.assertEqual([command for command in COMMANDS if kind_of(command.text) == "other" and command.text not in tested], [])
        self.assertEqual([test for test in manual.TESTED_BY.values() if not (ROOT / test).is_file()], [])

    def test_configurations_are_valid(self):
        for page, language, _, text in BLOCKS:
            # Parts of Kubernetes manifests, and the values of another chart, are no configurations.
            if language == "yaml" and not text.startswith(("image:", "- apiGroups:", "apiVersion:", "fullnameOverride:")):
                with self.subTest(page=page.name, text=text):
                    (self.directory / "shown.yaml").write_text(text)
                    self.shell("dynaplan config check shown.yaml")

    def test_the_sample_trace_is_what_its_command_generates(self):
        (command,) = [text for place, text in COMMANDS if place.startswith("docs/examples/samples/") and "make_recording" in text]
        fresh = tempfile.mkdtemp(dir=self.directory)
        subprocess.run([os.environ["MAKE_RECORDING"], *shlex.split(command)[1:]], cwd=fresh, check=True, capture_output=True)
        shipped, generated = (json.loads(self.shell(f"dynaplan replay {folder}/fpm-trace.jsonl.gz --json").stdout)["sizing"]["decode"]
                              for folder in (".", fresh))
        # Not the bytes, which depend on the math library and on zlib.
        self.assertAlmostEqual(shipped["engine_rps"] / generated["engine_rps"], 1, delta=0.1)

    def test_request_traces_are_read(self):
        names = [name for page, _, name, _ in BLOCKS if name and page.name == "traces.md"]
        self.assertGreaterEqual(len(names), 8)
        for name in names:
            with self.subTest(trace=name):
                done = self.shell(f"dynaplan replay steps.jsonl --set load_predictor=arima --set load_predictor_warmup_trace={name}")
                self.assertEqual(done.stderr, "")
                self.assertRegex(done.stdout, rf"with \d+ windows? .*from {name} ")


if __name__ == "__main__":
    manual.run_tests()
