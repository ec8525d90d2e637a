"""Types the commands of the Dynamo tutorial into one shell, in a network namespace. Usage: tutorial_test.py OUT"""

import json
import os
import pathlib
import shutil
import sys
import time
import unittest
from datetime import datetime

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / "tools/rigs"), str(ROOT / "tests/docs")]

import manual  # noqa: E402
from base_rig.installation import install, require_programs  # noqa: E402
from base_rig.probe import get  # noqa: E402
from terminal import Terminal, run_isolated_tests  # noqa: E402

PAGE = "docs/guides/dynamo-tutorial.md"
OUT = pathlib.Path(sys.argv.pop(1)).resolve()
MOST_COMMANDS = 8


def commands_of(section: str) -> list[str]:
    return [text for place, text in manual.commands() if place == f"{PAGE}#{section}"]


class Tutorial(unittest.TestCase):
    def scale(self, terminal: Terminal, section: str, transport: str, before: int) -> int:
        """Follows a section, and returns the workers that then run. Dynaplan and Dynamo must agree on them."""
        terminal.type(*commands_of(section))
        state = {}

        def has_settled() -> bool:
            state.update(json.loads(get(9086, "/v1/state")))
            decision = state["decision"]
            return decision["state"] == "acknowledged" and state["discovery"]["workers"]["decode"] == decision["decode"]
        manual.until(has_settled, lambda: state)
        workers = state["decision"]["decode"]
        self.assertGreater(workers, before, terminal.text())
        self.assertIn(f"scheduler: decision {state['decision']['decision_id']}, {workers} workers", terminal.text())
        self.assertEqual((state["bus"]["transport"], state["bus"]["connected"]), (transport, True))
        return workers

    def test_it_scales_over_zeromq_and_nats_and_replays(self) -> None:
        first = commands_of("scale-over-zeromq")
        self.assertLess(next(index for index, text in enumerate(first) if "load.py" in text), MOST_COMMANDS)
        shutil.rmtree(OUT, ignore_errors=True)
        OUT.mkdir(parents=True)
        cache = os.environ.get("XDG_CACHE_HOME", str(pathlib.Path.home() / ".cache"))
        with Terminal(ROOT, OUT / "terminal.log", {"HOME": str(OUT), "XDG_CACHE_HOME": cache}) as terminal:
            began = time.time()
            workers = self.scale(terminal, "scale-over-zeromq", "zmq event", 1)
            published = datetime.fromisoformat(json.loads(get(9086, "/v1/decisions/0"))["published_at"])
            print(f"the first decision came after {published.timestamp() - began:.0f} s")
            self.scale(terminal, "switch-to-nats", "nats", workers)
            shown = len(terminal.text())
            terminal.type(*commands_of("replay-the-run"))
            self.assertRegex(terminal.text()[shown:], r"\d+ -> \d+ +scale_up")
            terminal.expect_no_processes()


def prepare() -> None:
    require_programs("etcd", "nats-server")
    install("dynamo")


if __name__ == "__main__":
    run_isolated_tests(prepare)
