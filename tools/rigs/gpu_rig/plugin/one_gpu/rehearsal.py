"""vLLM's CUDA platform with its tensors on the CPU. It takes the same branches, and so finds missing imports and operators."""

from typing import Any

import torch  # type: ignore
from vllm.platforms.cuda import NonNvmlCudaPlatform  # type: ignore


class OnCpu:
    """Stands for `torch` in the modules that name the device."""

    def __getattr__(self, name: str) -> Any:
        return (lambda *_: torch.device("cpu")) if name == "device" else getattr(torch, name)


class RehearsalPlatform(NonNvmlCudaPlatform):  # type: ignore
    dispatch_key = "CPU"
    dist_backend = "gloo"

    @classmethod
    def check_and_update_config(cls, vllm_config: Any) -> None:
        super().check_and_update_config(vllm_config)
        vllm_config.device_config.device = torch.device("cpu")
        from vllm.distributed import parallel_state  # type: ignore
        from vllm.v1.worker import gpu_worker  # type: ignore
        gpu_worker.torch = parallel_state.torch = OnCpu()

    @classmethod
    def is_pin_memory_available(cls) -> bool:
        return False

    @classmethod
    def device_count(cls) -> int:
        return 1
