"""The program of the release to which the upgrade guide describes a downgrade."""

import os
import pathlib
import platform
import shutil
import tempfile
import unittest

from installation import ROOT, need, run

VERSION, COMMIT = "0.5.0", "2312ad1009cf62fbdd8aad104174ff2a7e753de0"
OTHERWISE = f"set DYNAPLAN_PREVIOUS to a program of release {VERSION}"


def build(program: pathlib.Path) -> None:
    """The program appears only once it is whole, so an interrupted build leaves nothing to reuse."""
    need("git", "meson", "ninja")
    try:
        run("git", "-C", ROOT, "cat-file", "-e", f"{COMMIT}^{{commit}}")
    except AssertionError:
        raise unittest.SkipTest(f"commit {COMMIT[:8]} is not in this clone: run `git fetch --unshallow`, or {OTHERWISE}") from None
    system = platform.freedesktop_os_release()
    if (system["ID"], system.get("VERSION_ID")) != ("debian", "12"):
        raise unittest.SkipTest(f"release {VERSION} builds only on Debian 12: {OTHERWISE}")
    program.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=program.parent) as folder:
        run("git", "-C", ROOT, "archive", "--output", f"{folder}/source.tar", COMMIT)
        run("tar", "-xf", "source.tar", cwd=folder)
        run("meson", "setup", "build", "-Doptimization=1", "-Dtests=false", cwd=folder)
        run("ninja", "-C", "build", f"-j{len(os.sched_getaffinity(0))}", "src/app/dynaplan", cwd=folder)
        os.replace(f"{folder}/build/src/app/dynaplan", program)


def previous_program() -> pathlib.Path:
    """DYNAPLAN_PREVIOUS, or else a build of the release's commit, which stays in the cache directory of tools/setup."""
    if given := os.environ.get("DYNAPLAN_PREVIOUS"):
        found = shutil.which(given)
        assert found, f"DYNAPLAN_PREVIOUS: {given} is not a program; {OTHERWISE}"
        program = pathlib.Path(found).resolve()
    else:
        cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache").resolve()
        program = cache / "dynaplan" / f"release-{VERSION}" / "dynaplan"
        if not program.exists():
            build(program)
    assert VERSION in run(program, "--version").split(), f"{program} is another release; {OTHERWISE}"
    return program
