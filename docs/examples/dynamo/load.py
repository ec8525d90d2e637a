"""Sends requests to Dynamo's frontend, and prints their latency. Usage: load.py REQUESTS_PER_SECOND SECONDS"""

import json
import random
import statistics
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

FRONTEND = "http://127.0.0.1:8000"
ROUND_S = 15
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def request() -> float:
    """Returns the seconds that 50 tokens take, for a prompt of 1,000."""
    body = {"model": "mock", "prompt": random.choices(range(100, 40000), k=1000), "max_tokens": 50, "ignore_eos": True}
    began = time.monotonic()
    with opener.open(urllib.request.Request(FRONTEND + "/v1/completions", json.dumps(body).encode(), {"Content-Type": "application/json"})):
        return time.monotonic() - began


def wait_for_a_worker() -> None:
    for _ in range(120):
        try:
            request()
            return
        except OSError:
            time.sleep(1)
    sys.exit(f"no worker answers at {FRONTEND}; see frontend.log and workers.log")


rate, seconds = map(float, sys.argv[1:])
wait_for_a_worker()
with ThreadPoolExecutor(500) as pool:
    sent = []
    for elapsed in range(ROUND_S, int(seconds) + 1, ROUND_S):
        for _ in range(round(rate * ROUND_S)):
            sent.append(pool.submit(request))
            time.sleep(1 / rate)
        if done := [one for one in sent if one.done()]:
            print(f"load: after {elapsed} s, a request takes {statistics.median(one.result() for one in done):.1f} s", flush=True)
            sent = [one for one in sent if one not in done]
