# shellcheck shell=sh
# Source this in the repository's root. Dynamo's processes and Dynaplan read the same variables.
DYNAMO=$(./tools/setup --dynamo)
export PATH="$DYNAMO/bin:$PATH:/usr/sbin"
export TOKENIZER="$DYNAMO/tokenizer" HF_HUB_OFFLINE=1
export ETCD_ENDPOINTS=http://127.0.0.1:2379 DYN_DISCOVERY_BACKEND=etcd DYN_NAMESPACE=dynamo
export DYN_REQUEST_PLANE=tcp DYN_EVENT_PLANE=zmq
export DYN_TCP_RPC_HOST=127.0.0.1 DYN_TCP_RESPONSE_STREAM_HOST=127.0.0.1 DYN_EVENT_PLANE_HOST=127.0.0.1
