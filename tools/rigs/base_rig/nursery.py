"""Runs in an engine's interpreter. Imports the engine once, and forks a server for each order on stdin, so that replicas skip the import.

It prints `ready` after the import. An order is a line of JSON, [arguments, log, variables], and the answer is a new process group's ID.
The end of stdin, or SIGTERM, kills all groups."""

import contextlib
import gc
import json
import os
import select
import signal
import traceback
from collections.abc import Callable, Iterator
from typing import NoReturn

Server = Callable[[list[str]], None]  # gets the arguments of an order


def become(server: Server, arguments: list[str], log: str, variables: dict[str, str]) -> NoReturn:
    try:
        os.setpgid(0, 0)
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])
        os.environ.update(variables)
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        for stream in (1, 2):
            os.dup2(os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND), stream)
        server(arguments)
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(0)


def orders(signals: int) -> Iterator[bytes]:
    """The lines of stdin, until it ends or the pipe `signals` has a SIGTERM."""
    rest = b""
    while True:
        if signals in select.select([0, signals], [], [])[0]:
            if signal.SIGTERM in os.read(signals, 4096):
                return
        elif piece := os.read(0, 65536):
            *lines, rest = (rest + piece).split(b"\n")
            yield from lines
        else:
            return


def serve_orders(import_engine: Callable[[], None], server: Server) -> NoReturn:
    answers = os.dup(1)
    os.dup2(2, 1)  # The engines log to stdout.
    gc.disable()  # The import creates little garbage, so collections would only slow it down.
    import_engine()
    gc.freeze()
    gc.enable()
    for number in (signal.SIGINT, signal.SIGHUP):  # These reach the rig too, which closes stdin.
        signal.signal(number, signal.SIG_IGN)
    # A handler in Python would miss a signal that comes just before a read, or that another thread takes.
    signals, wakeup = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.set_wakeup_fd(wakeup)
    signal.signal(signal.SIGTERM, lambda *_: None)
    os.write(answers, b"ready\n")
    groups = []
    try:
        for line in orders(signals):
            mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])  # The child must not write its own to the pipe.
            if (child := os.fork()) == 0:
                for descriptor in answers, signals, wakeup:
                    os.close(descriptor)
                become(server, *json.loads(line))
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)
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
