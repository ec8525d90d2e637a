"""Network namespaces that have only a loopback interface. The engines listen on all addresses, and the rigs use fixed ports."""

import ctypes
import fcntl
import functools
import multiprocessing
import os
import signal
import socket
import struct
import sys
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import TypeVar

from .installation import Unavailable

CLONE_NEWUSER = 0x10000000
CLONE_NEWNET = 0x40000000
SIOCSIFFLAGS = 0x8914
IFF_UP = 1

Job = TypeVar("Job")
Result = TypeVar("Result")


def enter_network_namespace() -> None:
    """Moves this process, which must have only one thread. Without privileges, it also enters a user namespace."""
    unshare = ctypes.CDLL(None, use_errno=True).unshare
    user, group = os.geteuid(), os.getegid()
    try:
        if unshare(CLONE_NEWNET) != 0:
            if unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
            for name, text in (("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")):
                Path("/proc/self", name).write_text(text)
        with socket.socket() as control:
            fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    except OSError as error:
        raise Unavailable(f"cannot create a network namespace ({error.strerror}): "
                          "allow unprivileged user namespaces, or run with CAP_SYS_ADMIN") from error


def exit_on_sigterm() -> None:
    """Lets `with` blocks stop their processes."""
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))


def map_isolated(function: Callable[[Job], Result], jobs: Iterable[Job], at_once: int) -> Iterator[Result]:
    """Runs each job in a new process and a new namespace, and yields the results in order."""
    exit_on_sigterm()
    with multiprocessing.get_context("fork").Pool(at_once, maxtasksperchild=1) as pool:
        yield from pool.imap(functools.partial(_run_isolated, function), jobs)
        # A worker that has just been forked can miss the SIGTERM of terminate(), which then waits forever.
        pool.close()
        pool.join()


def _run_isolated(function: Callable[[Job], Result], job: Job) -> Result:
    enter_network_namespace()
    return function(job)
