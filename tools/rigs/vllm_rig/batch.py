"""What tools/demo --batch runs: batch work in the spare capacity of vLLM replicas behind vllm-router."""

import sys

from base_rig import batch
from base_rig.demo import main

from .deployment import Deployment


def run(deployment: Deployment) -> batch.Outcome:
    print(f"1. Starting {batch.REPLICAS} vLLM replicas behind vllm-router. A plug-in that waits for each batch replaces the GPU.")
    deployment.start_fleet(batch.REPLICAS)
    return batch.run(deployment)


if __name__ == "__main__":
    sys.exit(main("vLLM", Deployment, lambda deployment: batch.summarize(run(deployment))))
