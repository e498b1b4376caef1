"""Delete images that no stack runs and that are older than DAYS=30 from the private registry.

Azure has policies for old images, too. They do not know what runs, and services pull by
digest (docs/adr/images.md).
"""

import dataclasses
import datetime
import functools
import json
import re
from collections.abc import Collection, Iterable

import tools
from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.providers.swarm.transport.image_registry import Repository
from tools.operate import messages, terminal
from tools.operate.access import connections, forwarding
from tools.operate.cloud import Cloud
from tools.operate.commands import Command, Option
from tools.operate.stack import pulumi_cli, state

COMMAND = Command(options=[Option("--days", "how old images must be", default="30")])

_DIGEST = re.compile("sha256:[0-9a-f]{64}")
_EXISTING = "azure-swarm:components:ExistingRegistry"


@dataclasses.dataclass(frozen=True)
class _Image:
    repository: Repository
    digest: str
    created: datetime.datetime


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    days: str,
    stacks: Iterable[pulumi_cli.Pulumi] | None = None,
    now: datetime.datetime | None = None,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show the old images that none of the project's stacks needs, and delete them."""
    if stacks is None:
        stacks = [pulumi_cli.Cli(stack) for stack in pulumi_cli.list_stacks()]
    if now is None:
        now = datetime.datetime.now(datetime.UTC)
    if not re.fullmatch("[1-9][0-9]{0,3}", days):
        raise tools.ToolError(f"DAYS must be a number from 1 to 9999; got '{days}'.")
    limit = now - datetime.timedelta(days=int(days))

    export = pulumi.read("stack", "export", "--show-secrets")
    login = state.find_push_login(export or {})
    if login is None:
        raise tools.ToolError(state.explain_absence(pulumi.stack, None, export))
    server = login["serveraddress"]
    if any(resource.token == _EXISTING for resource in state.list_resources(export)):
        raise tools.ToolError(
            f"Stack {pulumi.stack} did not create the registry {server}, "
            "so it deletes nothing there."
        )

    needed: set[str] = set()
    for stack in stacks:
        needed |= _list_needed(stack, limit)

    with forwarding.forward_ports(export, connect):
        catalogue = Repository(server, "its images", login)
        images: list[_Image] = []
        for name in image_registry.repeat(catalogue.list_repositories):
            images += _list_old(Repository(server, name, login), needed, limit)
        if not images:
            print(
                f"Registry {server} has only images that are needed, "
                f"or newer than {limit:%Y-%m-%d}."
            )
            return 0

        rows = [
            [image.repository.name, image.digest, f"{image.created:%Y-%m-%d}"]
            for image in images
        ]
        terminal.show(messages.make_table(["image", "digest", "built"], rows))
        counted = messages.count(len(images), "image")
        if cloud is Cloud.AZURE and not messages.confirm(f"Delete {counted}?"):
            return 1

        for image in images:
            delete = functools.partial(image.repository.delete_image, image.digest)
            image_registry.repeat(delete)
        print(f"Deleted {counted}.")
        return 0


def _list_needed(stack: pulumi_cli.Pulumi, limit: datetime.datetime) -> set[str]:
    """Return the digests that a stack runs, or has run since a moment.

    It may go back to those.
    """
    settings = []
    for update in pulumi_cli.read_history(stack):
        settings.append(update.get("config"))
        if "endTime" not in update:
            # It is still running.
            continue
        if datetime.datetime.fromisoformat(update["endTime"]) < limit:
            break

    # Search the whole state: after a failed update, a service may run the image that is
    # in its outputs.
    text = json.dumps([stack.read("stack", "export"), settings])
    return set(_DIGEST.findall(text))


def _list_old(
    repository: Repository,
    needed: Collection[str],
    limit: datetime.datetime,
) -> list[_Image]:
    """List the images older than a moment, with their parts, except what is needed."""
    manifests = {}
    for name in repository.list_images():
        find_manifest = functools.partial(repository.find_manifest, name)
        if manifest := image_registry.repeat(find_manifest):
            manifests[manifest.digest] = manifest

    old = {}
    for digest, manifest in manifests.items():
        if digest in needed:
            continue
        find_creation = functools.partial(repository.find_creation, manifest)
        created = image_registry.repeat(find_creation)
        if created < limit:
            old[digest] = created

    # An old image may share a part with one that stays.
    kept = set(needed)
    doomed = {}
    for digest, manifest in manifests.items():
        parts = (digest, *manifest.images)
        if digest in old:
            doomed.update(dict.fromkeys(parts, old[digest]))
        else:
            kept.update(parts)

    return [
        _Image(repository, digest, created)
        for digest, created in doomed.items()
        if digest not in kept
    ]
