"""Builds and reads DynamoGraphDeployments of both API versions."""

import hashlib
import json

MODEL = "Qwen/Qwen3-0.6B"
WORKER_TYPES = ("prefill", "decode", "worker")


def pool(kind: str, replicas: int = 1, *, name: str = "", gpus: int = 1, adapter: bool = False, **container) -> dict:
    """Describes a pool for `manifest`. Its name defaults to the capitalized kind. Other keywords are fields of its main container."""
    if kind in WORKER_TYPES:
        container = {"args": ["--model", MODEL]} | container
    return {"name": name or kind.capitalize(), "kind": kind, "replicas": replicas, "gpus": gpus if kind in WORKER_TYPES else 0,
            "adapter": adapter, "container": {"name": "main", "image": "registry.invalid/dynamo"} | container}


def component(spec: dict) -> dict:
    resources = {"resources": {"limits": {"nvidia.com/gpu": str(spec["gpus"])}}} if spec["gpus"] else {}
    return {"name": spec["name"], "type": spec["kind"], "replicas": spec["replicas"],
            "podTemplate": {"spec": {"containers": [spec["container"] | resources]}}} | ({"scalingAdapter": {}} if spec["adapter"] else {})


def service(spec: dict) -> dict:
    result = {"componentType": spec["kind"], "replicas": spec["replicas"], "extraPodSpec": {"mainContainer": spec["container"]}}
    if spec["kind"] in ("prefill", "decode"):
        result |= {"componentType": "worker", "subComponentType": spec["kind"]}
    if spec["gpus"]:
        result["resources"] = {"limits": {"gpu": str(spec["gpus"])}}
    return result | ({"scalingAdapter": {"enabled": True}} if spec["adapter"] else {})


def manifest(era: str, name: str, specs) -> dict:
    spec = {"services": {s["name"]: service(s) for s in specs}} if era == "april" else {"components": [component(s) for s in specs]}
    return {"kind": "DynamoGraphDeployment", "metadata": {"name": name}, "spec": spec}


def is_beta(graph: dict) -> bool:
    return "components" in graph["spec"]


def pools(graph: dict) -> dict[str, dict]:
    return {entry["name"]: entry for entry in graph["spec"]["components"]} if is_beta(graph) else graph["spec"]["services"]


def pool_path(graph: dict, name: str) -> str:
    return f"/spec/components/{list(pools(graph)).index(name)}" if is_beta(graph) else f"/spec/services/{name}"


def kind_of(name: str, entry: dict) -> str:
    kind = entry.get("type") or entry.get("subComponentType") or entry.get("componentType", "")
    if kind in ("worker", ""):  # Older manifests state the role only in the pool's name.
        return next((role for role in ("prefill", "decode") if role in name.lower()), kind)
    return kind


def main_container(entry: dict) -> dict:
    return entry["podTemplate"]["spec"]["containers"][0] if "podTemplate" in entry else entry["extraPodSpec"]["mainContainer"]


def has_adapter(graph: dict, entry: dict) -> bool:
    return "scalingAdapter" in entry and (is_beta(graph) or entry["scalingAdapter"].get("enabled", False))


def worker_hash(graph: dict) -> str:
    """One hash covers all worker pools, so a change to one of them rolls them all."""
    templates = {name: {key: value for key, value in entry.items() if key not in ("replicas", "scalingAdapter")}
                 for name, entry in pools(graph).items() if kind_of(name, entry) in WORKER_TYPES}
    return hashlib.sha256(json.dumps(templates, sort_keys=True).encode()).hexdigest()[:8]


def dynamo_namespace(graph: dict, generation: str = "") -> str:
    return "-".join(filter(None, (graph["metadata"]["namespace"], graph["metadata"]["name"], generation))).replace(".", "-")


def is_ready(obj: dict) -> bool:
    """Works for pods too."""
    return any((c["type"], c["status"]) == ("Ready", "True") for c in obj.get("status", {}).get("conditions", []))
