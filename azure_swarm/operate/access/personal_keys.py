"""Loads an operator's personal SSH key for the built-in SSH client."""

import asyncio
import base64
import contextlib
import os
import pathlib
from collections.abc import Collection

import asyncssh

from azure_swarm.boot import ssh_keys

_AGENT_SECONDS = 2


async def find(
    listed: Collection[str], closing: contextlib.AsyncExitStack
) -> asyncssh.SSHKeyPair | None:
    """Find the user's SSH key pair that matches one of the listed public keys.

    The private key must be unencrypted in ~/.ssh, or in the SSH agent. Hardware keys are
    skipped, because they need a touch for each host.
    """
    usable = [key for key in listed if not key.startswith("sk-")]
    for public in sorted(pathlib.Path.home().glob(".ssh/*.pub")):
        with contextlib.suppress(OSError, ValueError):
            if ssh_keys.strip_comment(public.read_text(encoding="utf-8")) in usable:
                private = asyncssh.read_private_key(public.with_suffix(""))
                return asyncssh.load_keypairs([private])[0]

    socket = os.environ.get("SSH_AUTH_SOCK")
    if not usable or not socket:
        return None
    with contextlib.suppress(OSError, ValueError):
        async with asyncio.timeout(_AGENT_SECONDS):
            agent = await closing.enter_async_context(asyncssh.connect_agent(socket))
            for pair in await agent.get_keys():
                data = base64.b64encode(pair.public_data).decode()
                if f"{pair.get_algorithm()} {data}" in usable:
                    return pair
    return None
