"""Reads the release record for a command, and adds the releases that it is missing.

The program records its own updates. It cannot record services that are declared outside a
`ComposeStack` or in another language.
"""

import contextlib
import dataclasses
from collections.abc import Collection

from azure_swarm.engine_api import Service, one_off_jobs
from azure_swarm.migrations import format_2, format_3
from azure_swarm.operate import terminal
from azure_swarm.operate.releases import history, surveys, swarm_list
from azure_swarm.operate.stack import release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.releases import deployed_files, record, versions


def read(stack: Stack, survey: surveys.Survey) -> record.Record:
    """Return a cluster's release record, including releases that the Pulumi state is missing.

    Those come from the release list on the swarm and from Pulumi's update history. Raise a
    `ToolError` if the record cannot be read.
    """
    stored = release_state.read_record(stack.export)
    stored = format_3.prepend_history(swarm_list.make_record(survey.listed), stored)
    _catch_up(stack, stored, survey)
    return stored


def read_offline(stack: Stack) -> record.Record:
    """Return a cluster's release record from Pulumi's state and history, without using SSH."""
    return read(stack, surveys.Survey())


def store(stack: Stack, changed: record.Record) -> None:
    """Save the release record in the Pulumi state, unless it is unchanged or there is no swarm."""
    has_swarm = state.list_ours(stack.export, "SwarmCluster")
    if has_swarm and changed != release_state.read_record(stack.export):
        edit = release_state.Edit(stack.whole_export, stack.export)
        edit.set_record(changed)
        stack.replace_state(stack.whole_export, edit.result)


def import_missing(stack: Stack) -> None:
    """Before an update, add deployed services to the release record if it is missing them."""
    for public in stack.public.list_clusters():
        declared = release_state.find_outputs(public.export).get("declared", ())
        if _list_exported(public).keys() <= set(declared):
            continue
        (view,) = [
            one for one in stack.list_clusters() if one.cluster == public.cluster
        ]
        # This update may be the one that repairs the swarm. The import then follows it.
        if view.swarm.managers:
            with contextlib.suppress(kit.ResourceError):
                store(view, read(view, surveys.take(view)))


def is_promoted(stack: Stack) -> bool:
    """True if a cluster of the stack takes its images from a promotion."""
    views = stack.list_clusters()
    return any(release_state.read_record(view.export).promotion for view in views)


def save_build_start(stack: Stack) -> None:
    """Record `up --build` as unfinished, so that a kill does not bring the promoted images back."""
    for view in stack.list_clusters():
        stored = release_state.read_record(view.export)
        if stored.promotion:
            stored.promotion = dataclasses.replace(
                stored.promotion, is_complete=False, has_failed_build=True
            )
            store(view, stored)


def save_interrupted(stack: Stack, services: Collection[str]) -> None:
    """Record that a killed update may have run a newer version of these services."""
    for view in stack.list_clusters():
        stored = release_state.read_record(view.export)
        own = filter(stored.list_working, services)
        stored.tried_newer = sorted({*stored.tried_newer, *own})
        store(view, stored)


def save_unrecorded(stack: Stack) -> None:
    """Record the images of a killed or failed update, before the state may lose its services."""
    # Plain Pulumi discards the pending operations that show a killed job.
    has_lost_evidence = history.has_plain_failure(stack)
    for view in stack.list_clusters():
        stored = release_state.read_record(view.export)
        entries = release_state.index_services(view.export)
        deployed = release_state.read_versions(view.export, stored, {})
        lasting = [name for name in entries if not _is_job(entries[name])]
        stored.mark_mixed_files({name: deployed[name] for name in lasting})
        tried_newer = set(stored.tried_newer)
        for name, version in deployed.items():
            working = stored.find_working(name)
            if not working:
                continue
            has_failed = bool(entries[name].get("initErrors"))
            is_new = not working.is_same(version)
            has_same_image = versions.is_same_image(working.image, version.image)
            # A tag without a digest may have moved.
            has_failed_newer = has_failed and (is_new or not version.digest)
            is_unrecorded = is_new and (has_same_image or name in stored.failed)
            if has_lost_evidence or has_failed_newer or is_unrecorded:
                tried_newer.add(name)
            if has_same_image or name in (*stored.holds, *stored.failed):
                continue
            if has_failed:
                stored.failed.append(name)
            else:
                stored.unreleased[name] = version
        stored.tried_newer = sorted(tried_newer)
        store(view, stored)


def _is_job(service: release_state.Entry) -> bool:
    return one_off_jobs.is_declared(Service(state.reveal(service["inputs"]["spec"])))


def check_age(stack: Stack) -> None:
    """Warn if the swarm knows a newer release than the state, as after the import of an export.

    The state's files and promotion are then outdated. Mark the files as unknown, and the promotion
    as unfinished: `up` keeps the images.
    """
    for view in stack.list_chosen():
        stored = release_state.read_record(view.export)
        if not stored.releases or not view.swarm.managers:
            continue
        listed = swarm_list.make_record(view.ask_swarm(swarm_list.read))
        newest = listed.find(listed.newest)
        known = stored.releases[-1]
        if not newest or newest.number <= known.number:
            continue
        if format_3.awaits_import(newest, known):
            continue
        effect = "'up' deploys your checkout, even if that code was rolled back since."
        stored.files = dict.fromkeys(
            record.list_applications(stored.services), deployed_files.DeployedFiles()
        )
        if stored.promotion:
            stored.promotion = dataclasses.replace(
                stored.promotion, release=0, is_complete=False
            )
            effect = "'up' keeps the running images until the next promotion."
        store(view, stored)
        terminal.log(
            f"Warning: The state ends with release {known.number}, but the swarm lists release "
            f"{newest.number}, commit {newest.origin.title}. {effect} The releases in between "
            "are missing, so check the target of a rollback."
        )


def _catch_up(stack: Stack, stored: record.Record, survey: surveys.Survey) -> None:
    """Add the last successful Pulumi update to the release record if it is missing there."""
    exported = _list_exported(stack)
    stated = release_state.read_versions(stack.export, stored, {})
    for name, hold in stored.holds.items():
        # The spec of a held job has its rejected version, or no replicas.
        held = {version.image for version in (hold.target, *hold.rejected)}
        if hold.is_suspended and name in stated and stated[name].image in held:
            stated[name] = stored.services.get(name, hold.target)
    expected = {
        **stated,
        **{name: exported[name] for name in exported if name in stored.declared},
    }
    changed = record.list_changed(stored.services, expected)
    is_first = "data" not in release_state.find_outputs(stack.export)
    entries = release_state.index_services(stack.export)
    is_rolling_back = any(map(release_state.is_rolling_back, entries.values()))
    if not exported or not (changed or is_first) or is_rolling_back:
        return

    # `up APPLICATION` can succeed while a killed update has left another application incomplete.
    is_unfinished = stored.failed or stored.unreleased or stack.swarm.incomplete
    if is_unfinished or history.has_failed(stack):
        # Only the outputs of `Cluster.export` still describe the last successful update.
        if stored.releases or "images" not in stack.outputs:
            return
        stated = exported
    deployed = record.add_digests(stated, survey.images)
    if is_first:
        stored.declared = [
            name for name in entries if state.is_ours(entries[name]["urn"])
        ]
    stored.holds = {
        name: hold for name, hold in stored.holds.items() if name not in changed
    }
    _add_last_update(stack, stored, deployed, is_first)


def _add_last_update(
    stack: Stack,
    stored: record.Record,
    deployed: record.Services,
    is_first: bool,
) -> None:
    updates = history.list_successes(stack)
    last = next(iter(updates), {})
    if not stored.releases:
        for update in reversed(updates):
            if digests := history.read_digests(stack, update):
                promoted = format_2.make_promoted(deployed, digests)
                stored.add(history.read_origin(update), promoted)

    origin = history.read_origin(last)
    newest = stored.find(stored.newest) if stored.declared and not is_first else None
    if newest and newest.origin.time >= last.get("startTime", origin.time):
        # The program has recorded a part of this same update.
        changed = record.list_changed(stored.services, deployed)
        previous = dict.fromkeys(record.list_applications(changed), newest.number - 1)
        previous |= newest.previous
        stored.releases[-1] = dataclasses.replace(
            newest, services=deployed, previous=previous
        )
        stored.services = dict(deployed)
    stored.add(origin, deployed)
    stored.complete_current()


def _list_exported(stack: Stack) -> dict[str, versions.Version]:
    """Return each service's image from the stack outputs, as a `Version` without configuration."""
    exported = {}
    for application, images in stack.outputs.get("stacks", {}).items():
        if application not in record.BUILT_IN:
            for key, image in images.items():
                exported[f"{application}_{key}"] = versions.Version(image)
    return exported
