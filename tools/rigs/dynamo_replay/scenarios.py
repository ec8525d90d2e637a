"""The fleets, loads and planners that the benchmark compares."""

import json
from dataclasses import dataclass, field
from typing import Any

from .workloads import Workload, azure, mooncake, steps, wave

DYNAMO_VERSION = "1.5.1"
# Settings of Dynamo's planner: both kinds of scaling, the best setting of NVIDIA's study, and the default target.
DYNAMO: dict[str, dict[str, Any]] = {
    "dynamo": {"enable_load_scaling": True, "enable_throughput_scaling": True},
    "dynamo-tuned": {"enable_load_scaling": True, "enable_throughput_scaling": False, "load_adjustment_interval_seconds": 10,
                     "load_scaling_down_sensitivity": 90},
    "dynamo-easy": {"optimization_target": "throughput"},
}
PLANNERS = ("dynaplan", *DYNAMO, "static", "foresight")


@dataclass(frozen=True)
class Scenario:
    """A fleet size is written "5" if the fleet is aggregated, and "4+2" for prefill and decode replicas."""

    model: str
    system: str
    gpus: int  # per replica
    workload: Workload = field(repr=False)
    ttft_ms: int
    itl_ms: int
    start: str
    static: str = field(repr=False)  # the sizes of the static fleets
    foresight: str = field(repr=False)  # the peak sizes of the schedules with foresight
    budget: int = 32  # GPUs
    startup_s: int = 60
    router: str = "round_robin"
    engine: dict[str, Any] = field(default_factory=dict)

    def config(self) -> dict[str, Any]:
        """What both planners are told."""
        return {"mode": "disagg" if "+" in self.start else "agg", "optimization_target": "sla", "ttft_ms": self.ttft_ms,
                "itl_ms": self.itl_ms, "max_gpu_budget": self.budget, "prefill_engine_num_gpu": self.gpus,
                "decode_engine_num_gpu": self.gpus}

    def step_command(self, program: str, setting: str) -> list[str]:
        return [program, "step", "--config", json.dumps(self.config()), *(word for one in setting.split() for word in ("--set", one))]


def replicas(size: str) -> tuple[int, int]:
    prefill, _, decode = size.rpartition("+")
    return int(prefill or 0), int(decode)


QWEN = ("Qwen/Qwen3-32B", "h200_sxm", 1)
MINIMAX = ("MiniMaxAI/MiniMax-M2.5", "b200_sxm", 4)
SCENARIOS = {
    # The engine, targets and budget of NVIDIA's study, on another Mooncake trace.
    "minimax-mooncake": Scenario(*MINIMAX, mooncake(1800), 2000, 50, "2", "2 3 4 5 8", "5 6", router="kv_router",
                                 engine={"aic_moe_tp_size": 1, "aic_moe_ep_size": 4}),
    "dense-azure": Scenario(*QWEN, azure(1800, 3), 2000, 50, "4", "4 5 6 7 8 12", "9 10"),
    "dense-wave": Scenario(*QWEN, wave(2400, 2, 24), 2000, 50, "2", "5 6 7 8 12", "7 8", startup_s=120),
    "disagg-wave": Scenario(*QWEN, wave(2400, 2, 24), 2000, 30, "1+1", "4+2 4+3 5+4 10+10", "4+2 5+2", startup_s=120),
    "moe-steps": Scenario("openai/gpt-oss-120b", "h200_sxm", 1, steps(1800, (0, 6), (400, 24), (1000, 6)), 1000, 20, "2",
                          "3 4 5 6 12", "5 6", engine={"aic_moe_tp_size": 1, "aic_moe_ep_size": 1}),
    "speculative": Scenario(*QWEN, azure(1800, 2), 2000, 20, "4", "3 4 5 6 12", "6 7",
                            engine={"aic_nextn": 3, "aic_nextn_accept_rates": "0.85,0.8,0.7"}),
    # Four data-parallel ranks per replica that step together.
    "wide-experts": Scenario(*MINIMAX, wave(1500, 3, 20), 1500, 60, "2", "6 7 16", "7 8", budget=64, startup_s=90, router="kv_router",
                             engine={"dp_size": 4, "aic_attention_dp_size": 4, "aic_moe_tp_size": 1, "aic_moe_ep_size": 4}),
}
