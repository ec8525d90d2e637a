"""The nursery of the replicas. Each runs in a new interpreter, because CUDA does not survive a fork."""

import os
import sys

from base_rig.nursery import serve_orders


def run_vllm(arguments: list[str]) -> None:
    os.execv(sys.executable, [sys.executable, "-m", "vllm.entrypoints.cli.main", "serve", *arguments])


if __name__ == "__main__":
    serve_orders(lambda: None, run_vllm)
