"""Finds the `VOLUME` paths of each service's image, before any image is built or pulled.

The result depends on the previous state. It remembers the paths of each image reference, so
that all machines agree and a preview does not use up a registry's pull limit.
"""

import dataclasses
import hashlib
from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm import compose, plugins
from azure_swarm.components import last_update
from azure_swarm.compose import build_reads, dockerfiles
from azure_swarm.engine_api import databases, mounts

OUTPUT = "imageVolumes"
"""The output of a `ComposeStack` that stores the result of `make_record`."""
_STACK = "azure-swarm:components:ComposeStack"


@dataclasses.dataclass(frozen=True)
class Access:
    """The credentials (user:password) and CA certificates of other registries, by server.

    `recorded` holds the images' `VOLUME` paths from a stack's state, for callers outside that
    stack's Pulumi program.
    """

    accounts: Mapping[str, pulumi.Input[str]] = dataclasses.field(
        default_factory=dict, repr=False
    )
    authorities: Mapping[str, str] = dataclasses.field(default_factory=dict)
    recorded: Mapping[str, list[str]] = dataclasses.field(default_factory=dict)
    provider: pulumi.ProviderResource | None = None
    """The swarm provider that reads the images, or None for the default provider."""
    pull: bool = False
    """Whether to read every image again, because `up --pull` may move its tag."""


def read(model: compose.StackSpec, access: Access) -> None:
    """Find the `VOLUME` paths of each service's image, and store them in `model.image_volumes`."""
    stages = {key: dockerfiles.read_service_stage(model, key) for key in model.services}

    result = model.image_volumes
    images = {stage.base for stage in stages.values() if stage.base}
    found = _recall(images, access.recorded or _read_record("images"))
    result.health_checks.update(_recall(images, _read_record("healthChecks")))
    unknown = images if access.pull else images - found.keys()
    incomplete = images - result.health_checks.keys()
    # The base of any stage may have `ONBUILD` instructions.
    bases = {
        base
        for build in model.builds.values()
        for base in build_reads.find(build).bases
    }
    result.has_triggers.update(_recall(bases, _read_record("triggers")))
    incomplete |= bases if access.pull else bases - result.has_triggers.keys()
    for image, paths in look_up(sorted(unknown | incomplete), access).items():
        if image in bases:
            result.has_triggers[image] = paths["hasTriggers"]
        if image not in images:
            continue
        result.health_checks[image] = paths["healthCheck"]
        if image in unknown:
            found[image] = paths["volumes"]

    result.by_image.update(found)
    for key, stage in stages.items():
        inherited = found.get(stage.base, databases.list_usual_volumes(stage.base))
        result.by_service[key] = sorted({*stage.volumes, *inherited})
        if not stage.is_complete or (stage.base and stage.base not in found):
            result.unchecked.append(key)


def _recall(images: set[str], recorded: Mapping[str, Any]) -> dict[str, Any]:
    """Return the recorded property of each image that has one."""
    return {name: recorded[_hash(name)] for name in images if _hash(name) in recorded}


def look_up(images: Sequence[str], access: Access) -> dict[str, Any]:
    """Return what `listImagePaths` reports about each readable image; nothing in mocks."""
    if not images or not plugins.is_run_by_pulumi():
        return {}
    plugins.provide()
    # An output may belong to a resource that does not exist yet.
    accounts = {
        key: text for key, text in access.accounts.items() if isinstance(text, str)
    }
    arguments = {
        "images": list(images),
        "accounts": pulumi.Output.secret(accounts),
        "authorities": list(access.authorities.values()),
    }
    options = pulumi.InvokeOptions(provider=access.provider)
    result = pulumi.runtime.invoke("swarm:index:listImagePaths", arguments, options)
    return dict(result.value or {})


def describe_unchecked(services: Sequence[str]) -> str:
    """Return the message for services whose images could not be read."""
    return (
        f"The images of {', '.join(services)} were not checked for VOLUME paths, because "
        "they could not be read here. After a deployment, 'status' shows any such path."
    )


def make_record(model: compose.StackSpec) -> dict[str, Any]:
    """Return each image's `VOLUME` paths and each service's anonymous volumes, for the state.

    Services whose images could not be read are omitted.
    """
    found = model.image_volumes
    anonymous = {}
    for key, paths in found.by_service.items():
        spec = model.services[key]
        if key not in found.unchecked:
            anonymous[spec["Name"]] = sorted(set(paths) - mounts.index(spec).keys())
    images = {_hash(image): paths for image, paths in found.by_image.items()}
    checks = {_hash(image): check for image, check in found.health_checks.items()}
    triggers = {_hash(image): value for image, value in found.has_triggers.items()}
    return {
        "images": images,
        "anonymous": anonymous,
        "healthChecks": checks,
        "triggers": triggers,
    }


def may_be_anonymous(service: str, path: str) -> bool:
    """True if a deployed service's image may have created an anonymous volume at a path.

    The result is also True if the previous state has no record of the service's volumes.
    """
    return path in _read_record("anonymous").get(service, [path])


def is_new(image: str) -> bool:
    """True if the previous state records images, but not this image reference."""
    recorded = _read_record("images")
    return bool(recorded) and _hash(image) not in recorded


def _read_record(part: str) -> dict[str, Any]:
    merged: dict[str, Any] = {}
    for state in last_update.list_states(_STACK):
        merged |= state.get(OUTPUT, {}).get(part, {})
    return merged


def _hash(image: str) -> str:
    """Hash an image reference for the state, because it may contain a value from an env file."""
    return hashlib.sha256(image.encode()).hexdigest()[:16]
