"""The settings and the command line of a vLLM replica on the GPU."""

import json
from dataclasses import dataclass, replace

from base_rig.engine import as_flags
from base_rig.installation import Unavailable
from base_rig.load import MODEL

from .models import GIB, Model

# vLLM's compilation, from the fastest to the one that needs least
LEVELS: dict[str, dict[str, object]] = {
    "compiled": {}, "graphs": {"mode": 0, "cudagraph_mode": "FULL"}, "eager": {"mode": 0, "cudagraph_mode": "NONE"}}
CONTEXT_TOKENS = 4096
LEAST_KV_TOKENS = 32000
FPM_PORT_OFFSET = 1000


@dataclass(frozen=True)
class Engine:
    model: Model
    max_num_seqs: int
    max_num_batched_tokens: int
    kv_tokens: int
    parts: int = 0  # If set, the replica takes turns with others, and has one part in so many of the GPU's time.

    def fitted(self, replicas: int, free_bytes: int) -> "Engine":
        """With a smaller KV cache, if the memory requires it."""
        model = self.model
        # A CUDA context, graphs and activations. The sampler holds several copies of the logits.
        fixed = model.weight_bytes + GIB + 32 * self.max_num_seqs * model.vocabulary + model.weight_bytes // 16
        tokens = (free_bytes // replicas - fixed) // model.kv_token_bytes
        if tokens < LEAST_KV_TOKENS:
            needed = replicas * (fixed + LEAST_KV_TOKENS * model.kv_token_bytes)
            what = f"{replicas} replicas of {model.name} need" if replicas > 1 else f"{model.name} needs"
            raise Unavailable(f"too little GPU memory: {what} {needed / GIB:.1f} GiB, and {free_bytes / GIB:.1f} GiB are free. "
                              "Stop other programs on the GPU, or choose a larger one with CUDA_VISIBLE_DEVICES")
        return replace(self, kv_tokens=min(tokens, self.kv_tokens))

    def arguments(self, port: int, level: str, *, lean: bool) -> list[str]:
        """`lean`: vLLM lacks its compiled extensions."""
        compilation: dict[str, object] = {"max_cudagraph_capture_size": min(512, self.max_num_batched_tokens), **LEVELS[level]}
        options: dict[str, object] = {
            "host": "127.0.0.1", "port": port, "load-format": "dummy", "max-model-len": CONTEXT_TOKENS,
            "max-num-seqs": self.max_num_seqs, "max-num-batched-tokens": self.max_num_batched_tokens,
            "scheduler-cls": f"one_gpu.recorder.{'Sync' if self.parts else 'Async'}Recorder",
            # vLLM's own measurement of the free memory fails while other replicas start.
            "kv-cache-memory-bytes": self.kv_tokens * self.model.kv_token_bytes, "gpu-memory-utilization": 0.01}
        if lean:
            compilation["custom_ops"] = ["none"]
            options["attention-backend"] = "TRITON_ATTN"
            options["kernel-config"] = json.dumps({"ir_op_priority": {"rms_norm": ["native"], "fused_add_rms_norm": ["native"]}})
        turns = ["--no-async-scheduling", "--worker-cls", "one_gpu.turn_worker.TurnWorker"] if self.parts else ["--async-scheduling"]
        return [MODEL, *as_flags({**options, "compilation-config": json.dumps(compilation)}), *turns, "--disable-uvicorn-access-log"]

    def variables(self, port: int) -> dict[str, str]:
        turns = {"ONE_GPU_PARTS": str(self.parts), "TORCHINDUCTOR_COMPILE_THREADS": "1"} if self.parts else {}
        return {"ONE_GPU_ID": str(port), "ONE_GPU_TRACE": f"fpms-{port}.jsonl", "ONE_GPU_PUBLISH": fpm_url(port), **turns}


def fpm_url(port: int) -> str:
    return f"tcp://127.0.0.1:{port + FPM_PORT_OFFSET}"
