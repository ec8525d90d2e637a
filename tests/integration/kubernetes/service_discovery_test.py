"""Scrape targets from the EndpointSlices of a Service."""

import socket

from harness.support import until
from harness.workloads import CALM, FakeVllm, WorkloadCase, workload_rules

NO_WORKLOAD = {"environment": "virtual", "decisions.store": "memory", "kubernetes.decode_workload": None, "advisory": True}


class FakeVllm6(FakeVllm):
    address_family = socket.AF_INET6


class ServiceDiscovery(WorkloadCase):
    def endpoint(self, number: int, **conditions) -> dict:
        """An unready pod gets no requests. If it ran some, it would count as a replica."""
        serves = conditions.get("serving", conditions.get("ready", True))
        self.closing(FakeVllm(CALM if serves else 0, f"127.0.0.{number}", self.engine_port))
        return {"addresses": [f"192.0.2.{number}"], "conditions": conditions, "targetRef": {"kind": "Pod", "name": f"pod-{number}"}}

    def create_slice(self, name: str, *endpoints: dict, service: str = "vllm", family: str = "IPv4", port: int = 0) -> None:
        self.api.create({"kind": "EndpointSlice", "metadata": {"name": name, "labels": {"kubernetes.io/service-name": service}},
                         "addressType": family, "endpoints": endpoints,
                         "ports": [{"name": "admin", "port": self.port()}, {"name": "api", "port": port or self.engine_port}]})

    def watch(self, rules=None, **entry):
        return self.serve(NO_WORKLOAD | {"scrape.targets": [{"service": "vllm"} | entry]}, rules)

    def test_each_serving_pod_counts_once(self):
        shared = self.endpoint(1, ready=True)
        self.create_slice("a", shared | {"addresses": ["2001:db8::1"]}, family="IPv6")
        self.create_slice("b", shared, self.endpoint(2), self.endpoint(3, ready=False))
        self.create_slice("c", shared, self.endpoint(4, ready=True, serving=False))
        self.create_slice("other", self.endpoint(6), service="other")
        planner = self.watch(port="api")
        self.wait_workers(planner, ["pod-1", "pod-2", "pod-3", "pod-4"])
        until(lambda: planner.state()["discovery"]["workers"] == {"decode": 2}, "the unready pods are scraped, but are not replicas")
        self.api.delete("endpointslices", "b")
        self.api.patch("endpointslices", "c", [{"op": "replace", "path": "/endpoints/1/conditions/serving", "value": True}])
        self.wait_workers(planner, ["pod-1", "pod-4"])
        until(lambda: planner.state()["discovery"]["workers"] == {"decode": 2}, "both pods are replicas")

    def test_a_terminating_pod_is_scraped_but_is_no_replica(self):
        self.create_slice("a", self.endpoint(1), self.endpoint(2, ready=False, serving=True, terminating=True))
        planner = self.watch(port="api")
        self.wait_workers(planner, ["pod-1", "pod-2"])
        until(lambda: planner.state()["inventory"]["decode"]["ready"] == 1, "one replica is ready")

    def test_ipv6_endpoint_without_a_pod(self):
        try:
            engine = self.closing(FakeVllm6(CALM, "::1"))
        except OSError:
            self.skipTest("no IPv6 loopback")
        self.create_slice("a", {"addresses": ["2001:db8::1"]}, family="IPv6", port=engine.port)
        self.wait_workers(self.watch(port="api"), [f"[::1]:{engine.port}"])

    def test_ports(self):
        self.create_slice("a", self.endpoint(1))
        self.wait_workers(self.watch(port=self.engine_port), ["pod-1"])
        self.watch().err.wait_for(r"cannot tell which port.*one of: admin \(\d+\), api")
        self.watch(port="web").err.wait_for("no TCP port is named 'web'")

    def test_the_ports_and_pods_of_a_group_are_the_ranks_of_one_replica(self):
        first = next(port for port in iter(self.port, None) if self.start_ranks(port))
        pods = {"set-0": 1, "set-0-1": 2, "set-1": 3}
        self.create_slice("a", *({"addresses": [f"192.0.2.{host}"], "targetRef": {"kind": "Pod", "name": name}}
                                 for name, host in pods.items()))
        planner = self.watch(port=f"{first}-{first + 1}", pods_per_replica=2)
        self.wait_workers(planner, ["set-0"] * 4 + ["set-1"] * 2)
        state = planner.state()
        self.assertEqual(sorted(engine["dp_rank"] for engine in state["engines"] if engine["worker_id"] == "set-0"), [0, 1, 2, 3])
        self.assertEqual(state["discovery"]["workers"], {"decode": 1})  # set-1 lacks a pod

    def start_ranks(self, port: int) -> bool:
        """False if the next port is taken."""
        try:
            return all(self.closing(FakeVllm(CALM, f"127.0.0.{host}", port + rank)) for rank in (1, 0) for host in (1, 2, 3))
        except (OSError, OverflowError):
            return False

    def test_path(self):
        engine = self.closing(FakeVllm(CALM))
        self.create_slice("a", {"addresses": ["192.0.2.1"]}, port=engine.port)
        self.watch(port="api", path="/v1/metrics")
        self.assertEqual(until(lambda: engine.requests, "a scrape")[0], "/v1/metrics")

    def test_recovers_from_a_missing_permission_and_a_missing_service(self):
        planner = self.watch(workload_rules()[:1])
        planner.err.wait_for("must allow the verb 'list' on the resource 'endpointslices'")
        self.grant(workload_rules())
        planner.err.wait_for("/vllm: no EndpointSlices found; check")
        self.create_workload(replicas=2)
        self.wait_workers(planner, list(self.vllm))
