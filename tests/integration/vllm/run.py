#!/usr/bin/env python3
"""The checks against real vLLM."""

import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tools/rigs"), str(ROOT / "tests/integration")]

import estimates  # noqa: E402
import faults  # noqa: E402
import loop  # noqa: E402
import scaling  # noqa: E402
from rig import Rig  # noqa: E402
from rig_checks import Suite, main  # noqa: E402

SLOW = {**scaling.CHECKS, **estimates.CHECKS, **faults.CHECKS}
LONG = {
    "0.33.0": list(SLOW),
    "0.22.1": [*loop.CHECKS, "plain", "prefix", "impatient"],
}

if __name__ == "__main__":
    sys.exit(main(Suite("vllm", Rig, {**loop.CHECKS, **SLOW}, list(loop.CHECKS), LONG)))
