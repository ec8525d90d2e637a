"""Runs in vLLM's interpreter. Imports vLLM once, and forks `vllm serve` for each order on stdin, so that replicas skip the import.

It prints `ready` after the import. An order is a line of JSON, [arguments, log, variables], and the answer is a new process group's ID.
The end of stdin kills all groups."""

import contextlib
import gc
import importlib
import json
import os
import signal
import sys
import traceback
from typing import NoReturn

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
    gc.freeze()


def become_vllm(arguments: list[str], log: str, variables: dict[str, str]) -> NoReturn:
    try:
        os.setpgid(0, 0)
        os.environ.update(variables)
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        for stream in (1, 2):
            os.dup2(os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND), stream)
        sys.argv = ["vllm", "serve", *arguments]
        if "--api-server-count" in arguments:  # prometheus_client chooses its multi-process mode when it is imported.
            os.execv(sys.executable, [sys.executable, "-m", MAIN, *sys.argv[1:]])
        sys.modules[MAIN].main()
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(0)


def main() -> None:
    answers = os.dup(1)
    os.dup2(2, 1)  # vLLM logs to stdout.
    gc.disable()  # The import creates little garbage, so collections would only slow it down.
    import_vllm(sys.argv[1])
    gc.enable()
    for number in (signal.SIGINT, signal.SIGHUP):  # These reach the rig too, which closes stdin.
        signal.signal(number, signal.SIG_IGN)
    os.write(answers, b"ready\n")
    groups = []
    try:
        for line in sys.stdin:
            if (child := os.fork()) == 0:
                os.close(answers)
                become_vllm(*json.loads(line))
            with contextlib.suppress(PermissionError):  # The child has done the same, and started another program.
                os.setpgid(child, child)
            groups.append(child)
            os.write(answers, b"%d\n" % child)
    finally:
        for group in groups:  # None has been reaped, so no ID has been reused.
            os.killpg(group, signal.SIGKILL)
        for group in groups:
            os.waitpid(group, 0)
    os._exit(0)


if __name__ == "__main__":
    main()
