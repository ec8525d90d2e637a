"""The nursery of vLLM's replicas. Its argument is the model's directory."""

import importlib
import os
import sys

from base_rig.nursery import serve_orders

MAIN = "vllm.entrypoints.cli.main"
# A replica would import these later. Not every version has all of them.
COMMANDS = ("serve", "openai", "launch", "run_batch", "benchmark.main", "snapshot", "preload")
LAZY_MODULES = [f"vllm.entrypoints.cli.{name}" for name in COMMANDS]
LAZY_MODULES += ["vllm.entrypoints.launchers.app", "vllm.v1.engine.async_llm", "vllm.v1.engine.core", "vllm.v1.core.sched.async_scheduler"]


def import_vllm(model: str) -> None:
    importlib.import_module(MAIN)
    for module in LAZY_MODULES:
        try:
            importlib.import_module(module)
        except ModuleNotFoundError as error:
            if not module.startswith(str(error.name)):
                raise
    importlib.import_module("timed_gpu.worker")
    # vLLM would otherwise inspect this class in a new interpreter, which imports everything again.
    llama = importlib.import_module("vllm.model_executor.models.llama").LlamaForCausalLM
    importlib.import_module("vllm").ModelRegistry.register_model("LlamaForCausalLM", llama)
    importlib.import_module("vllm.engine.arg_utils").AsyncEngineArgs(model=model, enforce_eager=True).create_engine_config()


def run_vllm(arguments: list[str]) -> None:
    sys.argv = ["vllm", "serve", *arguments]
    if "--api-server-count" in arguments:  # prometheus_client chooses its multi-process mode when it is imported.
        os.execv(sys.executable, [sys.executable, "-m", MAIN, *sys.argv[1:]])
    sys.modules[MAIN].main()


if __name__ == "__main__":
    serve_orders(lambda: import_vllm(sys.argv[1]), run_vllm)
