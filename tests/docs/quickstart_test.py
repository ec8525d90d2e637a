"""Types the first section of the quickstart into a shell, in an empty directory."""

import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

import manual


class Quickstart(unittest.TestCase):
    def test_it_reaches_an_acknowledged_decision(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        log = directory / "terminal.log"
        with log.open("w") as output, subprocess.Popen(["sh", "-e"], cwd=directory, env=manual.environment(), stdin=subprocess.PIPE,
                                                       stdout=output, stderr=output, text=True, start_new_session=True) as shell:
            try:
                url = ""
                for place, command in manual.commands():
                    if place == manual.FIRST_DECISION:
                        print(manual.isolated(command, url), file=shell.stdin, flush=True)
                        if command.startswith("dynaplan serve"):
                            url = manual.logged(shell, log)
                shell.stdin.close()
                manual.until(lambda: shell.poll() is not None, log.read_text)
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
        self.assertEqual(shell.returncode, 0, log.read_text())
        self.assertRegex(log.read_text(), r"scale decode to [2-8]\n")
        self.assertIn('"decision_id":0,"state":"acknowledged"', log.read_text())
        self.assertRegex(log.read_text(), r"(?is)recommend:.*stabilize:.*hold:.*limit:")
        self.assertTrue((directory / "report.html").is_file())


if __name__ == "__main__":
    manual.run_tests()
