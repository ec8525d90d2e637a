"""The tables of a phase, from its results. They show whatever it measured before it ended."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from base_rig.demo import cell
from base_rig.figures import table_row

Results = Mapping[str, Any]
FLEET_NAMES = {"dynaplan": "Dynaplan", "hpa": "An HPA's rule at 70%", "fixed": "A fixed fleet"}
INDEPENDENCE = 0.1  # by how much a replica's rate may differ beside busy ones


def table(columns: Sequence[str], rows: Sequence[Sequence[object]]) -> Iterator[str]:
    yield ""
    yield table_row(*columns)
    yield "|---" * len(columns) + "|"
    yield from (table_row(*row) for row in rows)
    yield ""


def stated_cell(stated: Results) -> str:
    if stated["capacity"] is None:
        return "none"
    bounds = "" if stated["least"] is None or stated["most"] is None else f" ({stated['least']:.1f} to {stated['most']:.1f})"
    return f"{stated['capacity']:.1f}{bounds}"


def window_cells(window: Results | None) -> list[str]:
    forms = {"ttft_ms": ".0f", "itl_ms": ".1f", "attainment": ".0%"}
    return [" / ".join(cell(value, form) for value in window[key]) if window else "none" for key, form in forms.items()]


def capacity_lines(results: Results) -> Iterator[str]:
    steps = results["steps"]
    yield f"The full rate is {results['full']['rate']:.1f} requests/s, with {results['clients']} clients."
    yield (f"The sweep puts the true capacity at {results['capacity']:.1f} requests/s." if results.get("capacity")
           else "The true capacity is unknown, because the sweep did not reach the targets from below.")
    yield "Dynaplan's capacity is in requests/s, with its range while it extrapolates:"
    yield from table(("Load", "Requests/s", "TTFT, ms", "ITL, ms", "Capacity from scrapes", "Capacity from FPMs"),
                     [(f"{step['share']:.0%}", f"{step['rate']:.1f}", cell(step["ttft_ms"], ".0f"), cell(step["itl_ms"], ".1f"),
                       stated_cell(step["stated"]["scrapes"]), stated_cell(step["stated"]["fpms"])) for step in steps])
    if "windows" in results:
        yield "The last 60 s, as Dynaplan states them from scrapes / as the client measured them:"
        yield from table(("Load", "TTFT, ms", "ITL, ms", "In time"),
                         [(name, *window_cells(window)) for name, window in results["windows"].items()])


def loop_lines(results: Results) -> Iterator[str]:
    alone, beside = results["alone"]["rate"], results["beside"]["rate"]
    yield f"The replicas shared the GPU in time. One served {alone:.2f} requests/s alone, and {beside:.2f} beside busy ones."
    if abs(beside / alone - 1) > INDEPENDENCE:
        yield f"These differ by more than {INDEPENDENCE:.0%}, so the fleets disturbed each other, and the table is unreliable."
    yield from table(("Scaled by", "Requests", "In time", "Replica-seconds", "Replicas"),
                     [(FLEET_NAMES[name], fleet["requests"], f"{fleet['attainment']:.1%}", fleet["replica_seconds"],
                       ", ".join(f"{size} at {at} s" if at else str(size) for at, size in fleet["sizes"]))
                      for name, fleet in results["fleets"].items()])
    if agreement := results.get("agreement"):
        yield f"In the same windows, Dynaplan stated {agreement['stated']:.1%} in time, and the client measured {agreement['client']:.1%}."


def lines(results: Results) -> Iterator[str]:
    if not results.get("steps") and not results.get("fleets"):
        return
    engine = results["engine"]
    yield ""
    yield (f"{engine['model']} with random weights, on {results['gpu']}: vLLM {engine['vllm']}, --level {engine['level']}, "
           f"attention by {engine['attention'] or 'an unknown kernel'}.")
    yield (f"The mean ISL is {results['isl']} and the mean OSL {results['osl']}. "
           f"The targets are a TTFT of {results['ttft_ms']} ms and an ITL of {results['itl_ms']} ms.")
    yield from capacity_lines(results) if "steps" in results else loop_lines(results)
    if results.get("replayed"):
        yield "A replay of the journal gives the same decisions."
