"""The real routers, the planner and the example's scheduler as processes. Call `prepare` first."""

import contextlib
import functools
import json
import pathlib
import re
import shlex
import subprocess
import sys
import urllib.error
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / part) for part in ("tools/rigs", "tests/program", "tests/support", "tests/lint")]
sys.dont_write_bytecode = True
from base_rig.isolation import enter_network_namespace  # noqa: E402
from live_programs import BOUND_S, Planner, Program, until  # noqa: E402
from ports import reserve_port  # noqa: E402

EXAMPLE = ROOT / "docs/examples/router-scheduler"
PRESETS = {"vllm-router": "vllm-router", "smg": "sglang", "sglang-router": "sglang"}


@functools.cache
def prepare():
    """Installs the routers, and leaves the machine's network, because smg downloads the tokenizers of its workers."""
    prefix = subprocess.run([ROOT / "tools/setup", "--routers"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    enter_network_namespace()
    return pathlib.Path(prefix)


def call(method, url, body=None):
    """The status and the text of the response. The status is 0 without one."""
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method),
                                    timeout=5 * BOUND_S) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


class Router:
    def __init__(self, name, *flags):
        self.name, self.flags, self.port, self.metrics_port = name, flags, reserve_port(), reserve_port()
        self.url, self.metrics_url = f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{self.metrics_port}/metrics"
        self.start()

    def start(self):
        """Asks only for the metrics, because a call of the API would create sglang-router's first series."""
        self.program = Program(prepare() / "bin/python", "-m", self.name.replace("-", "_") + ".launch_router", "--host", "127.0.0.1",
                               "--port", self.port, "--prometheus-host", "127.0.0.1", "--prometheus-port", self.metrics_port,
                               "--worker-startup-check-interval", 1, "--log-level", "error", *self.flags)
        until(lambda: self.program.process.poll() is not None or call("GET", self.metrics_url)[0] == 200, f"{self.name} starts")
        assert self.program.process.poll() is None, self.program.err.text

    def close(self):
        self.program.close()

    def complete(self, prompt="a"):
        return until(lambda: call("POST", self.url + "/v1/completions", {"model": "demo", "prompt": prompt})[0], "the router answers")

    def workers(self):
        return json.loads(call("GET", self.url + "/workers")[1])["workers"]


class RouterPlanner(Planner):
    """With the example's configuration."""

    def __init__(self, dynaplan, folder, router, settings):
        text = (EXAMPLE / "planner.yaml").read_text().replace("preset: vllm-router", "preset: " + PRESETS[router.name])
        (folder / "planner.yaml").write_text(text.replace(":29000", f":{router.metrics_port}").replace(":30000", f":{router.port}"))
        settings = {"http.listen": "127.0.0.1:0", "decisions.path": f"{folder}/decisions", "journal.dir": f"{folder}/journal",
                    "report_output_dir": f"{folder}/reports", **settings}
        flags = [word for name, value in settings.items() for word in ("--set", f"{name}={value}")]
        super().__init__(dynaplan, "serve", "--config", folder / "planner.yaml", *flags)

    def wait_idle(self):
        return until(lambda: re.search("the fleet is idle[^']*", str(self.call("GET", "/v1/explain")[1])), "the fleet is idle")[0]


@contextlib.contextmanager
def example_scheduler(planner, router):
    """Runs the command of the example's README, with a stand-in for vLLM."""
    command = re.search(r"```sh\n\./(.*)", (EXAMPLE / "README.md").read_text())[1]
    engine = shlex.join([sys.executable, str(pathlib.Path(__file__).with_name("engine.py"))])
    for shown, used in (("http://127.0.0.1:9086", planner.url), ("http://127.0.0.1:30000", router.url),
                        ('vllm serve "$MODEL" --port', engine)):
        command = command.replace(shown, used)
    script, *words = shlex.split(command)
    with contextlib.closing(Program(sys.executable, EXAMPLE / script, *words)) as scheduler:
        try:
            yield scheduler
        finally:
            scheduler.stop()
