"""etcd, NATS, Prometheus and Dynamo's frontend."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path

from base_rig.load import ENTRY_PORT
from base_rig.probe import get, require
from base_rig.processes import Process, Processes

ETCD_PORT = 2379
FRONTEND_PORT = ENTRY_PORT
PROMETHEUS_PORT = 9090
NAMESPACE = "dynamo"

KV_ROUTER = ("--router-mode", "kv")
# With these flags, the frontend keeps an overload away from the engines.
QUEUEING_ROUTER = (*KV_ROUTER, "--router-queue-threshold", "0")
REJECTING_ROUTER = (*KV_ROUTER, "--active-decode-blocks-threshold", "0.1")

DYNAMO_ENVIRONMENT = {
    "DYN_NAMESPACE": NAMESPACE,
    "DYN_DISCOVERY_BACKEND": "etcd",
    "DYN_REQUEST_PLANE": "tcp",
    "DYN_EVENT_PLANE": "zmq",
    "ETCD_ENDPOINTS": f"http://127.0.0.1:{ETCD_PORT}",
    "DYN_TCP_RPC_HOST": "127.0.0.1",
    "DYN_HTTP_RPC_HOST": "127.0.0.1",
    "DYN_SYSTEM_HOST": "127.0.0.1",
    "DYN_EVENT_PLANE_HOST": "127.0.0.1",
    "HF_HUB_OFFLINE": "1",
    "NO_COLOR": "1",
}


def start_etcd(processes: Processes) -> Process:
    url = f"http://127.0.0.1:{ETCD_PORT}"
    process = processes.start("etcd", ["etcd", "--data-dir", "etcd", "--listen-client-urls", url, "--advertise-client-urls", url])
    require("etcd", lambda: get(ETCD_PORT, "/health"))
    return process


def start_nats(processes: Processes) -> Process:
    process = processes.start("nats", ["nats-server", "-a", "127.0.0.1", "-m", "8222", "-js", "-sd", "nats"])
    require("NATS", lambda: get(8222, "/varz"))
    processes.environment["NATS_SERVER"] = "nats://127.0.0.1:4222"
    return process


def start_prometheus(processes: Processes) -> Process:
    """Scrapes the frontend, and adds the label that Dynamo's PodMonitor adds."""
    target = {"targets": [f"127.0.0.1:{FRONTEND_PORT}"], "labels": {"dynamo_namespace": NAMESPACE}}
    config = {"global": {"scrape_interval": "2s"}, "scrape_configs": [{"job_name": "frontend", "static_configs": [target]}]}
    (processes.folder / "prometheus.yml").write_text(json.dumps(config))
    process = processes.start("prometheus", ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus",
                                             f"--web.listen-address=127.0.0.1:{PROMETHEUS_PORT}"])
    require("Prometheus", lambda: get(PROMETHEUS_PORT, "/-/ready"))
    processes.environment["PROMETHEUS_ENDPOINT"] = f"http://127.0.0.1:{PROMETHEUS_PORT}"
    return process


def start_frontend(processes: Processes, python: Path, flags: Sequence[str], environment: Mapping[str, str]) -> Process:
    command = [python, "-m", "dynamo.frontend", "--http-host", "127.0.0.1", "--http-port", FRONTEND_PORT, *flags]
    return processes.start("frontend", command, environment)
