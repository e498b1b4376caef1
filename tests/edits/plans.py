"""Random edits of an application and its hosts, as people make them.

The same seed makes the same edit.
"""

import copy
import dataclasses
import functools
import json
import pathlib
import random
from collections.abc import Callable, Iterable
from typing import Any

_NAMES = ("api", "cache", "mail", "queue", "store", "web")
_NETWORKS = ("back", "front", "side")
_FILES = ("catalog", "motd", "rules")
_CONTENTS = ("one", "two", "three")
_VALUES = ("", "1", "a b", "ä", "x=y", "{{.Node.Hostname}}")
MANAGERS = ("manager-0", "manager-1")
WORKERS = tuple(f"worker-{index}" for index in range(4))
Service = dict[str, Any]


@dataclasses.dataclass
class Plan:
    """What somebody wants: a compose file with its other files, and the hosts."""

    services: dict[str, Service]
    networks: dict[str, Any] = dataclasses.field(default_factory=dict)
    configs: dict[str, str] = dataclasses.field(default_factory=dict)
    secrets: dict[str, str] = dataclasses.field(default_factory=dict)
    manager: str = MANAGERS[0]
    workers: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)
    """The workers, each with its labels."""
    drained: list[str] = dataclasses.field(default_factory=list)
    keepalive: bool = True

    def write(self, folder: pathlib.Path) -> None:
        """Write the compose file and the files that it names."""
        for name, text in (self.configs | self.secrets).items():
            (folder / name).write_text(text)
        compose = {
            "version": "3.8",
            "services": self.services,
            "networks": self.networks,
            "volumes": {"data": {}},
        }
        compose["configs"] = {name: {"file": f"./{name}"} for name in self.configs}
        compose["secrets"] = {name: {"file": f"./{name}"} for name in self.secrets}
        (folder / "compose.yaml").write_text(json.dumps(compose))


def _make_service(*networks: str) -> Service:
    """Return a service that is complete soon and ends soon."""
    policy = {"monitor": "1s", "parallelism": 0}
    return {
        "image": "box:1",
        "networks": [*networks],
        "stop_grace_period": "1s",
        "deploy": {"update_config": policy},
    }


def make_start() -> Plan:
    """Return a plan to begin with."""
    services = {"web": _make_service("back"), "api": _make_service()}
    return Plan(
        services, networks={"back": {}}, workers={name: {} for name in WORKERS[:2]}
    )


@dataclasses.dataclass(frozen=True)
class Edit:
    """One edit: its kind, and the seed of its details."""

    kind: str
    seed: int

    def apply(self, plan: Plan) -> Plan:
        """Return the plan after the edit."""
        edited = copy.deepcopy(plan)
        _KINDS[self.kind](edited, random.Random(self.seed))
        return edited


def choose(pick: random.Random, *, hosts: bool) -> list[Edit]:
    """Return one to three edits of the application and, if wanted, of the hosts."""
    kinds = sorted(_KINDS if hosts else _APPLICATION_KINDS)
    return [
        Edit(pick.choice(kinds), pick.randrange(10**6))
        for _ in range(pick.randint(1, 3))
    ]


def apply(plan: Plan, edits: Iterable[Edit]) -> Plan:
    """Return a plan after edits."""
    return functools.reduce(lambda edited, edit: edit.apply(edited), edits, plan)


def reorder(plan: Plan, pick: random.Random) -> Plan:
    """Return the same plan in another order."""
    return Plan(
        **{
            field.name: _shuffle(getattr(plan, field.name), pick)
            for field in dataclasses.fields(plan)
        }
    )


def _shuffle(value: Any, pick: random.Random) -> Any:
    if isinstance(value, dict):
        return {
            key: _shuffle(value[key], pick)
            for key in pick.sample(list(value), len(value))
        }
    return pick.sample(value, len(value)) if isinstance(value, list) else value


def _choose_service(plan: Plan, pick: random.Random) -> Service:
    return plan.services[pick.choice(sorted(plan.services))]


def _toggle(items: list[str], item: str) -> None:
    """Add an item to a list, or remove it."""
    if item in items:
        items.remove(item)
    else:
        items.append(item)


def _edit_mapping(key: str) -> Callable[[Plan, random.Random], None]:
    """Return an edit that sets or removes one entry of a service's mapping."""

    def edit(plan: Plan, pick: random.Random) -> None:
        mapping = _choose_service(plan, pick).setdefault(key, {})
        name = pick.choice("ABC")
        value = pick.choice(_VALUES)
        if mapping.get(name) == value:
            del mapping[name]
        else:
            mapping[name] = value

    return edit


def _edit_replicas(plan: Plan, pick: random.Random) -> None:
    deploy = _choose_service(plan, pick)["deploy"]
    if deploy.get("mode") != "global":
        deploy["replicas"] = pick.randint(0, 3)


def _edit_image(plan: Plan, pick: random.Random) -> None:
    _choose_service(plan, pick)["image"] = f"box:{pick.randint(1, 2)}"


def _edit_ports(plan: Plan, pick: random.Random) -> None:
    """Publish a port that no other service has, or close it."""
    port = f"{8000 + pick.randint(0, 9)}:80"
    service = _choose_service(plan, pick)
    if all(
        port not in other.get("ports", [])
        for other in plan.services.values()
        if other is not service
    ):
        _toggle(service.setdefault("ports", []), port)


def _edit_attachment(plan: Plan, pick: random.Random) -> None:
    """Attach a service to a network, or detach it."""
    if plan.networks:
        _toggle(
            _choose_service(plan, pick).setdefault("networks", []),
            pick.choice(sorted(plan.networks)),
        )


def _edit_network(plan: Plan, pick: random.Random) -> None:
    """Add or remove a network, or change its options."""
    name = pick.choice(_NETWORKS)
    options = pick.choice(
        ({}, {"attachable": True}, {"labels": {"A": "b"}}, {"internal": True})
    )
    if plan.networks.get(name) == options:
        _remove(plan, "networks", name)
    else:
        plan.networks[name] = options


def _edit_content(key: str) -> Callable[[Plan, random.Random], None]:
    """Return an edit that adds or removes a config or secret, changes its content, or
    who uses it.
    """

    def edit(plan: Plan, pick: random.Random) -> None:
        contents = getattr(plan, key)
        name = f"{key}-{pick.choice(_FILES)}"
        content = pick.choice(_CONTENTS)
        if contents.get(name) == content:
            _remove(plan, key, name)
            return
        contents[name] = content
        _toggle(_choose_service(plan, pick).setdefault(key, []), name)

    return edit


def _remove(plan: Plan, key: str, name: str) -> None:
    del getattr(plan, key)[name]
    for service in plan.services.values():
        if name in service.get(key, []):
            service[key].remove(name)


def _add_service(plan: Plan, pick: random.Random) -> None:
    name = pick.choice(_NAMES)
    plan.services.setdefault(name, _make_service(*sorted(plan.networks)[:1]))


def _remove_service(plan: Plan, pick: random.Random) -> None:
    if len(plan.services) > 1:
        del plan.services[pick.choice(sorted(plan.services))]


def _rename_service(plan: Plan, pick: random.Random) -> None:
    free = sorted(set(_NAMES) - set(plan.services))
    if free:
        plan.services[pick.choice(free)] = plan.services.pop(
            pick.choice(sorted(plan.services))
        )


def _move_ports(plan: Plan, pick: random.Random) -> None:
    """Let two services swap their published ports; one of them may have none."""
    first = _choose_service(plan, pick)
    second = _choose_service(plan, pick)
    ports = first.get("ports", [])
    first["ports"] = second.get("ports", [])
    second["ports"] = ports


def _edit_mode(plan: Plan, pick: random.Random) -> None:
    """Make a replicated service global, or the reverse."""
    deploy = _choose_service(plan, pick)["deploy"]
    deploy.pop("replicas", None)
    deploy["mode"] = "replicated" if deploy.get("mode") == "global" else "global"


def _edit_workers(plan: Plan, pick: random.Random) -> None:
    """Add a worker, or remove one that is not the last to run tasks."""
    name = pick.choice(WORKERS)
    if name not in plan.workers:
        plan.workers[name] = {}
    elif set(plan.workers) - {name} - set(plan.drained):
        del plan.workers[name]
        plan.drained = [host for host in plan.drained if host != name]


def _edit_node(plan: Plan, pick: random.Random) -> None:
    """Drain a worker, or change its labels."""
    name = pick.choice(sorted(plan.workers))
    if pick.random() < 0.5:
        plan.workers[name] = pick.choice(
            ({}, {"zone": "a"}, {"zone": "b", "disk": "ssd"})
        )
    elif set(plan.workers) - {name} - set(plan.drained):
        _toggle(plan.drained, name)


def _edit_keepalive(plan: Plan, pick: random.Random) -> None:
    """Turn the setting `tcpKeepalive` on or off."""
    plan.keepalive = not plan.keepalive


_HOST_KINDS: dict[str, Callable[[Plan, random.Random], None]] = {
    "workers": _edit_workers,
    "node": _edit_node,
}
_APPLICATION_KINDS: dict[str, Callable[[Plan, random.Random], None]] = {
    "environment": _edit_mapping("environment"),
    "labels": _edit_mapping("labels"),
    "replicas": _edit_replicas,
    "image": _edit_image,
    "ports": _edit_ports,
    "moved ports": _move_ports,
    "mode": _edit_mode,
    "attachment": _edit_attachment,
    "network": _edit_network,
    "configs": _edit_content("configs"),
    "secrets": _edit_content("secrets"),
    "added service": _add_service,
    "removed service": _remove_service,
    "renamed service": _rename_service,
}
_KINDS = _APPLICATION_KINDS | _HOST_KINDS | {"keepalive": _edit_keepalive}
