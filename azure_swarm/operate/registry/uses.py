"""Finds the images that a stack needs, from its Pulumi state, settings, releases and hosts."""

import datetime
import json
import re
from collections.abc import Iterable
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import Service, names
from azure_swarm.operate.registry import entries
from azure_swarm.operate.releases import records, surveys
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_DIGEST = re.compile("sha256:[0-9a-f]{64}")
_WORD = re.compile(r"[\w.:/@-]+")
_TASK_LABEL = "com.docker.swarm.task.id"


class Uses:
    """Collects the image digests and tags that appear anywhere in JSON values."""

    def __init__(self) -> None:
        self.digests: set[str] = set()
        self._tags: set[tuple[str, str]] = set()

    def add(self, value: Any) -> None:
        """Record all image digests and tags that appear in a JSON value."""
        text = json.dumps(value)
        self.digests.update(_DIGEST.findall(text))
        for word in set(_WORD.findall(text)):
            server, repository, tag = names.split_reference(word)
            # Accept any server but Docker Hub: hosts may reach the registry under another address.
            if server != names.DOCKER_HUB:
                self._tags.add((repository, tag))

    def list_needed(self, found: Iterable[entries.Entry]) -> set[str]:
        """Return the recorded digests, plus the digests of the recorded tags and image IDs."""
        needed = set(self.digests)
        for entry in found:
            has_tag = any((entry.repository, tag) in self._tags for tag in entry.tags)
            is_image = entry.kind is entries.Kind.IMAGE
            # The id of a container's image is the digest of its configuration.
            if has_tag or (is_image and entry.manifest.config in self.digests):
                needed.add(entry.digest)
        return needed


def list_settings(stack: Stack, limit: datetime.datetime) -> list[Any]:
    """List the stack configurations in effect since the time `limit`, which users may restore."""
    settings = []
    for update in pulumi_cli.read_history(stack.pulumi):
        settings.append(update.get("config"))
        if "endTime" not in update:
            # This update is still running.
            continue
        if datetime.datetime.fromisoformat(update["endTime"]) < limit:
            break
    return settings


def list_released(stack: Stack, limit: datetime.datetime) -> list[dict[str, str]]:
    """List the images of rollback targets and of all releases live since the time `limit`."""
    if not state.list_hosts(stack.export) or not stack.swarm.managers:
        return []
    record = records.read(stack, surveys.take(stack))
    targets: dict[str, int] = {}
    for release in record.releases:
        targets |= release.previous
    recent = [record.find(number) for number in targets.values()]
    for release in reversed(record.releases):
        recent.append(release)
        time = release.origin.time
        if time and datetime.datetime.fromisoformat(time) < limit:
            # This release was the live one at the time `limit`.
            break
    return [release.images for release in recent if release]


def may_pull(export: Any, server: str) -> bool:
    """True if an exported Pulumi state may use images from the registry `server`.

    That is the case if the state mentions the server, or if a service's spec is secret and cannot
    be inspected.
    """
    for resource in state.list_resources(export):
        is_service = resource.token == "swarm:index:Service"
        if is_service and not Service(resource.inputs.get("spec")).is_readable:
            return True
    return server in json.dumps(export)


def list_running(stack: Stack) -> list[Any]:
    """List a cluster's services with their previous specs, and the images of its containers.

    Raise `ToolError` if any host is unreachable.
    """
    host_names = state.list_hosts(stack.export)
    if not host_names:
        return []
    managers = stack.swarm.managers

    async def ask(hosts: Hosts) -> list[Any]:
        running = []
        if managers:
            running += await SwarmClient(hosts, managers).list_services()
        for host in host_names:
            engine = await hosts.engine(host)
            query = {"all": "true"}
            listed = await engine.request("GET", "/containers/json", query=query)
            for container in listed:
                # Swarm keeps the containers of ended tasks, but never starts them again.
                is_task = _TASK_LABEL in (container.get("Labels") or {})
                if not is_task or container["State"] != "exited":
                    running += [container["Image"], container["ImageID"]]
        return running

    try:
        return stack.connect(ask)
    except kit.ResourceError as error:
        raise operate.ToolError(
            f"Nothing was deleted, because the images that stack {stack.name} uses "
            f"could not be read. Run '{stack.hints.make('wake')}' if it is stopped, or "
            f"'{stack.hints.make('doctor')}' to find the cause. The error was: {error}"
        ) from error
