"""The ResourceQuotas of a FakeCluster, which limit only GPUs."""

from fake_cluster_nodes import GPU, is_overdue, requests_of
from fake_cluster_store import Selection, Store

QUOTA = f"requests.{GPU}"


def used_in(store: Store, namespace: str) -> int:
    """As in Kubernetes, pending pods count, and terminating ones until their grace period ends."""
    return sum(requests_of(pod)[GPU] for pod in store.select(Selection("Pod", namespace))
               if pod["status"]["phase"] not in ("Succeeded", "Failed") and not is_overdue(pod))


def refusal_of(store: Store, namespace: str, pod: dict, freed: int = 0) -> str | None:
    """The API server's message if a quota has no room for the pod, even with `freed` GPUs more."""
    for quota in store.select(Selection("ResourceQuota", namespace)):
        wanted, used, limit = requests_of(pod)[GPU], used_in(store, namespace) - freed, int(quota["spec"]["hard"][QUOTA])
        if wanted and used + wanted > limit:
            return (f'pods "{pod["metadata"].get("name")}" is forbidden: exceeded quota: {quota["metadata"]["name"]}, '
                    f"requested: {QUOTA}={wanted}, used: {QUOTA}={used}, limited: {QUOTA}={limit}")
    return None


def write_usage(store: Store) -> None:
    for (namespace, _), quota in list(store.objects["ResourceQuota"].items()):
        store.write(quota | {"status": {"hard": quota["spec"]["hard"], "used": {QUOTA: str(used_in(store, namespace))}}})
