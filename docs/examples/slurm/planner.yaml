mode: agg
ttft: 2000ms
itl: 50ms
decode_engine_num_gpu: 1
max_gpu_budget: 4
bus:
  endpoints: [{file: endpoints.txt}]
