"""Dynamo's custom resource definitions: the real ones from DYNAPLAN_DATA, or schemaless equivalents."""

import gzip

import yaml

from .support import DATA

# The eras are Dynamo 1.1 (April) and Dynamo 1.5 (August).
GRAPH_VERSION = {"april": "v1alpha1", "august": "v1beta1"}


def schemaless(kind: str, versions: list[str], subresources: dict, group: str = "nvidia.com") -> dict:
    plural = kind.lower() + "s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.{group}"}, "spec": {
        "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
        "versions": [{"name": name, "served": True, "storage": name == versions[0], "schema": schema, "subresources": subresources}
                     for name in versions]}}


def read(path) -> dict:
    data = path.read_bytes()
    definition = yaml.load(gzip.decompress(data) if path.suffix == ".gz" else data, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    spec = definition["spec"]
    if spec.pop("conversion", None):  # Without the operator's webhook, only the stored version can be served.
        spec["versions"] = [version for version in spec["versions"] if version["storage"]]
    if spec["names"]["kind"] == "DynamoGraphDeployment":  # Lets tests add the pool status fields of later Dynamo versions.
        status = spec["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]
        status.get("components", status.get("services"))["additionalProperties"]["x-kubernetes-preserve-unknown-fields"] = True
    return definition


def definitions(era: str) -> list[dict]:
    if era not in GRAPH_VERSION:
        return []
    if DATA and (DATA / "crds" / era).is_dir():
        return [read(path) for path in sorted((DATA / "crds" / era).glob("*.yaml*"))]
    scale = {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas", "labelSelectorPath": ".status.selector"}
    result = [schemaless("DynamoGraphDeployment", [GRAPH_VERSION[era]], {"status": {}}),
              schemaless("DynamoGraphDeploymentScalingAdapter", [GRAPH_VERSION[era]], {"status": {}, "scale": scale}),
              schemaless("DynamoWorkerMetadata", ["v1alpha1"], {})]
    if era == "april":  # Makes the group announce v1beta1, which the graph does not have.
        result.append(schemaless("DynamoGraphDeploymentRequest", ["v1beta1", "v1alpha1"], {"status": {}}))
    return result
