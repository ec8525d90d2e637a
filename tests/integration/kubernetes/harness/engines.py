"""Synthetic engines that publish forward-pass metrics on Dynamo's event plane, all from one thread."""

import itertools
import socket
import struct
import threading
import time

import msgpack
import zmq

from .graphs import MODEL

TOPIC = "forward-pass-metrics"
INTERVAL_S = 0.1
LOADS = ("silent", "idle", "calm", "overloaded", "full")


def forward_pass(role: str, load: str, counter: int) -> dict:
    """Pass time is linear in the work. An overloaded engine misses a TTFT target of 500 ms or an ITL target of 50 ms.

    It still pauses between passes, so it gets replicas on trial. A full decode engine does not, so its load needs them.
    """
    if load == "idle":
        return {"wall_time": 0.0}
    overloaded = load in ("overloaded", "full")
    if role == "prefill":
        tokens = (1600 if overloaded else 60) + counter % 7 * (60 if overloaded else 20)
        return {"wall_time": 0.004 + 5e-5 * tokens, "scheduled_requests": {"num_prefill_requests": 1, "sum_prefill_tokens": tokens},
                "queued_requests": {"num_prefill_requests": 20, "sum_prefill_tokens": 36000} if overloaded else {}}
    requests = {"overloaded": 70, "full": 102}.get(load, 1) + counter % 3
    tokens = requests * 2000 + counter % 7 * 500
    return {"wall_time": 0.005 + 1e-4 * requests + 4e-7 * tokens,
            "scheduled_requests": {"num_decode_requests": requests, "sum_decode_kv_tokens": tokens}}


class Engine:
    def __init__(self, worker_id: int, kind: str, namespace: str, era: str, nats_port: int | None):
        self.worker_id, self.kind, self.namespace, self.era = worker_id, kind, namespace, era
        self.role, self.component = ("prefill", "prefill") if kind == "prefill" else ("decode", "backend")
        self.counter = 0
        self.subject = f"namespace.{namespace}.component.{self.component}" + (".endpoint.generate" if era == "august" else "")
        if nats_port:
            self.socket = socket.create_connection(("127.0.0.1", nats_port))
            self.socket.sendall(b'CONNECT {"verbose":false}\r\n')
            self.transport = {"kind": "Nats", "config": {"subject_prefix": self.subject}}
        else:
            self.socket = zmq.Context.instance().socket(zmq.PUB)
            self.socket.linger = 0
            self.socket.bind("tcp://127.0.0.1:*")
            self.transport = {"kind": "Zmq", "config": {"endpoint": self.socket.last_endpoint.decode()}}

    def records(self, model: str, runtime_config: dict) -> dict:
        place = {"namespace": self.namespace, "component": self.component}
        card = {"display_name": model, "kv_cache_block_size": 16, "runtime_config": runtime_config}
        if self.era == "april":
            card |= {"model_type": "Prefill" if self.role == "prefill" else "Chat | Completions", "context_length": 32768}
            scope = place
        else:
            card |= {"worker_type": "aggregated" if self.kind == "worker" else self.role, "architectural_max_context_length": 32768}
            scope = {"scope": {"kind": "endpoint", "endpoint": place | {"name": "generate"}}}
        identity = {"instance_id": self.worker_id}
        return {"model_cards": {"card": {"type": "Model", "endpoint": "generate", "card_json": card} | place | identity},
                "event_channels": {"fpm": {"type": "EventChannel", "topic": TOPIC, "transport": self.transport} | scope | identity}}

    def publish(self, load: str) -> None:
        report = {"version": 1, "worker_id": str(self.worker_id), "dp_rank": 0, "counter_id": self.counter}
        report |= forward_pass(self.role, load, self.counter)
        envelope = msgpack.packb({"publisher_id": self.worker_id, "sequence": self.counter, "published_at": int(time.time() * 1000),
                                  "topic": TOPIC, "payload": msgpack.packb(report)})
        if self.transport["kind"] == "Nats":
            self.socket.sendall(f"PUB {self.subject}.{TOPIC} {len(envelope)}\r\n".encode() + envelope + b"\r\n")
        else:
            self.socket.send_multipart([TOPIC.encode(), struct.pack(">Q", self.worker_id), struct.pack(">Q", self.counter),
                                        struct.pack(">BI", 1, len(envelope)) + envelope])
        self.counter += 1


class Engines:
    """`model`, `runtime_config` and `nats_port` apply to engines that start afterwards."""

    def __init__(self, era: str):
        self.era = era
        self.model = MODEL
        self.runtime_config = {"total_kv_blocks": 62500, "max_num_seqs": 256, "max_num_batched_tokens": 2048}
        self.nats_port: int | None = None
        self.loads = {"prefill": "calm", "decode": "calm"}
        self.by_pod: dict[str, Engine] = {}
        self.ids = itertools.count(1001)
        self.lock = threading.Lock()
        self.closed = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def set_load(self, role_or_pod: str, load: str) -> None:
        """The load is per engine: it does not fall when replicas are added."""
        assert load in LOADS, load
        self.loads[role_or_pod] = load

    def start(self, pod: str, kind: str, namespace: str) -> dict:
        """Returns the engine's discovery records."""
        with self.lock:
            if pod not in self.by_pod:
                self.by_pod[pod] = Engine(next(self.ids), kind, namespace, self.era, self.nats_port)
            return self.by_pod[pod].records(self.model, self.runtime_config)

    def stop(self, pod: str) -> None:
        with self.lock:
            self.by_pod.pop(pod).socket.close()

    def run(self) -> None:
        while not self.closed.wait(INTERVAL_S):
            with self.lock:
                for pod, engine in self.by_pod.items():
                    if (load := self.loads.get(pod, self.loads[engine.role])) != "silent":
                        engine.publish(load)

    def close(self) -> None:
        self.closed.set()
        self.thread.join()
        for pod in list(self.by_pod):
            self.stop(pod)
