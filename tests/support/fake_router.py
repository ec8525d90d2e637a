"""A loopback server that takes OpenAI requests, and runs each on the emptiest FakeVllm of a fleet."""

import contextlib
import http.server
import json
import threading
import time

from fake_vllm import ISL, OSL


class Completions(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_) -> None:
        pass

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = self.server.statuses.pop(body.get("user"), 200)
        if status == 200:
            self.run(min(self.server.fleet.engines, key=lambda one: len(one.batcher.running) + len(one.batcher.waiting)))
        answer = json.dumps({"usage": {"prompt_tokens": ISL, "completion_tokens": OSL}}).encode()
        with contextlib.suppress(OSError):
            self.send_response(status)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

    @staticmethod
    def run(engine) -> None:
        """All requests are equally long, so they end in the order of their arrival."""
        batcher, ticket = engine.batcher, None
        while True:
            with engine.lock:
                batcher.advance(engine.rate)
                finished = batcher.totals["request_success_total"]
                if ticket is None:
                    batcher.waiting.append(time.monotonic())
                    ticket = finished + len(batcher.running) + len(batcher.waiting)
            if finished >= ticket:
                return
            time.sleep(0.03)  # the engine's own time


class FakeRouter(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, fleet):
        super().__init__(("127.0.0.1", 0), Completions, bind_and_activate=False)
        self.socket.bind(self.server_address)  # HTTPServer.server_bind would look up the host's name
        self.server_activate()
        self.fleet, self.url = fleet, f"http://127.0.0.1:{self.socket.getsockname()[1]}"
        self.statuses = {}  # by a request's `user`, for its first attempt
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()
