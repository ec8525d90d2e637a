environment: virtual       # find workers in etcd, and publish decisions there for VirtualConnectorClient
mode: agg                  # each worker does both prefill and decode
ttft: 2000ms
itl: 200ms
decode_engine_num_gpu: 1
max_gpu_budget: 8
startup_time_s: 10         # of a mock worker
traffic:
  scrape_urls: ["http://127.0.0.1:8000/metrics"]   # the frontend, which measures the latency
