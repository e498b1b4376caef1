"""What Pulumi's state says about a stack, read from `pulumi stack export` and `pulumi stack output`.

Pure.
"""

import copy
import dataclasses
import json
import re
from collections.abc import Iterable, Mapping
from typing import Any

import tools
from azure_swarm import arm, ssh
from azure_swarm.arm import catalogue
from azure_swarm.boot import host_names
from tools.operate import messages

__all__ = [
    "VIRTUAL_TYPES",
    "DesiredSwarm",
    "drop_back_references",
    "explain_absence",
    "find_access",
    "find_disk",
    "find_jump_name",
    "find_push_login",
    "find_subscription",
    "find_unlock_key",
    "has_protected",
    "list_forwards",
    "list_hosts",
    "list_lost_nodes",
    "list_machines",
    "list_protected_machines",
    "list_registry_logins",
    "list_resources",
    "make_access",
    "make_secret",
    "read_swarm",
    "require_host",
    "reveal",
]

_NODE = "swarm:index:SwarmNode"
_SERVICE = "swarm:index:Service"
_READY = "swarm:index:HostReady"
_PROVIDER = "pulumi:providers:swarm"
_SWARM = "swarm:index:Swarm"
_DISK = "swarm:index:AttachedDisk"
# Pulumi's own entries and our components deploy nothing themselves.
VIRTUAL_TYPES = ("pulumi:", "azure-swarm:")
_SUBSCRIPTION = re.compile(r"^/subscriptions/([^/]+)/", re.IGNORECASE)
# Pulumi marks secrets in a state with this key and value.
_KIND = "4dabf18193072939515e22adb298388d"
_SECRET = "1b47061264138c4ac30d75fd1eb44270"


@dataclasses.dataclass(frozen=True)
class DesiredSwarm:
    """The swarm as the state describes it: the inputs of its nodes by host, and the specs of its services by name.

    `disk` has the inputs of the `AttachedDisk`.
    """

    nodes: Mapping[str, Mapping[str, Any]] = dataclasses.field(default_factory=dict)
    services: Mapping[str, Mapping[str, Any]] = dataclasses.field(default_factory=dict)
    disk: Mapping[str, Any] | None = None
    is_protected: bool = False

    @property
    def managers(self) -> list[str]:
        """List the hosts that should be managers."""
        return [
            host for host, node in self.nodes.items() if node.get("role") == "manager"
        ]

    @property
    def workers(self) -> list[str]:
        """List the hosts that should be workers."""
        return [host for host in self.nodes if host not in self.managers]

    @property
    def published_ports(self) -> list[int]:
        """List the TCP ports that the services publish."""
        ports = [
            port
            for spec in self.services.values()
            for port in (spec.get("EndpointSpec") or {}).get("Ports") or []
        ]
        tcp = [
            port.get("PublishedPort")
            for port in ports
            if port.get("Protocol", "tcp") == "tcp"
        ]
        return sorted({int(port) for port in tcp if port})


def read_swarm(export: Mapping[str, Any] | None) -> DesiredSwarm:
    """Return the nodes and services in a state.

    A resource that is being replaced counts as its replacement.
    """
    nodes = {inputs["host"]: inputs for inputs in _list_inputs(export, _NODE)}
    services = {
        inputs["name"]: inputs["spec"] for inputs in _list_inputs(export, _SERVICE)
    }
    # A spec that is secret as a whole cannot be compared.
    specs = {name: spec for name, spec in services.items() if "TaskTemplate" in spec}
    return DesiredSwarm(nodes, specs, find_disk(export), has_protected(export))


def list_hosts(export: Mapping[str, Any] | None) -> list[str]:
    """List all hosts by name, also those that have not joined the swarm yet."""
    return sorted(
        {
            inputs["host"]
            for kind in (_NODE, _READY)
            for inputs in _list_inputs(export, kind)
        }
    )


def list_machines(export: Mapping[str, Any] | None) -> dict[str, str]:
    """Return the ids of the virtual machines by name, the jump host among them."""
    resources = _deployment(export).get("resources") or []
    ids = [
        item["id"]
        for item in resources
        if item["type"] == catalogue.MACHINE and item.get("id")
    ]
    return {resource_id.rpartition("/")[2]: resource_id for resource_id in ids}


def list_resources(export: Mapping[str, Any] | None) -> list[arm.Resource]:
    """List what is deployed, with its inputs."""
    return [
        arm.Resource(
            token=item["type"],
            name=item["urn"].rpartition("::")[2],
            inputs=item.get("inputs") or {},
        )
        for item in _deployment(export).get("resources") or []
        if not item.get("delete")
    ]


def find_jump_name(export: Mapping[str, Any] | None) -> str:
    """Return the name of the jump host, or an empty string if the hosts are reached in another way."""
    return next(
        (str(inputs.get("jumpName") or "") for inputs in _list_connections(export)), ""
    )


def require_host(name: str, hosts: Iterable[str]) -> str:
    """Return the host with this name.

    The generation may be left out, as in drainedHosts. Raise a `ToolError`.
    """
    known = sorted(hosts)
    matches = [
        host for host in known if name in (host, host_names.strip_generation(host))
    ]
    if len(matches) != 1:
        raise tools.ToolError(f"HOST must be one of {', '.join(known)}; got '{name}'.")
    return matches[0]


def require_service(name: str, services: Iterable[str]) -> str:
    """Return the service with this name.

    Its application may be left out: `web` for `shop_web`. Raise a `ToolError`.
    """
    known = sorted(services)
    matches = [
        service for service in known if name in (service, service.partition("_")[2])
    ]
    if len(matches) != 1:
        raise tools.ToolError(
            f"SERVICE must be one of {', '.join(known)}; got '{name}'."
        )
    return matches[0]


def list_lost_nodes(
    export: Mapping[str, Any] | None, outputs: Mapping[str, Any]
) -> list[str]:
    """List the nodes that are in the outputs but not in the state."""
    members = read_swarm(export).nodes
    return [
        node["name"]
        for node in outputs.get("nodes") or []
        if node["name"] not in members
    ]


def explain_absence(
    stack: str, outputs: Mapping[str, Any] | None, export: Mapping[str, Any] | None
) -> str:
    """Explain why a stack has no outputs, or no hosts."""
    up = "'make up' with the same STACK and CLOUD"
    if nodes := (outputs or {}).get("nodes"):
        known = messages.count(len(nodes), "node")
        return (
            f"The state of stack {stack} has no swarm, but its outputs list {known}: "
            f"{up} takes over a running swarm."
        )
    resources = [
        *(_deployment(export).get("resources") or []),
        *_list_pending_creates(export),
    ]
    deployed = sum(
        not resource["type"].startswith(VIRTUAL_TYPES) for resource in resources
    )
    if deployed:
        rest = messages.count(deployed, "resource")
        return (
            f"The last 'up' of stack {stack} did not finish and left {rest}: "
            f"{up} continues it, 'make down' cleans up."
        )
    return f"Stack {stack} is not deployed: {up} deploys it."


def list_registry_logins(export: Mapping[str, Any] | None) -> list[dict[str, str]]:
    """List the registry logins of services, each once, from an export that shows secrets."""
    logins = [
        reveal(inputs.get("registryAuth")) for inputs in _list_inputs(export, _SERVICE)
    ]
    return list({str(login): login for login in logins if login}.values())


def find_push_login(export: Mapping[str, Any]) -> dict[str, str] | None:
    """Return the account that pushes images, from an export that shows secrets, in the format of the Engine API."""
    for inputs in _list_inputs(export, "pulumi:providers:docker"):
        for account in json.loads(reveal(inputs.get("registryAuth")) or "[]"):
            address = account["address"].rpartition("//")[2]
            return {
                "username": account["username"],
                "password": account["password"],
                "serveraddress": address,
            }
    return None


def list_forwards(export: Mapping[str, Any]) -> dict[str, str]:
    """Return the local addresses at which the provider answers during an `up`, with the port of a host behind each."""
    inputs = _list_inputs(export, _PROVIDER)
    return {
        address: end
        for config in inputs
        for address, end in (reveal(config.get("forwards")) or {}).items()
    }


def make_access(
    outputs: Mapping[str, Any], export: Mapping[str, Any] | None = None
) -> ssh.SshAccess[str]:
    """Return the connection settings, from an export and outputs that show secrets.

    A failed up leaves old outputs.

    Raise a `ToolError` if there are none.
    """
    if known := find_access(export or {}):
        return known
    access = outputs.get("access")
    if not access or not outputs.get("operatorKey"):
        raise tools.ToolError(
            "The stack has no output 'access', which says how to reach its hosts: "
            "'make up' adds it."
        )
    return ssh.read_access({**access, "operatorPrivateKey": outputs["operatorKey"]})


def find_unlock_key(
    outputs: Mapping[str, Any], export: Mapping[str, Any] | None
) -> str:
    """Return the unlock key, from an export and outputs that show secrets; empty without autolock."""
    swarms = [
        item
        for item in _deployment(export).get("resources") or []
        if item["type"] == _SWARM
    ]
    known = [
        reveal(swarm.get("outputs") or {}).get("unlockKey")
        for swarm in swarms
        if not swarm.get("delete")
    ]
    return next(filter(None, [*known, outputs.get("unlockKey")]), "")


def find_access(export: Mapping[str, Any]) -> ssh.SshAccess[str] | None:
    """Return the provider's connection settings from an export that shows secrets.

    A failed up leaves no outputs.
    """
    config = next(map(reveal, _list_connections(export)), None)
    if config is None:
        return None
    addresses = dict[str, str]()
    for other in map(reveal, _list_inputs(export, _PROVIDER)):
        # The registry's host has a provider of its own. One of another stack's may have
        # a host of the same name.
        if other.get("caPublicKey") == config["caPublicKey"]:
            addresses |= other.get("addresses") or {}
    return ssh.read_access({**config, "addresses": addresses})


def _list_connections(export: Mapping[str, Any] | None) -> list[dict[str, Any]]:
    """List the connections to the swarm.

    Other providers have none, or one to a registry, perhaps of another stack.
    """
    return [
        inputs
        for inputs in _list_inputs(export, _PROVIDER)
        if inputs.get("user") and not inputs.get("forwards")
    ]


def has_protected(export: Mapping[str, Any] | None) -> bool:
    """True if Pulumi refuses to delete some of the resources."""
    return any(
        resource.get("protect")
        for resource in _deployment(export).get("resources") or []
    )


def find_disk(export: Mapping[str, Any] | None) -> dict[str, Any] | None:
    """Return the inputs of the `AttachedDisk`: which disk has the volumes, and where it is; None without one."""
    return next(iter(_list_inputs(export, _DISK)), None)


def list_protected_machines(export: Mapping[str, Any] | None) -> list[str]:
    """List the URNs of the machines that an older release has protected, since it kept volumes on their own disks.

    The program protects them again if they still have the only copy of something.
    """
    resources = _deployment(export).get("resources") or []
    if any(resource["type"] == _DISK for resource in resources):
        return []
    return [
        item["urn"]
        for item in resources
        if item["type"] == catalogue.MACHINE and item.get("protect")
    ]


def drop_back_references(export: Mapping[str, Any]) -> dict[str, Any]:
    """Return the state without the inputs that Azure fills itself.

    A refresh finds them, and the program does not have them, so the next preview would
    show them as deleted.
    """
    result = copy.deepcopy(dict(export))
    for resource in _deployment(result).get("resources") or []:
        type_ = catalogue.TYPES.get(resource["type"])
        for path in type_.back_references if type_ else ():
            resource["inputs"] = _drop(resource["inputs"], path.split("."))
    return result


def _drop(value: Any, path: list[str]) -> Any:
    """Return a value without what is at a path; a list stands for each of its items."""
    if isinstance(value, list):
        return [_drop(item, path) for item in value]
    key, *rest = path
    if not isinstance(value, dict) or key not in value:
        return value
    others = {name: item for name, item in value.items() if name != key}
    return {**others, key: _drop(value[key], rest)} if rest else others


def find_subscription(export: Mapping[str, Any]) -> str | None:
    """Return the Azure subscription of the resources in a state."""
    resources = _deployment(export).get("resources") or []
    matches = (_SUBSCRIPTION.match(resource.get("id") or "") for resource in resources)
    return next((match[1] for match in matches if match), None)


def _deployment(export: Mapping[str, Any] | None) -> Mapping[str, Any]:
    # A stack that was never updated has none.
    deployment: Mapping[str, Any] = (export or {}).get("deployment") or {}
    return deployment


def _list_inputs(export: Mapping[str, Any] | None, kind: str) -> list[dict[str, Any]]:
    resources = _deployment(export).get("resources") or []
    return [
        item.get("inputs") or {}
        for item in resources
        if item["type"] == kind and not item.get("delete")
    ]


def _list_pending_creates(export: Mapping[str, Any] | None) -> list[dict[str, Any]]:
    operations = _deployment(export).get("pending_operations") or []
    return [
        operation["resource"]
        for operation in operations
        if operation["type"] == "creating"
    ]


def make_secret(value: dict[str, Any]) -> dict[str, str]:
    """Return a value as a state has it that is secret as a whole."""
    return {_KIND: _SECRET, "plaintext": json.dumps(reveal(value))}


def reveal(value: Any) -> Any:
    """Return a value with its secrets in plain text."""
    if isinstance(value, list):
        return [reveal(item) for item in value]
    if not isinstance(value, dict):
        return value
    if value.get(_KIND) == _SECRET:
        return reveal(json.loads(value["plaintext"]))
    return {key: reveal(item) for key, item in value.items()}
