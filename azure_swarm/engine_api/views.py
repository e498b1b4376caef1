"""Typed views that read services, tasks and nodes, which themselves stay dictionaries.

A view copies nothing, so it is cheap to make. A field that is absent, or unknown in a
preview, has its default. Times are in nanoseconds.
"""

from collections.abc import Mapping, Sequence
from typing import Any, cast

from azure_swarm import values
from azure_swarm.engine_api import automation, routing

ApiObject = Mapping[str, Any]
"""A service, task or node as the Engine API returns it."""
Port = tuple[str, int]
"""The protocol and the published port."""
STOP_GRACE = 10 * 10**9
"""How long a task may take to stop, unless its spec says otherwise."""

_MODES = ("Replicated", "Global", "ReplicatedJob", "GlobalJob")
# `dict` comes first, since that check is the fastest.
_MAPS = (dict, Mapping)
_KINDS: Mapping[type, Any] = {dict: _MAPS, list: (list, tuple)}


class _Field[T]:
    """The value at a path in the `source` of a view, if it is of the default's kind."""

    def __init__(self, path: str, default: T) -> None:
        self._keys = path.split(".")
        self._default = default
        self._kind = _KINDS.get(type(default), type(default))

    def __get__(self, view: Any, _owner: type) -> T:
        value = view.source
        for key in self._keys:
            value = value.get(key) if isinstance(value, _MAPS) else None
        # Pulumi has no integers.
        if isinstance(value, float):
            value = int(value)
        return cast(T, value) if isinstance(value, self._kind) else self._default


_Part = _Field[ApiObject]
_List = _Field[Sequence[Any]]


class Service:
    """A ServiceSpec, or that of a service which the engine lists."""

    name = _Field("Name", "")
    labels = _Part("Labels", {})
    replicas = _Field("Mode.Replicated.Replicas", 1)
    job = _Part("Mode.ReplicatedJob", {})
    update = _Part("UpdateConfig", {})
    endpoint_mode = _Field("EndpointSpec.Mode", "vip")
    ports = _List("EndpointSpec.Ports", [])

    template = _Part("TaskTemplate", {})
    networks = _List("TaskTemplate.Networks", [])
    log_options = _Part("TaskTemplate.LogDriver.Options", {})
    restart_policy = _Part("TaskTemplate.RestartPolicy", {})
    restart_condition = _Field("TaskTemplate.RestartPolicy.Condition", "any")
    reservations = _Part("TaskTemplate.Resources.Reservations", {})
    limits = _Part("TaskTemplate.Resources.Limits", {})

    placement = _Part("TaskTemplate.Placement", {})
    constraints = _List("TaskTemplate.Placement.Constraints", [])
    preferences = _List("TaskTemplate.Placement.Preferences", [])
    platforms = _List("TaskTemplate.Placement.Platforms", [])
    most_per_node = _Field("TaskTemplate.Placement.MaxReplicas", 0)

    container = _Part("TaskTemplate.ContainerSpec", {})
    image = _Field("TaskTemplate.ContainerSpec.Image", "")
    environment = _List("TaskTemplate.ContainerSpec.Env", [])
    mounts = _List("TaskTemplate.ContainerSpec.Mounts", [])
    configs = _List("TaskTemplate.ContainerSpec.Configs", [])
    secrets = _List("TaskTemplate.ContainerSpec.Secrets", [])
    health_check = _Part("TaskTemplate.ContainerSpec.Healthcheck", {})
    credential = _Part("TaskTemplate.ContainerSpec.Privileges.CredentialSpec", {})
    stop_grace = _Field("TaskTemplate.ContainerSpec.StopGracePeriod", STOP_GRACE)

    def __init__(self, source: Any) -> None:
        is_known = isinstance(source, _MAPS)
        self.source: ApiObject = source.get("Spec", source) if is_known else {}

    @property
    def is_readable(self) -> bool:
        """False for a spec in a state that is secret as a whole."""
        return "TaskTemplate" in self.source

    @property
    def mode(self) -> str:
        """The kind of mode, such as "GlobalJob"; empty while it is unknown."""
        given = self.source.get("Mode") or {}
        if given is values.UNKNOWN or not self.source:
            return ""
        return next((mode for mode in _MODES if mode in given), "Replicated")

    @property
    def aliases(self) -> set[str]:
        """Its aliases on all networks."""
        return {name for one in self.networks for name in one.get("Aliases", ())}

    @property
    def is_job(self) -> bool:
        """True if its tasks run to their end, again after every write."""
        return self.mode.endswith("Job")

    @property
    def is_on_every_node(self) -> bool:
        """True if it has a task on each suitable node: a global service or a global job."""
        return self.mode.startswith("Global")

    @property
    def is_daemon(self) -> bool:
        """True if it keeps a task running on each suitable node: global, and no job."""
        return self.mode == "Global"

    @property
    def is_single(self) -> bool:
        """True if it has at most one task, except while it is updated."""
        return not self.is_on_every_node and self.tasks.high <= 1

    @property
    def tasks(self) -> automation.Range:
        """The fewest and the most tasks at once, unless it is on every node."""
        if allowed := automation.find_range(self.source):
            return allowed
        tasks = int(self.job.get("MaxConcurrent", self.replicas))
        if automation.awaits_schedule(self.source):
            tasks = automation.get_run_size(self.source)
        return automation.Range(tasks, tasks)

    @property
    def command(self) -> str:
        """Its entrypoint and command as one line, without those of its image."""
        parts = (self.container.get(key) or () for key in ("Command", "Args"))
        return " ".join(word for part in parts for word in part)

    @property
    def may_end(self) -> bool:
        """True if a task that ends with 0 is done, and not restarted."""
        return self.is_job or self.restart_condition in ("none", "on-failure")

    @property
    def starts_first(self) -> bool:
        """True if an update starts each new task before it stops the old one."""
        return self.update.get("Order") == "start-first"

    @property
    def published(self) -> dict[Port, bool]:
        """The published ports, and whether the nodes themselves publish them."""
        return {
            get_port(port): port.get("PublishMode") == "host"
            for port in self.ports
            if isinstance(port, _MAPS) and port.get("PublishedPort")
        }

    @property
    def publish_modes(self) -> set[str]:
        """The modes of its ports, "host" or "ingress", also of those without a number."""
        return {port.get("PublishMode", "ingress") for port in self.ports}

    @property
    def volumes(self) -> list[ApiObject]:
        """The mounts of named volumes."""
        named = [mount for mount in self.mounts if mount.get("Source")]
        return [mount for mount in named if mount.get("Type") == "volume"]

    @property
    def has_known_placement(self) -> bool:
        """False in a preview that does not know yet where its tasks may run."""
        parts = [self.template.get("Placement"), self.source.get("Mode")]
        return not values.contains_unknown(parts)

    def get_reserved(self, key: str) -> int:
        """Return what each task reserves of `NanoCPUs` or `MemoryBytes`."""
        return int(self.reservations.get(key) or 0)

    @property
    def backend_ports(self) -> str:
        """The ports at which the routes of sites reach it, separated by spaces."""
        return str(self.labels.get(routing.PORTS_LABEL, ""))

    def copy_with(self, field: str, value: Any) -> dict[str, Any]:
        """Return a shallow copy of the spec with another value in its tasks' template."""
        return {**self.source, "TaskTemplate": {**self.template, field: value}}


def get_port(port: ApiObject) -> Port:
    """Return what identifies one of the ports of a service or task."""
    return port.get("Protocol", "tcp"), port.get("PublishedPort", 0)


class Task:
    """A task as the engine lists it."""

    state = _Field("Status.State", "")
    error = _Field("Status.Err", "")
    container_id = _Field("Status.ContainerStatus.ContainerID", "")
    host_ports = _List("Status.PortStatus.Ports", [])
    run = _Field("JobIteration.Index", 0)

    def __init__(self, source: ApiObject) -> None:
        self.source = source

    @property
    def spec(self) -> ApiObject:
        """The part of its service's spec that it was started with."""
        return {"TaskTemplate": self.source["Spec"]}

    @property
    def slot(self) -> Any:
        """Its slot; that of a global service is its node."""
        return self.source.get("Slot") or self.source.get("NodeID")

    @property
    def keeps_running(self) -> bool:
        """True if it runs, and swarm is not about to stop it."""
        return self.state == "running" and self.source["DesiredState"] == "running"


class NodeFacts:
    """A node as the managers list it. One that is joining has no description yet."""

    state = _Field("Status.State", "")
    address = _Field("Status.Addr", "")
    labels = _Part("Spec.Labels", {})
    hostname = _Field("Description.Hostname", "")
    platform = _Part("Description.Platform", {})
    resources = _Part("Description.Resources", {})
    engine_version = _Field("Description.Engine.EngineVersion", "")
    engine_labels = _Part("Description.Engine.Labels", {})
    is_leader = _Field("ManagerStatus.Leader", False)
    reachability = _Field("ManagerStatus.Reachability", "")
    manager_address = _Field("ManagerStatus.Addr", "")

    def __init__(self, source: ApiObject) -> None:
        self.source = source
