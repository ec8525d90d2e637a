"""What Dynaplan states about a fixed fleet under a level load, beside what the client measured."""

import math
import re
import statistics
import time
from collections.abc import Iterable
from dataclasses import dataclass, replace

from base_rig.load import Shape
from base_rig.probe import call

from .capacity import true_capacity
from .deployment import Deployment
from .device import Device
from .engine import Engine
from .fleet import FIRST_PORT, ROUND_ROBIN

SETTLE_S = 75  # Dynaplan's window of 60 s then holds no request that met a cold replica.
SAMPLES = 10
SAMPLE_S = 5

PLAIN = Shape(isl=400, osl=20, spread=0.5)
LARGE_PREFIX = replace(PLAIN, isl=6200, shared_prefix=6000)
LONG_OUTPUT = replace(PLAIN, isl=60, osl=120)
CHEAP_CONTEXT = Engine(device=Device(context_token_ms=0.0002))
PREFIX_FILLS_CACHE = replace(CHEAP_CONTEXT, kv_tokens=10000)  # The large prefix takes 60%, and the rest holds a full batch.
SMALL_CACHE = Engine(kv_tokens=960)
SMALL_BATCH = Engine(max_num_seqs=4)
EXPERTS = Engine(device=Device(base_ms=35, experts_ms=130, prefill_token_ms=0.3, decode_token_ms=0))


@dataclass(frozen=True)
class Scenario:
    rate: float
    shape: Shape = PLAIN
    engine: Engine = Engine()
    replicas: int = 1
    paused: bool = False  # One more replica is paused, and the router goes on using it.


SCENARIOS = {
    "plain": Scenario(3, replicas=2),
    "near-limit": Scenario(2.1),
    "prefix": Scenario(2, LARGE_PREFIX, CHEAP_CONTEXT),
    "prefix-fills-cache": Scenario(2, LARGE_PREFIX, PREFIX_FILLS_CACHE),
    "preemption": Scenario(0.4, LONG_OUTPUT, SMALL_CACHE),
    "small-batch": Scenario(0.9, engine=SMALL_BATCH),
    "impatient": Scenario(2.6, replace(PLAIN, patience_s=2), SMALL_BATCH),
    "paused": Scenario(2.4, paused=True),
    "short-outputs": Scenario(2.4, replace(PLAIN, osl=4)),
    "parallel-samples": Scenario(0.65, replace(PLAIN, samples=4)),
    "experts": Scenario(2.1, engine=EXPERTS),
    "api-servers": Scenario(1.5, engine=Engine(flags=("--api-server-count", "2"))),
}


@dataclass(frozen=True)
class Pair:
    stated: float  # NaN if any sample lacked it
    measured: float


@dataclass(frozen=True)
class Figures:
    rate: Pair  # requests/s
    capacity: Pair  # requests/s of one replica
    ttft_ms: Pair
    itl_ms: Pair
    attainment: Pair  # 0 to 1


def number(pattern: str, text: str) -> float:
    match = re.search(pattern, text)
    return float(match[1]) if match else math.nan


def stated_rate(explanation: str) -> float:
    return number(r"\(([\d.]+) requests/s\)", explanation)


def stated_capacity(explanation: str) -> float:
    return number(r"limited by [^.]* to ([\d.]+) requests/s", explanation)


def mean(pairs: Iterable[tuple[float | None, float]]) -> Pair:
    stated, measured = zip(*pairs)
    return Pair(statistics.fmean(math.nan if value is None else value for value in stated), statistics.fmean(measured))


def measure(deployment: Deployment, scenario: Scenario) -> Figures:
    load = deployment.load
    truth = true_capacity(scenario.engine, scenario.shape, load.itl_target_ms)
    deployment.start_vllm(scenario.replicas + scenario.paused, scenario.engine, ROUND_ROBIN)
    deployment.start_dynaplan(advisory=True)
    if scenario.paused:
        load.run(scenario.rate, 20, scenario.shape)
        if (answer := call("POST", FIRST_PORT, "/pause"))[0] != 200:
            raise ChildProcessError(f"vLLM answered POST /pause with {answer}")
    load.run(scenario.rate, SETTLE_S, scenario.shape)
    samples = []
    for _ in range(SAMPLES):
        load.run(scenario.rate, SAMPLE_S, scenario.shape)
        samples.append((time.monotonic(), deployment.planner.state()["measured"] or {}, deployment.planner.explain()))
    deployment.snapshot("end")
    load.run(scenario.rate, SAMPLE_S, scenario.shape)  # The last requests of the samples finish under the same load.
    load.finish()
    windows = [(stated, load.counted(at - stated.get("window_s", 60), at)) for at, stated, _ in samples]
    return Figures(
        rate=mean((stated_rate(text), len(load.sent(at - 60, at).requests) / 60) for at, _, text in samples),
        capacity=mean((stated_capacity(text), truth) for _, _, text in samples),
        ttft_ms=mean((stated.get("ttft_ms"), client.mean("ttft_ms")) for stated, client in windows),
        itl_ms=mean((stated.get("itl_ms"), client.mean("itl_ms")) for stated, client in windows),
        attainment=mean((stated.get("attainment"), client.attainment) for stated, client in windows))
