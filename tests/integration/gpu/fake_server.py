"""Takes the place of `vllm serve`. FAKE_START says how it starts. Like vLLM, it has two processes, whose IDs go to `pids`."""

import http.server
import json
import os
import signal
import sys
import time

TOKEN_S = 0.001


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"version": "0.0.1"}')

    def do_POST(self):
        tokens = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["max_tokens"]
        self.send_response(500 if os.environ["FAKE_START"] == "refusing" else 200)
        self.end_headers()
        for left in reversed(range(tokens)):
            time.sleep(TOKEN_S)
            self.wfile.write(b'data: {"choices":[{"finish_reason":%s}]}\n\n' % (b"null" if left else b'"length"'))

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 1024


def main():
    if (engine := os.fork()) == 0:
        signal.pause()
    with open("pids", "a") as file:
        print(os.getpid(), engine, file=file)
    how = os.environ["FAKE_START"]
    if how == "never":
        signal.pause()
    if how == "failing" or how == "only-eager" and '"NONE"' not in " ".join(sys.argv):
        raise RuntimeError("the kernel is missing")
    Server(("127.0.0.1", int(sys.argv[sys.argv.index("--port") + 1])), Handler).serve_forever()


main()
