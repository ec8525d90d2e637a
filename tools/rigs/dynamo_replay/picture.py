"""Attainment against GPU-hours as an SVG picture, with one panel per scenario."""

import math

from .report import EQUAL, ROWS, Table
from .results import Result, Results

COLUMNS = 4
PANEL_WIDTH, PANEL_HEIGHT = 230, 210
LEFT, TOP, WIDTH, HEIGHT = 48, 30, 168, 140  # the plot within a panel
# Each row differs in shape or fill as well as in color.
MARKS = {
    "dynaplan": '<circle r="5" fill="#0072b2"/>',
    EQUAL: '<circle r="4.5" fill="none" stroke="#0072b2" stroke-width="2"/>',
    "dynamo": '<path d="M-4.5-4.5h9v9h-9z" fill="#d55e00"/>',
    "dynamo-tuned": '<path d="M-4-4h8v8h-8z" fill="none" stroke="#d55e00" stroke-width="1.5"/>',
    "dynamo-easy": '<path d="M-4-4l8 8m0-8l-8 8" stroke="#d55e00" stroke-width="1.5"/>',
    "static": '<circle r="2.5" fill="#888"/>',
    "foresight": '<path d="M0-5l4.5 8h-9z" fill="#009e73"/>',
}


def mark(row: str, x: float, y: float) -> str:
    return f'<use href="#m{ROWS.index(row)}" x="{x:.1f}" y="{y:.1f}"/>'


def text(x: float, y: float, content: str, anchor: str = "middle", more: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}"{more}>{content}</text>'


def panel(name: str, cells: dict[str, Result], static: list[Result]) -> list[str]:
    most = 1.05 * max(result.gpu_hours for result in cells.values())
    step = next(step for step in (digit * 10.0 ** power for power in range(-4, 10) for digit in (1, 2, 5)) if most / step <= 5)
    ticks = math.ceil(most / step)

    def place(result: Result) -> tuple[float, float]:
        return LEFT + WIDTH * result.gpu_hours / (ticks * step), TOP + HEIGHT * (1 - result.attainment / 100)

    parts = [text(LEFT + WIDTH / 2, TOP - 12, name, more=' font-weight="bold"'), text(LEFT + WIDTH / 2, TOP + HEIGHT + 29, "GPU-hours"),
             text(-TOP - HEIGHT / 2, 17, "SLO attainment, %", more=' transform="rotate(-90)"')]
    for percent in range(0, 101, 25):
        y = TOP + HEIGHT * (1 - percent / 100)
        parts += [f'<path d="M{LEFT} {y:.0f}h{WIDTH}" stroke="#ddd"/>', text(LEFT - 5, y + 4, str(percent), "end")]
    parts += [text(LEFT + WIDTH * tick / ticks, TOP + HEIGHT + 14, f"{tick * step:g}") for tick in range(ticks + 1)]
    line = sorted(place(result) for result in static if result.gpu_hours <= ticks * step)
    parts.append(f'<polyline points="{" ".join(f"{x:.1f},{y:.1f}" for x, y in line)}" fill="none" stroke="#aaa"/>')
    parts += [mark("static", *point) for point in line]
    return parts + [mark(row, *place(cells[row])) for row in reversed(ROWS) if row in cells and row != "static"]


def draw(table: Table, results: Results) -> str:
    rows = [row for row in ROWS if any(row in cells for cells in table.values())]
    panels = [panel(name, cells, [result for run, result in results.items() if run[:2] == (name, "static")])
              for name, cells in table.items()]
    panels.append([mark(row, LEFT - 14, TOP + 20 * i) + text(LEFT, TOP + 20 * i + 4, row, "start") for i, row in enumerate(rows)])
    width, height = PANEL_WIDTH * min(len(panels), COLUMNS), PANEL_HEIGHT * math.ceil(len(panels) / COLUMNS)
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        'font-family="sans-serif" font-size="11" fill="#222">',
        '<title>SLO attainment against GPU-hours</title><rect width="100%" height="100%" fill="#fff"/>',
        "<defs>" + "".join(f'<g id="m{ROWS.index(row)}">{MARKS[row]}</g>' for row in rows) + "</defs>",
        *(f'<g transform="translate({i % COLUMNS * PANEL_WIDTH} {i // COLUMNS * PANEL_HEIGHT})">{"".join(parts)}</g>'
          for i, parts in enumerate(panels)),
        "</svg>\n"])
