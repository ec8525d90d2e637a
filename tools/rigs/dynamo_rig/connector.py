"""Runs in Dynamo's interpreter. Prints each decision that VirtualConnectorClient reads, and completes it after a line on stdin."""

import asyncio
import json
import sys

from dynamo._core import DistributedRuntime, VirtualConnectorClient  # type: ignore

POLL_S = 2  # Older clients miss a decision that is published before wait() is called.


async def follow(namespace: str) -> None:
    client = VirtualConnectorClient(DistributedRuntime(asyncio.get_running_loop(), "etcd", "tcp"), namespace)
    last = None
    while True:
        try:
            decision = await client.get()
            seen = [decision.decision_id, decision.num_prefill_workers, decision.num_decode_workers]
            if decision.decision_id >= 0 and seen != last:
                print(json.dumps(seen), flush=True)
                if not await asyncio.to_thread(sys.stdin.readline):
                    return
                await client.complete(decision)
                last = seen
            await asyncio.wait_for(client.wait(), POLL_S)
        except asyncio.TimeoutError:
            continue
        except Exception as error:  # The bindings raise no narrower type.
            print(error, file=sys.stderr, flush=True)
        await asyncio.sleep(0.2)


if __name__ == "__main__":
    asyncio.run(follow(sys.argv[1]))
