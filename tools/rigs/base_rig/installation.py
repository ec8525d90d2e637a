"""Environments that tools/setup installs."""

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

# Debian installs nats-server in /usr/sbin.
SEARCH_PATH = os.pathsep.join([os.environ.get("PATH", os.defpath), "/usr/sbin"])


class Unavailable(Exception):
    """This machine cannot run the rig. The message gives the reason and the remedy."""


@dataclass(frozen=True)
class Installation:
    prefix: Path

    @property
    def python(self) -> Path:
        return self.prefix / "bin/python"

    @property
    def version(self) -> str:
        return self.prefix.name.split("-")[1]

    def is_before(self, major: int, minor: int) -> bool:
        return [int(part) for part in self.version.split(".")[:2]] < [major, minor]


def install(product: str, version: str | None = None) -> Installation:
    """Installs that version of `dynamo`, `vllm` or `sglang`, or the default one, unless it is there. This needs the machine's network."""
    command = [str(Path(__file__).resolve().parents[2] / "setup"), f"--{product}", *([version] if version else [])]
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        raise Unavailable(f"tools/setup --{product} failed; see its message above")
    return Installation(Path(result.stdout.strip()).absolute())


def require_programs(*names: str) -> None:
    for name in names:
        if not shutil.which(name, path=SEARCH_PATH):
            raise Unavailable(f"{name} is not installed: run ./tools/setup")
