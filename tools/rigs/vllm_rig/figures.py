"""The scenarios in which Dynaplan's figures for vLLM are compared with the client's."""

from dataclasses import dataclass, replace

from base_rig.device import Device
from base_rig.figures import PLAIN, Figures, completed_rate, figures_of, take_samples
from base_rig.fleet import FIRST_PORT, ROUND_ROBIN
from base_rig.load import Shape
from base_rig.probe import call

from .capacity import true_capacity
from .deployment import Deployment
from .engine import Engine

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
    always_full: bool = False  # The true capacity is then what the replica completes.


SCENARIOS = {
    "plain": Scenario(3, replicas=2),
    "near-limit": Scenario(2.1),
    "prefix": Scenario(2, LARGE_PREFIX, CHEAP_CONTEXT),
    "prefix-fills-cache": Scenario(2, LARGE_PREFIX, PREFIX_FILLS_CACHE),
    "preemption": Scenario(0.4, LONG_OUTPUT, SMALL_CACHE),
    "kv-overload": Scenario(0.6, LONG_OUTPUT, SMALL_CACHE, always_full=True),
    "small-batch": Scenario(0.9, engine=SMALL_BATCH),
    "impatient": Scenario(2.6, replace(PLAIN, patience_s=2), SMALL_BATCH),
    "paused": Scenario(2.4, paused=True),
    "short-outputs": Scenario(2.4, replace(PLAIN, osl=4)),
    "parallel-samples": Scenario(0.65, replace(PLAIN, samples=4)),
    "experts": Scenario(2.1, engine=EXPERTS),
    "api-servers": Scenario(1.5, engine=Engine(flags=("--api-server-count", "2"))),
}


def measure(deployment: Deployment, scenario: Scenario) -> Figures:
    load = deployment.load
    truth = true_capacity(scenario.engine, scenario.shape, load.itl_target_ms)
    deployment.start_fleet(scenario.replicas + scenario.paused, scenario.engine, ROUND_ROBIN)
    deployment.start_dynaplan(advisory=True)
    if scenario.paused:
        load.run(scenario.rate, 20, scenario.shape)
        if (answer := call("POST", FIRST_PORT, "/pause"))[0] != 200:
            raise ChildProcessError(f"vLLM answered POST /pause with {answer}")
    samples = take_samples(deployment, scenario.rate, scenario.shape)
    return figures_of(samples, load, completed_rate(samples, scenario.shape) if scenario.always_full else truth)
