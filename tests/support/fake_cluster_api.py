"""The HTTP API of a FakeCluster: discovery, the verbs, watches, and the failures that a test injects."""

import dataclasses
import http
import json
import queue
import re
import threading
import time
import urllib.parse
from typing import Callable

from fake_cluster_http import Exchange
from fake_cluster_store import KINDS, ApiError, Kind, Selection, Store, Watch, merge_patch

RESOURCE_PATH = re.compile(r"/(?:api/(?P<core>v1)|apis/(?P<group>[^/]+/[^/]+))(?:/namespaces/(?P<namespace>[^/]+))?"
                           r"/(?P<plural>[^/]+)(?:/(?P<name>[^/]+)(?P<part>/[^/]+)?)?")
VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete"}


@dataclasses.dataclass(frozen=True)
class Request:
    """As RBAC sees it: `resource` is "leases" or "deployments/scale", for example. For API discovery, it is "discovery"."""

    user: str
    verb: str
    resource: str
    api_version: str = ""
    namespace: str | None = None
    name: str | None = None


@dataclasses.dataclass(frozen=True)
class Scaling:
    """A write to a scale subresource, and the version of the store that it met."""

    user: str
    namespace: str
    name: str
    before: int
    after: int
    version: int


class Fault:
    """Lasts until `end`, or the end of its `with` block. `hits` counts the requests that it has met."""

    def __init__(self, status: int | None, delay_s: float, hang: bool, **scope: str | tuple[str, ...] | None):
        self.status, self.delay_s, self.hang = status, delay_s, hang
        self.scope = {field: (wanted,) if isinstance(wanted, str) else wanted for field, wanted in scope.items() if wanted is not None}
        self.ended, self.hits, self.message = threading.Event(), 0, "injected failure"

    def end(self) -> None:
        self.ended.set()

    def __enter__(self) -> "Fault":
        return self

    def __exit__(self, *_) -> None:
        self.end()

    def meets(self, request: Request) -> bool:
        return not self.ended.is_set() and all(getattr(request, field) in wanted for field, wanted in self.scope.items())

    def act_on(self, request: Request) -> None:
        if not self.meets(request):
            return
        self.hits += 1
        self.ended.wait(None if self.hang else self.delay_s)
        if self.status == 403:
            where = f'in the namespace "{request.namespace}"' if request.namespace else "at the cluster scope"
            raise ApiError(403, "Forbidden", f'{request.resource} is forbidden: User "{request.user}" cannot {request.verb} resource '
                                             f'"{request.resource}" in API group "{request.api_version.rpartition("/")[0]}" {where}')
        if self.status:
            raise ApiError(self.status, http.HTTPStatus(self.status).phrase.replace(" ", ""), self.message)


def request_of(user: str, exchange: Exchange) -> Request:
    if not (found := RESOURCE_PATH.fullmatch(urllib.parse.unquote(exchange.path))):
        return Request(user, "get", "discovery")
    reads = "get" if found["name"] else "watch" if exchange.query.get("watch") in ("1", "true") else "list"
    return Request(user, VERBS.get(exchange.method, reads), found["plural"] + (found["part"] or ""), found["core"] or found["group"],
                   found["namespace"], found["name"])


def no_such_path() -> ApiError:
    return ApiError(404, "NotFound", "the server could not find the requested resource")


def pod_selector(workload: dict) -> str:
    if workload["kind"] == "LeaderWorkerSet":
        return f"leaderworkerset.sigs.k8s.io/name={workload['metadata']['name']},leaderworkerset.sigs.k8s.io/worker-index=0"
    return ",".join(f"{name}={value}" for name, value in sorted(workload["spec"]["selector"]["matchLabels"].items()))


def scale_of(workload: dict) -> dict:
    replicas = workload["spec"]["replicas"]
    return {"kind": "Scale", "apiVersion": "autoscaling/v1", "spec": {"replicas": replicas} if replicas else {},
            "metadata": {name: workload["metadata"][name] for name in ("name", "namespace", "uid", "resourceVersion")},
            "status": {"replicas": workload.get("status", {}).get("replicas", 0), "selector": pod_selector(workload)}}


class Api:
    """`on_write` runs the controllers for an object that was written or deleted."""

    def __init__(self, store: Store, on_write: Callable[[dict], None]):
        self.store, self.on_write = store, on_write
        self.installed = {kind.name for kind in KINDS.values() if not kind.custom}
        self.faults: list[Fault] = []
        self.requests: list[Request] = []
        self.scalings: list[Scaling] = []

    def answer(self, user: str, exchange: Exchange) -> None:
        request = request_of(user, exchange)
        self.requests.append(request)
        try:
            # As in Kubernetes, a request is authorized before it is routed, so a kind that is not installed can give 403.
            for fault in self.faults:
                fault.act_on(request)
            if request.verb == "watch":
                return self.stream(request, exchange)
            with self.store.lock:
                body = self.discovery(exchange.path) if request.resource == "discovery" else self.perform(request, exchange)
            exchange.reply(201 if request.verb == "create" else 200, json.dumps(body))
        except ApiError as error:
            exchange.reply(error.code, json.dumps(error.status))

    def discovery(self, path: str) -> dict:
        served = [kind for kind in KINDS.values() if kind.name in self.installed]
        versions = {kind.group: {"groupVersion": kind.api_version, "version": kind.api_version.rpartition("/")[2]} for kind in served}
        groups = {name: {"name": name, "versions": [version], "preferredVersion": version} for name, version in versions.items() if name}
        if path == "/api":
            return {"kind": "APIVersions", "versions": ["v1"]}
        if path == "/apis":
            return {"kind": "APIGroupList", "apiVersion": "v1", "groups": list(groups.values())}
        if group := groups.get(path.removeprefix("/apis/")):
            return {"kind": "APIGroup", "apiVersion": "v1"} | group
        if not (kinds := [kind for kind in served if path == ("/apis/" if kind.group else "/api/") + kind.api_version]):
            raise no_such_path()
        resources = [{"name": kind.plural, "singularName": kind.name.lower(), "kind": kind.name,
                      "namespaced": kind.name not in ("Node", "PriorityClass")}
                     for kind in kinds]
        resources += [{"name": kind.plural + "/scale", "singularName": "", "kind": "Scale", "namespaced": True}
                      for kind in kinds if kind.scalable]
        return {"kind": "APIResourceList", "groupVersion": kinds[0].api_version, "resources": resources}

    def kind_of(self, request: Request) -> Kind:
        for kind in KINDS.values():
            names = (kind.plural, kind.plural + "/scale") if kind.scalable else (kind.plural,)
            if kind.name in self.installed and kind.api_version == request.api_version and request.resource in names:
                return kind
        raise no_such_path()

    def selection_of(self, request: Request, query: dict[str, str]) -> Selection:
        return Selection(self.kind_of(request).name, request.namespace, query.get("labelSelector", ""), query.get("fieldSelector", ""))

    def stream(self, request: Request, exchange: Exchange) -> None:
        watch = self.store.watch(self.selection_of(request, exchange.query), int(exchange.query.get("resourceVersion", 0)))
        end = time.monotonic() + int(exchange.query.get("timeoutSeconds", 1800))
        try:
            exchange.begin_stream()
            while (event := watch.events.get(timeout=max(0.0, end - time.monotonic()))) != Watch.END:
                if event == Watch.DROP:
                    raise ConnectionResetError
                exchange.send_chunk(json.dumps(event) + "\n")
        except queue.Empty:
            pass
        finally:
            with self.store.lock:
                self.store.watches[watch.selection.kind].discard(watch)
        exchange.send_chunk("")

    def page(self, request: Request, query: dict[str, str]) -> dict:
        """A list from version 0 comes from the cache, which ignores the limit. Later pages have the version of the first."""
        def key_of(item: dict) -> str:
            return f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}"

        version, _, after = query.get("continue", f"{self.store.version} ").partition(" ")
        if int(version) < self.store.oldest_version:
            raise ApiError(410, "Expired", "the continue parameter is too old")
        items = sorted((item for item in self.store.select(self.selection_of(request, query)) if key_of(item) > after), key=key_of)
        limit = 0 if query.get("resourceVersion") == "0" else int(query.get("limit", 0))
        metadata, kind = {"resourceVersion": version}, self.kind_of(request)
        if 0 < limit < len(items):
            items = items[:limit]
            metadata["continue"] = f"{version} {key_of(items[-1])}"
        if not kind.custom:  # only custom resources repeat their kind in a list
            items = [merge_patch(item, {"kind": None, "apiVersion": None}) for item in items]
        return {"kind": kind.name + "List", "apiVersion": kind.api_version, "metadata": metadata, "items": items}

    def review(self, user: str, review: dict) -> dict:
        """Only a fault with the status 403 denies access."""
        asked = review["spec"]["resourceAttributes"]
        request = Request(user, asked["verb"], asked["resource"], namespace=asked.get("namespace"))
        return review | {"status": {"allowed": not any(fault.status == 403 and fault.meets(request) for fault in self.faults)}}

    def perform(self, request: Request, exchange: Exchange) -> dict:
        if (request.verb, request.resource) == ("create", "selfsubjectaccessreviews"):
            return self.review(request.user, json.loads(exchange.body))
        if request.verb == "list":
            return self.page(request, exchange.query)
        kind, namespace = self.kind_of(request), request.namespace or ""
        is_scale = request.resource.endswith("/scale")
        if request.verb == "get":
            item = self.store.get(kind.name, namespace, request.name)
            return scale_of(item) if is_scale else item
        if request.verb == "delete":
            self.on_write(item := self.store.remove(kind.name, namespace, request.name))
            return item
        item = self.wanted(request, kind, exchange)
        if "dryRun" not in exchange.query:
            if is_scale:
                before, after = self.store.get(kind.name, namespace, request.name)["spec"]["replicas"], item["spec"]["replicas"]
                self.scalings.append(Scaling(request.user, namespace, request.name, before, after, self.store.version))
            manager = exchange.query.get("fieldManager") or exchange.headers.get("user-agent", "unknown").partition("/")[0]
            self.on_write(item := self.store.write(item, manager))
        return scale_of(item) if is_scale else item

    def wanted(self, request: Request, kind: Kind, exchange: Exchange) -> dict:
        """The object as a create, update or patch would leave it."""
        try:
            body = json.loads(exchange.body)
        except ValueError as error:
            raise ApiError(400, "BadRequest", str(error)) from error
        if request.verb == "patch" and exchange.headers.get("content-type") != "application/merge-patch+json":
            raise ApiError(415, "UnsupportedMediaType", "FakeCluster takes only merge patches")
        given = body.get("metadata", {})
        namespace, name = request.namespace or "", request.name or given["name"]
        exists = self.store.find(kind.name, namespace, name) is not None
        if request.verb == "create" and exists:
            raise ApiError(409, "AlreadyExists", f'{kind.qualified} "{name}" already exists')
        if request.verb == "create" or (request.verb == "update" and kind.name == "Lease" and not exists and "uid" not in given):
            return merge_patch(body, {"kind": kind.name, "metadata": {"namespace": namespace}})
        present = self.store.get(kind.name, namespace, name) if exists or kind.name != "Lease" else {"metadata": {}}
        if any(given[field] != present["metadata"].get(field) for field in ("uid", "resourceVersion") if given.get(field)):
            raise ApiError(409, "Conflict", f'Operation cannot be fulfilled on {kind.qualified} "{name}": the object has been modified')
        if request.resource.endswith("/scale"):
            scale = merge_patch(scale_of(present), body) if request.verb == "patch" else body
            return merge_patch(present, {"spec": {"replicas": scale["spec"].get("replicas", 0)}})
        if request.verb == "patch":
            return merge_patch(present, body)
        if kind.name == "Lease" and not given.get("resourceVersion"):
            raise ApiError(422, "Invalid", f'{kind.qualified} "{name}" is invalid: metadata.resourceVersion: must be specified')
        return merge_patch(body, {"kind": kind.name, "metadata": {"namespace": namespace}})
