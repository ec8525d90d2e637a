#!/usr/bin/env python3
"""What each listener of `dynaplan serve` answers. Usage: listeners_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import pathlib
import sys

ROOT = pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(pathlib.Path(__file__).parent)]

import case_runner  # noqa: E402
from listeners import Client, ListenerCase, system_client  # noqa: E402
from live_programs import until  # noqa: E402

ListenerCase.dynaplan, ListenerCase.recorder = sys.argv[1:3]
sys.argv = sys.argv[:1]

ANY_PORT = {"DYN_SYSTEM_PORT": "0"}
POD_IP = "127.0.0.2"  # reaches a listener on all addresses, but not one on 127.0.0.1


class Listeners(ListenerCase):
    def assert_probes_pass(self, client: Client, headers: dict | None = None) -> None:
        for path in ("/live", "/health"):
            self.assertEqual(client.call("GET", path, headers=headers), (200, {"status": "ready"}), client.url + path)

    def test_probes_pass_on_every_listener_before_engines_are_heard(self) -> None:
        for more in ({}, {"deployments": self.two_deployments()}):
            port = self.reserve_port()
            planner, api = self.serve({**ANY_PORT, "PLANNER_PROMETHEUS_PORT": str(port)}, **more)
            for client in (api, Client(port, POD_IP), system_client(planner, POD_IP)):
                self.assert_probes_pass(client)
            self.assertEqual(api.call("GET", "/readyz")[0], 503)
            self.assertEqual(planner.stop(), 0)

    def test_probes_pass_on_a_standby(self) -> None:
        _, leader = self.serve()
        until(lambda: leader.call("GET", "/v1/state")[1]["leader"], "the first planner leads")
        standby, api = self.serve(ANY_PORT, journal={"dir": f"{self.folder}/standby"})
        self.assert_probes_pass(system_client(standby))
        self.assertIn("leader", api.call("GET", "/readyz")[1]["missing"])

    def test_probes_pass_without_the_api(self) -> None:
        planner = self.launch(ANY_PORT, http={"listen": "off"})
        self.assert_probes_pass(system_client(planner))
        self.assertEqual(planner.stop(), 0)

    def test_the_system_port_does_not_expose_the_api(self) -> None:
        system = system_client(self.launch(ANY_PORT))
        for method, path in (("GET", "/v1/state"), ("PATCH", "/v1/config"), ("PATCH", "/v1/min-endpoints"), ("PUT", "/v1/inventory"),
                             ("POST", "/v1/decisions/0/complete"), ("PATCH", "/engine/planner/config")):
            self.assertEqual(system.call(method, path)[0], 404, path)

    def test_the_system_port_may_equal_the_metrics_port(self) -> None:
        port = str(self.reserve_port())
        self.serve({"DYN_SYSTEM_PORT": port, "PLANNER_PROMETHEUS_PORT": port})
        self.assert_probes_pass(Client(port, POD_IP))
        self.assertEqual(Client(port, POD_IP).call("GET", "/metrics")[0], 200)

    def test_a_loopback_listener_with_the_same_port_stays_on_loopback(self) -> None:
        port = self.reserve_port()
        for settings in ({"http": {"listen": f"127.0.0.1:{port}"}}, {"live_dashboard_port": port}):
            planner, _ = self.serve({"DYN_SYSTEM_PORT": str(port)}, **settings)
            planner.err.until(r"warning system port \d+ shares the listener at 127.0.0.1")
            self.assert_probes_pass(Client(port))
            with self.assertRaises(OSError):
                Client(port, POD_IP).call("GET", "/")
            self.assertEqual(planner.stop(), 0)

    def test_an_inherited_port_that_is_taken_is_a_warning(self) -> None:
        planner, api = self.serve({"DYN_SYSTEM_PORT": str(self.reserve_port(listening=True))})
        planner.err.until(r"warning DYN_SYSTEM_PORT .*continuing without a system port")
        self.assert_probes_pass(api)
        self.assertEqual(planner.stop(), 0)

    def test_a_required_port_that_is_taken_is_an_error(self) -> None:
        port = self.reserve_port(listening=True)
        for name, settings in (("http.system_port", {"http": {"system_port": port}}),
                               ("DYN_SYSTEM_PORT", {"enable_runtime_reconfiguration": True})):
            planner = self.launch({"DYN_SYSTEM_PORT": str(port)}, **settings)
            self.assertEqual(planner.wait(), 1)
            self.assertIn(f"{name} :{port}: cannot listen", planner.err.text)


if __name__ == "__main__":
    case_runner.run()
