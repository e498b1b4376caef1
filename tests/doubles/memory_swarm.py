"""Machines and a Docker swarm in memory, which behave like the engine (moby 20.10) as
far as the provider can tell.

`Machines` is the `Hosts` of a test. Every request and command moves the swarm on by one
step: it notices dead nodes, elects leaders, applies roles, starts and stops tasks.
`interrupt_at` interrupts a run at its n-th change.
"""

import asyncio
import dataclasses
import json
import math
import shlex
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import disk
from azure_swarm.providers.swarm.transport.hosts import CONNECT_SECONDS, HostUnreachable
from tests.doubles import memory_engine, memory_services, memory_volumes, virtual_time

# What the API does not show of a node.
_HIDDEN = ("silence", "returning", "joining", "consensus")
LEAVING = "/run/azure-swarm/leaving"
RESTARTING = "/var/lib/azure-swarm/restarting"
SOFTWARE = "/var/lib/azure-swarm/software"
NOTICE_STEPS = 6
_ELECTION_STEPS = 3
_RETURN_STEPS = 4
JOIN_STEPS = 4


@dataclasses.dataclass
class Machine:
    """A host: the membership that its engine reports, and its files."""

    name: str
    address: str
    up: bool = True
    architecture: str = "x86_64"
    state: str = "inactive"
    node_id: str = ""
    swarm: Swarm | None = None
    containers: dict[str, Any] = dataclasses.field(default_factory=dict)
    """What the engine says of its containers, by id."""
    pulled: list[tuple[str, Any]] = dataclasses.field(default_factory=list)
    """The images that the engine was asked to pull, each with its account."""
    images: set[tuple[str, str, str]] = dataclasses.field(default_factory=set)
    """The server, the name and the digest or tag of each image that the engine has."""
    pull_seconds: float = 0
    """How long a pull that the engine is asked for takes."""
    drops_ssh: bool = False
    """Whether a firewall drops SSH connections to it, although it takes part in its swarm."""
    files: memory_volumes.Files = dataclasses.field(
        default_factory=memory_volumes.Files
    )
    software: str = ""
    """The mark of the last `HostSoftware` that has ended here."""
    has_automation: bool = False
    host_config: dict[str, str] = dataclasses.field(default_factory=dict)
    """The files of `hostConfig` by path, in base64."""
    texts: dict[tuple[str, str], str] = dataclasses.field(default_factory=dict)
    """The fragments that `HostText` has written, by file and fragment name."""
    engine_id: str = ""
    journal: str = ""
    leaving_since: float | None = None
    restarting: bool = False
    """Whether `reboot` has marked it."""
    cloud_init: str = '{"status": "done", "errors": []}'
    installation_log: str = ""
    repetition_log: str = ""
    after_repetition: str = ""
    """The status after the first-boot setup is repeated; empty if it stays the same."""
    booted_at: float = 0
    clock_ahead: float = 0
    docker_group_at_login: bool = True
    reaches_managers: bool = True
    disk_key: str = ""
    """The unlock key by which its membership is encrypted on its disk."""
    engine_up: bool = True
    starting: int = 0
    """The steps until an engine that has restarted is back in its swarm."""
    leave_timeouts: float = 0
    """How many requests to leave fail because the swarm agent stops too slowly."""


class Swarm:
    """The state of a swarm."""

    def __init__(self, machines: Machines) -> None:
        self.id = machines.new_id("swarm")
        self.machines = machines
        self.nodes: dict[str, dict[str, Any]] = {}
        self.leader = ""
        self.election = 0
        self.tokens = {
            "Manager": machines.new_id("SWMTKN-m"),
            "Worker": machines.new_id("SWMTKN-w"),
        }
        self.spec: dict[str, Any] = {
            "EncryptionConfig": {},
            "Orchestration": {"TaskHistoryRetentionLimit": 5},
            "CAConfig": {"NodeCertExpiry": 7_776_000_000_000_000},
        }
        self.start: dict[str, Any] = {
            "DefaultAddrPool": ["10.0.0.0/8"],
            "SubnetSize": 24,
            "DataPathPort": 4789,
        }
        self.unlock_key = ""
        self.version = 10
        self._described: dict[str, dict[str, Any]] | None = None
        self.objects = memory_services.Objects(self)

    def add(self, machine: Machine, role: str, availability: str) -> None:
        """Add a machine as a node."""
        node_id = self.machines.new_id("node")
        machine.state = "active"
        machine.node_id = node_id
        machine.swarm = self
        self.nodes[node_id] = {
            "ID": node_id,
            "Version": {"Index": self.next_version()},
            "UpdatedAt": virtual_time.format_time(),
            "Spec": {"Role": role, "Availability": availability, "Labels": {}},
            "Description": {
                "Hostname": machine.name,
                "Platform": {"OS": "linux", "Architecture": machine.architecture},
            },
            "Status": {"State": "ready", "Addr": machine.address},
            "silence": 0,
            "returning": 0,
            "joining": 0,
            "consensus": role == "manager",
        }

    def next_version(self) -> int:
        """Return the version after a change."""
        self.version += 1
        return self.version

    def machine_of(self, node_id: str) -> Machine | None:
        """Return the living machine of a node.

        An engine that is locked or in error takes no part in the swarm.
        """
        for machine in self.machines.all.values():
            if (
                node_id
                and machine.node_id == node_id
                and machine.up
                and machine.engine_up
            ):
                return None if machine.state in ("locked", "error") else machine
        return None

    def managers(self) -> list[str]:
        """List the members of the consensus."""
        return [node_id for node_id, node in self.nodes.items() if node["consensus"]]

    def has_leader(self) -> bool:
        """True if a majority of the managers is alive and has elected a leader."""
        living = [node_id for node_id in self.managers() if self.machine_of(node_id)]
        return self.election == 0 and len(living) > len(self.managers()) // 2

    def step(self) -> None:
        """Move on by one step."""
        for node_id, node in self.nodes.items():
            machine = self.machine_of(node_id)
            heard = machine is not None and machine.reaches_managers
            node["silence"] = 0 if heard else node["silence"] + 1
            node["returning"] = max(0, node["returning"] - 1)
            node["joining"] = max(0, node["joining"] - heard)
            if node["silence"] > NOTICE_STEPS or (heard and not node["returning"]):
                node["Status"]["State"] = "ready" if heard else "down"
        self._elect()
        for node_id, node in self.nodes.items():
            if self.has_leader():
                machine = self.machine_of(node_id)
                # A node joins the consensus by its own request, so it must be alive.
                can_vote = node["consensus"] or machine is not None
                node["consensus"] = can_vote and node["Spec"]["Role"] == "manager"
                if machine:
                    machine.disk_key = self.unlock_key if node["consensus"] else ""
                    if machine.starting:
                        machine.starting -= 1
                        machine.state = "pending" if machine.starting else "active"
        self.machines.volumes.prepare(self)
        # The orchestrator reads a node for each task, and changes none.
        self._described = {}
        self.objects.orchestrator.step()
        self._described = None
        self.machines.volumes.follow(self)

    def _elect(self) -> None:
        if self.election > 0:
            self.election -= 1
        living = [node_id for node_id in self.managers() if self.machine_of(node_id)]
        if self.leader not in living:
            self.election = _ELECTION_STEPS if self.leader else 0
            self.leader = living[0] if living else ""
            self._forget_heartbeats()

    def _forget_heartbeats(self) -> None:
        """Let a new leader wait for every node that was not down."""
        for node in self.nodes.values():
            if node["Status"]["State"] != "down":
                node["Status"]["State"] = "unknown"
                node["silence"] = 0
                node["returning"] = _ELECTION_STEPS + _RETURN_STEPS

    def describe(self, node_id: str) -> dict[str, Any]:
        """Return a node as the API does."""
        if self._described and node_id in self._described:
            return self._described[node_id]
        node = {
            key: value
            for key, value in self.nodes[node_id].items()
            if key not in _HIDDEN
        }
        machine = self.machine_of(node_id)
        if self.nodes[node_id]["joining"]:
            node["Description"] = {}
            node["Status"] = {"State": "unknown"}
        if self.nodes[node_id]["consensus"]:
            address = f"{self.nodes[node_id]['Status']['Addr']}:2377"
            node["ManagerStatus"] = {
                "Leader": node_id == self.leader and self.election == 0,
                "Reachability": "reachable" if machine else "unreachable",
                "Addr": address,
            }
        copied: dict[str, Any] = json.loads(json.dumps(node))
        if self._described is not None:
            self._described[node_id] = copied
        return copied


class Machines:
    """`Hosts` in memory."""

    def __init__(self, *names: str, first_id: int = 1) -> None:
        # Plain numbers, because tests copy and pickle the machines.
        self._last_id = first_id - 1
        self._boots = 0
        self.all: dict[str, Machine] = {}
        self.changes: list[str] = []
        self.times: list[float] = []
        self.interrupt_at: int | None = None
        self.interrupt_before = False
        # Requests that succeed but whose answer is lost, once each.
        self.lost_answers: list[str] = []
        # No host can be reached over SSH until then.
        self.cut_until = 0.0
        self.swarms: list[Swarm] = []
        self.volumes = memory_volumes.Volumes(self)
        for name in names:
            self.boot(name)

    def new_id(self, kind: str) -> str:
        """Return a new id."""
        self._last_id += 1
        return f"{kind}-{self._last_id:04}"

    def add_addresses(self, addresses: Mapping[str, str]) -> None:
        """Do nothing: names are enough."""

    async def close(self) -> None:
        """Do nothing: there are no connections."""

    def boot(self, name: str) -> Machine:
        """Start a new machine; it replaces a dead one of the same name."""
        self.all[name] = Machine(name, f"10.0.0.{len(self.all) + 10}")
        self.all[name].engine_id = f"engine-{self._boots}"
        self._boots += 1
        self.volumes.lose(name)
        return self.all[name]

    def kill(self, name: str) -> None:
        """Stop a machine for good."""
        self.all[name].up = False

    def restart(self, name: str) -> None:
        """Restart the engine of a machine. It is locked if its membership is encrypted."""
        if self.all[name].disk_key:
            self.all[name].state = "locked"

    def expire(self, *names: str) -> None:
        """Start machines that were stopped until their certificates had expired."""
        for name in names:
            self.all[name].state = "error"
            self.all[name].starting = 0

    def stop_engine(self, name: str) -> None:
        """Stop the engine of a machine."""
        self.all[name].engine_up = False
        for container in self.all[name].files.containers.values():
            container.runs = False

    def start_engine(self, name: str) -> None:
        """Start an engine again: it is locked, or pending until it is back in its swarm.

        Its containers have ended.
        """
        machine = self.all[name]
        machine.engine_up = True
        if machine.swarm is not None:
            machine.swarm.objects.orchestrator.fail_tasks(machine.node_id)
            # The engine also removes the containers of tasks that swarm has deleted.
            tasks = machine.swarm.objects.tasks
            for container in list(machine.files.containers.values()):
                if container.task and container.task["ID"] not in tasks:
                    machine.files.remove_with_volumes(container)
        if machine.state == "active" and not machine.disk_key:
            machine.state = "pending"
            machine.starting = _RETURN_STEPS
        self.restart(name)

    def stop(self, name: str) -> None:
        """Stop a machine. Its disk stays, but not what is in /run."""
        self.stop_engine(name)
        self.all[name].up = False
        self.all[name].leaving_since = None

    def start(self, name: str) -> None:
        """Start a machine that was stopped."""
        self.all[name].up = True
        self.start_engine(name)

    @property
    def swarm(self) -> Swarm:
        """The only swarm."""
        (swarm,) = self.swarms
        return swarm

    def changed(self, what: str) -> _Change:
        """Note a change, and return a guard that may interrupt the run before or after it."""
        self.changes.append(what)
        self.times.append(asyncio.get_running_loop().time())
        return _Change(self, len(self.changes) == self.interrupt_at)

    async def engine(self, host: str) -> memory_engine.Engine:
        """Return the engine of a machine."""
        await self.connect(host)
        return memory_engine.Engine(self, self._reach(host))

    async def disconnect(self, host: str) -> None:
        """Log in again."""
        self.all[host].docker_group_at_login = True

    async def run(
        self,
        host: str,
        command: str,
        *,
        seconds: float = 60,
        stdin: str | None = None,
    ) -> str:
        """Answer the commands of the provider."""
        await self.connect(host)
        machine = self._reach(host)
        now = asyncio.get_running_loop().time() + machine.clock_ahead
        self.step()
        if memory_volumes.is_script(command):
            return self.volumes.answer(host, command)
        if command.startswith("sudo sh -euc") and ".parts" in command:
            file, name, *text = shlex.split(command)[6:]
            machine.texts.pop((file, name), None)
            if text:
                machine.texts[file, name] = text[0]
            return ""
        if disk.FOLDER in command and SOFTWARE not in command:
            # The doctor's report of a host.
            return ""
        if f"cat {SOFTWARE}" in command:
            is_stopped = "is-active" in command and not machine.has_automation
            return "" if is_stopped else machine.software
        if f"cat >{SOFTWARE}" in command:
            with self.changed("note the software"):
                machine.software = str(stdin)
                return ""
        if "written.json" in command:
            with self.changed("write hostConfig"):
                files = json.loads(str(stdin))["files"]
                machine.host_config = {file["path"]: file["data"] for file in files}
                return ""
        if command.startswith("sudo sh -c"):
            with self.changed("bring files up to date"):
                if f"rm -f {SOFTWARE}" in command:
                    machine.software = ""
                if "swarm-automation" in command:
                    machine.has_automation = "enable --now --quiet swarm-use" in command
                return ""
        if "touch" in command:
            with self.changed("stop traffic"):
                machine.leaving_since = (
                    now if machine.leaving_since is None else machine.leaving_since
                )
            return f"{machine.leaving_since:.0f}\n"
        if f"rm -f {LEAVING}" in command:
            with self.changed("resume traffic"):
                machine.leaving_since = None
            return ""
        if f"unlink {RESTARTING}" in command:
            machine.restarting = False
            return ""
        if command.startswith("ls "):
            marks = {
                LEAVING: machine.leaving_since is not None,
                RESTARTING: machine.restarting,
            }
            return "".join(f"{path}\n" for path, exists in marks.items() if exists)
        if "journalctl" in command:
            return machine.journal
        if "cloud-init-output.log" in command:
            return machine.installation_log
        if "azure-swarm-setup.log" in command:
            return machine.repetition_log
        if "systemctl start azure-swarm-setup" in command:
            machine.cloud_init = machine.after_repetition or machine.cloud_init
        if "sha256sum" in command:
            return self.swarm.objects.hash_secret(command)
        answers = {
            "date +%s": f"{now:.0f}\n",
            'echo "$SSH_CONNECTION"': f"10.0.0.1 50000 {machine.address} 22\n",
            "true": "",
        }
        return answers.get(command, machine.cloud_init)

    async def connect(self, host: str) -> None:
        """Wait while SSH is cut.

        A short cut only delays an answer, a longer one ends the connection.
        """
        remaining = self.cut_until - virtual_time.get_time()
        if host in self.all and self.all[host].drops_ssh:
            remaining = math.inf
        if remaining > 0:
            await asyncio.sleep(min(remaining, CONNECT_SECONDS))
        if remaining > CONNECT_SECONDS:
            raise HostUnreachable(
                f"Host '{host}' cannot be reached over SSH: no answer."
            )

    def _reach(self, host: str) -> Machine:
        machine = self.all.get(host)
        if (
            machine is None
            or not machine.up
            or asyncio.get_running_loop().time() < machine.booted_at
        ):
            raise HostUnreachable(
                f"Host '{host}' cannot be reached over SSH: no answer."
            )
        return machine

    def step(self) -> None:
        """Move every swarm on by one step."""
        for swarm in self.swarms:
            swarm.step()


class _Change:
    """Interrupts a run before or after a change."""

    def __init__(self, machines: Machines, interrupts: bool) -> None:
        self._before = interrupts and machines.interrupt_before
        self._after = interrupts and not machines.interrupt_before

    def __enter__(self) -> None:
        if self._before:
            raise asyncio.CancelledError

    def __exit__(self, kind: object, _error: object, _trace: object) -> None:
        if self._after and kind is None:
            raise asyncio.CancelledError
