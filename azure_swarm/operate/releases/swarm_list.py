"""Reads and writes the release list that is stored in a label of a swarm config.

The list is a copy of the release record in the Pulumi state, without the services'
configuration. It shows that a state is outdated, and a state without a record gets its
history from it.
"""

import dataclasses
import json
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.types import objects
from azure_swarm.releases import origins, record, storage, versions

_NAME = "azure-swarm-releases"
_LABEL = "azure-swarm.releases"


async def read(client: SwarmClient) -> dict[str, Any]:
    """Return the release list that is stored on the swarm; empty if there is none."""
    config = await _find_config(client)
    return json.loads(config["Spec"]["Labels"][_LABEL]) if config else {}


def make_record(listed: Mapping[str, Any]) -> record.Record:
    """Convert the release list that is stored on the swarm into a release record."""
    converted = record.Record()
    for fields in listed.get("releases", ()):
        services = {
            name: versions.Version(image) for name, image in fields["images"].items()
        }
        is_current = fields["number"] == listed["current"] > listed["fallback"]
        before = listed["fallback"] if is_current else converted.newest
        earlier = converted.find(before)
        changed = record.list_changed(earlier.services if earlier else {}, services)
        previous = dict.fromkeys(map(record.get_application, changed), before)
        origin = storage.make(origins.Origin, fields)
        converted.releases.append(
            record.Release(fields["number"], origin, services, previous)
        )

    if current := converted.find(listed.get("current", 0)):
        converted.services = dict(current.services)
        undone = record.list_changed(current.services, converted.releases[-1].services)
        applications = map(record.get_application, undone)
        converted.rolled_back = dict.fromkeys(applications, current.number)
    return converted


def write(stack: Stack, source: record.Record, one_off: Sequence[str]) -> None:
    """Copy the release history to the swarm."""
    running = source.find_running() or source.releases[-1]
    is_newest = running.number == source.newest
    listed = {
        "releases": [make_row(release) for release in source.releases],
        "current": running.number,
        "fallback": max(running.previous.values(), default=0)
        if is_newest
        else running.number,
        "once": one_off,
    }
    labels = {_LABEL: json.dumps(listed)}

    async def store(client: SwarmClient) -> None:
        if config := await _find_config(client):
            path = f"/configs/{config['ID']}"
            await client.change(path, lambda spec: spec.update(Labels=labels))
        else:
            # A config must have data, and only its labels can change. This is a newline.
            body = {"Name": _NAME, "Labels": labels, "Data": "Cg=="}
            await client.request("POST", "/configs/create", body=body)

    stack.ask_swarm(store)


def make_row(release: record.Release) -> dict[str, Any]:
    """Return a release's number, time, commit, author and images for the swarm's release list."""
    origin = dataclasses.asdict(release.origin)
    del origin["files"], origin["files_commit"], origin["mounted"]
    return {**origin, "number": release.number, "images": release.images}


async def _find_config(client: SwarmClient) -> ApiObject | None:
    return (await objects.find_by_name(client, "/configs", _NAME)).get(_NAME)
