"""The attainment that Dynaplan measured, against the client's over the same window."""

import math
import statistics
import time
from collections.abc import Sequence
from dataclasses import dataclass

from .load import Load, Summary
from .planner import Dynaplan

# A window with fewer requests changes by more than 5 points when one request crosses its edge.
MIN_REQUESTS = 20


@dataclass(frozen=True)
class Statement:
    at: float
    window_s: float
    attainment: float
    ttft_ms: float
    itl_ms: float

    def client(self, load: Load) -> Summary:
        return load.counted(self.at - self.window_s, self.at)

    def known_to_client(self, load: Load) -> Summary:
        """Without the requests whose outcome still depended on later tokens."""
        return load.summary([request for request in self.client(load).requests
                             if request.ended <= self.at or request.ttft_ms > load.ttft_target_ms])


class Statements:
    """Call `poll` often: a statement's window ends at about the time when it first appears in /v1/state."""

    def __init__(self, planner: Dynaplan) -> None:
        self.all: list[Statement] = []
        self.current: Statement | None = None
        self._planner = planner
        self._measured: object = None

    def poll(self) -> None:
        measured = self._planner.state().get("measured")
        if measured == self._measured:
            return
        self._measured, self.current = measured, None
        if measured and measured.get("attainment") is not None:
            self.current = Statement(time.monotonic(), measured["window_s"], measured["attainment"],
                                     measured.get("ttft_ms", math.nan), measured.get("itl_ms", math.nan))
            self.all.append(self.current)


@dataclass(frozen=True)
class Agreement:
    """Shares from 0 to 1, over all windows that have enough requests."""

    windows: int
    stated: float
    client: float
    mean_gap: float
    max_gap: float
    known_gap: float  # the mean gap to the outcomes that were known at the end of each window


def compare(statements: Sequence[Statement], load: Load) -> Agreement | None:
    statements = [statement for statement in statements if len(statement.client(load).requests) >= MIN_REQUESTS]
    pairs = [(statement.attainment, statement.client(load).attainment) for statement in statements]
    if not pairs:
        return None
    gaps = [abs(stated - actual) for stated, actual in pairs]
    known_gaps = [abs(statement.attainment - statement.known_to_client(load).attainment) for statement in statements]
    return Agreement(len(pairs), statistics.fmean(pair[0] for pair in pairs), statistics.fmean(pair[1] for pair in pairs),
                     statistics.fmean(gaps), max(gaps), statistics.fmean(known_gaps))
