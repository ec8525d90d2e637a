#!/usr/bin/env python3
"""Generates the man page and the bash completion from the --help-all output of every command.

usage: command_help.py COMPLETION_TEMPLATE PROGRAM MAN_PAGE COMPLETION
"""

import os
import pathlib
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field

OPTION_NAMES = re.compile(r"(?:--?[\w.-]+(?:\{\w+\})?(?:, ?)?)+")
CHOICES = re.compile(r"\{([\w.,-]+)\}|([a-z][\w-]*(?:\|[\w-]+)+)")
FILES = r""".SH FILES
.TP
.I /etc/dynaplan/planner.yaml
Configuration of dynaplan.service in the Debian package.
.TP
.I /var/lib/dynaplan
Decisions and journal of that service.
.TP
.I PREFIX/share/doc/dynaplan
The manual. PREFIX is /usr for the Debian package."""


@dataclass
class Entry:
    term: str
    description: str


@dataclass
class Section:
    """An unindented line of help and the indented entries below it, if any."""
    text: str
    entries: list[Entry] = field(default_factory=list)


@dataclass
class Command:
    name: str
    sections: list[Section]

    def subcommands(self) -> list[str]:
        return [entry.term for section in self.sections if re.fullmatch(r"[\w ]*commands:", section.text, re.IGNORECASE)
                for entry in section.entries]

    def options(self) -> dict[str, str]:
        """Maps each option to the placeholder of its value, which is empty for a flag."""
        return {name: entry.term[names.end():].strip()
                for section in self.sections for entry in section.entries if (names := OPTION_NAMES.match(entry.term))
                for name in re.findall(r"-[\w.-]+", names[0])}


def parse(text: str) -> list[Section]:
    sections: list[Section] = []
    for line in text.splitlines():
        if not line.startswith(" ") or not sections:
            sections.append(Section(line))
        elif line.startswith("   ") and sections[-1].entries:
            sections[-1].entries[-1].description += " " + line.strip()
        else:
            term, _, description = line.strip().partition("  ")
            sections[-1].entries.append(Entry(term, description))
    return sections


def output_of(*words: str) -> str:
    result = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=120, check=False)
    if result.returncode != 0:
        sys.exit(f"command_help.py: {shlex.join(words)} exited with status {result.returncode}\n{result.stderr}")
    return result.stdout


def read_commands(program: str, *path: str) -> Iterator[Command]:
    command = Command(" ".join(["dynaplan", *path]), parse(output_of(program, *path, "--help-all")))
    yield command
    for name in command.subcommands():
        yield from read_commands(program, *path, name)


def roff(text: str) -> str:
    escapes = {"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga", '"': r"\(dq", "~": r"\(ti", "^": r"\(ha"}
    return r"\&" + "".join(escapes.get(char, char if char.isascii() else f"\\[u{ord(char):04X}]") for char in text.strip())


def man_sections(sections: list[Section]) -> Iterator[str]:
    for section in sections:
        if not section.text or section.entries or re.match(r"[A-Z][\w ]*:", section.text):
            yield ".PP"
        if section.text:
            yield roff(section.text)
        for entry in section.entries:
            yield from (".TP", rf"\fB{roff(entry.term)}\fR")
            if entry.description:
                yield roff(entry.description)
        if section.entries:
            yield ".PP"


def man_page(commands: list[Command], version: str) -> str:
    summary, *rest = commands[0].sections
    usage = next(section for section in rest if section.text.startswith("Usage:"))
    # The help gives the manual's location as seen from the build directory. FILES has the installed one.
    description = [section for section in rest if section is not usage and not section.text.startswith("Manual:")]
    lines = [f'.TH DYNAPLAN 1 "" "{version}" "User Commands"', ".nh", ".ad l",
             ".SH NAME", rf"dynaplan \- {roff(summary.text)}",
             ".SH SYNOPSIS", roff(usage.text.removeprefix("Usage:")),
             ".SH DESCRIPTION", *man_sections(description), ".SH COMMANDS"]
    for command in commands[1:]:
        lines += [f".SS {command.name}", *man_sections(command.sections)]
    return "\n".join([*lines, FILES, ""])


def choices(placeholder: str) -> list[str]:
    match = CHOICES.search(placeholder)
    return re.split(r"[,|]", match[1] or match[2]) if match else []


def completion_tables(commands: list[Command]) -> str:
    tables = {
        "subcommands": {command.name: command.subcommands() for command in commands},
        "options": {command.name: list(command.options()) for command in commands},
        "values": {f"{command.name} {name}": choices(value) for command in commands for name, value in command.options().items() if value},
    }
    lines = []
    for name, table in tables.items():
        rows = [f"        [{shlex.quote(key)}]={shlex.quote(' '.join(words))}" for key, words in table.items()]
        lines += [f"    local -A {name}=(", *rows, "    )"]
    return "\n".join(lines)


def main(arguments: list[str]) -> None:
    if len(arguments) != 4:
        sys.exit(__doc__)
    template, program, man_file, completion_file = (os.path.abspath(name) for name in arguments)
    commands = list(read_commands(program))
    pathlib.Path(man_file).write_text(man_page(commands, output_of(program, "--version").strip()))
    pathlib.Path(completion_file).write_text(pathlib.Path(template).read_text().replace("@TABLES@", completion_tables(commands)))


if __name__ == "__main__":
    main(sys.argv[1:])
