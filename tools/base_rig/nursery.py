"""Runs in an engine's interpreter. Imports the engine once, and forks a server for each order on stdin, so that replicas skip the import.

It prints `ready` after the import. An order is a line of JSON, [arguments, log, variables], and the answer is a new process group's ID.
The end of stdin, or SIGTERM, kills all groups."""

import contextlib
import gc
import json
import os
import signal
import sys
import traceback
from collections.abc import Callable
from typing import NoReturn

Server = Callable[[list[str]], None]  # gets the arguments of an order


def become(server: Server, arguments: list[str], log: str, variables: dict[str, str]) -> NoReturn:
    try:
        os.setpgid(0, 0)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        os.environ.update(variables)
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        for stream in (1, 2):
            os.dup2(os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND), stream)
        server(arguments)
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(0)


def serve_orders(import_engine: Callable[[], None], server: Server) -> NoReturn:
    answers = os.dup(1)
    os.dup2(2, 1)  # The engines log to stdout.
    gc.disable()  # The import creates little garbage, so collections would only slow it down.
    import_engine()
    gc.freeze()
    gc.enable()
    for number in (signal.SIGINT, signal.SIGHUP):  # These reach the rig too, which closes stdin.
        signal.signal(number, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    os.write(answers, b"ready\n")
    groups = []
    try:
        for line in sys.stdin:
            if (child := os.fork()) == 0:
                os.close(answers)
                become(server, *json.loads(line))
            with contextlib.suppress(PermissionError):  # The child has done the same, and started another program.
                os.setpgid(child, child)
            groups.append(child)
            os.write(answers, b"%d\n" % child)
    finally:
        for group in groups:  # None has been reaped, so no ID has been reused.
            os.killpg(group, signal.SIGKILL)
        for group in groups:
            os.waitpid(group, 0)
    os._exit(0)
