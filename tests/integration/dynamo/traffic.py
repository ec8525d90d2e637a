"""Traffic readings from the frontend, and scale to zero."""

from collections.abc import Callable

from base_rig.load import Shape
from dynamo_rig.planner import FRONTEND_SOURCE
from base_rig.probe import wait_for
from dynamo_rig.servers import KV_ROUTER, start_prometheus
from rig import Rig

WINDOW_S = 20
THROUGHPUT = {"enable_throughput_scaling": True, "throughput_adjustment_interval_seconds": WINDOW_S}
Source = Callable[[Rig], dict[str, object]]


def prometheus(rig: Rig) -> dict[str, object]:
    start_prometheus(rig.processes)
    return {**THROUGHPUT}


def router(rig: Rig) -> dict[str, object]:
    return {**prometheus(rig), "throughput_metrics_source": "router"}


def scrape(_: Rig) -> dict[str, object]:
    return {**THROUGHPUT, **FRONTEND_SOURCE}


def readings(rig: Rig, source: Source, *, prefill: int = 0) -> None:
    shape = Shape(isl=1024, osl=20, shared_prefix=512)
    rig.start_dynamo(prefill=prefill, frontend=KV_ROUTER)
    rig.start_dynaplan(advisory=True, **source(rig))
    rig.load.run(1, 3.3 * WINDOW_S, shape, even=True)
    rig.snapshot("end")
    traffic = rig.planner.state()["traffic"]
    for field, truth in {"num_req": WINDOW_S, "isl": shape.isl, "osl": shape.osl, "kv_hit_rate": shape.shared_prefix / shape.isl}.items():
        rig.expect_near(field, traffic[field], truth, 0.12)


def wake(rig: Rig, source: Source, *, other_model: bool = False) -> None:
    """A frontend without any model counts no request, so only a fleet beside another model can return from zero."""
    rig.start_dynamo()
    if other_model:
        rig.processes.start("other-model", [rig.dynamo.python, "-m", "dynamo.mocker", "--model-path", rig.dynamo.prefix / "tokenizer",
                                            "--model-name", "other", "--endpoint", "dyn://other.backend.generate"], {})
    rig.start_dynaplan(min_endpoint=0, **source(rig))
    rig.load.run(0.4, 25, even=True)
    if wait_for(lambda: rig.fleet.size() == 0, 7 * WINDOW_S):
        wait_for(lambda: not rig.planner.state()["engines"], 20)
    if other_model:
        rig.expect("scales to zero", rig.fleet.size() == 0, rig.scheduler.decisions)
    rig.load.run(0.5, 3 * WINDOW_S, even=True)
    rig.snapshot("end")
    rig.expect("has a replica for new requests", rig.fleet.size() > 0, f"{rig.planner.state()['traffic']}; {rig.load.recent(40)}")


CHECKS = {
    "wake-prometheus": lambda rig: wake(rig, prometheus),
    "wake-scrape": lambda rig: wake(rig, scrape),
    "wake-beside-model": lambda rig: wake(rig, scrape, other_model=True),
    "traffic-prometheus": lambda rig: readings(rig, prometheus),
    "traffic-scrape": lambda rig: readings(rig, scrape),
    "traffic-router": lambda rig: readings(rig, router),
    "traffic-disagg": lambda rig: readings(rig, prometheus, prefill=1),
    "traffic-router-disagg": lambda rig: readings(rig, router, prefill=1),
}
