"""Deletes old images from the private registry, except those that a stack of the project needs.

Azure has policies for old images, too. They do not know what runs, and services pull by digest
(docs/adr/0031-old-images.md).
"""

import dataclasses
import datetime
import functools
import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

import tools
from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.providers.swarm.transport.image_registry import Repository
from tools.operate import messages
from tools.operate.access import connections, forwarding
from tools.operate.stack import pulumi_cli, state

__all__ = ["clean_registry"]

_DIGEST = re.compile("sha256:[0-9a-f]{64}")
_EXISTING = "azure-swarm:components:ExistingRegistry"


@dataclasses.dataclass(frozen=True)
class _Image:
    repository: Repository
    digest: str
    created: datetime.datetime


def clean_registry(
    pulumi: pulumi_cli.Pulumi,
    cloud: str,
    stacks: Iterable[pulumi_cli.Pulumi],
    days: str,
    now: datetime.datetime,
    connect: connections.Connect = connections.connect,
) -> int:
    """Delete images that are older than DAYS and that no stack runs, after a look at them."""
    if not re.fullmatch("[1-9][0-9]{0,3}", days):
        raise tools.ToolError(f"DAYS must be a number from 1 to 9999; got '{days}'.")
    limit = now - datetime.timedelta(days=int(days))
    export = pulumi.read("stack", "export", "--show-secrets")
    login = _find_login(pulumi.stack, export)
    needed = {digest for stack in stacks for digest in _list_needed(stack, limit)}
    with forwarding.forward_ports(export, connect):
        return _clean(login, cloud, needed, limit)


def _clean(
    login: Mapping[str, str],
    cloud: str,
    needed: Collection[str],
    limit: datetime.datetime,
) -> int:
    server = login["serveraddress"]
    names = image_registry.repeat(
        Repository(server, "its images", login).list_repositories
    )
    repositories = [Repository(server, name, login) for name in names]
    images = [
        image
        for repository in repositories
        for image in _list_old(repository, needed, limit)
    ]
    if not images:
        print(
            f"Registry {server} has only images that are needed, or newer than {limit:%Y-%m-%d}."
        )
        return 0
    rows = [
        [image.repository.name, image.digest, f"{image.created:%Y-%m-%d}"]
        for image in images
    ]
    print(messages.make_table(["image", "digest", "built"], rows), flush=True)
    if cloud == "azure" and not messages.confirm(
        f"Delete {messages.count(len(images), 'image')}?"
    ):
        return 1
    for image in images:
        image_registry.repeat(
            functools.partial(image.repository.delete_image, image.digest)
        )
    print(f"Deleted {messages.count(len(images), 'image')}.")
    return 0


def _find_login(stack: str, export: Mapping[str, Any] | None) -> dict[str, str]:
    """Return the account that may delete images.

    Raise a `ToolError` if the stack has no registry of its own.
    """
    login = state.find_push_login(export or {})
    if login is None:
        raise tools.ToolError(state.explain_absence(stack, None, export))
    if any(resource.token == _EXISTING for resource in state.list_resources(export)):
        sentence = (
            f"Stack {stack} did not create the registry {login['serveraddress']}, "
            "so it deletes nothing there."
        )
        raise tools.ToolError(sentence)
    return login


def _list_needed(stack: pulumi_cli.Pulumi, limit: datetime.datetime) -> set[str]:
    """Return the digests of the images that a stack runs, or has run since a moment, so that it can go back to them."""
    settings = []
    for update in pulumi_cli.read_history(stack):
        settings.append(update.get("config"))
        # An update that is running has no end yet.
        if (
            "endTime" in update
            and datetime.datetime.fromisoformat(update["endTime"]) < limit
        ):
            break
    # In any place of the state: after a failed update, a service may run the image in the outputs.
    return set(_DIGEST.findall(json.dumps([stack.read("stack", "export"), settings])))


def _list_old(
    repository: Repository, needed: Collection[str], limit: datetime.datetime
) -> Iterator[_Image]:
    """List the images that are older than a moment, with their parts, but nothing that is needed."""
    found = [
        image_registry.repeat(functools.partial(repository.find_manifest, name))
        for name in repository.list_images()
    ]
    manifests = {manifest.digest: manifest for manifest in found if manifest}
    created = {
        digest: image_registry.repeat(
            functools.partial(repository.find_creation, manifest)
        )
        for digest, manifest in manifests.items()
        if digest not in needed
    }
    old = {digest: time for digest, time in created.items() if time < limit}
    parts = {
        part
        for digest, manifest in manifests.items()
        if digest not in old
        for part in manifest.images
    }
    kept = {*needed, *parts, *(manifests.keys() - old.keys())}
    doomed = {
        part: time
        for digest, time in old.items()
        for part in (digest, *manifests[digest].images)
    }
    return (
        _Image(repository, digest, time)
        for digest, time in doomed.items()
        if digest not in kept
    )
