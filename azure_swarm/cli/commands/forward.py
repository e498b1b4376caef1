"""Forward a local port to a service."""

import re

from azure_swarm import operate
from azure_swarm.operate.access import openssh, tasks
from azure_swarm.operate.stacks import Stack

_LAST_PORT = 65535


def run(stack: Stack, service: str, port: str) -> int:
    """Forward the port to one of the service's running tasks."""
    match = re.fullmatch(r"(?:(\d+):)?(\d+)", port)
    if match is None:
        expected = (
            "a port of the container, such as 6379, or LOCAL:CONTAINER, such as 8080:80"
        )
        raise operate.OptionError("PORT", expected, port)
    ports = (match[1] or match[2], match[2])
    if not all(0 < int(number) <= _LAST_PORT for number in ports):
        raise operate.OptionError("PORT", f"from 1 to {_LAST_PORT}", port)

    environment = openssh.read(stack)
    host, container = tasks.find_container(stack, service)
    return openssh.forward(environment, host, container, ports)
