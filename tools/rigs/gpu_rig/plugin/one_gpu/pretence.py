"""Makes PyTorch and Triton answer like a host with an H200, on a CPU.

Triton compiles each kernel for the H200, and launches nothing. So the tokens mean nothing."""

import contextlib
import sys
import time
from types import SimpleNamespace
from typing import Any

import torch  # type: ignore
import triton  # type: ignore
from triton.backends.compiler import GPUTarget  # type: ignore

from .operators import borrow

MEMORY = 140 << 30
SHARED_MEMORY = 227 << 10
PROPERTIES = SimpleNamespace(name="NVIDIA H200", major=9, minor=0, multi_processor_count=132, total_memory=MEMORY, is_integrated=0)

launch = triton.runtime.JITFunction.run
compiled_before: set[str] = set()
kept: list[object] = []


class Idle(contextlib.nullcontext[None]):
    """A stream, an event or a graph."""

    def __init__(self, *_: object, **__: object) -> None:
        super().__init__()

    def nothing(self, *_: object, **__: object) -> None:
        pass

    record = synchronize = wait = wait_stream = wait_event = replay = nothing


def answer(module: object, **values: object) -> None:
    for name, value in values.items():
        setattr(module, name, lambda *_, value=value, **__: value)


def compile_only(kernel: Any, *arguments: Any, grid: Any, warmup: bool, **options: Any) -> Any:
    start = time.process_time()
    compiled = launch(kernel, *arguments, grid=grid, warmup=True, **options)
    if compiled.hash not in compiled_before:
        compiled_before.add(compiled.hash)
        assert compiled.metadata.shared <= SHARED_MEMORY
        print(f"compiled {compiled.name} for sm_90 in {time.process_time() - start:.1f} s", file=sys.stderr)
    return compiled


def keep_and_borrow(tensor: Any) -> Any:
    """No graph's pool keeps the memory here."""
    kept.append(tensor)
    return borrow(tensor)


torch.Event = torch.cuda.Stream = torch.cuda.Event = torch.cuda.CUDAGraph = torch.cuda.graph = torch.cuda.stream = Idle
answer(torch.cuda, current_stream=Idle(), set_stream=None, get_device_properties=PROPERTIES, get_device_capability=(9, 0),
       get_device_name=PROPERTIES.name, graph_pool_handle=(0, 1), empty_cache=None, reset_peak_memory_stats=None, max_memory_allocated=0)
answer(torch.accelerator, device_count=1, set_device_index=None, empty_cache=None, synchronize=None, get_memory_info=(MEMORY, MEMORY),
       memory_stats={}, memory_reserved=0, memory_allocated=0, max_memory_allocated=0, reset_peak_memory_stats=None)
answer(triton.backends.backends["nvidia"].driver, is_active=True)
driver = SimpleNamespace()
answer(driver, get_current_device=0, get_current_stream=0, get_current_target=GPUTarget("cuda", 90, 32))
triton.runtime.driver.set_active(driver)
triton.runtime.JITFunction.run = compile_only
torch.ops._C.weak_ref_tensor = keep_and_borrow
