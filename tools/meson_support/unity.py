#!/usr/bin/env python3
"""Groups the source files of one build target into a few translation units.

usage: unity.py SOURCE... -- UNIT...

Compiling files together parses each header and instantiates each template once per unit. Files whose local names
would clash go to different units, so a name only has to be unique in its own file. The names of a file that is all in a
namespace named after it, as test files are, clash with none. Units that are not needed stay empty.
"""

import functools
import os
import pathlib
import re
import sys
from dataclasses import dataclass, field

ROOT = pathlib.Path(__file__).resolve().parents[2]
INCLUDE_ROOTS = [ROOT / folder for folder in ("src/pure", "src/edge", "src", "tests", "tests/unit")]
# Limits the compiler's memory, and the time to rebuild after one edit.
UNIT_LINES = 3000
# Files are sorted by their use of these, so that few units compile each.
SLOW_LIBRARIES = ("boost/beast", "Eigen/", "boost/asio", "nlohmann/", "simdjson")

COMMENT_OR_RAW_STRING = re.compile(r'^//[^\n]*|R"([^(\n]*)\(.*?\)\1"', re.MULTILINE | re.DOTALL)
UNNAMED_NAMESPACE = re.compile(r"^namespace \{$.*?^\}  // namespace$", re.MULTILINE | re.DOTALL)
# clang-format puts declarations at namespace scope, and nothing else, in the first column.
DECLARATION = re.compile(r"^(?!namespace|template|static_assert|using namespace|[A-Z_]+\()[\w\[].*", re.MULTILINE)
DECLARED_NAME = re.compile(r"[ &*](\w+)(?: final)?(?:[({\[;,]| [={:])")
# A macro or a replaced allocator would affect the other files of its unit.
NEEDS_OWN_UNIT = re.compile(r"^#define DOCTEST|void\* operator new", re.MULTILINE)


def declared_names(text: str) -> set[str]:
    names = set()
    for line in DECLARATION.findall(text):
        while (shorter := re.sub(r"<[^<>]*>", "", line)) != line:
            line = shorter
        head = re.split(r"(?<=[({=])", line)[0]
        if match := re.fullmatch(r"using [\w:]+::(\w+);", head) or DECLARED_NAME.search(head):
            names.add(match[1])
    return names


class File:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.text = COMMENT_OR_RAW_STRING.sub("", path.read_text(encoding="utf-8"))
        own = re.search(rf"^(namespace (?:[\w:]+::)?{path.stem}) \{{$.*^\}}  // \1$", self.text, re.MULTILINE | re.DOTALL)
        self.own_namespace = own[1] if own and path.suffix == ".cpp" else None
        self.shared_text = shared = self.text.replace(own[0], "") if own and self.own_namespace else self.text
        self.names = declared_names(shared)
        # Several files may repeat these.
        self.aliases = set(re.findall(r"^(?:using .*|class \w+);$", shared, re.MULTILINE))
        local = UNNAMED_NAMESPACE.findall(shared) + re.findall(r"^(?:static|constexpr|using) .*", shared, re.MULTILINE)
        self.local_names = declared_names("\n".join(local))
        self.is_test_header = path.suffix == ".hpp" and not path.is_relative_to(ROOT / "src")
        self.needs_own_unit = bool(NEEDS_OWN_UNIT.search(self.text))

    @functools.cached_property
    def included(self) -> list["File"]:
        candidates = ([root / name for root in (self.path.parent, *INCLUDE_ROOTS) if (root / name).is_file()]
                      for name in re.findall(r'^#include "(.+)"', self.text, re.MULTILINE))
        return [read(paths[0].resolve()) for paths in candidates if paths]

    @functools.cached_property
    def visible(self) -> set["File"]:
        """This file and the project's headers that it includes, directly or not."""
        found: set[File] = set()
        pending: list[File] = [self]
        while pending:
            if (file := pending.pop()) not in found:
                found.add(file)
                pending += file.included
        return found

    def hides_name_of(self, other: "File") -> bool:
        """A shared name counts even as a valid overload, because it could change which function a call selects."""
        if self.own_namespace and self.own_namespace == other.own_namespace:
            return True
        # Headers of tests are as private as source files, and a using-directive exposes their names to the rest of the unit.
        names = self.local_names.union(*(file.names for file in self.visible - other.visible if file.is_test_header))
        exposed = {file for file in other.visible if file.is_test_header and "\nusing namespace" in other.shared_text}
        return any(shared - declared_names("\n".join(self.aliases & file.aliases))
                   for file in (other.visible - self.visible) | exposed if (shared := names & file.names))


@functools.cache
def read(path: pathlib.Path) -> File:
    return File(path)


@dataclass
class Unit:
    files: list[File] = field(default_factory=list)

    def is_full(self) -> bool:
        return sum(file.text.count("\n") for file in self.files) >= UNIT_LINES

    def accepts(self, new: File) -> bool:
        return not any(new.needs_own_unit or file.needs_own_unit or new.hides_name_of(file) or file.hides_name_of(new)
                       for file in self.files)


def group(paths: list[pathlib.Path]) -> list[list[pathlib.Path]]:
    def order(file: File) -> tuple[list[bool], pathlib.Path]:
        return [not any(f"#include <{name}" in one.text for one in file.visible) for name in SLOW_LIBRARIES], file.path

    units: list[Unit] = []
    for file in sorted((read(path.resolve()) for path in paths), key=order):
        unit = next((unit for unit in units if not unit.is_full() and unit.accepts(file)), None)
        if unit is None:
            units.append(unit := Unit())
        unit.files.append(file)
    return [[file.path for file in unit.files] for unit in units]


def write_unit(unit: pathlib.Path, sources: list[pathlib.Path]) -> None:
    """Relative paths let checkouts share a compiler cache. An unchanged unit keeps its timestamp and is not rebuilt."""
    text = "".join(f'#include "{os.path.relpath(source, unit.resolve().parent)}"  // NOLINT\n' for source in sources)
    if not unit.exists() or unit.read_text(encoding="utf-8") != text:
        unit.write_text(text, encoding="utf-8")


def main(arguments: list[str]) -> None:
    if "--" not in arguments:
        sys.exit(__doc__)
    split = arguments.index("--")
    groups, units = group([pathlib.Path(name) for name in arguments[:split]]), arguments[split + 1:]
    if len(groups) > len(units):
        sys.exit(f"unity.py: {units[0]}: the target needs {len(groups)} units, but has {len(units)}; add names to `units` in meson.build")
    for index, unit in enumerate(units):
        write_unit(pathlib.Path(unit), groups[index] if index < len(groups) else [])


if __name__ == "__main__":
    main(sys.argv[1:])
