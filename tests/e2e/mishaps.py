"""Failures, caused on purpose in one sandbox. Those that last for a block are undone at its end."""

import contextlib
from collections.abc import Iterator

from azure_swarm.sandbox import store, topology
from tests.e2e import environment

_COMPOSE = "examples/shop/compose.yaml"
_API_BUILD = "    image: shop/api\n    build:\n      context: api\n"
_CUT = "PREROUTING -p tcp --dport 22 -j DROP"
_PULLS = "/var/lib/docker/tmp"


@contextlib.contextmanager
def cut_network(env: environment.Environment) -> Iterator[None]:
    """Drop SSH traffic to the jump host."""
    jump = env.find("net-jump")
    environment.docker(
        "exec", jump, "iptables", "-w", "-t", "mangle", "-I", *_CUT.split()
    )
    try:
        yield
    finally:
        environment.docker(
            "exec", jump, "iptables", "-w", "-t", "mangle", "-D", *_CUT.split()
        )


@contextlib.contextmanager
def fill_disk(env: environment.Environment, host: str) -> Iterator[None]:
    """Mount a disk of 4 KiB, which fills up immediately, where a host's engine writes
    pulled images.

    The rest of the engine's data is on this machine's own disk, which must not fill up.
    """
    container = f"{env.prefix}-{host}"
    environment.docker(
        "exec", container, "mount", "-t", "tmpfs", "-o", "size=4k", "full", _PULLS
    )
    try:
        yield
    finally:
        environment.docker("exec", container, "umount", _PULLS)


def restart_sshd(env: environment.Environment) -> None:
    """Restart the SSH server of every machine, and end its open sessions."""
    for name in env.containers():
        if any(word in name for word in ("-net-jump-", "-manager-", "-worker-")):
            environment.docker(
                "exec",
                name,
                "sh",
                "-c",
                "systemctl restart ssh; pkill -f '^sshd: azureuser'; true",
            )


@contextlib.contextmanager
def missing_digest(env: environment.Environment) -> Iterator[str]:
    """Replace the API's image with one that the registry does not have."""
    image = f"{env.outputs['registry']}/shop/api@sha256:{'0' * 64}"
    env.edit(
        _COMPOSE, lambda text: text.replace(_API_BUILD, f"    image: {image}\n", 1)
    )
    try:
        yield image
    finally:
        env.edit(
            _COMPOSE, lambda text: text.replace(f"    image: {image}\n", _API_BUILD, 1)
        )


@contextlib.contextmanager
def stop_engine(env: environment.Environment, host: str) -> Iterator[None]:
    """Stop a host's engine, and start it again at the end."""
    container = env.find(host)
    environment.docker(
        "exec", container, "systemctl", "stop", "docker.socket", "docker"
    )
    try:
        yield
    finally:
        environment.docker("exec", container, "systemctl", "start", "docker")


def delete_machine(env: environment.Environment, host: str) -> None:
    """Delete a machine with its own disk, without a shutdown, as somebody else may on Azure."""
    container = env.find(host)
    environment.docker("rm", "--force", container)
    environment.docker("volume", "rm", f"{container}-docker")
    records = store.Store(env.state / "resources.json")
    (machine,) = (
        record
        for record in records.list_of(topology.MACHINE)
        if container.endswith(record.name)
    )
    records.remove(machine.id)
