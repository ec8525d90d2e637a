"""The capacity of one replica: Dynaplan states it under a light load, from scrapes and from FPMs, and a sweep then finds the truth."""

import time
from dataclasses import asdict, dataclass, replace
from typing import Any

from base_rig.comparison import Statements
from base_rig.fleet import FIRST_PORT, url
from base_rig.load import Load, Shape
from base_rig.planner import Dynaplan
from base_rig.probe import get

from .engine import CONTEXT_TOKENS, LEVELS, Engine, fpm_url
from .models import Model
from .phase import Phase, unix_time
from .rates import finish, point_of, rate_at_targets, serve_clients, warm_up

TTFT_MS = 2000
LIGHT_SHARES = (0.1, 0.35)  # of the full rate
SWEEP_SHARES = (0.5, 0.65, 0.8, 0.95)
SETTLING = 0.2  # The latencies of a step leave out the requests of this first part.


@dataclass(frozen=True)
class Plan:
    shape: Shape = Shape(isl=1000, osl=150, spread=0.5)
    clients: int = 128  # for the full rate
    light_s: float = 65  # Dynaplan's window has 60 s.
    sweep_s: float = 25


REHEARSAL = Plan(Shape(isl=100, osl=20, spread=0.5), clients=16, light_s=25, sweep_s=6)


def engine_for(model: Model, free_bytes: int) -> Engine:
    return Engine(model, max_num_seqs=256, max_num_batched_tokens=2048, kv_tokens=200_000).fitted(1, free_bytes)


def run(phase: Phase, engine: Engine) -> None:
    plan = Plan()
    if phase.trial.vllm.rehearsal:
        plan, engine = REHEARSAL, replace(engine, model=engine.model.tiny(), max_num_seqs=32, max_num_batched_tokens=64, kv_tokens=8192)
    shape, results = plan.shape, phase.results
    phase.start_replicas(engine, 1, list(LEVELS))
    phase.begin("the warm-up")
    warm_up(phase, shape)
    idle = serve_clients(phase, "idle", {FIRST_PORT: 1}, replace(shape, osl=shape.osl // 3), rounds=5)
    clients = min(plan.clients, int(0.8 * engine.kv_tokens / (shape.isl + shape.osl)))
    phase.begin(f"the full rate, with {clients} clients")
    full = serve_clients(phase, "full", {FIRST_PORT: clients}, shape)
    # With this target, the capacity lies within the sweep on any model and GPU.
    itl_ms = round((idle.itl_ms + full.itl_ms) / 2, 1)
    results.update(isl=shape.isl, osl=shape.osl, clients=clients, idle=asdict(idle), full=asdict(full), ttft_ms=TTFT_MS, itl_ms=itl_ms)

    load = phase.loads["steps"] = Load(phase.trial.seed, TTFT_MS, itl_ms, route=lambda: FIRST_PORT, max_in_flight=1000)
    planners = start_planners(phase, engine, itl_ms)
    phase.record("pages", lambda: {"page": get(FIRST_PORT, "/metrics")})
    statements = Statements(planners["scrapes"])
    phase.record("stated", lambda: poll(statements, planners))
    steps = results["steps"] = []
    points = []
    for share in LIGHT_SHARES + SWEEP_SHARES:
        seconds = plan.light_s if share in LIGHT_SHARES else plan.sweep_s
        phase.begin(f"{share:.0%} of the full rate of {full.rate:.1f} requests/s")
        start = time.monotonic()
        load.run_until(phase.checked(), share * full.rate, seconds, shape)
        points.append(point_of(len(load.sent(start).requests) / seconds, load.sent(start + SETTLING * seconds).requests, time.monotonic()))
        phase.require_answers()
        steps.append({"share": share, "start": unix_time(start), "end": unix_time(start + seconds), **asdict(points[-1]),
                      "stated": {name: stated_capacity(planner) for name, planner in planners.items()}})
        if share in LIGHT_SHARES:
            for name, planner in planners.items():
                (phase.folder / f"explain-{name}-{100 * share:.0f}.txt").write_text(planner.explain())
        results["capacity"] = rate_at_targets([*points, full], TTFT_MS, itl_ms) if share == SWEEP_SHARES[-1] else None
    finish(phase, load)
    results["windows"] = {"The sweep" if step is steps[-1] else f"{step['share']:.0%}": window_at(step["end"], statements, load)
                          for step in steps if step["share"] in LIGHT_SHARES or step is steps[-1]}
    phase.replay_journals()


def start_planners(phase: Phase, engine: Engine, itl_ms: float) -> dict[str, Dynaplan]:
    """They have seen none of the heavy load. They know the engine's limits, as they would on Kubernetes or in Dynamo."""
    limits = {"max_num_seqs": engine.max_num_seqs, "max_num_batched_tokens": engine.max_num_batched_tokens,
              "max_kv_tokens": engine.kv_tokens, "context_length": CONTEXT_TOKENS}
    config = {"advisory": True, "ttft": TTFT_MS, "itl": itl_ms, "max_gpu_budget": 8, "capabilities": {"agg": limits}}
    sources: dict[str, dict[str, object]] = {
        "scrapes": {"scrape": {"targets": [url(FIRST_PORT)]}},
        "fpms": {"bus": {"endpoints": [{"url": fpm_url(FIRST_PORT), "role": "decode"}]}}}
    return {name: phase.start_planner(name, {**config, **source}) for name, source in sources.items()}


def stated_capacity(planner: Dynaplan) -> dict[str, Any]:
    why = planner.why()
    capacity = why.get("stages", {}).get("capacity", {})
    return {"capacity": why.get("engine_rps"), "least": capacity.get("rps_min"), "most": capacity.get("rps_max"),
            "bottleneck": capacity.get("bottleneck"), "rate": why.get("demand_rps")}


def poll(statements: Statements, planners: dict[str, Dynaplan]) -> dict[str, object]:
    statements.poll()
    return {name: stated_capacity(planner) for name, planner in planners.items()}


def window_at(end: float, statements: Statements, load: Load) -> dict[str, Any] | None:
    """The last latencies that Dynaplan stated from scrapes until then, and the client's for the same window."""
    earlier = [statement for statement in statements.all if unix_time(statement.at) <= end]
    if not earlier:
        return None
    stated, client = earlier[-1], earlier[-1].client(load)
    return {"ttft_ms": [stated.ttft_ms, client.mean("ttft_ms")], "itl_ms": [stated.itl_ms, client.mean("itl_ms")],
            "attainment": [stated.attainment, client.attainment]}
