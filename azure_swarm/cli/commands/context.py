"""Create a docker context for the swarm, and let `ssh` know its hosts."""

from azure_swarm import operate
from azure_swarm.cli.commands import Command
from azure_swarm.operate.access import docker_contexts, openssh
from azure_swarm.operate.stacks import Stack

COMMAND = Command()


def run(stack: Stack) -> int:
    """Create a context whose engine is the first manager.

    It is not selected: every `docker build` and `docker compose down` would work there.
    """
    environment = openssh.read(stack)
    domain = environment.domain
    engine = docker_contexts.find_engine(domain)
    if engine and not engine.endswith(f".{domain}"):
        raise operate.ToolError(
            f"The docker context {domain} exists already and leads to {engine}: "
            "remove or rename it."
        )

    openssh.install(environment)
    if not engine:
        docker_contexts.create(domain, environment.aliases[0])
    print(f"docker --context {domain} service ls")
    return 0
