# A planner for fpm-trace.jsonl.gz, which `dynaplan publish` sends. See docs/guides/schedulers.md.
mode: agg
ttft: 2000  # ms
itl: 20     # ms
decode_engine_num_gpu: 1
max_gpu_budget: 8
bus:
  endpoints: [{url: "ipc://engine.sock", role: decode}]
