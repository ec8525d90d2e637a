"""The properties that events_seeded_test.py asserts, whatever has happened. They read only the facts of events_facts.py."""

from events_facts import Change, Look, Model

LIMIT_S = 30  # the longest that the planner may leave a wrong state as it is
NOTICE_S = 15  # a change of the load or of a limit that is younger need not have reached the planner


class Findings:
    """The broken properties, each once for a subject, and for how long the others have been in doubt."""

    def __init__(self) -> None:
        self.broken: dict[tuple[str, str], str] = {}
        self.doubts: dict[tuple[str, str], float] = {}
        self.doubted_at = 0.0

    def add(self, rule: str, subject: str, now: float, detail: str) -> None:
        self.broken.setdefault((rule, subject), f'"{rule}" is broken for {subject} at {now:.0f} s: {detail}')

    def doubt(self, rule: str, subject: str, now: float, seconds: float, detail: str) -> None:
        """The property has not held for these further seconds."""
        if (rule, subject) not in self.broken:
            self.doubted_at, self.doubts[rule, subject] = now, self.doubts.get((rule, subject), 0) + seconds
            if self.doubts[rule, subject] > LIMIT_S:
                self.add(rule, subject, now, f"for {LIMIT_S} s, {detail}")

    def clear(self, rule: str, subject: str) -> None:
        self.doubts.pop((rule, subject), None)


def describe(model: Model) -> str:
    said = f"{model.condition['type']}: {model.condition['message']}" if model.condition else "none"
    return f"it needs {model.needed} replicas, {model.serving} of {model.count} serve, and its first condition is {said}"


def budget_binds(look: Look, model: Model) -> bool:
    """Pods that are past their grace period count only if the condition names them."""
    text = model.condition.get("message", "")

    def taken(other: Model) -> int:
        named = "erminating" in text or any(pod in text for pod in other.stuck)
        return (other.held if other is model else other.defensible) + named * len(other.stuck) * other.gpus

    return any(sum(map(taken, look.under(scope))) + model.gpus > gpus for scope, gpus in look.budgets_of(model).items())


def names_binding_limit(look: Look, model: Model) -> bool:
    return {"MaximumReached": model.count >= model.most, "Paused": model.paused,
            "GpuBudget": budget_binds(look, model)}.get(model.condition.get("type"), False)


class Properties:
    """Those of one planner. `label` tells it from another one in the same run."""

    def __init__(self, findings: Findings, label: str):
        self.findings, self.label = findings, label
        self.recent: list[Look] = []  # those of the last NOTICE_S

    def subject(self, name: str) -> str:
        return f"{name} {self.label}"

    def check_look(self, look: Look, seconds: float) -> None:
        """`seconds` have passed since the last look."""
        self.recent = [old for old in self.recent if old.now >= look.now - NOTICE_S] + [look]
        for model in look.models.values():
            self.check_order(look, model, seconds)
        self.check_room(look, seconds)
        self.check_excess(look, seconds)

    def check_change(self, change: Change) -> None:
        if change.after > change.before:
            self.findings.clear("a model that misses its targets gets its order", self.subject(change.name))
            self.check_growth(change)
        elif change.after < change.before:
            self.check_removal(change)

    def lately(self, change: Change) -> list[tuple[Look, Model]]:
        return [(look, look.models[change.name]) for look in (*self.recent, change.look) if change.name in look.models]

    def check_order(self, look: Look, model: Model, seconds: float) -> None:
        """Or else its first condition names an operator's limit that really binds."""
        rule, subject = "a model that misses its targets gets its order", self.subject(model.name)
        if not model.short or model.on_order or model.cut_off or not model.scaled:
            self.findings.clear(rule, subject)
        elif not names_binding_limit(look, model):
            self.findings.doubt(rule, subject, look.now, seconds, describe(model))

    def check_room(self, look: Look, seconds: float) -> None:
        rule = "spare replicas keep no pod out"
        spare = {model.name: model.spare for model in look.models.values() if model.spare}
        for name in (*look.models, *look.pending):
            if name in look.kept_out and (name in look.pending or look.models[name].short):
                self.findings.doubt(rule, self.subject(name), look.now, seconds, f"it has no room beside the spare replicas {spare}")
            else:
                self.findings.clear(rule, self.subject(name))

    def check_excess(self, look: Look, seconds: float) -> None:
        """Replicas beyond a budget go, unless the operators keep them.

        Nobody gives up a replica for a pod that has neither a node nor a planner to take it back."""
        for scope, gpus in look.budgets.items():
            rule, subject, models = "budgets hold", self.subject(f"the namespace {scope}" if scope else "all models"), look.under(scope)
            used = sum((model.count - model.unplaced * (not model.scaled or not model.has_served)) * model.gpus for model in models)
            kept = sum((model.count if model.fixed else model.least) * model.gpus for model in models)
            if used > max(gpus, kept):
                self.findings.doubt(rule, subject, look.now, seconds, f"{used} GPUs are ordered under a budget of {gpus}")
            else:
                self.findings.clear(rule, subject)

    def check_growth(self, change: Change) -> None:
        look, model, lately = change.look, change.look.models[change.name], self.lately(change)
        what = f"{change.before} replicas became {change.after}"
        if model.scaled and change.after > max(old.most for _, old in lately):
            self.findings.add("maximums hold", self.subject(model.name), look.now, f"{what}, with a maximum of {model.most}")
        if look.added_at > look.now - NOTICE_S:
            return
        for scope, gpus in look.budgets_of(model).items():
            used = sum(other.held for other in look.under(scope))
            if all(used > old.budgets.get(scope, used) for old, _ in lately):
                self.findings.add("budgets hold", self.subject(model.name), look.now, f"{what}, so {used} GPUs of {gpus} are in use")

    def check_removal(self, change: Change) -> None:
        """A maximum may take a needed replica, and so may a budget that is too small for all loads."""
        def too_small(look: Look, scope: str | None) -> bool:
            wanted = (max(other.defensible, other.needed * other.gpus) for other in look.under(scope) if other.name != change.name)
            own = look.models[change.name]
            return sum(wanted) + own.held - own.serving * own.gpus + own.needed * own.gpus > look.budgets[scope]

        model, lately = change.look.models[change.name], self.lately(change)
        needed = min(min(old.needed, old.most) for _, old in lately)
        served = lately[-2][1].serving if len(lately) > 1 else 0
        if change.after < min(needed, served) and not any(too_small(look, scope) for look, old in lately for scope in look.budgets_of(old)):
            self.findings.add("no needed replica goes", self.subject(model.name), change.look.now,
                              f"{change.before} replicas became {change.after}, and it has needed {needed} for {NOTICE_S} s")


def is_full(model: Model) -> bool:
    """Its maximum is used up without a spare replica, as by the pods of a dead node."""
    return model.count >= model.most and not model.spare


def compare(findings: Findings, whole: Look, plain: Look, seconds: float) -> None:
    """The same events, with and without kubernetes.whole_nodes.

    If loads compete for GPUs, either can win. So a lack does not count while another strained model is better off,
    or one that has moved the replicas that it needs off a cordoned node."""
    rule = "nothing is worse off with whole_nodes"
    both = {name: (model, plain.models[name]) for name, model in whole.models.items() if name in plain.models}
    winners = {name for name, (ours, theirs) in both.items() if ours.strained and ours.serving - ours.spare > theirs.serving}
    winners |= {name for name, (ours, theirs) in both.items()
                if theirs.serving - theirs.cordoned < min(ours.serving - ours.cordoned, ours.needed) and theirs.cordoned}
    winners |= plain.pending - whole.pending
    worse = {name: f"{describe(ours)} Without whole_nodes, {theirs.serving} serve."
             for name, (ours, theirs) in both.items() if ours.short and not theirs.short and not ours.fixed and not is_full(ours)}
    worse |= dict.fromkeys(whole.pending - plain.pending, "it waits for a node. Without whole_nodes, it runs.")
    for name in (*both, *whole.pending):
        if name in worse and not winners:
            findings.doubt(rule, name, whole.now, seconds, worse[name])
        else:
            findings.clear(rule, name)
    # The planner that was a moment quicker to order a needed replica has more to lose.
    for name in whole.preempted if not plain.preempted and whole.needed_then <= plain.needed_then else ():
        findings.add(rule, name, whole.now, "a needed replica was preempted. Without whole_nodes, none was.")
