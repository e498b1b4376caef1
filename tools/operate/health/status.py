"""The tables of `make up` and `make status`: from the swarm if a manager answers, else from the stack's outputs."""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any

from tools.operate import messages
from tools.operate.health import endpoints
from tools.operate.health.observations import DIGEST_LENGTH, Swarm, list_drift
from tools.operate.stack import pulumi_cli, state

__all__ = [
    "Status",
    "list_changes",
    "make_changes",
    "make_report",
    "make_status",
    "make_text",
]

_NONE = "-"
_LONGEST_ERROR = 60
_MOST_NAMES = 5
_MODES = {
    "Replicated": "replicated",
    "Global": "global",
    "ReplicatedJob": "replicated job",
    "GlobalJob": "global job",
}


@dataclasses.dataclass(frozen=True)
class Status:
    """The stack's outputs in the order of the tables."""

    stack: str
    nodes: Sequence[Mapping[str, Any]]
    services: Mapping[str, str]
    urls: Mapping[str, str]
    registry: str
    backup: str = ""
    """The newest backup of a protected environment, in words."""


def make_status(stack: str, outputs: Mapping[str, Any]) -> Status:
    """Return the status from `pulumi stack output --json`."""
    services = {
        f"{name}_{service}": image
        for name, images in sorted(outputs.get("stacks", {}).items())
        for service, image in sorted(images.items())
    }
    nodes = sorted(
        outputs.get("nodes", []), key=lambda node: (node["role"], node["name"])
    )
    urls = dict(sorted(outputs.get("ingress", {}).items()))
    return Status(stack, nodes, services, urls, outputs.get("registry", ""))


def make_changes(changes: Sequence[pulumi_cli.Change]) -> str:
    """Return the table of what an `up` changed."""
    rows = [
        [row["change"], _join(row["hosts"]), _join(row["services"]), str(row["others"])]
        for row in list_changes(changes)
    ]
    return (
        messages.make_table(["CHANGE", "HOSTS", "SERVICES", "OTHER RESOURCES"], rows)
        or "Nothing changed."
    )


def list_changes(changes: Sequence[pulumi_cli.Change]) -> list[dict[str, Any]]:
    """List what was created, updated and so on.

    Hosts and services are named, and other resources counted.
    """
    rows = []
    for verb in dict.fromkeys(change.verb for change in changes):
        urns = [change.urn for change in changes if change.verb == verb]
        hosts = _list_names(urns, "VirtualMachine")
        services = _list_names(urns, "Service")
        others = len(urns) - len(hosts) - len(services)
        rows.append(
            {"change": verb, "hosts": hosts, "services": services, "others": others}
        )
    return rows


def _list_names(urns: Sequence[str], kind: str) -> list[str]:
    """List the resources of a type such as `swarm:index:Service` by name."""
    return sorted(
        urn.rpartition("::")[2]
        for urn in urns
        if urn.rpartition("::")[0].endswith(f":{kind}")
    )


def _join(names: Sequence[str]) -> str:
    more = [f"{len(names) - _MOST_NAMES} more"] if len(names) > _MOST_NAMES else []
    return ", ".join([*names[:_MOST_NAMES], *more]) or _NONE


def make_text(
    status: Status,
    answers: Mapping[str, endpoints.Answer],
    desired: state.DesiredSwarm,
    swarm: Swarm | None,
    error: str,
) -> str:
    """Return the text that `make status` prints; `error` is the reason if a manager does not answer."""
    if swarm:
        drift = "\n        ".join(map(str, list_drift(desired, swarm))) or "none"
        tables = map(_tabulate, _list_rows(status, swarm).values())
        parts = [*tables, f"QUORUM  {swarm.quorum}", f"DRIFT   {drift}"]
        parts += [
            status.backup and f"BACKUP  {status.backup}",
            error and f"TROUBLE {error}",
        ]
    else:
        nodes = [
            {
                "node": node["name"],
                "role": node["role"],
                "address": node["privateIp"],
                "zone": node.get("zone") or "",
            }
            for node in status.nodes
        ]
        services = []
        for name, reference in status.services.items():
            image, _, digest = reference.partition("@")
            services.append({"service": name, "image": image, "digest": digest})
        reason = (
            f"No manager answers, so these are the outputs of the last up. {error}."
            if error
            else ""
        )
        parts = [reason, _tabulate(nodes), _tabulate(services)]
    urls = [
        {"port": name, "url": url, "answer": answers[name].text}
        for name, url in status.urls.items()
    ]
    return "\n\n".join(part for part in [*parts, _tabulate(urls)] if part)


def make_report(
    status: Status,
    answers: Mapping[str, endpoints.Answer],
    desired: state.DesiredSwarm,
    swarm: Swarm | None,
    error: str,
) -> dict[str, Any]:
    """Return what `make status JSON=1` prints: the outputs, and `swarm`, None if no manager answers."""
    urls = [
        {
            "name": name,
            "url": url,
            "answer": answers[name].text,
            "succeeded": answers[name].succeeded,
        }
        for name, url in status.urls.items()
    ]
    details: dict[str, Any] | None = None
    if swarm:
        quorum = {**dataclasses.asdict(swarm.quorum), "spare": swarm.quorum.spare}
        drift = [dataclasses.asdict(item) for item in list_drift(desired, swarm)]
        details = {**_list_rows(status, swarm), "quorum": quorum, "drift": drift}
    return {
        **dataclasses.asdict(status),
        "urls": urls,
        "swarm": details,
        "trouble": error,
    }


def _tabulate(rows: Sequence[Mapping[str, str]]) -> str:
    """Return rows as a table, with long values shortened."""
    lines = []
    for row in rows:
        short = {
            "digest": row.get("digest", "")[:DIGEST_LENGTH],
            "error": row.get("error", ""),
        }
        if len(short["error"]) > _LONGEST_ERROR:
            short["error"] = f"{short['error'][:_LONGEST_ERROR]}..."
        lines.append([short.get(key, cell) or _NONE for key, cell in row.items()])
    return messages.make_table([key.upper() for key in rows[0]] if rows else [], lines)


def _list_rows(status: Status, swarm: Swarm) -> dict[str, list[dict[str, str]]]:
    """List the rows of the tables of nodes, services and tasks. Keys are the columns' names."""
    return {
        "nodes": _list_nodes(status, swarm),
        "services": sorted(
            map(_describe_service, swarm.services), key=lambda row: row["service"]
        ),
        "tasks": _list_tasks(swarm),
    }


def _list_nodes(status: Status, swarm: Swarm) -> list[dict[str, str]]:
    """List the swarm's nodes, and those of the outputs that are missing from it."""
    zones = {node["name"]: node.get("zone") or "" for node in status.nodes}
    rows = []
    for node in swarm.nodes:
        name = swarm.name_node(node["ID"])
        manager = node.get("ManagerStatus") or {}
        rows.append(
            {
                "node": name,
                "role": node["Spec"]["Role"],
                "availability": node["Spec"]["Availability"],
                "state": node["Status"]["State"],
                "manager": "leader"
                if manager.get("Leader")
                else manager.get("Reachability", ""),
                "engine": ((node.get("Description") or {}).get("Engine") or {}).get(
                    "EngineVersion", ""
                ),
                "address": node["Status"].get("Addr", ""),
                "zone": zones.get(name, ""),
            }
        )
    absent = {"availability": "", "state": "missing", "manager": "", "engine": ""}
    for node in status.nodes:
        if node["name"] not in [row["node"] for row in rows]:
            place = {"address": node["privateIp"], "zone": zones[node["name"]]}
            rows.append({"node": node["name"], "role": node["role"], **absent, **place})
    return sorted(rows, key=lambda row: (row["role"], row["node"]))


def _describe_service(service: Mapping[str, Any]) -> dict[str, str]:
    spec = service["Spec"]
    tasks = service.get("ServiceStatus") or {}
    image, _, digest = spec["TaskTemplate"]["ContainerSpec"]["Image"].partition("@")
    return {
        "service": spec["Name"],
        "mode": _MODES[next(iter(spec["Mode"]))],
        "running": f"{tasks.get('RunningTasks', 0)}/{tasks.get('DesiredTasks', 0)}",
        "image": image,
        "digest": digest,
        "update": (service.get("UpdateStatus") or {}).get("State", ""),
        "since": _shorten(service.get("UpdatedAt")),
    }


def _shorten(time: str | None) -> str:
    """Return a time of the Engine API without the fraction of its seconds."""
    return f"{time.partition('.')[0].removesuffix('Z')}Z" if time else ""


def _list_tasks(swarm: Swarm) -> list[dict[str, str]]:
    """List the tasks that should run, whether they have a node or wait for one."""
    names = {service["ID"]: service["Spec"]["Name"] for service in swarm.services}
    rows = []
    for task in [
        task for task in swarm.tasks if task["DesiredState"] in ("running", "complete")
    ]:
        service = names.get(task["ServiceID"], "")
        rows.append(
            {
                "task": f"{service}.{task['Slot']}" if task.get("Slot") else service,
                "node": swarm.name_node(task["NodeID"]) if task.get("NodeID") else "",
                "state": task["Status"]["State"],
                "digest": task["Spec"]["ContainerSpec"]["Image"].partition("@")[2],
                "since": _shorten(task["Status"].get("Timestamp")),
                "error": task["Status"].get("Err") or "",
            }
        )
    return sorted(rows, key=lambda row: (row["task"], row["node"]))
