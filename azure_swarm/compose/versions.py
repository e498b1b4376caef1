"""Which Docker Engine a file needs.

An engine that is too old drops a field silently, or refuses the service. Docker's
client checks the engine's API version, but a file does not say where it runs.
"""

import dataclasses
from collections.abc import Iterator
from typing import Any

from azure_swarm.compose import errors, model, readers, schema

_LAST_WITH_IPV6 = 26


@dataclasses.dataclass(frozen=True, order=True)
class Need(model.Notice):
    """A key that needs an engine, given by the first number of its version."""

    engine: int


def list_engine_needs(project: model.Project) -> list[Need]:
    """List the keys that need a newer engine than the oldest supported one.

    Keys that have no effect anyway are left out.
    """
    without_effect = {(notice.service, notice.key) for notice in project.notices}
    needs = []
    for path, engine in _find_new_keys(project):
        written = project.get_written(path)
        file, line = project.locate(path)
        reason = f"needs Docker Engine {engine} or newer; Debian 13 has 26.1"
        need = Need.at(file, line, written, reason, engine=engine)
        if (need.service, need.key) not in without_effect:
            needs.append(need)
    return model.condense(needs)


def drop_too_new(project: model.Project, engine: int) -> None:
    """Remove the keys that an engine would drop.

    A service with one of them would always differ from its spec.
    """
    for path, needed in list(_find_new_keys(project)):
        *parents, key = path
        # An engine refuses a type that it does not know.
        if needed <= engine or key == "type":
            continue
        holder: Any = {"services": project.services}
        for parent in parents:
            holder = holder[parent]
        # Services that extend each other may share the holder.
        holder.pop(key, None)


def refuse_ipv6(project: model.Project, engine: int) -> None:
    """Raise a `ComposeError` for an IPv6 subnet that an engine cannot allocate.

    The engine would accept the network, and never start a task in it.
    """
    if engine <= _LAST_WITH_IPV6:
        return
    for key in project.list_used_networks():
        network = project.networks.get(key, {})
        if (network.get("driver") or "overlay") != "overlay":
            continue
        for index, pool in enumerate(network.get("ipam", {}).get("config", [])):
            if ":" in pool.get("subnet", ""):
                raise project.refuse(
                    ("networks", key, "ipam", "config", index, "subnet"),
                    f"must be an IPv4 subnet, since a swarm of Docker {engine} cannot "
                    f"start tasks in an IPv6 subnet; got {errors.show(pool['subnet'])}.",
                )


def _find_new_keys(project: model.Project) -> Iterator[tuple[errors.Path, int]]:
    """Find the keys that the oldest engine lacks, each with the first that has it."""
    file_value = {"services": project.services}
    found = readers.find_keys(schema.FILE, file_value, lambda key: bool(key.engine))
    for path, key, value in found:
        engine = key.engine if isinstance(key.engine, int) else key.engine.get(value)
        if engine:
            yield path, engine

    # The entries of `tmpfs` are volumes by now.
    for name, service in project.services.items():
        for index, volume in enumerate(service["volumes"]):
            if volume.get("exec"):
                path = ("services", name, "volumes", index, "exec")
                yield path, schema.TMPFS_EXEC_ENGINE
