"""User-data that configures hosts at first boot.

It is for cloud-init (https://cloudinit.readthedocs.io) or for Ignition.
"""

import enum
from typing import Any

from azure_swarm.boot import cloud_config, ignition
from azure_swarm.boot.cloud_config import (
    jump_host_facts,
    make_jump_host,
)
from azure_swarm.boot.host_names import add_generation
from azure_swarm.boot.software import (
    BOOT_REASONS,
    PLAIN,
    READINESS_PORT,
    READY_PATHS,
    HostKeys,
    Software,
)

__all__ = [
    "BOOT_REASONS",
    "READINESS_PORT",
    "READY_PATHS",
    "Format",
    "HostKeys",
    "Software",
    "add_generation",
    "container_host_facts",
    "jump_host_facts",
    "make_container_host",
    "make_jump_host",
]


class Format(enum.Enum):
    """The form of user-data that an image reads."""

    CLOUD_CONFIG = "cloud-config"
    IGNITION = "Ignition"


def container_host_facts(
    user: str,
    software: Software = PLAIN,
    form: Format = Format.CLOUD_CONFIG,
) -> dict[str, Any]:
    """Return the part of the user-data that all container hosts share.

    It goes into their generation.
    """
    if form is Format.IGNITION:
        return ignition.container_host_facts(user, software)
    return cloud_config.container_host_facts(user, software)


def make_container_host(
    keys: HostKeys,
    user: str,
    software: Software = PLAIN,
    form: Format = Format.CLOUD_CONFIG,
) -> str:
    """Return the user-data of a host that runs Docker; `user` is its admin user."""
    if form is Format.IGNITION:
        return ignition.make_container_host(keys, user, software)
    return cloud_config.make_container_host(keys, user, software)
