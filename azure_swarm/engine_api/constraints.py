"""Which nodes may run a task.

That depends on placement constraints, which are evaluated here as swarmkit does it.

https://docs.docker.com/reference/compose-file/deploy/#placement
"""

import dataclasses
import ipaddress
import re
from collections.abc import Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, NodeFacts, Service

_CONSTRAINT = re.compile(
    r"\s*([A-Za-z_][\w.\-]+)\s*(==|!=)\s*(?=\S)([\w:\-\s.*()?+\[\]\\^$|/]+?)\s*",
    re.ASCII,
)
# The prefixes of keys that end with the name of a label.
_NODE_LABEL = "node.labels."
_ENGINE_LABEL = "engine.labels."
EXCLUSION = "node.id!="
"""The constraint that keeps a service off one node; the node's id follows."""
_HOLD = "NODE.ID=="
"""The constraint that holds a service on one node.

Swarm ignores the case of `node.id`, and people write it in lower case.
"""
_PIN = "NODE.HOSTNAME=="
"""The constraint that keeps a service on the host with its data."""
_NOUNS = {
    "node.id": "id",
    "node.hostname": "host name",
    "node.ip": "address",
    "node.role": "role",
    "node.platform.os": "operating system",
    "node.platform.arch": "architecture",
}


@dataclasses.dataclass(frozen=True)
class Constraint:
    """A constraint: the fact named by `key` must equal `value`, or must not."""

    key: str
    equal: bool
    value: str

    @property
    def lack(self) -> str:
        """Why a node fails the constraint, such as "label disk is not 'ssd'"."""
        if self.key.startswith(_NODE_LABEL):
            noun = f"label {self.key.removeprefix(_NODE_LABEL)}"
        elif self.key.startswith(_ENGINE_LABEL):
            noun = f"engine label {self.key.removeprefix(_ENGINE_LABEL)}"
        elif self.key in _NOUNS:
            noun = _NOUNS[self.key]
        else:
            return f"swarm does not support the constraint {self.key}"

        if self.equal:
            return f"{noun} is not '{self.value}'"
        return f"{noun} is '{self.value}'"


def parse(text: str) -> Constraint | None:
    """Return a constraint, or None if the text is invalid.

    The engine refuses a service with an invalid constraint.
    """
    match = _CONSTRAINT.fullmatch(text)
    if match is None:
        return None
    key, operator, value = match.groups()
    equal = operator == "=="

    # Swarm accepts `Node.Role` too, but the names of labels are case-sensitive.
    for prefix in (_NODE_LABEL, _ENGINE_LABEL):
        if key.lower().startswith(prefix):
            label = key[len(prefix) :]
            return Constraint(prefix + label, equal, value)
    return Constraint(key.lower(), equal, value)


def holds(constraint: Constraint, fact: str | None) -> bool:
    """True if a node's fact satisfies the constraint.

    None stands for a fact that swarm does not know.
    """
    if fact is None:
        return False

    if constraint.key == "node.ip":
        try:
            network = ipaddress.ip_network(constraint.value, strict=False)
            matches = ipaddress.ip_address(fact) in network
        except ValueError:
            matches = False
    else:
        matches = fact.lower() == constraint.value.lower()
    return matches is constraint.equal


def is_ready(node: ApiObject) -> bool:
    """True if the managers hear from a node."""
    return bool(node["Status"]["State"] == "ready")


def takes_tasks(node: ApiObject) -> bool:
    """True if new tasks may start on a node."""
    if not is_ready(node):
        return False
    return bool(node["Spec"]["Availability"] == "active")


def satisfies(node: ApiObject, text: str) -> bool:
    """True if a node satisfies a constraint; an invalid one excludes no node."""
    constraint = parse(text)
    if constraint is None:
        return True

    key = constraint.key
    facts = NodeFacts(node)
    fact: str | None
    if key.startswith(_NODE_LABEL):
        fact = facts.labels.get(key.removeprefix(_NODE_LABEL), "")
    elif key.startswith(_ENGINE_LABEL):
        fact = facts.engine_labels.get(key.removeprefix(_ENGINE_LABEL), "")
    else:
        fact = {
            "node.id": node["ID"],
            "node.role": node["Spec"]["Role"],
            "node.hostname": facts.hostname,
            "node.ip": facts.address,
            "node.platform.os": facts.platform.get("OS", ""),
            "node.platform.arch": facts.platform.get("Architecture", ""),
        }.get(key)
    return holds(constraint, fact)


def pin(spec: dict[str, Any], host: str) -> None:
    """Keep a service on one host by a constraint; on none if `host` is empty."""
    present = find_pin(spec)
    if present != host:
        replace_constraints(spec, [_PIN + present], [_PIN + host] if host else [])


def find_pin(spec: ApiObject) -> str:
    """Return the host that `pin` keeps a service on; empty if there is none."""
    pins = filter(is_pin, Service(spec).constraints)
    return next(pins, "").removeprefix(_PIN)


def is_pin(text: str) -> bool:
    """True for a constraint that `pin` has written."""
    return text.startswith(_PIN)


def pin_copy(spec: ApiObject, host: str) -> dict[str, Any]:
    """Return a copy of a ServiceSpec with another pin, or with none."""
    copied = dict(spec)
    pin(copied, host)
    return copied


def exclude_node(spec: dict[str, Any], node_id: str) -> None:
    """Keep a service off one node by a constraint in its ServiceSpec."""
    _set_constraint(spec, node_id, [f"{EXCLUSION}{node_id}"])


def hold_on_node(spec: dict[str, Any], node_id: str) -> None:
    """Hold a service on one node by a constraint in its ServiceSpec."""
    _set_constraint(spec, node_id, [f"{_HOLD}{node_id}"])


def free_from_node(spec: dict[str, Any], node_id: str) -> None:
    """Remove the constraint that keeps a service off a node, or holds it there."""
    _set_constraint(spec, node_id, [])


def _set_constraint(
    spec: dict[str, Any],
    node_id: str,
    wanted: Sequence[str],
) -> None:
    about_node = (f"{EXCLUSION}{node_id}", f"{_HOLD}{node_id}")
    replace_constraints(spec, about_node, wanted)


def replace_constraints(
    spec: dict[str, Any],
    removed: Sequence[str],
    added: Sequence[str],
) -> None:
    """Remove some constraints of a ServiceSpec, and add others at the end."""
    service = Service(spec)
    kept = [text for text in service.constraints if text not in removed]
    placement = {**service.placement, "Constraints": [*kept, *added]}
    spec.update(service.copy_with("Placement", placement))


def is_held(spec: ApiObject, node_id: str) -> bool:
    """True if `hold_on_node` holds a service on a node."""
    return f"{_HOLD}{node_id}" in Service(spec).constraints


def list_excluded_nodes(spec: ApiObject) -> list[str]:
    """List the ids of the nodes that a ServiceSpec excludes one by one."""
    return [
        text.removeprefix(EXCLUSION)
        for text in Service(spec).constraints
        if text.startswith(EXCLUSION)
    ]
