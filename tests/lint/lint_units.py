"""Runs of clang-tidy that check source files together, as the build compiles them. Most of its time goes to library headers."""

import json
import re
import shlex
from typing import NamedTuple


class Unit(NamedTuple):
    arguments: list[str]
    has_new_files: bool


def units_of(files, new, build):
    """One unit per run. A file that is in none of the build's units gets a run of its own."""
    left = set(files)
    runs = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        unit = (build / entry["file"]).resolve()
        if not unit.is_relative_to(build) or not unit.exists():
            continue
        members = [(unit.parent / name).resolve() for name in re.findall(r'^#include "(.+\.cpp)"', unit.read_text(), re.MULTILINE)]
        if not (chosen := [path for path in members if path in left]):
            continue
        left.difference_update(chosen)
        # The static analyzer checks a source file only if the main file includes it directly and has this word in its name.
        main, exempt = unit.with_name(f"UnifiedSource-{unit.name}"), unit.with_name(f"exempt-{unit.stem}.hpp")
        exempt.write_text(includes(path for path in chosen if path not in new))
        main.write_text(includes([exempt, *(path for path in chosen if path in new)]))
        flags = [f"-I{build / flag[2:]}" if flag.startswith("-I") else flag for flag in shlex.split(entry["command"])
                 if flag.startswith(("-I", "-D", "-isystem/", "-std="))]
        runs.append(Unit([str(main), "--", *flags], not new.isdisjoint(chosen)))
    return runs + [Unit([str(path), f"-p={build}"], path in new) for path in sorted(left)]


def includes(paths):
    return "".join(f'#include "{path}"  // NOLINT\n' for path in paths)
