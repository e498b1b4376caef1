"""SSH access to hosts: through a jump host, by a proxy command, or directly. Pure.

Every connection trusts the host certificates of the cluster's authority and nothing else.
"""

import dataclasses
import pathlib
from collections.abc import Mapping, Sequence
from typing import Any, Generic, TypeVar

from azure_swarm.boot import host_names

ADMIN_USER = "azureuser"
PORT = 22

Text = TypeVar("Text")


@dataclasses.dataclass(frozen=True, kw_only=True)
class SshAccess(Generic[Text]):
    """The settings of a connection.

    They are strings, or in a Pulumi program also outputs: `SshAccess[pulumi.Input[str]]`.
    """

    ca_public_key: Text
    """The authority that signed the hosts' certificates."""
    operator_private_key: Text = dataclasses.field(repr=False)
    """The operator's private key in OpenSSH form."""
    user: Text | str = ADMIN_USER
    """The user on jump host and hosts.

    On hosts, it must be in the group docker and may use sudo.
    """
    jump_host: Text | None = None
    """The jump host's address."""
    jump_port: int | None = None
    """The jump host's SSH port; 22 if absent."""
    jump_name: Text | None = None
    """The principal in the jump host's certificate; the address if absent."""
    proxy_command: Text | None = None
    """A command that connects to a host's SSH, in place of a jump host.

    Its input and output are the connection. %h and %p in it stand for the host's name
    and port, as in OpenSSH.
    """
    addresses: Mapping[str, Text] | None = None
    """The hosts' private addresses by name, for a route that may not resolve names.

    `SwarmCluster` adds the addresses of its hosts. If this is None, it adds none, and
    hosts are reached by name.
    """


def read_access(config: Mapping[str, Any]) -> SshAccess[str]:
    """Return the access that the provider's configuration holds.

    The keys of the configuration are the fields in camelCase.
    """
    return SshAccess(
        ca_public_key=config["caPublicKey"],
        operator_private_key=config["operatorPrivateKey"],
        user=config["user"],
        jump_host=config.get("jumpHost") or None,
        jump_port=int(config.get("jumpPort") or PORT),
        jump_name=config.get("jumpName") or None,
        proxy_command=config.get("proxyCommand") or None,
        addresses=config.get("addresses"),
    )


def find_target(access: SshAccess[str], host: str) -> str:
    """Return where to connect: a host's address, or its name for a proxy command.

    A jump host may be unable to resolve names: Azure's DNS has them under a domain that
    Debian's image does not search.
    """
    if access.proxy_command:
        return host
    addresses = access.addresses or {}
    return addresses.get(host, host)


def make_config(
    access: SshAccess[str],
    domain: str,
    hosts: Sequence[str],
    folder: pathlib.Path,
) -> str:
    """Return an OpenSSH configuration that calls the hosts manager-0.DOMAIN and so on.

    Names without the generation still fit when a host has been replaced. The folder
    holds the files `known_hosts` and `key`.
    """
    aliases = []
    for host in hosts:
        logical_name = host_names.strip_generation(host)
        aliases.append(
            f"Host {logical_name}.{domain} {host}.{domain}\n"
            f"    HostName {find_target(access, host)}\n"
            f"    HostKeyAlias {host}\n"
        )

    if access.jump_host:
        aliases.append(
            f"Host jump.{domain}\n"
            f"    HostName {access.jump_host}\n"
            f"    Port {access.jump_port or PORT}\n"
            f"    HostKeyAlias {access.jump_name or access.jump_host}\n"
            "    ProxyJump none\n"
        )
        proxy = f"    ProxyJump jump.{domain}\n"
    elif access.proxy_command:
        proxy = f"    ProxyCommand {access.proxy_command}\n"
    else:
        proxy = ""

    files = str(folder).replace("%", "%%")
    return f"""\
{"".join(aliases)}Host *.{domain}
    User {access.user}
    IdentityFile "{files}/key"
    IdentitiesOnly yes
    IdentityAgent none
    UserKnownHostsFile "{files}/known_hosts"
    GlobalKnownHostsFile /dev/null
    StrictHostKeyChecking yes
    ServerAliveInterval 15
{proxy}"""


def make_known_hosts(ca_public_key: str) -> str:
    """Return the line of known_hosts that trusts an authority's host certificates."""
    key_without_comment = " ".join(ca_public_key.split()[:2])
    return f"@cert-authority * {key_without_comment}"
