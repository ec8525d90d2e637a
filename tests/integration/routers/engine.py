#!/usr/bin/env python3
"""A stand-in for vLLM that a router accepts as a worker. A request whose prompt is "hold" runs until `POST /release`.
Usage: engine.py PORT"""

import json
import pathlib
import re
import signal
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
sys.dont_write_bytecode = True
import fake_vllm  # noqa: E402

BUSY_RATE = 2  # requests per second, which keep the counters moving while a request is held
MODELS = {"object": "list", "data": [{"id": "demo", "object": "model", "owned_by": "vllm", "root": "demo"}]}


class Handler(fake_vllm.Handler):
    def do_GET(self):
        if self.path in ("/health", "/v1/models"):
            self.reply(200, json.dumps(MODELS), "application/json")
        elif self.path == "/held":
            self.reply(200, str(len(self.server.held)))
        else:
            super().do_GET()

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        if self.path == "/release":
            self.server.released.set()
        elif b'"hold"' in body:
            self.server.held.append(self)
            self.server.released.wait()
            self.server.held.remove(self)
        self.reply(200, json.dumps({"choices": [{"text": "a"}]}), "application/json")


class Engine(fake_vllm.FakeVllm):
    def __init__(self, port=0):
        self.held, self.released = [], threading.Event()
        super().__init__(port=port)

    def finish_request(self, request, address):
        Handler(request, address, self)

    def page(self):
        self.rate = BUSY_RATE if self.held else 0
        return re.sub(r"^(vllm:num_requests_running\S*) (\S+)", lambda m: f"{m[1]} {float(m[2]) + len(self.held)}", super().page(),
                      flags=re.M)


if __name__ == "__main__":
    Engine(int(sys.argv[1]))
    signal.pause()
