"""Real SGLang behind sglang-router, with timed stand-ins for the GPU and the KV transfer."""
