"""Edits of services and hosts that meet the disk with the volumes.

Azure and the hosts' files are in memory here.

tests/sandbox/test_attached_disk.py has the same steps on real hosts.
"""

import asyncio
import contextlib
import copy
import dataclasses
from unittest import mock

import pytest

from azure_swarm.engine_api import Service, disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from tests.doubles import memory_tasks, swarm_provider, virtual_time

_VOLUME = {"Type": "volume", "Source": "shop_data", "Target": "/data"}
_OTHER = {"Type": "volume", "Source": "blog_data", "Target": "/data"}
_FOLDER = {"Type": "bind", "Source": "/srv/pg", "Target": "/dumps"}
_SLOT = {"Type": "volume", "Source": "dumps-{{.Task.Slot}}", "Target": "/dumps"}
_STORE = {"store": ["shop_data"]}
_HOSTS = ("manager-0", "worker-0", "worker-1")


@dataclasses.dataclass
class World:
    """The swarm, and the machine with the disk.

    `steps` has what was done.
    """

    provider: swarm_provider.SwarmProvider
    nodes: dict[str, swarm_provider.Resource]
    machine: str = ""
    steps: list[str] = dataclasses.field(default_factory=list)

    @property
    def volumes(self):
        return self.provider.machines.volumes

    def note(self, step):
        self.steps.append(
            f"{step} while {', '.join(self.list_running()) or 'nothing'} runs"
        )

    def list_running(self):
        """List the tasks as service@host."""
        swarm = self.provider.swarm
        services = swarm.objects.stored["services"]
        return sorted(
            f"{services[task['ServiceID']]['Spec']['Name']}@"
            f"{swarm.nodes[task['NodeID']]['Description']['Hostname']}"
            for task in swarm.objects.tasks.values()
            if task["Status"]["State"] == "running"
        )

    def deploy(self, name, spec):
        on_disk = {"diskId": "/disk"} if disk.follows(spec) else {}
        return self.provider.create("Service", {"name": name, "spec": spec, **on_disk})

    def read(self, service):
        return copy.deepcopy(self.provider.swarm.objects.stored["services"][service.id])

    def list_tasks(self, service):
        tasks = self.provider.swarm.objects.tasks.values()
        return [task for task in tasks if task["ServiceID"] == service.id]

    def bring(self, host, services=_STORE, **more):
        inputs = {
            "diskId": "/disk",
            "host": host,
            "machineId": f"/machines/{host}",
            "sizeGib": 8,
            **more,
        }
        return self.provider.create("AttachedDisk", {**inputs, "services": services})


def make_spec(*mounts, on="", replicas=1, **more):
    container = {
        "Image": "store@sha256:1",
        **({"Mounts": copy.deepcopy(list(mounts))} if mounts else {}),
    }
    template = {
        "ContainerSpec": container,
        "Placement": {"Constraints": [on] if on else []},
    }
    return {
        "TaskTemplate": template,
        "Mode": {"Replicated": {"Replicas": replicas}},
        **more,
    }


def following(spec):
    disk.follow(spec)
    return spec


@pytest.fixture
def world(monkeypatch):
    provider = swarm_provider.SwarmProvider(*_HOSTS)
    world = World(provider, provider.join_all())

    async def read(_disk):
        return {"managedBy": world.machine, "sku": {"name": "Premium_LRS"}}

    async def attach(_disk, machine_id):
        world.note(f"attach to {machine_id.rpartition('/')[2]}")
        world.machine = machine_id

    async def detach(_disk, _machine_id):
        world.note("detach")
        world.machine = ""

    async def take_snapshot(*_arguments):
        world.note("snapshot")
        return snapshots.Snapshot("before-up-1", "/snapshot", "")

    async def is_attached(_disk, machine_id):
        return world.machine == machine_id

    for owner, name, double in (
        (ManagedDisk, "read", read),
        (ManagedDisk, "attach", attach),
        (ManagedDisk, "detach", detach),
        (snapshots, "_take", take_snapshot),
        (snapshots, "_prune", mock.AsyncMock()),
        (ManagedDisk, "is_attached", is_attached),
    ):
        monkeypatch.setattr(owner, name, double)
    return world


@pytest.fixture
def store(world):
    """A service on the disk, which is on worker-0."""
    world.bring("worker-0")
    store = world.deploy("store", following(make_spec(_VOLUME)))
    world.steps.clear()
    return store


def test_a_snapshot_is_taken_before_the_services_stop_for_a_move(world, store):
    world.bring("worker-1")

    assert world.steps == [
        "snapshot while store@worker-0 runs",
        "detach while nothing runs",
        "attach to worker-1 while nothing runs",
    ]
    assert world.list_running() == ["store@worker-1"]


@pytest.mark.parametrize(
    ("image", "address"),
    [
        ("postgres:17@sha256:1", "https://index.docker.io/v1/"),
        ("images.example:5000/db@sha256:1", "images.example:5000"),
    ],
)
def test_the_new_host_pulls_before_the_services_stop(
    world, monkeypatch, image, address
):
    world.bring("worker-0")
    spec = following(make_spec(_VOLUME))
    spec["TaskTemplate"]["ContainerSpec"]["Image"] = image
    world.deploy("store", spec)
    accounts = [{"serveraddress": address}, {"serveraddress": "other.example"}]
    pulled = world.provider.machines.all["worker-1"].pulled
    # The snapshot is the last step while the services run.
    seen = []
    monkeypatch.setattr(world, "note", lambda _step: seen.append(list(pulled)))

    world.bring("worker-1", registryAuths=accounts)

    assert seen[0] == [(image, accounts[0])]


def refuse_pulls(world, monkeypatch, message="manifest unknown"):
    """Let every later pull fail. Hosts keep the images that they have."""
    error = EngineError(404, message)
    monkeypatch.setattr(world.provider.swarm.objects, "refuse", lambda *_: error)


@pytest.mark.parametrize(
    "message", ["manifest unknown", "connection refused", "pull access denied"]
)
def test_a_move_changes_nothing_if_that_pull_fails(world, store, monkeypatch, message):
    refuse_pulls(world, monkeypatch, message)

    with pytest.raises(kit.ResourceError, match=f"was not moved.*'store': {message}"):
        world.bring("worker-1", registryAuths=[{"serveraddress": "own.example"}])

    assert world.steps == []
    assert world.list_running() == ["store@worker-0"]


def test_a_move_changes_nothing_if_the_new_host_is_unreachable(world, store):
    world.provider.machines.all["worker-1"].drops_ssh = True

    with pytest.raises(kit.ResourceError):
        world.bring("worker-1")

    assert world.steps == []


def test_a_move_waits_for_a_slow_pull(world, store, monkeypatch):
    target = world.provider.machines.all["worker-1"]
    target.pull_seconds = 900
    has_image = []
    monkeypatch.setattr(world, "note", lambda _: has_image.append(bool(target.images)))

    world.bring("worker-1")

    assert has_image == [True, True, True]
    assert "waiting for worker-1 to pull store" in world.provider.progress


def test_a_move_outlasts_a_short_registry_outage(world, store):
    outage = memory_tasks.TransientFault("offline", 60, world.nodes["worker-1"].id)
    world.provider.swarm.objects.faults = outage

    world.bring("worker-1")

    assert world.list_running() == ["store@worker-1"]


def test_a_move_needs_no_registry_if_the_host_has_the_image(world, store, monkeypatch):
    world.bring("worker-1")
    refuse_pulls(world, monkeypatch)

    world.bring("worker-0")

    assert world.list_running() == ["store@worker-0"]


@pytest.mark.parametrize(
    "message",
    ["no basic auth credentials", "no matching manifest for linux/arm64"],
    ids=["only swarm has the credentials", "the update builds for another platform"],
)
def test_a_move_continues_if_the_failed_pull_proves_nothing(
    world, store, monkeypatch, message
):
    refuse_pulls(world, monkeypatch, message)

    world.bring("worker-1")

    assert world.machine == "/machines/worker-1"


@pytest.mark.parametrize(
    ("mode", "command"),
    [
        ({"Replicated": {"Replicas": 0}}, "serve"),
        ({"Replicated": {"Replicas": 1}}, "exit 1"),
        ({"ReplicatedJob": {}}, "exit 0"),
    ],
    ids=["scaled to zero", "failing", "finished job"],
)
def test_a_service_that_does_not_run_blocks_no_move(world, monkeypatch, mode, command):
    world.bring("worker-0")
    spec = following(make_spec(_VOLUME, Mode=mode))
    spec["TaskTemplate"]["ContainerSpec"]["Command"] = [command]
    with contextlib.suppress(kit.InitializationFailed):
        world.deploy("store", spec)
    refuse_pulls(world, monkeypatch)

    world.bring("worker-1")

    assert world.machine == "/machines/worker-1"
    assert any("will pull store@sha256:1 later" in one for one in world.provider.infos)


def test_a_removed_service_blocks_no_move(world, store, monkeypatch):
    refuse_pulls(world, monkeypatch)

    world.bring("worker-1", services={})

    assert world.machine == "/machines/worker-1"


def test_other_accounts_alone_are_no_change(world):
    place = world.bring("worker-0")

    assert world.provider.diff(place, registryAuths=[{"password": "new"}]) == {}


def test_a_snapshot_is_taken_before_a_service_on_the_disk_restarts(world, store):
    spec = following(make_spec(_VOLUME, Labels={"team": "shop"}))
    labelled = world.provider.update(store, spec=copy.deepcopy(spec))
    assert world.steps == []

    spec["TaskTemplate"]["ContainerSpec"]["Image"] = "store@sha256:2"
    world.provider.update(labelled, spec=spec)

    assert world.steps == ["snapshot while store@worker-0 runs"]


def test_a_rollout_does_not_wait_for_the_deletion_of_old_snapshots(world, store):
    async def refuse_late(*_arguments):
        await asyncio.sleep(600)
        (live,) = world.provider.machines.swarm.objects.list_specs()
        world.steps.append(Service(live).image)
        raise resource_manager.RequestRefused(409, "It is locked.")

    snapshots._prune.side_effect = refuse_late
    spec = following(make_spec(_VOLUME))
    spec["TaskTemplate"]["ContainerSpec"]["Image"] = "store@sha256:2"

    world.provider.update(store, spec=spec)

    assert world.steps == ["snapshot while store@worker-0 runs", "store@sha256:2"]
    assert world.provider.warnings == [
        "The snapshots of earlier updates could not be deleted. "
        "Azure Resource Manager: It is locked."
    ]


def test_ctrl_c_during_the_deletion_of_old_snapshots_keeps_the_result(world):
    async def delete_slowly(*_arguments):
        await asyncio.sleep(600)

    async def interrupt():
        asyncio.get_running_loop().call_later(1, asyncio.current_task().cancel)
        async with snapshots.Precaution(None).cover(world.provider.context(), "/disk"):
            return "rolled out"

    snapshots._prune.side_effect = delete_slowly
    started = virtual_time.get_time()

    assert virtual_time.run(interrupt()) == "rolled out"
    assert virtual_time.get_time() - started == pytest.approx(1)


def test_a_move_continues_soon_after_a_slow_service_has_stopped(world, store):
    delays = []
    for seconds, host in ((20, "worker-1"), (20.3, "worker-0"), (20.6, "worker-1")):
        world.provider.swarm.objects.stopping_seconds = seconds
        started = virtual_time.get_time()
        world.bring(host)
        delays.append(virtual_time.get_time() - started - seconds)

    assert max(delays) - min(delays) < 0.3


def test_new_credentials_need_a_snapshot_only_if_they_restart_tasks(world):
    inputs = {"name": "web", "spec": make_spec(replicas=3), "diskId": "/disk"}
    web = world.provider.create("Service", inputs)
    web = world.provider.update(web, registryAuth={"password": "1"})
    assert world.steps == []
    world.provider.delete(world.nodes["worker-0"])

    world.provider.update(web, registryAuth={"password": "2"})

    assert [step.split()[0] for step in world.steps] == ["snapshot"]


@pytest.mark.parametrize(
    ("mode", "change"),
    [
        ({"ReplicatedJob": {}}, {"Labels": {"team": "shop"}}),
        ({"Replicated": {"Replicas": 0}}, {"Mode": {"Replicated": {"Replicas": 1}}}),
    ],
)
def test_a_snapshot_precedes_tasks_that_start_with_the_same_template(
    world, mode, change
):
    spec = make_spec(Mode=mode)
    inputs = {"name": "migrate", "spec": spec, "diskId": "/disk"}
    service = world.provider.create("Service", inputs)

    world.provider.update(service, spec=spec | change)

    assert world.steps == ["snapshot while nothing runs"]


def test_the_disk_to_snapshot_is_not_a_change_of_the_service(world, store):
    assert world.provider.diff(store, snapshotDiskId="/disk") == {}


def test_an_update_goes_on_if_azure_refuses_the_snapshot(world, store, monkeypatch):
    async def refuse(*_arguments):
        raise resource_manager.RequestRefused(403, "No right.")

    monkeypatch.setattr(snapshots, "_take", refuse)

    world.bring("worker-1")

    assert world.provider.warnings == [
        "No snapshot of the volumes could be taken. Azure Resource Manager: No right."
    ]
    assert world.list_running() == ["store@worker-1"]


def test_a_service_that_gets_its_first_volume_does_not_stop_for_the_disk(world):
    world.deploy("store", make_spec(on="node.hostname==worker-1"))

    world.bring("worker-0")

    assert world.list_running() == ["store@worker-1"]


def test_a_new_disk_is_attached_before_a_service_stops_for_its_copy(world):
    world.deploy("store", make_spec(_VOLUME, on="node.hostname==worker-0"))

    world.bring("worker-0")

    assert world.steps == ["attach to worker-0 while store@worker-0 runs"]


@pytest.mark.parametrize(
    "more", [{"replicas": 2}, {"UpdateConfig": {"Order": "start-first"}}], ids=str
)
def test_a_service_that_the_disk_could_not_carry_comes_there_with_one_task(world, more):
    world.deploy("store", make_spec(_VOLUME, on="node.role==worker", **more))
    world.provider.allow_data_loss = ["shop_data"]

    world.bring("worker-1")

    assert world.list_running() == ["store@worker-1"]


def test_a_service_that_the_program_no_longer_has_stops_for_a_move(world, store):
    world.bring("worker-0", _STORE | {"blog": ["blog_data"]})
    world.deploy("blog", following(make_spec(_OTHER)))

    world.bring("worker-1")

    assert "detach while nothing runs" in world.steps
    assert world.list_running() == ["blog@worker-1", "store@worker-1"]


def test_a_renamed_service_stops_before_the_new_one_gets_its_volume(world, store):
    renamed = world.bring("worker-0", {"db": ["shop_data"]})
    world.deploy("db", following(make_spec(_VOLUME)))

    assert world.list_running() == ["db@worker-0"]
    assert world.provider.find_drift(renamed) == {}

    world.provider.update(renamed, services=_STORE)

    assert world.list_running() == ["store@worker-0"]


def test_a_renamed_service_stays_stopped_when_its_volume_leaves_the_program(
    world, store
):
    world.bring("worker-0", {"db": ["shop_data"]})
    world.deploy("db", following(make_spec(_VOLUME)))

    world.bring("worker-1", {})

    assert world.list_running() == ["db@worker-1"]


def test_a_volume_that_gets_another_name_is_pointed_out(world, store):
    world.provider.preview_update(
        world.bring("worker-0"), services={"blog": ["blog_data"]}
    )

    assert world.provider.warnings[0].startswith(
        "No service mounts shop_data any more, and those files are not copied to blog_data."
    )


def test_the_disk_visits_no_host_for_old_data_of_a_service_that_is_on_it(world, store):
    world.volumes.put_on_host("manager-0", "shop_data")

    world.bring("worker-1")

    assert [step for step in world.steps if "manager-0" in step] == []


def test_no_service_stops_for_a_move_that_another_container_prevents(world, store):
    world.volumes.start_by_hand("worker-0", "eager_turing", "shop_data")

    with pytest.raises(
        kit.ResourceError, match="Remove eager_turing on host 'worker-0' first"
    ):
        world.bring("worker-1")

    assert world.list_running() == ["store@worker-0"]


def test_no_service_stops_for_a_disk_that_is_too_small(world):
    world.deploy("store", make_spec(_VOLUME, on="node.hostname==worker-0"))
    world.volumes.put_on_host("worker-0", "shop_data", kib=10 * 2**20 - 100)

    with pytest.raises(
        kit.ResourceError,
        match="storageDiskGib must be at least 20, since there are 10 GiB",
    ):
        world.bring("worker-0")

    assert world.list_running() == ["store@worker-0"]


@pytest.mark.parametrize(
    "services",
    [_STORE, {"db": ["shop_data"]}, {}],
    ids=["as it is", "renamed", "without its volume"],
)
@pytest.mark.parametrize(
    ("mount", "data"),
    [
        (_FOLDER, "folder '/srv/pg'"),
        (_SLOT, "volume 'dumps-{{.Task.Slot}}'"),
    ],
    ids=["folder", "template"],
)
def test_a_service_does_not_follow_the_disk_away_from_its_other_data(
    world, mount, data, services
):
    world.bring("worker-0")
    world.deploy("store", following(make_spec(_VOLUME, mount)))

    with pytest.raises(kit.ResourceError, match=f"has {data} on node 'worker-0'"):
        world.bring("worker-1", services)

    assert world.list_running() == ["store@worker-0"]


def with_options(mount, **options):
    driver = {"Name": "local", "Options": options}
    return mount | {"Target": "/other", "VolumeOptions": {"DriverConfig": driver}}


def test_a_failed_move_goes_on_for_a_service_that_has_a_share_too(world, monkeypatch):
    share = with_options(_OTHER, type="nfs", device=":/export")
    world.bring("worker-0")
    world.deploy("store", following(make_spec(_VOLUME, share)))
    world.deploy("blog", make_spec(share, on="node.role==manager"))

    async def refuse(*_arguments):
        raise resource_manager.RequestRefused(409, "Busy.")

    with monkeypatch.context() as patch:
        patch.setattr(ManagedDisk, "attach", refuse)
        with pytest.raises(kit.ResourceError, match="Busy"):
            world.bring("worker-1")
    world.bring("worker-1")

    assert world.list_running() == ["blog@manager-0", "store@worker-1"]


def test_a_service_on_the_disk_stops_when_its_empty_second_volume_comes_there(world):
    bound = with_options(_OTHER, type="none", o="bind", device="/srv/blog")
    world.bring("worker-0")
    world.deploy("store", following(make_spec(_VOLUME, bound)))
    ((_, container),) = world.volumes.list_running("store")
    folder = container.mounts[1].folder
    folder.rows.clear()

    world.bring("worker-0", {"store": ["shop_data", "blog_data"]})

    assert world.volumes.read_disk("blog_data") == folder.rows != []


def test_a_volume_whose_host_is_silent_does_not_begin_empty_on_the_disk(world):
    world.deploy("store", make_spec(_VOLUME, on="node.hostname==worker-0"))
    world.provider.machines.kill("worker-0")
    world.provider.swarm.nodes[world.nodes["worker-0"].id]["Status"]["State"] = "down"

    with pytest.raises(
        kit.ResourceError, match="because its host 'worker-0' is unreachable"
    ):
        world.bring("worker-1")


def test_a_service_does_not_leave_the_disk_for_an_empty_volume(world, store):
    with pytest.raises(kit.ResourceError) as refused:
        world.provider.update(store, spec=make_spec(_VOLUME, replicas=2))

    assert str(refused.value).startswith(
        "Service 'store' leaves the files of volume 'shop_data' behind on the data disk, "
        "since after this change the service has up to 2 tasks at once (to keep the files, "
        "let the tasks share the data disk by adding the constraint 'node.labels.storage "
        "== true'). To accept this data loss"
    )
    assert world.list_running() == ["store@worker-0"]


def without_restarts(spec):
    spec["TaskTemplate"]["RestartPolicy"] = {"Condition": "none"}
    return spec


def make_job(**more):
    return make_spec(_VOLUME, Mode={"ReplicatedJob": {}}, **more)


def make_one_shot(**more):
    spec = without_restarts(make_spec(_VOLUME, **more))
    spec["TaskTemplate"]["ContainerSpec"]["Command"] = ["exit 0"]
    return spec


_BOTH = {"init": ["shop_data"], **_STORE}
_RUNS_ONCE = pytest.mark.parametrize("make", [make_job, make_one_shot])


def test_a_server_that_swarm_does_not_restart_moves_with_the_disk(world, store):
    world.provider.update(store, spec=following(without_restarts(make_spec(_VOLUME))))

    world.bring("worker-1")

    assert "detach while nothing runs" in world.steps
    assert world.list_running() == ["store@worker-1"]
    assert world.provider.warnings == []


@_RUNS_ONCE
def test_a_move_does_not_touch_what_has_done_its_work(world, store, make):
    init = world.deploy("init", following(make()))
    before = world.read(init)

    world.bring("worker-1", _BOTH)

    assert world.read(init) == before
    assert world.list_running() == ["store@worker-1"]
    assert world.provider.warnings == []


def test_a_job_ends_before_the_services_stop_for_a_move(world, store):
    init = world.deploy("init", following(make_job()))
    before = world.read(init)
    (task,) = world.list_tasks(init)
    task["Status"] = {"State": "preparing"}
    objects = world.provider.swarm.objects
    objects.faults = memory_tasks.TransientFault("slow", 100, task["NodeID"])

    world.bring("worker-1", _BOTH)

    assert task["Status"]["State"] == "complete"
    assert world.read(init) == before


def test_no_service_stops_for_a_move_while_a_job_does_not_end(world, store):
    (task,) = world.list_tasks(world.deploy("init", following(make_job())))
    task["Status"] = {"State": "running"}

    with pytest.raises(kit.ResourceError, match="the job init to end"):
        world.bring("worker-1", _BOTH)

    assert world.list_running() == ["init@worker-0", "store@worker-0"]


def test_a_long_run_of_a_scheduled_job_starts_again_after_a_move(world, store):
    spec = following(make_job())
    spec["TaskTemplate"]["ContainerSpec"]["Command"] = ["sleep 9999"]
    labels = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "@daily"}
    world.deploy("init", spec | {"Labels": spec.get("Labels", {}) | labels})

    world.bring("worker-1", _BOTH)

    assert world.list_running() == ["init@worker-1", "store@worker-1"]
    assert world.provider.warnings[0].startswith(
        "Job 'init' is still running. It is stopped"
    )


def test_a_job_that_keeps_failing_does_not_hold_the_disk(world, store):
    spec = following(make_job())
    spec["TaskTemplate"]["ContainerSpec"]["Image"] = "broken@sha256:1"
    spec["TaskTemplate"]["RestartPolicy"] = {"Condition": "on-failure"}
    with pytest.raises(kit.InitializationFailed):
        world.deploy("init", spec)

    world.bring("worker-1", _BOTH)

    assert world.list_running() == ["store@worker-1"]


@_RUNS_ONCE
def test_the_volume_of_what_has_done_its_work_is_copied(world, make):
    init = world.deploy("init", make(on="node.hostname==worker-1"))
    before = world.read(init)

    world.bring("worker-0", {"init": ["shop_data"]})

    assert world.steps[0] == "attach to worker-1 while nothing runs"
    assert world.read(init) == before


@_RUNS_ONCE
def test_of_two_copies_the_disk_gets_that_of_the_server_once_that_is_allowed(
    world, make
):
    world.deploy("init", make(on="node.role==manager"))
    world.provider.allow_data_loss = ["shop_data"]
    world.deploy("store", make_spec(_VOLUME, on="node.role==worker"))
    world.provider.allow_data_loss = []
    rows = world.volumes.read("store")

    with pytest.raises(kit.ResourceError, match="files on worker-0 and on manager-0"):
        world.bring("worker-1", _BOTH)
    assert world.list_running() == ["store@worker-0"]
    world.provider.allow_data_loss = ["shop_data"]
    world.bring("worker-1", _BOTH)

    assert world.volumes.read("store")[: len(rows)] == rows
    assert (
        "no longer includes the files that were on manager-0"
        in world.provider.warnings[-1]
    )


def test_the_container_that_a_job_has_left_does_not_prevent_the_copy(world):
    world.deploy("store", make_spec(_VOLUME))
    world.deploy("init", make_job())

    world.bring("worker-1", _BOTH)

    assert world.list_running() == ["store@worker-1"]


def test_no_service_stops_for_a_copy_that_the_free_space_does_not_take(world, store):
    world.deploy("blog", make_spec(_OTHER, on="node.hostname==worker-0"))
    world.volumes.put_on_host("worker-0", "blog_data", kib=2 * 2**20)
    world.volumes.free_kib = 2**20

    with pytest.raises(kit.ResourceError, match="storageDiskGib must be at least 11"):
        world.bring("worker-0", _STORE | {"blog": ["blog_data"]})

    assert world.list_running() == ["blog@worker-0", "store@worker-0"]


def test_a_volume_that_gets_its_first_file_while_its_service_stops_is_copied(world):
    world.deploy("store", make_spec(_VOLUME, on="node.role==worker"))
    ((host, container),) = world.volumes.list_running("store")
    container.mounts[0].folder.rows.clear()
    last_words = world.volumes.last_row + 1

    world.bring("worker-1" if host == "worker-0" else "worker-0")

    assert world.volumes.read("store")[0] == last_words


def test_a_volume_that_a_host_has_as_a_share_is_not_taken_for_moved(world):
    options = {"type": "nfs", "device": ":/export"}
    world.volumes.put_on_host("worker-0", "shop_data", options=options)

    with pytest.raises(kit.ResourceError, match="options on worker-0"):
        world.bring("worker-0")


def test_a_disk_in_no_zone_is_refused_with_a_way_on(world, store):
    with pytest.raises(
        kit.ResourceError, match="new stack with that backup as storageSource"
    ):
        world.provider.preview_update(
            world.bring("worker-0"), host="worker-1", zone="1"
        )


def test_a_machine_that_azure_has_refused_adds_no_error_of_its_own():
    inputs = {"diskId": "/disk", "host": "worker-0", "sizeGib": 8, "services": {}}

    assert swarm_provider.failures("AttachedDisk", inputs) == {}


def test_a_service_without_attempts_left_is_not_rolled_back_to_its_pause(world):
    world.bring("worker-0")
    spec = without_restarts(
        make_spec(_VOLUME, UpdateConfig={"FailureAction": "rollback"})
    )
    store = world.deploy("store", following(spec))

    world.bring("worker-1")

    assert not disk.is_paused(world.read(store)["PreviousSpec"])


def make_nodes(storage_host, *hosts):
    return {
        host: {
            "Role": host.partition("-")[0],
            "Labels": {"storage": "true"} if host == storage_host else {},
        }
        for host in hosts
    }


@pytest.fixture
def released(world):
    """The swarm of a release without the disk, whose store is on the host with the label."""
    world.provider.update(world.nodes["worker-0"], labels={"storage": "true"})
    world.deploy("store", make_spec(_VOLUME, on="node.labels.storage==true"))
    return world.provider.make_swarm(nodes=make_nodes("worker-0", *_HOSTS))


def test_the_update_that_brings_the_disk_may_replace_the_host_with_the_data(
    world, released
):
    nodes = make_nodes("worker-2", "manager-0", "worker-1", "worker-2")

    world.provider.update(released, nodes=nodes, movingVolumes=["shop_data"])

    assert world.provider.warnings == []


def test_it_may_not_take_the_label_from_that_host_before_the_copy(world, released):
    with pytest.raises(
        kit.ResourceError,
        match=(
            "to have the files moved, first run an 'up' in which that node is reachable "
            "and unchanged"
        ),
    ):
        world.provider.update(
            released, nodes=make_nodes("worker-1", *_HOSTS), movingVolumes=["shop_data"]
        )


def test_it_may_not_replace_that_host_while_it_is_silent(world, released):
    world.provider.machines.kill("worker-0")
    world.provider.swarm.nodes[world.nodes["worker-0"].id]["Status"]["State"] = "down"
    nodes = make_nodes("worker-2", "manager-0", "worker-1", "worker-2")

    with pytest.raises(
        kit.ResourceError,
        match=(
            "to have the files moved, first run an 'up' in which that node is reachable "
            "and unchanged"
        ),
    ):
        world.provider.update(released, nodes=nodes, movingVolumes=["shop_data"])


@pytest.mark.parametrize("machine", ["/machines/rescue", "/of-test/worker-0"])
def test_the_disk_is_not_taken_from_a_machine_that_is_not_ours(world, store, machine):
    world.machine = machine

    with pytest.raises(kit.ResourceError, match=f"it is attached to {machine}"):
        world.bring("worker-1")

    assert world.machine == machine
    assert world.list_running() == ["store@worker-0"]
