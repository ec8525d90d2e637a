"""`dynaplan simulate` as a user runs it. Usage: simulate_program_test.py DYNAPLAN MAKE_JOURNAL SOURCE_ROOT"""

import json
import lzma
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

DYNAPLAN, MAKE_JOURNAL, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:4])
sys.argv = sys.argv[:1]
sys.path.insert(0, str(ROOT / "tests" / "lint"))

import case_runner  # noqa: E402

SHORT = ("--minutes", "3", "--no-baselines")
QUICK = (*SHORT, "--seeds", "1")


class SimulateProgram(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.scratch = tempfile.TemporaryDirectory()
        cls.folder = pathlib.Path(cls.scratch.name)
        rows = [f"{second / 4},1,{1000 + 10 * (second % 50)},{100 + second % 30}" for second in range(1200)]
        (cls.folder / "requests.csv").write_text("\n".join(["time,requests,isl,osl", *rows, ""]))

        subprocess.run([MAKE_JOURNAL, "--out", cls.folder / "run.journal", "--hours", "0.5", "--rate", "20"], check=True,
                       stdout=subprocess.DEVNULL)

    @classmethod
    def tearDownClass(cls) -> None:
        cls.scratch.cleanup()

    def simulate(self, *words: str, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([DYNAPLAN, "simulate", *words], cwd=self.folder, capture_output=True, text=True, timeout=600)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def refused(self, *words: str, says: str) -> None:
        done = self.simulate(*words, code=2)
        self.assertEqual(done.stdout, "")
        self.assertIn(says, done.stderr)

    def test_engines_do_not_count_as_silent_between_slow_scrapes(self) -> None:
        load = ("constant --rate 1.3 --minutes 60 --isl 2000 --osl 30 --pass-time 25,200,100,0.2 --seeds 1 --no-baselines --json "
                "--set mode=agg --set ttft=2000 --set itl=200 --scrape-interval 15").split()
        plain, patient = (json.loads(self.simulate(*load, *more).stdout) for more in ((), ("--set", "policy.engine_silent_s=30")))
        self.assertEqual(plain["rows"], patient["rows"])
        self.assertIn("policy.engine_silent_s is raised to 30 s, twice the scrape interval", plain["notes"])

    def test_policies_are_compared_on_a_trace_with_fleets_that_know_the_future(self) -> None:
        said = json.loads(self.simulate("requests.csv", "--policy", "slow=load_adjustment_interval=30", "--seeds", "2", "--json").stdout)
        self.assertEqual([row["name"] for row in said["rows"]],
                         ["dynaplan", "slow", "dynamo", "tuned HPA", "best static fleet", "clairvoyant schedule", "never short"])
        self.assertEqual([row["policy"] for row in said["rows"]], [True, True, True, False, False, False, False])
        for row in said["rows"]:
            self.assertEqual(row["requests"], 1200)
            self.assertGreater(row["gpu_hours"], 0)
        never_short = said["rows"][-1]
        self.assertGreater(never_short["attainment"], 0.98)
        self.assertEqual(never_short["shortfall"], 0)
        self.assertGreaterEqual(never_short["gpu_hours_over_clairvoyant"], 1)

    def result(self, *words: str) -> dict:
        return json.loads(self.simulate(*words, "--json").stdout)

    def test_decisions_are_applied_in_advisory_mode(self) -> None:
        step = ("step", *QUICK, "--startup", "20")
        advised = self.result(*step, "--set", "advisory=true")
        self.assertEqual(advised["rows"], self.result(*step)["rows"])
        self.assertGreater(advised["rows"][0]["changes_per_hour"], 0)
        self.assertIn("advisory is set, but the simulation applies the decisions", advised["notes"])

    def test_the_defaults_are_those_of_serve(self) -> None:
        step = ("step", *QUICK, "--set", "startup_time_s=30")
        self.assertEqual(self.result(*step)["rows"], self.result(*step, "--startup", "30")["rows"])
        heavy = self.result("constant", "--seeds", "1", "--no-baselines", "--minutes", "1", "--rate", "100", "--set", "mode=agg")
        self.assertEqual((heavy["startup_s"], heavy["inputs"]["decode.initial_replicas"]["value"]), (120, 8))
        self.assertLessEqual(heavy["rows"][0]["gpu_hours"], 8.001 / 60)
        self.assertRegex(heavy["notes"][-1], r"reached max_gpu_budget \(8 GPUs\)")

    def test_each_input_has_an_origin_and_a_flag_that_changes_it(self) -> None:
        light = ("constant", "--rate", "1", "--minutes", "0.5", "--seeds", "1", "--no-baselines")
        inputs, text = self.result(*light)["inputs"], self.simulate(*light).stdout
        for name, assumed in inputs.items():
            with self.subTest(name):
                self.assertEqual(assumed["origin"], "assumed")
                self.assertRegex(text, rf"\n{name.split('.')[-1]} .* assumed .*--")
                flag, value = assumed["change"].split(" or ")[-1], "6,29,20,0.1" if name.endswith("engine") else assumed["value"]
                self.assertEqual(self.result(*light, *f"{flag}={value}".split())["inputs"][name]["origin"], "flag")
        (self.folder / "planner.yaml").write_text("itl: 40\nstartup_time_s: 30\n")
        self.assertEqual(self.result(*light, "--config", "planner.yaml")["inputs"]["decode.startup_s"],
                         {"value": 30, "origin": "setting", "from": "planner.yaml", "change": "--startup"})

    def test_a_journal_of_scraped_engines_gives_the_mode_and_the_startup_time(self) -> None:
        (packed,) = (ROOT / "tests/stored/v10-pipeline-6-gateway/gateway-agg/journal").glob("*1.journal.xz")
        (self.folder / "scraped.journal").write_bytes(lzma.decompress(packed.read_bytes()))
        for words, startup, origin in (((), 6, "measured"), (("--config", '{"startup_time_s": 300}'), 6, "measured"),
                                       (("--set", "startup_time_s=300"), 300, "flag")):
            said = self.result("--from", "scraped.journal", *QUICK, *words)
            self.assertEqual((said["mode"], said["inputs"]["decode.startup_s"]["origin"]), ("agg", origin))
            self.assertAlmostEqual(said["startup_s"], startup, places=2)

    def test_the_hpa_gets_no_fleet_for_a_later_spike(self) -> None:
        spike = ("spike", "--minutes", "10", "--rate", "2", "--peak", "20", "--seeds", "1")
        said = self.result(*spike)
        self.assertEqual([said["inputs"][role + ".initial_replicas"]["value"] for role in ("prefill", "decode")], [1, 1])
        self.assertNotIn("does as well", said["verdict"]["text"])

    def test_the_sample_trace_is_generated_and_shows_a_saving(self) -> None:
        sample = ROOT / "docs/examples/samples/requests.csv"
        self.assertEqual(subprocess.check_output([sys.executable, sample.with_name("make_requests.py")]), sample.read_bytes())
        self.assertEqual(self.result(str(sample), "--set", "mode=agg", "--seeds", "1")["verdict"]["outcome"], "pays")

    def test_router_and_accept_length_change_the_latencies(self) -> None:
        def itl(*words: str) -> list:
            return self.result("constant", *QUICK, "--set", "mode=agg", "--set", "pause_decode=true", *words)["rows"][0]["itl_ms"]

        self.assertGreater(itl()[2], itl("--router", "least-backlog")[2])
        self.assertLess(itl("--accept-length", "2.5")[0], itl()[0] / 2)

    def test_ranks_of_a_trace_wait_once_for_each_prompt(self) -> None:
        def line(rank: int, prefill: int, seconds: float) -> str:
            work = {"sum_prefill_tokens": prefill, "num_decode_requests": 8}
            fpm = {"worker_id": "a", "dp_rank": rank, "wall_time": seconds, "scheduled_requests": work}
            return json.dumps({"event": {"schema": "dynamo.fpm.trace.v1", "observed_at_unix_ms": 1, "fpm": fpm}}) + "\n"

        (self.folder / "ranks.jsonl").write_text("".join(line(rank, 3000 * (step % 40 == 10 * rank), 0.02 if step % 10 else 0.2)
                                                         for step in range(400) for rank in range(4)))
        for dialect, rate in (("exact", 0.5), ("exact", 2), ("sglang", 2)):
            said = self.result("constant", *QUICK, "--set", "mode=agg", "--engine-trace", "ranks.jsonl", "--dialect", dialect,
                               "--rate", str(rate), "--osl", "100", "--decode", "1", "--set", "pause_decode=true")
            self.assertEqual((said["inputs"]["decode.dp_ranks"]["value"], said["inputs"]["decode.num_gpu"]["value"]), (4, 4))
            self.assertAlmostEqual(said["rows"][0]["itl_ms"][0] * (1 - 0.18 * rate) / 20, 1, delta=0.2, msg=(dialect, rate))

    def test_a_short_peak_saves_much_at_a_lower_attainment(self) -> None:
        rates = [1] * 5 + [1.5, 2, 3, 4, 5, 6, 7, 7, 6, 4, 2] + [1] * 30
        rows = (f"{60 * minute},{60 * rate},1000,2" for minute, rate in enumerate(rates))
        (self.folder / "peak.csv").write_text("\n".join(["time,requests,isl,osl", *rows, ""]))
        said = json.loads(self.simulate("peak.csv", "--seeds", "1", "--set", "mode=prefill", "--set", "ttft=5000", "--startup", "10",
                                        "--pass-time", "6,1000,20,0.1", "--json").stdout)
        verdict = said["verdict"]
        self.assertEqual(verdict["outcome"], "trade_off", verdict)
        self.assertGreater(verdict["baseline"]["saving"], 0.5)
        self.assertGreaterEqual(verdict["static"]["attainment"], verdict["policy"]["attainment"] - 0.01)
        self.assertLess(verdict["static"]["gpu_hours"], said["rows"][-1]["gpu_hours"])
        for other in (verdict["static"], verdict["hpa"]):
            self.assertAlmostEqual(other["saving"], 1 - said["rows"][0]["gpu_hours"] / other["gpu_hours"], places=4)

    def test_the_verdict_begins_by_saying_when_autoscaling_does_not_help(self) -> None:
        light = ("constant", "--rate", "0.5", "--osl", "10", "--minutes", "3", "--seeds", "2")
        self.assertRegex(self.simulate(*light).stdout, r"\n\nAutoscaling would not pay .*\(1 prefill, 1 decode\).*\nAgainst ")
        self.assertRegex(self.simulate(*light, "--set", "ttft=2").stdout, r"\n\nAutoscaling cannot meet these targets.*\nAgainst ")
        self.assertNotIn("verdict", json.loads(self.simulate(*light, "--no-baselines", "--json").stdout))

    def test_a_run_in_which_no_new_replica_could_serve_is_too_short(self) -> None:
        light = ("constant", "--rate", "0.5", "--osl", "10", "--minutes", "1.5", "--seeds", "1")
        verdict = self.result(*light)["verdict"]
        self.assertEqual(verdict["outcome"], "too_short")
        self.assertRegex(verdict["text"], r"^This run of 90 s is too short for a verdict.* startup time of 120 s")
        self.assertNotIn("pay", verdict["text"])
        self.assertEqual(self.result(*light, "--startup", "20")["verdict"]["outcome"], "does_not_pay")

    def test_the_cost_of_the_period_follows_the_prices(self) -> None:
        light = ("constant", "--rate", "0.5", "--osl", "10", "--minutes", "3", "--seeds", "2", "--baselines", "costs")
        costs = self.result(*light, "--set", "decode_engine_num_gpu=2")["costs"]
        self.assertEqual([row["name"] for row in costs["rows"]],
                         ["dynaplan", "static fleet", "KEDA, vLLM guide", "KEDA, llm-d guide", "tuned HPA", "HPA at 70 %", "fixed fleet"])
        self.assertIn("in GPU-hours", costs["text"])
        for row in costs["rows"]:
            self.assertAlmostEqual(row["cost"], row["gpu_hours"], places=4)
        for prices, hourly, priced in ((("price=4",), 8, True), (("price=4", "prefill_price=6"), 10, True), (("prefill_price=6",), 7, False)):
            costs = self.result(*light, *(f"--set={price}" for price in prices))["costs"]
            own, fixed = costs["rows"][:2]
            self.assertEqual((fixed["about"], costs["priced"]), ("1 prefill, 1 decode", priced))
            self.assertAlmostEqual(fixed["cost"], hourly * 3 / 60)
            self.assertAlmostEqual(fixed["saving"], 1 - own["cost"] / fixed["cost"], places=4)
        self.assertRegex(self.simulate(*light, "--set", "price=0").stdout, r"\nKEDA, vLLM guide +0\.00 +100\.0 % +-  5 waiting, at most 1 prefill, 1 decode\n")
        said = self.simulate(*QUICK, "--set", "mode=agg", "--set", "prefill_price=2", "--policy", "p=price=3").stderr
        self.assertIn("prefill_price has no effect in mode agg", said)
        self.assertIn("--policy p: price does not change the simulated fleet", said)
        self.refused("--baselines", "pools", says="has no pools; use costs or all")
        self.refused(*QUICK, "--baselines", "all", says="excludes")

    def test_progress_is_a_line_at_a_time_without_a_terminal(self) -> None:
        lines = self.simulate("constant", "--rate", "1", "--minutes", "4", "--seeds", "1", "--progress-interval", "0").stderr.splitlines()
        for line in lines:
            self.assertRegex(line, r"^simulating: \d+% after \d+ s$")
        percents = [int(line.split()[1][:-1]) for line in lines]
        self.assertEqual((percents, percents[-1]), (sorted(percents), 100))
        self.assertGreater(len(set(percents)), 20)

    def test_the_comparison_with_keda_prints_the_rows_of_its_page(self) -> None:
        command = [ROOT / "tools/compare_keda.py", "--dynaplan", DYNAPLAN, "--minutes", "4"]
        environment = os.environ | {"DYNAPLAN_DATA": str(self.folder)}
        self.assertIn("set DYNAPLAN_DATA", subprocess.run(command, env=environment, capture_output=True, text=True).stderr)
        rates = self.folder / "traces/servegen/language_m-large_aggregate_10min.csv"
        rates.parent.mkdir(parents=True)
        rates.write_text("t_s,rate_rps,isl_mean,osl_mean\n0,20,500,100\n600,30,500,100\n")
        table = subprocess.check_output(command, env=environment, stderr=subprocess.DEVNULL, text=True).splitlines()
        published = [line for line in (ROOT / "docs/benchmarks/keda.md").read_text().splitlines() if line.startswith("|")]
        self.assertEqual([line.split("|")[1] for line in table], [line.split("|")[1] for line in published])

    def test_a_seed_means_the_same_run_with_any_number_of_threads(self) -> None:
        one = self.simulate("spike", *SHORT, "--seeds", "3", "--threads", "1", "--json").stdout
        self.assertEqual(one, self.simulate("spike", *SHORT, "--seeds", "3", "--threads", "4", "--json").stdout)
        self.assertNotEqual(one, self.simulate("spike", *SHORT, "--seeds", "3", "--seed", "7", "--json").stdout)

    def test_more_requests_and_a_faster_trace(self) -> None:
        twice = json.loads(self.simulate("requests.csv", "--seeds", "1", "--no-baselines", "--scale", "2", "--speed", "2", "--json").stdout)
        self.assertAlmostEqual(twice["length_s"], 160, delta=1)
        self.assertEqual(twice["rows"][0]["requests"], 2400)

    def test_the_page_stands_alone(self) -> None:
        self.simulate("ramp", *QUICK, "--html", "page.html")
        page = (self.folder / "page.html").read_text()
        self.assertTrue(page.startswith("<!DOCTYPE html>"))
        self.assertIn('"courses"', page)

    def test_a_profile_gives_the_engines_their_pass_times(self) -> None:
        subprocess.run([sys.executable, str(ROOT / "tests" / "tools" / "profile_files.py"), str(self.folder)], check=True)
        said = self.simulate(*QUICK, "--engine", "profiling_results").stdout
        self.assertIn("engines from the profile profiling_results", said)

    def test_a_recording_is_played_again_with_what_it_tells_of_fleet_and_requests(self) -> None:
        said = self.simulate("--from", "run.journal", *QUICK, "--policy", "tight=ttft=200").stdout
        self.assertRegex(said, r"journal run\.journal: \d{3,} requests in 3 min")
        self.assertRegex(said, r"\nengine +engines as recorded +measured \(journal\)")
        longer = json.loads(self.simulate("--from", "run.journal", *QUICK, "--startup", "200", "--json").stdout)
        self.assertEqual(longer["startup_s"], 200)
        cached = json.loads(self.simulate("--from", "run.journal", *QUICK, "--startup", "200", "--kv-hit-rate", "0.9", "--json").stdout)
        self.assertNotEqual(cached["rows"], longer["rows"])

    def test_engines_as_given_and_what_goes_wrong(self) -> None:
        fine = ("constant", *QUICK, "--rate", "20", "--json", "--pass-time", "5,20,20,0.1")
        rows = [json.loads(self.simulate(*fine, *more).stdout)["rows"][0]
                for more in ((), ("--fault", "slow,decode,0,0", "--fault", "crash,prefill,0,60"), ("--lost-reports", "0.1"),
                             ("--traffic-counted", "0.5"), ("--first-passes", "50,10", "--failed-starts", "0.2"))]
        self.assertGreater(rows[0]["attainment"], 0.95)
        self.assertLess(rows[1]["attainment"], rows[0]["attainment"])
        self.assertGreater(min(row["attainment"] for row in rows), 0.5)

    def test_one_pass_time_scales_the_default_curve(self) -> None:
        def row(*flags: str) -> dict:
            return json.loads(self.simulate(*flags, "constant", *QUICK, "--json").stdout)["rows"][0]
        self.assertEqual(row("--pass-time", "6"), row())
        self.assertGreater(row("--pass-time", "9")["itl_ms"][0], 1.4 * row()["itl_ms"][0])
        for wrong in ("0", "6,29"):
            self.refused("constant", "--pass-time", wrong, says="one number above 0 for a curve, or four")

    def test_an_fpm_trace_gives_the_engines_their_pass_times(self) -> None:
        for name, seconds, work in (("prefill", 0.2, {"sum_prefill_tokens": 8000}), ("decode", 0.033, {"num_decode_requests": 256})):
            fpm = {"worker_id": name, "wall_time": seconds, "scheduled_requests": work}
            line = json.dumps({"event": {"schema": "dynamo.fpm.trace.v1", "observed_at_unix_ms": 1, "fpm": fpm}})
            (self.folder / f"{name}.jsonl").write_text(f"{line}\n" * 60 + "damaged\n")
        done = self.simulate("constant", *QUICK, "--rate", "1", "--engine-trace", "prefill.jsonl", "--engine-trace", "decode.jsonl", "--json")
        row = json.loads(done.stdout)["rows"][0]
        self.assertAlmostEqual(row["ttft_ms"][0], 200, delta=1)
        self.assertAlmostEqual(row["itl_ms"][0], 33, delta=1)
        self.assertIn("skipped invalid lines: 1", done.stderr)
        self.refused(*QUICK, "--engine-trace", "prefill.jsonl", says="has 0 passes without prefill")
        self.refused(*QUICK, "--engine-trace", "requests.csv", says="contains no FPM records")
        self.refused(*QUICK, "--engine-trace", "run.journal", says="use --from")
        self.refused(*QUICK, "--engine-trace", "absent", says="absent")
        self.refused(*QUICK, "--engine-trace", "decode.jsonl", "--noise", "0.1", says="excludes")

    def test_every_planner_runs_on_fpms_alone_in_each_dialect(self) -> None:
        for dialect in ("vllm", "sglang", "trtllm"):
            said = json.loads(self.simulate("--minutes", "1", "--seeds", "1", "--dialect", dialect, "--dp-ranks", "2", "--fpm-only",
                                            "--unreported-queues", "--json").stdout)
            self.assertEqual((said["dialect"], said["fpm_only"], len(said["rows"])), (dialect, True, 6))
        self.refused(*QUICK, "--dialect", "other", says="exact, vllm, sglang, trtllm")
        self.refused(*QUICK, "--fpm-only", "--traffic-counted", "2", says="excludes")

    def test_a_planner_that_reads_the_frontend_cures_a_limit_per_replica_but_no_other_limit(self) -> None:
        def row(*words: str) -> dict:
            return self.result("constant", "--minutes", "8", "--no-baselines", "--seeds", "1", "--rate", "10", "--startup", "10",
                               "--set", "mode=agg", *words)["rows"][0]

        self.assertEqual(row("--frontend-metrics")["refused"], 0)
        cured = row("--frontend-metrics", "--replica-limit", "6")
        self.assertGreater(cured["attainment"], 0.8)
        self.assertLess(cured["refused"], row("--replica-limit", "6")["refused"])
        for limit in (("--router-limit", "6"), ("--router-limit", "6", "--router-queue", "20"), ("--quota", "5")):
            limited = row("--frontend-metrics", *limit)
            self.assertLess(limited["attainment"], 0.7)
            self.assertGreater(limited["refused"], 0)
        self.refused(*QUICK, "--router-queue", "5", says="requires --replica-limit or --router-limit")
        self.refused(*QUICK, "--replica-limit", "0", says="--replica-limit")
        self.refused(*QUICK, "--quota", "nan", says="quota")
        self.refused(*QUICK, "--frontend-metrics", "--fpm-only", says="excludes")

    def test_router_skew_overloads_one_engine_and_the_output_gives_the_reasons(self) -> None:
        said = self.simulate("constant", *QUICK, "--rate", "20", "--router-skew", "0.9,30").stdout
        self.assertRegex(said, r"dynaplan was above target for 1[45]0 s: \w+ \d+ s")
        for wrong in ("2", "nan", "0.5,", "0.5,-1"):
            self.refused(*QUICK, "--router-skew", wrong, says="SHARE,FROM")

    def test_what_cannot_be_simulated_is_refused_with_the_way_out(self) -> None:
        self.refused("absent.csv", says="or one of constant, sine")
        self.refused(*QUICK, "--policy", "quick", says="NAME=FIELD=VALUE")
        self.refused(*QUICK, "--policy", "quick=tfft=300", says="ttft")
        self.refused(*QUICK, "--policy", "other=mode=agg", says="mode of the configuration")
        self.refused(*QUICK, "--from", "requests.csv", says="not a journal")
        self.refused(*QUICK, "--from", "run.journal", "--noise", "0.5", says="excludes")
        self.refused(*QUICK, "--rate", "0.000001", "--peak", "0.000001", says="no requests arrive")
        self.refused(*QUICK, "--engine", "absent", says="absent")
        self.refused(*QUICK, "--policy", "one=itl=30", "--policy", "one=itl=40", says="duplicate policy name")
        self.refused("--minutes", "1", "--policy", "dynamo=itl=20", says="a baseline has that name")
        self.refused(*QUICK, "--policy", "dynaplan=itl=20", says="the configuration's own row has that name")
        self.refused(*QUICK, "--policy", "one=", says="NAME=FIELD=VALUE")
        self.refused("requests.csv", *QUICK, "--rate", "5", says="use --scale")
        self.refused("spike", *QUICK, "--scale", "5", says="use --rate and --peak")
        self.refused(*QUICK, "--fault", "tired,decode,0,5", "--fault", "slow,decode,0", says="KIND is slow")
        self.refused(*QUICK, "--seed", "-1", says="--seed")
        self.assertIn("--help", self.simulate("--seeds", "0", code=2).stderr)

    def test_a_policy_cannot_change_the_fleet(self) -> None:
        for setting in ("decode_engine_num_gpu=4", "capabilities.decode.max_num_seqs=8", "startup_time_s=5"):
            done = self.simulate(*QUICK, "--policy", f"p={setting}", "--json")
            self.assertIn(f"warning: --policy p: {setting.split('=')[0]} does not change the simulated fleet", done.stderr)
            if "num_gpu" in setting:
                own, other = json.loads(done.stdout)["rows"]
                self.assertEqual(own["gpu_hours"], other["gpu_hours"])
        self.assertNotIn("simulated fleet", self.simulate(*QUICK, "--set", "startup_time_s=5", "--policy", "p=itl=30").stderr)

    def test_a_policy_takes_json_values_with_commas(self) -> None:
        entry = json.dumps({"name": "peak", "cron": "0,30 * * * *", "duration_s": 600, "min_endpoint": 2})
        said = self.result(*QUICK, "--start-time", "2030-03-01T00:00", "--policy", f"p=itl=40,schedules=[{entry}],ttft=400")
        self.assertEqual([row["name"] for row in said["rows"]], ["dynaplan", "p"])
        self.refused(*QUICK, "--policy", f"p=schedules=[{entry}],tfft=400", says="tfft")
        self.refused(*QUICK, "--policy", f"p=schedules=[{entry},ttft=400", says="invalid JSON")

    def test_flags_without_effect_get_a_warning(self) -> None:
        said = self.simulate(*QUICK, "--set", "mode=agg", "--prefill", "3", "--deployment", "nope", "--fault", "crash,decode,99,10",
                             "--fault", "slow,decode,0,9999").stderr
        for warning in ("--prefill has no effect in mode agg", "--deployment: has no effect", "for replica 99 from 10 s",
                        "for replica 0 from 9999 s"):
            self.assertIn(warning, said)
        self.assertIn("this looks like seconds", self.simulate(*QUICK, "--set", "ttft=0.5").stderr)
        # Replica 1 is the successor of the one that crashes.
        said = self.simulate(*QUICK, "--set", "mode=agg", "--decode", "1", "--fault", "crash,decode,0,10", "--fault", "slow,decode,1,0")
        self.assertNotIn("no effect", said.stderr)

    def test_help_has_examples_and_exit_codes(self) -> None:
        said = self.simulate("--help").stdout
        for part in ("Exit codes: 0 success", "Examples:", "--policy", "--from"):
            self.assertIn(part, said)


if __name__ == "__main__":
    case_runner.run()
