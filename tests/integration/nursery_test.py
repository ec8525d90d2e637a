#!/usr/bin/env python3
"""The nursery of the engines' replicas leaves no process behind."""

import json
import os
import pathlib
import select
import signal
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(1, str(ROOT / "tests/lint"))

import case_runner  # noqa: E402

NURSERY = """
import signal, threading
from base_rig.nursery import serve_orders

def plain(): pass

def with_a_thread_that_takes_signals():
    threading.Thread(target=threading.Event().wait, daemon=True).start()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])

serve_orders({}, lambda _: signal.pause())
"""
LIMIT_S = 20  # only a fault reaches it


class Nursery(unittest.TestCase):
    def check_replica_ends(self, end, engine="plain"):
        with subprocess.Popen([sys.executable, "-B", "-c", NURSERY.format(engine)], cwd=ROOT / "tools/rigs", text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as nursery:
            self.assertEqual(nursery.stdout.readline(), "ready\n")
            print(json.dumps([[], os.devnull, {}]), file=nursery.stdin, flush=True)
            replica = os.pidfd_open(int(nursery.stdout.readline()))
            self.addCleanup(os.close, replica)
            end(nursery)
            nursery.wait(LIMIT_S)
            if not select.select([replica], [], [], LIMIT_S)[0]:
                signal.pidfd_send_signal(replica, signal.SIGKILL)
                self.fail("the replica outlived its nursery")

    def test_the_end_of_stdin_ends_the_replicas(self):
        self.check_replica_ends(lambda nursery: nursery.stdin.close())

    def test_sigterm_ends_the_replicas(self):
        self.check_replica_ends(subprocess.Popen.terminate)

    def test_a_sigterm_that_does_not_interrupt_the_wait_for_orders_ends_the_replicas(self):
        """One that arrives just before that wait does not interrupt it either."""
        self.check_replica_ends(subprocess.Popen.terminate, "with_a_thread_that_takes_signals")


if __name__ == "__main__":
    case_runner.run()
