"""Takes the place of vLLM's GPU worker. The environment variable TIMED_GPU holds the fields of Device as JSON."""

import json
import os
import random
import time
from typing import Any

import torch  # type: ignore
from base_rig.device import Device
from vllm.v1.kv_cache_interface import FullAttentionSpec  # type: ignore
from vllm.v1.outputs import AsyncModelRunnerOutput, ModelRunnerOutput  # type: ignore
from vllm.v1.worker.worker_base import CompilationTimes, WorkerBase  # type: ignore

TOKEN = 260  # Any word of the tokenizer will do.


class Pass(AsyncModelRunnerOutput):  # type: ignore
    def __init__(self, output: Any, end: float, hangs_with: str) -> None:
        self.output, self.end, self.hangs_with = output, end, hangs_with

    def get_output(self) -> Any:
        time.sleep(max(0, self.end - time.monotonic()))
        while self.hangs_with and os.path.exists(self.hangs_with):
            time.sleep(0.1)
        return self.output

    def get_kv_connector_output(self) -> None:
        return None


class TimedWorker(WorkerBase):  # type: ignore
    def init_device(self) -> None:
        self.gpu = Device(**json.loads(os.environ["TIMED_GPU"]))
        self.free_at = 0.0
        self.prompts: dict[str, int] = {}

    def execute_model(self, batch: Any) -> Any:
        for finished in batch.finished_req_ids:
            self.prompts.pop(finished, None)
        if not batch.total_num_scheduled_tokens:
            return ModelRunnerOutput([], {})
        computed = {}
        for new in batch.scheduled_new_reqs:  # A preempted request returns as a new one, with its output in the prompt.
            self.prompts[new.req_id] = len(new.prefill_token_ids or new.prompt_token_ids)
            computed[new.req_id] = new.num_computed_tokens
        old = batch.scheduled_cached_reqs
        computed.update(zip(old.req_ids, old.num_computed_tokens))

        tokens, prefill, decode, context = {}, 0, 0, 0
        for request, count in batch.num_scheduled_tokens.items():
            if computed[request] < self.prompts[request]:
                prefill += count
            else:
                decode += count
                context += computed[request]
            tokens[request] = [TOKEN] if computed[request] + count >= self.prompts[request] else []
        seconds = self.gpu.pass_ms(prefill, decode, context) * random.gauss(1, self.gpu.noise) / 1000
        self.free_at = max(self.free_at, time.monotonic()) + seconds
        places = {request: index for index, request in enumerate(tokens)}
        self.current = Pass(ModelRunnerOutput(list(tokens), places, list(tokens.values())), self.free_at, self.gpu.hangs_with)
        return None

    def sample_tokens(self, grammar: Any) -> Pass:
        return self.current

    def get_kv_cache_spec(self) -> dict[str, Any]:
        return {"layer": FullAttentionSpec(block_size=self.cache_config.block_size, num_kv_heads=1, head_size=64, dtype=torch.float16)}

    def get_supported_kv_cache_layouts(self) -> list[str]:
        return ["LBHNC"]

    def determine_available_memory(self) -> int:
        return 1 << 30  # --num-gpu-blocks-override sets the size of the cache.

    def compile_or_warm_up_model(self) -> Any:
        return CompilationTimes(0, 0)

    def get_supported_tasks(self) -> tuple[str, ...]:
        return ("generate",)

    def synchronize_device(self) -> None:
        time.sleep(max(0, self.free_at - time.monotonic()))

    def do_nothing(self, *_: object, **__: object) -> None:
        pass

    load_model = initialize_from_config = sleep = wake_up = discard = reset_encoder_cache = execute_dummy_batch = do_nothing
