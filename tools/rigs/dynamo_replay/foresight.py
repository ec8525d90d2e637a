"""A schedule made with knowledge of the future: a reference for a planner's GPU-hours."""

import json
import math
from typing import Any

STEP_S = 10
SMOOTH_S = 60
POOLING = 0.8  # a smaller fleet needs more headroom, so replicas fall more slowly than the load


class Foresight:
    """Scales `peak`, the replicas at the highest load, with the tokens that will arrive before a replica ordered now is ready."""

    def __init__(self, trace: str, peak: tuple[int, int], startup_s: int) -> None:
        with open(trace) as file:
            requests = [json.loads(line) for line in file]
        tokens = [0.0] * (max(request["timestamp"] for request in requests) // (1000 * STEP_S) + 1)
        for request in requests:
            tokens[request["timestamp"] // (1000 * STEP_S)] += request["input_length"] + 2 * request["output_length"]
        half = SMOOTH_S // STEP_S // 2
        windows = [tokens[max(i - half, 0):i + half] for i in range(len(tokens))]
        self.load = [sum(window) / len(window) for window in windows]
        self.peak, self.lead = peak, startup_s // STEP_S + 1

    def initial_tick_ms(self) -> float:
        return 0.0

    def on_tick(self, state: dict[str, Any]) -> dict[str, Any]:
        now = min(int(state["now_ms"] / 1000 / STEP_S), len(self.load) - 1)
        share = (max(self.load[now:now + self.lead + 1]) / max(self.load)) ** POOLING
        prefill, decode = (max(math.ceil(count * share - 0.25), 1) for count in self.peak)
        return {"target_prefill": prefill if self.peak[0] else None, "target_decode": decode,
                "next_tick_ms": state["now_ms"] + 1000 * STEP_S}
