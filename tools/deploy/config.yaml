# The planner's configuration. docs/reference/configuration.md lists every field; `dynaplan config check planner.yaml` finds mistakes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: dynaplan
  labels: {app.kubernetes.io/name: dynaplan}
data:
  planner.yaml: |
    mode: disagg                # or agg, prefill, decode
    backend: vllm               # or sglang, trtllm, mocker
    environment: kubernetes
    ttft: 500                   # ms
    itl: 50                     # ms
    max_gpu_budget: 8           # of all prefill and decode replicas together
    # Workers of Dynamo 1.1 and 1.2 publish on NATS. For them, name the server:
    # bus: {server: "nats://dynamo-platform-nats.dynamo-system:4222"}
    metric_reporting_prometheus_port: 9085  # /metrics and the probes
