#!/usr/bin/env python3
"""Runs the commands that the manual gives for a GPU host without a network, on the CPU. Usage: rehearsal_test.py DYNAPLAN FOLDER"""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
DYNAPLAN, FOLDER = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))
sys.path[1:1] = [str(ROOT / "tools/rigs"), str(ROOT / "tests/lint")]

import case_runner  # noqa: E402
from base_rig.installation import Unavailable, install  # noqa: E402

MIB = 1 << 20
PACK, *ON_THE_HOST = re.findall(r"^    \./(tools/demo --gpu .*bundle\.tar\.xz.*)$", (ROOT / "docs/benchmarks/gpu.md").read_text(), re.M)


def demo(command, *more, **variables):
    program, *words = shlex.split(command)
    subprocess.run([ROOT / program, *words, *more], cwd=FOLDER, env={**os.environ, **variables}, check=True)


def installed(product):
    try:
        return install(product)
    except Unavailable as error:
        if os.environ.get("CI") == "true":
            raise
        raise unittest.SkipTest(str(error))


class Rehearsal(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        installed("gpu")
        shutil.rmtree(FOLDER, ignore_errors=True)
        FOLDER.mkdir(parents=True)
        demo(PACK, "--program", DYNAPLAN)

    def results(self, folder, phase):
        self.assertLess((FOLDER / folder / f"{phase}.tar.xz").stat().st_size, 16 * MIB)
        results = json.loads((FOLDER / folder / phase / "results.json").read_text())
        self.assertTrue(results["replayed"])
        return results

    def check_capacity(self, results):
        self.assertEqual([step["share"] for step in results["steps"][:2]], [0.1, 0.35])
        for source in "scrapes", "fpms":
            self.assertGreater(results["steps"][1]["stated"][source]["capacity"], 0)
        self.assertGreater(results["capacity"], 0)
        self.assertGreater(min(results["windows"]["35%"]["itl_ms"]), 0)

    def check_loop(self, results):
        fleets = results["fleets"]
        self.assertEqual(len({fleet["requests"] for fleet in fleets.values()}), 1)
        self.assertEqual([fleet["failed"] for fleet in fleets.values()], [0, 0, 0])
        self.assertAlmostEqual(fleets["fixed"]["replica_seconds"], 3 * fleets["fixed"]["seconds"], delta=3)
        for name in "dynaplan", "hpa":
            self.assertGreater(max(size for _, size in fleets[name]["sizes"]), 1)
            self.assertLess(fleets[name]["replica_seconds"], fleets["fixed"]["replica_seconds"])

    def test_the_bundle_and_the_checkout_fit_into_64_mib(self):
        names = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, check=True, capture_output=True, text=True).stdout.split("\0")
        files = [FOLDER / "bundle.tar.xz", *(ROOT / name for name in names)]
        self.assertLess(sum(file.stat().st_size for file in files if file.is_file()), 64 * MIB)

    def test_the_three_commands(self):
        self.assertEqual(len(ON_THE_HOST), 3)
        for command in ON_THE_HOST:
            with self.subTest(command):
                demo(command, "--rehearse", "--limit", "1200", "--out", "lean")
                phase = command.split()[-1]
                results = self.results("lean", phase)
                self.assertEqual(results["engine"]["level"], "graphs" if phase == "loop" else "compiled")
                self.assertEqual(results["engine"]["attention"], "TRITON_ATTN")
                (self.check_loop if phase == "loop" else self.check_capacity)(results)

    def test_an_installed_vllm_is_used(self):
        """The timed worker replaces its GPU."""
        vllm = installed("vllm")
        (FOLDER / "nvidia-smi").write_text("#!/bin/sh\necho timed, 0, 0, 30000\n")
        (FOLDER / "nvidia-smi").chmod(0o755)
        demo("tools/demo --gpu llama-8b --level eager --out ordinary", "--program", DYNAPLAN, VLLM_USE_V2_MODEL_RUNNER="1",
             PATH=f"{FOLDER}:{vllm.python.parent}:{os.environ['PATH']}", PYTHONPATH=str(ROOT / "tools/rigs/vllm_rig/plugin"),
             TIMED_GPU=json.dumps({"base_ms": 10, "prefill_token_ms": 0.1, "decode_token_ms": 0.4, "context_token_ms": 0}))
        results = self.results("ordinary", "llama-8b")
        self.assertEqual((results["engine"]["vllm"], results["engine"]["lean"]), (vllm.version, False))
        self.check_capacity(results)


if __name__ == "__main__":
    case_runner.run()
