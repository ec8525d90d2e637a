#!/usr/bin/env python3
"""Engines that publish FPMs themselves: at the addresses of a file that changes, and as proto/ shows it.
Usage: endpoint_files_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import pathlib
import re
import socket
import subprocess
import sys

ROOT = pathlib.Path(sys.argv[3]).resolve()
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("lint", "integration/kubernetes", "program", "live")]

import foreign  # noqa: E402

foreign.need_modules("msgpack", "zmq")

import case_runner  # noqa: E402
import msgpack  # noqa: E402
from live_programs import BOUND_S, LiveCase, Planner, Program, until  # noqa: E402
from fpm_engine import LIGHT, OVERLOAD, FpmEngine, envelope, report  # noqa: E402
from live_servers import Nats, need  # noqa: E402

LiveCase.dynaplan, LiveCase.recorder = str(pathlib.Path(sys.argv[1]).resolve()), sys.argv[2]
sys.argv = sys.argv[:1]

CONFIG = {"mode": "decode", "itl": 40, "decode_engine_num_gpu": 1, "max_gpu_budget": 32, "load_adjustment_interval": 1,
          "policy.engine_silent_s": 2, "capabilities.decode.max_kv_tokens": 1000000, "http.listen": "127.0.0.1:0",
          "bus.endpoints": [{"file": "endpoints"}]}


class EngineCase(LiveCase):
    def serve(self, more: dict | None = None) -> Planner:
        return self.start(Planner(self.dynaplan, "serve", "--config", json.dumps(CONFIG | (more or {})), cwd=self.folder))

    def engine(self, name: str, worker_id: str | None = None, **options: object) -> FpmEngine:
        return self.start(FpmEngine(f"ipc://{self.folder}/{name}", name if worker_id is None else worker_id, **options))

    def hears(self, planner: Planner, *workers: str) -> dict:
        return planner.state_when(f"it hears {workers}", lambda state: {one["worker_id"] for one in state["engines"]} >= set(workers))

    def status(self, planner: Planner) -> str:
        done = subprocess.run([self.dynaplan, "status", "--url", planner.url], capture_output=True, text=True, timeout=BOUND_S)
        return " ".join(done.stdout.split())


class EndpointFiles(EngineCase):
    def write(self, text: str) -> None:
        (self.folder / "next").write_text(text)
        (self.folder / "next").replace(self.folder / "endpoints")

    def list_engines(self, *engines: FpmEngine) -> None:
        self.write("".join(engine.url + "\n" for engine in engines))

    def expect_held_scale_down(self, planner: Planner) -> None:
        """It outlasts the hold of a planner that has just started."""
        self.assertEqual(planner.call("PATCH", "/v1/config", {"scale_down_window_s": 1})[0], 200)
        decoded = planner.state()["bus"]["decoded"]
        state = planner.state_when("several ticks' worth of reports", lambda state: state["bus"]["decoded"] > decoded + 2000)
        self.assertEqual([hold["reason"] for hold in state["holds"]], ["engines_missing"])
        self.assertEqual(planner.decisions(), [])

    def follow_changes(self, plane: str) -> None:
        first, second = self.engine("a", plane=plane), self.start(FpmEngine("tcp://127.0.0.1:*", "b", plane=plane))
        planner = self.serve({"bus.plane": plane})
        planner.err.wait_for("endpoints: No such file.*waiting for a valid list")
        self.list_engines(first)
        self.hears(planner, "a")
        self.write(f"# a comment\r\n{first.url}\r\n{second.url.removeprefix('tcp://')}\r\n{first.url}\r\n")
        self.hears(planner, "a", "b")
        first.close()
        planner.state_when("one is lost", lambda state: "1 of 2 publishers" in state["bus"]["reason"])
        self.list_engines(second)
        planner.state_when("it is forgotten", lambda state: state["bus"]["reason"] == "")
        self.assertEqual(planner.stop(), 0)
        self.assertEqual(self.start(Program(self.dynaplan, "replay", self.folder / "journal")).wait(), 0)

    def test_the_engine_plane_follows_the_file(self) -> None:
        self.follow_changes("engine")

    def test_the_event_plane_follows_the_file(self) -> None:
        self.follow_changes("event")

    def test_labels_give_roles_and_ids_also_in_a_fleet_that_grows_large(self) -> None:
        groups = [{"targets": [self.engine(str(n), "").url], "labels": {"role": "decode" if n else "prefill", "worker_id": f"w{n}"}}
                  for n in range(20)]
        self.write(json.dumps([{"targets": groups[0]["targets"]}]))
        planner = self.serve({"mode": "disagg", "ttft": 500, "prefill_engine_num_gpu": 1})
        planner.err.wait_for("endpoints:1: mode disagg needs role")
        self.write(json.dumps(groups[:2]))
        self.hears(planner, "w0", "w1")
        self.write(json.dumps(groups))
        engines = self.hears(planner, *(f"w{n}" for n in range(20)))["engines"]
        self.assertEqual([one["worker_id"] for one in engines if one["role"] == "prefill"], ["w0"])

    def test_a_bad_file_keeps_the_engines_and_blocks_scale_down(self) -> None:
        engines = [self.engine(name) for name in ("one", "two", "three")]
        self.list_engines(*engines)
        whole = (self.folder / "endpoints").read_text()
        planner = self.serve()
        self.hears(planner, "one", "two", "three")
        for text, message in (("", "endpoints:1: the file lists no targets"), (whole[:-3], "endpoints:3: the line looks cut off"),
                              ('[{"targets": ["127.0', "endpoints:1: .*(end|string|JSON)"), ("http://127.0.0.1:1\n", "must be tcp://")):
            self.write(text)
            planner.err.wait_for(message + ".*keeping the previous endpoints")
            self.assertRegex(self.status(planner), message)
        self.expect_held_scale_down(planner)
        self.assertEqual(planner.state()["bus"]["reason"], "")
        self.write(whole)
        self.assertLess(planner.decision(0)["decode"], 3)

    def test_an_engine_that_the_file_loses_is_heard_until_it_stops(self) -> None:
        kept, lost = self.engine("kept"), self.engine("lost")
        self.list_engines(kept, lost)
        planner = self.serve()
        self.hears(planner, "kept", "lost")
        self.list_engines(kept)
        planner.err.wait_for(f"no endpoint file lists {lost.url}")
        self.assertIn(f"no endpoint file lists {lost.url}", self.status(planner))
        self.assertIn(" 2/2 ", self.status(planner))
        lost.close()
        planner.state_when("it is forgotten", lambda state: not state["discovery"]["remarks"] and state["bus"]["reason"] == "")

    def test_a_dead_address_is_named_and_blocks_scale_down_but_not_scale_up(self) -> None:
        load = [LIGHT]
        engines = [self.engine(name, load=lambda: load[0]) for name in "ab"]
        self.write(f"{engines[0].url}\n{engines[1].url}\nipc://{self.folder}/dead\n")
        planner = self.serve()
        planner.err.wait_for(f"nothing has answered at ipc://{self.folder}/dead.*scale-down is blocked")
        self.assertIn("/dead; the load there is unknown", self.status(planner))
        self.expect_held_scale_down(planner)
        load[0] = OVERLOAD
        self.assertGreater(planner.decision(0)["decode"], 2)

    def test_scale_down_resumes_when_the_dead_address_is_removed(self) -> None:
        engines = [self.engine(name) for name in "ab"]
        self.write(f"{engines[0].url}\n{engines[1].url}\nipc://{self.folder}/dead\n")
        planner = self.serve()
        self.expect_held_scale_down(planner)
        self.list_engines(*engines)
        self.assertEqual(planner.decision(0)["decode"], 1)

    def test_a_fleet_that_starts_empty_is_told_how_to_get_its_first_replica(self) -> None:
        self.write("[]")
        self.serve().err.wait_for("start the first one, or send an inventory")

    def test_the_check_names_what_is_wrong(self) -> None:
        self.write("node-1\n")
        for more, code, message in (
                ({}, 0, 'endpoints:1: expected one URL or HOST:PORT, not "node-1"'),
                ({"bus.endpoints": [{"file": "endpoints", "url": "ipc://a"}]}, 2, "exactly one of url and file"),
                ({"bus.endpoints": [{"role": "decode"}]}, 2, "exactly one of url and file"),
                ({"bus.endpoints": [{"file": "endpoints", "worker_id": "1"}]}, 2, "apply only to a url"),
                ({"bus.endpoints": [{"file": "endpoints", "role": "prefill"}]}, 2, "endpoints: mode decode has no role prefill"),
                ({"discovery.backend": "static"}, 2, "needs discovery.workers")):
            check = self.start(Program(self.dynaplan, "config", "check", json.dumps(CONFIG | more), cwd=self.folder))
            self.assertEqual(check.wait(), code, check.err.text)
            self.assertIn(message, check.out.text + check.err.text)


class OwnPublisher(EngineCase):
    def test_the_example_is_heard(self) -> None:
        example, address = ROOT / "proto/publisher.py", f"ipc://{self.folder}/engine"
        self.assertLessEqual(len(example.read_text().splitlines()), 20)
        self.start(Program(sys.executable, example, address, "7"))
        planner = self.serve({"bus.endpoints": [address]})
        self.hears(planner, "7")
        self.assertEqual(planner.state_when("100 reports", lambda state: state["bus"]["decoded"] >= 100)["bus"]["refused"], {})

    def test_nats_works_without_dynamo(self) -> None:
        need("nats-server")
        subject = re.search(r"`(namespace\.\S+)`", (ROOT / "proto/fpm.md").read_text())[1]
        nats = Nats()
        self.addCleanup(nats.stop)
        nats.start()
        planner = self.serve({"bus.endpoints": [], "bus.transport": "nats", "bus.server": nats.url})
        planner.state_when("it has subscribed", lambda state: state["bus"]["connected"])
        message = envelope(0, msgpack.packb(report("7", 0, LIGHT)))
        with socket.create_connection(("127.0.0.1", nats.port)) as connection:
            connection.sendall(b"CONNECT {}\r\n" + f"PUB {subject} {len(message)}\r\n".encode() + message + b"\r\n")
            self.hears(planner, "7")

    def test_a_wrong_type_is_named_with_its_field(self) -> None:
        engine = self.engine("a")
        engine.changes = {"queued_requests": {"sum_prefill_tokens": 1.0}}
        planner = self.serve({"bus.endpoints": [engine.url]})
        planner.err.wait_for(r"\(wrong_type in queued_requests\.sum_prefill_tokens\)")
        engine.changes = {"worker_id": 7}
        until(lambda: "(wrong_type in worker_id)" in self.status(planner), lambda: self.status(planner))


if __name__ == "__main__":
    case_runner.run()
