"""Which parts of the suite long cover which folders. A part is a suite named long-PART."""

import subprocess
from collections.abc import Iterable
from pathlib import Path

PREFIX = "long-"

SIMULATIONS = {"liveness", "unattended", "models"}
DYNAMO = {"dynamo-1", "dynamo-2", "dynamo-old", "dynamo-nightly"}
KUBERNETES = {"kubernetes", "kubernetes-slow"}
ENGINES = {"vllm", "sglang"}
RUNNING = {"faults", "load"}

# By the beginning of a file's path; the longest one counts. None stands for all parts, and so does a path without a row.
COVERED_BY: dict[str, set[str] | None] = {
    "src/pure/core/": None,
    "src/pure/wire/": None,
    "src/pure/plan/": SIMULATIONS | ENGINES | DYNAMO | KUBERNETES,
    "src/pure/model/": SIMULATIONS | ENGINES | DYNAMO,
    "src/pure/forecast/": SIMULATIONS,
    "src/pure/backtest/": SIMULATIONS,
    "src/pure/sim/": SIMULATIONS,
    "src/pure/trial/": SIMULATIONS,
    "src/pure/budget/": SIMULATIONS | KUBERNETES,
    "src/pure/cluster/": {"liveness", "models"} | KUBERNETES,
    "src/pure/decision/": {"liveness", "faults"} | DYNAMO,
    "src/pure/engines/": {"models", "load", "routers"} | ENGINES,
    "src/pure/global/": KUBERNETES,
    "src/pure/profile/": {"models", "dynamo-old"},
    "src/pure/replay/": {"faults", "install"},
    "src/pure/ledger/": {"models", "install"},
    "src/pure/estimate/": {"models"},
    "src/pure/explain/": {"models"},
    "src/pure/report/": {"models"},
    "src/edge/port/": RUNNING | {"models"},
    "src/edge/net/": RUNNING | KUBERNETES | {"models", "routers"},
    "src/edge/bus/": RUNNING | DYNAMO | {"models", "slurm"},
    "src/edge/discovery/": DYNAMO | KUBERNETES | {"faults"},
    "src/edge/traffic/": ENGINES | DYNAMO | {"load", "routers"},
    "src/edge/connector/": DYNAMO | KUBERNETES | {"faults", "liveness", "models"},
    "src/edge/observe/": RUNNING,
    "src/edge/runtime/": SIMULATIONS | RUNNING | KUBERNETES,
    "src/edge/schedule/": {"liveness", "models"},
    "src/app/": RUNNING | KUBERNETES | DYNAMO | ENGINES | {"liveness", "models", "routers", "install", "slurm"},
    "src/app/cli/": {"models", "install"},
    "src/app/cli/decisions/": {"faults", "slurm"} | DYNAMO,
    "src/app/cli/live/": RUNNING | KUBERNETES,
    "src/app/cli/operate/": KUBERNETES,
    "tests/sim/": SIMULATIONS,
    "tests/live/": RUNNING | {"models"},
    "tests/unit/": {"models"},
    "tests/unit/connector/": {"faults"},
    "tests/program/": {"models"},
    "tests/program/live_programs.py": None,
    "tests/bench/": {"models"},
    "tests/fuzz/": {"models"},
    "tests/install/": {"install"},
    "tests/integration/dynamo/": DYNAMO,
    "tests/integration/gpu/": {"gpu"},
    "tests/integration/kubernetes/": KUBERNETES,
    "tests/integration/vllm/": ENGINES,
    "tests/integration/sglang/": {"sglang"},
    "tests/integration/routers/": {"routers"},
    "tests/integration/slurm/": {"slurm"},
    "tests/integration/llama/": {"routers"},
    "tools/rigs/base_rig/": DYNAMO | ENGINES | {"gpu"},
    "tools/rigs/gpu_rig/": {"gpu"},
    "tools/rigs/dynamo_rig/": DYNAMO,
    "tools/rigs/dynamo_replay/": {"dynamo-old"},
    "tools/rigs/vllm_rig/": ENGINES,
    "tools/rigs/sglang_rig/": {"sglang"},
    "tools/deploy/": KUBERNETES,
    "tools/packaging/": {"install", "kubernetes-slow"},
    "docs/": set(),
    "docs/benchmarks/gpu.md": {"gpu"},
    "docs/guides/": KUBERNETES | {"install"},  # They run the commands of the guides.
    "docs/examples/": {"routers"} | ENGINES,
    "docs/examples/dynamo/": {"dynamo-1"},
    "docs/examples/slurm/": {"slurm"},
    "docs/guides/dynamo-tutorial.md": {"dynamo-1"},
    "README.md": KUBERNETES | {"install"},
    **{name: set() for name in (".ci/", "CHANGELOG.md", "CONTRIBUTING.md", "tests/browser/", "tests/integration/etcd/",
                                "tests/integration/virtual/", "tests/lint/", "tests/reference/", "tests/scenario/", "tests/score/",
                                "tools/scoreboard/")},
}


def parts_among(suites: Iterable[str]) -> set[str]:
    return {suite.removeprefix(PREFIX) for suite in suites if suite.startswith(PREFIX)}


def parts_covering(paths: Iterable[str], all_parts: set[str]) -> set[str]:
    parts: set[str] = set()
    for path in paths:
        row = COVERED_BY.get(max((start for start in COVERED_BY if path.startswith(start)), key=len, default=""))
        parts |= all_parts if row is None else row
    return parts


def changed_since(commit: str, root: Path) -> list[str]:
    """Includes new files, and both paths of a file that moved. Raises CalledProcessError if git does not know the commit."""
    def git(*words: str) -> str:
        return subprocess.run(["git", *words], cwd=root, check=True, capture_output=True, text=True).stdout

    revision = git("rev-parse", "--verify", "--end-of-options", f"{commit}^{{commit}}").strip()
    names = git("diff", "-z", "--name-only", "--no-renames", revision) + git("ls-files", "-z", "--others", "--exclude-standard")
    return [name for name in names.split("\0") if name]
