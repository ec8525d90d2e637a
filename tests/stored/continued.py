"""Continues a planner from a stored checkpoint in virtual time, by writing the events of a fluid fleet behind that checkpoint.

The fleet is the one that the checkpoints of v10-pipeline-11 were learned on. An aggregated replica carries 10 requests/s."""

import json
import math
import pathlib
import random
import struct
import subprocess
import zlib

STEP_S = 5
PASS_S, PER_REQUEST_S, PER_TOKEN_S, PROMPT_S = 8e-3, 2e-4, 2e-5, 0.08
ISL, OSL, KV_TOKENS = 1000, 300, 1150
BOUNDS_MS = [100, 250, 500, 1000, 2500, 10000]
CHECKPOINT, EVENT, EFFECT, NOTE, DROPPED = 1, 4, 5, 6, 1  # see proto/journal.md


def record(kind: int, body: bytes) -> bytes:
    head, length = bytearray([kind]), len(body)
    while length >= 128:
        head.append(length & 127 | 128)
        length >>= 7
    sealed = bytes([*head, length]) + body
    return b"\xd7\x4a" + struct.pack("<I", zlib.crc32(sealed)) + sealed


def up_to_checkpoint(segment: bytes) -> tuple[bytes, float]:
    """Returns the header with the checkpoint, and the checkpoint's time."""
    at = 18 + struct.unpack_from("<I", segment, 14)[0] + 6
    assert segment[at] == CHECKPOINT
    length, shift = 0, 0
    while True:
        at += 1
        length, shift = length | (segment[at] & 127) << shift, shift + 7
        if segment[at] < 128:
            return segment[:at + 1 + length], struct.unpack_from("<d", segment, at + 1)[0]


class Continued:
    """`workers` has the ids of each role's ready replicas. The planner only advises, so the caller changes them."""

    def __init__(self, dynaplan: pathlib.Path, segment: pathlib.Path, workers: dict[str, list[int]]):
        self.dynaplan, self.path, self.random = dynaplan, segment.with_name("continued"), random.Random(1)
        start, self.t = up_to_checkpoint(segment.read_bytes())
        # After a note of dropped events, replay does not expect the journal to have the effects.
        self.records = [start, record(NOTE, struct.pack("<dBB", self.t, DROPPED, 1))]
        self.workers, self.newest = workers, max(map(max, workers.values()))
        self.send("config", set={"advisory": True})
        self.send("leader", leading=True)
        self.send("bus", connected=True)
        for role, ids in workers.items():
            for worker in ids:
                self.send("engine_joined", role=role, worker_id=str(worker))
        self.t = self.t // STEP_S * STEP_S

    def send(self, event: str, **members) -> None:
        self.records.append(record(EVENT, json.dumps({"t": self.t, "event": event, **members}).encode()))

    def resize(self, role: str, replicas: int) -> None:
        ids = self.workers[role]
        while len(ids) > replicas:
            self.send("engine_left", role=role, worker_id=str(ids.pop()))
        while len(ids) < replicas:
            self.newest += 1
            ids.append(self.newest)
            self.send("engine_joined", role=role, worker_id=str(self.newest))

    def report(self, role: str, pass_s: float, passes: float, batch: float, requests: float, tokens: float) -> None:
        scheduled = {"num_decode_requests": round(batch), "sum_decode_kv_tokens": round(batch) * KV_TOKENS,
                     "num_prefill_requests": int(tokens > 0), "sum_prefill_tokens": round(tokens / passes)}
        totals = {"passes": passes, "seconds": passes * pass_s, "requests": requests, "prompt_tokens": tokens,
                  "decodes": batch * passes, "kv_tokens": batch * passes * KV_TOKENS, "running": round(batch * passes * pass_s / STEP_S)}
        self.send("inventory", role=role, ready=len(self.workers[role]), expected=len(self.workers[role]))
        for worker in self.workers[role]:
            self.send("fpm", role=role, totals=totals, fpm={"version": 1, "worker_id": str(worker), "counter_id": int(self.t),
                                                            "wall_time": pass_s, "scheduled_requests": scheduled, "queued_requests": {}})

    def run(self, seconds: int, rps: float, rejected_share: float = 0.0) -> dict[str, dict]:
        """Serves Poisson arrivals, which must fit the fleet. Returns the stages of each role at the last tick."""
        for _ in range(seconds // STEP_S):
            self.t += STEP_S
            arrived = self.random.gauss(rps * STEP_S, math.sqrt(rps * STEP_S))
            served, aggregated = arrived * (1 - rejected_share), "prefill" not in self.workers
            if not aggregated:
                own = served / len(self.workers["prefill"])
                self.report("prefill", PROMPT_S, own, 0, own, own * ISL)
            own = served / len(self.workers["decode"])
            busy = own / STEP_S * (OSL * PER_REQUEST_S + aggregated * ISL * PER_TOKEN_S)
            assert busy < 1, f"{len(self.workers['decode'])} replicas cannot serve {rps} requests/s"
            pass_s = PASS_S / (1 - busy)
            batch = own / STEP_S * OSL * pass_s
            self.report("decode", pass_s, STEP_S / pass_s * min(1, batch), max(1, batch), own, aggregated * own * ISL)
            ttft_ms = 1000 * ((0.03 if aggregated else PROMPT_S) + 2 * pass_s)
            counts = [served * (i == sum(ttft_ms > bound for bound in BOUNDS_MS)) for i in range(len(BOUNDS_MS) + 1)]
            self.send("latency", window_s=STEP_S, ttft={"up_to_ms": BOUNDS_MS, "counts": counts, "sum_ms": served * ttft_ms})
            self.send("unserved", window_s=STEP_S, rejected=arrived - served, waiting_decode=0)
            self.send("tick")
        # Another revision explains only the ticks that have a recorded result, and puts its own stages into it.
        self.records.append(record(EFFECT, json.dumps({"t": self.t, "effect": "diagnostics"}, separators=(",", ":")).encode()))
        self.path.write_bytes(b"".join(self.records))
        result = subprocess.run([self.dynaplan, "replay", self.path, "--explain", str(self.t), "--json"], capture_output=True, text=True)
        assert result.returncode == 0, result.stderr + result.stdout[-2000:]
        return {role: state["why"]["stages"] for role, state in json.loads(result.stdout)["explained"]["roles"].items()}
