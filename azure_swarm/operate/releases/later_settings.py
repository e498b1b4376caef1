"""Keeps the variables that were changed after a bad release out of that release's rollback.

A rollback holds each restored value until a fix, so no `up` could deploy such a value again.
A variable that was left alone can still be reverted with its setting.
"""

import dataclasses
import itertools
from collections.abc import Sequence

from azure_swarm.releases import record, versions


def apply(
    stored: record.Record, application: str, target: record.Release
) -> record.Release:
    """Return a rollback's target with the variables that later settings have changed.

    The target is unchanged unless the rollback restores an image of the application.
    """
    history = [one for one in stored.releases if one.number >= target.number]
    newest = history[-1]
    if _has_same_images(application, target, newest):
        return target

    services = dict(target.services)
    for name in record.select(services, application).keys() & newest.services.keys():
        current = newest.services[name]
        restorable = current.list_restorable(services[name])
        kept = restorable.keys() & _list_settings(name, history)
        if parts := {part: restorable[part] for part in kept}:
            changed = services[name].roll_back(current, parts)
            services[name] = dataclasses.replace(
                services[name], hashes=changed.hashes, values=changed.values
            )
    return dataclasses.replace(target, services=services)


def _list_settings(name: str, history: Sequence[record.Release]) -> set[str]:
    """List a service's variables that changed only in releases with the same images and files."""
    application = record.get_application(name)
    alone: set[str] = set()
    with_code: set[str] = set()
    for earlier, later in itertools.pairwise(history):
        # After a rollback in between, the releases do not show which values have run.
        is_successor = later.previous.get(application, earlier.number) == earlier.number
        if not (is_successor and name in earlier.services and name in later.services):
            return set()
        changed = earlier.services[name].list_changed_variables(later.services[name])
        files = later.get_origin(application)
        has_same_files = files.has_files_of(earlier.get_origin(application))
        if has_same_files and _has_same_images(application, earlier, later):
            alone |= changed
        else:
            with_code |= changed
    return alone - with_code


def _has_same_images(
    application: str, release: record.Release, other: record.Release
) -> bool:
    images = record.select(release.images, application)
    return all(
        versions.is_same_image(image, other.images.get(name, image))
        for name, image in images.items()
    )
