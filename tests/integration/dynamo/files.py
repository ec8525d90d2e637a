"""Traces that Dynamo writes."""

import json

from base_rig.load import ITL_MS, TTFT_MS
from base_rig.processes import stop
from rig import Rig

RATE = 0.7
SECONDS = 60


def traces(rig: Rig) -> None:
    rig.start_dynamo(
        worker_environment={"DYN_FPM_TRACE": "1", "DYN_FPM_MODE": "full", "DYN_FPM_OUTPUT_PATH": str(rig.folder / "fpm")},
        frontend_environment={"DYN_REQUEST_TRACE": "1", "DYN_REQUEST_TRACE_OUTPUT_PATH": str(rig.folder / "requests")})
    rig.load.run(RATE, SECONDS, even=True)
    rig.load.finish()
    for process in (rig.fleet.replicas["decode"][0].process, rig.frontend):
        assert process
        stop(process)

    replay = rig.processes.run([rig.program, "replay", *rig.folder.glob("fpm*.gz"), "--ttft", TTFT_MS, "--itl", ITL_MS, "--json"]).stdout
    (rig.folder / "replay.json").write_text(replay)
    demand = json.loads(replay)["sizing"]["decode"]["demand_rps"]["typical"]
    rig.expect_near("the demand that replay finds in an FPM trace", demand, RATE, 0.2)
    simulation = rig.processes.run([rig.program, "simulate", *rig.folder.glob("requests*.gz"), "--seeds", 1, "--no-baselines"]).stdout
    finished = sum(request.status == 200 for request in rig.load.requests)
    rig.expect("simulate reads a request trace", f": {finished} requests" in simulation, f"{finished} requests")


CHECKS = {"traces": traces}
