"""Where each mount of a service keeps what is written to it, and why. Pure.

The preview, the provider, `status`, `backup` and `doctor` all ask
`list_homes`. What the hosts really hold is in providers/swarm/volumes/copies.py.
"""

import dataclasses
import enum
import posixpath
from collections.abc import Mapping

from azure_swarm import wording
from azure_swarm.engine_api import ApiObject, Service, constraints, disk

STORAGE_LABEL = "storage"
"""The label of the host that is to have the disk for volumes."""
EPHEMERAL_LABEL = "azure-swarm.ephemeral"
"""The deploy label that lists, separated by commas, the container paths with disposable files."""

# Every host has these paths of its own. Their content belongs to the host, or is gone
# after a restart anyway.
_SYSTEM = (
    "/bin",
    "/boot",
    "/dev",
    "/lib",
    "/lib64",
    "/proc",
    "/run",
    "/sbin",
    "/sys",
    "/tmp",
    "/var/run",
    "/usr/bin",
    "/usr/lib",
    "/usr/sbin",
    "/usr/share",
    "/usr/src",
    "/etc/group",
    "/etc/hostname",
    "/etc/hosts",
    "/etc/localtime",
    "/etc/machine-id",
    "/etc/os-release",
    "/etc/passwd",
    "/etc/resolv.conf",
    "/etc/ssl/certs",
    "/etc/timezone",
)
# These belong to the host too, but a folder inside them may belong to a service.
_SHARED = (
    "/",
    "/etc",
    "/var/lib/docker",
    "/var/lib/docker/containers",
    "/var/lib/docker/volumes",
    "/var/log",
)
_IN_MEMORY = ("tmpfs", "ramfs")
# A volume without a name at such a folder holds what the image or the task makes anew.
# If it were kept, it would hide the files of the next image.
_CACHES = {".cache", "cache", "node_modules", "run", "tmp"}
_BUILT = {".next", ".nuxt", ".venv", "build", "dist", "target", "vendor", "venv"}
# The built-in monitoring application deliberately keeps its data only as long as its tasks.
_EPHEMERAL_IMAGES = ("monitoring/alertmanager", "monitoring/prometheus")
_NAME_IT = "give it a name, and declare it without driver_opts"


class Kind(enum.Enum):
    """Where data is."""

    DISK = "disk"
    HOST = "host"
    SHARE = "share"
    NOWHERE = "nowhere"


@dataclasses.dataclass(frozen=True)
class Home:
    """Where a mount keeps its data."""

    target: str
    """The path in the container."""
    data: str
    """The name of the volume or the path of the host's folder; empty if it has neither."""
    kind: Kind
    reason: str
    advice: str = ""
    """How the data would be kept; empty if it is, or is not meant to be."""

    @property
    def is_volume(self) -> bool:
        """True for a volume with a name."""
        return self.data != "" and not self.data.startswith("/")

    @property
    def title(self) -> str:
        """Such as "volume 'shop_data'"."""
        return describe_data(self.data) if self.data else f"the volume at {self.target}"


def list_homes(spec: ApiObject) -> list[Home]:
    """List the home of each mount of a ServiceSpec that may hold data.

    A volume counts even if this service only reads it.
    """
    return [
        find_home(spec, mount)
        for mount in Service(spec).mounts
        if mount.get("Type") == "volume" or not mount.get("ReadOnly")
    ]


def list_data(spec: ApiObject, *kinds: Kind) -> list[str]:
    """List the volumes and folders of a ServiceSpec that have one of these homes."""
    found = [home.data for home in list_homes(spec) if home.kind in kinds]
    return list(dict.fromkeys(found))


def list_off_disk(spec: ApiObject) -> list[Home]:
    """List the homes of named volumes that are not on the disk, and of data in folders."""
    return [
        home
        for home in list_homes(spec)
        if home.kind is Kind.HOST or (home.is_volume and home.kind is not Kind.DISK)
    ]


def list_volumes(spec: ApiObject) -> list[str]:
    """List the named volumes of a ServiceSpec, wherever they are."""
    return [home.data for home in list_homes(spec) if home.is_volume]


def list_at_risk(spec: ApiObject) -> list[Home]:
    """List the homes whose data goes with a host or a task, although it seems to matter.

    What a global service writes is about its node.
    """
    if Service(spec).is_on_every_node:
        return []
    return [home for home in list_homes(spec) if home.advice]


def find_home(spec: ApiObject, mount: ApiObject) -> Home:
    """Return where one mount of a ServiceSpec stores its data."""
    target = str(mount.get("Target") or "")
    name = str(mount.get("Source") or "")
    driver, options = disk.get_driver(mount)

    if disk.is_plain(mount):
        if options:
            return Home(target, name, Kind.DISK, "the data disk outlives every host")
        return Home(target, name, Kind.HOST, *_explain_absence(spec))

    if folder := find_folder(mount):
        data = folder if mount["Type"] == "bind" else name
        if mount.get("ReadOnly") or is_of_every_host(folder):
            return Home(
                target, data, Kind.NOWHERE, "it is a bind mount of a host directory"
            )
        advice = "use a named volume without driver_opts"
        return Home(target, data, Kind.HOST, f"only one host has {folder}", advice)

    if mount.get("Type") == "cluster" or driver != "local":
        return Home(target, name, Kind.SHARE, "a volume plugin stores it")
    if mount.get("Type") != "volume" or options.get("type") in _IN_MEMORY:
        return Home(target, name, Kind.NOWHERE, "it is in memory")
    if not name:
        if is_cache(target):
            return Home(target, "", Kind.NOWHERE, "it is a cache")
        if is_ephemeral(spec, target):
            return Home(target, "", Kind.NOWHERE, "its files are disposable")
        advice = "mount a named volume at that path"
        if not Service(spec).is_single:
            advice += " (the current files are not copied)"
        return Home(target, "", Kind.NOWHERE, "it is an anonymous volume", advice)

    device = str(options.get("device", ""))
    if device and not device.startswith("/dev/"):
        return Home(target, name, Kind.SHARE, "another server stores it")
    reason = "it has driver_opts" if options else "its name is a template"
    return Home(target, name, Kind.HOST, reason, _NAME_IT)


def _explain_absence(spec: ApiObject) -> tuple[str, str]:
    """Return why a plain volume is not on the disk, and what would bring it there."""
    tie = f"the constraint 'node.labels.{STORAGE_LABEL} == true'"
    if Service(spec).is_on_every_node:
        return "the service runs on every node", ""
    if not can_follow_disk(spec):
        reason = f"the service has up to {Service(spec).tasks.high} tasks at once"
        return reason, f"let the tasks share the data disk by adding {tie}"
    return (
        "a service that mounts this volume cannot be placed on the data disk's host",
        "make sure that all of these services can run and fit "
        f"on the {wording.spell('storageHost')}",
    )


def can_follow_disk(spec: ApiObject) -> bool:
    """True if all tasks of a ServiceSpec may run on the one host that has the disk.

    Several tasks are mostly meant for several hosts, so their file must ask for it.
    """
    service = Service(spec)
    if service.is_on_every_node:
        return False
    return service.is_single or is_tied_to_storage(spec)


def is_tied_to_storage(spec: ApiObject) -> bool:
    """True if a constraint keeps a service on the host that is to have the disk."""
    tie = constraints.Constraint(f"node.labels.{STORAGE_LABEL}", True, "true")
    return tie in map(constraints.parse, Service(spec).constraints)


def set_storage_label(labels: Mapping[str, str], is_wanted: bool) -> dict[str, str]:
    """Return a copy of a node's labels with or without the `storage` label."""
    others = {key: value for key, value in labels.items() if key != STORAGE_LABEL}
    return {**others, STORAGE_LABEL: "true"} if is_wanted else others


def list_written(spec: ApiObject) -> list[str]:
    """List the volumes and folders, on the disk or on hosts, that a service writes to."""
    return [
        home.data for home in list_written_homes(spec) if home.kind is not Kind.SHARE
    ]


def list_written_homes(spec: ApiObject) -> list[Home]:
    """List the homes of the files that a service writes, and that outlive its task."""
    mounts = Service(spec).mounts
    written = [find_home(spec, mount) for mount in mounts if not mount.get("ReadOnly")]
    return [home for home in written if home.kind is not Kind.NOWHERE]


def is_cache(target: str) -> bool:
    """True if a path in a container is that of a cache, such as /app/node_modules."""
    parts = posixpath.normpath(target).split("/")
    return parts[-1] in _BUILT or not _CACHES.isdisjoint(parts)


def is_ephemeral(spec: ApiObject, target: str) -> bool:
    """True if a service's label declares the files at a container path disposable."""
    if Service(spec).labels.get("com.docker.stack.image") in _EPHEMERAL_IMAGES:
        return True
    listed = str(Service(spec).labels.get(EPHEMERAL_LABEL, "")).split(",")
    paths = [posixpath.normpath(path.strip()) for path in listed if path]
    return posixpath.normpath(target) in paths


def advise_ephemeral(target: str) -> str:
    """Return the instruction to declare the files at a container path disposable."""
    return (
        f"add '{EPHEMERAL_LABEL}: {target}' to the service's deploy.labels "
        f"(or append ',{target}' if that label exists)"
    )


def find_folder(mount: ApiObject) -> str:
    """Return the host's folder behind a mount; empty if it names none."""
    if mount.get("Type") == "bind":
        return posixpath.normpath(mount.get("Source") or "")
    driver, options = disk.get_driver(mount)
    if driver != "local" or not binds_folder(options):
        return ""
    return posixpath.normpath(str(options.get("device", "")))


def binds_folder(options: ApiObject) -> bool:
    """True if the options of a volume's driver name a folder of the host."""
    flags = str(options.get("o", "")).split(",")
    return "bind" in flags or "rbind" in flags


def is_of_every_host(path: str) -> bool:
    """True if a path belongs to the host's system, such as /var/run/docker.sock."""
    if not path.startswith("/") or path in _SHARED:
        return True
    return any(f"{path}/".startswith(f"{system}/") for system in _SYSTEM)


def describe_data(name: str) -> str:
    """Return the name of a volume, or the path of a folder, with its kind."""
    kind = "folder" if name.startswith("/") else "volume"
    return f"{kind} '{name}'"
