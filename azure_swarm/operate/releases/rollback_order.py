"""Runs the service updates of a rollback concurrently, in the dependency order of `up`."""

import asyncio
import graphlib
from collections.abc import Callable, Collection, Coroutine, Mapping
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import Service
from azure_swarm.operate import messages
from azure_swarm.operate.stack import release_state, state
from azure_swarm.releases import record


def index_earlier(export: Any, names: Collection[str]) -> dict[str, set[str]]:
    """Map each of the named services to the other named services that it waits for."""
    earlier = release_state.index_dependencies(export)
    needed = set().union(*earlier.values())
    services = release_state.index_services(export)
    entry_points = set()
    for name in set(names) - needed:
        service = Service(state.reveal(services[name]["inputs"]["spec"]))
        if service.is_daemon and service.published:
            entry_points.add(name)

    # `up` updates entry points last, but the state omits the services that failed before them.
    for name in entry_points:
        siblings = record.select(services, record.get_application(name))
        earlier[name] |= siblings.keys() - entry_points
    return {name: earlier[name].intersection(names) for name in names}


async def run(
    earlier: Mapping[str, Collection[str]],
    update: Callable[[str], Coroutine[Any, Any, None]],
) -> None:
    """Call `update` for each service, as soon as its `earlier` services have finished.

    Ctrl-C or an exception cancels the running updates, and starts no further update.
    """
    order = graphlib.TopologicalSorter(earlier)
    order.prepare()
    unfinished = set(earlier)
    running: dict[asyncio.Task[None], str] = {}
    try:
        while unfinished:
            for name in order.get_ready():
                running[asyncio.create_task(update(name))] = name
            try:
                done, _ = await asyncio.wait(
                    running, return_when=asyncio.FIRST_COMPLETED
                )
            except asyncio.CancelledError as error:
                raise operate.ToolError(
                    "The rollback was interrupted before "
                    f"{messages.join_names(sorted(unfinished))} had converged. "
                    "To finish it, run it again."
                ) from error
            for task in done:
                task.result()
                name = running.pop(task)
                unfinished.remove(name)
                order.done(name)
    finally:
        for task in running:
            task.cancel()
        await asyncio.gather(*running, return_exceptions=True)
