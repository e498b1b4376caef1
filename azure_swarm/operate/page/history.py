"""Lists the last releases for the dashboard, with the services that each one has changed."""

import functools
from typing import Any

from azure_swarm import operate
from azure_swarm.operate.releases import records
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import origins, record

_read_subject = functools.cache(origins.read_subject)


def list_releases(stack: Stack) -> list[dict[str, Any]]:
    """List the recorded releases, the newest first. This also works during an outage."""
    try:
        stored = records.read_offline(stack)
    except operate.ToolError:
        # A finding says why.
        return []
    return [
        {
            "number": release.number,
            "time": release.origin.time,
            "commit": release.title,
            "subject": _read_subject(stack.project.folder, release.origin.commit),
            "person": release.origin.person,
            "changed": _list_changed(stored, release),
        }
        for release in reversed(stored.releases)
    ]


def _list_changed(stored: record.Record, release: record.Release) -> list[str]:
    """List the services in which a release differs from the releases that ran before it."""
    changed: list[str] = []
    for application, number in release.previous.items():
        if earlier := stored.find(number):
            old = record.select(earlier.services, application)
            new = record.select(release.services, application)
            changed += old.keys() ^ new.keys()
            changed += [
                one for one in old.keys() & new if not new[one].is_same(old[one])
            ]
    return sorted(changed)
