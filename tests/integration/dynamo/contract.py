"""Discovery, FPMs, decisions and acknowledgements, in each way to deploy Dynamo."""

import json
from collections.abc import Sequence

from base_rig.planner import Dynaplan
from base_rig.probe import wait_for
from dynamo_rig import generated_config
from dynamo_rig.planner import CONFIG
from rig import Rig


def exercise(rig: Rig, *, disaggregated: bool = False, ranks: int = 1, worker: Sequence[str] = (), **config: object) -> None:
    rig.start_dynamo(prefill=int(disaggregated), worker=worker)
    roles = rig.fleet.roles
    rig.start_dynaplan(**{"max_gpu_budget": 2 * len(roles), **config})
    heard = wait_for(lambda: len(rig.planner.state()["engines"]) == ranks * len(roles), 10)
    rig.load.run(0.5, 15)
    state = rig.planner.state()
    rig.snapshot("quiet")
    rig.expect("discovers the workers", state["discovery"]["workers"] == dict.fromkeys(roles, 1), state["discovery"])
    rig.expect("hears each idle rank", heard, f"{len(state['engines'])} engines")

    rig.load.run((3.5 if disaggregated else 1.6) * ranks, 40)
    decisions = rig.scheduler.decisions
    rig.expect("Dynamo's client reads a scale-up", decisions and rig.fleet.total() > len(roles), decisions)
    joined = wait_for(rig.is_ready, 30)
    rig.snapshot("loaded")
    state = rig.planner.state()
    bus = state["bus"]
    progress = (state["decision"] or {}).get("state")
    rig.expect("sees the acknowledgement", progress == "acknowledged", progress)
    rig.expect("counts the new workers", joined, {role: rig.planner.replicas(role) for role in roles})
    early = bus["refused"].get("unknown_worker", 0)  # A new worker can send an FPM before its card appears.
    rig.expect("decodes every FPM", bus["received"] - early == bus["decoded"] > 0 and early < 10 and not bus["gaps"], bus)


def nats(rig: Rig) -> None:
    rig.environment["DYN_EVENT_PLANE"] = "nats"
    exercise(rig)


def nats_by_config(rig: Rig) -> None:
    """Only `environment: virtual` says that there is an etcd."""
    rig.environment["DYN_EVENT_PLANE"] = "nats"
    for variable in ("ETCD_ENDPOINTS", "DYN_DISCOVERY_BACKEND"):
        del rig.environment[variable]
    exercise(rig, bus={"transport": "nats"})


def generated(rig: Rig) -> None:
    """Outside the operator's pod, a field that Dynaplan does not know is an error."""
    done = rig.processes.run([rig.dynamo.python, "-I", generated_config.__file__, json.dumps(CONFIG)])
    rig.expect("Dynamo generates a configuration", done.returncode == 0, done.stdout if done.returncode else 0)
    exercise(rig, **json.loads(done.stdout.splitlines()[-1]))


def adviser_first(rig: Rig) -> None:
    rig.start_dynamo()
    port = 9087
    config = {**CONFIG, "advisory": True, "http": {"listen": f"127.0.0.1:{port}"}, "journal": {"dir": "adviser-journal"}}
    adviser = Dynaplan(rig.processes, rig.program, config, "adviser", port)
    rig.expect("the adviser hears the worker", wait_for(lambda: adviser.state()["engines"], 30), "")
    rig.start_dynaplan(min_endpoint=2)
    scaled = rig.load.run_until(lambda: rig.fleet.size() == 2 and rig.is_ready(), 0.3, 90)
    rig.expect("a planner that starts later scales", scaled, rig.scheduler.decisions)
    rig.expect("the adviser hears the new worker", wait_for(lambda: len(adviser.state()["engines"]) == 2, 30), adviser.replicas())


def default_planes(rig: Rig) -> None:
    for variable in ("DYN_EVENT_PLANE", "DYN_REQUEST_PLANE", "DYN_DISCOVERY_BACKEND"):
        del rig.environment[variable]
    exercise(rig)


def default_etcd(rig: Rig, *variables: str) -> None:
    """Without ETCD_ENDPOINTS, Dynamo's planner and client use the local etcd."""
    for variable in ("ETCD_ENDPOINTS", *variables):
        del rig.environment[variable]
    exercise(rig)


def file_discovery(rig: Rig) -> None:
    rig.environment.update(DYN_DISCOVERY_BACKEND="file", DYN_FILE_KV=str(rig.folder / "discovery"))
    exercise(rig)


def card_limit(rig: Rig) -> None:
    """No batch reaches the limit, so it can only come from the card."""
    rig.start_dynamo(worker=["--max-num-seqs", "3"])
    rig.start_dynaplan(advisory=True)
    rig.load.run(0.25, 40, even=True)
    rig.snapshot("end")
    rig.expect("takes the batch limit from the card", "maximum batch size" in rig.planner.explain(), "max_num_seqs 3")


def card_without_context_length(rig: Rig) -> None:
    """Without --max-model-len, the mocker's card has a context length of 0."""
    rig.start_dynamo(prefill=1)
    rig.start_dynaplan(optimization_target="throughput")
    rig.load.run(1, 30)
    rig.snapshot("end")
    explanation = rig.planner.explain()
    rig.expect("does not blame too few passes", "too few passes" not in explanation, explanation.splitlines()[0])


CHECKS = {
    "agg": exercise,
    "disagg": lambda rig: exercise(rig, disaggregated=True),
    "nats": nats,
    "nats-by-config": nats_by_config,
    "generated-config": generated,
    "adviser-first": adviser_first,
    "default-planes": default_planes,
    "default-etcd": default_etcd,
    "no-variables": lambda rig: default_etcd(rig, "DYN_DISCOVERY_BACKEND", "DYN_EVENT_PLANE"),
    "file-discovery": file_discovery,
    "data-parallel": lambda rig: exercise(rig, ranks=2, worker=["--data-parallel-size", "2"]),
    "card-limit": card_limit,
    "card-without-context-length": card_without_context_length,
    "sglang": lambda rig: exercise(rig, worker=["--engine-type", "sglang"]),
    "trtllm": lambda rig: exercise(rig, worker=["--engine-type", "trtllm"]),
}
