"""Asks registries from this machine which digest a tag means.

That is a HEAD request, which no registry counts as a pull (docs/adr/services.md).
"""

import asyncio
import os
from collections.abc import Mapping
from concurrent import futures

from azure_swarm.engine_api import names
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import image_registry

ONLY_MANAGERS = "AZURE_SWARM_ONLY_MANAGERS_RESOLVE"
"""If this variable is set, this machine asks no registry about the tag of a service."""
_SECONDS = 3.0
# When the thread of a request that nobody waits for gives up.
_LINGER = _SECONDS + 1
# On a host, these addresses are not what they are on this machine.
_LOOPBACK = ("localhost", "127.", "[::1]")


class Tags:
    """The tags of one run, which no longer asks a registry that gave no answer."""

    def __init__(self) -> None:
        self._silent: set[str] = set()

    async def find_digest(self, image: str, login: Mapping[str, str] | None) -> str:
        """Return the digest of an image's tag; empty if this machine cannot learn it."""
        server, name, tag = names.split_reference(image)
        if os.environ.get(ONLY_MANAGERS) or server.startswith(_LOOPBACK):
            return ""
        if server in self._silent:
            return ""

        def ask() -> str:
            repository = image_registry.Repository(server, name, login, seconds=_LINGER)
            return repository.find_digest(tag)

        # In the loop's few threads, the time would pass while other requests run.
        thread = futures.ThreadPoolExecutor(1)
        try:
            async with asyncio.timeout(_SECONDS):
                return await asyncio.wrap_future(thread.submit(ask))
        except TimeoutError:
            self._silent.add(server)
            return ""
        except (kit.ResourceError, LookupError, ValueError):
            # Also if the login has no password, or a proxy answers with its own page.
            return ""
        finally:
            thread.shutdown(wait=False)
