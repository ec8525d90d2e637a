"""Real vLLM replicas without a GPU behind vllm-router, for the demo, the tests and a benchmark."""
