"""What tools/demo --dynamo runs: the load rises and falls, and Dynaplan scales Dynamo's mock workers."""

import sys

from base_rig.demo import Demo, Outcome, main, summarize
from base_rig.load import ITL_MS, TTFT_MS, Shape
from base_rig.probe import require

from .deployment import Deployment
from .planner import FRONTEND_SOURCE
from .servers import KV_ROUTER

# Requests per second, and seconds.
STEPS = ((0.6, 30), (1.5, 60), (3.0, 90), (0.6, 60))


def run(deployment: Deployment) -> Outcome:
    print("1. Starting etcd, Dynamo's frontend, one mock worker, and a scheduler built on Dynamo's VirtualConnectorClient.")
    deployment.start_dynamo(frontend=KV_ROUTER)
    print(f"2. Starting Dynaplan. The targets are a TTFT of {TTFT_MS} ms and an ITL of {ITL_MS} ms.")
    deployment.start_dynaplan(max_gpu_budget=8, startup_time_s=10, scale_down_window_s=30, **FRONTEND_SOURCE)
    require("Dynaplan to find the worker", deployment.is_ready)
    print("3. The load rises and falls for about 5 minutes. One replica carries about 1 request/s.")
    return Demo(deployment, Shape()).run(STEPS, lambda sizes: sizes[-1] <= max(sizes) / 2)


if __name__ == "__main__":
    sys.exit(main("Dynamo", Deployment, lambda deployment: summarize(run(deployment))))
