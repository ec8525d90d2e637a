"""The objects of a FakeCluster, with their versions, field managers and watches. A stored object is never changed in place."""

import copy
import dataclasses
import queue
import re
import threading
import time
import uuid


@dataclasses.dataclass(frozen=True)
class Kind:
    name: str
    plural: str
    api_version: str
    scalable: bool = False
    custom: bool = False  # it needs a CRD

    @property
    def group(self) -> str:
        return self.api_version.rpartition("/")[0]

    @property
    def qualified(self) -> str:
        return f"{self.plural}.{self.group}".rstrip(".")


KINDS = {kind.name: kind for kind in (
    Kind("Pod", "pods", "v1"), Kind("Event", "events", "v1"), Kind("Node", "nodes", "v1"),
    Kind("ResourceQuota", "resourcequotas", "v1"), Kind("PriorityClass", "priorityclasses", "scheduling.k8s.io/v1"),
    Kind("Deployment", "deployments", "apps/v1", scalable=True), Kind("StatefulSet", "statefulsets", "apps/v1", scalable=True),
    Kind("HorizontalPodAutoscaler", "horizontalpodautoscalers", "autoscaling/v1"), Kind("Lease", "leases", "coordination.k8s.io/v1"),
    Kind("ResourceClaim", "resourceclaims", "resource.k8s.io/v1"), Kind("EndpointSlice", "endpointslices", "discovery.k8s.io/v1"),
    Kind("LeaderWorkerSet", "leaderworkersets", "leaderworkerset.x-k8s.io/v1", scalable=True, custom=True),
    Kind("ScaledObject", "scaledobjects", "keda.sh/v1alpha1", custom=True))}
REQUIREMENT = re.compile(r"(!?)([\w./-]+)(?:\s*(==|!=|=)\s*([\w.-]*)|\s+(in|notin)\s*\((.*)\))?")


class ApiError(Exception):
    def __init__(self, code: int, reason: str, message: str):
        super().__init__(message)
        self.code = code
        self.status = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "message": message, "reason": reason,
                       "code": code}


def timestamp_of(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def merge_patch(target: object, patch: object) -> object:
    """RFC 7386. Neither argument changes."""
    if not isinstance(patch, dict):
        return patch
    merged = dict(target) if isinstance(target, dict) else {}
    for name, value in patch.items():
        if value is None:
            merged.pop(name, None)
        else:
            merged[name] = merge_patch(merged.get(name), value)
    return merged


def parse_selector(text: str) -> list[tuple[str, set[str] | None, bool]]:
    """For each requirement: the key, the values (None for any), and whether it must hold."""
    requirements = []
    for part in filter(None, re.split(r",(?![^(]*\))", text)):
        if not (found := REQUIREMENT.fullmatch(part.strip())):
            raise ApiError(400, "BadRequest", f"unable to parse requirement: {part}")
        absent, key, operator, value, set_operator, members = found.groups()
        values = {value} if operator else {member.strip() for member in members.split(",")} if set_operator else None
        requirements.append((key, values, not (absent or operator == "!=" or set_operator == "notin")))
    return requirements


class Selection:
    """The objects that a list or a watch asks for. Without a namespace, those of all."""

    def __init__(self, kind: str, namespace: str | None, labels: str = "", fields: str = ""):
        self.kind, self.namespace = kind, namespace
        self.labels, self.fields = parse_selector(labels), parse_selector(fields)
        for key, _, _ in self.fields:
            if key not in ("metadata.name", "metadata.namespace"):
                raise ApiError(400, "BadRequest", f"field label not supported: {key}")

    def matches(self, item: dict | None) -> bool:
        if item is None or self.namespace not in (None, item["metadata"].get("namespace")):
            return False
        metadata = item["metadata"]
        fields = {"metadata.name": metadata["name"], "metadata.namespace": metadata.get("namespace")}
        return all((key in known and (values is None or known[key] in values)) == holds
                   for known, requirements in ((metadata.get("labels", {}), self.labels), (fields, self.fields))
                   for key, values, holds in requirements)


class Watch:
    """`events` also gives END, when the server ends the stream, and DROP, when the connection breaks."""

    END, DROP = "end", "drop"

    def __init__(self, selection: Selection):
        self.selection, self.events = selection, queue.SimpleQueue()

    def take(self, version: int, before: dict | None, after: dict | None) -> None:
        was, is_now = self.selection.matches(before), self.selection.matches(after)
        if is_now:
            self.events.put({"type": "MODIFIED" if was else "ADDED", "object": after})
        elif was:
            # An object that leaves the selection is sent as it was before, so it looks exactly like one that was deleted.
            self.events.put({"type": "DELETED", "object": merge_patch(before, {"metadata": {"resourceVersion": str(version)}})})

    def expire(self, message: str) -> None:
        self.events.put({"type": "ERROR", "object": ApiError(410, "Expired", message).status})
        self.events.put(Watch.END)


def tracked_fields(item: dict) -> dict[tuple[str, ...], object]:
    fields = {("f:metadata", f"f:{part}", f"f:{name}"): value
              for part in ("labels", "annotations") for name, value in item.get("metadata", {}).get(part, {}).items()}
    return fields | {("f:spec", f"f:{name}"): value for name, value in item.get("spec", {}).items()}


def field_paths(tree: dict) -> set[tuple[str, ...]]:
    return {(name, *rest) for name, below in tree.items() for rest in field_paths(below) or [()]}


def managed_fields(before: dict, after: dict, manager: str, when: str) -> list[dict]:
    """The fields that an update changes pass to its manager. Only labels, annotations and the members of `spec` are tracked."""
    old, new = tracked_fields(before), tracked_fields(after)
    changed = {path for path in old.keys() | new.keys() if old.get(path) != new.get(path)}
    entries = list(after["metadata"].get("managedFields", []))
    if not changed:
        return entries
    if not any((entry["manager"], entry["operation"]) == (manager, "Update") for entry in entries):
        entries.append({"manager": manager, "operation": "Update", "fieldsType": "FieldsV1", "fieldsV1": {}})
    result = []
    for entry in entries:
        paths = {path for path in field_paths(entry["fieldsV1"]) if path[:2] not in changed and path[:3] not in changed}
        if (entry["manager"], entry["operation"]) == (manager, "Update"):
            paths, entry = paths | changed & new.keys(), entry | {"time": when}
        tree: dict = {}
        for path in paths:
            node = tree
            for name in path:
                node = node.setdefault(name, {})
        if tree:
            result.append(entry | {"fieldsV1": tree})
    return result


class Store:
    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.objects: dict[str, dict[tuple[str, str], dict]] = {kind: {} for kind in KINDS}
        self.history: dict[str, list[tuple[int, dict | None, dict | None]]] = {kind: [] for kind in KINDS}
        self.watches: dict[str, set[Watch]] = {kind: set() for kind in KINDS}
        self.version = self.oldest_version = 1
        self.clock = int(time.time()) - 86_400

    def timestamp(self) -> str:
        """A second later at each call, so that the order of writes shows without waiting."""
        self.clock += 1
        return timestamp_of(self.clock)

    def find(self, kind: str, namespace: str, name: str) -> dict | None:
        return self.objects[kind].get((namespace, name))

    def get(self, kind: str, namespace: str, name: str) -> dict:
        if (item := self.find(kind, namespace, name)) is None:
            raise ApiError(404, "NotFound", f'{KINDS[kind].qualified} "{name}" not found')
        return item

    def select(self, selection: Selection) -> list[dict]:
        with self.lock:
            return [item for item in self.objects[selection.kind].values() if selection.matches(item)]

    def write(self, item: dict, manager: str | None = None) -> dict:
        """Creates or replaces an object. A write that changes nothing has no effect."""
        item = copy.deepcopy(item)
        kind, metadata = item["kind"], item["metadata"]
        key = metadata.get("namespace", ""), metadata["name"]
        with self.lock:
            before = self.find(kind, *key)
            item["apiVersion"] = KINDS[kind].api_version
            own = before["metadata"] if before else {"uid": str(uuid.uuid4()), "creationTimestamp": self.timestamp()}
            metadata |= {name: own[name] for name in ("uid", "creationTimestamp", "resourceVersion", "generation") if name in own}
            if "managedFields" in own:
                metadata.setdefault("managedFields", own["managedFields"])
            if item == before:
                return before
            if KINDS[kind].scalable:
                self.track_workload(before or {}, item, manager)
            metadata["resourceVersion"] = str(self.version + 1)
            self.objects[kind][key] = item
            self.publish(kind, before, item)
            return item

    def track_workload(self, before: dict, item: dict, manager: str | None) -> None:
        def generation_of(workload: dict) -> tuple:
            return workload["spec"], workload["kind"] == "Deployment" and workload["metadata"].get("annotations")

        metadata = item["metadata"]
        if not before or generation_of(before) != generation_of(item):
            metadata["generation"] = metadata.get("generation", 0) + 1
        if manager and metadata.get("managedFields") == before.get("metadata", {}).get("managedFields"):
            metadata["managedFields"] = managed_fields(before, item, manager, self.timestamp())

    def remove(self, kind: str, namespace: str, name: str) -> dict:
        with self.lock:
            before = self.get(kind, namespace, name)
            del self.objects[kind][namespace, name]
            self.publish(kind, before, None)
            return before

    def publish(self, kind: str, before: dict | None, after: dict | None) -> None:
        self.version += 1
        self.history[kind].append((self.version, before, after))
        for watch in self.watches[kind]:
            watch.take(self.version, before, after)

    def watch(self, selection: Selection, version: int) -> Watch:
        """From version 0, the watch begins with the present objects."""
        watch = Watch(selection)
        with self.lock:
            if version == 0:
                for item in self.select(selection):
                    watch.take(self.version, None, item)
            elif version < self.oldest_version:
                watch.expire(f"too old resource version: {version} ({self.oldest_version})")
            else:
                for change in self.history[selection.kind]:
                    if change[0] > version:
                        watch.take(*change)
            self.watches[selection.kind].add(watch)
        return watch

    def take_watches(self, namespace: str | None = None, resource: str | None = None) -> list[Watch]:
        """The watches that match. They get no further changes."""
        with self.lock:
            taken = [watch for kind, watches in self.watches.items() if resource in (None, KINDS[kind].plural)
                     for watch in watches if namespace in (None, watch.selection.namespace)]
            for watch in taken:
                self.watches[watch.selection.kind].remove(watch)
            return taken

    def compact(self) -> None:
        """No watch can go on from a version that has been given out."""
        with self.lock:
            self.version = self.oldest_version = self.version + 1
