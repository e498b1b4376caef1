"""Hosts of a lab that stop, hang, or lose their zone, and the operations that repair them."""

import json
import time
from unittest import mock

from azure_swarm.boot import host_names
from azure_swarm.engine_api import disk as data_disk
from azure_swarm.operate import clouds
from azure_swarm.operate.access import openssh
from azure_swarm.operate.health import inspection
from azure_swarm.operate.hosts import recovery
from azure_swarm.providers.swarm.transport import manager_errors
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.sandbox import driver, store, topology
from azure_swarm.sandbox.types import disks
from tests.doubles import memory_swarm, virtual_time
from tests.team import lab as labs

JUMP = "net-jump"
_GROUP = "notes-dev-net"


class Outages:
    """Causes failures in the stack `dev`. Hosts are named without their generation."""

    def __init__(self, lab, monkeypatch):
        self._lab = lab
        self.machines = lab.machines["dev"]
        self.stopped = set()
        self.unreachable = set()
        self.operations = []
        """Azure's successful power operations, such as `start manager-0`."""
        self.jump_boot_seconds = 0
        """How long a jump host refuses connections, from the first one that it gets."""
        self._first_connection_at = None
        self._used_gib = 0
        reach = labs.Machines._reach

        def reach_unless_down(machines, host):
            down = self.stopped | self.unreachable
            exists = [
                _get_host(one.id) for one in self._records.list_of(topology.MACHINE)
            ]
            has_route = JUMP in exists and self._try_jump_host()
            if not has_route or down & {JUMP, host_names.strip_generation(host)}:
                machines.step()
                raise HostUnreachable(f"Host '{host}' cannot be reached over SSH.")
            return reach(machines, host)

        monkeypatch.setattr(labs.Machines, "_reach", reach_unless_down)
        monkeypatch.setattr(inspection, "find_connection_error", self._find_error)
        monkeypatch.setattr(clouds.Azure, "list_stopped", self._list_stopped)
        monkeypatch.setattr(driver.Driver, "start_machines", self._start)
        monkeypatch.setattr(driver.Driver, "stop_machines", self._stop)
        monkeypatch.setattr(clouds.Azure, "start", self._wake)
        monkeypatch.setattr(openssh, "run", self._run_ssh)
        self._support_doctor(monkeypatch)

    def find_record(self, name):
        """Return Azure's record of a host's VM."""
        (record,) = [
            record
            for record in self._list_own(topology.MACHINE)
            if _get_host(record.id) == name
        ]
        return record

    def find_disk_host(self):
        """Return the host that Azure has attached the data disk to."""
        records = json.loads(self._lab._records.read_text())
        (disk,) = [record for record in records if record["token"] == topology.DISK]
        return _get_host(disk["facts"]["machine"])

    def stop(self, name):
        self.stopped.add(name)
        self._cut_power(name)

    def hang(self, name):
        """Let a host do nothing, while Azure says that it runs."""
        self.unreachable.add(name)
        self._cut_power(name)

    def lose_zone(self, name):
        """Let a host hang, while Azure can neither stop nor start it."""
        self.hang(name)
        self._records.set_facts(self.find_record(name).id, {"fault": disks.Fault.ZONE})

    def restore_zone(self, name):
        self._records.set_facts(self.find_record(name).id, {"fault": disks.Fault.NONE})

    def delete(self, name):
        self._cut_power(name)
        record = self.find_record(name)
        self._records.remove(record.id)
        if record.name in self.machines.all:
            self.machines.volumes.lose(record.name)
            del self.machines.all[record.name]
        self.stopped.discard(name)
        self.unreachable.discard(name)
        self._forget_empty_swarms()

    def delete_disk(self):
        async def detach():
            self.machines.volumes.detach()

        self._lab.wait_for(detach())
        self.machines.volumes.disk.clear()
        self._records.remove(self.disk.id)

    def delete_group(self):
        self.delete_disk()
        for host in list(self.machines.all):
            self.delete(host_names.strip_generation(host))
        for record in self._records.list_in(_GROUP):
            self._records.remove(record.id)

    def fill_disk(self):
        """Let the storage host report that the data disk's current size is used up."""
        self._used_gib = self.disk.inputs["diskSizeGB"]

    def lock(self, name):
        """Restart the engine of a manager with autolock."""
        self.machines.restart(self.find_record(name).name)
        self.settle()

    def expire(self):
        """Stop all hosts of the swarm until their certificates have expired."""
        for host in self.machines.all:
            self.stopped.add(host_names.strip_generation(host))
            self.machines.stop(host)
            self.machines.expire(host)

    def settle(self):
        """Let the swarm notice what has happened."""
        self._lab.wait_for(self._let_managers_notice())

    @property
    def disk(self):
        """Azure's record of the data disk."""
        (record,) = self._list_own(topology.DISK)
        return record

    @property
    def _records(self):
        return store.Store(self._lab._records)

    def _list_own(self, token):
        return [one for one in self._records.list_in(_GROUP) if one.token == token]

    def _try_jump_host(self):
        if not self.jump_boot_seconds:
            return True
        now = virtual_time.get_time()
        self._first_connection_at = self._first_connection_at or now
        return now >= self._first_connection_at + self.jump_boot_seconds

    def _support_doctor(self, monkeypatch):
        """Let hosts return health reports, and skip the login to the registry."""
        run = labs.Machines.run

        async def run_or_report(machines, host, command, **options):
            if command == "date +%s.%N":
                machines._reach(host)
                return str(time.time())
            if 'doctor "$3"' not in command:
                return await run(machines, host, command, **options)
            if not self._used_gib or host != machines.volumes.mounted_on:
                return "{}"
            share = self._used_gib / self.disk.inputs["diskSizeGB"]
            return json.dumps({"disks": {data_disk.FOLDER: share}})

        find_nothing = mock.AsyncMock(return_value={})
        monkeypatch.setattr(labs.Machines, "run", run_or_report)
        monkeypatch.setattr(inspection, "_list_refused_logins", find_nothing)

    def _run_ssh(self, _environment, host, command):
        self._lab.wait_for(self._run_swarm_command(host, command))
        self.settle()
        return 0

    async def _run_swarm_command(self, host, command):
        """Leave the swarm, or restore its quorum. tests/day_two does both on real hosts."""
        engine = await self.machines.engine(host)
        if command.removesuffix(" --force") == "docker swarm leave":
            query = {"force": json.dumps(command.endswith("--force"))}
            await engine.request("POST", "/swarm/leave", query=query)
            self._forget_empty_swarms()
            return

        machine = self.machines.all[host]
        assert not machine.disk_key, "Docker cannot force a new cluster with autolock."
        if machine.state == "error":
            assert command == recovery.make_renewal_command(machine.address)
        else:
            assert command == manager_errors.make_recovery_command(machine.address)
        machine.state = "active"
        for node_id, node in machine.swarm.nodes.items():
            node["consensus"] = node_id == machine.node_id

    def _forget_empty_swarms(self):
        joined = [machine.swarm for machine in self.machines.all.values()]
        self.machines.swarms = [one for one in self.machines.swarms if one in joined]

    def _cut_power(self, name):
        host = self.find_record(name).name
        if host in self.machines.all:
            self.machines.stop(host)
        self.settle()

    async def _let_managers_notice(self):
        for _ in range(3 * memory_swarm.NOTICE_STEPS):
            self.machines.step()

    async def _find_error(self, hosts, _access, names):
        """Check the connection as `inspection` does, but without a real network."""
        error = ""
        for name in names:
            try:
                await hosts.engine(name)
            except HostUnreachable as unreachable:
                error = str(unreachable)
            else:
                return ""
        return error

    def _list_stopped(self, ids):
        return [machine for machine in ids if _get_host(machine) in self.stopped]

    def _wake(self, ids):
        self._lab.wait_for(self._start(ids))

    async def _start(self, ids):
        for machine in ids:
            self.operations.append(f"start {_get_host(machine)}")
            self.stopped.discard(_get_host(machine))
            if (host := machine.rpartition("/")[2]) in self.machines.all:
                self.machines.start(host)

    async def _stop(self, ids):
        for machine in ids:
            self.operations.append(f"stop {_get_host(machine)}")
            self.stopped.add(_get_host(machine))
            self.unreachable.discard(_get_host(machine))
            if (host := machine.rpartition("/")[2]) in self.machines.all:
                self.machines.stop(host)


def delete_swarm(lab, stack):
    """Delete the VMs of all managers and workers of a stack."""
    machines = lab.machines[stack]
    records = store.Store(lab._records)
    for record in records.list_of(topology.MACHINE):
        if (
            record.name in machines.all
            and record.inputs["tags"]["environment"] == stack
        ):
            records.remove(record.id)
            machines.volumes.lose(record.name)
            del machines.all[record.name]
    machines.operators.clear()
    machines.swarms.clear()


def _get_host(machine_id):
    return host_names.strip_generation(machine_id.rpartition("/")[2])
