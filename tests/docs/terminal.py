"""A shell into which a test types the commands of a page unchanged. Their ports are fixed, so it needs a network namespace."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
from collections.abc import Callable, Mapping

import manual

sys.path.append(str(manual.ROOT / "tools/rigs"))

from base_rig.installation import Unavailable  # noqa: E402
from base_rig.isolation import enter_network_namespace, exit_on_sigterm  # noqa: E402

SKIPPED = 77
COMMAND_LIMIT_S = 600


class Terminal:
    """The first command that fails ends the shell. Leaving the `with` block ends all that it started."""

    def __init__(self, directory: pathlib.Path, log: pathlib.Path, environment: Mapping[str, str]) -> None:
        self._log = log
        self._typed = 0
        with log.open("a") as output:
            self._shell = subprocess.Popen(["sh", "-e"], cwd=directory, env={**manual.environment(), **environment}, text=True,
                                           stdin=subprocess.PIPE, stdout=output, stderr=output, start_new_session=True)

    def __enter__(self) -> "Terminal":
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._shell.pid, signal.SIGKILL)
        self._shell.communicate()

    def text(self) -> str:
        return self._log.read_text()

    def type(self, *commands: str) -> None:
        """Returns when the prompt would come back."""
        assert commands and self._shell.stdin
        self._typed += 1
        prompt = f"[prompt {self._typed}]"
        print(*commands, f"echo '{prompt}'", sep="\n", file=self._shell.stdin, flush=True)
        manual.until(lambda: prompt in self.text() or self._shell.poll() is not None, self.text, bound_s=COMMAND_LIMIT_S)
        assert prompt in self.text(), f"a command exited with status {self._shell.returncode}:\n{self.text()}"

    def expect_no_processes(self) -> None:
        """Waits until only the shell is left."""
        def running() -> list[str]:
            found = []
            for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
                with contextlib.suppress(OSError):
                    name, _, rest = stat.read_text().rpartition(") ")
                    if rest.split()[2] == str(self._shell.pid) and not rest.startswith("Z"):
                        found.append(name)
            return found
        manual.until(lambda: len(running()) == 1, running)


def run_isolated_tests(prepare: Callable[[], None]) -> None:
    """`prepare` still has the machine's network. It raises Unavailable if the tests cannot run."""
    try:
        prepare()
        enter_network_namespace()
    except Unavailable as error:
        print(error)
        sys.exit(1 if os.environ.get("CI") == "true" else SKIPPED)
    exit_on_sigterm()
    manual.run_tests()
