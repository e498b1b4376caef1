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
    """The settings of a connection: strings, or in a Pulumi program also outputs (`SshAccess[pulumi.Input[str]]`)."""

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
    """A command whose input and output are a connection to a host's SSH, in place of a
    jump host. %h and %p in it stand for the host's name and port, as in OpenSSH.
    """
    addresses: Mapping[str, Text] | None = None
    """The hosts' private addresses by name, for a way that may not resolve names.

    `SwarmCluster` adds those of its hosts, unless this is None: then their names lead
    to them.
    """


def read_access(config: Mapping[str, Any]) -> SshAccess[str]:
    """Return the access that the provider's configuration holds; its keys are the fields in camelCase."""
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
    """Return what a connection to a host is opened to: its address, or its name for a proxy command.

    A jump host may know no names: Azure's DNS has them under a domain that Debian's
    image does not search.
    """
    if access.proxy_command:
        return host
    return (access.addresses or {}).get(host, host)


def make_config(
    access: SshAccess[str], domain: str, hosts: Sequence[str], folder: pathlib.Path
) -> str:
    """Return a configuration for OpenSSH that calls the hosts manager-0.DOMAIN and so on.

    Names without the generation still fit when a host has been replaced. The folder
    holds the files `known_hosts` and `key`.
    """
    aliases = [
        f"Host {host_names.strip_generation(host)}.{domain} {host}.{domain}\n"
        f"    HostName {find_target(access, host)}\n    HostKeyAlias {host}\n"
        for host in hosts
    ]
    proxy = f"    ProxyCommand {access.proxy_command}\n" if access.proxy_command else ""
    if access.jump_host:
        aliases.append(
            f"Host jump.{domain}\n    HostName {access.jump_host}\n"
            f"    Port {access.jump_port or PORT}\n"
            f"    HostKeyAlias {access.jump_name or access.jump_host}\n    ProxyJump none\n"
        )
        proxy = f"    ProxyJump jump.{domain}\n"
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
    """Return the line of a known_hosts file that trusts the host certificates of an authority."""
    return f"@cert-authority * {' '.join(ca_public_key.split()[:2])}"
