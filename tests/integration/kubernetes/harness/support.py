"""Paths, ports and waiting."""

import os
import pathlib
import socket
import time

ROOT = pathlib.Path(__file__).resolve().parents[4]
DATA = pathlib.Path(os.environ["DYNAPLAN_DATA"]) if os.environ.get("DYNAPLAN_DATA") else None
WAIT_S = float(os.environ.get("DYNAPLAN_TEST_WAIT_S", 120))


def until(condition, what: str, timeout_s: float = WAIT_S):
    """Returns the first true result of `condition`."""
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        if result := condition():
            return result
        time.sleep(0.15)
    raise AssertionError(f"timed out waiting until {what}")


def reserve_port(on_cleanup) -> int:
    """Returns a port that the kernel gives to nobody else. It refuses connections until a server binds it with SO_REUSEADDR."""
    holder = socket.socket()
    on_cleanup(holder.close)
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return holder.getsockname()[1]
