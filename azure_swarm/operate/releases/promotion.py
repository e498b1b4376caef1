"""Chooses the images that `promote` takes from a release of another stack."""

import itertools
from collections.abc import Mapping

from azure_swarm import compose, operate
from azure_swarm.compose import pulumi_files
from azure_swarm.engine_api import databases
from azure_swarm.operate import env_settings, settings_files
from azure_swarm.operate.releases import history, image_plans, records
from azure_swarm.operate.stack import passphrase, release_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record, requests, versions
lazy from azure_swarm.components import inputs
lazy from azure_swarm.components.swarm import compose_stack
lazy from azure_swarm.components.swarm.variables import secret_values
lazy from azure_swarm.operate import program_values

FROM = "imagesFrom"
_RECENT_UPDATES = 50


def make_promotion(
    stack: Stack,
    source: Stack,
    source_record: record.Record,
    release: record.Release,
    written: Mapping[str, str],
) -> record.Promotion:
    """Choose the image digests that a stack takes from a release of the source stack.

    `written` maps each service to its image in the compose files, or to an empty string if the
    image is built. Raise a `ToolError` if the release is missing one of the built images.
    """
    built = [name for name, image in written.items() if not image]
    copyable = _list_built(source, source_record, release)
    if missing := [service for service in built if service not in copyable]:
        raise operate.ToolError(
            f"Release {release.number} of stack {source.name} has no image of "
            f"{', '.join(missing)}. Run '{source.hints.make('up')}' first."
        )

    stored = release_state.read_record(stack.export)
    running = records.read_offline(stack).services
    specs = stack.swarm.services
    database_images = {
        name: running[name].image
        for name in running.keys() & specs.keys()
        if databases.is_database({**specs[name], "Name": name})
    }
    digests = _list_digests(source_record, release, database_images)
    pulled = _list_pulled(source_record, release, database_images)
    untested = list_untested(written, release)
    codes = _index_codes(source_record)
    root = stack.project.folder.resolve()
    edited = [
        one for one in release.applications if not release.matches_files(one, root)
    ]
    return record.Promotion(
        stack=source.name,
        release=release.number,
        commit=release.origin.commit,
        dirty=release.origin.dirty,
        digests={service: digests[service] for service in built},
        pulled={name: pulled[name] for name in pulled if name not in untested},
        superseded=_list_configured_digests(stack, stored),
        is_detached=check_detached(stack, source),
        applications=release.applications,
        sources={digests[one]: _identify(digests[one], codes, stored) for one in built},
        tested_ports={
            name: version.backend_ports
            for name, version in release.services.items()
            if name in release.held or record.get_application(name) in edited
        },
    )


def _list_built(
    source: Stack, stored: record.Record, release: record.Release
) -> set[str]:
    """List a release's built services, even if they were renamed or removed since."""
    exported = stored.services.keys() & source.outputs.get("images", {})
    servers = tuple(stored.services[one].image.partition("/")[0] for one in exported)
    return {
        name
        for name, image in release.images.items()
        if name in exported
        or (name not in stored.services and image.startswith(servers))
    }


def _index_codes(stored: record.Record) -> dict[str, str]:
    """Return the hash of each released image's source code, with the aliases of all releases."""
    codes: dict[str, str] = {}
    for release in stored.releases:
        for version in release.services.values():
            earlier = codes.get(version.digest, "")
            codes[version.digest] = versions.join_aliases([version.code, earlier])
    return codes


def _identify(digest: str, codes: Mapping[str, str], stored: record.Record) -> str:
    """Return the source of a promoted image: its digest, and the hash of its source code.

    A hold may know its rejected images only by digest. Those of the same code come in between.
    """
    code = codes.get(digest)
    if not code:
        return digest

    def has_code(version: versions.Version) -> bool:
        return versions.is_same_hash(codes.get(version.digest, ""), code)

    rejected = set()
    is_untracked = []
    for hold in stored.holds.values():
        if same := list(filter(has_code, hold.rejected)):
            rejected |= {one.digest for one in same if not one.code}
            is_untracked.append(has_code(hold.target) and not hold.restores_values)
    if is_untracked and all(is_untracked):
        # The releases differ only in untracked files, such as a JAR, and so will the fix.
        return digest
    return " ".join([digest, *sorted(rejected), code])


def check_detached(stack: Stack, source: Stack) -> bool:
    """Return whether two stacks have different passphrases, or raise a `ToolError`."""
    return passphrase.read(stack.name) != passphrase.read(source.name)


def make_request(
    stack: Stack,
    source: Stack,
    release: record.Release,
    promoted: record.Promotion,
) -> requests.Request:
    """Return the options that tell the Pulumi program to deploy a promoted release.

    The program does not read the source stack, so the options include the release's images
    and the credentials for reaching their registry.
    """
    if stack.settings[FROM] and promoted.is_detached:
        raise operate.ToolError(
            f"Pulumi.{stack.name}.yaml: {FROM} must be empty, because stack {source.name} "
            f"has a different passphrase; got '{stack.settings[FROM]}'. Remove the setting."
        )

    names = ["registryLogin"]
    if source.outputs.get("access", {}).get("forwards"):
        # This registry is reachable only through the hosts of the source stack.
        names += ["access", "operatorKey"]
    outputs = {name: source.outputs.get(name) for name in names}
    images = outputs["images"] = {}
    for name, digest in promoted.digests.items():
        # Only the outputs have the registry's address for other stacks.
        exported = source.outputs["images"]
        server = exported.get(name, min(exported.values())).partition("/")[0]
        repository = release.images[name].partition("/")[2].partition("@")[0]
        images[name] = f"{server}/{repository}@{digest}"
    return requests.Request(
        promotion=promoted, cluster=stack.cluster, source_outputs=outputs
    )


def _list_digests(
    source_record: record.Record,
    release: record.Release,
    database_images: Mapping[str, str],
) -> dict[str, str]:
    """Return a release's image digests by service, without downgrading a database.

    A database keeps its running digest if a later release of the source stack has that digest.
    """
    digests = image_plans.list_digests(release.images)
    running = image_plans.list_digests(database_images)
    for later in source_record.releases:
        if later.number > release.number:
            digests.update(
                running.items() & image_plans.list_digests(later.images).items()
            )
    return digests


def _list_pulled(
    source_record: record.Record,
    release: record.Release,
    database_images: Mapping[str, str],
) -> dict[str, str]:
    """Return the images that a release pulled by tag, as `tag@digest` by service.

    An image is omitted if deploying it might downgrade a running database.
    """
    earlier = [one for one in source_record.releases if one.number <= release.number]
    pulled = {}
    for name, version in release.services.items():
        tag = version.source.partition("@")[0]
        running = database_images.get(name, "")
        # A digest that the source had not run by this release may be the newer one.
        is_older = any(one.images.get(name) == running for one in earlier)
        may_downgrade = versions.is_same_image(tag, running) and not is_older
        if version.image.startswith(f"{tag}@") and not may_downgrade:
            pulled[name] = version.image
    return pulled


def _list_configured_digests(stack: Stack, stored: record.Record) -> list[str]:
    """List the values that the setting `imageDigests` has or has had, in any checkout."""
    digests = set(settings_files.parse(stack.settings[history.DIGESTS]).values())
    updates = history.read_updates(stack)
    if stored.promotion:
        # The earlier promotion has read the older part of the history.
        digests.update(stored.promotion.superseded)
        updates = itertools.islice(updates, _RECENT_UPDATES)
    for update in updates:
        digests.update(history.read_digests(stack, update).values())
    return sorted(digests)


def list_untested(
    written: Mapping[str, str], release: record.Release
) -> dict[str, str]:
    """Return the compose files' pulled images that differ from those in a release, by service."""
    untested = {}
    for name, image in written.items():
        version = release.services.get(name, versions.Version(""))
        is_released = version.has_source(image) or versions.is_same_image(
            image, version.image
        )
        if image and not is_released:
            untested[name] = image
    return untested


def load_projects(stack: Stack) -> dict[str, compose.Project]:
    """Load the compose files of each application with a stack's variables."""
    settings = stack.settings
    allow_outside = str(settings["composeAllowOutside"]).lower() == "true"
    variables = settings_files.parse(settings["variables"])
    passed = program_values.read(stack.project.folder, stack.name, settings)
    variables = {**pulumi_files.decrypt(variables or {}), **passed.variables}
    environment = secret_values.make_environment(variables)
    files = settings_files.list_compose_files(stack.name, stack.project.folder)
    stored = env_settings.read_if_set(stack)

    projects = {}
    for name, paths in files.items():
        # Not converted, since the files of secrets need not be here.
        try:
            projects[name] = compose_stack.load_project(
                name,
                paths,
                environment,
                allow_outside=allow_outside,
                stored=stored,
            )
        except inputs.ComponentError as error:
            raise operate.ToolError(str(error)) from error
    return projects


def list_written_images(projects: Mapping[str, compose.Project]) -> dict[str, str]:
    """Map each service to its image in the compose files, or to an empty string if it is built.

    A service that runs the build of another service is left out.
    """
    written = {}
    for name, project in projects.items():
        built = {
            keys.get("image") for keys in project.services.values() if "build" in keys
        }
        for service, keys in sorted(project.services.items()):
            if "build" in keys:
                written[f"{name}_{service}"] = ""
            elif keys.get("image") and keys["image"] not in built:
                written[f"{name}_{service}"] = keys["image"]
    return written
