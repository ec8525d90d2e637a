"""The rule of a Kubernetes HorizontalPodAutoscaler, on the request rate."""

import math
import time
from typing import Any

from base_rig.scheduler import Autoscaler

from .standby import StandbyFleet

UTILIZATION = 0.7
PERIOD_S = 15
TOLERANCE = 0.1
RATE_WINDOW_S = 30


class Rule:
    def __init__(self, capacity: float, most: int, window_s: float) -> None:
        """It is told the true capacity of a replica, in requests/s. `window_s` delays a scale-down."""
        self.replicas = 1
        self._target = UTILIZATION * capacity
        self._most = most
        self._window_s = window_s
        self._recommended: list[tuple[float, int]] = []

    def step(self, now: float, rate: float) -> None:
        need = rate / self._target
        wanted = self.replicas if abs(need / self.replicas - 1) <= TOLERANCE else min(self._most, max(1, math.ceil(need)))
        self._recommended.append((now, wanted))
        highest = max(count for at, count in self._recommended if now - at < self._window_s)
        self.replicas = max(wanted, min(self.replicas, highest))


class Hpa(Autoscaler):
    def __init__(self, fleet: StandbyFleet, rule: Rule, pace: float) -> None:
        """`pace` is a factor on its times."""
        self._fleet = fleet
        self._rule = rule
        self._pace = pace
        self._began = time.monotonic()
        self._steps = 0

    def open_decision(self) -> dict[str, Any]:
        now, before = time.monotonic(), self._rule.replicas
        if now - self._began >= (self._steps + 1) * PERIOD_S * self._pace:
            self._steps += 1
            window_s = min(RATE_WINDOW_S * self._pace, now - self._began)
            self._rule.step(self._steps * PERIOD_S * self._pace, len(self._fleet.load.sent(now - window_s).requests) / window_s)
        if self._rule.replicas == before:
            return {}
        return {"decision_id": self._steps, "decode": self._rule.replicas, "reason": "request rate", "remove_workers": {}}

    def complete(self, decision_id: int) -> None:
        """The rule waits for no acknowledgement."""

    def is_drained(self, port: int) -> bool:
        return self._fleet.is_idle(port)
