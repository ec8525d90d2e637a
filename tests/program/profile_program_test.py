#!/usr/bin/env python3
"""`dynaplan profile` on sweeps that this test writes. Usage: profile_program_test.py DYNAPLAN SOURCE_ROOT"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = str(pathlib.Path(sys.argv[1]).resolve()), pathlib.Path(sys.argv[2])
sys.path[:0] = [str(ROOT / "tests" / "tools"), str(ROOT / "tests" / "lint")]
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402
import profile_files  # noqa: E402

QUERY = ["--isl", "900", "--osl", "200", "--itl", "10"]
DEPLOYMENT = "use-pre-swept-results:h200_sxm:meta/llama-8b:vllm"


class Profile(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = pathlib.Path(folder.name)
        self.sweep = self.path / "sweep"

    def run_profile(self, *words: object) -> subprocess.CompletedProcess:
        return subprocess.run([PROGRAM, "profile", *map(str, words)], capture_output=True, text=True, timeout=60, cwd=self.path)

    def answer(self, *words: object) -> dict:
        done = self.run_profile(*words, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def refusal(self, *words: object, code: int = 1) -> str:
        done = self.run_profile(*words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr


class Show(Profile):
    def test_every_measured_point_is_told_to_programs(self) -> None:
        profile_files.write_sweep(self.sweep)
        shown = self.answer("show", self.sweep)
        columns = profile_files.prefill()
        self.assertEqual([p["isl"] for p in shown["prefill"]["points"]], columns["prefill_isl"])
        self.assertEqual([p["tokens_per_s_per_gpu"] for p in shown["prefill"]["points"]], columns["prefill_thpt_per_gpu"])
        self.assertEqual([p["itl_ms"] for p in shown["decode"]["points"]], profile_files.decode()["z_itl"])
        self.assertEqual(shown["decode"]["max_kv_tokens"], 100_000)
        self.assertEqual((shown["notes"], shown["problems"]), ([], []))

    def test_people_get_ranges_units_and_a_table_by_load(self) -> None:
        profile_files.write_sweep(self.sweep)
        text = self.run_profile("show", self.sweep).stdout
        for part in ("6 points; peak throughput 18182 prompt tokens/s/GPU at ISL 2000", "TTFT ms", "1300.0",
                     "16 points, context 350 to 6000 tokens; KV cache capacity 100000 tokens", "ITL in ms, by KV usage",
                     "output tokens/s/GPU, by KV usage", "* outside the measured range"):
            self.assertIn(part, text)
        self.assertIn("    1000", text)

    def test_json_of_a_config_map_says_the_same(self) -> None:
        profile_files.write_sweep(self.sweep)
        profile_files.write_json(self.path / "mounted")
        first, second = (self.answer("show", folder) for folder in (self.sweep, "mounted"))
        for role in ("prefill", "decode"):
            self.assertEqual(first[role]["points"], second[role]["points"])

    def test_one_role_is_enough_and_the_other_is_noted(self) -> None:
        profile_files.write_sweep(self.sweep)
        shutil.rmtree(self.sweep / "selected_decode_interpolation")
        done = self.run_profile("show", self.sweep)
        self.assertEqual(done.returncode, 0)
        self.assertIn("has no decode profile (selected_decode_interpolation/raw_data.npz, decode_raw_data.json", done.stderr)
        self.assertNotIn("KV", done.stdout)


class Query(Profile):
    def test_the_best_load_within_the_target_and_replicas_for_a_rate(self) -> None:
        profile_files.write_sweep(self.sweep)
        a = self.answer("query", self.sweep, *QUERY, "--rate", "30", "--prefill-gpus", "2")
        # Context 900 + 200/2; 6,000 output tokens/s over 2,308.63, 27,000 prompt tokens/s over two GPUs.
        self.assertAlmostEqual(a["decode"]["itl_ms"], 9.929293, places=5)
        self.assertAlmostEqual(a["decode"]["tokens_per_s_per_gpu"], 2308.6285, places=3)
        self.assertAlmostEqual(a["decode"]["concurrency"], 22.22, places=2)
        self.assertEqual(a["decode"]["replicas"], 3)
        self.assertEqual(a["prefill"]["replicas"], 1)
        self.assertTrue(a["decode"]["target_met"] and a["decode"]["measured"] and a["prefill"]["target_met"])
        text = self.run_profile("query", self.sweep, *QUERY, "--rate", "30").stdout
        for part in ("ITL          9.9 ms, target 10 ms met", "KV usage 22%, concurrency 22", "30 requests/s need",
                     "prefill      2 replicas, 2 GPUs", "decode       3 replicas, 3 GPUs"):
            self.assertIn(part, text)

    def test_outside_of_what_was_measured_answers_are_clamped_and_marked(self) -> None:
        profile_files.write_sweep(self.sweep)
        far = ["--isl", "20000", "--osl", "200"]
        a = self.answer("query", self.sweep, *far)
        self.assertEqual(a["prefill"]["ttft_ms"], 1300)
        self.assertFalse(a["prefill"]["measured"] or a["decode"]["measured"] or a["prefill"]["target_met"])
        text = self.run_profile("query", self.sweep, *far).stdout
        self.assertIn("100 to 16000 tokens; using the nearest point", text)
        self.assertIn("outside the measured range; using", text)

    def test_a_target_that_no_engine_can_keep_is_said(self) -> None:
        profile_files.write_sweep(self.sweep)
        text = self.run_profile("query", self.sweep, "--isl", "900", "--osl", "200", "--itl", "2").stdout
        self.assertIn("target 2 ms missed", text)
        self.assertIn("even an idle engine misses the target", text)

    def test_wrong_usage_ends_with_2(self) -> None:
        profile_files.write_sweep(self.sweep)
        self.assertIn("--osl", self.refusal("query", self.sweep, "--isl", "900", code=2))
        self.assertIn("--isl", self.refusal("query", self.sweep, "--isl", "0", "--osl", "1", code=2))
        self.refusal(code=2)


class PreSwept(Profile):
    def setUp(self) -> None:
        super().setUp()
        profile_files.write_pre_swept(self.path / "pre_swept_results")

    def test_names_choose_the_row_in_the_default_tree_and_in_another(self) -> None:
        ttft = lambda name: self.answer("query", name, *QUERY)["prefill"]["ttft_ms"]  # noqa: E731
        slow, fast = ttft(DEPLOYMENT), ttft(f"{DEPLOYMENT}:0.10.1:1")
        self.assertAlmostEqual(slow, 2 * fast)
        self.assertEqual(ttft(f"{DEPLOYMENT}::1:1:1:16:256:1"), fast)
        (self.path / "pre_swept_results").rename(self.path / "other")
        self.assertEqual(ttft(f"other/{DEPLOYMENT}:0.10.1:1"), fast)

    def test_an_unknown_configuration_is_refused_with_those_that_are_known(self) -> None:
        for where in (f"{DEPLOYMENT}:0.10.1:8", "pre_swept_results/h200_sxm/vllm/meta/llama-8b"):
            told = self.refusal("show", where)
            for tp in (2, 1):
                self.assertIn(f"  {DEPLOYMENT}:0.10.1:{tp}:1:1:16:256:1\n", told)
        told = self.refusal("show", "use-pre-swept-results:h100:meta/llama-8b:vllm")
        self.assertIn(f"  {DEPLOYMENT}\n", told)
        self.assertIn("gpu_type '..' is not a valid name", self.refusal("show", "use-pre-swept-results:..:a:b"))


class Trouble(Profile):
    def test_all_problems_of_both_files_are_told_at_once(self) -> None:
        prefill, decode = profile_files.prefill(), profile_files.decode()
        prefill["prefill_isl"][1] = 100
        prefill["prefill_ttft"][3] = float("nan")
        del prefill["prefill_thpt_per_gpu"]
        decode["max_kv_tokens"] = ["plenty"]
        for role, columns in (("prefill", prefill), ("decode", decode)):
            profile_files.write_npz(self.sweep / f"selected_{role}_interpolation" / "raw_data.npz",
                                    {k: profile_files.npy(v) for k, v in columns.items()})
        told = self.refusal("show", self.sweep).splitlines()
        self.assertEqual([line.split("raw_data.npz: ")[1] for line in told],
                         ["prefill_isl has 100 more than once", "prefill_ttft has a missing or non-finite value at point 4",
                          "prefill_thpt_per_gpu is missing", "max_kv_tokens must contain only numbers"])

    def test_one_readable_file_is_shown_beside_a_broken_one(self) -> None:
        profile_files.write_sweep(self.sweep)
        broken = self.sweep / "selected_decode_interpolation" / "raw_data.npz"
        broken.write_bytes(broken.read_bytes()[:-30])
        done = self.run_profile("show", self.sweep)
        self.assertEqual(done.returncode, 1)
        self.assertIn("prefill", done.stdout)
        self.assertIn("is not an NPZ file", done.stderr)

    def test_a_folder_without_a_profile_is_told_what_was_looked_for(self) -> None:
        self.assertIn("selected_prefill_interpolation/raw_data.npz", self.refusal("show", self.path))
        self.assertIn("not a directory", self.refusal("show", "nowhere"))


if __name__ == "__main__":
    case_runner.run()
