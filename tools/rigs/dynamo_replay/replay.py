"""One run of Dynamo's offline replay. It needs Dynamo's Python, and must be started in a network namespace."""

import json
import logging
import os
import sys
from pathlib import Path
from typing import IO, Any

from dynamo._core import run_mocker_trace_replay  # type: ignore
from dynamo._internal.aic import estimate_num_gpu_blocks  # type: ignore
from dynamo.mocker import MockEngineArgs  # type: ignore
from dynamo.replay import run_trace_replay  # type: ignore

from .bridge import Bridge
from .foresight import Foresight
from .scenarios import DYNAMO, SCENARIOS, Scenario, replicas
from .workloads import BLOCK

LIMITS = {"block_size": 64, "max_num_batched_tokens": 8192, "max_num_seqs": 256}


def engine(s: Scenario, worker_type: str) -> Any:
    tensor_parallel = s.gpus // s.engine.get("dp_size", 1)
    shape = {name: s.engine.get("aic_" + name) for name in ("moe_tp_size", "moe_ep_size", "attention_dp_size")}
    blocks = estimate_num_gpu_blocks("vllm", s.system, s.model, tensor_parallel, LIMITS["block_size"], LIMITS["max_num_batched_tokens"],
                                     **shape)
    return MockEngineArgs(**LIMITS, num_gpu_blocks=blocks, aic_backend="vllm", aic_system=s.system, aic_model_path=s.model,
                          aic_tp_size=tensor_parallel, startup_time=s.startup_s, worker_type=worker_type, **s.engine)


def fleet(s: Scenario, size: str) -> dict[str, Any]:
    prefill, decode = replicas(size)
    common = {"router_mode": s.router, "trace_block_size": BLOCK, "sla_ttft_ms": s.ttft_ms, "sla_itl_ms": s.itl_ms}
    if not prefill:
        return {**common, "extra_engine_args": engine(s, "aggregated"), "num_workers": decode}
    return {**common, "prefill_engine_args": engine(s, "prefill"), "decode_engine_args": engine(s, "decode"),
            "num_prefill_workers": prefill, "num_decode_workers": decode}


def score(summary: dict[str, Any]) -> dict[str, float]:
    return {"attainment": round(100 * summary["goodput_completed_requests"] / summary["num_requests"], 2),
            "gpu_hours": round(summary["gpu_hours"], 3)}


def kept(stem: str, suffix: str) -> IO[str]:
    return open(stem + suffix if stem else os.devnull, "w")


def run_dynaplan(s: Scenario, trace: str, command: list[str], stem: str) -> dict[str, float]:
    arguments = fleet(s, s.start)
    e = arguments.get("extra_engine_args") or arguments["decode_engine_args"]
    capabilities = {"num_gpu": s.gpus, "max_num_batched_tokens": e.max_num_batched_tokens, "max_num_seqs": e.max_num_seqs,
                    "max_kv_tokens": e.num_gpu_blocks * e.block_size, "speculative_nextn": e.aic_nextn or 0}
    with kept(stem, ".jsonl") as log, kept(stem, ".fpm.jsonl") as passes, kept(stem, ".fleet.json") as facts:
        bridge = Bridge(command, ["prefill", "decode"] if "+" in s.start else ["decode"], e.dp_size, capabilities, log, passes)
        summary = run_mocker_trace_replay([trace], scaling_policy=bridge, **arguments).summary
        bridge.close()
        json.dump({"capabilities": capabilities, "dp_ranks": e.dp_size, "kv_hit_rate": summary["prefix_cache_reused_ratio"],
                   "accept_length": bridge.all_traffic.reading().get("accept_length", 1.0)}, facts)
    seen = bridge.prefill_tokens / (summary["total_input_tokens"] * (1 - summary["prefix_cache_reused_ratio"]))
    if seen < 0.99:
        print(f"warning: Dynaplan saw only {seen:.1%} of the prefill tokens of {Path(trace).stem}; shorten the tick in bridge.py",
              file=sys.stderr)
    return {**score(summary), "decisions": bridge.decisions}


def run(scenario: str, planner: str, setting: str, trace: str, program: str, stem: str) -> dict[str, float]:
    s = SCENARIOS[scenario]
    if planner == "dynaplan":
        return run_dynaplan(s, trace, s.step_command(program, setting), stem)
    if planner == "static":
        return score(run_trace_replay(trace, **fleet(s, setting)).summary)
    if planner == "foresight":
        policy = Foresight(trace, replicas(setting), s.startup_s)
        return score(run_mocker_trace_replay([trace], scaling_policy=policy, **fleet(s, s.start)).summary)
    config = {**s.config(), "report_interval_hours": None, "live_dashboard_port": 0, **DYNAMO[planner]}
    report = run_trace_replay(trace, planner_config=config, capture_planner_details=False, **fleet(s, s.start))
    return {**score(report.summary), "decisions": len(report.planner.scaling_events)}


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    print(json.dumps(run(*sys.argv[1:])))
