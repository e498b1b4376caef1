"""Replaces the shared key, the SSH authority and the keys of running hosts.

The state gets the new keys before any host, and loses the old ones after the last. Each
step can run again, and asks no record of which hosts are done (docs/adr/hosts.md).
"""

import asyncio
from collections.abc import Mapping, Sequence

from azure_swarm import operate, ssh
from azure_swarm.boot import ssh_keys
from azure_swarm.operate import terminal
from azure_swarm.operate.stack import key_overlap, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts, HostUnreachable
from azure_swarm.providers.swarm.types import host_operators, keys

# sshd does not listen for a moment while it reads its settings again.
_RELOAD_SECONDS = 10.0


def is_under_way(stack: Stack) -> bool:
    """True if a rotation has begun, and not finished."""
    # The public key says so without the state's secrets, unless a program has hidden it.
    access = state.find_access(stack.public.export)
    if access and not isinstance(access.ca_public_key, str):
        access = stack.access
    if access is None or not ssh.is_rotating(access.ca_public_key):
        return False
    return bool(key_overlap.find_authority(stack.whole_export, access.ca_public_key))


def begin(stack: Stack) -> None:
    """Write new keys into the state. Raise a `ToolError` if a host could not get them."""
    export = stack.whole_export
    authority = key_overlap.find_authority(export, stack.access.ca_public_key)
    if authority is None:
        raise operate.ToolError(
            f"The program of stack {stack.name} brings its own SSH keys, so only you "
            "can replace them: azure-swarm's docs/people.md has the steps."
        )

    ready = state.list_current(stack.export, "swarm:index:HostReady")
    foreign = [item["id"] for item in ready if item["inputs"].get("existing")]
    foreign += key_overlap.list_foreign_users(export, authority)
    if foreign:
        raise operate.ToolError(
            f"New keys would shut you out of {', '.join(foreign)}, since azure-swarm "
            "changes only its own machines: give those keys of their own first."
        )
    stack.replace_state(export, key_overlap.begin(export, authority))


def finish(stack: Stack) -> None:
    """Bring the new keys to all hosts, then take the old ones out of the state.

    Raise a `ToolError` that names the hosts which may still accept the old key.
    """
    export = stack.whole_export
    access = stack.access
    machines = sorted(state.list_machines(stack.export))

    # The jump host comes first: the new key alone must lead through it to the others.
    jump = [name for name in machines if name == access.jump_name]
    others = [name for name in machines if name not in jump]
    unfinished = machines if _rotate(stack, jump) else _rotate(stack, others)
    if unfinished:
        raise operate.ToolError(
            f"The rotation is not finished: {', '.join(unfinished)} may still accept "
            f"the old key. '{stack.hints.make('rotate-keys')}' or "
            f"'{stack.hints.make('up')}' goes on; for a host that is gone, run "
            f"'{stack.hints.make('refresh')}' first."
        )
    stack.replace_state(export, key_overlap.end(export, access))
    terminal.show("The old keys open no host any more.")


def _rotate(stack: Stack, names: Sequence[str]) -> list[str]:
    """Give hosts the new keys, and revoke the old key where the new ones work.

    Return the hosts where this fails.
    """
    access = stack.access
    authority = key_overlap.find_authority(stack.whole_export, access.ca_public_key)
    assert authority is not None
    identities = key_overlap.index_identities(stack.whole_export, authority)
    private_keys = ssh.list_private_keys(access.operator_private_key)
    new, old = map(keys.derive_public_key, private_keys)

    additions = {}
    for name in names:
        own = identities[name]
        identity = ssh_keys.make_identity(own["privateKey"], own["certificate"])
        additions[name] = [*ssh_keys.list_keys("shared", [new, old]), identity]
    failures = stack.connect(lambda hosts: _send_all(hosts, additions))

    # This request travels with the new keys alone, and so proves them.
    revocation = [
        *ssh_keys.list_keys("shared", [new]),
        *ssh_keys.list_keys("revoked", [old]),
    ]
    revocations = {name: revocation for name in names if name not in failures}
    failures |= stack.connect(
        lambda hosts: _send_all(hosts, revocations),
        key_overlap.drop_old_keys(access),
    )

    for name in names:
        terminal.log(failures.get(name, f"{name} has the new keys."))
    return sorted(failures)


async def _send_all(
    hosts: Hosts,
    requests: Mapping[str, Sequence[str]],
) -> dict[str, str]:
    """Send each host its request, and return the errors by host."""
    failures = {}

    async def send(name: str) -> None:
        waiter = waiting.Waiter(f"host '{name}'", _RELOAD_SECONDS)
        try:
            while True:
                try:
                    await host_operators.send(hosts, name, requests[name])
                    return
                except HostUnreachable as error:
                    await waiter.pause(str(error).rstrip("."))
        except kit.ResourceError as error:
            failures[name] = str(error)

    await asyncio.gather(*map(send, requests))
    return failures
