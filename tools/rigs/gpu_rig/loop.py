"""The closed loop: Dynaplan, an HPA's rule and a fixed fleet serve the same arrivals, on replicas that take turns on the GPU."""

import functools
import threading
import time
from dataclasses import asdict, dataclass, replace

from base_rig.comparison import Statements, compare
from base_rig.fleet import FIRST_PORT
from base_rig.installation import Unavailable
from base_rig.load import Load, Shape
from base_rig.probe import wait_for
from base_rig.scheduler import Scheduler

from .capacity import TTFT_MS, poll
from .engine import Engine
from .hpa import Hpa, Rule
from .models import SCALED
from .phase import Phase, unix_time
from .rates import serve_clients, warm_up
from .standby import StandbyFleet

FLEETS = ("dynaplan", "hpa", "fixed")
SIZE = 3  # the most replicas of a fleet
REPLICAS = SIZE * len(FLEETS)
PARTS = 12  # More than REPLICAS, so that the GPU is free in time.
# The load in replicas, and seconds
STEPS = ((0.5, 40), (0.8, 20), (1.2, 20), (1.6, 20), (2.0, 70), (1.2, 20), (0.5, 110))
STARTUP_S = 20
SCALE_DOWN_WINDOW_S = 60


@dataclass(frozen=True)
class Plan:
    shape: Shape = Shape(isl=1000, osl=60, spread=0.5)
    clients: int = 24  # The ITL at this concurrency is the target, so its rate is the capacity.
    pace: float = 1  # a factor on all times


REHEARSAL = Plan(Shape(isl=40, osl=10, spread=0.5), clients=6, pace=0.5)


def engine_for(free_bytes: int) -> Engine:
    """Short passes keep the others' waits short."""
    for model in SCALED:
        try:
            return Engine(model, max_num_seqs=64, max_num_batched_tokens=512, kv_tokens=48_000, parts=PARTS).fitted(REPLICAS, free_bytes)
        except Unavailable as error:
            failure = error
    raise failure


def run(phase: Phase, engine: Engine) -> None:
    plan = Plan()
    if phase.trial.vllm.rehearsal:
        plan, engine = REHEARSAL, replace(engine, model=engine.model.tiny(), max_num_seqs=16, max_num_batched_tokens=32, kv_tokens=8192)
    results = phase.results
    phase.start_replicas(engine, REPLICAS, ("graphs", "eager"))  # So many compilations would take too long.
    ports = phase.replicas.ports
    phase.begin("the warm-up")
    warm_up(phase, replace(plan.shape, isl=plan.shape.isl // 4))
    phase.begin(f"the rate of one replica with {plan.clients} clients, alone")
    results["alone"] = asdict(serve_clients(phase, "alone", {FIRST_PORT: plan.clients}, plan.shape))
    phase.begin(f"the same beside {REPLICAS - 1} busy replicas")
    full = serve_clients(phase, "beside", dict.fromkeys(ports, plan.clients), plan.shape)
    itl_ms = round(full.itl_ms, 1)
    startup_s, window_s = STARTUP_S * plan.pace, SCALE_DOWN_WINDOW_S * plan.pace
    results.update(isl=plan.shape.isl, osl=plan.shape.osl, beside=asdict(full), ttft_ms=TTFT_MS, itl_ms=itl_ms, startup_s=startup_s,
                   scale_down_window_s=window_s)

    fleets = {name: StandbyFleet(ports[SIZE * index:][:SIZE], SIZE if name == "fixed" else 1, phase.folder / f"targets-{name}.json",
                                 phase.trial.seed, TTFT_MS, itl_ms) for index, name in enumerate(FLEETS)}
    phase.loads.update({name: fleet.load for name, fleet in fleets.items()})
    planner = phase.start_planner("dynaplan", {
        "ttft": TTFT_MS, "itl": itl_ms, "max_gpu_budget": SIZE, "startup_time_s": startup_s, "scale_down_window_s": window_s,
        "capabilities": {"agg": {"max_num_seqs": engine.max_num_seqs, "max_num_batched_tokens": engine.max_num_batched_tokens}},
        "scrape": {"targets": [{"file": "targets-dynaplan.json"}]}})
    statements = Statements(planner)
    phase.record("stated", lambda: poll(statements, {"scrapes": planner}))
    schedulers = [Scheduler(fleets["dynaplan"], startup_s, lambda text: phase.note(f"  Dynaplan: {text}")),
                  Scheduler(fleets["hpa"], startup_s, lambda text: phase.note(f"  HPA: {text}"),
                            autoscaler=Hpa(fleets["hpa"], Rule(full.rate, SIZE, window_s), plan.pace))]
    for scheduler in schedulers:
        phase.cleanup.callback(scheduler.stop)

    stopped = threading.Event()
    phase.cleanup.callback(stopped.set)
    start = time.monotonic()
    results["start"] = unix_time(start)
    for share, seconds in STEPS:
        phase.begin(f"the load of {share:.1f} replicas, which is {share * full.rate:.1f} requests/s")
        send = functools.partial(Load.run_until, condition=stopped.is_set, rate=share * full.rate, limit_s=seconds * plan.pace,
                                 shape=plan.shape)
        senders = [threading.Thread(target=send, args=(fleet.load,), daemon=True) for fleet in fleets.values()]
        for sender in senders:
            sender.start()
        while any(sender.is_alive() for sender in senders):
            phase.checked()()
            senders[0].join(0.25)
        end = time.monotonic()
        phase.require_answers()
        results["fleets"] = {name: outcome(fleet, start, end) for name, fleet in fleets.items()}
    for scheduler in schedulers:
        scheduler.stop()
    for fleet in fleets.values():
        wait_for(phase.checked(lambda: not fleet.load.in_flight()), phase.trial.limit_s)
    results["fleets"] = {name: outcome(fleet, start, end) for name, fleet in fleets.items()}
    agreement = compare(statements.all, fleets["dynaplan"].load)
    results["agreement"] = agreement and asdict(agreement)
    phase.replay_journals()


def outcome(fleet: StandbyFleet, start: float, end: float) -> dict[str, object]:
    summary = fleet.load.summary([request for request in fleet.load.requests if request.status is not None])
    sizes = {max(0, round(at - start)): size for at, size in fleet.sizes if at <= end}
    return {"requests": len(summary.requests), "failed": sum(request.status != 200 for request in summary.requests),
            "attainment": summary.attainment, "ttft_ms": summary.mean("ttft_ms"), "itl_ms": summary.mean("itl_ms"),
            "seconds": round(end - start), "replica_seconds": round(fleet.replica_seconds(start, end)), "sizes": list(sizes.items())}
