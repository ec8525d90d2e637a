#!/usr/bin/env python3
"""The checks against real Dynamo."""

import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tools/rigs"), str(ROOT / "tests/integration")]

import admission  # noqa: E402
import contract  # noqa: E402
import estimates  # noqa: E402
import files  # noqa: E402
import handover  # noqa: E402
import lifecycle  # noqa: E402
import loop  # noqa: E402
import sampling  # noqa: E402
import scaling  # noqa: E402
import traffic  # noqa: E402
from rig import Rig  # noqa: E402
from rig_checks import Suite, main  # noqa: E402

SLOW = {name: check for module in (scaling, admission, estimates, traffic, lifecycle, contract, files)
        for name, check in module.CHECKS.items()}
CHECKS = {**loop.CHECKS, **SLOW, **handover.CHECKS, **sampling.CHECKS}
INTERFACES = ["disagg", "nats", "default-planes", "traffic-prometheus"]
# What --long runs on the newest release that installs, on an old one, and on the newest nightly.
# Only the environment of 1.5.1 has Dynamo's own planner.
LONG = {
    "1.6.1": list(SLOW),
    "1.5.1": [*handover.CHECKS, *INTERFACES],
    "1.9.0.dev20270107": [*loop.CHECKS, *INTERFACES, "file-discovery", "generated-config", *sampling.CHECKS],
}

if __name__ == "__main__":
    sys.exit(main(Suite("dynamo", Rig, CHECKS, list(loop.CHECKS), LONG, versions=dict.fromkeys(handover.CHECKS, "1.5.1"),
                        programs=["etcd"], long_programs=["nats-server", "prometheus"])))
