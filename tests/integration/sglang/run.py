#!/usr/bin/env python3
"""The checks against real SGLang."""

import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tools/rigs"), str(ROOT / "tests/integration")]

import disagg  # noqa: E402
import estimates  # noqa: E402
import idle  # noqa: E402
import scaling  # noqa: E402
from rig import Rig  # noqa: E402
from rig_checks import Suite, main  # noqa: E402

# The longest come first, so that the jobs end together.
CHECKS = {**disagg.CHECKS, **scaling.CHECKS, **idle.CHECKS, **estimates.CHECKS}

if __name__ == "__main__":
    sys.exit(main(Suite("sglang", Rig, CHECKS, list(estimates.CHECKS), {"1.0.1": list(CHECKS)})))
