"""Which nodes have the operating system and the processor for a service's image.

Swarm does not look at images. It starts tasks only on the `Placement.Platforms` of a
spec, and Docker's client fills these in.
"""

import copy
from collections.abc import Iterable, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, constraints, modes

EXCLUSION = "NODE.PLATFORM.ARCH!="
"""The constraint that keeps a global service off an architecture, whose name follows.

Swarm ignores the case of the key, and people write it in lower case.
"""
# Nodes report the kernel's names, and images have those of Go.
_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
# The platform of an attestation in an index. It matches no node.
_ATTESTATION = "unknown/unknown"


def convert(of_image: Iterable[ApiObject]) -> list[ApiObject]:
    """Return the platforms of an image as Docker's client puts them into a spec.

    Nodes with 32-bit Arm report names such as `armv7l`, so `arm` stands for any
    architecture (moby, client/service_create.go).
    """
    converted: list[ApiObject] = []
    for platform in of_image:
        entry = {"OS": platform.get("os", "")}
        architecture = platform.get("architecture", "")
        if architecture.lower() != "arm":
            entry["Architecture"] = architecture
        converted.append(entry)
    return converted


def list_platforms(spec: ApiObject) -> list[ApiObject]:
    """List the platforms of a ServiceSpec; without any, it runs on all."""
    placement = spec["TaskTemplate"].get("Placement") or {}
    return placement.get("Platforms") or []


def get_platform(node: ApiObject) -> ApiObject:
    """Return the platform of a node; empty while it is joining."""
    description = node.get("Description") or {}
    return description.get("Platform") or {}


def supports(node: ApiObject, wanted: Sequence[ApiObject]) -> bool:
    """True if swarm starts a task with these platforms on a node.

    See swarmkit, scheduler/filter.go: PlatformFilter.
    """
    if not wanted:
        return True
    own = get_platform(node)
    if not own:
        return False

    for platform in wanted:
        has_system = platform.get("OS") in (None, "", own.get("OS"))
        has_processor = _get_architecture(platform) in ("", _get_architecture(own))
        if has_system and has_processor:
            return True
    return False


def _get_architecture(platform: ApiObject) -> str:
    name = str(platform.get("Architecture") or "")
    return _ARCHITECTURES.get(name, name)


def describe(platforms: Iterable[ApiObject]) -> str:
    """Return platforms as text, such as "linux/amd64, linux/arm64"."""
    texts = {
        f"{platform.get('OS') or 'any'}/{_get_architecture(platform) or 'any'}"
        for platform in platforms
        if platform
    }
    return ", ".join(sorted(texts - {_ATTESTATION} or texts))


def restrict(
    spec: ApiObject,
    wanted: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> dict[str, Any]:
    """Return a copy of a ServiceSpec that runs only on these platforms.

    A global service gets constraints too. Swarm would give it a task on every other
    node, which never starts, and an update would wait for that task for ever.
    """
    restricted = copy.deepcopy(dict(spec))
    template = restricted["TaskTemplate"]
    template["Placement"] = {**(template.get("Placement") or {}), "Platforms": wanted}
    if not modes.is_global(spec):
        return restricted

    present = {get_platform(node).get("Architecture") for node in nodes}
    able = [node for node in nodes if supports(node, wanted)]
    supported = {get_platform(node).get("Architecture") for node in able}
    added = [f"{EXCLUSION}{name}" for name in present - supported if name]
    if added:
        constraints.replace_constraints(restricted, [], sorted(added))
    return restricted


def lift(spec: ApiObject) -> dict[str, Any]:
    """Return a copy of a ServiceSpec that runs on all platforms."""
    lifted = copy.deepcopy(dict(spec))
    placement = lifted["TaskTemplate"].get("Placement") or {}
    placement.pop("Platforms", None)
    if exclusions := list_exclusions(placement.get("Constraints")):
        constraints.replace_constraints(lifted, exclusions, [])
    return lifted


def list_exclusions(texts: Iterable[str] | None) -> list[str]:
    """List the constraints that `restrict` has added."""
    return [text for text in texts or () if str(text).startswith(EXCLUSION)]
