"""vLLM replicas behind vllm-router, with a scheduler and Dynaplan."""

from collections.abc import Sequence

from base_rig.routed import RoutedDeployment, from_zero

from .engine import Engine
from .fleet import BALANCED, Fleet

FROM_ZERO = from_zero("vllm-router")


class Deployment(RoutedDeployment):
    def start_fleet(self, replicas: int, engine: Engine = Engine(), routing: Sequence[str] = BALANCED) -> None:
        self.adopt(Fleet(self.processes, self.installation, engine, routing), replicas)
