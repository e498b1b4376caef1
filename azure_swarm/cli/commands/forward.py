"""Forward a local port to a service.

Give the container's port, which does not need to be published. With 8080:80, local port
8080 is forwarded to container port 80. Press Ctrl-C to stop.

Examples:
    azure-swarm forward db 5432
    azure-swarm forward web 8080:80
"""

import re

from azure_swarm import operate
from azure_swarm.cli.commands import SERVICE, Command, Option, Subject
from azure_swarm.operate.access import openssh, tasks
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    Subject.ENTER,
    options=[
        SERVICE,
        Option(
            "--port",
            "the container's port, such as 6379, or 8080:80 for another one here",
            is_positional=True,
        ),
    ],
)

_LAST_PORT = 65535


def run(stack: Stack, service: str, port: str) -> int:
    """Forward the port to one of the service's running tasks."""
    match = re.fullmatch(r"(?:(\d+):)?(\d+)", port)
    if match is None:
        expected = "a port of the container, such as 6379, or 8080:80"
        raise operate.OptionError("PORT", expected, port)
    ports = (match[1] or match[2], match[2])
    if not all(0 < int(number) <= _LAST_PORT for number in ports):
        raise operate.OptionError("PORT", f"from 1 to {_LAST_PORT}", port)

    environment = openssh.read(stack)
    host, container = tasks.find_container(stack, service)
    return openssh.forward(environment, host, container, ports)
