"""The same requests, to workers that publish every pass and to workers that publish only changes."""

import math
import statistics

from base_rig.load import MODEL, Shape
from base_rig.probe import get, require
from dynamo_rig.planner import FPMS_ONLY
from dynamo_rig.servers import FRONTEND_PORT
from rig import Rig

SETTLING_S = 60
TICK_S = 5
TICKS = 18
TOLERANCE = 0.15
REMEDY = "DYN_FPM_PUBLISH_MODE=full"

Figures = dict[tuple[str, str], float]  # by role and name


def restart_workers(rig: Rig) -> None:
    old = [replica.process for role in rig.fleet.roles for replica in rig.fleet.replicas[role] if replica.process]
    for role in rig.fleet.roles:
        rig.fleet.resize(role, 0)
    require("the workers to end", lambda: all(process.poll() is not None for process in old))
    for role in rig.fleet.roles:
        rig.fleet.resize(role, 1, at_once=True)


def stated_figures(rig: Rig, label: str, rate: float, shape: Shape) -> Figures:
    rig.start_dynaplan(advisory=True, **FPMS_ONLY)
    require("the workers", lambda: rig.is_ready() and MODEL in get(FRONTEND_PORT, "/v1/models"))
    rig.load.repeat_arrivals()
    rig.load.run(rate, SETTLING_S, shape)
    ticks: dict[tuple[str, str], list[float]] = {}
    for _ in range(TICKS):
        rig.load.run(rate, TICK_S, shape)
        for role in rig.fleet.roles:
            why = rig.planner.why(role)
            for name, value in (("request rate", why.get("demand_rps")), ("capacity", why.get("engine_rps")),
                                ("load", why["stages"]["demand"].get("load"))):
                ticks.setdefault((role, name), []).append(math.nan if value is None else value)
    rig.snapshot(label)
    lost = rig.planner.state()["bus"]["gaps"]
    rig.expect(f"{label}: no FPM counts as lost", lost == 0, lost)
    rig.load.finish()
    rig.planner.stop()
    return {key: statistics.fmean(values) for key, values in ticks.items()}


def compare(rig: Rig, rate: float, shape: Shape, *, prefill: int = 0, speedup: float = 0.1) -> None:
    rig.environment["DYN_FPM_PUBLISH_MODE"] = "full"
    rig.start_dynamo(prefill=prefill, worker=["--speedup-ratio", str(speedup)])
    full = stated_figures(rig, "full", rate, shape)
    # The second planner must learn everything from the samples.
    (rig.folder / "journal").rename(rig.folder / "journal-full")
    rig.environment["DYN_FPM_PUBLISH_MODE"] = "on_change"
    restart_workers(rig)
    for (role, name), value in stated_figures(rig, "on_change", rate, shape).items():
        rig.expect_near(f"{role}: the {name} with on_change", value, full[role, name], TOLERANCE)


def one_sparse_worker(rig: Rig) -> None:
    """The second of two needed workers publishes a pass every 3 s."""
    rig.environment["DYN_FPM_PUBLISH_MODE"] = "full"
    rig.start_dynamo()
    rig.environment.update(DYN_FPM_PUBLISH_MODE="on_change", DYN_FPM_MIN_PUBLISH_INTERVAL_MS="3000", DYN_FPM_MAX_PUBLISH_INTERVAL_MS="3000")
    rig.fleet.resize("decode", 2, at_once=True)
    rig.start_dynaplan(scale_down_window_s=15, **FPMS_ONLY)
    require("the workers", rig.is_ready)
    rig.load.run(1.0, 120)
    rig.snapshot("end")
    why, conditions = rig.planner.why(), rig.planner.conditions()
    rig.expect("a condition names the variable", any(REMEDY in (one.get("remedy") or "") for one in conditions), conditions)
    rig.expect("the log names it", REMEDY in (rig.folder / "dynaplan.log").read_text(), "dynaplan.log")
    figures = [why.get("demand_rps"), why.get("engine_rps"), why["stages"]["demand"].get("load")]
    rig.expect("no rate, capacity or load is stated", figures == [None] * 3, figures)
    rig.expect("no replica is removed", all(one.decode >= 2 for one in rig.scheduler.decisions), rig.scheduler.decisions)


CHECKS = {
    "sampling-agg": lambda rig: compare(rig, 0.7, Shape(spread=0.5)),
    "sampling-agg-fast": lambda rig: compare(rig, 5, Shape(spread=0.5), speedup=1),
    "sampling-disagg": lambda rig: compare(rig, 2.5, Shape(osl=100, spread=0.5), prefill=1, speedup=0.3),
    "sampling-sparse": one_sparse_worker,
}
