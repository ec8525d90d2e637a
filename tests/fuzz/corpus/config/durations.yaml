ttft: 0.5s
itl: 50 ms
startup_time_s: 1m30s
load_adjustment_interval: 2000ms
measure_only: true
