"""Connects to the hosts with the operator's personal SSH key, without the stack's secrets."""

import contextlib
import dataclasses
from collections.abc import Awaitable, Callable
from typing import Any

from azure_swarm import operate, ssh, user_files
from azure_swarm.operate import settings_files, stacks
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.hosts import Hosts
lazy from azure_swarm.operate.access import personal_keys
lazy from azure_swarm.providers.swarm.transport import ssh_hosts


def open_stack(stack: Stack, view: Stack) -> Stack:
    """Read the state, and return a stack that connects with a personal key if there is one.

    `view` is `stack.public` if the command needs no secret except for logging in, and
    otherwise `stack`.
    """
    # Without a personal key, one decrypted export serves both purposes.
    if view is not stack and _may_have_operators(stack):
        importing = stacks.preload(stacks.SSH_MODULE)
        view.load()
        # Finish that import before a decryption imports the same libraries.
        importing.join()
    else:
        stack.load()
    listed = state.list_operator_keys(stack.public.export)
    access = _find_public_access(stack) if listed else None
    if access is None:
        return stack

    async def connect(work: Callable[[Hosts], Awaitable[Any]]) -> Any:
        async with contextlib.AsyncExitStack() as closing:
            if key := await personal_keys.find(listed, closing):
                login = ssh_hosts.PersonalLogin(
                    key, lambda: stack.access.operator_private_key
                )
                hosts = ssh_hosts.SshHosts(access, personal=login)
            else:
                hosts = ssh_hosts.SshHosts(stack.access)
            closing.push_async_callback(hosts.close)
            return await work(hosts)

    return view.with_connection(lambda _access, work: operate.run(connect(work)))


def _may_have_operators(stack: Stack) -> bool:
    file = stack.project.find_settings_file(stack.name)
    if not file.exists() or not settings_files.runs_our_program(stack.project.folder):
        return True
    return "operators:" in user_files.read_for_search(file)


def _find_public_access(stack: Stack) -> ssh.SshAccess[str] | None:
    """Return the SSH settings without the shared key; None if another setting is secret too."""
    access = state.find_access(stack.public.export)
    if access is None:
        return None
    access = dataclasses.replace(access, operator_private_key="")
    fields = dataclasses.asdict(access)
    return access if state.conceal(fields) == fields else None
