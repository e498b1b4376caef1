"""Applies the rollbacks that are still in effect to the services of a `ComposeStack`."""

import collections
import dataclasses
from collections.abc import Collection, Mapping

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs
from azure_swarm.components.swarm import (
    env_values,
    kept_code,
    kept_jobs,
    release_record,
    service_images,
)
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import ApiObject, Service
from azure_swarm.releases import holds, record, versions


@dataclasses.dataclass(frozen=True)
class Decision:
    """The image that a service asks for, and the rollback that overrides it, if any."""

    wanted: service_images.Wanted
    secret_parts: Collection[str]
    hold: record.Hold | None
    parts: versions.Parts
    """The restored values that replace those of the compose files."""
    is_held: pulumi.Input[bool]
    """An output if a moved tag may end the hold."""
    is_suspended: pulumi.Input[bool]


def decide(
    model: compose.StackSpec,
    update: release_record.Update,
    images: service_images.ServiceImages,
) -> dict[str, Decision]:
    """Declare the image of each service, and decide which services stay rolled back.

    Raise a `ComponentError` if new code would start without a job that is rolled back.
    """
    wanted = {key: images.declare(key) for key in model.services}
    was_promoted = bool(update.record.promotion and not update.request.promotion)
    secret_parts = {}
    candidates = {}
    for key, spec in model.services.items():
        secret_parts[key] = _list_secret_parts(spec, update)
        version = versions.make_version(spec, update.config_inputs, secret_parts[key])
        is_built = model.built_by.get(key, key) in model.builds
        candidates[key] = holds.Candidate(
            spec["Name"],
            dataclasses.replace(version, source=wanted[key].source),
            images.get_group(key),
            Service(spec),
            is_built,
            was_promoted=is_built and was_promoted,
        )

    held = holds.decide(
        update.record, list(candidates.values()), keeps_images=update.keeps_images
    )
    is_held: dict[str, pulumi.Input[bool]] = {
        key: one.name in held for key, one in candidates.items()
    }
    if not update.keeps_images:
        _refuse_skipped_jobs(model, update.record, candidates, held)
        groups: dict[str, holds.Holds] = collections.defaultdict(dict)
        for key, one in candidates.items():
            if one.name in held:
                groups[one.group][key] = held[one.name]
        is_held |= _follow_tags(images, wanted, groups.values())

    suspended = {}
    if update.keeps_images:
        suspended = kept_jobs.suspend(model, update, images, candidates, held)

    decisions = {}
    for key, one in candidates.items():
        hold = held.get(one.name)
        parts: versions.Parts = {}
        if hold and not _keeps_rejected(one, hold, images.find_kept(key)):
            parts = hold.list_parts(one.version)
            is_older = hold.replaces_image or kept_code.is_kept(update, one)
            if is_older and is_held[key] is True and versions.BACKEND_PORT not in parts:
                parts = {**parts, **kept_code.keep_ports(model, update, one, hold)}
        elif kept_code.is_kept(update, one):
            update.with_earlier_code.add(one.name)
            parts = kept_code.keep_ports(model, update, one)
            if update.keeps_images:
                parts = {**parts, **kept_code.keep_values(update.record, one)}
        update.kept_ports[one.name] = parts.get(versions.BACKEND_PORT, "")
        is_suspended = suspended.get(key, False)
        if hold and hold.is_suspended:
            is_suspended = is_held[key]
        decisions[key] = Decision(
            wanted[key], secret_parts[key], hold, parts, is_held[key], is_suspended
        )
    return decisions


def _follow_tags(
    images: service_images.ServiceImages,
    wanted: Mapping[str, service_images.Wanted],
    groups: Collection[holds.Holds],
) -> dict[str, pulumi.Output[bool]]:
    """Return whether each hold lasts, for those that a moved tag may end."""
    # Restored values are declared before any tag is resolved, so a moved tag cannot end them.
    fixed = list(filter(_restores_values, groups))
    if any(map(holds.is_incidental, fixed)):
        return {}
    lasting = {
        key: images.is_still_rejected(wanted[key], hold)
        for group in groups
        for key, hold in group.items()
        if group not in fixed and wanted[key].follows_tag
    }
    if lasting:
        has_no_fix = pulumi.Output.all(*lasting.values()).apply(all)
        for group in filter(holds.is_incidental, groups):
            lasting |= dict.fromkeys(group, has_no_fix)
    return lasting


def _restores_values(group: holds.Holds) -> bool:
    return any(hold.restores_values for hold in group.values())


def _keeps_rejected(service: holds.Candidate, hold: record.Hold, kept: str) -> bool:
    """True if a failed rollback has left an image that the restored values may not suit."""
    is_restored = not kept or versions.is_same_image(kept, hold.target.image)
    return not (is_restored or service.spec.is_job or hold.is_suspended)


def _refuse_skipped_jobs(
    model: compose.StackSpec,
    stored: record.Record,
    candidates: Mapping[str, holds.Candidate],
    held: holds.Holds,
) -> None:
    """Refuse a new image for a service that waits for a held job that has never succeeded."""
    for key, service in candidates.items():
        source = service.version.source
        is_known = any(
            one.has_source(source) for one in stored.list_working(service.name)
        )
        if service.name in held or is_known or not source:
            continue
        for job in candidates.keys() & model.depends_on.get(key, {}).keys():
            name = candidates[job].name
            hold = held.get(name)
            if (
                hold
                and hold.is_suspended
                and not holds.has_succeeded(stored, name, hold)
            ):
                raise inputs.ComponentError(
                    f"Service '{service.name}' would get a new image without '{name}', which "
                    "it depends on, and which is rolled back. Fix or revert that job. "
                    f"{_advise(stored, name, hold)}"
                )


def report(
    stack: pulumi.Resource,
    update: release_record.Update,
    spec: Service,
    decision: Decision,
    is_held: bool,
) -> None:
    """Warn that the rollback of a service continues, or that it ends."""
    stored = update.record
    name = spec.name
    hold = decision.hold or stored.holds[name]
    if not is_held:
        cause = "application" if holds.is_incidental({name: hold}) else "source"
        reason = f"because its {cause} has changed"
        pulumi.warn(f"The rollback of service '{name}' ends, {reason}.", stack)
        return
    if name in update.with_earlier_code:
        command = stored.suggest_deployment(env_values.make_hints())
        text = f"Service '{name}' keeps its image, so its rollback is unfinished."
        pulumi.warn(f"{text} To deploy a complete release, run '{command}'.", stack)
        return
    state = f"stays rolled back to release {hold.release}"
    if hold.is_suspended and not spec.is_on_every_node:
        state = "is rolled back, and does not run"
    elif name not in stored.holds:
        state = f"has a source that is rolled back, and gets the code of release {hold.release}"
    end = "its source changes"
    if hold.is_retriable:
        end = "the failed update is repeated"
    elif not decision.wanted.source and not update.keeps_images:
        end = "you lift the rollback"
    text = f"Service '{name}' {state} until {end}. {_advise(stored, name, hold)}"
    if (
        not hold.is_suspended
        and name not in (stored.find(hold.release) or stored).services
    ):
        text += " If it cannot run on that code, set its replicas to 0 until then."
    pulumi.warn(text, stack)


def _advise(stored: record.Record, name: str, hold: record.Hold) -> str:
    """Return a sentence on how to deploy the version that a hold rejects."""
    commands = env_values.make_hints()
    if hold.is_retriable:
        return f"To retry it, run '{stored.suggest_deployment(commands)}'."
    command = commands.make("rollback", LIFT=True, SERVICE=name)
    if name not in stored.holds:
        # This update extends the hold, and may rename the service that has it on record.
        application = record.get_application(name)
        command = commands.make("rollback", LIFT=True, APPLICATION=application)
    return f"To deploy it anyway, first run '{command}'."


def _list_secret_parts(spec: ApiObject, update: release_record.Update) -> set[str]:
    parts = versions.list_secret_parts(
        spec, update.config_inputs, secret_texts.is_secret
    )
    if update.external_configs:
        # The state does not show which of those configs contain secret values.
        for version in update.record.list_working(spec["Name"]):
            parts |= version.hashes.keys() - version.values.keys()
    return parts
