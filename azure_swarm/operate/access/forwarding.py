"""Reaches a registry that only its own host can reach.

During an `up`, the stack's provider forwards the ports. Other commands do it here.
"""

import asyncio
import contextlib
import threading
from collections.abc import Iterator
from concurrent import futures
from typing import Any

from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack


@contextlib.contextmanager
def forward_ports(stack: Stack) -> Iterator[None]:
    """Forward local addresses to the registry's host until the block ends.

    There is nothing to do for other registries.
    """
    targets = state.list_forwards(stack.export)
    if not targets or state.find_access(stack.export) is None:
        yield
        return

    # Imported here because `up`, which does not need it, would wait for it.
    from azure_swarm.providers.swarm.transport import forwards

    listening: futures.Future[None] = futures.Future()
    done = threading.Event()

    async def serve(hosts: Any) -> None:
        ports = forwards.Forwards(hosts, targets)
        listening.set_result(None)
        await asyncio.to_thread(done.wait)
        ports.close()

    # Serve in another thread: Pulumi must run in the main one, which gets Ctrl-C.
    with futures.ThreadPoolExecutor(1) as pool:
        serving = pool.submit(stack.connect, serve)
        futures.wait([serving, listening], return_when=futures.FIRST_COMPLETED)
        try:
            if listening.done():
                yield
        finally:
            done.set()
            serving.result()
