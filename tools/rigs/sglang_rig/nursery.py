"""The nursery of SGLang's replicas."""

import importlib
import multiprocessing
import socket
import sys
from unittest import mock

from base_rig.nursery import serve_orders

MAIN = "sglang.launch_server"
LAZY_MODULES = ["sglang.srt.entrypoints.http_server", "sglang.srt.managers.scheduler", "sglang.srt.managers.tp_worker"]


def import_sglang() -> None:
    for module in (MAIN, *LAZY_MODULES):
        importlib.import_module(module)
    sys.modules["sglang.srt.disaggregation.nixl"] = importlib.import_module("timed_transfer")


def run_sglang(arguments: list[str]) -> None:
    # SGLang read this variable when it was imported.
    timer = importlib.import_module("sglang.srt.environ").envs.SGLANG_ENABLE_METRICS_DEVICE_TIMER.get()
    multiprocessing.set_start_method("fork", force=True)
    with (mock.patch("sglang.srt.managers.scheduler_components.metrics_reporter.ENABLE_METRICS_DEVICE_TIMER", timer),
          mock.patch("multiprocessing.set_start_method")):  # SGLang would spawn its processes, which import everything again.
        server = sys.modules[MAIN]
        server.run_server(server.prepare_server_args(arguments))


if __name__ == "__main__":
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        sys.exit("SGLang listens on all addresses. Start it in a network namespace that has only lo, as tools/demo --sglang does.")
    serve_orders(import_sglang, run_sglang)
