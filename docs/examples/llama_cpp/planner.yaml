# run.py sets ttft and itl after it has measured one replica.
mode: agg
decode_engine_num_gpu: 1
max_gpu_budget: 6
startup_time_s: 5
scrape:
  targets:
    - {file: engines.txt}
  input_length: 32                 # llama.cpp counts prompt tokens, but not requests
capabilities:
  decode:
    max_num_seqs: 8                # --parallel
    max_num_batched_tokens: 128    # --batch-size
    max_kv_tokens: 4096            # --ctx-size
    context_length: 512            # --ctx-size / --parallel
http:
  listen: 127.0.0.1:0
