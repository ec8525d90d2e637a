"""A lean vLLM without its compiled extensions, and a bundle of it and Dynaplan for a host without a network.

As a program, it installs the lean vLLM in the directory that it is given."""

import lzma
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from pathlib import Path

from base_rig.installation import Unavailable

HERE = Path(__file__).resolve().parent
PYTHON = "3.12"
PLATFORMS = ["manylinux2014_x86_64", *(f"manylinux_2_{minor}_x86_64" for minor in range(17, 36))]
KEPT_OF_VLLM = re.compile(r"(?!vllm/third_party/deep_gemm/).*\.(py|json|jinja)|vllm-[^/]*/.*")
KEPT_OF_OTHERS = re.compile(r"(?!.*\.(pyi|h|hpp|cc|cuh|cmake)$).*")
LAUNCHER = """#!/bin/sh
here=$(dirname "$0")
exec "$here/lib/ld-linux-x86-64.so.2" --library-path "$here/lib" "$here/lib/dynaplan" "$@"
"""


def run(*words: object) -> str:
    result = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        raise Unavailable(f"{Path(str(words[0])).name} failed; see its message above")
    return result.stdout


def install_lean_vllm(site: Path) -> None:
    with tempfile.TemporaryDirectory() as wheels:
        run(sys.executable, "-m", "pip", "download", "--quiet", "--disable-pip-version-check", "--no-deps", "--only-binary=:all:",
            f"--python-version={PYTHON}", *(f"--platform={name}" for name in PLATFORMS), "--dest", wheels,
            "--requirement", HERE / "requirements/lean.txt")
        for wheel in Path(wheels).iterdir():
            with zipfile.ZipFile(wheel) as archive:
                kept = KEPT_OF_VLLM if wheel.name.startswith("vllm-") else KEPT_OF_OTHERS
                archive.extractall(site, [name for name in archive.namelist() if kept.fullmatch(name)])
    shutil.copytree(HERE / "lean", site, dirs_exist_ok=True)  # Only this vLLM loads the plug-in.


def pack(program: Path, site: Path, bundle: Path) -> None:
    """The program comes with its libraries and their loader, so that it needs none of the host's."""
    bundle.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=bundle.parent) as name:
        stage = Path(name).absolute()
        (stage / "lib").mkdir()
        run("strip", "-o", stage / "lib/dynaplan", program)
        for library in re.findall(r"(/\S+) \(0x", run("ldd", program)):
            shutil.copy(library, stage / "lib")
        (stage / "dynaplan").write_text(LAUNCHER)
        (stage / "dynaplan").chmod(0o755)
        run("tar", "--create", "--use-compress-program=xz --threads=0", "--sort=name", "--exclude=__pycache__", "--owner=0", "--group=0",
            "--file", stage / "bundle", "-C", stage, "dynaplan", "lib", "-C", site.parent, site.name)
        (stage / "bundle").replace(bundle)


def unpack(bundle: Path, folder: Path) -> tuple[Path, Path]:
    """Returns the program and the lean vLLM."""
    try:
        shutil.unpack_archive(bundle, folder, "xztar")
    except (OSError, EOFError, tarfile.TarError, lzma.LZMAError) as error:
        raise Unavailable(f"cannot unpack {bundle}: {error}. Make it with --pack, and copy all of it") from error
    if not (folder / "dynaplan").is_file() or not (folder / "site/vllm").is_dir():
        raise Unavailable(f"{bundle} is not a bundle. Make one with --pack")
    return folder / "dynaplan", folder / "site"


if __name__ == "__main__":
    install_lean_vllm(Path(sys.argv[1]))
