"""The keys of compose files: the reader of each, and what becomes of it.

`docker stack deploy` knows some of them, and the Compose Specification all. `FILE`, at
the end, has the top-level keys, and `SERVICE` those of a service. `reference` prints
them all as a table.
"""

from typing import Any

from azure_swarm.compose import readers, short_syntax
from azure_swarm.compose.readers import (
    Key,
    Listed,
    Named,
    Reader,
    Table,
    boolean,
    duration,
    integer,
    labels,
    natural,
    size,
    text,
    text_or_texts,
    unique_texts,
)

TMPFS_EXEC_ENGINE = 27

_NO_SETTING = "a swarm service has no such setting"
_HOST_NETWORK = (
    "a service joins only the networks that it lists. For host networking, "
    "list an external network called host, and publish ports with "
    "mode: host for the load balancer. Reach the published ports of other "
    "services at 127.0.0.1, because they can hang on the IPv6 address of localhost"
)
_OTHER_NAME = (
    "only the name of a service resolves; "
    "for another name, give that service aliases under its networks"
)
_SHARED_NETWORK = (
    "containers of a swarm cannot share a network stack, "
    "so the traffic of this service does not go through {}"
)
_NO_NETWORK = (
    "the service reaches other services and the internet; "
    "to cut it off, list only a network with internal: true"
)
_JOB = (
    "a swarm does not support such jobs. "
    "Use a service with deploy.mode replicated-job, and let other services depend on it"
)


def _keys(read: Reader, names: str, **fields: Any) -> dict[str, Key]:
    """Return keys with the same reader. `names` separates them by blanks."""
    return dict.fromkeys(names.split(), Key(read, **fields))


def _new(read: Reader, names: str) -> dict[str, Key]:
    """Return keys that only the Compose Specification has."""
    return _keys(read, names, new=True)


def _ignored(why: str, names: str, new: bool = False) -> dict[str, Key]:
    """Return keys that have no effect on a swarm."""
    return _keys(readers.anything, names, ignored=why, new=new)


def _harmless(why: str, names: str, new: bool = False) -> dict[str, Key]:
    """Return keys that have no effect on a swarm, and that no service needs there."""
    return _keys(readers.anything, names, ignored=why, new=new, is_harmless=True)


_ULIMIT = Table(
    "a ulimit",
    _keys(readers.ulimit, "soft hard"),
    short=lambda value: dict.fromkeys(("soft", "hard"), readers.ulimit(value)),
    form="a whole number",
)
_ULIMITS = Named(_ULIMIT, needs_values=True)

_REFERENCE = Table(
    "a reference to a secret or config",
    _keys(text, "source target uid gid") | _keys(readers.mode, "mode"),
    short=lambda value: {"source": text(value)},
    form="a name",
)

_NO_OPTION = "the builder does not support this option"
_BUILD_SECRET = Table(
    "a secret of a build",
    _keys(text, "source target") | _ignored(_NO_OPTION, "uid gid mode"),
    short=lambda value: {"source": text(value)},
    form="a name",
)
_BUILD = Table(
    "build",
    {
        **_keys(text, "context dockerfile dockerfile_inline network target"),
        **_keys(readers.variables, "args"),
        **_keys(labels, "labels additional_contexts"),
        **_keys(unique_texts, "cache_from cache_to platforms"),
        **_keys(size, "shm_size"),
        **_keys(readers.hosts, "extra_hosts"),
        **_keys(boolean, "no_cache pull"),
        **_keys(readers.scalar, "provenance sbom"),
        **_keys(Listed(_BUILD_SECRET), "secrets"),
        **_harmless("azure-swarm names the images itself", "tags"),
        **_ignored(
            _NO_OPTION, "entitlements isolation no_cache_filter privileged ssh ulimits"
        ),
    },
    short=lambda value: {"context": text(value)},
    form="a path",
)

_PORT = Table(
    "a port",
    {
        **_keys(text, "mode protocol"),
        **_keys(natural, "target"),
        **_keys(readers.published, "published"),
        **_new(text, "host_ip"),
        **_harmless("the engine's API has no names for ports", "name", new=True),
        **_harmless(_NO_SETTING, "app_protocol", new=True),
    },
    short=lambda value: short_syntax.read_ports(readers.scalar(value)),
    form="a port such as '8080:80'",
    finish=readers.publish,
)

_BIND = {
    **_keys(text, "propagation"),
    **_harmless("a swarm never creates the host path", "create_host_path"),
    **_ignored(_NO_SETTING, "recursive"),
    **_harmless(_NO_SETTING, "selinux"),
}
_VOLUME_OPTIONS = {
    **_keys(boolean, "nocopy"),
    **_keys(text, "subpath", engine=26),
    **_harmless("set labels where the volume is declared", "labels"),
}
_TMPFS = Table("tmpfs", _keys(size, "size") | _keys(readers.mode, "mode"))
_MOUNT = Table(
    "a volume",
    {
        **_keys(text, "source target consistency"),
        **_keys(readers.mount_type, "type", engine={"cluster": 23, "image": 28}),
        **_keys(boolean, "read_only"),
        **_keys(Table("bind", _BIND), "bind"),
        **_keys(Table("volume", _VOLUME_OPTIONS), "volume"),
        **_keys(_TMPFS, "tmpfs"),
        **_keys(Table("image", _keys(text, "subpath")), "image", engine=28),
    },
    short=lambda value: short_syntax.read_volume(text(value)),
    form="a volume such as data:/data",
    required=("type",),
)

_ATTACHMENT = Table(
    "a service's network",
    {
        **_keys(unique_texts, "aliases"),
        **_keys(labels, "driver_opts"),
        **_ignored("a swarm assigns the IP addresses", "ipv4_address ipv6_address"),
        **_ignored(
            _NO_SETTING,
            "link_local_ips mac_address priority gw_priority interface_name "
            "use_service_name_alias",
            new=True,
        ),
    },
)

_HEALTHCHECK = Table(
    "a healthcheck",
    {
        **_keys(boolean, "disable"),
        **_keys(readers.health_test, "test"),
        **_keys(duration, "interval timeout start_period"),
        **_keys(duration, "start_interval", engine=25),
        **_keys(readers.truncated, "retries"),
    },
)

_LOGGING = Table("logging", _keys(text, "driver") | _keys(labels, "options"))
_CREDENTIALS = Table("credential_spec", _keys(text, "config file registry"))

_UPDATE = Table(
    "an update policy",
    {
        **_keys(natural, "parallelism"),
        **_keys(duration, "delay monitor"),
        **_keys(text, "failure_action"),
        **_keys(readers.number, "max_failure_ratio"),
        **_keys(readers.one_of("start-first", "stop-first"), "order"),
    },
)
_RESTART = Table(
    "a restart policy",
    {
        **_keys(text, "condition"),
        **_keys(duration, "delay window"),
        **_keys(natural, "max_attempts"),
    },
)

_DEVICE = Table(
    "a request for devices",
    {
        **_new(readers.texts, "capabilities device_ids"),
        **_new(readers.device_count, "count"),
        **_new(text, "driver"),
        **_ignored(_NO_SETTING, "options", new=True),
    },
    short=lambda value: {"count": readers.device_count(value)},
    form="a mapping with a count",
)
_DISCRETE = Table(
    "a discrete resource",
    _keys(text, "kind") | _keys(readers.number, "value"),
)
_GENERIC = Table("a generic resource", _keys(_DISCRETE, "discrete_resource_spec"))
_AMOUNTS = _keys(readers.cpus, "cpus") | _keys(size, "memory")
_LIMITS = {
    **_AMOUNTS,
    **_keys(integer, "pids"),
}
_RESERVATIONS = {
    **_AMOUNTS,
    **_keys(Listed(_GENERIC), "generic_resources"),
    **_new(Listed(_DEVICE), "devices"),
}
_RESOURCES = {
    **_keys(Table("limits", _LIMITS), "limits"),
    **_keys(Table("reservations", _RESERVATIONS), "reservations"),
}

_PREFERENCE = Table("a placement preference", _keys(text, "spread"))
_PLACEMENT = {
    **_keys(readers.texts, "constraints"),
    **_keys(Listed(_PREFERENCE), "preferences"),
    **_keys(natural, "max_replicas_per_node"),
}

_DEPLOY = Table(
    "deploy",
    {
        **_keys(text, "mode endpoint_mode"),
        **_keys(natural, "replicas"),
        **_keys(labels, "labels"),
        **_keys(_UPDATE, "update_config rollback_config"),
        **_keys(Table("resources", _RESOURCES), "resources"),
        **_keys(_RESTART, "restart_policy"),
        **_keys(Table("placement", _PLACEMENT), "placement"),
    },
)

_ENV_FILE = Table(
    "an environment file",
    {
        **_new(text, "path"),
        **_new(boolean, "required"),
        **_new(readers.one_of("raw"), "format"),
    },
    short=lambda value: {"path": text(value)},
    form="a path",
    required=("path",),
)

_CONDITIONS = readers.one_of(
    "service_started",
    "service_healthy",
    "service_completed_successfully",
)
_DEPENDENCY = Table(
    "a dependency",
    {
        **_new(_CONDITIONS, "condition"),
        **_new(boolean, "required restart"),
    },
)

_EXTENDS = Table(
    "extends",
    _keys(text, "service file"),
    short=lambda value: {"service": text(value)},
    form="the name of a service",
    required=("service",),
)

SERVICE = Table(
    "a service",
    {
        **_keys(text, "hostname image isolation stop_signal user working_dir"),
        **_keys(readers.restart, "restart"),
        **_keys(boolean, "init read_only stdin_open tty"),
        **_keys(unique_texts, "cap_add cap_drop"),
        **_keys(text_or_texts, "dns dns_search"),
        **_keys(readers.command, "command entrypoint"),
        **_keys(labels, "labels sysctls"),
        **_keys(Listed(_REFERENCE), "configs secrets"),
        **_keys(_CREDENTIALS, "credential_spec"),
        **_keys(Named(_DEPENDENCY, listed=True), "depends_on"),
        **_keys(_DEPLOY, "deploy"),
        **_keys(Listed(_ENV_FILE, single=True, unique=True), "env_file"),
        **_keys(readers.variables, "environment"),
        **_keys(readers.hosts, "extra_hosts"),
        **_keys(_HEALTHCHECK, "healthcheck"),
        **_keys(_LOGGING, "logging"),
        **_keys(Named(_ATTACHMENT, listed=True), "networks"),
        **_keys(Listed(_PORT, unique=True), "ports"),
        **_keys(duration, "stop_grace_period"),
        **_keys(_ULIMITS, "ulimits"),
        **_keys(Listed(_MOUNT), "volumes"),
        **_keys(readers.entries, "security_opt", engine=25),
        # `aliases` warns if the name does not resolve.
        **_keys(readers.anything, "container_name"),
        # The stack dialect ignores these.
        **_keys(_BUILD, "build", stack="docker stack deploy does not build images"),
        **_keys(
            integer,
            "oom_score_adj",
            stack="docker stack deploy validates it but ignores it",
            engine=27,
        ),
        **_keys(
            Listed(readers.tmpfs, single=True, unique=True),
            "tmpfs",
            stack="use a volume of type tmpfs",
            engine={"exec": TMPFS_EXEC_ENGINE},
        ),
        # Both dialects ignore these.
        # `aliases` turns the notice into a warning if a service uses the name.
        **_harmless(_OTHER_NAME, "links"),
        **_harmless("services on one network reach each other on every port", "expose"),
        **_ignored(f"{_NO_SETTING}; add what it needs with cap_add", "privileged"),
        **_ignored(_NO_SETTING, "devices"),
        "network_mode": Key(
            ignored=_HOST_NETWORK,
            ignored_values={
                "service": _SHARED_NETWORK,
                "container": _SHARED_NETWORK,
                "none": _NO_NETWORK,
            },
        ),
        "shm_size": Key(
            ignored="use a tmpfs volume at /dev/shm with a size", is_kept=True
        ),
        **_ignored(
            _NO_SETTING,
            "cgroup_parent cgroupns_mode domainname external_links ipc mac_address pid",
        ),
        **_ignored(_NO_SETTING, "userns_mode"),
        # Only the Compose Specification has the rest.
        **_new(readers.cpus, "cpus"),
        **_new(text_or_texts, "dns_opt"),
        **_new(_EXTENDS, "extends"),
        **_new(Listed(_DEVICE, single=True), "gpus"),
        **_new(Listed(readers.scalar, unique=True), "group_add"),
        **_new(size, "mem_limit mem_reservation"),
        **_new(integer, "pids_limit"),
        **_new(text, "platform pull_policy"),
        **_new(unique_texts, "profiles"),
        **_new(natural, "scale"),
        **_harmless("a stack has no terminal to attach to", "attach", new=True),
        **_ignored("use deploy.resources.limits.cpus", "cpu_quota", new=True),
        **_harmless("it is meant for a developer's machine", "develop", new=True),
        **_harmless(_NO_SETTING, "annotations pull_refresh_after", new=True),
        **_ignored("write labels in the compose file", "label_file", new=True),
        **_ignored(
            "a swarm uses the default runtime of each node",
            "runtime",
            new=True,
        ),
        **_ignored(
            _NO_SETTING,
            "blkio_config cgroup cpu_count cpu_percent cpu_period "
            "cpu_rt_period cpu_rt_runtime cpu_shares cpuset device_cgroup_rules "
            "mem_swappiness memswap_limit models oom_kill_disable post_start pre_stop "
            "storage_opt umask use_api_socket uts",
            new=True,
        ),
        "pre_start": Key(refused=_JOB, new=True),
        "provider": Key(
            refused="a swarm cannot run provider services. Give the service an image",
            new=True,
        ),
        "volume_driver": Key(
            refused="set the driver where the volume is declared",
            new=True,
        ),
        "volumes_from": Key(
            refused="declare a shared volume at the top level",
            new=True,
        ),
    },
)

_OBJECT = {
    **_keys(text, "name"),
    **_keys(readers.external, "external"),
    **_keys(labels, "labels"),
}
_DRIVER = _keys(text, "driver") | _keys(labels, "driver_opts")
_POOL = Table(
    "an address pool",
    {
        **_keys(text, "subnet"),
        **_new(text, "ip_range gateway"),
        **_new(labels, "aux_addresses"),
    },
)
_IPAM = Table(
    "ipam",
    {
        **_keys(text, "driver"),
        **_keys(Listed(_POOL), "config"),
        **_new(labels, "options"),
    },
)

_NETWORK = {
    **_OBJECT,
    **_DRIVER,
    **_keys(_IPAM, "ipam"),
    **_keys(boolean, "internal attachable"),
    **_new(boolean, "enable_ipv6"),
    **_ignored("an overlay network always has IPv4", "enable_ipv4", new=True),
}
_VOLUME = {**_OBJECT, **_DRIVER, **_keys(Named(readers.anything), "x-cluster-spec")}
_CONFIG = {
    **_OBJECT,
    **_keys(text, "file template_driver"),
    **_new(text, "content environment"),
}

_INCLUDE = Table(
    "an inclusion",
    _keys(text_or_texts, "path env_file") | _keys(text, "project_directory"),
    short=lambda value: {"path": [text(value)]},
    form="a path",
    required=("path",),
)
INCLUDES = Listed(_INCLUDE)

FILE = Table(
    "a compose file",
    {
        # Docker refuses a file with a name. Even so, a name alone does not change how a
        # file is read.
        **_keys(text, "name"),
        **_keys(readers.scalar, "version"),
        **_keys(Named(SERVICE), "services"),
        **_keys(Named(Table("a network", _NETWORK)), "networks"),
        **_keys(Named(Table("a volume", _VOLUME)), "volumes"),
        **_keys(Named(Table("a secret", _CONFIG | _DRIVER)), "secrets"),
        **_keys(Named(Table("a config", _CONFIG)), "configs"),
        **_new(INCLUDES, "include"),
        **_ignored(
            "a swarm does not run models; run one as a service",
            "models",
            new=True,
        ),
        **_ignored(_JOB, "jobs", new=True),
    },
    advice="; services belong under services.",
)
