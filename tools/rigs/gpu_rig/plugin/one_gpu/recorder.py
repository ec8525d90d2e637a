"""vLLM's schedulers, which also publish an FPM for each pass at ONE_GPU_PUBLISH, and append it to the trace ONE_GPU_TRACE."""

import os
import threading
import time
from collections.abc import Sequence
from typing import Any

import msgspec  # type: ignore
import zmq
from vllm.v1.core.sched.async_scheduler import AsyncScheduler  # type: ignore
from vllm.v1.core.sched.scheduler import Scheduler  # type: ignore
from vllm.v1.request import RequestStatus  # type: ignore

HEARTBEAT_S = 1.0
Work = dict[str, float]


def variance(values: Sequence[int]) -> float:
    return max(0.0, sum(value * value for value in values) / len(values) - (sum(values) / len(values)) ** 2) if values else 0.0


def work(prompts: Sequence[int], tokens: int, contexts: Sequence[int]) -> Work:
    return {"num_prefill_requests": len(prompts), "sum_prefill_tokens": tokens, "var_prefill_length": variance(prompts),
            "num_decode_requests": len(contexts), "sum_decode_kv_tokens": sum(contexts), "var_decode_kv_tokens": variance(contexts)}


class Publisher:
    def __init__(self) -> None:
        self._trace = open(os.environ["ONE_GPU_TRACE"], "ab", buffering=0)
        self._socket = zmq.Context.instance().socket(zmq.PUB)
        self._socket.bind(os.environ["ONE_GPU_PUBLISH"])
        self._worker = os.environ["ONE_GPU_ID"]
        self._lock = threading.Lock()
        self._count = 0
        self._sent_at = time.monotonic()
        threading.Thread(target=self._beat, daemon=True).start()

    def send(self, seconds: float, scheduled: Work, queued: Work) -> None:
        with self._lock:
            fpm = {"version": 1, "worker_id": self._worker, "dp_rank": 0, "counter_id": self._count, "wall_time": round(seconds, 6),
                   "scheduled_requests": scheduled, "queued_requests": queued}
            self._socket.send_multipart([b"", self._count.to_bytes(8, "big"), msgspec.msgpack.encode(fpm)])
            event = {"schema": "dynamo.fpm.trace.v1", "source": {"component": "backend"}, "capture_mode": "full",
                     "observed_at_unix_ms": time.time_ns() // 1_000_000, "fpm": fpm}
            self._trace.write(msgspec.json.encode({"event": event}) + b"\n")
            self._count, self._sent_at = self._count + 1, time.monotonic()

    def _beat(self) -> None:
        while True:
            time.sleep(max(0, self._sent_at + HEARTBEAT_S - time.monotonic()))
            if time.monotonic() >= self._sent_at + HEARTBEAT_S:
                self.send(0.0, {}, {})


class SyncRecorder(Scheduler):  # type: ignore
    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._publisher = Publisher()
        self._open: dict[int, tuple[float, Work]] = {}
        self._last_end = 0.0

    def schedule(self, *arguments: Any, **options: Any) -> Any:
        start = time.monotonic()
        batch = super().schedule(*arguments, **options)
        prompts, contexts, tokens, earlier = [], [], 0, 0
        for name, count in batch.num_scheduled_tokens.items():
            request = self.requests[name]
            before = request.num_computed_tokens - count
            if before < request.num_prompt_tokens or count > 1:
                prompts.append(request.num_prompt_tokens)
                tokens, earlier = tokens + count, earlier + before
            else:
                contexts.append(before)
        if prompts or contexts:
            self._open[id(batch)] = start, {**work(prompts, tokens, contexts), "sum_prefill_kv_tokens": earlier}
        return batch

    def update_from_output(self, batch: Any, *arguments: Any, **options: Any) -> Any:
        result = super().update_from_output(batch, *arguments, **options)
        if id(batch) in self._open:
            (start, scheduled), end = self._open.pop(id(batch)), time.monotonic()
            waiting = [other for other in self.requests.values() if other.status != RequestStatus.RUNNING and not other.is_finished()]
            fresh = [request.num_tokens for request in waiting if not request.num_preemptions]
            queued = work(fresh, sum(fresh), [request.num_tokens for request in waiting if request.num_preemptions])
            self._publisher.send(end - max(start, self._last_end), scheduled, queued)
            self._last_end = end
        return result


class AsyncRecorder(SyncRecorder, AsyncScheduler):  # type: ignore
    pass
