"""Workers, the planner and etcd stop and return."""

import time

from base_rig.load import Shape
from base_rig.probe import wait_for
from base_rig.processes import stop
from dynamo_rig.servers import start_etcd
from rig import Rig


def start_pair(rig: Rig) -> None:
    rig.start_dynamo(decode=2)
    rig.start_dynaplan(max_gpu_budget=4)
    wait_for(rig.is_ready, 30)
    rig.load.run(0.6, 25)


def lose_worker(rig: Rig, *, crash: bool) -> None:
    start_pair(rig)
    rig.load.run(1, 3, Shape(osl=200), even=True)

    def workers() -> set[str]:
        return {engine["worker_id"] for engine in rig.planner.state()["engines"]}

    def counts_agree() -> bool:
        return rig.planner.replicas()["ready"] == len(workers()) == rig.fleet.size()

    before = workers()
    rig.fleet.remove(crash=crash)
    rig.load.run(0.6, 35)
    rig.snapshot("lost")
    rig.expect("the worker leaves", bool(before - workers()), workers())
    # A replacement may still be starting.
    rig.expect("counts the workers that run", wait_for(counts_agree, 60), rig.planner.replicas())
    rig.load.run(1.6, 50)
    rig.snapshot("end")
    rig.expect("scales up afterwards", rig.fleet.size() >= 2, f"{rig.scheduler.decisions}, {rig.planner.replicas()}")


def planner_restart(rig: Rig) -> None:
    rig.start_dynamo()
    rig.start_dynaplan(max_gpu_budget=2)
    rig.load.run(1.5, 45)
    before = list(rig.scheduler.decisions)
    rig.planner.process.kill()
    rig.planner.process.wait()
    rig.start_dynaplan(max_gpu_budget=3)
    rig.load.run(2.2, 50)
    rig.snapshot("end")
    ids = [decision.id for decision in rig.scheduler.decisions]
    rig.expect("IDs continue", before and len(ids) > len(before) and ids == list(range(len(ids))), rig.scheduler.decisions)


def etcd_restart(rig: Rig) -> None:
    start_pair(rig)
    rig.etcd.kill()
    time.sleep(3)
    rig.etcd = start_etcd(rig.processes)
    rig.load.run(2.6, 55)
    rig.snapshot("end")
    state = rig.planner.state()
    rig.expect("reconnects", state["discovery"]["state"] == state["store"]["state"] == "ok", f"{state['discovery']}, {state['store']}")
    rig.expect("scales up afterwards", rig.planner.replicas()["ready"] > 2, f"{rig.scheduler.decisions}, {rig.planner.replicas()}")


def scheduler_stop(rig: Rig) -> None:
    rig.start_dynamo()
    rig.start_dynaplan(max_gpu_budget=2)
    rig.load.run(1.5, 45)
    stop(rig.scheduler.process)
    rig.load.run(0.8, 20)
    rig.snapshot("stopped")
    state = rig.planner.state()
    progress = (state["decision"] or {}).get("state")
    rig.expect("the decision stays acknowledged", progress == "acknowledged" and not state["holds"], state["holds"])


CHECKS = {
    "worker-drain": lambda rig: lose_worker(rig, crash=False),
    "worker-crash": lambda rig: lose_worker(rig, crash=True),
    "planner-restart": planner_restart,
    "etcd-restart": etcd_restart,
    "scheduler-stop": scheduler_stop,
}
