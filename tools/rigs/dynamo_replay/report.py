"""The table, and the parts of the manual that are made from it."""

import re
from collections.abc import Callable
from pathlib import Path

from .results import Result, Results, Run, with_attainment
from .scenarios import DYNAMO, DYNAMO_VERSION, SCENARIOS
from .workloads import Failure

PAGE = "docs/benchmarks/dynamo-planner.md"
EQUAL = "dynaplan, lower slo_attainment"
ROWS = ("dynaplan", EQUAL, *DYNAMO, "static", "foresight")
GENERATED = re.compile(r"(<!-- compare_planners\.py -->).*?(<!-- end -->)", re.S)

Table = dict[str, dict[str, Result]]  # by scenario, then by row


def reaching(candidates: list[Result], attainment: float, cost: Callable[[Result], float]) -> Result:
    """The candidate of the lowest cost that reaches the attainment, or else the one that comes closest."""
    enough = [result for result in candidates if result.attainment >= attainment]
    return min(enough, key=cost) if enough else max(candidates, key=lambda result: (result.attainment, -result.gpu_hours))


def select(results: Results, setting: str) -> Table:
    table: Table = {}
    for name in SCENARIOS:
        own = [result for result in results.values() if result.scenario == name]
        cells = {run.planner: results[run] for run in (Run(name, "dynaplan", setting), *(Run(name, planner, "") for planner in DYNAMO))
                 if run in results}
        searched = [result for result in own if result.planner == "dynaplan"
                    and with_attainment(result.setting, None) == with_attainment(setting, None)]
        if "dynamo" in cells and any(result.setting != setting for result in searched):
            cells[EQUAL] = reaching(searched, cells["dynamo"].attainment, lambda result: result.attainment)
        for planner in ("static", "foresight"):
            if sizes := [result for result in own if result.planner == planner]:
                cells[planner] = reaching(sizes, cells["dynaplan"].attainment if "dynaplan" in cells else 100, lambda r: r.gpu_hours)
        if cells:
            table[name] = cells
    return table


def attainment_setting(result: Result) -> str:
    return result.setting.partition("slo_attainment=")[2] or "default"


def markdown(table: Table) -> str:
    def cell(row: str, result: Result | None) -> str:
        if result and row == EQUAL:
            return f"{result} ({attainment_setting(result)})"
        return f"{result} ({result.setting})" if result and row in ("static", "foresight") else str(result or "-")

    lines = [["Planner", *(f"`{name}`" for name in table)], ["---"] * (len(table) + 1)]
    lines += [[row, *(cell(row, cells.get(row)) for cells in table.values())]
              for row in ROWS if any(row in cells for cells in table.values())]
    return "".join(f"| {' | '.join(line)} |\n" for line in lines)


def wins(table: Table, row: str, other: str) -> list[str]:
    """The scenarios in which `row` has at least the attainment of `other`, on at most its GPU-hours."""
    return [name for name, cells in table.items() if row in cells and other in cells
            and cells[row].attainment >= cells[other].attainment and cells[row].gpu_hours <= cells[other].gpu_hours]


def verdicts(table: Table) -> str:
    def where(test: Callable[[Result, Result], bool]) -> list[str]:
        return [name for name, cells in table.items() if test(cells["dynaplan"], cells["dynamo"])]

    claims = {
        "Dynaplan has a higher attainment than `dynamo`": where(lambda ours, theirs: ours.attainment > theirs.attainment),
        "Dynaplan uses more GPU-hours than `dynamo`": where(lambda ours, theirs: ours.gpu_hours > theirs.gpu_hours),
        "Dynaplan is at least as good as `dynamo` in both figures": wins(table, "dynaplan", "dynamo"),
        **({"The same, with a lower `slo_attainment`": wins(table, EQUAL, "dynamo")}
           if all(EQUAL in cells for cells in table.values()) else {}),
        "A static fleet is at least as good as Dynaplan in both figures": wins(table, "static", "dynaplan"),
        "A schedule with foresight is at least as good as Dynaplan in both figures": wins(table, "foresight", "dynaplan"),
    }
    return "| Finding | Scenarios |\n| --- | --- |\n" + "".join(
        f"| {claim} | {'all' if len(names) == len(table) else ', '.join(f'`{name}`' for name in names) or 'none'} |\n"
        for claim, names in claims.items())


def headline(table: Table) -> str:
    def span(row: str) -> str:
        values = [cells[row].attainment for cells in table.values()]
        return f"{min(values):.0f}% to {max(values):.0f}%"

    ratios = [cells["dynaplan"].gpu_hours / cells["dynamo"].gpu_hours for cells in table.values()]
    text = (f"[{len(table)} fleets in NVIDIA's simulator]({PAGE}), with default settings, Dynaplan keeps {span('dynaplan')} of\n"
            f"  requests within the targets. Dynamo {DYNAMO_VERSION}'s planner, given the same targets, keeps {span('dynamo')}. "
            f"Dynaplan uses {min(ratios):.1f} to {max(ratios):.1f} times\n"
            f"  that planner's GPU-hours, and more than it on {sum(ratio > 1 for ratio in ratios)} fleets.")
    if all(EQUAL in cells for cells in table.values()):
        values = sorted({attainment_setting(cells[EQUAL]) for cells in table.values()})
        text += (f"\n  If `slo_attainment` is lowered to {' or '.join(values)}, which was chosen in hindsight, Dynaplan matches or beats "
                 f"that planner in both figures on {len(wins(table, EQUAL, 'dynamo'))} fleets.")
    return text


def publish(table: Table, root: Path) -> None:
    """Rewrites the marked parts of the benchmark's page and of the README."""
    if missing := [f"{row} on {name}" for name in SCENARIOS for row in ROWS if row != EQUAL and row not in table.get(name, {})]:
        raise Failure(f"cannot publish without {', '.join(missing)}; run all scenarios and planners")
    if len({cells["dynaplan"].program for cells in table.values()}) > 1:
        raise Failure("cannot publish results of different builds of Dynaplan; run all scenarios with one build")
    for path, text in ((root / PAGE, f"\n\n{markdown(table)}\n{verdicts(table)}\n"), (root / "README.md", headline(table))):
        page, count = GENERATED.subn(lambda match: match[1] + text + match[2], path.read_text())
        if count != 1:
            raise Failure(f"{path} must have one part between <!-- compare_planners.py --> and <!-- end -->; restore these marks")
        path.write_text(page)
