"""Makes Markdown tables of runs."""

import math
import statistics
from collections import defaultdict
from collections.abc import Callable, Iterable

from .table import Figures, Run, ScoreError

Pair = tuple[Figures, Figures]

KEPT_ATTAINMENT = 98.75  # misses of at most 1.25 times what a setting of 99% allows
# By the suffix of the load's name. tests/score/second_week.cpp has their settings.
BASELINE_TITLES = {"": "HPA tuned in hindsight", ":fixed": "Fixed fleet, sized on the first week",
                   ":tuned": "HPA tuned on the first week for 99%", ":tuned-strictly": "HPA tuned on the first week for 99.5%",
                   ":usual": "HPA at 70%", ":cautious": "HPA at 50%, with a window of 30 minutes"}


def grouped(runs: Iterable[Run], key: Callable[[Run], str]) -> dict[str, list[Run]]:
    groups = defaultdict(list)
    for run in runs:
        groups[key(run)].append(run)
    return groups


def markdown(header: list[str], rows: list[list[str]]) -> str:
    return "".join("| " + " | ".join(row) + " |\n" for row in [header, ["---"] * len(header), *rows])


def unmatched_loads(runs: list[Run], others: list[Run]) -> list[str]:
    """The loads of `runs` that `others` has with another digest, or not with all seeds."""
    known = {run[:4] for run in others}
    return sorted({run.load for run in runs if run[:4] not in known})


def pairs_of(runs: list[Run], others: list[Run]) -> list[Pair]:
    other = {run[:4]: run.figures for run in others}
    return [(run.figures, partner) for run in runs if run.figures and (partner := other[run[:4]])]


def mean_of(pairs: list[Pair], value: Callable[[Figures, Figures], float]) -> float:
    return statistics.fmean(value(*pair) for pair in pairs)


def cost_ratio(policy: Figures, other: Figures) -> float:
    return policy.cost / other.cost


def summary(runs: list[Run], baselines: list[Run], order: list[str]) -> str:
    """Each class against the tuned HPA. Every load weighs the same, whatever the size of its fleet.

    The cost is a median, because a load on which the policy misses its setting can be far cheaper than the HPA."""
    measured = [run for run in runs if run.figures]
    if missing := unmatched_loads(measured, baselines):
        raise ScoreError(f"The stored baselines are not those of {', '.join(missing)}. Run tools/score to compute them.")
    classes, rows = grouped(measured, lambda run: run.group), []
    for name in filter(classes.__contains__, order):
        pairs = pairs_of(classes[name], baselines)
        loads = {load: pairs_of(own, baselines) for load, own in sorted(grouped(classes[name], lambda run: run.load).items())}
        attained = {load: mean_of(own, lambda policy, _: policy.attainment) for load, own in loads.items()}
        ratios = {load: mean_of(own, cost_ratio) for load, own in loads.items()}
        lowest, dearest = min(attained, key=attained.__getitem__), max(ratios, key=ratios.__getitem__)
        rows.append([f"`{name}`",
                     f"{mean_of(pairs, lambda policy, _: policy.attainment):.1f}/{mean_of(pairs, lambda _, hpa: hpa.attainment):.1f}",
                     f"{statistics.median(ratios.values()):.2f}",
                     f"{mean_of(pairs, lambda policy, _: policy.starts):.2f}/{mean_of(pairs, lambda _, hpa: hpa.starts):.2f}",
                     f"{attained[lowest]:.1f} `{lowest}`", f"{ratios[dearest]:.2f} `{dearest}`"])
    tables = [markdown(["Class", "Attainment", "Cost", "Starts", "Lowest attainment", "Highest cost"], rows)] if rows else []
    if bounded := sorted(grouped((run for run in runs if not run.figures), lambda run: run.load).items()):
        counts = [f"{sum(bool(run.broken_bound) for run in own)} of {len(own)} `{load}`" for load, own in bounded]
        tables.append(f"Seeds that break a bound: {', '.join(counts)}.\n")
    return "\n".join(tables)


def alternatives(runs: list[Run], baselines: list[Run]) -> str:
    """The policy beside what an operator could have set. Each run is a tenant."""
    stored = {(run.load, run.digest, run.seed): run.figures for run in baselines}

    def baseline(run: Run, suffix: str) -> Figures:
        if figures := stored.get((run.load + suffix, run.digest, run.seed)):
            return figures
        raise ScoreError(f"The stored baselines lack {run.load}{suffix}. Run tools/score to compute them.")

    def median_ratio(these: list[Figures], those: list[Figures]) -> str:
        return f"{statistics.median(map(cost_ratio, these, those)):.2f}"

    policy, hindsight = [run.figures for run in runs if run.figures], [baseline(run, "") for run in runs]
    fleets = {"Dynaplan": policy} | {title: [baseline(run, suffix) for run in runs] for suffix, title in BASELINE_TITLES.items()}
    return markdown(["Scaled by", f"Tenants at {KEPT_ATTAINMENT}% or more", "Median attainment", "Lowest attainment",
                     "Replicas over hindsight", "Dynaplan's replicas over these"],
                    [[title, f"{sum(one.attainment >= KEPT_ATTAINMENT for one in own)} of {len(own)}",
                      f"{statistics.median(one.attainment for one in own):.1f}", f"{min(one.attainment for one in own):.1f}",
                      median_ratio(own, hindsight), median_ratio(policy, own)] for title, own in fleets.items()])


def difference(values: list[float], digits: int, unit: str = "") -> str:
    """The mean and its standard error."""
    if not any(values):
        return "0"
    error = f" ± {statistics.stdev(values) / math.sqrt(len(values)):.{digits}f}" if len(values) > 1 else ""
    return f"{statistics.fmean(values):+.{digits}f}{unit}{error}"


def differences(runs: list[Run], before: list[Run], order: list[str]) -> str:
    """Paired by load and seed. A class is compared only if all its loads are the same."""
    classes, rows, notes = grouped(runs, lambda run: run.group), [], []
    earlier = {run[:4]: run for run in before}
    for name in filter(classes.__contains__, order):
        if other := unmatched_loads(classes[name], before):
            notes.append(f"{name} is not compared: the earlier results are missing or from other loads for {', '.join(other)}.\n")
            continue
        changed = [run for run in classes[name] if run != earlier[run[:4]]]
        notes += [f"{run.load}, seed {run.seed}: {earlier[run[:4]].broken_bound or 'holds'} -> {run.broken_bound or 'holds'}\n"
                  for run in sorted(changed, key=lambda run: run[:4]) if not run.figures]
        if changed and (pairs := pairs_of(classes[name], before)):
            rows.append([name, f"{len(changed)} of {len(pairs)}",
                         difference([now.attainment - then.attainment for now, then in pairs], 2),
                         difference([100 * (cost_ratio(now, then) - 1) for now, then in pairs], 1, "%"),
                         difference([now.starts - then.starts for now, then in pairs], 2)])
    table = markdown(["Class", "Changed runs", "Attainment", "Cost", "Starts"], rows) if rows else ""
    return table + "".join(notes) or "No run has changed.\n"
