"""Connections to the hosts of a stack, for the time of one piece of work."""

from collections.abc import Callable
from typing import Any

from azure_swarm import operate, ssh
from azure_swarm.providers.swarm.transport.hosts import Hosts

# The type of `connect`. Tests pass a function that connects to hosts in memory.
Connect = Callable[[ssh.SshAccess[str], Callable[[Hosts], Any]], Any]


def connect(access: ssh.SshAccess[str], work: Callable[[Hosts], Any]) -> Any:
    """Run `work` on the hosts, close every connection, and return its result."""
    # Imported here so that `up` and `url`, which never connect, start sooner.
    from azure_swarm.providers.swarm.transport import ssh_hosts

    async def main() -> Any:
        hosts = ssh_hosts.SshHosts(access)
        try:
            return await work(hosts)
        finally:
            await hosts.close()

    return operate.run(main())
