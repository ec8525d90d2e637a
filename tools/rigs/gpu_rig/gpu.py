"""The GPU, as nvidia-smi reports it. Nothing here changes a setting."""

import os
import subprocess
from dataclasses import dataclass

from base_rig.installation import Unavailable

from .models import GIB

REMEDY = "Run the trial on a host with an NVIDIA GPU and its driver, or add --rehearse to run without one"


@dataclass(frozen=True)
class Gpu:
    name: str
    driver: str
    index: str  # in the order of the PCI bus
    free_bytes: int


IMITATED = Gpu("no GPU", "", "0", 140 * GIB)


def read_gpu() -> Gpu:
    """The first one that CUDA_VISIBLE_DEVICES allows."""
    chosen = os.environ.get("CUDA_VISIBLE_DEVICES", "0").split(",")[0]
    if chosen in ("", "-1"):
        raise Unavailable(f"no GPU, because CUDA_VISIBLE_DEVICES is '{chosen}'. Unset it, or name a GPU in it")
    command = ["nvidia-smi", f"--id={chosen}", "--query-gpu=name,driver_version,index,memory.free", "--format=csv,noheader,nounits"]
    try:
        answer = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False).stdout
    except FileNotFoundError as error:
        raise Unavailable(f"no GPU: nvidia-smi is not installed. {REMEDY}") from error
    except subprocess.TimeoutExpired as error:
        raise Unavailable(f"no GPU: nvidia-smi did not answer within 60 s. {REMEDY}") from error
    try:
        name, driver, index, free_mib = answer.strip().split(", ")
        if not free_mib.isdigit():
            raise Unavailable(f"nvidia-smi does not state the free memory of {name}. The trial needs a GPU with memory of its own")
        return Gpu(name, driver, index, int(free_mib) << 20)
    except ValueError as error:
        raise Unavailable(f"no usable GPU: for GPU {chosen}, nvidia-smi says '{' '.join(answer.split())}'. {REMEDY}") from error
