"""Create a Docker context and an SSH config for the swarm."""

from azure_swarm import operate
from azure_swarm.operate.access import docker_contexts, openssh
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Create a Docker context that points to the first swarm manager.

    The context is not activated, because every `docker build` and `docker compose down`
    would then run on that manager.
    """
    environment = openssh.read(stack)
    domain = environment.domain
    engine = docker_contexts.find_engine(domain)
    if engine and not engine.endswith(f".{domain}"):
        raise operate.ToolError(
            f"The Docker context {domain} already exists and points to {engine}. "
            "Remove or rename it."
        )

    openssh.install(environment)
    if not engine:
        docker_contexts.create(domain, environment.aliases[0])
    print(f"docker --context {domain} service ls")
    return 0
