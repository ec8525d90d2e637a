# Attached to a Dynamo deployment: reports over NATS, workers and decisions in etcd. Where these are comes from the
# environment that Dynamo's own processes have: NATS_SERVER, ETCD_ENDPOINTS, DYN_NAMESPACE.
mode: decode
itl: 40                           # ms
decode_engine_num_gpu: 1
max_gpu_budget: 16
bus: {transport: nats}
discovery: {backend: etcd}        # workers by their model cards, which also tell what an engine can hold
decisions: {store: etcd}          # existing clients of the planner's keys work unchanged
http: {listen: "127.0.0.1:9086"}
