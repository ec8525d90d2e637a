"""Parts of the simulations that give a replica's true capacity."""

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass

SIMULATED_S = 4000
RATES = (0.05, 10.0)  # requests/s; the search begins with this range
HALVINGS = 9  # The range then spans 1%.
ENDLESS_QUEUE = 50  # requests


@dataclass
class Sequence:
    unread: int  # prompt tokens
    context: int
    osl: int
    generated: int = 0
    first_token_at: float = math.nan


def give_tokens(batch: Iterable[Sequence], now: float) -> list[float]:
    """Ends a pass. Returns the mean ITL, in ms, of each sequence that it completes."""
    itls = []
    for sequence in batch:
        if not sequence.unread:
            sequence.first_token_at = sequence.first_token_at if sequence.generated else now
            sequence.generated += 1
            sequence.context += 1
            if sequence.generated == sequence.osl:
                itls.append(1000 * (now - sequence.first_token_at) / max(1, sequence.osl - 1))
    return itls


def highest_rate(is_carried: Callable[[float], bool]) -> float:
    low, high = RATES
    for _ in range(HALVINGS):
        rate = math.sqrt(low * high)
        low, high = (rate, high) if is_carried(rate) else (low, rate)
    return math.sqrt(low * high)
