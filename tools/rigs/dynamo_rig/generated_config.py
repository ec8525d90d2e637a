"""Runs in Dynamo's interpreter. Prints the configuration that its profiler writes for the fields in the first argument."""

import importlib
import json
import sys
import types
from pathlib import Path

# These packages import the whole planner and its estimator, which the configuration does not need.
SKIPPED_PACKAGES = ("dynamo.common", "dynamo.planner", "dynamo.planner.plugins", "dynamo.planner.plugins.registry")


def generate(fields: dict[str, object]) -> str:
    root = Path(next(iter(importlib.import_module("dynamo").__path__))).parent
    for name in SKIPPED_PACKAGES:
        package = sys.modules[name] = types.ModuleType(name)
        package.__path__ = [str(root.joinpath(*name.split(".")))]
    model = importlib.import_module("dynamo.planner.config.planner_config").PlannerConfig
    # Some sections are written only if they are set.
    sections: dict[str, object] = {name: {"enabled": False} for name in ("mpc_scaling", "agent_scaling") if name in model.model_fields}
    if "burst_scaling" in model.model_fields:
        sections["burst_scaling"] = {"load": {}}
    return str(model(**sections, **fields).model_dump_json())


if __name__ == "__main__":
    print(generate(json.loads(sys.argv[1])))
