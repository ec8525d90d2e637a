# Configuration of dynaplan.service. Replace the example values with those of your fleet, then run:
#   dynaplan config check /etc/dynaplan/planner.yaml
#   sudo systemctl enable --now dynaplan
# All fields: /usr/share/doc/dynaplan/docs/reference/configuration.md

mode: disagg                # or agg, prefill, decode
ttft: 500                   # target time to first token, ms
itl: 50                     # target inter-token latency, ms
prefill_engine_num_gpu: 1
decode_engine_num_gpu: 1
max_gpu_budget: 8

# Where the engines publish forward pass metrics (FPM).
bus:
  endpoints:
    - {url: "tcp://127.0.0.1:20380", role: prefill}
    - {url: "tcp://127.0.0.1:20381", role: decode}

# The limits that the engines were started with.
capabilities:
  prefill: {max_num_batched_tokens: 8192, max_num_seqs: 256, context_length: 32768, max_kv_tokens: 400000}
  decode: {max_num_batched_tokens: 8192, max_num_seqs: 256, context_length: 32768, max_kv_tokens: 400000}

http:
  listen: "127.0.0.1:9086"

# The service stores decisions and the journal under /var/lib/dynaplan. Relative paths start there.
