"""Builds the tables that `up` and `status` print.

The tables show the live swarm if a manager responds, and otherwise the stack's outputs.
"""

import dataclasses
import datetime
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import (
    NodeFacts,
    Service,
    Task,
    automation,
    homes,
    rollout_status,
)
from azure_swarm.operate import messages
from azure_swarm.operate.health import (
    failed_releases,
    jobs,
    observations,
    replica_checks,
    site_checks,
    site_probes,
    verdicts,
)
from azure_swarm.operate.health.observations import Observation, Swarm, list_drift
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.providers.swarm.services import restart_stopped

_NONE = "-"
_LONGEST_ERROR = 60
_HEADS = {"home": "LOCATION"}
# On a terminal, the tables omit these columns to fit into 80 characters.
_DETAILS = {
    "nodes": ("engine", "address"),
    "services": ("image", "since", "digest"),
    "tasks": ("digest", "since"),
    "mounts": ("data", "backup", "reason"),
}


@dataclasses.dataclass(frozen=True)
class Status:
    """The stack's outputs, sorted for display in the status tables."""

    stack: str
    nodes: Sequence[Mapping[str, Any]]
    services: Mapping[str, str]
    urls: Mapping[str, str]
    registry: str
    sites: site_probes.Plan | None = None
    backup: str = ""
    """A description of the data disk's most recent backup."""
    hint: str = ""
    """A suggestion for spreading tasks more evenly across the hosts."""
    newer_volumes: Sequence[str] = ()
    """The volumes that were added after the most recent backup."""


def make_status(stack: str, outputs: Mapping[str, Any]) -> Status:
    """Build a `Status` from the result of `pulumi stack output --json`."""
    services = {}
    for application, images in sorted(outputs.get("stacks", {}).items()):
        for service, image in sorted(images.items()):
            services[f"{application}_{service}"] = image

    nodes = sorted(
        outputs.get("nodes", []),
        key=lambda node: (node["role"], node["name"]),
    )
    urls = dict(sorted(site_probes.list_port_urls(outputs).items()))
    registry = outputs.get("registry", "")
    return Status(
        stack, nodes, services, urls, registry, site_probes.find_plan(outputs)
    )


def list_changes(changes: Sequence[pulumi_cli.Change]) -> list[dict[str, Any]]:
    """Group resource changes by operation, such as created or updated.

    Hosts and services are listed by name. Other resources are only counted.
    """
    rows = []
    for verb in dict.fromkeys(change.verb for change in changes):
        urns = [change.urn for change in changes if change.verb == verb]
        hosts = _list_names(urns, "VirtualMachine")
        services = _list_names(urns, "Service")
        others = len(urns) - len(hosts) - len(services)
        rows.append(
            {
                "change": verb,
                "hosts": hosts,
                "services": services,
                "others": others,
            }
        )
    return rows


def _list_names(urns: Sequence[str], kind: str) -> list[str]:
    """Return the sorted resource names of the URNs whose type ends in `kind`, such as `Service`."""
    return sorted(state.get_name(urn) for urn in urns if f":{kind}::" in urn)


def make_text(status: Status, observation: Observation, *, brief: bool = False) -> str:
    """Return the tables of `status`. `brief` omits details, and the tasks of healthy services."""
    desired = observation.desired
    parts = []
    if swarm := observation.swarm:
        tables = _list_rows(status, swarm)
        if brief:
            failing = replica_checks.list_failing(observation, swarm)
            tasks = [task for task in swarm.tasks if task["ServiceID"] in failing]
            tables["tasks"] = _list_tasks(dataclasses.replace(swarm, tasks=tasks))
        for name, rows in tables.items():
            parts.append(_tabulate(rows, _DETAILS[name] if brief else ()))
        parts.append(_tabulate_jobs(swarm))
        facts = {
            "QUORUM": str(swarm.quorum),
            "DRIFT": "\n".join(map(str, list_drift(desired, swarm))) or "none",
        }
        if status.backup and (brief or desired.is_protected or desired.backups):
            facts["BACKUP"] = status.backup
        if hosts := ", ".join(swarm.unchecked_hosts):
            facts["MOUNTS"] = (
                f"Image volumes were not checked on unreachable hosts: {hosts}"
            )
        if status.hint:
            facts["HINT"] = status.hint
        parts += [messages.make_row(f"{label:8}", facts[label]) for label in facts]
    else:
        parts.append(
            "No manager responds, so these are the outputs of the last deployment."
        )
        parts.append(tabulate_outputs(status, ["image"] if brief else []))

    parts.append(tabulate_urls(observation))
    if observation.sites and not brief:
        parts.append(site_checks.make_curl_commands(observation.sites))
    return "\n\n".join(filter(None, parts))


def tabulate_outputs(status: Status, omitted: Sequence[str] = ()) -> str:
    """Format the nodes and images of the last deployment, without the `omitted` columns."""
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
    return f"{_tabulate(nodes)}\n\n{_tabulate(services, omitted)}".strip()


def tabulate_urls(observation: Observation) -> str:
    """Format the responses of the published ports and of the sites."""
    rows = [
        {"port": name, "url": observation.urls[name], "answer": answer.text}
        for name, answer in sorted(observation.answers.items())
    ]
    sites = site_checks.make_text(observation.sites) if observation.sites else ""
    text = f"{_tabulate(rows)}\n\n{sites}".strip()
    if text and observation.desired.is_restricted:
        text += "\nThe probes went through the hosts, not through the load balancer."
    return text


def make_report(status: Status, observation: Observation) -> dict[str, Any]:
    """Return the data that `status --json` prints.

    It contains the stack's outputs and the key `swarm`, which is None if no manager responds.
    """
    urls = [
        {
            "name": name,
            "url": url,
            "answer": observation.answers[name].text,
            "succeeded": observation.answers[name].succeeded,
        }
        for name, url in status.urls.items()
    ]

    details: dict[str, Any] | None = None
    if swarm := observation.swarm:
        quorum = {**dataclasses.asdict(swarm.quorum), "spare": swarm.quorum.spare}
        drift = list_drift(observation.desired, swarm)
        details = {
            **_list_rows(status, swarm),
            "quorum": quorum,
            "drift": [
                {"what": one.what, "recorded": one.recorded, "found": one.found}
                for one in drift
            ],
        }
        if rows := _list_jobs(swarm):
            details["jobs"] = rows

    return {
        **dataclasses.asdict(status),
        "urls": urls,
        "sites": site_checks.list_rows(observation.sites) if observation.sites else [],
        "swarm": details,
        "failed": failed_releases.list_names(observation),
        "trouble": verdicts.describe_trouble(observation),
    }


def _tabulate(rows: Sequence[Mapping[str, str]], omitted: Sequence[str] = ()) -> str:
    """Return rows as a table, with long values shortened."""
    if not rows:
        return ""

    columns = [key for key in rows[0] if key not in omitted]
    lines = []
    for row in rows:
        cells = dict(row)
        if row.get("update") == "done":
            cells["running"] = ""
        if "digest" in row:
            cells["digest"] = row["digest"][: observations.DIGEST_LENGTH]
        if len(row.get("error", "")) > _LONGEST_ERROR:
            cells["error"] = f"{row['error'][:_LONGEST_ERROR]}..."
        lines.append([cells[key] or _NONE for key in columns])
    heads = [_HEADS.get(key, key.upper()) for key in columns]
    return messages.make_table(heads, lines)


def _tabulate_jobs(swarm: Swarm) -> str:
    """Format the table of scheduled jobs, with human-readable times of the last and next run."""
    lines = []
    for row in _list_jobs(swarm):
        last = ", ".join(filter(None, [row["last"], row["result"]]))
        lines.append([row["job"], last, row["next"], row["zone"]])
    return messages.make_table(["JOB", "LAST RUN", "NEXT RUN", "TIME ZONE"], lines)


def _list_rows(status: Status, swarm: Swarm) -> dict[str, list[dict[str, str]]]:
    """Return the rows of the node, service, task and mount tables. Row keys are column names."""
    return {
        "nodes": _list_nodes(status, swarm),
        "services": _list_services(swarm),
        "tasks": _list_tasks(swarm),
        "mounts": _list_mounts(status, swarm),
    }


def _list_mounts(status: Status, swarm: Swarm) -> list[dict[str, str]]:
    """List the storage location of each service's data, with its most recent backup."""
    rows = []
    for name, spec in sorted(swarm.specs.items()):
        for home in homes.list_homes(swarm.complete_mounts(spec)):
            is_on_disk = home.kind is homes.Kind.DISK
            is_newer = home.data in status.newer_volumes
            backup = "none since the volume was added" if is_newer else status.backup
            row = {
                "mount": f"{name}:{home.target}",
                "data": home.data,
                "home": home.kind.value,
                "backup": backup if is_on_disk else "",
                "reason": home.reason,
            }
            rows.append(row)
    return rows


def _list_nodes(status: Status, swarm: Swarm) -> list[dict[str, str]]:
    """List the swarm's nodes, plus nodes that are in the stack's outputs but not in the swarm."""
    zones = {node["name"]: node.get("zone") or "" for node in status.nodes}
    rows = []
    for node in swarm.nodes:
        name = swarm.name_node(node["ID"])
        facts = NodeFacts(node)
        row = {
            "node": name,
            "role": node["Spec"]["Role"],
            "availability": node["Spec"]["Availability"],
            "state": facts.state,
            "manager": "leader" if facts.is_leader else facts.reachability,
            "engine": facts.engine_version,
            "address": facts.address,
            "zone": zones.get(name, ""),
        }
        rows.append(row)

    for node in status.nodes:
        if any(row["node"] == node["name"] for row in rows):
            continue
        row = {
            "node": node["name"],
            "role": node["role"],
            "availability": "",
            "state": "missing",
            "manager": "",
            "engine": "",
            "address": node["privateIp"],
            "zone": zones[node["name"]],
        }
        rows.append(row)
    return sorted(rows, key=lambda row: (row["role"], row["node"]))


def _list_services(swarm: Swarm) -> list[dict[str, str]]:
    """List the services, with the number of their tasks and their last update."""
    has_ranges = any(map(automation.find_range, swarm.specs.values()))
    rows = []
    for service in swarm.services:
        spec = service["Spec"]
        image, _, digest = Service(spec).image.partition("@")
        running = len(swarm.list_running(spec["Name"]))
        desired = (service.get("ServiceStatus") or {}).get("DesiredTasks", 0)
        update = rollout_status.get_update_state(service)
        mode = Service(spec).mode.replace("Job", " job").lower()

        if automation.find_schedule(spec):
            mode = "scheduled job"
            tasks = swarm.list_tasks(spec["Name"])
            desired = len(rollout_status.list_alive(tasks, swarm.nodes))
        elif swarm.judge(service).verdict is rollout_status.Verdict.DONE:
            tasks = swarm.list_tasks(spec["Name"])
            has_ended = not running and rollout_status.list_in(tasks, "complete")
            is_doubtful = restart_stopped.may_be_stopped(service, tasks, swarm.nodes)
            if has_ended and Service(spec).may_end and not is_doubtful:
                desired = 0
                update = "done"
            elif update == "paused":
                update = "completed"

        row = {
            "service": spec["Name"],
            "mode": mode,
            "running": f"{running}/{desired}",
            "image": image,
            "digest": digest,
            "update": update,
            "since": _shorten(service.get("UpdatedAt")),
        }
        if has_ranges:
            row["range"] = _describe_range(spec)
        rows.append(row)
    return sorted(rows, key=lambda row: row["service"])


def _describe_range(spec: Mapping[str, Any]) -> str:
    """Format a service's replica range and autoscaling target, such as `2-8 at 50% CPU`."""
    allowed = automation.find_range(spec)
    if allowed is None:
        return ""
    text = f"{allowed.low}-{allowed.high}"
    if target := automation.find_cpu_target(spec):
        text += f" at {target:.0%} CPU"
    return text


def _list_jobs(swarm: Swarm) -> list[dict[str, str]]:
    """List the scheduled jobs, with their run times both as readable text and as timestamps."""
    rows = []
    for job in jobs.list_jobs(swarm):
        run = job.last_run
        upcoming = job.schedule.find_next(job.now)
        row = {
            "job": job.name,
            "zone": str(job.schedule.zone),
            "last": job.describe(run.started) if run else "never",
            "last_at": _stamp(run.started) if run else "",
            "result": run.result.value if run else "",
            "next": job.describe(upcoming) if upcoming else "never",
            "next_at": _stamp(upcoming) if upcoming else "",
        }
        rows.append(row)
    return rows


def _stamp(time: datetime.datetime) -> str:
    return f"{time:%Y-%m-%dT%H:%M:%SZ}"


def _list_tasks(swarm: Swarm) -> list[dict[str, str]]:
    """List the tasks that should be running, including tasks not yet assigned to a node."""
    names = swarm.service_names
    scheduled = {job.name for job in jobs.list_jobs(swarm)}
    rows = []
    for task in swarm.tasks:
        if task["DesiredState"] not in ("running", "complete"):
            continue
        service = names.get(task["ServiceID"], "")
        # Skip the tasks that swarm retains from a scheduled job's earlier runs.
        if service in scheduled and not rollout_status.list_alive([task], swarm.nodes):
            continue
        slot = task.get("Slot")
        node_id = task.get("NodeID")
        image = Service(Task(task).spec).image
        row = {
            "task": f"{service}.{slot}" if slot else service,
            "node": swarm.name_node(node_id) if node_id else "",
            "state": task["Status"]["State"],
            "digest": image.partition("@")[2],
            "since": _shorten(task["Status"].get("Timestamp")),
            "error": Task(task).error,
        }
        rows.append(row)
    return sorted(rows, key=lambda row: (row["task"], row["node"], row["since"]))


def _shorten(time: str | None) -> str:
    """Remove the fractional seconds from an Engine API timestamp."""
    if not time:
        return ""
    return time.partition(".")[0].removesuffix("Z") + "Z"
