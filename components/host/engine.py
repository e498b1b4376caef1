"""Keeps new hosts from a version of Docker's engine with which a swarm does not work."""

from collections.abc import Iterable, Iterator

import pulumi

from azure_swarm.components import inputs
from azure_swarm.components.host import present
from azure_swarm.engine_api import versions


def list_conflicts(version: str, hosts: Iterable[str]) -> Iterator[inputs.Conflict]:
    """List a faulty version, unless each of these hosts has it already.

    So a host that was lost can still be replaced.
    """
    fault = versions.find_fault(version)
    if fault is None:
        return
    for host in hosts:
        if version not in present.list_docker_versions(host):
            expected = (
                f"another version for host {host!r}, such as "
                f"{versions.RECOMMENDED!r}, since this one {fault}"
            )
            yield inputs.Conflict("docker_version", expected, version)


def warn(version: str, host: pulumi.Resource) -> None:
    """Warn if a host has a faulty version."""
    if fault := versions.find_fault(version):
        pulumi.warn(
            f"Docker {version} {fault}: set another dockerVersion, "
            f"such as {versions.RECOMMENDED}, which replaces every host.",
            host,
        )
