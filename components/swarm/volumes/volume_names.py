"""Gives names to anonymous volumes, whether a compose file or an image declares them.

Swarm would create a new anonymous volume for each task, whereas Docker Compose reuses it. The
result depends on the previous state: a deployed volume keeps its name, or stays anonymous.
"""

from azure_swarm import compose
from azure_swarm.components import last_update
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.engine_api import ApiObject, Service, homes, mounts, names

# Marks a volume that must stay mounted even while its image cannot be read.
_FROM_IMAGE = "azure-swarm.image-volume"


def assign(model: compose.StackSpec) -> list[tuple[str, str]]:
    """Turn the anonymous volumes of single-task services into named volumes.

    Return the service's name and a message for each volume that is named for the first time.
    """
    notices = []
    for key, spec in model.services.items():
        deployed = last_update.index_mounts(spec["Name"])
        declared = set(model.image_volumes.by_service.get(key, ()))
        if key in model.image_volumes.unchecked:
            declared.update(path for path in deployed if _is_from_image(deployed[path]))
        written = mounts.index(spec)

        for path, mount in mounts.index(
            mounts.add_image_volumes(spec, declared)
        ).items():
            if mount["Type"] != "volume" or mount.get("Source"):
                continue
            name = mounts.make_volume_name(spec["Name"], mount["Target"])
            source = _find_deployed_source(spec["Name"], path)
            if path in written and path not in deployed:
                # The new mount restarts the task anyway, and `up` copies its files.
                source = None
            if source == "" or homes.is_ephemeral(spec, path):
                continue
            if source != name:
                if not Service(spec).is_single or homes.is_cache(path):
                    continue
                notices.append((key, _describe(path, name)))

            labels = {names.STACK_LABEL: names.get_stack(spec["Labels"])}
            if path not in written:
                labels[_FROM_IMAGE] = "true"
            named = {**mount, "Source": name, "VolumeOptions": {"Labels": labels}}
            spec.update(mounts.replace(spec, [*Service(spec).mounts, named]))
            model.image_volumes.named.append((key, path))
    return notices


def _find_deployed_source(service: str, path: str) -> str | None:
    """Return the source of a deployed mount: empty if it is anonymous, None if there is none."""
    if mount := last_update.index_mounts(service).get(path):
        return mount.get("Source") or ("" if mount.get("Type") == "volume" else None)
    if last_update.list_specs(service):
        return "" if image_volumes.may_be_anonymous(service, path) else None
    name = mounts.make_volume_name(service, path)
    return name if name in last_update.list_disk_volumes(service) else None


def _is_from_image(mount: ApiObject) -> bool:
    return _FROM_IMAGE in (mount.get("VolumeOptions") or {}).get("Labels", {})


def _describe(path: str, name: str) -> str:
    return (
        f"has an anonymous volume at {path}, which becomes the named volume {name}. It keeps "
        "its files across releases, and hides those of newer images. To start each task "
        f"with the image's files instead, {homes.advise_ephemeral(path)}"
    )
