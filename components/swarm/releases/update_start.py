"""Starts the update of a cluster from its release record in the previous state."""

import dataclasses
import pathlib

import pulumi

import azure_swarm
from azure_swarm import compose
from azure_swarm.components import inputs, last_update
from azure_swarm.migrations import format_4
from azure_swarm.releases import exclusions, origins, record, requests, storage, updates


def begin(swarm: str, request: requests.Request) -> updates.Update:
    """Read the record of a `SwarmCluster`, and apply the options of this `up` or `promote`.

    Warn if the checkout or azure-swarm is older than the last deployment. Raise a
    `ComponentError` if the record's format is unknown.
    """
    outputs = last_update.find(storage.TYPE, storage.make_name(swarm))
    try:
        stored = storage.decode(format_4.upgrade_record(outputs))
    except storage.FormatError as error:
        raise inputs.ComponentError(str(error)) from error
    _warn_of_downgrade(stored.deployed_with)

    included = [request.application]
    if not request.covers(swarm):
        included = []
        request = dataclasses.replace(request, promotion=None, source_outputs={})
    update = dataclasses.replace(updates.begin(stored, request), included=included)
    if request.application:
        _require_same_state(request)

    deployed = record.list_applications(stored.list_known())
    commits = [
        project_commit
        for name, (project_commit, _) in stored.checkouts.items()
        if name in deployed and not update.skips(name)
    ]
    if not request.application:
        release = stored.find(max(map(stored.get_current, deployed), default=0))
        commits = [release.origin.commit if release else "", stored.checkout, *commits]
    _warn_if_missing("This checkout", pathlib.Path.cwd(), *commits)
    return update


def _require_same_state(request: requests.Request) -> None:
    """Refuse `up APPLICATION` if it would delete what another update has just added."""
    if (
        exclusions.make_hash(last_update.read_by_urn(), request)
        != request.excluded_hash
    ):
        raise inputs.ComponentError(
            "Another update has changed the stack since this command started. Nothing was "
            "changed. Run the command again."
        )


def list_sources(model: compose.StackSpec, stored: record.Record) -> list[pathlib.Path]:
    """List an application's folder, compose files and build contexts.

    Warn if they are in a repository of their own whose checkout is outdated.
    """
    if model.name in record.BUILT_IN or not model.files:
        return []
    folder = model.files[0].parent
    project_commit, own_commit = stored.checkouts.get(model.name, ["", ""])
    if own_commit != project_commit:
        _warn_if_missing(
            f"The checkout of application '{model.name}'", folder, own_commit
        )
    contexts = [pathlib.Path(build.context) for build in model.builds.values()]
    return [path.resolve() for path in (folder, *model.files, *contexts)]


def _warn_if_missing(checkout: str, folder: pathlib.Path, *commits: str) -> None:
    """Warn of the first deployed commit that a checkout does not contain."""
    for commit in dict.fromkeys(commits):
        if origins.is_commit_missing(folder, commit):
            pulumi.warn(
                f"{checkout} does not contain commit {commit[:10]}, which was deployed "
                "to this stack. This update may undo newer changes. To keep them, pull or "
                "merge that commit first."
            )
            return


def _warn_of_downgrade(deployed: str) -> None:
    installed = azure_swarm.__version__
    if storage.parse_release(installed) < storage.parse_release(deployed):
        pulumi.warn(
            f"This stack was last deployed with azure-swarm {deployed}, but you are running "
            f"{installed}. If a colleague has upgraded the project, pull their change of "
            f"requirements.txt. Otherwise, pin {deployed} there, unless you intend a downgrade."
        )
