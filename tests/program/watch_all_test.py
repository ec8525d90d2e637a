#!/usr/bin/env python3
"""One `decisions watch` for all deployments of a planner. Usage: watch_all_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import json
import os
import pathlib
import signal
import sys

ROOT = pathlib.Path(sys.argv[3])
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(pathlib.Path(__file__).parent)]

import case_runner  # noqa: E402
from live_programs import LiveCase, Planner, Program, until  # noqa: E402

LiveCase.dynaplan, LiveCase.recorder = str(pathlib.Path(sys.argv[1]).resolve()), sys.argv[2]
sys.argv = sys.argv[:1]

SHOW = 'echo "$DYNAPLAN_DEPLOYMENT at $DYNAPLAN_URL"'


class WatchAll(LiveCase):
    def configure(self, *names: str) -> None:
        config = {"mode": "decode", "itl": 40, "decode_engine_num_gpu": 1, "max_gpu_budget": 16, "load_adjustment_interval": 1,
                  "policy.engine_silent_s": 1, "bus.endpoints": ["ipc://no-engine"], "deployments": [{"name": name} for name in names]}
        (self.folder / "next").write_text(json.dumps(config))
        (self.folder / "next").replace(self.folder / "planner.json")

    def serve(self, *more: str, listen: str = "127.0.0.1:0") -> Planner:
        self.process = self.start(Planner(self.dynaplan, "serve", "--config", "planner.json", "--set", f"http.listen={listen}", *more,
                                          cwd=self.folder))
        return self.process

    def newest(self, name: str) -> dict:
        return self.process.state(name).get("decision") or {}

    def order(self, *names: str, headers: dict | None = None) -> None:
        """Reports fleets below their minimum, until each has an open decision or has had a new one."""
        for name in names:
            before = self.newest(name).get("decision_id")

            def has_decided() -> bool:
                self.process.call("PUT", f"/deployments/{name}/v1/inventory", {"decode": {"ready": 0, "expected": 0}}, headers)
                return self.newest(name).get("decision_id") != before
            until(has_decided, f"a decision for {name}", every_s=0.2)

    def watch(self, *words: str) -> Program:
        return self.start(Program(self.dynaplan, "decisions", "watch", "--url", self.process.url, *words, cwd=self.folder))

    def test_a_slow_or_failing_command_holds_up_no_other_deployment(self) -> None:
        self.configure("failing", "slow", "sound")
        url = self.serve().url
        os.mkfifo(self.folder / "gate")
        watch = self.watch("--all", "--exec", f"{SHOW}; case $DYNAPLAN_DEPLOYMENT in failing) exit 3;; slow) cat gate;; esac")
        self.order("slow", "failing")
        watch.out.wait_for("^slow at")
        watch.err.wait_for("failing: decision 0 is marked as failed")
        self.order("sound")
        watch.err.wait_for("sound: decision 0 is acknowledged")
        watch.out.wait_for(f"^sound at {url}/deployments/sound$")
        self.assertEqual(self.newest("slow")["state"], "published")
        (self.folder / "gate").write_text("")
        watch.err.wait_for("slow: decision 0 is acknowledged")

    def test_deployments_come_and_go_and_the_planner_restarts(self) -> None:
        self.configure("chat")
        self.serve()
        watch = self.watch("--all", "--exec", SHOW)
        watch.err.wait_for("chat: following")
        self.configure("code")
        self.order("code")
        watch.err.wait_for("code: decision 0 is acknowledged")
        watch.err.wait_for("chat: .*404")
        self.assertEqual(self.process.stop(), 0)
        self.configure("chat", "code")
        self.serve(listen=self.process.listen)
        self.order("chat")
        watch.err.wait_for("chat: decision 0 is acknowledged")
        self.assertEqual(watch.stop(), 0)

    def test_printed_decisions_name_their_deployment_and_the_count_is_of_all(self) -> None:
        self.configure("a", "b", "c")
        self.serve()
        self.order("a", "b", "c")
        watch = self.watch("--all", "--count", "2")
        self.assertEqual((watch.wait(), len(watch.out.lines)), (0, 2))
        watch = self.watch("--all", "--timeout", "2")
        self.assertEqual(watch.wait(), 4)
        self.assertEqual(sorted((one["deployment"], one["decision_id"]) for one in map(json.loads, watch.out.lines)),
                         [("a", 0), ("b", 0), ("c", 0)])
        watch = self.watch("--all", "--count", "2", "--exec", SHOW + "; false")
        self.assertEqual((watch.wait(), len(watch.out.lines)), (1, 2))

    def test_a_signal_reaches_every_command_and_their_decisions_stay_open(self) -> None:
        self.configure("a", "b")
        self.serve()
        self.order("a", "b")
        watch = self.watch("--all", "--exec", SHOW + "; exec sleep 600")
        watch.out.line(1)
        self.assertEqual(watch.stop(signal.SIGTERM), 130)
        self.assertEqual([self.newest(name)["state"] for name in "ab"], ["published"] * 2)

    def test_a_missing_token_ends_the_watch_before_any_command(self) -> None:
        self.configure("a", "b")
        token = "0123456789abcdef0123456789abcdef"
        (self.folder / "token").write_text(token)
        self.serve("--set", "http.token_file=token")
        self.order("a", headers={"Authorization": f"Bearer {token}"})
        watch = self.watch("--all", "--exec", SHOW)
        self.assertEqual((watch.wait(), watch.out.lines), (1, []))
        self.assertIn("--token-file", watch.err.text)

    def test_one_deployment_gets_its_url_and_none_is_chosen_silently(self) -> None:
        self.configure("a", "b")
        url = self.serve().url
        self.order("a", "b")
        watch = self.watch("--exec", SHOW)
        self.assertEqual((watch.wait(), watch.out.lines), (1, []))
        self.assertIn("--all", watch.err.text)
        self.assertEqual(self.watch("--all", "--deployment", "a").wait(), 2)
        watch = self.watch("--deployment", "b", "--count", "1", "--exec", SHOW)
        self.assertEqual((watch.wait(), watch.out.lines), (0, [f"b at {url}/deployments/b"]))

    def test_a_planner_without_deployments_is_one_without_a_name(self) -> None:
        self.process = self.planner()
        watch = self.watch("--all", "--count", "1", "--exec", SHOW)
        self.assertEqual((watch.wait(), watch.out.lines), (0, [f" at {self.process.url}"]))


if __name__ == "__main__":
    case_runner.run()
