"""Decides which services an update keeps rolled back (docs/adr/releases.md).

The record stores a hold for each service, but services with one source share their fate.
"""

import collections
import dataclasses
from collections.abc import Collection, Mapping, Sequence

from azure_swarm.engine_api import automation, databases, one_off_jobs, routing
from azure_swarm.releases import record, updates, versions
from azure_swarm.releases.plans import Candidate

Holds = dict[str, record.Hold]


def decide(update: updates.Update, candidates: Collection[Candidate]) -> Holds:
    """Return the holds of one application's services in this update.

    An update that keeps the running images deploys no fix, so it ends no hold.
    """
    stored = update.record
    groups = collections.defaultdict(list)
    for candidate in candidates:
        groups[candidate.group].append(candidate)

    declared = {candidate.name for candidate in candidates}
    decided = [_decide_group(update, group, declared) for group in groups.values()]
    held = {name: hold for holds in decided for name, hold in holds.items()}
    has_fix = bool(declared.intersection(stored.holds) - held.keys())
    has_only_jobs = all(hold.is_suspended for hold in held.values())
    if not update.keeps_images and (has_fix or has_only_jobs):
        for holds in filter(ends_with_any_fix, decided):
            for name, hold in holds.items():
                if not _is_held_elsewhere(stored, name, hold):
                    del held[name]
    return held


def ends_with_any_fix(group: Mapping[str, record.Hold]) -> bool:
    """True if a source's holds end with the first fix in its application.

    That is so for jobs, which the fixed code may need, and for a mere rebuild of the same code.
    """
    return all(hold.is_suspended or _is_rebuild(hold) for hold in group.values())


def has_succeeded(stored: record.Record, name: str, hold: record.Hold) -> bool:
    """True if the version that a hold rejects was deployed successfully before."""
    history = [stored.unreleased, *(release.services for release in stored.releases)]
    rejected = hold.rejected[0]
    return any(
        versions.is_same_hash(version.code, rejected.code)
        and not version.list_restorable(rejected)
        for services in history
        if (version := services.get(name))
    )


def list_lifted(stored: record.Record, names: Collection[str]) -> list[str]:
    """List the services whose holds end together with those of the given services."""
    lifted = set()
    for name in stored.holds.keys() & names:
        own = record.select(stored.holds, record.get_application(name))
        lifted |= {name} | {key for key in own if _is_shared(own[key], own[name])}
        others = [own[key] for key in own.keys() - lifted if not own[key].is_suspended]
        for key, hold in own.items():
            if hold.is_suspended and not any(_is_shared(hold, one) for one in others):
                lifted.add(key)
    return sorted(lifted)


def _decide_group(
    update: updates.Update, group: Sequence[Candidate], declared: Collection[str]
) -> Holds:
    """Return the holds of the services that have one source."""
    stored = update.record
    held = {}
    is_fixed = False
    for member in group:
        hold = stored.holds.get(member.name)
        if hold and (update.keeps_images or _is_rejected(update, hold, member)):
            rejected = [one.add_aliases(member.version) for one in hold.rejected]
            held[member.name] = dataclasses.replace(hold, rejected=rejected)
        elif hold and hold.applies_to_source(member.version.source):
            # The code is still the rejected one, but a restored value was edited. That counts as
            # a fix for all services with this source.
            is_fixed |= hold.replaces_image
    if is_fixed:
        return {name: held[name] for name in held if not held[name].replaces_image}

    shared = [hold for hold in held.values() if hold.replaces_image]
    for member in group:
        others = [*shared, *_list_matching(stored, member, declared)]
        is_due = others and member.name not in held
        if is_due and (hold := _extend(stored, others, member, declared)):
            held[member.name] = hold
    return held


def _is_rejected(update: updates.Update, hold: record.Hold, member: Candidate) -> bool:
    """True if a service asks for a version that its hold rejects."""
    source = member.version.source
    if update.was_promoted and not hold.target.has_source(source):
        # An edited value may belong to a fix or revert whose code is not promoted yet.
        return hold.rejects(source)
    return hold.applies_to(member.version)


def _list_matching(
    stored: record.Record, member: Candidate, declared: Collection[str]
) -> list[record.Hold]:
    """List the holds that reject a service's source under another name."""
    is_new = member.name not in stored.services
    application = record.get_application(member.name)
    # Other applications may use the same public image for another purpose.
    known = stored.holds
    if not (is_new and member.is_built):
        known = record.select(known, application)
    return [
        hold
        for name, hold in known.items()
        if name != member.name
        and hold.rejects(member.version.source)
        and (hold.replaces_image or (is_new and name not in declared))
    ]


def _extend(
    stored: record.Record,
    others: Sequence[record.Hold],
    member: Candidate,
    declared: Collection[str],
) -> record.Hold | None:
    """Return a hold for a service whose source is held elsewhere; None if it is unaffected.

    The service returns to its version in the restored release. If it had none, it follows the
    most similar held service, which after a rename is its former self.
    """
    wanted = member.version
    # A suspended job may have no older image, so it is a model only for another job.
    suitable = [
        hold
        for hold in others
        if not hold.is_suspended or _is_job(stored, hold, member, hold.target)
    ]
    model = min(
        suitable or others, key=lambda hold: len(wanted.list_changes(hold.rejected[0]))
    )
    target = stored.get_restored(model).get(member.name)
    if databases.is_database(member.spec.source) and member.name in stored.services:
        return None
    if target is None:
        parts = model.list_parts(wanted)
        if not (parts or model.replaces_image or (model.is_suspended and suitable)):
            return None
        parts = {**_find_former_port(stored, model, member, declared), **parts}
        target = wanted.roll_back(model.target, parts)
    elif model.spares(target, wanted.source):
        return None

    rejected = _list_rejected(model, wanted, target)
    if earlier := stored.holds.get(member.name):
        rejected += [one for one in earlier.rejected if one not in rejected]
    return record.Hold(
        model.release, target, rejected, _is_job(stored, model, member, target)
    )


def _list_rejected(
    model: record.Hold, wanted: versions.Version, target: versions.Version
) -> list[versions.Version]:
    """Return the images that `model` rejects, with the values of the service that follows it."""
    # If only the compose files had changed, an edit since then may have fixed these values.
    is_edited = not any(one.has_content(wanted.source) for one in model.rejected)
    undone = target if is_edited and _is_rebuild(model) else wanted
    return [version.take_values(undone) for version in model.rejected]


def _find_former_port(
    stored: record.Record,
    model: record.Hold,
    member: Candidate,
    declared: Collection[str],
) -> versions.Parts:
    """Return the backend port that the restored code had under a service's former name.

    Several sites may share one source, so the former service must have had the same routes.
    """
    routed = routing.list_names(member.version.backend_ports)
    own = record.select(stored.get_restored(model), record.get_application(member.name))
    for name, former in own.items():
        is_renamed = name not in declared and former.has_source(model.target.source)
        is_renamed &= routing.list_names(former.backend_ports) == routed
        is_moved = versions.BACKEND_PORT in former.list_changes(member.version)
        if is_renamed and is_moved and not member.version.port_parts:
            return {versions.BACKEND_PORT: former.backend_ports}
    return {}


def _is_job(
    stored: record.Record,
    model: record.Hold,
    member: Candidate,
    target: versions.Version,
) -> bool:
    """True if a service that follows the hold `model` is known to be a one-off job."""
    spec = member.spec
    if automation.is_enabled(spec.source) or not one_off_jobs.is_declared(spec):
        return False
    # A worker may have `restart: "no"` too, so rely on how the rollback has treated it.
    if recorded := stored.services.get(member.name):
        was_left = member.name in stored.get_restored(model)
        return spec.is_job or (was_left and recorded.differs_from(target))
    is_renamed = not model.rejected[0].list_restorable(member.version)
    return spec.is_job or (model.is_suspended and is_renamed)


def _is_shared(hold: record.Hold, other: record.Hold) -> bool:
    """True if two holds may reject the image of one source.

    A hold may have only digests, as with `imagesFrom`, which do not show their source.
    """
    if not all(one.replaces_image or one.is_suspended for one in (hold, other)):
        return False
    return any(
        one.has_source(two.source) or not (one.code and two.code)
        for one in hold.rejected
        for two in other.rejected
    )


def _is_held_elsewhere(stored: record.Record, name: str, hold: record.Hold) -> bool:
    """True if another application has rolled back the code that a service's hold rejects."""
    own = record.select(stored.holds, record.get_application(name))
    return any(
        other.rejects(hold.rejected[0].source) and not ends_with_any_fix({key: other})
        for key, other in stored.holds.items()
        if key not in own
    )


def _is_rebuild(hold: record.Hold) -> bool:
    """True if a hold rejects only other builds of the restored code, as after a compose edit."""
    target = hold.target
    return not hold.restores_values and all(
        target.code
        and versions.is_same_hash(one.code, target.code)
        and not one.has_content(target.source)
        for one in hold.rejected
    )
