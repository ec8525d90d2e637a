# The planner's configuration for a vLLM Deployment. See docs/guides/vllm.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: dynaplan
  labels: {app.kubernetes.io/name: dynaplan}
data:
  planner.yaml: |
    mode: agg
    environment: kubernetes
    ttft: 500                   # ms
    itl: 50                     # ms
    max_gpu_budget: 8
    capabilities:
      decode:                   # as the engine is configured; /metrics does not have them
        max_num_seqs: 128
        max_num_batched_tokens: 2048
    scrape:
      targets:
        - service: vllm-metrics
    kubernetes:
      decode_workload: deployment/vllm
      pod_deletion_cost: true
    metric_reporting_prometheus_port: 9085  # /metrics and the probes
