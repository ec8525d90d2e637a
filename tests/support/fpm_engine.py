"""A stand-in for an engine that publishes FPMs. Needs the modules msgpack and zmq."""

import itertools
import threading
from collections.abc import Callable

import msgpack
import zmq

Load = tuple[int, int]  # running and waiting requests
LIGHT: Load = (1, 0)
OVERLOAD: Load = (64, 64)
OUTPUT_TOKENS = 100


def envelope(counter: int, fpm: bytes) -> bytes:
    return msgpack.packb({"publisher_id": 1, "sequence": counter, "published_at": 0, "topic": "forward-pass-metrics", "payload": fpm})


def report(worker_id: str, counter: int, load: Load) -> dict:
    running, waiting = load
    tokens = running * (1000 + 100 * (counter % 7))
    prompts = sum((counter + request) % OUTPUT_TOKENS == 0 for request in range(running))  # of those that replace a finished one
    prompt_tokens = prompts * (900 + 100 * (counter % 3))
    return {"version": 1, "worker_id": worker_id, "dp_rank": 0, "counter_id": counter,
            "wall_time": 0.008 + 1e-6 * tokens + 1e-5 * prompt_tokens,
            "scheduled_requests": {"num_prefill_requests": prompts, "sum_prefill_tokens": prompt_tokens,
                                   "num_decode_requests": running, "sum_decode_kv_tokens": tokens},
            "queued_requests": {"num_decode_requests": waiting, "sum_decode_kv_tokens": 1000 * waiting}}


class FpmEngine:
    def __init__(self, address: str, worker_id: str, load: Callable[[], Load] = lambda: LIGHT, plane: str = "engine") -> None:
        self._socket = zmq.Context.instance().socket(zmq.PUB)
        self._socket.linger = 0
        self._socket.bind(address)
        self.url = self._socket.last_endpoint.decode()
        self.changes: dict = {}  # to each report
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._publish, args=(worker_id, load, plane))
        self._thread.start()

    def _publish(self, worker_id: str, load: Callable[[], Load], plane: str) -> None:
        with self._socket:
            for counter in itertools.count():
                fpm = report(worker_id, counter, load())
                if self._stopped.wait(fpm["wall_time"]):
                    return
                sequence, payload = counter.to_bytes(8, "big"), msgpack.packb(fpm | self.changes)
                if plane == "engine":
                    self._socket.send_multipart([b"", sequence, payload])
                else:
                    payload = envelope(counter, payload)
                    self._socket.send_multipart([b"forward-pass-metrics", (1).to_bytes(8, "big"), sequence,
                                                 b"\1" + len(payload).to_bytes(4, "big") + payload])

    def close(self) -> None:
        self._stopped.set()
        self._thread.join()
