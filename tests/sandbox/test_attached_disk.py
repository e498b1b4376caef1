"""The disk with the volumes moves between real hosts, and no row that a service has
written is lost.
"""

import asyncio
import importlib.resources
import json
import os
import shlex
import urllib.parse
from unittest import mock

import pytest

from azure_swarm import boot
from azure_swarm.engine_api import disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm import volumes
from azure_swarm.providers.swarm.transport.hosts import EngineError, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from tests.doubles import host_keys, swarm_provider, virtual_time
from tests.sandbox import docker, volume_contract
from tests.sandbox.azure import USER
from tests.waiting import wait_for

_WRITE = (
    "i=0; while :; do i=$((i+1)); echo $(hostname) $i >>/data/rows; usleep 50000; done"
)
_SERVICE = "shop_store"
_JOB = "shop_init"
_UNIT = "azure-swarm-volumes.service"
_SNAPSHOT = "taking a snapshot of the volumes"


class _Engine:
    """The engine of a machine, by a command there."""

    def __init__(self, machine):
        self._machine = machine

    async def request(self, method, path, *, query=None, body=None, **_login):
        url = f"http://engine{path}?{urllib.parse.urlencode(query or {})}"
        data = ["--json", json.dumps(body)] if body is not None else []
        command = [
            "curl",
            "-s",
            "-w",
            "\n%{http_code}",
            "--unix-socket",
            "/run/docker.sock",
            "-X",
            method,
            *data,
            url,
        ]
        output = await asyncio.to_thread(
            docker.check_output, "exec", self._machine.container, *command
        )
        content, _, status = output.rpartition("\n")
        if int(status) >= 400:
            raise EngineError(int(status), json.loads(content)["message"])
        return json.loads(content) if content.strip() else None


class _Hosts:
    """The machines, by commands of Docker in place of SSH."""

    def __init__(self, *machines):
        self._machines = {machine.name: machine for machine in machines}

    async def engine(self, host):
        return _Engine(self._machines[host])

    async def run(self, host, command, *, seconds=60):
        words = ["exec", self._machines[host].container, "sh", "-c", command]
        done = await asyncio.to_thread(docker.run, *words)
        if "is not running" in done.stderr or "is paused" in done.stderr:
            raise HostUnreachable(f"Host '{host}' cannot be reached.")
        if done.returncode:
            raise kit.ResourceError(done.stderr)
        return str(done.stdout)


class Environment:
    """Two hosts in a swarm, and a disk."""

    def __init__(self, azure):
        azure.create_group()
        azure.create_security_group()
        azure.create_network()
        azure.create_subnet(natGateway={"id": azure.create_way_out().id})
        user_data = boot.make_container_host(host_keys.KEYS, USER)
        self.azure = azure
        self.front, self.back = (
            azure.create_machine(name, user_data) for name in ("front", "back")
        )
        for host in (self.front, self.back):
            host.wait_until_booted().run(
                "cp /usr/bin/busybox / && tar -C / -c busybox | docker import - tools"
            )
        self.front.run(f"docker swarm init --advertise-addr {self.front.address}")
        token = self.front.run("docker swarm join-token -q worker").strip()
        self.back.run(f"docker swarm join --token {token} {self.front.address}")
        inputs = {
            "sku": {"name": "StandardSSD_LRS"},
            "creationData": {"createOption": "Empty"},
            "diskSizeGB": 1,
        }
        placed = {
            "resourceGroupName": "rg",
            "location": "westeurope",
            "diskName": "volumes",
        }
        self.disk = azure.create("Disk", {**placed, **inputs})
        self.messages = list[str]()

    def bring(self, host):
        """Bring the disk to a host, as an `up` does."""
        source = SwarmClientSource()
        source.set(SwarmClient(_Hosts(self.front, self.back), ["front"]))  # type: ignore[arg-type]
        inputs = {
            "diskId": self.disk.id,
            "host": host.name,
            "machineId": host.resource.id,
            "sizeGib": 1,
            "services": {_SERVICE: ["shop_data"], _JOB: ["shop_data"]},
        }
        context = kit.Context(
            "it",
            "urn:it",
            0,
            self.messages.append,
            self.messages.append,
            self.messages.append,
        )
        with mock.patch.dict(os.environ, self.azure.home.make_environment(os.environ)):
            virtual_time.run_in_real_time(
                swarm_provider.make_type("AttachedDisk", source).create(context, inputs)
            )

    def find_task(self):
        """Return id and node of the only running task."""
        command = (
            f"docker service ps --filter desired-state=running --format '{{{{.ID}}}} "
            f"{{{{.Node}}}}' {_SERVICE}"
        )
        task, node = self.front.run(command).split()
        return task, node

    def wait_for_job(self, runs):
        """Wait until the job has ended well so often."""
        command = f"docker service ps --format '{{{{.CurrentState}}}}' {_JOB}"
        wait_for(
            lambda: self.front.run(command).count("Complete") == runs,
            60,
            "the job has ended",
        )

    def read_rows(self, host):
        """Return what the service has written."""
        container = f"$(docker ps -q --filter name={_SERVICE} | head -n 1)"
        return host.run(f"docker exec {container} /busybox cat /data/rows").splitlines()


@pytest.fixture(scope="module")
def environment(azure):
    """The hosts.

    A service with a volume has begun on the second one, with two tasks that start
    first and that swarm does not restart. A job has prepared the volume.
    """
    environment = Environment(azure)
    front = environment.front
    back = environment.back
    front.run("docker node update --availability drain front")
    mount = "type=volume,source=shop_data,target=/data"
    write = shlex.quote(_WRITE)
    create = f"docker service create --detach --no-resolve-image --mount {mount}"
    front.run(
        f"{create} --name {_JOB} --mode replicated-job "
        "tools /busybox sh -c 'echo job >>/data/rows'"
    )
    environment.wait_for_job(runs=1)
    front.run(
        f"{create} --name {_SERVICE} --replicas 2 --update-order start-first "
        f"--restart-condition none --stop-grace-period 1s tools /busybox sh -c {write}"
    )
    written = f"docker exec $(docker ps -lq --filter name={_SERVICE}) /busybox grep -qv job /data/rows"
    wait_for(lambda: back.succeeds(written), 60, "the service has written a row")
    front.run("docker node update --availability active front")
    return environment


def test_a_volume_is_copied_from_the_host_where_its_service_runs(environment):
    before = environment.read_rows(environment.back)

    environment.bring(environment.front)

    assert environment.find_task()[1] == "front"
    rows = environment.read_rows(environment.front)
    assert rows[: len(before)] == before
    assert environment.front.run(f"ls {disk.FOLDER}").split() == [
        "lost+found",
        "shop_data",
    ]


def test_the_copy_of_a_volume_does_not_run_its_job_again(environment):
    front = environment.front
    assert environment.read_rows(front).count("job") == 1
    client = SwarmClient(_Hosts(front), ["front"])

    virtual_time.run_in_real_time(client.change(f"/services/{_JOB}", disk.follow))

    environment.wait_for_job(runs=2)
    assert environment.read_rows(front).count("job") == 2


@pytest.mark.long
@pytest.mark.usefixtures("real_host")
def test_nothing_stops_if_the_disk_is_there(environment):
    before = environment.find_task()

    environment.bring(environment.front)

    assert environment.find_task() == before
    assert _SNAPSHOT not in environment.messages


@pytest.mark.long
@pytest.mark.usefixtures("real_host")
def test_nothing_stops_while_another_container_uses_the_disk(environment):
    before = environment.find_task()
    environment.front.run(
        "docker run -d --name by-hand --network none -v shop_data:/data tools /busybox sleep 600"
    )

    with pytest.raises(kit.ResourceError, match="Remove by-hand on host 'front' first"):
        environment.bring(environment.back)

    environment.front.run("docker rm --force by-hand")
    assert environment.find_task() == before


@pytest.mark.long
@pytest.mark.usefixtures("real_host")
def test_a_copy_keeps_its_owner_and_overwrites_nothing(environment):
    front = environment.front
    front.run(f"cd {disk.FOLDER} && mkdir empty used && echo disk >used/file")
    for volume in ("empty", "used"):
        front.run(
            f"docker run --rm --network none -v {volume}:/data tools /busybox sh -c "
            "'echo host >/data/file; /busybox chown 999 /data; /busybox chmod 700 /data'"
        )
    on_host = HostDisk(SwarmClient(_Hosts(front), ["front"]), "front")

    former = virtual_time.run_in_real_time(on_host.take(["empty", "used"]))

    assert [*former] == ["used"]
    files = front.run(
        f"cd {disk.FOLDER} && cat empty/file used/file {former['used']}/file"
    )
    assert files.split() == ["host", "host", "disk"]
    assert front.run(f"stat -c %u:%a {disk.FOLDER}/empty").strip() == "999:700"
    assert front.run("cat /var/lib/docker/volumes/empty.*/_data/file").strip() == "host"


def test_a_damaged_file_system_is_not_formatted(environment):
    front = environment.front
    script = importlib.resources.files(volumes).joinpath("host_disk.sh").read_text()
    functions = script.partition("# A step ends even")[0]
    front.run("truncate -s 1G /tmp/disk && mkfs.ext4 -q /tmp/disk")
    front.run("dd if=/dev/zero of=/tmp/disk bs=4k count=1 conv=notrunc")

    code = f"folder={disk.FOLDER}\n{functions}\ndevice=/tmp/disk\nformat_if_new"
    said = front.run(f"sh -euc {shlex.quote(code)} volumes mount 2>&1 || true")

    assert "file system is damaged; run 'sudo e2fsck /tmp/disk'" in said


def test_the_disk_grows_although_a_unit_began_while_it_was_mounted(environment):
    front = environment.front
    rows = environment.read_rows(front)
    # It has its own view of the mounts, and starts when the load balancer first asks.
    front.run("systemctl restart swarm-ready.service")
    environment.azure.update(environment.disk, diskSizeGB=2)

    environment.bring(front)

    size = front.run(f"df --block-size 1G --output=size {disk.FOLDER}")
    assert size.split()[-1] == "2"
    assert environment.read_rows(front)[: len(rows)] == rows


@pytest.mark.long
@pytest.mark.usefixtures("real_host")
def test_the_disk_moves_on_after_a_host_kept_it_mounted_for_a_while(environment):
    front = environment.front
    rows = environment.read_rows(front)
    front.run(
        "systemd-run --unit keeper --property Type=exec unshare --mount sleep 600"
    )
    environment.bring(environment.back)
    front.run("systemctl stop keeper")

    environment.bring(front)

    assert environment.read_rows(front)[: len(rows)] == rows


def test_a_boot_does_not_wait_for_a_disk_that_has_left(environment):
    back = environment.back

    back.run(f"timeout 60 systemctl start {_UNIT}")

    assert not back.succeeds(f"mountpoint {disk.FOLDER}")
    back.run(f"systemctl stop {_UNIT}")


def test_a_boot_mounts_the_disk(environment):
    front = environment.front
    front.run(f"umount {disk.FOLDER}")

    front.run(f"systemctl restart {_UNIT}")

    rows = f"test -s {disk.FOLDER}/shop_data/rows"
    wait_for(lambda: front.succeeds(rows), 60, "the disk is mounted")


def test_the_disk_follows_its_host(environment):
    before = environment.read_rows(environment.front)
    snapshots = environment.messages.count(_SNAPSHOT)

    environment.bring(environment.back)

    assert environment.messages.count(_SNAPSHOT) == snapshots + 1
    assert environment.find_task()[1] == "back"
    assert environment.read_rows(environment.back)[: len(before)] == before


def test_the_disk_leaves_a_host_that_hangs_and_one_that_is_lost(environment):
    azure = environment.azure
    front = environment.front
    back = environment.back
    rows = environment.read_rows(back)
    snapshots = environment.messages.count(_SNAPSHOT)
    docker.check_output("pause", back.container)
    wait_for(
        lambda: "Down" in front.run("docker node ls --format '{{.Status}}'"),
        60,
        "the node is down",
    )

    environment.bring(front)

    assert environment.messages.count(_SNAPSHOT) == snapshots + 1
    assert [
        message for message in environment.messages if "without a snapshot" in message
    ] == []
    assert "stopping back, which does not respond" in environment.messages
    assert environment.find_task()[1] == "front"
    assert environment.read_rows(front)[: len(rows)] == rows
    assert azure.read(environment.disk)["managedBy"] == front.resource.id


@pytest.fixture(scope="module")
def real_host(environment):
    """The first host, with the data disk mounted."""
    environment.bring(environment.front)
    return volume_contract.RealHost(environment.front, _Hosts(environment.front))


def test_a_host_in_memory_keeps_volumes_as_a_real_one_does(real_host):
    answers = virtual_time.run_in_real_time(volume_contract.play(real_host))

    in_memory = volume_contract.play(volume_contract.MemoryHost())
    assert virtual_time.run(in_memory) == answers


def test_an_import_keeps_files_and_owners_also_in_memory(real_host):
    answers = virtual_time.run_in_real_time(volume_contract.play_imports(real_host))

    assert answers["owners"] == ["0:0", "999:998", "999:998", "999:998"]
    in_memory = volume_contract.play_imports(volume_contract.MemoryHost())
    assert virtual_time.run(in_memory) == answers


def test_only_a_retained_anonymous_volume_outlives_its_task_also_in_memory(real_host):
    play = volume_contract.play_image_volumes

    answers = virtual_time.run_in_real_time(play(real_host))

    assert answers["with files"] == {"/kept", "/seeded"}
    assert answers["written"] == {"/kept"}
    assert answers["remaining"] == {"/kept", "/named"}
    assert virtual_time.run(play(volume_contract.MemoryHost())) == answers


@pytest.mark.long
def test_a_symbolic_link_as_subpath_does_not_leave_its_volume(environment, real_host):
    front = environment.front
    front.run("mkdir -p /srv/outside/sub && echo host >/srv/outside/sub/file")
    front.run(
        "docker run --rm --network none -v links:/data tools "
        "/busybox ln -s /srv/outside /data/link"
    )
    run = virtual_time.run_in_real_time

    run(real_host.disk.import_files("links", "link", "followed"))
    run(real_host.disk.import_files("links", "", "whole"))

    assert run(real_host.disk.probe("links", "link/sub")).fingerprint == ""
    assert not front.succeeds(f"test -e {disk.FOLDER}/followed")
    assert front.run(f"readlink {disk.FOLDER}/whole/link").strip() == "/srv/outside"


@pytest.mark.long
def test_a_numeric_user_can_write_to_the_volume_that_it_owns(environment, real_host):
    # The image has /etc, whose owner Docker would copy without `volume-nocopy`.
    write = (
        "docker run --rm --network none --user 1000:1000 --mount "
        "source=owned,target=/etc,volume-nocopy,volume-opt=type=none,volume-opt=o=bind,"
        f"volume-opt=device={disk.FOLDER}/owned tools /busybox touch /etc/file"
    )
    virtual_time.run_in_real_time(real_host.disk.take(["owned", "unowned"]))

    virtual_time.run_in_real_time(real_host.disk.set_owner("owned", "1000:1000"))

    assert environment.front.succeeds(write)
    assert not environment.front.succeeds(write.replace("owned", "unowned"))


def test_the_disk_stays_when_its_machine_is_deleted(environment):
    environment.azure.delete(environment.front.resource)

    assert environment.azure.read(environment.disk).get("managedBy") is None
