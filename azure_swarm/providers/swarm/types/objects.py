"""Finds, adopts and deletes the swarm's networks, configs, secrets and services."""

import asyncio
import contextlib
import json
import math
import urllib.parse
from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any

from azure_swarm.engine_api import names, rollout_status
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.manager_errors import NoManager
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
    ignore_missing,
)

# Docker's HTTP statuses for a name that already exists. Docker 20.10 uses 403 for networks.
_TAKEN = (403, 409)
_SWEEP_SECONDS = 30


class Taken(kit.ResourceError):
    """The name or subnet is already used by a swarm object that this resource cannot adopt."""


@contextlib.contextmanager
def gone_with_swarm(client: SwarmClient) -> Iterator[None]:
    """Suppress `NoManager` during a deletion if the swarm, and so the object, no longer exists."""
    try:
        yield
    except NoManager:
        if not client.has_ended:
            raise


async def find_by_name(client: SwarmClient, path: str, prefix: str) -> dict[str, Plain]:
    """Return the swarm objects whose names start with a prefix, keyed by name.

    Host-local networks are excluded.
    """
    query = {"filters": json.dumps({"name": [prefix]})}
    objects = await client.request("GET", path, query=query) or []
    found = {}
    for item in objects:
        if item.get("Scope", "swarm") == "swarm":
            # A network's name is a top-level field. Other objects have it in their spec.
            name = item.get("Name") or item.get("Spec", {}).get("Name")
            found[str(name)] = item
    return found


async def find_ids(
    client: SwarmClient,
    references: list[str],
) -> dict[str, str]:
    """Map references such as `net:NAME` to object ids, omitting objects that do not exist."""
    ids = await asyncio.gather(
        *(_find_id(client, reference) for reference in references)
    )
    return {
        reference: object_id
        for reference, object_id in zip(references, ids, strict=True)
        if object_id is not None
    }


async def _find_id(client: SwarmClient, reference: str) -> str | None:
    prefix, _, name = reference.partition(":")
    if prefix != "net":
        existing = await find_by_name(client, f"/{names.KINDS[prefix]}s", name)
        return str(existing[name]["ID"]) if name in existing else None

    # Unlike listing networks, this request also finds Docker's built-in `host` network.
    path = f"/networks/{urllib.parse.quote(name, safe='')}"
    request = client.request("GET", path, query={"scope": "swarm"})
    network = await ignore_missing(request)
    return None if network is None else str(network["Id"])


async def create_or_find(
    client: SwarmClient,
    path: str,
    body: Plain,
    find: Callable[[], Awaitable[Plain | None]],
    **options: Any,
) -> Plain:
    """Create a swarm object and return Docker's response, which contains its id.

    If the name is taken, return the existing object from `find`. This happens when a
    response is lost and the request is retried, although the first attempt created the
    object.
    """
    try:
        answer: Plain = await client.request(
            "POST",
            f"{path}/create",
            body=body,
            **options,
        )
    except EngineError as error:
        existing = await find() if error.status in _TAKEN else None
        if existing is None:
            raise
        return existing
    return answer


def refuse_foreign(
    kind: str,
    name: str,
    labels: Plain | None,
    wanted: Plain | None,
) -> None:
    """Raise `Taken` if an existing object's labels do not name the expected Docker stack."""
    owner = names.get_stack(labels)
    if owner != names.get_stack(wanted):
        origin = f"belongs to stack '{owner}'" if owner else "was made by hand"
        raise Taken(
            f"{kind} '{name}' exists already and {origin}. Remove it or choose another name."
        )


async def sweep(client: SwarmClient, warn: Callable[[str], None]) -> None:
    """Delete replaced networks, configs and secrets that no service uses any more.

    These objects are not in the Pulumi state, because `docker stack deploy` created them. A
    failure causes only a warning, because the calling resource was deployed successfully.
    """
    if not client.superseded:
        return
    try:
        used = json.dumps(await _list_needed_specs(client))
    except kit.ResourceError as error:
        _warn_of_leftovers(client.superseded, error, warn)
        return

    free = {path for path in client.superseded if path.rsplit("/", 1)[1] not in used}
    # Several services may get here at the same time.
    client.superseded -= free
    await asyncio.gather(
        *(_delete_superseded(client, path, warn) for path in sorted(free))
    )


async def _list_needed_specs(client: SwarmClient) -> list[Plain]:
    """List all service specs, plus the previous specs that unfinished updates may roll back to."""
    services = await client.list_services()
    tasks = await client.list_tasks()
    nodes = await client.list_node_objects()
    specs = []
    for service in services:
        specs.append(service["Spec"])
        own = [task for task in tasks if task["ServiceID"] == service["ID"]]
        if (
            rollout_status.judge(service, own, nodes).verdict
            is not rollout_status.Verdict.DONE
        ):
            specs.append(service.get("PreviousSpec"))
    return specs


async def note_leftover(
    source: SwarmClientSource,
    path: str,
    state: Plain,
    labels: Plain | None,
) -> None:
    """Mark a replaced network, config or secret for cleanup in this run, if it still exists.

    This is the Docker stack's object whose name has no hash suffix. The run that replaced
    it may have ended while services still used it.
    """
    stack = names.get_stack(labels)
    if not stack or state.get("objectName") in (None, state["name"]):
        return

    async def note(client: SwarmClient) -> None:
        for item in await client.read_shared(path, math.inf):
            # A network's name is a top-level field. Other objects have it in their spec.
            spec = item.get("Spec", item)
            is_plain = spec["Name"] == state["name"]
            if is_plain and names.get_stack(spec.get("Labels")) == stack:
                client.superseded.add(f"{path}/{item.get('ID') or item['Id']}")

    await source.try_read(note)


async def delete_when_unused(
    client: SwarmClient, path: str, name: str, seconds: float, *, retry_on: str = ""
) -> None:
    """Delete an object. Retry after Docker's errors that contain `retry_on`, by default all."""

    async def probe(waiter: waiting.Waiter) -> bool | None:
        try:
            await ignore_missing(client.request("DELETE", path))
        except EngineError as error:
            # A task that is shutting down still uses the object for a moment.
            if retry_on not in str(error):
                raise
            waiter.last_seen = str(error)
            return None
        return True

    await waiting.wait_for(f"{name} to be unused", probe, seconds=seconds)


async def _delete_superseded(
    client: SwarmClient,
    path: str,
    warn: Callable[[str], None],
) -> None:
    try:
        await delete_when_unused(client, path, path, _SWEEP_SECONDS)
    except waiting.DeadlineReached:
        # Something other than a service uses the object. Retry after the next service is
        # deployed.
        client.superseded.add(path)
    except kit.ResourceError as error:
        client.superseded.add(path)
        _warn_of_leftovers([path], error, warn)


def _warn_of_leftovers(
    paths: Iterable[str],
    error: kit.ResourceError,
    warn: Callable[[str], None],
) -> None:
    for path in sorted(paths):
        kind, object_id = path.removeprefix("/").split("s/", 1)
        warn(
            f"{kind.capitalize()} '{object_id}' has been replaced but not removed: "
            f"{str(error).rstrip('.')}. Run 'docker {kind} rm {object_id}' on a manager."
        )


async def find_deletion(
    source: SwarmClientSource,
    context: kit.Context,
    path: str,
    object_id: str,
    key: str,
) -> dict[str, kit.Change]:
    """Report a replacement at property `key` if a swarm object was deleted outside Pulumi.

    Uses the object list that was cached when this run first read it.
    """
    items = await source.try_read(lambda client: client.read_shared(path, math.inf))
    if items is None:
        return {}
    for item in items:
        if object_id in (item.get("ID"), item.get("Id")):
            return {}
    context.info("This resource no longer exists, so it will be created again.")
    return {key: kit.Change(kit.ChangeKind.UPDATE, replace=True)}


async def read_object(
    source: SwarmClientSource,
    path: str,
    resource_id: str,
    state: Plain,
    find: Callable[[SwarmClient, Plain], Awaitable[Plain | None]],
) -> Any:
    """Read a swarm object from Docker, or return None if it does not exist.

    If the run that created the object was killed, the resource id is the object's name. In
    that case, `find` returns the object that the next run would adopt.
    """
    client = source.get()
    if resource_id != state.get("name"):
        return await ignore_missing(client.request("GET", f"{path}/{resource_id}"))
    try:
        return await ignore_missing(find(client, state))
    except Taken:
        return None


def check_name(kind: str, name: Any) -> list[kit.CheckFailure]:
    """Return a validation failure if swarm would reject an object's name."""
    rule = names.find_broken_rule(kind, name) if isinstance(name, str) else ""
    if not rule:
        return []
    return [kit.CheckFailure("name", f"'name' must have {rule}; got {name!r}")]


def check_labels(labels: Any) -> list[kit.CheckFailure]:
    """Return a validation failure for each label whose value is not a string.

    Docker's own error would not name the key or the value.
    """
    if not isinstance(labels, dict):
        return []
    failures = []
    for name, value in labels.items():
        if not isinstance(value, str) and value is not kit.UNKNOWN:
            path = kit.join_path("labels", name)
            reason = f"a label must be a string; got {value!r}"
            failures.append(kit.CheckFailure(path, reason))
    return failures
