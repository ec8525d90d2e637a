"""Runs of clang-tidy that check source files together, as the build compiles them. Most of its time goes to library headers."""

import json
import re
import shlex


def arguments_for(files, build, label):
    """One argument list per run. A file that is in none of the build's units gets a run of its own."""
    left = {file.resolve() for file in files}
    runs = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        unit = (build / entry["file"]).resolve()
        if not unit.is_relative_to(build) or not unit.exists():
            continue
        members = [(unit.parent / name).resolve() for name in re.findall(r'^#include "(.+\.cpp)"', unit.read_text(), re.MULTILINE)]
        if not (chosen := [path for path in members if path in left]):
            continue
        left.difference_update(chosen)
        # The static analyzer checks included source files only if the main file has this word in its name.
        main = unit.with_name(f"UnifiedSource-{label}-{unit.name}")
        main.write_text("".join(f'#include "{path}"  // NOLINT\n' for path in chosen))
        flags = [f"-I{build / flag[2:]}" if flag.startswith("-I") else flag for flag in shlex.split(entry["command"])
                 if flag.startswith(("-I", "-D", "-isystem/", "-std="))]
        runs.append([str(main), "--", *flags])
    return runs + [[str(path), f"-p={build}"] for path in sorted(left)]
