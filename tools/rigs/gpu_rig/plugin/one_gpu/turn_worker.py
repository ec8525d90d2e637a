"""vLLM's worker, taking turns with the other replicas of its working directory. It needs synchronous scheduling."""

import os
from typing import Any

import torch  # type: ignore
from vllm.v1.worker.gpu_worker import Worker  # type: ignore

from .turns import Turns


class TurnWorker(Worker):  # type: ignore
    turns: Turns | None = None

    def compile_or_warm_up_model(self) -> Any:
        """vLLM's warm-up also runs passes, and does not always sample them."""
        times = super().compile_or_warm_up_model()
        self.turns = Turns("gpu.lock", int(os.environ["ONE_GPU_PARTS"]))
        return times

    def execute_model(self, batch: Any) -> Any:
        if self.turns and batch.total_num_scheduled_tokens:
            self.turns.begin()
        return super().execute_model(batch)

    def sample_tokens(self, grammar: Any) -> Any:
        output = super().sample_tokens(grammar)
        if self.turns:
            torch.accelerator.synchronize()
            self.turns.end()
        return output
