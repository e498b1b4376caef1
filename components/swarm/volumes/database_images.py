"""Names the images of databases before any image is built, so `Swarm` can check them.

The result depends on the previous state. An image that cannot be predicted here is checked
just before its service changes.
"""

import re
from typing import Any

from azure_swarm import compose
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import (
    Service,
    database_servers,
    disk,
    homes,
    mounts,
    postgres,
)
from azure_swarm.releases import updates

# Such a reference stays within one major version, whichever that is.
_STABLE = re.compile(r"@|:(pg)?\d[^/]*$")


def extract(
    model: compose.StackSpec,
    key: str,
    update: updates.Update,
) -> dict[str, Any]:
    """Return a service's `mounts.extract`, plus its image and `PGDATA` if they need a check."""
    spec = model.services[key]
    partial = mounts.extract(spec)
    is_kept = update.may_override(spec["Name"])
    build = model.builds.get(model.built_by.get(key, key))
    if disk.follows(spec) and not is_kept and not build:
        # A move of the data disk can use this image if the current image is gone.
        partial[mounts.PULLED_IMAGE] = Service(spec).image
    if is_kept or not database_servers.may_serve(spec) or _awaits_writer(model, key):
        return partial

    image = Service(spec).image
    if build:
        image = _find_base(build) if update.builds_checkout else ""
        # An unchanged build is not repeated when its base image's tag moves.
        if not _STABLE.search(image) and not image_volumes.is_new(image):
            return partial
    added = {"Image": image, "Env": postgres.list_overrides(spec)}
    service = Service(partial)
    return service.copy_with("ContainerSpec", {**service.container, **added})


def _awaits_writer(model: compose.StackSpec, key: str) -> bool:
    """True if a service depends on another writer of its files, which may upgrade them."""
    own = set(homes.list_written(model.services[key]))
    earlier = [model.services[name] for name in model.depends_on.get(key, ())]
    return any(own.intersection(homes.list_written(spec)) for spec in earlier)


def _find_base(build: compose.Build) -> str:
    """Return a build's base image if it alone decides how the server starts."""
    stage = dockerfiles.read_stage(build)
    overrides = "ENTRYPOINT" in stage.launchers or "PGDATA" in stage.variables
    if overrides or not database_servers.may_start_server([stage.command]):
        return ""
    return stage.base
