"""One configuration for Dynaplan and for Dynamo's planner."""

import json
from collections.abc import Mapping
from pathlib import Path

from base_rig.load import ITL_MS, MODEL, TTFT_MS
from base_rig.processes import Process, Processes

from .servers import FRONTEND_PORT, NAMESPACE

# Only fields that Dynamo's planner has.
CONFIG: Mapping[str, object] = {
    "environment": "virtual", "backend": "mocker", "mode": "agg", "namespace": NAMESPACE, "model_name": MODEL,
    "optimization_target": "sla", "ttft_ms": TTFT_MS, "itl_ms": ITL_MS,
    "enable_load_scaling": True, "enable_throughput_scaling": False,
    "prefill_engine_num_gpu": 1, "decode_engine_num_gpu": 1, "max_gpu_budget": 6, "live_dashboard_port": 0,
}
FRONTEND_SOURCE: Mapping[str, object] = {"traffic": {"scrape_urls": [f"http://127.0.0.1:{FRONTEND_PORT}/metrics"]}}
FPMS_ONLY: Mapping[str, object] = {"traffic": {"discover_frontend": False}}


def start_dynamo_planner(processes: Processes, python: Path, config: Mapping[str, object]) -> Process:
    # Without the variable, the planner would look up a Prometheus in the cluster.
    environment = {"PROMETHEUS_ENDPOINT": processes.environment.get("PROMETHEUS_ENDPOINT", "http://127.0.0.1:9090")}
    return processes.start("dynamo-planner", [python, "-m", "dynamo.planner", "--config", json.dumps({**CONFIG, **config})], environment)
