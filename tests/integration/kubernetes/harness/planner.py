"""A `dynaplan` process with its own working folder and environment."""

import os
import pathlib
import subprocess

import live_programs

from .support import until

INHERITED = ("PATH", "LD_LIBRARY_PATH", "ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS", "LSAN_OPTIONS")


class Planner(live_programs.Planner):
    def __init__(self, command: list[str], env: dict, folder: pathlib.Path, port: int):
        self.folder, self.listen, self.url = folder, f"127.0.0.1:{port}", f"http://127.0.0.1:{port}"
        env = {name: os.environ.get(name) for name in INHERITED} | env
        self.process = subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                        env={name: str(value) for name, value in env.items() if value is not None})
        self.out, self.err = live_programs.Output(self.process.stdout), live_programs.Output(self.process.stderr)

    def wait_listening(self) -> None:
        def answers():
            if self.process.poll() is not None:
                raise AssertionError(f"the planner exited with {self.wait()}:\n{self.err.text}")
            try:
                return self.call("GET", "/healthz")
            except OSError:
                return None
        until(answers, "the planner listens")

    def wait_ready(self) -> None:
        until(lambda: self.call("GET", "/readyz")[0] == 200, "the planner is ready")

    def state(self, deployment: str = "") -> dict:
        return self.call("GET", f"/deployments/{deployment}/v1/state" if deployment else "/v1/state")[1]
