"""The ordinary events that events_seeded_test.py draws from.

An event is a function of a stage and a source of random numbers. If it takes time, it yields the seconds until it goes on.
In each run, the load of the model `code` rises at SURGE_S. An event that keeps the planner from its work ends by itself."""

import dataclasses
import random
import signal
from collections.abc import Callable

from events_facts import TOO_MANY, Model
from events_properties import NOTICE_S
from events_stages import ClusterStage, SchedulerStage, Stage

from fake_cluster_nodes import GPU_TYPE, is_terminating, node_of

# When an event begins, in seconds after the planner has settled. None is before the planner starts.
SURGE_S, ANY_TIME, BEFORE_SURGE, BEFORE_START = 6, (0, 12), (0, 3), None
HOUR = 3600


@dataclasses.dataclass(frozen=True)
class Event:
    act: Callable
    stage: type[Stage]
    window: tuple[int, int] | None
    chance: float
    prepare: Callable | None  # what has been there before the planner starts


EVENTS: dict[str, Event] = {}


def event(stage: type[Stage] = Stage, window: tuple[int, int] | None = ANY_TIME, chance: float = 0.09, prepare: Callable | None = None):
    def add(act: Callable) -> Callable:
        EVENTS[act.__name__] = Event(act, stage, window, chance, prepare)
        return act
    return add


# The users


@event(window=(SURGE_S, SURGE_S), chance=1)
def surge(stage: Stage, draw: random.Random):
    stage.set_rate("code", draw.choice((80, 90, 105)))


@event(chance=0.2)
def second_model_surges(stage: Stage, draw: random.Random):
    stage.set_rate("search", draw.choice((80, 105)))


@event()
def load_falls(stage: Stage, draw: random.Random):
    stage.set_rate("search", 3)


@event()
def traffic_stops_and_returns(stage: Stage, draw: random.Random):
    stage.set_rate("search", 0)
    yield draw.uniform(4, 10)
    stage.set_rate("search", 55)


@event()
def short_burst(stage: Stage, draw: random.Random):
    stage.set_rate("chat", 40)
    yield 3
    stage.set_rate("chat", 3)


# The engines


@event()
def metrics_fail(stage: Stage, draw: random.Random):
    with stage.cutting_off(name := draw.choice(("code", "search"))):
        stage.set_pages_failing(name, True)
        yield draw.uniform(3, 12)
        stage.set_pages_failing(name, False)


@event()
def engine_slows_down(stage: Stage, draw: random.Random):
    stage.models["search"].strained = True
    for batcher in stage.batchers("search")[:1]:
        batcher.speed = 0.5


@event(ClusterStage)
def engines_crash(stage: ClusterStage, draw: random.Random):
    workload = stage.workloads[draw.choice(("chat", "code", "search"))]
    workload.set_ready(False)
    yield draw.uniform(2, 6)
    workload.set_ready(True)


@event(ClusterStage, BEFORE_SURGE)
def pods_start_slowly(stage: ClusterStage, draw: random.Random):
    stage.workloads["code"].serving.ready = False
    yield 14
    stage.workloads["code"].set_ready(True)


@event(ClusterStage, BEFORE_START, chance=0.2)
def pods_stop_slowly(stage: ClusterStage, draw: random.Random):
    for name in ("chat", "code", "search"):
        stage.workloads[name].serving.lingers, stage.workloads[name].serving.grace_s = True, 5


# The operators


@event()
def planner_restarts(stage: Stage, draw: random.Random):
    with stage.cutting_off():
        stage.restart(draw.choice((signal.SIGTERM, signal.SIGKILL)))
        yield 1


@event()
def budget_is_lowered(stage: Stage, draw: random.Random):
    stage.set_budget(draw.choice((9, 11, 12)))


@event(window=BEFORE_START)
def budget_is_raised_late(stage: Stage, draw: random.Random):
    usual = stage.budgets[None]
    stage.set_budget(9)
    yield 30
    stage.set_budget(usual)


@event()
def maximum_is_lowered(stage: Stage, draw: random.Random):
    stage.set_bounds("code", 1, draw.choice((2, 3)))


@event()
def minimum_is_raised(stage: Stage, draw: random.Random):
    stage.set_bounds("chat", 2, stage.models["chat"].most)


@event(chance=0.05)
def model_is_paused(stage: Stage, draw: random.Random):
    stage.pause(draw.choice(("chat", "code")))


@event()
def file_is_broken(stage: Stage, draw: random.Random):
    stage.write('{"max_gpu_budget": ')
    yield draw.uniform(2, 6)
    stage.configure({})


@event()
def other_setting_is_edited(stage: Stage, draw: random.Random):
    with stage.cutting_off():  # the edit restarts the models' planners
        stage.configure({"scrape.timeout_s": 19})
        yield 1


@event(ClusterStage)
def namespace_gets_budget(stage: ClusterStage, draw: random.Random):
    stage.budgets["a"] = draw.choice((4, 8))
    stage.configure({"namespace_budgets": {"a": {"max_gpus": stage.budgets["a"]}}})


# The teams


@event(ClusterStage, BEFORE_START, chance=0.6)
def peak_is_over(stage: ClusterStage, draw: random.Random):
    """With whole_nodes, 4 replicas become spare."""
    stage.workloads["chat"].scale(5)


@event(ClusterStage, BEFORE_START)
def quota_is_full(stage: ClusterStage, draw: random.Random):
    """The replicas of a past peak fill it. Without them, it has room for the surge."""
    stage.workloads["chat"].scale(5)
    stage.cluster.add_quota("a", 7)


@event(ClusterStage)
def model_is_added(stage: ClusterStage, draw: random.Random):
    stage.add_model(Model("vision", "b", draw.choice((3, 40)), 1))


@event(ClusterStage)
def model_is_deleted(stage: ClusterStage, draw: random.Random):
    stage.delete_model("legacy")


@event(ClusterStage, BEFORE_SURGE)
def model_is_replaced_with_typo(stage: ClusterStage, draw: random.Random):
    with stage.lock:
        stage.delete_model("legacy")
        stage.add_model(Model("successor", "b", 2, 1, scaled=False), ttft="half a second")


@event(ClusterStage)
def annotation_gets_typo(stage: ClusterStage, draw: random.Random):
    stage.models["embed"].scaled = False
    stage.workloads["embed"].annotate(itl="fast")


@event(ClusterStage)
def other_autoscaler_appears(stage: ClusterStage, draw: random.Random):
    stage.models["embed"].scaled = False
    stage.workloads["embed"].add_autoscaler()


@event(ClusterStage)
def count_is_overwritten(stage: ClusterStage, draw: random.Random):
    """As by a tool that applies a manifest with `replicas`."""
    stage.added_at = stage.now
    stage.workloads["search"].scale(draw.choice((1, 5)))


@event(ClusterStage)
def model_is_updated(stage: ClusterStage, draw: random.Random):
    stage.added_at = stage.now
    with stage.workloads[draw.choice(("chat", "code", "search"))].rolling_out("2"):
        yield draw.uniform(3, 10)
        stage.added_at = stage.now


@event(ClusterStage)
def job_arrives(stage: ClusterStage, draw: random.Random):
    for number in range(3):
        stage.add_job(f"job-{number}", 2)


@event(ClusterStage, BEFORE_SURGE, prepare=lambda stage: stage.cluster.add_priority_class("urgent", 1000))
def urgent_job_arrives(stage: ClusterStage, draw: random.Random):
    with stage.lock:
        before = stage.look()
        victims = stage.cluster.preempt_for(stage.add_job("urgent", 5, priority=1000, priorityClassName="urgent"))
    stage.needed_then = sum(min(model.serving, model.needed) * model.gpus for model in before.models.values())
    for name, model in before.models.items():
        lost = sum(victim.name.startswith(f"{name}-") for victim in victims)
        if lost and model.serving - lost < model.needed:
            stage.preempted.add(name)


@event(ClusterStage)
def pod_fits_nowhere(stage: ClusterStage, draw: random.Random):
    stage.add_job("misplaced", 1, nodeSelector={GPU_TYPE: "NVIDIA-L4"})


# The nodes


@event(ClusterStage, BEFORE_SURGE)
def nodes_fill_up(stage: ClusterStage, draw: random.Random):
    """Other teams take the GPUs that the models do not need before the surge, except for two."""
    for number in range(11):
        stage.add_job(f"filler-{number}", 1)


@event(ClusterStage, BEFORE_START)
def foreign_pod_never_ends(stage: ClusterStage, draw: random.Random):
    """It has had a node for days, and the other nodes are full."""
    for node in ("n1", "n2", "n3"):
        if free := stage.free_gpus(node):
            stage.cluster.add_pod("ml", f"training-{node}", free, node)
    stage.cluster.add_node("n4")
    pod = stage.cluster.add_pod("ml", "forgotten", 8, "n4")
    pod.patch({"metadata": {"finalizers": ["example.com/cleanup"]}})
    pod.terminate(30, ago_s=72 * HOUR)


@event(ClusterStage, BEFORE_START)
def dead_node_keeps_pods(stage: ClusterStage, draw: random.Random):
    """It died hours ago with the pods of a peak. They were evicted, but no kubelet confirms their end."""
    workload = stage.workloads["code"]
    stage.cluster.add_node("n0")
    count, workload.serving.nodes = workload.replicas, ["n0"] * 8
    workload.scale(count + 8)
    workload.serving.nodes = []
    stage.cluster.kill_node("n0", ago_s=2 * HOUR)
    for pod in stage.cluster.pods_on("n0"):
        pod.terminate(30, ago_s=2 * HOUR)
    workload.scale(count)


@event(ClusterStage)
def node_dies(stage: ClusterStage, draw: random.Random):
    stage.cluster.kill_node(draw.choice(("n1", "n2", "n3")))


@event(ClusterStage)
def node_is_cordoned(stage: ClusterStage, draw: random.Random):
    stage.cluster.cordon(draw.choice(("n1", "n2", "n3")))


@event(ClusterStage)
def node_is_drained(stage: ClusterStage, draw: random.Random):
    stage.cluster.cordon(node := draw.choice(("n1", "n2", "n3")))
    yield 2
    with stage.lock:
        stage.added_at = stage.now
        for pod in stage.cluster.pods_on(node):
            if pod.get() and not is_terminating(pod.get()):
                pod.terminate(2)


@event(ClusterStage)
def node_is_added(stage: ClusterStage, draw: random.Random):
    stage.cluster.add_node("n5")


@event(ClusterStage)
def pod_is_evicted(stage: ClusterStage, draw: random.Random):
    with stage.lock:
        stage.added_at = stage.now
        for pod in [pod for pod in stage.workloads[draw.choice(("code", "search"))].pods() if node_of(pod.get())][:1]:
            pod.terminate(4)


# The API server


@event(ClusterStage)
def api_fails_for_one_team(stage: ClusterStage, draw: random.Random):
    namespace = draw.choice("ab")
    with (stage.cutting_off(*(name for name, model in stage.models.items() if model.namespace == namespace)),
          stage.cluster.fail(draw.choice((429, 500, 503)), namespace=namespace)):
        stage.cluster.drop_watches(namespace)
        yield draw.uniform(3, 8)


@event(ClusterStage)
def scaling_is_forbidden(stage: ClusterStage, draw: random.Random):
    with stage.cutting_off(), stage.cluster.fail(403, resource="deployments/scale", verb="patch"):
        yield draw.uniform(3, 8)


@event(ClusterStage)
def nodes_become_unreadable(stage: ClusterStage, draw: random.Random):
    stage.cluster.fail(draw.choice((403, 500)), resource="nodes")
    stage.cluster.drop_watches(resource="nodes")


@event(ClusterStage)
def pods_may_not_be_patched(stage: ClusterStage, draw: random.Random):
    stage.cluster.fail(403, resource="pods", verb="patch")


@event(ClusterStage)
def watches_break(stage: ClusterStage, draw: random.Random):
    stage.cluster.drop_watches()


@event(ClusterStage)
def list_of_pods_lags(stage: ClusterStage, draw: random.Random):
    with stage.cutting_off(), stage.cluster.lagging(resource="pods"):
        yield draw.uniform(3, 8)


# The scheduler


@event(SchedulerStage, BEFORE_SURGE, chance=0.25)
def acknowledgement_is_lost(stage: SchedulerStage, draw: random.Random):
    """The scheduler applies the decision. Then the load outgrows it."""
    stage.scheduler.losing.add("code")
    for _ in range(20):
        yield 1
        if "code" not in stage.scheduler.losing:
            break
    yield 4
    stage.set_rate("code", max(stage.models["code"].rate, (TOO_MANY + 8) * stage.models["code"].count))


@event(SchedulerStage, chance=0.25)
def scheduler_restarts(stage: SchedulerStage, draw: random.Random):
    with stage.scheduler.away_from(*stage.models):
        yield draw.uniform(3, 10)


@event(SchedulerStage, BEFORE_START, chance=0.25)
def scale_down_stays_open(stage: SchedulerStage, draw: random.Random):
    """The scheduler misses a scale-down, and returns when the load has long risen."""
    with stage.scheduler.away_from("chat"):
        for _ in range(30):
            yield 1
            if stage.asked.get("chat"):
                break
        stage.set_rate("chat", 60)
        yield NOTICE_S + 5


@event(SchedulerStage, BEFORE_SURGE, chance=0.25)
def scale_ups_fail(stage: SchedulerStage, draw: random.Random):
    with stage.cutting_off("code"):
        stage.scheduler.failing.add("code")
        yield draw.uniform(8, 15)
        stage.scheduler.failing.remove("code")
