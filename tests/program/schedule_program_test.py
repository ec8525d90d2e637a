#!/usr/bin/env python3
"""Schedules and the maximum in `serve`, `control`, `config check`, `replay` and `simulate`.
Usage: schedule_program_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import datetime
import json
import pathlib
import re
import signal
import subprocess
import sys

ROOT = pathlib.Path(sys.argv[3]).resolve()
sys.path[:0] = [str(ROOT / "tests" / "lint"), str(ROOT / "tests" / "live"), str(pathlib.Path(__file__).parent)]

import case_runner  # noqa: E402
from live_programs import BOUND_S, LiveCase, until  # noqa: E402
from live_servers import Etcd, need  # noqa: E402

LiveCase.dynaplan, LiveCase.recorder = (str(pathlib.Path(path).resolve()) for path in sys.argv[1:3])
sys.argv = sys.argv[:1]

ALWAYS = {"name": "always", "cron": "* * * * *", "duration_s": 60, "time_zone": "Asia/Tokyo", "min_endpoint": 3}


def setting(*schedules):
    return "--set", "schedules=" + json.dumps(schedules)


class Schedules(LiveCase):
    def run_program(self, *words, code=0):
        done = subprocess.run([self.dynaplan, *words], capture_output=True, text=True, timeout=BOUND_S, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + ("" if "--json" in words else done.stderr)

    def serve(self, *more):
        planner = self.planner(f"ipc://{self.folder}/engines", "--set", "load_adjustment_interval=1", *more)
        self.assertEqual(planner.call("PUT", "/v1/inventory", {"decode": {"ready": 1, "expected": 1}})[0], 204)
        until(lambda: planner.call("GET", "/v1/state")[1]["leader"], "leadership")
        return planner

    def control(self, planner, *words, code=0):
        return self.run_program("control", "--url", planner.url, *words, code=code)

    def orders(self, *words):
        self.run_program("replay", *words, "--effects", "effects.jsonl")
        effects = map(json.loads, (self.folder / "effects.jsonl").read_text().splitlines())
        return [(e["t"], e["decode"], e["reason"]) for e in effects if e["effect"] == "scale_to"]

    def test_an_event_orders_replicas_early_and_is_explained(self):
        planner = self.serve("--set", "startup_time_s=3600")
        begin = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(minutes=30)
        listed = self.control(planner, "--add-schedule", "launch", f"begin={begin.isoformat()}", "duration_s=600", "min_endpoint=12")
        self.assertRegex(listed, r"^launch: source=api state=upcoming begin=\S+Z end=\S+Z decode_min_endpoint=12\n$")
        self.assertEqual([planner.decision(0)[key] for key in ("decode", "reason")], [12, "schedule_applied"])
        self.assertRegex(self.control(planner, "--explain", "--stages"),
                         r"\n  Schedule: launch asks for 12 replicas, and begins in \d+ s\.")
        self.assertEqual(planner.metric('dynaplan_scheduled_replicas{role="decode"}'), 12)
        self.assertEqual(self.control(planner, "--remove-schedule", "launch"), "no schedules\n")
        self.assertIn("no one-off event", self.control(planner, "--remove-schedule", "launch", code=1))
        self.assertEqual(planner.stop(), 0)
        self.assertGreater(json.loads(self.run_program("replay", "journal", "--json"))["summary"]["effects_verified"], 0)

    def test_an_event_survives_restarts_and_other_settings(self):
        planner = self.serve()
        listed = self.control(planner, "--add-schedule", "sale", "begin=2990-03-01T18:00", "time_zone=Europe/Berlin", "duration_s=60",
                              "requests_per_second=40")
        self.assertIn("begin=2990-03-01T17:00:00Z", listed)
        for more in ((), ("--set", "load_min_observations=7"), ()):
            self.assertEqual(planner.stop(), 0)
            planner = self.serve(*more)
            self.assertEqual(self.control(planner, "--schedules"), listed)

    def assert_a_standby_learns_events(self, *store):
        def names(planner):
            return [entry["name"] for entry in planner.call("GET", "/v1/schedules")[1]["schedules"]]
        leader = self.serve(*store)
        until(lambda: "store" not in leader.call("GET", "/readyz")[1]["missing"], "the leader has read the store")
        self.control(leader, "--add-schedule", "early", "begin=2990-03-01T18:00", "duration_s=60", "min_endpoint=2")
        standby = self.planner(f"ipc://{self.folder}/engines", *store, "--set", f"journal.dir={self.folder}/standby")
        until(lambda: names(standby) == ["early"], "the standby learns an event from before its start")
        self.control(leader, "--remove-schedule", "early")
        self.control(leader, "--add-schedule", "sale", "begin=2990-04-01T18:00", "duration_s=60", "min_endpoint=5")
        until(lambda: names(standby) == ["sale"], "the standby follows the changes")
        listed = self.control(leader, "--schedules")
        self.assertEqual(self.control(standby, "--schedules"), listed)
        leader.stop(signal.SIGKILL)
        until(lambda: standby.call("GET", "/v1/state")[1]["leader"], "the takeover")
        self.assertEqual(self.control(standby, "--schedules"), listed)
        self.assertEqual(standby.stop(), 0)
        self.run_program("replay", "standby")

    def test_a_standby_learns_events_through_the_file_store(self):
        self.assert_a_standby_learns_events()

    def test_a_standby_learns_events_through_etcd(self):
        need("etcd")
        etcd = Etcd(self.folder)
        self.addCleanup(etcd.stop)
        etcd.start()
        self.assert_a_standby_learns_events("--set", "decisions.store=etcd", "--set", f"etcd.endpoints={etcd.url}",
                                            "--set", "etcd.lease_ttl_s=2")

    def test_sighup_reloads_schedules_and_the_maximum_caps_them(self):
        config = self.folder / "planner.json"
        config.write_text("{}")
        planner = self.serve("--config", config)
        self.control(planner, "pause_decode=true")
        config.write_text(json.dumps({"schedules": [ALWAYS], "pause_decode": True}))
        planner.process.send_signal(signal.SIGHUP)
        until(lambda: "state=active" in self.control(planner, "--schedules"), "the reload")
        self.assertIn("max_endpoint=2", self.control(planner, "max_endpoint=2", "pause_decode=false"))
        self.assertEqual([planner.decision(0)[key] for key in ("decode", "reason")], [2, "maximum_applied"])
        self.assertEqual(planner.metric('dynaplan_maximum_replicas{role="decode"}'), 2)
        planner.call("POST", "/v1/decisions/0/complete")
        until(lambda: re.search(r'dynaplan_hold\{.*"maximum_applied".* 1', planner.call("GET", "/metrics")[1]), "the hold")
        self.assertRegex(planner.call("GET", "/metrics")[1], r'dynaplan_ticks_total\{.*"maximum_applied".* [1-9]')
        self.assertIn("below the minimum of 3", self.control(planner, "min_endpoint=3", code=1))
        self.assertIn("above the maximum of 2", self.control(planner, "--add-schedule", "a", "duration_s=9", "min_endpoint=3", code=1))

    def test_config_check_names_place_and_remedy(self):
        (self.folder / "p.yaml").write_text("mode: agg\nmax_endpoint: 4\nschedules:\n  - name: day\n    cron: 0 25 * * *\n"
                                            "    duration_s: 60\n    time_zone: Europe/Bonn\n    min_endpoint: 9\n"
                                            "  - name: night\n  - 7\n")
        text = self.run_program("config", "check", "p.yaml", code=2)
        for line in (r"5: schedules\[0\].cron: the hour must be .* 0 to 23", r"7: schedules\[0\].time_zone: .* such as Europe/Berlin",
                     r"8: schedules\[0\].min_endpoint: is above the maximum of 4\b.* raise the maximum",
                     r"8: schedules\[0\].min_endpoint: needs 9 GPUs", r"9: schedules\[1\]: needs either cron or begin",
                     r"10: schedules\[2\]: must be a map"):
            self.assertRegex(text, "p.yaml:" + line)
        self.assertIn("name: is used twice", self.run_program("config", "show", *setting(ALWAYS, ALWAYS), code=2))
        self.assertIn("schedules: has no effect under the classic policy",
                      self.run_program("config", "show", "--set", "optimization_target=latency", *setting(ALWAYS)))

    def test_replay_applies_schedules_to_steps_traces_and_journals(self):
        steps = self.folder / "steps.jsonl"
        steps.write_text('{"t":0,"event":"inventory","role":"decode","ready":1,"expected":1}\n'
                         '{"t":15000,"event":"bus","connected":true}\n')
        four = {**ALWAYS, "cron": "0 13 * * *"}  # 04:00 UTC
        wanted = [(4 * 3600 - 130, 3, "schedule_applied")]
        self.assertEqual(self.orders(steps, "--set", "mode=decode", *setting(four), "--journal", "run.journal"), wanted)
        self.assertEqual(self.orders("run.journal"), wanted)
        self.assertEqual(self.orders("run.journal", "--set", "itl=30"), wanted)
        self.assertEqual(self.orders("run.journal", *setting({**four, "min_endpoint": 4}))[0][1], 4)
        self.assertEqual(self.orders("run.journal", *setting()), [])
        first = json.loads(self.recording.read_text().partition("\n")[0])["event"]["observed_at_unix_ms"] / 1000
        begin = datetime.datetime.fromtimestamp(first + 400, datetime.timezone.utc).isoformat()
        orders = self.orders(self.recording, "--set", "mode=decode", "--set", "max_gpu_budget=-1",
                             *setting({"name": "a", "begin": begin, "duration_s": 60, "min_endpoint": 60}))
        self.assertEqual(next((t, reason) for t, count, reason in orders if count >= 60), (400 - 130, "schedule_applied"))

    def test_a_fleet_without_a_gateway_goes_to_zero_between_ranges_only_if_told(self):
        steps = self.folder / "steps.jsonl"
        idle = ({"t": t, "event": "fpm", "role": "decode", "fpm": {"version": 1, "worker_id": "a", "counter_id": t}}
                for t in range(1, 1800))
        steps.write_text("".join(json.dumps(line) + "\n" for line in idle))
        words = (steps, "--set", "mode=decode", "--set", "min_endpoint=0", *setting({**ALWAYS, "cron": "0 18 * * *"}))
        self.assertEqual(self.orders(*words), [])
        self.assertEqual(self.orders(*words, "--set", "policy.scale_to_zero=always")[0][1], 0)

    def test_simulate_needs_a_date_and_follows_the_schedule(self):
        words = ("simulate", "step", "--minutes", "15", "--rate", "4", "--peak", "16", "--seeds", "1", "--no-baselines",
                 "--set", "mode=agg", "--policy", "none=schedules=[]",
                 *setting({"name": "a", "cron": "5 9 * * *", "duration_s": 600, "requests_per_second": 16}))
        self.assertIn("set --start-time", self.run_program(*words, code=2))
        rows = json.loads(self.run_program(*words, "--start-time", "2030-03-01T09:00", "--json"))["rows"]
        self.assertGreater(rows[0]["attainment"], rows[1]["attainment"] + 0.05)


if __name__ == "__main__":
    case_runner.run()
