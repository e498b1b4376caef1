"""Finds the releases that a swarm runs, for the first line of `status`."""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import Service
from azure_swarm.operate.health.observations import Swarm
from azure_swarm.operate.releases import records, surveys
from azure_swarm.operate.stack import pulumi_cli, release_state, takeover
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record


@dataclasses.dataclass(frozen=True)
class LiveReleases:
    """The release record compared with the swarm. It is empty if either is unavailable."""

    common: record.Release | None = None
    """The release of all applications, or None if they are at different releases."""
    by_application: Mapping[str, record.Release] = dataclasses.field(
        default_factory=dict
    )
    modified: Sequence[str] = ()
    """The services that differ from their release."""
    failed: Sequence[str] = ()
    """The services that the last update failed to deploy, unless a rollback followed."""
    is_readable: bool = True
    deployed_with: str = ""
    """The version of azure-swarm that ran the last update, if it is recorded."""
    unreleased: Sequence[str] = ()
    """The services that still have the image of an update that made no release."""
    command: str = ""
    """The command that deploys a complete release."""


def read(stack: Stack, swarm: Swarm, listed: Mapping[str, Any]) -> LiveReleases:
    """Compare the release record with a swarm, or raise a `ToolError` if it is unreadable.

    `listed` is the swarm's own list of releases, which has the history of older stacks.
    """
    services = {Service(service).name: service for service in swarm.services}
    tasks = {name: swarm.list_tasks(name) for name in services}
    survey = surveys.Survey(listed, services, tasks)
    stored = records.read(stack, survey)
    common = stored.find_running()

    by_application = {}
    expected = dict(stored.services)
    for name in sorted(set(map(record.get_application, stored.services))):
        if release := common or stored.find(stored.get_current(name)):
            by_application[name] = release
            # A rollback does not recreate a service that was removed or renamed.
            expected = record.select(release.services, name) | expected

    stated = release_state.read_versions(stack.export, stored, services)
    images = survey.images
    running = {
        name: dataclasses.replace(version, image=images[name])
        for name, version in stated.items()
        if name in services
    }
    jobs = {*survey.list_one_off(), *stored.list_suspended()}
    modified = set(record.list_changed(expected, running)) - jobs
    failed = _list_failed(stack, stored)
    return LiveReleases(
        common,
        by_application,
        sorted(modified),
        failed,
        deployed_with=stored.deployed_with,
        unreleased=[] if failed else _list_unreleased(stack, stored, sorted(modified)),
        command=stored.suggest_deployment(stack.hints),
    )


def _list_unreleased(
    stack: Stack, stored: record.Record, modified: Sequence[str]
) -> Sequence[str]:
    """List the modified services that an unfinished update has changed. A kill records none."""
    is_promoting = stored.promotion and not stored.promotion.is_complete
    is_undone = set(map(record.get_application, modified)) <= stored.rolled_back.keys()
    if takeover.was_interrupted(stack.whole_export) or (is_promoting and not is_undone):
        return modified
    return [name for name in stored.list_unreleased() if name in modified]


def _list_failed(stack: Stack, stored: record.Record) -> list[str]:
    failed = sorted({*stored.failed, *stack.swarm.incomplete})
    applications = set(map(record.get_application, failed))
    if applications and applications <= stored.rolled_back.keys():
        # Only Pulumi's history shows whether the rollback came after the failure.
        last_run = next(pulumi_cli.read_history(stack.pulumi), {})
        if last_run.get("result") != "failed":
            entries = release_state.index_services(stack.export)
            return [
                name for name in entries if release_state.is_rolling_back(entries[name])
            ]
    return failed
