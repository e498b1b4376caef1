"""Data classes for the observed state of hosts, swarm and endpoints.

This module does no I/O. `list_drift` compares the live swarm with Pulumi's state. Docker objects
keep their Engine API format (https://docs.docker.com/engine/api/v1.41/).
"""

import collections
import dataclasses
import datetime
import functools
import statistics
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from azure_swarm import arm, hints
from azure_swarm.boot import host_names
from azure_swarm.engine_api import (
    Service,
    Task,
    automation,
    comparison,
    disk,
    mounts,
    one_off_jobs,
    rollout_status,
    routing,
)
from azure_swarm.engine_api.nodes import has_expired, read_hostname, read_node
from azure_swarm.operate import messages
from azure_swarm.operate.health import endpoints, site_probes
from azure_swarm.operate.releases import live_releases, surveys
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.membership import quorum
from azure_swarm.providers.swarm.services import restart_stopped
from azure_swarm.providers.swarm.volumes import anonymous_volumes

Plain = Mapping[str, Any]

NOTHING = "nothing"
# A slot is in a restart loop after this many failures, or after one soon after a task's start.
_LOOP_FAILURES = 3
_START_SECONDS = 30.0
# A task that has lived this long was not part of a loop.
_LONG_LIFE_SECONDS = 3600.0
# A loop ends when a task has run twice as long as its predecessors, or at most this long.
_STABLE_SECONDS = 300.0
# An exit with code 0 counts towards a restart loop only if it is this recent. Less frequent exits
# are intentional, for example with a restart delay of an hour.
_LOOP_SECONDS = 120.0
DIGEST_LENGTH = len("sha256:") + 12
DISK_LIMIT = 0.85
"""The used fraction above which a disk is reported as nearly full."""


@dataclasses.dataclass(frozen=True)
class HostReport:
    """The health data collected from one host. Points in time are Unix timestamps.

    `clock_offset` is how many seconds the host's clock is ahead of the local clock. `leaving_since`
    is 0 unless the host is being taken out of service. `restart` is "pending", "interrupted" or
    empty, and `pending_seconds` is how long it has been pending. `inactive` lists the systemd
    units for scheduled jobs and autoscaling that are not running.

    `ports` maps published ports to readiness responses, `disks` maps paths to the used fraction,
    and `expiries` maps certificates to their expiry times.
    """

    clock_offset: float = 0
    clock_uncertainty: float = 0
    leaving_since: float = 0
    restart: str = ""
    pending_seconds: float = 0
    inactive: Sequence[str] = ()
    ports: Mapping[str, str] = dataclasses.field(default_factory=dict)
    disks: Mapping[str, float] = dataclasses.field(default_factory=dict)
    expiries: Mapping[str, float] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class Host:
    """A host, with its Docker engine's response to `GET /info` or the error from that request.

    `report` is set only if a health report was requested.
    """

    name: str
    info: Plain = dataclasses.field(default_factory=dict)
    error: str = ""
    report: HostReport | None = None

    @property
    def is_unreachable(self) -> bool:
        """True if neither the host's engine nor a command over SSH has responded."""
        return bool(self.error) and not self.info and self.report is None

    @property
    def membership(self) -> Plain:
        """Return the swarm membership section of the Docker engine's system information."""
        return self.info.get("Swarm") or {}


@dataclasses.dataclass(frozen=True)
class Quorum:
    """The manager counts and the leader, as the swarm itself reports them.

    `leader` is empty while there is no leader.
    https://docs.docker.com/engine/swarm/admin_guide/#maintain-the-quorum-of-managers
    """

    managers: int
    reachable: int
    leader: str

    @property
    def spare(self) -> int:
        """Return how many more manager failures the quorum tolerates; negative if it is lost."""
        return self.reachable - (self.managers // 2 + 1)

    def __str__(self) -> str:
        leader = f"leader {self.leader}" if self.leader else "no leader"
        spare = f"{self.spare} may be lost" if self.spare >= 0 else "no quorum"
        managers = messages.count(self.managers, "manager")
        return f"{managers}, {self.reachable} reachable, {leader}; {spare}"


@dataclasses.dataclass(frozen=True)
class Swarm:
    """A snapshot of the swarm's nodes, services and tasks, read from one manager."""

    manager: str
    nodes: Sequence[Plain] = ()
    services: Sequence[Plain] = ()
    tasks: Sequence[Plain] = ()
    read_at: float = 0
    """When the snapshot was read, as a Unix timestamp."""
    anonymous: Sequence[anonymous_volumes.Volume] = ()
    """The anonymous volumes of the running tasks, if their hosts have been asked."""
    unchecked_hosts: Sequence[str] = ()
    """The hosts that were asked for their anonymous volumes, but did not respond."""
    release_list: Plain = dataclasses.field(default_factory=dict)
    """The swarm's own list of releases, for a state without a release record."""

    @property
    def survey(self) -> surveys.Survey:
        """Return the part of the snapshot that the release record is compared with."""
        return surveys.make(self.release_list, self.services, self.tasks)

    def complete_mounts(self, spec: Plain) -> Plain:
        """Return a copy of a service's spec with the volumes that its image has added."""
        paths = [item.path for item in self.anonymous if item.service == spec["Name"]]
        return mounts.add_image_volumes(spec, paths)

    def name_node(self, node_id: str) -> str:
        """Return a node's host name, or its id if the name is unknown."""
        for node in self.nodes:
            if node["ID"] == node_id:
                return read_hostname(node) or node_id
        return node_id

    @property
    def service_names(self) -> dict[str, str]:
        """Return the names of the services by id."""
        return {service["ID"]: service["Spec"]["Name"] for service in self.services}

    @property
    def specs(self) -> dict[str, Plain]:
        """Return the specs of the services by name."""
        return {service["Spec"]["Name"]: service["Spec"] for service in self.services}

    def list_tasks(self, name: str) -> list[Plain]:
        """List the tasks of a service, the latest first."""
        names = self.service_names
        tasks = [task for task in self.tasks if names.get(task["ServiceID"]) == name]
        return sorted(tasks, key=_get_timestamp, reverse=True)

    def list_running(self, name: str) -> list[Plain]:
        """List the running tasks of a service.

        Tasks on a node that is down are excluded, although swarm still counts them as running.
        """
        alive = rollout_status.list_alive(self.list_tasks(name), self.nodes)
        return rollout_status.list_in(alive, "running")

    def list_volume_mounts(self, name: str) -> list[tuple[str, Plain]]:
        """List the named volumes that a service's running tasks mount, with the host."""
        return [
            (self.name_node(task["NodeID"]), mount)
            for task in self.list_running(name)
            for mount in Service(Task(task).spec).volumes
        ]

    def judge(self, service: Plain) -> rollout_status.Judgement:
        """Evaluate a service's rollout status in the same way as `up`.

        The service also counts as failed if swarm does not replace a task that has ended.
        """
        tasks = self.list_tasks(service["Spec"]["Name"])
        result = rollout_status.judge(service, tasks, self.nodes)
        if self.list_unreplaced(service):
            return dataclasses.replace(result, verdict=rollout_status.Verdict.FAILED)
        return result

    def list_unreplaced(self, service: Plain) -> list[Plain]:
        """List the last task of each replica slot in which swarm will not start a replacement."""
        tasks = self.list_tasks(service["Spec"]["Name"])
        return restart_stopped.list_unreplaced(service, tasks[::-1], self.nodes)

    @property
    def quorum(self) -> Quorum:
        """Return the quorum status of the managers that are members of the Raft cluster."""
        managers = quorum.list_managers([read_node(node) for node in self.nodes])
        leaders = (self.name_node(node.node_id) for node in managers if node.leader)
        reachable = sum(node.reachable for node in managers)
        return Quorum(len(managers), reachable, next(leaders, ""))

    def list_restart_loops(self, now: float) -> dict[str, list[Plain]]:
        """Map each replica slot that is in a restart loop to its ended tasks, newest first."""
        loops = {}
        for service in self.services:
            spec = service["Spec"]
            name = spec["Name"]
            is_stopped = one_off_jobs.has_no_replicas(Service(spec))
            # A scheduled job's tasks are separate runs, not restarts.
            if is_stopped or automation.find_schedule(spec):
                continue
            slots: dict[str, list[Plain]] = collections.defaultdict(list)
            for task in self._list_attempts(service):
                if task.get("Slot"):
                    slot = f"{name}.{task['Slot']}"
                else:
                    node = self.name_node(task.get("NodeID", ""))
                    slot = f"{name} on {node}"
                slots[slot].append(task)

            for slot, tasks in slots.items():
                if ended := _list_loop(spec, tasks, now):
                    loops[slot] = ended
        return loops

    def _list_attempts(self, service: Plain) -> list[Plain]:
        """List a service's tasks. For a job, list only those of a run that has not succeeded."""
        tasks = self.list_tasks(service["Spec"]["Name"])
        if not Service(service).is_job:
            return tasks
        verdict = rollout_status.judge(service, tasks, self.nodes).verdict
        if verdict is rollout_status.Verdict.DONE:
            return []
        run = max((Task(task).run for task in tasks), default=0)
        return [task for task in tasks if Task(task).run == run]

    def list_looping(self, now: float) -> set[str]:
        """Return the IDs of the services that are in a restart loop."""
        return {
            tasks[0]["ServiceID"] for tasks in self.list_restart_loops(now).values()
        }


def _list_loop(spec: Plain, tasks: Sequence[Plain], now: float) -> list[Plain]:
    """List a replica slot's prematurely ended tasks; empty unless they form a restart loop."""
    ended = []
    for task in tasks:
        state = task["Status"]["State"]
        if state in rollout_status.FAILED_STATES:
            # Docker reports this code for the containers of a host that has lost power.
            is_cut_off = "non-zero exit (255)" in Task(task).error
            limit = _LOOP_SECONDS if is_cut_off else _LONG_LIFE_SECONDS
            if _get_lifetime(task) > limit:
                break
            ended.append(task)
        elif state in ("shutdown", "complete"):
            is_planned = state == "shutdown" or Service(spec).may_end
            # Failures before a successful run, or before a planned stop, no longer count.
            if is_planned or _get_age(task, now) >= _LOOP_SECONDS:
                break
            ended.append(task)

    wanted = [task for task in tasks if task["DesiredState"] in ("running", "ready")]
    current = (wanted or tasks)[0]
    is_running = current["Status"]["State"] == "running"
    if wanted:
        # The failures of another version say nothing about this task.
        ended = [task for task in ended if task["Spec"] == current["Spec"]]
    if not ended:
        return []

    lifetime = statistics.median_low(map(_get_lifetime, ended))
    # A running task has passed the health check that ended its predecessor.
    most = _START_SECONDS if "unhealthy" in Task(ended[0]).error else _STABLE_SECONDS
    if is_running and _get_age(current, now) > min(2 * lifetime, most):
        return []
    is_retried = wanted and ended[0]["Status"]["State"] != "complete"
    is_early = is_retried and lifetime < _START_SECONDS
    return ended if is_early or len(ended) >= _LOOP_FAILURES else []


def _get_timestamp(task: Plain) -> str:
    return str(task["Status"].get("Timestamp") or task.get("UpdatedAt") or "")


def _get_age(task: Plain, now: float) -> float:
    """Return the seconds for which a task has been in its state; 0 if unknown."""
    try:
        return now - datetime.datetime.fromisoformat(_get_timestamp(task)).timestamp()
    except ValueError:
        return 0


def _get_lifetime(task: Plain) -> float:
    """Return the seconds from a task's creation to its end."""
    created = datetime.datetime.fromisoformat(task["CreatedAt"])
    return -_get_age(task, created.timestamp())


@dataclasses.dataclass(frozen=True)
class LastBackup:
    """The data disk's most recent backup, or the error from looking it up in Azure.

    If there is no backup, `age` is the age of the disk. `idle` is how long the backup schedule has
    gone without taking a backup.
    """

    name: str = ""
    age: datetime.timedelta = datetime.timedelta()
    error: str = ""
    idle: datetime.timedelta = datetime.timedelta()

    def __str__(self) -> str:
        if not self.name:
            if self.error:
                return f"unknown: {self.error}"
            return f"none: '{hints.current().make('backup')}' takes one"

        hours = self.age // datetime.timedelta(hours=1)
        age = messages.count(hours, "hour")
        if hours >= 48:
            age = messages.count(self.age.days, "day")
        return f"{self.name}, {age} old"


@dataclasses.dataclass(frozen=True)
class Observation:
    """A snapshot of a stack. inspection.py says which depth provides which facts."""

    commands: hints.Hints
    desired: state.DesiredSwarm
    hosts: Sequence[Host] = ()
    swarm: Swarm | None = None
    """The live swarm, or None if no manager responds. `swarm_error` then gives the reason."""
    swarm_error: str = ""
    urls: Mapping[str, str] = dataclasses.field(default_factory=dict)
    answers: Mapping[str, endpoints.Answer] = dataclasses.field(default_factory=dict)
    sites: site_probes.Survey | None = None
    releases: live_releases.LiveReleases = dataclasses.field(
        default_factory=live_releases.LiveReleases
    )
    is_updating: bool = False
    """Whether the state shows an update that is running or was interrupted."""
    logs: Mapping[str, Sequence[str]] = dataclasses.field(default_factory=dict)
    """Recent log lines, keyed by task ID or by the name of the proxy or certificate service."""
    volumes: Mapping[str, Sequence[Plain]] = dataclasses.field(default_factory=dict)
    """The volumes of Docker's `local` driver, for each host whose tasks mount a volume."""
    refused_logins: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The error messages of registries that reject the pull credentials, by registry server."""
    jump_host: str = ""
    """The jump host's address."""
    jump_name: str = ""
    jump_responds: bool = False
    """Whether the jump host accepts SSH connections."""
    jump_setup: str = ""
    """The status that cloud-init reports on the jump host."""
    lost_nodes: Sequence[str] = ()
    """The nodes that are listed in the stack's outputs but missing from Pulumi's state."""
    autolock: bool = False
    """Whether managers need the unlock key after a restart."""
    stopped: Sequence[str] = ()
    """The machines that are stopped."""
    is_skipped: bool = False
    """Whether the hosts were not asked, because the jump host or too many managers are stopped."""
    machines: Sequence[str] = ()
    """The names of azure-swarm's own VMs, including the jump host."""
    deleted: Sequence[str] = ()
    """The machines that Azure reports as deleted."""
    copies: Mapping[str, int | None] = dataclasses.field(default_factory=dict)
    """The size in KiB, if known, of each unused folder on the data disk."""
    empty_mounts: Collection[tuple[str, str]] = ()
    """The services and container paths whose volumes outside the data disk are empty."""
    compose_files: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The compose files, by application."""
    resources: Sequence[arm.Resource] = ()
    """The resources in Pulumi's state."""
    last_backup: LastBackup | None = None
    now: float = 0

    @property
    def paused(self) -> list[str]:
        """List the services that are paused while they wait for the data disk."""
        if not self.swarm:
            return []
        return [name for name, spec in self.swarm.specs.items() if disk.is_paused(spec)]

    def quote_log(self, tasks: Sequence[Plain]) -> tuple[str, ...]:
        """Return the last log lines of the first of these tasks that has logged anything."""
        logs = (self.logs.get(task["ID"], ()) for task in tasks)
        return tuple(next((log for log in logs if log), ()))

    @property
    def storage_host(self) -> str:
        """Return the host of the data disk according to the state; empty if there is no disk."""
        return str((self.desired.disk or {}).get("host", ""))

    @property
    def is_asleep(self) -> bool:
        """True if all machines are stopped, as after `sleep`."""
        return bool(self.stopped) and set(self.machines) <= set(self.stopped)

    @property
    def restartable(self) -> list[str]:
        """List the machines that are neither stopped nor deleted, which Azure can restart."""
        absent = [*self.stopped, *self.deleted]
        return [name for name in self.machines if name not in absent]

    @property
    def is_blocked(self) -> bool:
        """True if no host is reachable.

        A blocked connection is then more likely than the loss of every machine.
        """
        if not self.hosts or self.jump_responds:
            return False
        return all(host.is_unreachable for host in self.hosts)

    @property
    def expired(self) -> list[str]:
        """List the hosts whose swarm certificates expired while the hosts were stopped.

        These hosts cannot rejoin the swarm by themselves.
        """
        return [host.name for host in self.hosts if has_expired(host.membership)]

    @property
    def reachable(self) -> list[str]:
        """List the hosts that have responded over SSH."""
        return [host.name for host in self.hosts if host.info or host.report]

    @property
    def reports(self) -> dict[str, HostReport]:
        """Return the available health reports, by host name."""
        return {
            host.name: host.report for host in self.hosts if host.report is not None
        }

    @property
    def targets(self) -> dict[str, HostReport]:
        """Return the reports of the hosts behind the load balancer."""
        return {
            name: report
            for name, report in self.reports.items()
            if name in self.desired.targets
        }


def needs_swarm(
    check: Callable[[Observation, Swarm], list[messages.Finding]],
) -> Callable[[Observation], list[messages.Finding]]:
    """Decorate a check so that it receives the live swarm, or is skipped if no manager responds."""

    @functools.wraps(check)
    def run(observation: Observation) -> list[messages.Finding]:
        return check(observation, observation.swarm) if observation.swarm else []

    return run


@dataclasses.dataclass(frozen=True)
class Drift:
    """A difference between Pulumi's state (`recorded`) and the live swarm (`found`)."""

    kind: str
    """Either "node" or "service"."""
    name: str
    recorded: str
    found: str
    path: str = ""
    """The property that differs; empty if the object is missing on one side."""

    @property
    def what(self) -> str:
        """The object and its property, such as "node worker-0 availability"."""
        return f"{self.kind} {self.name} {self.path}".rstrip()

    def __str__(self) -> str:
        return f"{self.what}: expected {self.recorded}, found {self.found}"


def list_drift(desired: state.DesiredSwarm, swarm: Swarm) -> list[Drift]:
    """List the differences between Pulumi's state and the live swarm: nodes, then services."""
    return [*_compare_nodes(desired, swarm), *_compare_services(desired, swarm)]


def _compare_nodes(desired: state.DesiredSwarm, swarm: Swarm) -> list[Drift]:
    nodes = {}
    for node in swarm.nodes:
        hostname = swarm.name_node(node["ID"])
        # Pulumi's state may record the host under its fully qualified name.
        known = (host for host in desired.nodes if host_names.matches(hostname, host))
        nodes[next(known, hostname)] = node

    drift = []
    for host, inputs in desired.nodes.items():
        if host not in nodes:
            role = str(inputs["role"])
            drift.append(Drift("node", host, recorded=role, found=NOTHING))
    for host, node in nodes.items():
        if host not in desired.nodes:
            role = node["Spec"]["Role"]
            drift.append(Drift("node", host, recorded=NOTHING, found=role))

    for host, node in nodes.items():
        if host not in desired.nodes:
            continue
        inputs = desired.nodes[host]
        recorded = {
            "role": inputs.get("role", ""),
            "availability": inputs.get("availability", "active"),
            "labels": _show_labels(inputs.get("labels")),
        }
        found = {
            "role": node["Spec"]["Role"],
            "availability": node["Spec"]["Availability"],
            "labels": _show_labels(node["Spec"].get("Labels")),
        }
        for key in recorded:
            if recorded[key] != found[key]:
                drift.append(Drift("node", host, recorded[key], found[key], key))
    return drift


def _show_labels(labels: Any) -> str:
    """Format node labels as text, omitting the label that marks the data disk's host."""
    pairs = sorted(disk.drop_label(labels).items())
    return ", ".join(f"{key}={value}" for key, value in pairs) or "none"


def _compare_services(desired: state.DesiredSwarm, swarm: Swarm) -> list[Drift]:
    running = swarm.specs
    drift = []
    for name, spec in desired.services.items():
        if name not in running:
            drift.append(Drift("service", name, "a service", NOTHING))
            continue

        # A failed update has changed these, not a person.
        if name in desired.incomplete or automation.is_ended(running[name]):
            continue

        spec = comparison.defer_defaults(spec, running[name])
        if name == routing.SERVICE:
            # Interim routes are our own change.
            container = {
                **Service(spec).container,
                "Configs": Service(running[name]).configs,
            }
            spec = Service(spec).copy_with("ContainerSpec", container)
        unnamed = dict(running[name])
        del unnamed["Name"]
        live = comparison.normalize(spec, unnamed)
        if not comparison.compare(spec, live, ""):
            continue

        before = comparison.read_given(spec)
        after = comparison.read_given(live)
        external = any(".Networks[net:" in path for path in before)
        # A scheduler such as swarm-cronjob starts a zero-replica service by scaling it up, so a
        # changed replica count is not drift.
        counts = [count for path, count in before.items() if path.startswith("Mode.")]
        is_scheduled = Service(spec).may_end and 0 in counts
        for path in sorted(before.keys() | after.keys()):
            if is_scheduled and path.startswith("Mode."):
                continue
            expected = _show(path, before.get(path))
            found = _show(path, after.get(path))
            # The state refers to external objects by name, the engine by id.
            names_network = external and ".Networks" in path
            is_reference = names_network or expected.startswith(("config:", "secret:"))
            if before.get(path) != after.get(path) and not is_reference:
                drift.append(Drift("service", name, expected, found, path))

    for name in running:
        if name not in desired.services:
            drift.append(Drift("service", name, NOTHING, "a service"))
    return drift


def _show(path: str, value: Any) -> str:
    if path.endswith(".Image") and value:
        name, _, digest = str(value).partition("@")
        return digest[:DIGEST_LENGTH] or name
    return NOTHING if value is None else str(comparison.hide(path, value))
