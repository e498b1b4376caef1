"""The public details for connecting to a cluster with a personal key, and their cache."""

import contextlib
import dataclasses
import hashlib
import json
import os
import pathlib

from azure_swarm import ssh, user_files
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.operate.stacks import Stack


@dataclasses.dataclass(frozen=True)
class Route:
    """A cluster's SSH settings without the shared key, its hosts, and its operators' keys."""

    access: ssh.SshAccess[str]
    hosts: list[str]
    operator_keys: list[str]


def find_current(stack: Stack) -> Route | None:
    """Read a cluster's hosts, SSH settings and operators' public keys from the Pulumi state.

    Return None if there are no operator keys, or if any of these details is a Pulumi secret.
    """
    export = stack.public.export
    keys = sorted(state.list_operator_keys(export))
    access = state.find_access(export) if keys else None
    if access is None:
        return None
    access = dataclasses.replace(access, operator_private_key="")
    route = Route(access, state.list_hosts(export), keys)
    fields = dataclasses.asdict(route)
    return route if state.conceal(fields) == fields else None


def find_cached(stack: Stack) -> Route | None:
    """Return the SSH connection details that an earlier command cached, which may be outdated."""
    try:
        fields = json.loads(_locate_cache(stack).read_bytes())
        return Route(ssh.SshAccess(**fields.pop("access")), **fields)
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return None


def cache(stack: Stack, route: Route | None) -> None:
    """Cache a cluster's SSH connection details, or delete the entry. Write errors are ignored."""
    file = _locate_cache(stack)
    with contextlib.suppress(OSError):
        # An outdated proxy command must not be run.
        if route is None or route.access.proxy_command:
            file.unlink()
        else:
            file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            user_files.write_private(
                file, json.dumps(dataclasses.asdict(route)).encode()
            )


def _locate_cache(stack: Stack) -> pathlib.Path:
    """Return the cache file's path in Pulumi's home, which the sandbox and Azure do not share."""
    scope = (stack.project.folder, os.environ.get("PULUMI_BACKEND_URL"), stack.cluster)
    digest = hashlib.sha256(repr(scope).encode()).hexdigest()[:12]
    events = pulumi_cli.find_event_log(os.environ, stack.project.name, stack.name)
    return events.with_suffix(f".{digest}.route")
