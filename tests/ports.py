"""Reserves TCP ports for tests, which run in parallel."""

import atexit
import socket


def reserve() -> int:
    """Return a port that the kernel gives to nobody else until this process ends.

    The port refuses connections, until a server listens on it with SO_REUSEADDR, which
    servers set by default. A port that is merely free could be taken while a server starts.
    """
    holder = socket.socket()
    atexit.register(holder.close)
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("", 0))
    port: int = holder.getsockname()[1]
    return port
