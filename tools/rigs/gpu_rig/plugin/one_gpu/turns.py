"""Replicas that take turns on one GPU. Each may use one part in so many of its time, even if the others are idle."""

import fcntl
import time

LONGEST_PASS_S = 0.2  # A longer one has compiled a kernel.
MOST_OWED_S = 0.5


class Turns:
    def __init__(self, lock: str, parts: int) -> None:
        self._lock = open(lock, "a")
        self._parts = parts
        self._asked = self._began = self._owed = 0.0

    def begin(self) -> None:
        self._asked = time.monotonic()
        fcntl.flock(self._lock, fcntl.LOCK_EX)
        self._began = time.monotonic()

    def end(self) -> None:
        """Stretches the pass. If the wait for the GPU has made it late, the next passes catch up."""
        used = min(time.monotonic() - self._began, LONGEST_PASS_S)
        fcntl.flock(self._lock, fcntl.LOCK_UN)
        due = self._asked - self._owed + used * self._parts
        time.sleep(max(0, due - time.monotonic()))
        self._owed = min(time.monotonic() - due, MOST_OWED_S)
