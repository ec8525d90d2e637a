"""Starts and stops mock workers, as the decisions that Dynamo's VirtualConnectorClient reads say."""

import asyncio
import contextlib
import os
import signal
import subprocess
import sys

from dynamo._core import DistributedRuntime, VirtualConnectorClient  # type: ignore

# At a tenth of its speed, a mock worker serves about 1 request/s of load.py within the targets.
WORKER = [sys.executable, "-m", "dynamo.mocker", "--model-path", os.environ["TOKENIZER"], "--model-name", "mock",
          "--speedup-ratio", "0.1", "--block-size", "64", "--num-gpu-blocks-override", "1024", "--kv-bytes-per-token", "1024"]
workers: list[subprocess.Popen[bytes]] = []


def resize(count: int) -> None:
    while len(workers) < count:
        with open("workers.log", "a") as log:
            workers.append(subprocess.Popen(WORKER, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
    leaving, workers[count:] = workers[count:], []
    for worker in leaving:
        worker.terminate()
    for worker in leaving:
        worker.wait()


async def follow() -> None:
    loop = asyncio.get_running_loop()
    client = VirtualConnectorClient(DistributedRuntime(loop, "etcd", "tcp"), os.environ["DYN_NAMESPACE"])
    stopped = asyncio.Event()
    loop.add_signal_handler(signal.SIGTERM, stopped.set)
    resize(1)
    applied = -1  # the ID that the client gives while there is no decision
    while not stopped.is_set():
        decision = await client.get()
        if decision.decision_id != applied and decision.num_decode_workers >= 0:
            resize(decision.num_decode_workers)
            await client.complete(decision)
            applied = decision.decision_id
            print(f"scheduler: decision {applied}, {len(workers)} workers", flush=True)
        # wait() can miss a decision that came just before the call.
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(client.wait(), 2)


try:
    asyncio.run(follow())
finally:
    resize(0)
