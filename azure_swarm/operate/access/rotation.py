"""Rotates the shared SSH key, the SSH CA and the host keys of running hosts.

The new keys are saved in the Pulumi state before any host receives them. The old keys
are removed from the state only after every host is updated. Each step is idempotent, so
progress is not tracked per host (docs/adr/hosts.md).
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

# sshd briefly stops listening while it reloads its configuration.
_RELOAD_SECONDS = 10.0


def is_under_way(stack: Stack) -> bool:
    """Return whether an SSH key rotation has started but not finished."""
    # The CA's public key shows whether a rotation is in progress, so decrypt the state
    # only if the program has marked that key as secret.
    access = state.find_access(stack.public.export)
    if access and not isinstance(access.ca_public_key, str):
        access = stack.access
    if access is None or not ssh.is_rotating(access.ca_public_key):
        return False
    return bool(key_overlap.find_authority(stack.whole_export, access.ca_public_key))


def begin(stack: Stack) -> None:
    """Start an SSH key rotation by saving new keys in the Pulumi state.

    Raise a `ToolError` if the program supplies its own keys, or if the keys are used by
    machines that azure-swarm does not manage.
    """
    export = stack.whole_export
    authority = key_overlap.find_authority(export, stack.access.ca_public_key)
    if authority is None:
        raise operate.ToolError(
            f"The program of stack {stack.name} supplies its own SSH keys, so you must "
            "rotate them yourself. Put each new key in front of the old key in "
            "operator_private_key and ca_public_key, and run 'up'. Then install the "
            "new keys on the hosts, remove the old keys from the program, and run 'up' "
            "again."
        )

    ready = state.list_current(stack.export, "swarm:index:HostReady")
    foreign = [item["id"] for item in ready if item["inputs"].get("existing")]
    foreign += key_overlap.list_foreign_users(export, authority)
    if foreign:
        raise operate.ToolError(
            f"New keys would lock you out of {', '.join(foreign)}, because azure-swarm "
            "installs keys only on machines that it created. Give the other machines "
            "separate SSH keys first."
        )
    stack.replace_state(export, key_overlap.begin(export, authority))


def finish(stack: Stack) -> None:
    """Install the new SSH keys on all hosts, then remove the old keys from the Pulumi state.

    On failure, raise a `ToolError` that lists the hosts that may still accept the old
    key.
    """
    export = stack.whole_export
    access = stack.access
    machines = sorted(state.list_machines(stack.export))

    # Update the jump host first: the other hosts must be reachable through it with only
    # the new key.
    jump = [name for name in machines if name == access.jump_name]
    others = [name for name in machines if name not in jump]
    unfinished = machines if _rotate(stack, jump) else _rotate(stack, others)
    if unfinished:
        raise operate.ToolError(
            f"The rotation is not finished: {', '.join(unfinished)} may still accept "
            f"the old key. Run '{stack.hints.make('rotate-keys')}' or "
            f"'{stack.hints.repair}' to continue. If a host was deleted, run "
            f"'{stack.hints.make('refresh')}' first."
        )
    stack.replace_state(export, key_overlap.end(export, access))
    terminal.show("The hosts no longer accept the old keys.")


def _rotate(stack: Stack, names: Sequence[str]) -> list[str]:
    """Install the new SSH keys on hosts, and revoke the old key wherever the new keys work.

    Return the names of the hosts on which this fails.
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

    # The revocation is sent using only the new keys, which verifies that they work.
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
    """Send key updates to the hosts in parallel, and return the error messages by host."""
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
