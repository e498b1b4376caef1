"""Open a shell or run a command in a service's container."""

import re
import shlex

from azure_swarm.operate.access import openssh, tasks
from azure_swarm.operate.stacks import Stack

# An image may have no shell, so a shell is used only for commands that contain shell
# metacharacters, a variable assignment, or a builtin with no executable equivalent.
_BUILTINS = (
    "[!.:]|alias|cd|command|eval|exec|exit|export|read|readonly|set|source|trap|type"
    "|ulimit|umask|unset|wait"
)
NEEDS_SHELL = re.compile(rf"[;&|<>()$`*?\[{{~#\n]|^\s*(\w+=|({_BUILTINS})(\s|$))")


def run(stack: Stack, service: str, cmd: str) -> int:
    """Run `docker exec` on the host of one of the service's running tasks."""
    environment = openssh.read(stack)
    host, container = tasks.find_container(stack, service)

    tty = "--tty " if openssh.has_terminal() else ""
    if NEEDS_SHELL.search(cmd):
        # Otherwise the host's shell would run what follows a semicolon.
        cmd = f"sh -c {shlex.quote(cmd)}"
    docker_exec = f"docker exec --interactive {tty}{container} {cmd or 'sh'}"
    return openssh.run(environment, host, docker_exec)
