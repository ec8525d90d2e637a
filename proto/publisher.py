"""Publishes the FPMs of a made-up engine. Usage: publisher.py tcp://127.0.0.1:20380 WORKER_ID"""
import itertools
import sys
import time

import msgpack  # type: ignore
import zmq

socket = zmq.Context().socket(zmq.PUB)
socket.bind(sys.argv[1])  # The planner connects.
for counter in itertools.count():
    requests = 1 + counter // 10 % 8
    seconds = 0.010 + 0.002 * requests
    time.sleep(seconds)  # The forward pass. An idle engine sends wall_time 0 and no requests, once a second.
    fpm = {
        "version": 1, "worker_id": sys.argv[2], "dp_rank": 0, "counter_id": counter, "wall_time": seconds,
        "scheduled_requests": {"num_decode_requests": requests, "sum_decode_kv_tokens": 1000 * requests},
        "queued_requests": {"num_prefill_requests": 0, "sum_prefill_tokens": 0},
    }
    socket.send_multipart([b"", counter.to_bytes(8, "big"), msgpack.packb(fpm)])
