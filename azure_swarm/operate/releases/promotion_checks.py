"""Checks that `promote` would deploy the release that the source stack has tested."""

import pathlib
from collections.abc import Iterator, Mapping

from azure_swarm import compose, operate
from azure_swarm.compose import file_trees
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import file_changes, origins, record, versions


def check_checkout(
    source: Stack,
    stored: record.Record,
    release: record.Release,
    projects: Mapping[str, compose.Project],
) -> list[str]:
    """Raise a `ToolError` if the checkout's compose files are older than a release.

    Return warnings if that is possible, but not proven.
    """
    root = source.project.folder.resolve()
    is_running = release is stored.find_running() and not stored.failed
    warnings = []
    for name in record.list_applications(release.services):
        origin = release.get_origin(name)
        files = [one.file for one in projects[name].files] if name in projects else []
        folder = root
        commit = release.origin.commit
        if files and name in release.applications:
            folder = files[0].parent
            commit = origin.files_commit or origin.commit
        # An update that changes no service makes no release, but has tested its commit too.
        tested = [commit, *(stored.checkouts.get(name, ()) if is_running else ())]
        subject = f"commit {commit[:10] or 'unknown'} of release {release.number}"
        if any(origins.contains_commit(folder, one) for one in tested):
            continue

        has_files = release.matches_files(name, root)
        if not origin.files:
            has_files = all(origins.matches_commit(commit, file) for file in files)
        is_missing = origins.is_commit_missing(folder, commit)
        if is_missing and not has_files:
            raise operate.ToolError(
                f"This checkout does not contain {subject}, and the compose files of {name} "
                "are not known to match. The new code could run without its migration or "
                "other services. Pull that commit. If it was squashed or rebased, first "
                f"deploy this checkout with '{source.hints.make('up')}'."
            )
        if is_missing:
            warnings.append(
                f"This checkout does not contain {subject}. The compose files of {name} "
                "match, but settings and mounted files may be outdated."
            )
        elif not has_files:
            warnings.append(
                f"Git cannot tell whether this checkout contains {subject}. The compose "
                f"files of {name} may be outdated."
            )
    return warnings


def check_files(
    stack: Stack,
    stored: record.Record,
    release: record.Release,
    projects: Mapping[str, compose.Project],
    *,
    use_checkout: bool,
) -> Iterator[str]:
    """Raise a `ToolError` if the checkout would give a stack other files than a release has.

    With `use_checkout`, yield warnings instead. `stored` is the record of the source stack.
    """
    root = stack.project.folder.resolve()
    for name in sorted(projects.keys() & release.applications.keys()):
        tested = _list_tested_files(stored, release, name)
        changes = [_list_edits(origin, projects[name], root) for origin in tested]
        if not all(changes):
            continue
        fact = (
            f"These files of {name} have changed since release {release.number}: "
            f"{', '.join(file_changes.show(changes[0], root))}."
        )
        if use_checkout:
            yield f"{fact} Check that their ports, commands and migrations suit its code."
            continue
        restore = file_changes.advise_restoring(tested[0], changes[0], root)
        raise operate.ToolError(
            f"{fact} They were not tested with its code. To promote the release as it was "
            f"tested, first {restore}. To deploy these edits too, add "
            f"{stack.hints.option('USE_CHECKOUT', True)}."
        )


def _list_tested_files(
    stored: record.Record, release: record.Release, application: str
) -> list[origins.Origin]:
    """List the sets of files with which an application of a release has run."""
    tested = release.list_file_sets(application)
    deployed = stored.files.get(application)
    is_running = release is stored.find_running() and not stored.failed
    # During a rollback, the deployed files are those of the rejected release.
    is_current = is_running and application not in stored.rolled_back
    if deployed and deployed.origin.files and is_current and not deployed.is_mixed:
        return [deployed.origin, *tested]
    return tested


def _list_edits(
    origin: origins.Origin, project: compose.Project, root: pathlib.Path
) -> list[str]:
    """List the changed files of an origin, unless only its own stack reads them."""
    changed = file_changes.list_changed(origin, root)
    inputs = file_changes.list_inputs(project)
    for path in changed:
        place = file_trees.locate(root / path)
        if any(map(place.is_relative_to, inputs)):
            return changed
    return []


def refuse_rejected(
    source: Stack,
    stored: record.Record,
    current: record.Record,
    wanted: Mapping[str, str],
) -> None:
    """Raise a `ToolError` if a promotion would deploy an image that its source has rolled back.

    `wanted` has each service's image source. `current` is the record of the promoted stack.
    """
    for name, image in wanted.items():
        is_running = current.services.get(name, versions.Version("")).has_source(image)
        own = current.holds.get(name)
        if is_running or (own and own.rejects(image)):
            continue
        held = record.select(stored.holds, record.get_application(name))
        for owner, hold in held.items():
            restored = stored.get_restored(hold).get(name, hold.target)
            if hold.rejects(image) and not restored.has_source(image):
                raise _make_refusal(source, name, owner)


def refuse_rejected_files(
    source: Stack,
    stored: record.Record,
    current: record.Record,
    projects: Mapping[str, compose.Project],
) -> None:
    """Raise a `ToolError` if the checkout may have values or a job that the source rolled back."""
    checkout = origins.read_checkout(source.project.folder)
    services = {f"{name}_{key}" for name in projects for key in projects[name].services}
    for name in sorted((stored.holds.keys() & services) - current.holds.keys()):
        hold = stored.holds[name]
        is_added = hold.is_suspended and name not in stored.get_restored(hold)
        earlier = [one.origin for one in stored.releases if one.number <= hold.release]
        is_earlier = any(one.commit == checkout.commit for one in earlier)
        if (hold.restores_values or is_added) and (checkout.dirty or not is_earlier):
            raise _make_refusal(source, name, name)


def _make_refusal(source: Stack, name: str, held: str) -> operate.ToolError:
    lift = source.hints.make("rollback", LIFT=True, SERVICE=held)
    return operate.ToolError(
        f"Service {name} could get a version that stack {source.name} has rolled "
        f"back. Fix or revert the change, run '{source.hints.make('up')}', and "
        f"promote that release. To deploy it anyway, first run '{lift}'."
    )


def list_build_variables(source: Stack, project: compose.Project) -> Iterator[str]:
    """Yield a warning if build arguments of an application take values from variables."""
    variable = set()
    for document in project.files:
        for service in document.get(("services",)) or ():
            written = document.get(("services", service, "build", "args")) or {}
            if isinstance(written, list):
                pairs = [str(entry).partition("=") for entry in written]
                written = {key: value if sign else None for key, sign, value in pairs}
            for key, value in written.items():
                # An argument without a value takes the variable of the same name.
                if value is None or "$" in str(value).replace("$$", ""):
                    variable.add(str(key))
    if variable:
        yield (
            f"These build arguments of {project.stack} use variables, and keep the values of "
            f"stack {source.name}: {', '.join(sorted(variable))}. If a value differs between "
            "stacks, let the application read it at runtime."
        )
