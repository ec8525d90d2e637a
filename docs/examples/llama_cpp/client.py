"""Sends one streaming request to llama-server and measures its latency."""
import http.client
import json
import random
import time
from contextlib import closing
from dataclasses import dataclass

from tiny_model import WORD_TOKENS

INPUT_TOKENS = OUTPUT_TOKENS = 32
TIMEOUT_S = 120


@dataclass(frozen=True)
class Latency:
    ttft_ms: float
    itl_ms: float  # mean over the request

    def within(self, target: "Latency") -> bool:
        return self.ttft_ms <= target.ttft_ms and self.itl_ms <= target.itl_ms


def complete(address: str) -> Latency | None:
    """Returns None if the request fails or its response is incomplete."""
    body = {"prompt": random.choices(WORD_TOKENS, k=INPUT_TOKENS), "n_predict": OUTPUT_TOKENS,
            "ignore_eos": True, "temperature": 0, "cache_prompt": False, "stream": True}
    sent = time.monotonic()
    try:
        with closing(http.client.HTTPConnection(address, timeout=TIMEOUT_S)) as connection:
            connection.request("POST", "/completion", json.dumps(body).encode(), {"Content-Type": "application/json"})
            events = (json.loads(line.removeprefix(b"data:")) for line in connection.getresponse() if line.startswith(b"data:"))
            received = [time.monotonic() for event in events if event.get("content")]
    except (OSError, ValueError, http.client.HTTPException):
        return None
    if len(received) != OUTPUT_TOKENS:
        return None
    return Latency(1000 * (received[0] - sent), 1000 * (received[-1] - received[0]) / (OUTPUT_TOKENS - 1))
