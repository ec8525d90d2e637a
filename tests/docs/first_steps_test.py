"""Types the first steps without Kubernetes into a shell, in an empty directory."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import manual

sys.path.append(str(manual.ROOT / "tests/support"))
from fake_vllm import FakeVllm  # noqa: E402


class FirstSteps(unittest.TestCase):
    def follow(self, section, replace, once_serving=lambda url: None):
        """Returns the terminal's output. `replace` is a text of the page, and what stands for it in the test."""
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        log = self.directory / "terminal.log"
        with log.open("w") as output, subprocess.Popen(["sh", "-e"], cwd=self.directory, env=manual.environment(), stdin=subprocess.PIPE,
                                                       stdout=output, stderr=output, text=True, start_new_session=True) as shell:
            try:
                url = ""
                for place, command in manual.commands():
                    if place == f"{manual.FIRST_STEPS}#{section}":
                        print(manual.isolated(command.replace(*replace), url), file=shell.stdin, flush=True)
                        if command.startswith("dynaplan serve"):
                            url = manual.logged(shell, log)
                            once_serving(url)
                shell.stdin.close()
                manual.until(lambda: shell.poll() is not None, log.read_text)
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
        self.assertEqual(shell.returncode, 0, log.read_text())
        return log.read_text()

    def test_it_recommends_replicas_for_an_overloaded_vllm(self):
        engine = self.enterContext(contextlib.closing(FakeVllm(rate=40)))

        def wait_for_advice(url):
            def page():
                with urllib.request.urlopen(url + "/metrics", timeout=manual.TIMEOUT_S) as response:
                    return response.read().decode()
            manual.until(lambda: re.search(r"^dynaplan_recommended_replicas\S* [2-8]", page(), re.M), page)
        output = self.follow("watch-your-engines", ("127.0.0.1:8000", f"127.0.0.1:{engine.port}"), wait_for_advice)
        self.assertRegex(output, r"Recommend: \d+ replicas")

    def test_it_reaches_an_acknowledged_decision(self):
        output = self.follow("get-a-first-decision", ("/usr/share/doc/dynaplan", str(manual.ROOT)))
        self.assertRegex(output, r"scale to [2-8]\n")
        self.assertIn('"decision_id":0,"state":"acknowledged"', output)
        self.assertRegex(output, r"(?is)recommend:.*stabilize:.*hold:.*limit:")
        self.assertTrue((self.directory / "first-decision/report.html").is_file())


if __name__ == "__main__":
    manual.run_tests()
