"""Unpacks vLLM's wheel into the running interpreter's packages, without its CUDA libraries, which are 80% of its size."""

import sys
import sysconfig
import zipfile
from pathlib import Path


def unpack(wheel: Path, target: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        for member in archive.infolist():
            if not member.filename.endswith(".so"):
                Path(archive.extract(member, target)).chmod(0o755 if member.external_attr >> 16 & 0o100 else 0o644)


if __name__ == "__main__":
    unpack(Path(sys.argv[1]), Path(sysconfig.get_path("purelib")))
