#!/usr/bin/env python3
"""Writes the page's parts and the plot library as C++ texts.

usage: embed.py PAGE_FOLDER NODE_MODULES OUT.cpp DEPFILE

The scripts become one, in the order of SCRIPTS. The plot library comes from npm; tools/setup puts it into the build folder.
"""

import pathlib
import sys

SCRIPTS = ("look.js", "reasons.js", "explain.js", "axis.js", "lines.js", "panels.js", "widgets.js", "table.js", "forecast.js",
           "simulation.js", "pools.js", "folds.js", "report.js", "targets.js", "conditions.js", "requests.js", "status.js",
           "history.js", "engines.js", "live.js", "costs.js", "overview.js", "nodes.js", "start.js")
PLOTLY = "plotly.js-basic-dist-min/plotly-basic.min.js"
# A compiler need not take longer texts than this.
PIECE = 16_000


def literal(text: str) -> str:
    """Adjacent literals, which the compiler joins. Non-ASCII bytes as octal, which cannot run on into the next letter."""
    data = text.encode()
    escapes = {ord("\\"): "\\\\", ord('"'): '\\"', ord("\n"): "\\n", ord("?"): "\\?"}
    letters = [escapes.get(byte) or (chr(byte) if 32 <= byte < 127 else f"\\{byte:03o}") for byte in data]
    pieces = ["".join(letters[at:at + PIECE]) for at in range(0, len(letters), PIECE)]
    return "\n".join(f'    "{piece}"' for piece in pieces) or '    ""'


def main() -> int:
    page, modules, out, depfile = map(pathlib.Path, sys.argv[1:])
    plotly = modules / PLOTLY
    if not plotly.exists():
        print(f"{plotly} not found; run tools/setup to install Plotly from npm", file=sys.stderr)
        return 1
    files = {"html": [page / "report.html"], "style": [page / "report.css"], "script": [page / name for name in SCRIPTS],
             "plotly": [plotly]}
    lines = ['// Written by embed.py.', '#include "observe/page_parts.hpp"', "", "namespace dynaplan::observe::page_parts {", ""]
    for name, paths in files.items():
        text = "\n".join(path.read_text(encoding="utf-8") for path in paths)
        if name != "html" and "</script" in text.lower():
            print(f"embed.py: {name} must not contain a closing script tag", file=sys.stderr)
            return 1
        size = len(text.encode())
        lines += [f"const std::string_view {name}{{", literal(text) + ",", f"    {size}}};", ""]
    out.write_text("\n".join([*lines, "}  // namespace dynaplan::observe::page_parts", ""]))
    depfile.write_text(f"{out}: " + " ".join(str(path).replace(" ", "\\ ") for paths in files.values() for path in paths) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
