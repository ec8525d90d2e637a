"""The clients that others wrote. Where one is missing a test is skipped on a desk (exit code 77) and fails under CI=true."""

import importlib.util
import os
import pathlib
import sys

SYSTEM_PYTHON = "/usr/bin/python3"
HERE = pathlib.Path(__file__).resolve().parent


def absent(what: str) -> None:
    print(f"{what} is not installed: tools/setup brings it")
    sys.exit(1 if os.environ.get("CI") == "true" else 77)


def need_modules(*names: str) -> None:
    """Goes on in Debian's Python when only that one has them."""
    missing = [name for name in names if importlib.util.find_spec(name) is None]
    if missing and os.path.exists(SYSTEM_PYTHON) and os.path.realpath(sys.executable) != os.path.realpath(SYSTEM_PYTHON):
        os.execv(SYSTEM_PYTHON, [SYSTEM_PYTHON, *sys.argv])
    if missing:
        absent(missing[0])
