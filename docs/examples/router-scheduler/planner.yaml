mode: agg
ttft: 500
itl: 50
decode_engine_num_gpu: 1
max_gpu_budget: 4
min_endpoint: 0
gateway:
  preset: vllm-router   # sglang for smg and sglang-router
  scrape_urls: ["http://127.0.0.1:29000/metrics"]
scrape:
  targets:
    - {workers: "http://127.0.0.1:30000/workers"}
