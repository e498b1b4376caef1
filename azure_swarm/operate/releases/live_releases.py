"""Finds the releases that a swarm runs, and what the last update has left unfinished."""

import dataclasses
from collections.abc import Mapping, Sequence

from azure_swarm.operate.releases import rollback_plans, surveys
from azure_swarm.operate.stack import pulumi_cli, release_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record, versions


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
    held_jobs: Sequence[str] = ()
    """The one-off jobs that a rollback keeps from running."""
    error: str = ""
    """Why the record cannot be read."""
    deployed_with: str = ""
    """The version of azure-swarm that ran the last update, if it is recorded."""
    unreleased: Sequence[str] = ()
    """The services that still have the image of an update that made no release."""
    command: str = ""
    """The command that deploys a complete release."""
    remainders: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """For each service that a rollback has left different from its release, the difference."""
    rolling_back: Sequence[str] = ()
    """The services whose rollback has started, but not finished."""

    def runs_first_release(self, service: str) -> bool:
        """True if a service runs its application's first release, which no rollback can undo."""
        application = record.get_application(service)
        release = self.by_application.get(application)
        is_first = release is not None and release.previous.get(application) == 0
        return is_first and service not in self.modified


def read(stack: Stack, survey: surveys.Survey) -> LiveReleases:
    """Compare the release record with a swarm, or raise a `ToolError` if it is unreadable."""
    planner = rollback_plans.Planner(stack, survey)
    stored = planner.record
    common = stored.find_running()

    by_application = {}
    remainders: dict[str, str] = {}
    modified = set(planner.list_deviating())
    for name in record.list_applications(stored.services):
        if release := common or stored.find_current(name):
            by_application[name] = release
            # A rollback does not recreate a service that was removed or renamed.
            modified |= record.select(release.services, name).keys() - planner.running
            remainders |= _describe_remainders(planner, release, name)

    entries = planner.entries
    rolling_back = [
        one for one in sorted(entries) if release_state.is_rolling_back(entries[one])
    ]
    failed = _list_failed(stack, stored, rolling_back)
    return LiveReleases(
        common,
        by_application,
        sorted(modified),
        failed,
        held_jobs=stored.list_suspended(),
        deployed_with=stored.deployed_with,
        unreleased=[] if failed else _list_unreleased(stored, sorted(modified)),
        command=stored.suggest_deployment(stack.hints),
        remainders={
            one: remainders[one] for one in sorted(remainders.keys() - modified)
        },
        rolling_back=rolling_back,
    )


def _describe_remainders(
    planner: rollback_plans.Planner, release: record.Release, application: str
) -> dict[str, str]:
    """Say how the services of an application differ from a release because of a rollback."""
    stored = planner.record
    remainders = {}
    for name, running in record.select(planner.running, application).items():
        hold = stored.holds.get(name)
        if name in planner.one_off:
            continue
        parts = []
        if hold and hold.release != release.number:
            parts.append(f"rolled back to release {hold.release}")
        elif name not in release.services:
            parts.append("added by a later release")
        target = (
            hold.target if hold else release.services.get(name, versions.Version(""))
        )
        if lost := running.list_lost_variables(target):
            parts.append(f"missing {', '.join(lost)}")
        if parts:
            remainders[name] = " and ".join(parts)
    return remainders


def _list_unreleased(stored: record.Record, modified: Sequence[str]) -> Sequence[str]:
    """List the modified services that an unfinished update has changed. A kill records none."""
    is_promoting = stored.promotion and not stored.promotion.is_complete
    is_undone = set(map(record.get_application, modified)) <= stored.rolled_back.keys()
    if is_promoting and not is_undone:
        return modified
    return [name for name in stored.list_unreleased() if name in modified]


def _list_failed(
    stack: Stack, stored: record.Record, rolling_back: list[str]
) -> list[str]:
    failed = sorted({*stored.failed, *stack.swarm.incomplete})
    applications = set(map(record.get_application, failed))
    if applications and applications <= stored.rolled_back.keys():
        # Only Pulumi's history shows whether the rollback came after the failure.
        last_run = next(pulumi_cli.read_history(stack.pulumi), {})
        if last_run.get("result") != "failed":
            return rolling_back
    return failed
