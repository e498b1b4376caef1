"""Sends requests to Azure for commands that run no program.

In the sandbox, this process answers them itself, from the sandbox's records.
"""

import asyncio
import contextlib
import os
from collections.abc import AsyncIterator

from azure_swarm.operate import settings_files
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.sandbox import certificates, home


def find_subscription(stack: str, cloud: str) -> str | None:
    """Return the subscription that a stack is deployed to."""
    if cloud == "sandbox":
        return home.SUBSCRIPTION
    return settings_files.find_subscription(stack)


@contextlib.asynccontextmanager
async def open_manager(cloud: str) -> AsyncIterator[resource_manager.ResourceManager]:
    """Yield a client that sends requests with the user's login."""
    if cloud != "sandbox":
        yield resource_manager.ResourceManager()
        return

    # Imported here because every command would wait for it.
    from azure_swarm.sandbox import endpoint, plugin

    place = home.find_home(os.environ, settings_files.ROOT)
    certificates.ensure_bundle(place.folder / "ca")
    record_only = os.environ.get("SANDBOX_RECORD_ONLY") == "1"
    before = dict(os.environ)
    types = plugin.make_plugin(place, record_only=record_only).types
    server = endpoint.Endpoint(place, types)
    server.start()

    # Point the client at the sandbox, as `azure_swarm/sandbox/bin/pulumi` does for the provider.
    os.environ.update(place.make_environment({}))
    try:
        yield resource_manager.ResourceManager()
    finally:
        os.environ.clear()
        os.environ.update(before)
        await asyncio.to_thread(server.shutdown)
        server.server_close()
