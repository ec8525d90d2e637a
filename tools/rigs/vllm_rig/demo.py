"""What tools/demo --vllm runs: Dynaplan takes vLLM replicas behind vllm-router from zero up, and back to zero."""

import sys

from base_rig.demo import Demo, Outcome, main, summarize
from base_rig.device import Device
from base_rig.load import Shape
from base_rig.routed import ITL_MS, TTFT_MS

from .deployment import FROM_ZERO, Deployment
from .engine import Engine

# Requests per second, and seconds. Each rise clearly exceeds what the fleet carries until then.
STEPS = ((1.0, 50), (2.8, 90), (5.4, 90), (1.0, 40), (0, 30))
SHAPE = Shape(isl=2400, osl=20, shared_prefix=2000, spread=0.5)
ENGINE = Engine(device=Device(context_token_ms=0.0002))


def run(deployment: Deployment) -> Outcome:
    print("1. Starting vllm-router without a replica, and importing vLLM. A plug-in that waits for each batch replaces the GPU.")
    deployment.start_fleet(0, ENGINE)
    print(f"2. Starting Dynaplan and a scheduler. The targets are a TTFT of {TTFT_MS} ms and an ITL of {ITL_MS} ms.")
    deployment.start_dynaplan(scale_down_window_s=30, **FROM_ZERO)
    deployment.await_router()
    print(f"3. The load rises, falls and stops within about 5 minutes. Prompts share {SHAPE.shared_prefix} tokens.\n"
          "   One replica carries about 2 requests/s. The router refuses requests until the first replica is ready.")
    return Demo(deployment, SHAPE).run(STEPS, lambda sizes: sizes[-1] == 0)


if __name__ == "__main__":
    sys.exit(main("vLLM", Deployment, lambda deployment: summarize(run(deployment))))
