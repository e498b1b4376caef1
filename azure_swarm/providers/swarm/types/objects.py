"""Finds, adopts and deletes the swarm's networks, configs, secrets and services."""

import asyncio
import contextlib
import json
import math
import urllib.parse
from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any

from azure_swarm.engine_api import judgement, names
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.absence import NoManager
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
    ignore_missing,
)

# The engine's answers when a name exists already; for networks, 20.10 answers 403.
_TAKEN = (403, 409)
_SWEEP_SECONDS = 30


class Taken(kit.ResourceError):
    """Somebody else's object has the name or the subnet."""


@contextlib.contextmanager
def gone_with_swarm(client: SwarmClient) -> Iterator[None]:
    """Let a deletion succeed if the swarm has ended: its objects went with it."""
    try:
        yield
    except NoManager:
        if not client.has_ended:
            raise


async def find_by_name(client: SwarmClient, path: str, prefix: str) -> dict[str, Plain]:
    """Return the objects whose names start with a prefix, by name.

    Networks of a single host are left out.
    """
    query = {"filters": json.dumps({"name": [prefix]})}
    objects = await client.request("GET", path, query=query) or []
    found = {}
    for item in objects:
        if item.get("Scope", "swarm") == "swarm":
            # A network has its name at the top, and other objects in their spec.
            name = item.get("Name") or item.get("Spec", {}).get("Name")
            found[str(name)] = item
    return found


async def find_ids(
    client: SwarmClient,
    references: list[str],
) -> dict[str, str]:
    """Return the ids behind references, without those of missing objects."""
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

    # Unlike the list of networks, this also finds the engine's own `host`.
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
    """Create an object and return the engine's answer, which has its id.

    If the name is taken, return the object that `find` adopts. That happens when an
    answer is lost: the request is sent again, and the first one has taken the name.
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
    """Raise `Taken` if an object to adopt does not belong to the same stack."""
    owner = names.get_stack(labels)
    if owner != names.get_stack(wanted):
        origin = f"belongs to stack '{owner}'" if owner else "was made by hand"
        raise Taken(
            f"{kind} '{name}' exists already and {origin}; "
            "remove it or choose another name."
        )


async def sweep(client: SwarmClient, warn: Callable[[str], None]) -> None:
    """Delete the objects that have been replaced, once no service uses them.

    Pulumi does not know these objects: `docker stack deploy` created them. A failure is
    only a warning, since the resource that calls this is complete.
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
    """List the specs of all services, and those that an unfinished update may return to."""
    services = await client.request("GET", "/services") or []
    tasks = await client.request("GET", "/tasks") or []
    nodes = await client.request("GET", "/nodes")
    specs = []
    for service in services:
        specs.append(service["Spec"])
        own = [task for task in tasks if task["ServiceID"] == service["ID"]]
        if judgement.judge(service, own, nodes).verdict is not judgement.Verdict.DONE:
            specs.append(service.get("PreviousSpec"))
    return specs


async def note_leftover(
    source: SwarmClientSource,
    path: str,
    state: Plain,
    labels: Plain | None,
) -> None:
    """Let this run sweep the stack's object with the plain name, if that is still there.

    The run that replaced it may have ended before all services had let go of it.
    """
    stack = names.get_stack(labels)
    if not stack or state.get("objectName") in (None, state["name"]):
        return

    async def note(client: SwarmClient) -> None:
        for item in await client.read_shared(path, math.inf):
            # A network has its name at the top, and other objects in their spec.
            spec = item.get("Spec", item)
            is_plain = spec["Name"] == state["name"]
            if is_plain and names.get_stack(spec.get("Labels")) == stack:
                client.superseded.add(f"{path}/{item.get('ID') or item['Id']}")

    await source.try_read(note)


async def _delete_superseded(
    client: SwarmClient,
    path: str,
    warn: Callable[[str], None],
) -> None:
    async def probe(waiter: waiting.Waiter) -> bool | None:
        try:
            await ignore_missing(client.request("DELETE", path))
        except EngineError as error:
            # A task that is shutting down uses it for a moment.
            waiter.last_seen = str(error)
            return None
        return True

    try:
        await waiting.wait_for(f"{path} to be free", probe, seconds=_SWEEP_SECONDS)
    except waiting.DeadlineReached:
        # Something other than a service uses it; the next service tries again.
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
            f"{str(error).rstrip('.')}; "
            f"run 'docker {kind} rm {object_id}' on a manager."
        )


async def find_deletion(
    source: SwarmClientSource,
    context: kit.Context,
    path: str,
    object_id: str,
    key: str,
) -> dict[str, kit.Change]:
    """Return a change at `key` that creates an object again if it has been deleted.

    The list of objects is the one that this run read first.
    """
    items = await source.try_read(lambda client: client.read_shared(path, math.inf))
    if items is None:
        return {}
    for item in items:
        if object_id in (item.get("ID"), item.get("Id")):
            return {}
    context.info("This no longer exists, so it is created again.")
    return {key: kit.Change(kit.ChangeKind.UPDATE, replace=True)}


async def read_object(
    source: SwarmClientSource,
    path: str,
    resource_id: str,
    state: Plain,
    find: Callable[[SwarmClient, Plain], Awaitable[Plain | None]],
) -> Any:
    """Return an object, or None if it is gone.

    The id is the name if the run that created the object was killed. Then `find`
    returns what the next run would adopt.
    """
    client = source.get()
    if resource_id != state.get("name"):
        return await ignore_missing(client.request("GET", f"{path}/{resource_id}"))
    try:
        return await ignore_missing(find(client, state))
    except Taken:
        return None


def check_name(kind: str, name: Any) -> list[kit.CheckFailure]:
    """Find a name for an object that the managers would refuse."""
    rule = names.find_broken_rule(kind, name) if isinstance(name, str) else ""
    if not rule:
        return []
    return [kit.CheckFailure("name", f"'name' must have {rule}; got {name!r}")]


def check_labels(labels: Any) -> list[kit.CheckFailure]:
    """Find labels that are not strings: the engine's error names no key or value."""
    if not isinstance(labels, dict):
        return []
    failures = []
    for name, value in labels.items():
        if not isinstance(value, str) and value is not kit.UNKNOWN:
            path = kit.join_path("labels", name)
            reason = f"a label must be a string; got {value!r}"
            failures.append(kit.CheckFailure(path, reason))
    return failures
