"""The true capacity of a replica, from a simulation of its batches on the known device."""

import math
import random
import statistics
from collections import deque

from base_rig.capacity import ENDLESS_QUEUE, Sequence, give_tokens, highest_rate
from base_rig.load import Shape

from .engine import Engine

REQUESTS = 20000  # The capacity is then within about 1%.


def mean_itl_ms(engine: Engine, shape: Shape, rate: float) -> float:
    """Prompts go first, and a pass is planned when the one before it starts. The KV cache is taken to be large enough.

    The result is infinite if the queue grows without end."""
    draw, now, planned_at, arrival = random.Random(1), 0.0, 0.0, 0.0
    waiting: deque[Sequence] = deque()
    running: list[Sequence] = []
    itls: list[float] = []
    while len(itls) < REQUESTS:
        if not waiting and not running and arrival > planned_at:
            now = planned_at = max(now, arrival)
        while arrival <= planned_at:
            own, osl = shape.draw(draw)
            waiting.append(Sequence(own, shape.shared_prefix + own, osl))
            arrival += draw.expovariate(rate)
        budget = room = engine.max_num_batched_tokens
        while waiting and len(running) < engine.max_num_seqs and sum(sequence.unread for sequence in running) < budget:
            running.append(waiting.popleft())
        prompts = [sequence for sequence in running if sequence.unread]
        decoding = [sequence for sequence in running if not sequence.unread] if engine.mixed_chunk or not prompts else []
        for sequence in prompts:
            chunk = min(room, sequence.unread)
            sequence.unread -= chunk
            room -= chunk
        planned_at = now
        now += engine.device.pass_ms(budget - room, len(decoding), sum(sequence.context for sequence in decoding)) / 1000
        itls += give_tokens(prompts + decoding, now)
        running = [sequence for sequence in running if sequence.generated < sequence.osl]
    return statistics.fmean(itls) if len(waiting) < ENDLESS_QUEUE else math.inf


def true_capacity(engine: Engine, shape: Shape, itl_target_ms: float) -> float:
    """The requests/s at which the mean ITL reaches the target, or the queue grows without end."""
    return highest_rate(lambda rate: mean_itl_ms(engine, shape, rate) <= itl_target_ms)
