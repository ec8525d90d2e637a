"""Shared by the installation tests: the commands of the guide, and a first use of an installed program."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/lint"))
os.environ["PATH"] += ":/usr/sbin:/sbin"

import case_runner  # noqa: E402

main = case_runner.run
TIMEOUT_S = 180
CONFIG = """\
mode: decode
itl: 40
decode_engine_num_gpu: 1
max_gpu_budget: 16
capabilities: {decode: {max_kv_tokens: 1000000}}
http: {listen: "127.0.0.1:0"}
bus: {endpoints: [{url: "%s", role: decode}]}
"""


def run(*words, **options):
    result = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, **options)
    if result.returncode != 0:
        raise AssertionError(f"{words} exited with status {result.returncode}\n{result.stdout[-4000:]}{result.stderr[-4000:]}")
    return result.stdout


def need(*programs):
    for name in programs:
        if not shutil.which(name):
            error = AssertionError if os.environ.get("CI") == "true" else unittest.SkipTest
            raise error(f"{name} is not installed: run tools/setup")


def scratch_directory(add_cleanup):
    directory = tempfile.TemporaryDirectory(prefix="dynaplan-install-")
    add_cleanup(directory.cleanup)
    return pathlib.Path(directory.name).resolve()


def guide_commands(heading):
    """The first shell block under a heading of the installation guide."""
    return re.search(rf"^#+ {heading}\n.*?^```sh\n(.*?)^```", (ROOT / "docs/guides/install.md").read_text(), re.S | re.M)[1]


@contextlib.contextmanager
def listening(command, scheme):
    """Starts a server and yields its process and the address that it prints."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        watchdog = threading.Timer(TIMEOUT_S, process.kill)
        watchdog.start()
        drain = threading.Thread(target=process.stdout.read)
        try:
            log = ""
            while not (address := re.search(rf"{scheme}://127\.0\.0\.1:[1-9]\d*", log)):
                line = process.stdout.readline()
                assert line, f"{command} exited without listening:\n{log}"
                log += line
            drain.start()
            yield process, address[0]
        finally:
            process.terminate()
            process.wait()
            watchdog.cancel()
            if drain.is_alive():
                drain.join()


class Installation:
    """`launcher` runs a command in `directory` with dynaplan on its PATH. `serve` is a command that reads the file `config`."""

    def __init__(self, launcher, directory, config, serve):
        self.launcher, self.config, self.serve = launcher, config, serve
        recording = directory / "fpm.jsonl"
        run(os.environ["MAKE_RECORDING"], "--out", recording, *"--mode decode --engines 2 --minutes 10 --rate 30 --seed 3".split())
        recording.chmod(0o644)

    def dynaplan(self, *arguments):
        return run(*self.launcher, "dynaplan", *arguments, timeout=TIMEOUT_S)

    @contextlib.contextmanager
    def serving(self):
        """Runs the planner on overloaded engines and yields its URL."""
        publish = "dynaplan publish fpm.jsonl --bind tcp://127.0.0.1:* --speed 10".split()
        with listening([*self.launcher, *publish], "tcp") as (_, bus):
            self.config.write_text(CONFIG % bus)
            with listening([*self.launcher, *self.serve], "http") as (planner, url):
                yield url
        assert planner.returncode == 0, f"serve exited with status {planner.returncode}"

    def first_decision(self, url):
        return json.loads(self.dynaplan("decisions", "wait", "--url", url, "--after", "-1", "--timeout", "120"))

    def check_first_use(self, case):
        """Serves until a scale-up is acknowledged, replays the journal, and returns the decision."""
        with self.serving() as url:
            self.dynaplan("decisions", "complete", str(self.first_decision(url)["decision_id"]), "--url", url)
            decision = self.first_decision(url)
        case.assertGreater(decision["decode"], 2)
        case.assertEqual(decision["state"], "acknowledged")
        replay = json.loads(run(*self.launcher, "sh", "-c", "dynaplan replay --json journal/*.journal"))
        case.assertEqual(replay["differences"], [])
        case.assertEqual(replay["decisions"][0]["decode"], decision["decode"])
        return decision
