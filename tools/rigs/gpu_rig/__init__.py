"""The trial on one real GPU: vLLM with random weights, measured and scaled by Dynaplan."""
