"""Predicts the downtime, the port changes and the cost of the steps in a preview."""

import dataclasses
import itertools
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from azure_swarm import arm
from azure_swarm.arm import catalogue, costs
from azure_swarm.engine_api import (
    Service,
    automation,
    mounts,
    one_off_jobs,
    overlap,
    roles,
    rollout_status,
    routing,
)
from azure_swarm.migrations import format_4
from azure_swarm.operate.display import service_changes, tokens
from azure_swarm.operate.stack import events, state

_SECURITY_GROUP = "azure-native:network:NetworkSecurityGroup"
_SECURITY_RULE = "azure-native:network:SecurityRule"
_ENTRY_POINTS = (
    "azure-native:network:LoadBalancer",
    "azure-native:network:PublicIPAddress",
)
_ONLY_TASK_STOPS = "Its only task stops before the new version starts."
_ALL_TASKS_STOP = "All its tasks stop before the new version starts."
_Steps = Sequence[events.Step]


class Port(NamedTuple):
    """A port such as `80/tcp`, and the source that a firewall rule allows.

    The source is empty for a port that a service publishes on the hosts.
    """

    source: str
    port: str


@dataclasses.dataclass(frozen=True)
class Cost:
    """The monthly cost on Azure before and after an update."""

    currency: str
    region: str
    """The region of the price list, which may differ from that of the stack."""
    before: float
    after: float
    unpriced: Sequence[str]
    """The items that the amounts leave out, because their price is unknown."""
    comparable: bool
    """Whether both amounts leave out the same items, so that their difference is the change."""


def predict_downtime(steps: _Steps) -> dict[str, str]:
    """Return the reason for each expected outage, by service, port, host or resource name."""
    nodes = [step for step in steps if step.token == tokens.NODE and step.old]
    drained = ", ".join(sorted(node.name for node in nodes if _is_drained(node)))
    downtime = dict.fromkeys(_list_moved_ports(steps), "It moves to another service.")
    for step in steps:
        if step.token == tokens.SERVICE:
            name = step.old.get("name", step.name)
            outage = _explain_outage(step, len(nodes), drained)
            downtime[name] = _explain_port_change(step) or outage
        elif step.token == tokens.SITES:
            removed = {*step.old.get("names", ())} - {*step.new.get("names", ())}
            downtime |= dict.fromkeys(
                removed, "The sites no longer serve this host name."
            )
        elif step.token in _ENTRY_POINTS and step.operation == "replace":
            downtime[step.name] = "Traffic through it stops while it is replaced."

    for step in steps:
        if step.token == tokens.DISK and _is_moved(step):
            for name in step.old["services"]:
                downtime[name] = "It stops while the data disk moves."
    # The proxies keep their routes and certificates while this service is down.
    downtime.pop(routing.SERVICE, None)
    return {name: reason for name, reason in sorted(downtime.items()) if reason}


def advise_on_downtime(steps: _Steps, downtime: Mapping[str, str]) -> dict[str, str]:
    """Return the lines that prevent an outage, for each web service that stops for its files."""
    advice = {}
    for step in steps:
        name = step.old.get("name", step.name)
        if step.token == tokens.SERVICE and downtime.get(name) == _ONLY_TASK_STOPS:
            spec = {"Name": name, **Service(step.new.get("spec")).source}
            if overlap.needs_answer(spec):
                advice[name] = _advise_overlap(spec)
    return advice


def _advise_overlap(spec: Mapping[str, Any]) -> str:
    """Return the consent to an overlap as lines of a compose file, with an explanation."""
    lines = [
        "To prevent that, let its old and its new version use its files at the same time. "
        f"{overlap.RISK} Add these lines to its compose file:",
        "services:",
        f"  {roles.get_short_name(spec)}:",
        "    deploy:",
        "      labels:",
        f'        {overlap.LABEL}: "true"',
    ]
    if "Order" in Service(spec).update:
        lines += ["      update_config:", "        order: start-first"]
    if not rollout_status.has_health_check(spec):
        lines.append("It also needs a health check, unless its Dockerfile has one.")
    return "\n".join(lines)


def _explain_port_change(step: events.Step) -> str:
    old = Service(step.old.get("spec"))
    new = Service(step.new.get("spec"))
    before = routing.list_numbers(old.backend_ports or format_4.read_ports(old))
    after = routing.list_numbers(new.backend_ports)
    is_replaced = before - after and after - before
    if not (is_replaced or routing.match_ports(old.backend_ports, new.backend_ports)):
        return ""
    change = " to ".join(" and ".join(sorted(ports)) for ports in (before, after))
    return f"Its site is down while its port changes from {change}."


def _list_moved_ports(steps: _Steps) -> list[str]:
    opened, closed = _diff_ports(
        [step for step in steps if step.token == tokens.SERVICE]
    )
    return [f"port {moved.port}" for moved in opened & closed]


def _is_moved(disk: events.Step) -> bool:
    # The diff also names the host if the provider only has to add a volume there.
    if disk.operation == "update":
        return bool(disk.old["host"] != disk.new["host"])
    return disk.operation == "replace"


def _is_drained(node: events.Step) -> bool:
    is_draining = "availability" in node.paths and "drain" in node.new.values()
    return is_draining or node.operation in ("delete", "replace")


def _explain_outage(step: events.Step, nodes: int, drained: str) -> str:
    """Return why a running service will be unavailable, or an empty string."""
    old = Service(step.old.get("spec"))
    new = Service(step.new.get("spec"))
    tasks = nodes if old.is_daemon else old.tasks.low
    is_job = one_off_jobs.is_declared(old) or automation.is_enabled(old.source)
    if not step.old or not tasks or is_job:
        return ""
    if step.operation == "delete":
        return "It is removed."
    if step.operation == "replace":
        return "It is deleted and created again."
    if not new.tasks.high:
        return "It is scaled to zero replicas."

    if not new.is_daemon:
        tasks = min(tasks, new.tasks.high)
    if overlap.has_consent(new.source) and any(
        mounts.list_changes(old.source, new.source)
    ):
        return "It stops if its files are copied to its new mounts."
    # A parallelism of 0 updates all tasks at once.
    if new.starts_first or tasks > (new.update.get("Parallelism", 1) or tasks):
        return ""
    if service_changes.choose_action(step) == "restart":
        outage = _ONLY_TASK_STOPS if tasks == 1 else _ALL_TASKS_STOP
        if service_changes.may_keep_tasks(step):
            return f"It restarts only if a variable changes during the update. {outage}"
        return outage
    if drained and not new.is_daemon:
        return f"It stops while it moves, if it runs on {drained}."
    return ""


def compare_ports(steps: _Steps) -> tuple[list[Port], list[Port]]:
    """Return the ports that open, and the ports that close."""
    opened, closed = _diff_ports(steps)
    return sorted(opened), sorted(closed - opened)


def _diff_ports(steps: _Steps) -> tuple[set[Port], set[Port]]:
    opened: set[Port] = set()
    closed: set[Port] = set()
    for step in steps:
        if step.operation != "same":
            before = set(_list_ports(step.token, step.old))
            after = set(_list_ports(step.token, step.new))
            opened |= after - before
            closed |= before - after
    return opened, closed


def _list_ports(token: str, inputs: Mapping[str, Any]) -> Iterator[Port]:
    if token == tokens.SERVICE:
        for port in Service(inputs.get("spec")).ports:
            if isinstance(port, Mapping) and (number := port.get("PublishedPort")):
                yield Port("", f"{number}/{port.get('Protocol', 'tcp')}")
    elif token == _SECURITY_RULE:
        yield from _list_allowed(inputs)
    elif token == _SECURITY_GROUP:
        for rule in _read_list(inputs, "securityRules"):
            yield from _list_allowed(rule)


def _list_allowed(rule: Any) -> Iterator[Port]:
    """Yield the ports that a rule of a network security group opens for inbound traffic."""
    if not isinstance(rule, Mapping):
        yield Port("[unknown]", "[unknown]")
    elif f"{rule.get('access')} {rule.get('direction')}".lower() == "allow inbound":
        sources = _read_list(rule, "sourceAddressPrefix", "sourceAddressPrefixes")
        ports = _read_list(rule, "destinationPortRange", "destinationPortRanges")
        for source, port in itertools.product(sources or ["[unknown]"], ports):
            yield Port(source, f"{port}/{rule['protocol'].lower()}")


def _read_list(inputs: Mapping[str, Any], *keys: str) -> list[Any]:
    """Return the items of inputs that are lists, single values, or unknown."""
    items = []
    for value in filter(None, map(inputs.get, keys)):
        items += value if isinstance(value, list) else [value]
    return ["[unknown]" if item == events.UNKNOWN else item for item in items]


def estimate_cost(steps: _Steps, prices: Mapping[str, Any]) -> Cost:
    """Price the Azure resources with their old and their new inputs."""
    before = []
    after = []
    for step in steps:
        if step.is_on_azure:
            remaining = step.old if step.is_retained else {}
            before += _list_costs(step, step.old, prices)
            after += _list_costs(step, step.new or remaining, prices)
    return Cost(
        currency=prices["currency"],
        region=prices["region"],
        before=round(costs.add_up(cost.month for cost in before), 2),
        after=round(costs.add_up(cost.month for cost in after), 2),
        unpriced=sorted(set(_list_unpriced(before + after))),
        comparable=_list_unpriced(before) == _list_unpriced(after),
    )


def _list_unpriced(items: Sequence[costs.Cost]) -> list[str]:
    return sorted(cost.item for cost in items if cost.month is None)


def _list_costs(
    step: events.Step,
    inputs: Mapping[str, Any],
    prices: Mapping[str, Any],
) -> list[costs.Cost]:
    if not inputs:
        return []
    unknown = [costs.Cost(step.name, 1, None)]
    if step.token not in catalogue.TYPES and not state.is_ours(step.urn):
        return unknown
    resource = arm.Resource(token=step.token, name=step.name, inputs=dict(inputs))
    try:
        return costs.list_costs([resource], prices)
    except AttributeError, LookupError, TypeError, ValueError:
        # An input that determines the price is secret, unknown or left to Azure.
        return unknown
