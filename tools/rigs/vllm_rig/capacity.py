"""The true capacity of a replica, from a simulation of its batches on the known device."""

import math
import random
import statistics
from collections import deque

from base_rig.capacity import ENDLESS_QUEUE, SIMULATED_S, Sequence, give_tokens, highest_rate
from base_rig.load import Shape

from .engine import BLOCK_TOKENS, Engine


def slots(engine: Engine, shape: Shape) -> int:
    """The sequences that fit into the batch and the KV cache. Long outputs stay longer, so they weigh more in the mean size."""
    held = shape.isl - shape.shared_prefix + shape.osl / 2 * (1 + shape.spread ** 2 / 3) + BLOCK_TOKENS / 2
    return min(engine.max_num_seqs, round((engine.kv_tokens - shape.shared_prefix) / held))


def mean_itl_ms(engine: Engine, shape: Shape, rate: float) -> float:
    """Simulates continuous batching with chunked prefill. The result is infinite if the queue grows without end."""
    draw, batch = random.Random(1), slots(engine, shape)
    now, arrival = 0.0, draw.expovariate(rate)
    waiting: deque[Sequence] = deque()
    running: list[Sequence] = []
    itls = []
    while now < SIMULATED_S:
        if not waiting and not running:
            now = max(now, arrival)
        while arrival <= now:
            own, osl = shape.draw(draw)
            for sample in range(shape.samples):  # Further samples find all but the last block of the prompt in the cache.
                waiting.append(Sequence(own % BLOCK_TOKENS + 1 if sample else own, shape.shared_prefix + own, osl))
            arrival += draw.expovariate(rate)
        contexts = [sequence.context for sequence in running if not sequence.unread]
        budget = room = engine.max_num_batched_tokens - len(contexts)
        while waiting and len(running) < batch and sum(sequence.unread for sequence in running) < budget:
            running.append(waiting.popleft())
        for sequence in running:
            chunk = min(room, sequence.unread)
            sequence.unread -= chunk
            room -= chunk
        now += engine.device.pass_ms(budget - room, len(contexts), sum(contexts)) / 1000
        itls += give_tokens(running, now)
        running = [sequence for sequence in running if sequence.generated < sequence.osl]
    return statistics.fmean(itls) if len(waiting) < ENDLESS_QUEUE * shape.samples else math.inf


def true_capacity(engine: Engine, shape: Shape, itl_target_ms: float) -> float:
    """The requests/s at which the mean ITL reaches the target, or the queue grows without end."""
    return highest_rate(lambda rate: mean_itl_ms(engine, shape, rate) <= itl_target_ms)
