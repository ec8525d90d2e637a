#!/usr/bin/env python3
"""`tools/demo --gpu` names each failure, stops what it started, and keeps what it measured. Usage: trial_test.py DYNAPLAN"""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
DYNAPLAN = pathlib.Path(sys.argv.pop(1)).resolve()
sys.path[1:1] = [str(ROOT / "tests/lint"), str(ROOT / "tests/support")]

import case_runner  # noqa: E402
from waiting import until  # noqa: E402

LIGHT_LOAD = "10% of the full rate"


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class TrialCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.phase = self.folder / "out/llama-8b"
        self.variables = {"PATH": f"{self.folder}:{os.environ['PATH']}", "PYTHONPATH": str(self.folder), "FAKE_START": "well"}
        (self.folder / "vllm/entrypoints/cli").mkdir(parents=True)
        shutil.copy(HERE / "fake_server.py", self.folder / "vllm/entrypoints/cli/main.py")
        self.gpu_says("NVIDIA Fake, 580.1, 0, 81000")

    def gpu_says(self, answer):
        program = self.folder / "nvidia-smi"
        program.write_text(f'#!/bin/sh\necho "$*" >>{self.folder}/asked\necho "{answer}"\n')
        program.chmod(0o755)

    def start(self, *arguments):
        source = () if "--bundle" in arguments else ("--program", DYNAPLAN)
        environment = {name: value for name, value in os.environ.items() if name != "CUDA_VISIBLE_DEVICES"}
        trial = subprocess.Popen([ROOT / "tools/demo", "--gpu", "--out", "out", *source, *arguments], cwd=self.folder, text=True,
                                 env={**environment, **self.variables}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.enterContext(trial)
        self.addCleanup(trial.kill)
        return trial

    def read_until(self, trial, text):
        lines = []
        for line in trial.stdout:
            lines.append(line)
            if text in line:
                return "".join(lines)
        self.fail(f"the trial ended before '{text}':\n{''.join(lines)}")

    def ends(self, trial, status, message=""):
        output = trial.stdout.read()
        self.assertEqual(trial.wait(), status, output)
        self.assertIn(message, output)
        self.assertNotIn("Traceback", output)
        return output

    def pids(self):
        return [int(word) for word in (self.phase / "pids").read_text().split()]

    def left_behind(self):
        """The saved results. No process is left, and nvidia-smi was only asked for figures."""
        until(lambda: not any(map(is_running, self.pids())), "the replicas end")
        for line in (self.folder / "asked").read_text().splitlines():
            self.assertRegex(line, r"^--id=0 --query-gpu=[\w.,]+ --format=[\w,]+$")
        with tarfile.open(self.folder / "out/llama-8b.tar.xz") as archive:
            return json.load(archive.extractfile("llama-8b/results.json"))


class BeforeTheStart(TrialCase):
    def refused(self, message, *arguments, status=1):
        self.ends(self.start(*arguments), status, message)
        self.assertFalse(self.phase.exists())

    def test_no_gpu(self):
        self.gpu_says("No devices were found")
        self.refused("for GPU 0, nvidia-smi says 'No devices were found'. Run the trial on a host with an NVIDIA GPU")

    def test_no_driver(self):
        (self.folder / "nvidia-smi").unlink()
        for name in "bash", "realpath", "dirname":
            (self.folder / name).symlink_to(shutil.which(name))
        (self.folder / "python3").symlink_to(sys.executable)
        self.variables["PATH"] = str(self.folder)
        self.refused("no GPU: nvidia-smi is not installed")

    def test_a_hidden_gpu(self):
        self.variables["CUDA_VISIBLE_DEVICES"] = ""
        self.refused("no GPU, because CUDA_VISIBLE_DEVICES is ''")

    def test_a_phase_that_was_asked_for_must_fit(self):
        self.gpu_says("NVIDIA Fake, 580.1, 0, 24000")
        self.refused("too little GPU memory: qwen-32b needs 74.8 GiB, and 23.4 GiB are free", "llama-8b", "qwen-32b")

    def test_nothing_fits(self):
        self.gpu_says("NVIDIA Fake, 580.1, 0, 8000")
        self.refused("no phase fits into the memory of NVIDIA Fake")

    def test_wrong_arguments(self):
        self.refused("unknown phase 'llama'; choose from llama-8b, loop", "llama", status=2)
        self.refused("--limit must be from 1", "--limit", "0", status=2)
        self.refused("--pack runs no phase", "--pack", "bundle.tar.xz", "loop", status=2)

    def test_a_file_that_is_no_bundle(self):
        (self.folder / "cut.tar.xz").write_bytes(b"\xfd7zXZ\0")
        self.refused("cannot unpack cut.tar.xz", "--bundle", "cut.tar.xz")


class Failures(TrialCase):
    def test_a_replica_that_fails_at_every_level(self):
        self.variables["FAKE_START"] = "failing"
        output = self.ends(self.start("llama-8b"), 1, "llama-8b failed: the replica on port 8100 exited (RuntimeError: the kernel")
        self.assertIn("see vllm-8100-compiled.log", output)
        self.assertEqual(len(self.pids()), 2 * 3)
        self.assertIn("the kernel is missing", self.left_behind()["failure"])
        self.assertIn("the kernel is missing", (self.phase / "vllm-8100-compiled.log").read_text())

    def test_a_replica_that_never_answers(self):
        self.variables["FAKE_START"] = "never"
        trial = self.start("llama-8b", "--limit", "20")
        self.ends(trial, 1, "vLLM did not start within 12 s")
        self.assertNotIn("engine", self.left_behind())

    def test_a_replica_that_refuses_requests_gives_no_figure(self):
        self.variables["FAKE_START"] = "refusing"
        self.ends(self.start("llama-8b"), 1, "requests failed; see vllm-8100.log")
        self.assertNotIn("full", self.left_behind())

    def test_a_replica_that_dies_after_a_start_at_the_last_level(self):
        self.variables["FAKE_START"] = "only-eager"
        trial = self.start("llama-8b")
        self.read_until(trial, LIGHT_LOAD)
        os.kill(self.pids()[-2], signal.SIGKILL)
        self.ends(trial, 1, "the replica on port 8100 exited; see vllm-8100.log")
        results = self.left_behind()
        self.assertEqual((results["engine"]["level"], results["engine"]["lean"]), ("eager", False))
        self.assertGreater(results["full"]["rate"], results["idle"]["rate"])

    def test_a_phase_that_overruns_does_not_stop_the_next(self):
        output = self.ends(self.start("llama-8b", "qwen-30b-a3b", "--limit", "20"), 1, "the phase qwen-30b-a3b failed")
        self.assertIn("the phase llama-8b failed: its 20 s ran out during ", output)
        self.assertIn("set --limit", self.left_behind()["failure"])

    def test_a_second_trial_and_an_interruption(self):
        trial = self.start("llama-8b")
        self.read_until(trial, LIGHT_LOAD)
        self.ends(self.start("llama-8b"), 1, "another trial is writing to out")
        trial.terminate()
        self.ends(trial, 128 + signal.SIGTERM, "the phase llama-8b failed: it was interrupted")
        results = self.left_behind()
        self.assertEqual(results["failure"], "it was interrupted")
        self.assertGreater(len((self.phase / "requests.csv").read_text().splitlines()), 3 * results["clients"])

    def test_a_killed_trial_leaves_its_results_and_frees_the_gpu(self):
        trial = self.start("llama-8b")
        self.read_until(trial, LIGHT_LOAD)
        children = pathlib.Path(f"/proc/{trial.pid}/task/{trial.pid}/children").read_text().split()
        self.assertEqual(len(children), 3)  # two planners and the nursery
        trial.kill()
        until(lambda: not any(map(is_running, self.pids() + children)), "all processes end")
        results = json.loads((self.phase / "results.json").read_text())
        self.assertEqual((results["engine"]["model"], results["failure"]), ("llama-8b", "it has not ended"))

    def test_a_replica_that_hangs(self):
        trial = self.start("llama-8b", "--limit", "120")
        self.read_until(trial, LIGHT_LOAD)
        os.kill(self.pids()[0], signal.SIGSTOP)
        self.ends(trial, 1, "the replica on port 8100 has given no token for 15 s")
        self.assertIn("full", self.left_behind())

    def test_a_driver_that_pytorch_cannot_use(self):
        self.variables["FAKE_START"] = "failing"
        (self.folder / "torch.py").write_text("raise RuntimeError('the driver is too old')")
        self.ends(self.start("llama-8b"), 1, "PyTorch cannot use the GPU (RuntimeError: the driver is too old)")
        self.assertEqual(len(self.pids()), 2)

    def test_a_program_that_is_not_dynaplan(self):
        self.ends(self.start("llama-8b", "--program", shutil.which("true")), 1, "Dynaplan exited with status 0")


if __name__ == "__main__":
    case_runner.run()
