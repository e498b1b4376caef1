"""Refuses a rollback to code that stores files at a path which no longer has a mount.

The release record has only a hash of the mounts, so the paths come from the swarm: from a
service's previous spec, and from its earlier tasks.
"""

from collections.abc import Collection

from azure_swarm import operate
from azure_swarm.engine_api import ApiObject, Service, Task, mounts
from azure_swarm.operate.releases import rollback_plans
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.releases import versions


def check(stack: Stack, plan: rollback_plans.Plan, named: Collection[str]) -> None:
    """Raise a `ToolError` if a service that the user has not named would lose its files."""
    steps = {name: plan.steps[name] for name in plan.remounted if name not in named}
    if not steps:
        return
    unmounted = stack.ask_swarm(lambda client: _index_unmounted(client, steps))
    if not unmounted:
        return

    lines = [
        f"In release {steps[name].release.number}, {name} had a mount at "
        f"{', '.join(paths)}, which it no longer has."
        for name, paths in unmounted.items()
    ]
    option = stack.hints.option("SERVICE", ",".join([*named, *unmounted]))
    advice = (
        "A rollback does not restore mounts, so the older code would not find its files, "
        "and its new files would be deleted with each task. Revert the change and release "
        f"it instead. To roll back nevertheless, add {option}."
    )
    raise operate.ToolError("\n".join([*lines, advice]))


async def _index_unmounted(
    client: SwarmClient, steps: dict[str, rollback_plans.Step]
) -> dict[str, list[str]]:
    """Return the paths that have lost their mount since each service ran its older image."""
    unmounted = {}
    for service in await client.list_services():
        step = steps.get(Service(service).name)
        if step is None:
            continue
        earlier = await _find_earlier_spec(client, service, step.image)
        if paths := mounts.list_unmounted(earlier, service["Spec"]):
            unmounted[Service(service).name] = paths
    return unmounted


async def _find_earlier_spec(
    client: SwarmClient, service: ApiObject, image: str
) -> ApiObject:
    """Return the newest spec with this image and other mounts; empty if the swarm has none."""
    current = service["Spec"]
    tasks = await client.list_tasks({"service": [service["ID"]]})
    tasks.sort(key=lambda task: task["CreatedAt"], reverse=True)
    specs: list[ApiObject] = [{**current, **Task(task).spec} for task in tasks]
    previous: ApiObject = service.get("PreviousSpec") or current
    for spec in [previous, *specs]:
        has_image = versions.is_same_image(Service(spec).image, image)
        if has_image and not mounts.have_same_sources(spec, current):
            return spec
    return {}
