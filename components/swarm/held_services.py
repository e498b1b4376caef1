"""Applies the rollbacks that are still in effect to the services of a `ComposeStack`."""

import dataclasses
from collections.abc import Collection, Mapping
from typing import Any

import pulumi

from azure_swarm import compose
from azure_swarm.components.host import present
from azure_swarm.components.swarm import env_values, release_record, service_images
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import ApiObject, Service, automation, databases
from azure_swarm.releases import holds, record, versions


@dataclasses.dataclass(frozen=True)
class Decision:
    """The image that a service asks for, and the rollback that overrides it, if any."""

    wanted: service_images.Wanted
    secret_parts: Collection[str]
    hold: record.Hold | None
    parts: versions.Parts
    """The restored values that replace those of the compose files."""


def decide(
    model: compose.StackSpec,
    update: release_record.Update,
    images: service_images.ServiceImages,
) -> dict[str, Decision]:
    """Declare the image of each service, and decide which services stay rolled back."""
    wanted = {key: images.declare(key) for key in model.services}
    secret_parts = {}
    candidates = {}
    for key, spec in model.services.items():
        secret_parts[key] = _list_secret_parts(spec, update)
        version = versions.make_version(spec, update.config_inputs, secret_parts[key])
        candidates[key] = holds.Candidate(
            spec["Name"],
            dataclasses.replace(version, source=wanted[key].source),
            images.get_group(key),
            is_built=model.built_by.get(key, key) in model.builds,
            is_job=Service(spec).is_job and not automation.is_enabled(spec),
            is_database=databases.is_database(spec),
        )

    held = holds.decide(
        update.record, list(candidates.values()), keeps_images=update.keeps_images
    )
    parts = {
        key: held[one.name].list_parts(one.version) if one.name in held else {}
        for key, one in candidates.items()
    }
    # Restored values are declared before any tag is resolved, so a moved tag cannot end them.
    pinned = {one.group for key, one in candidates.items() if parts[key]}
    decisions = {}
    for key, one in candidates.items():
        if one.group in pinned:
            wanted[key] = dataclasses.replace(wanted[key], follows_tag=False)
        hold = held.get(one.name)
        if not hold and _keeps_code(update, one):
            update.with_earlier_code.add(one.name)
            parts[key] = _keep_port(update.record, one)
        decisions[key] = Decision(wanted[key], secret_parts[key], hold, parts[key])
    return decisions


def suspend(mode: Mapping[str, Any], is_held: bool) -> Mapping[str, Any]:
    """Return a job's `Mode` without replicas if it is held. A global job has none to remove."""
    if is_held and "ReplicatedJob" in mode:
        return {"ReplicatedJob": {"MaxConcurrent": 0, "TotalCompletions": 0}}
    if is_held and "Replicated" in mode:
        return {"Replicated": {"Replicas": 0}}
    return mode


def report(
    stack: pulumi.Resource,
    stored: record.Record,
    name: str,
    hold: record.Hold,
    is_held: bool,
) -> None:
    """Warn that the rollback of a service continues, or that it ends."""
    if not is_held:
        reason = (
            "its application has a fix"
            if hold.is_suspended
            else "its source has changed"
        )
        pulumi.warn(f"The rollback of service '{name}' ends, because {reason}.", stack)
        return
    state = f"Service '{name}' stays rolled back to release {hold.release}"
    if hold.is_suspended:
        state = f"The one-off job '{name}' is rolled back, and does not run"
    # A hold that this update extends to a service is not on record under that name yet.
    image = hold.rejected[0].image
    owners = [
        key for key, one in stored.holds.items() if one.rejected[0].image == image
    ]
    owner = name if name in stored.holds else owners[0]
    command = env_values.make_hints().make("rollback", LIFT=True, SERVICE=owner)
    pulumi.warn(
        f"{state} until its source changes. To deploy it anyway, first run '{command}'.",
        stack,
    )


def _keeps_code(update: release_record.Update, service: holds.Candidate) -> bool:
    """True if a service keeps an image that may be older than its compose file."""
    working = update.record.list_working(service.name)
    if not working or update.request.promotion:
        return False
    is_promoted = service.is_built and update.record.promotion is not None
    is_unchanged = working[0].has_source(service.version.source)
    return update.keeps_images or (is_promoted and is_unchanged)


def _keep_port(stored: record.Record, service: holds.Candidate) -> versions.Parts:
    """Return the deployed backend port, unless a new command, variable or config may move it."""
    deployed = Service(next(iter(present.list_specs(service.name)), None))
    working, *_ = stored.list_working(service.name)
    working = dataclasses.replace(working, backend_ports=deployed.backend_ports)
    changes = working.list_changes(service.version)
    is_configured = any(part.startswith(versions.STARTUP_PARTS) for part in changes)
    if is_configured or versions.BACKEND_PORT not in changes:
        return {}
    pulumi.warn(
        f"Service '{service.name}' keeps its backend port {working.backend_ports} until the "
        "next release or promotion, because it keeps its image."
    )
    return {versions.BACKEND_PORT: working.backend_ports}


def _list_secret_parts(spec: ApiObject, update: release_record.Update) -> set[str]:
    parts = versions.list_secret_parts(
        spec, update.config_inputs, secret_texts.is_secret
    )
    if update.external_configs:
        # The state does not show which of those configs contain secret values.
        for version in update.record.list_working(spec["Name"]):
            parts |= version.hashes.keys() - version.values.keys()
    return parts
