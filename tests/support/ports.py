"""Loopback ports for servers that cannot choose their own."""

import atexit
import socket


def reserve_port() -> int:
    """A port that the kernel gives to nobody else until this process ends.

    It refuses connections until a server binds it with SO_REUSEADDR."""
    holder = socket.socket()
    atexit.register(holder.close)
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return holder.getsockname()[1]
