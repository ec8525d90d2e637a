"""What a Dynamo deployment registers, in August's form: model cards and event channels, with their keys."""

PLACE = "backend/generate"  # component and endpoint of vLLM's decode workers


def card(worker: int, batched_tokens: int = 8192, place: str = PLACE) -> dict:
    """A decode worker's model card as its process registers it (August's form)."""
    component, endpoint = place.split("/")
    return {"type": "Model", "namespace": "dynamo", "component": component, "endpoint": endpoint, "instance_id": worker,
            "card_json": {"display_name": "model", "kv_cache_block_size": 16, "worker_type": "decode",
                          "runtime_config": {"total_kv_blocks": 62500, "max_num_seqs": 256, "context_length": 32768,
                                             "max_num_batched_tokens": batched_tokens}}}


def card_key(worker: int, place: str = PLACE) -> str:
    return f"v1/mdc/dynamo/{place}/{worker:x}"


def channel(publisher: int, url: str, place: str = PLACE) -> dict:
    component, endpoint = place.split("/")
    return {"type": "EventChannel", "topic": "forward-pass-metrics", "instance_id": publisher,
            "scope": {"kind": "endpoint", "endpoint": {"namespace": "dynamo", "component": component, "name": endpoint}},
            "transport": {"kind": "Zmq", "config": {"endpoint": url}}}


def channel_key(publisher: int, place: str = PLACE) -> str:
    component, endpoint = place.split("/")
    return (f"v1/event_channels/namespace/dynamo/component/{component}/endpoint/{endpoint}/topic/forward-pass-metrics/"
            f"{publisher:x}")


def broker(number: int, xsub: str, xpub: str) -> dict:
    return {"type": "EventChannel", "topic": "broker", "instance_id": number,
            "scope": {"kind": "component", "namespace": "dynamo", "component": "zmq_broker"},
            "transport": {"kind": "ZmqBroker", "config": {"xsub_endpoints": [xsub], "xpub_endpoints": [xpub]}}}


def broker_key(number: int) -> str:
    return f"v1/event_channels/namespace/dynamo/component/zmq_broker/topic/broker/{number:x}"


def file_name(key: str) -> str:
    """Of a key in the file store: the bucket is the folder, the rest is escaped."""
    return "".join(c if c.isalnum() else f"%{ord(c):02X}" for c in key.split("/", 2)[2])
