"""What is true in a run of events_seeded_test.py. The test knows it from the stand-ins, and not from the planner."""

import dataclasses
import math

# Requests per second. An engine meets its targets up to about 21.
TOO_MANY = 25  # with more, an engine surely misses them
FEW = 12  # with fewer, it surely has room


@dataclasses.dataclass
class Model:
    """What the users and the operators ask of a model, and what it has."""

    name: str
    namespace: str
    rate: float
    count: int  # of replicas, as the workload or the scheduler has it
    gpus: int = 1  # of a replica
    least: int = 1
    most: int = 6
    paused: bool = False
    scaled: bool = True  # False if a wrong annotation or another autoscaler can keep the planner from scaling it
    cut_off: int = 0  # how many events keep the planner from seeing or changing it
    strained: bool = False  # it has lacked replicas or had a slow one, so it can have a backlog
    serving: int = 0
    cordoned: int = 0  # those of them that a drain is about to evict
    on_order: int = 0  # replicas that the planner has asked for, and that have yet to serve
    unplaced: int = 0  # pods that wait for a node
    has_served: bool = False  # without that, it has no planner
    stopping: int = 0  # pods in their grace period
    stuck: tuple[str, ...] = ()  # pods that are terminating beyond it, or on a dead node
    spare: int = 0  # as the planner says
    condition: dict = dataclasses.field(default_factory=dict)  # the planner's first

    @property
    def needed(self) -> int:
        """With fewer replicas, the model misses its targets or its minimum."""
        return max(math.ceil(self.rate / TOO_MANY), self.least)

    @property
    def short(self) -> bool:
        return self.serving < self.needed

    @property
    def held(self) -> int:
        return (self.count + self.stopping) * self.gpus

    @property
    def fixed(self) -> bool:
        """Whether the planner may be unable to lower the count."""
        return self.paused or not self.scaled or self.cut_off > 0

    @property
    def defensible(self) -> int:
        """The GPUs that it may keep while another model's load lacks some."""
        if self.fixed or self.strained:
            return self.held
        return min(self.held, (max(math.ceil(self.rate / FEW), self.least) + self.stopping) * self.gpus)


@dataclasses.dataclass
class Look:
    """One moment. `now` is in the seconds of the run's clock."""

    now: float
    models: dict[str, Model]
    budgets: dict[str | None, int]  # by namespace. None has the total.
    added_at: float  # when somebody else than the planner last made pods of a model
    pending: set[str] = dataclasses.field(default_factory=set)  # other teams' pods that wait for a node
    kept_out: set[str] = dataclasses.field(default_factory=set)  # models and such pods that would start without the spare replicas
    preempted: set[str] = dataclasses.field(default_factory=set)  # models that have lost a needed replica in this way
    needed_then: int = 0  # the GPUs of the needed replicas that served when a pod could preempt them

    def under(self, scope: str | None) -> list[Model]:
        """The models that count against this budget."""
        return [model for model in self.models.values() if scope in (None, model.namespace)]

    def budgets_of(self, model: Model) -> dict[str | None, int]:
        return {scope: gpus for scope, gpus in self.budgets.items() if scope in (None, model.namespace)}


@dataclasses.dataclass
class Change:
    """The planner has set a count. `look` is from just afterwards."""

    name: str
    before: int
    after: int
    look: Look
