"""Prevents new hosts from using Docker Engine versions that are known to break a swarm."""

from collections.abc import Iterable, Iterator

import pulumi

from azure_swarm import wording
from azure_swarm.components import inputs, last_update
from azure_swarm.engine_api import versions


def list_conflicts(version: str, hosts: Iterable[str]) -> Iterator[inputs.Conflict]:
    """If the Docker version is known to be faulty, report each host that does not use it yet.

    Hosts already deployed with that version are exempt, so that a lost host can still be
    replaced.
    """
    fault = versions.find_fault(version)
    if fault is None:
        return
    for host in hosts:
        if version not in last_update.list_docker_versions(host):
            expected = (
                f"another version for host {host!r}, such as "
                f"{versions.RECOMMENDED!r}, since this one {fault}"
            )
            yield inputs.Conflict("docker_version", expected, version)


def warn(version: str, host: pulumi.Resource) -> None:
    """Warn if a host uses a Docker Engine version that is known to be faulty."""
    if fault := versions.find_fault(version):
        pulumi.warn(
            f"Docker {version} {fault}: set another {wording.spell('dockerVersion')}, "
            f"such as {versions.RECOMMENDED}, which replaces every host.",
            host,
        )
