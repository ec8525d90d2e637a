"""What tools/demo --sglang runs: Dynaplan takes SGLang replicas behind sglang-router from zero up, and back to zero."""

import sys

from base_rig.demo import Demo, Outcome, main, summarize
from base_rig.figures import PLAIN
from base_rig.routed import ITL_MS, TTFT_MS

from .deployment import FROM_ZERO, Deployment
from .engine import Engine

# Requests per second, and seconds. Each rise clearly exceeds what the fleet carries until then.
STEPS = ((0.6, 50), (2.0, 90), (3.8, 90), (0.6, 40), (0, 30))


def run(deployment: Deployment) -> Outcome:
    print("1. Starting sglang-router without a replica, and importing SGLang. A model that waits for each batch replaces the GPU.")
    deployment.start_fleet(0, Engine(timer=True))
    print(f"2. Starting Dynaplan and a scheduler. The targets are a TTFT of {TTFT_MS} ms and an ITL of {ITL_MS} ms.")
    deployment.start_dynaplan(scale_down_window_s=30, **FROM_ZERO)
    deployment.await_router()
    print("3. The load rises, falls and stops within about 5 minutes.\n"
          "   One replica carries about 1.5 requests/s. The router refuses requests until the first replica is ready.")
    return Demo(deployment, PLAIN).run(STEPS, lambda sizes: sizes[-1] == 0)


if __name__ == "__main__":
    sys.exit(main("SGLang", Deployment, lambda deployment: summarize(run(deployment))))
