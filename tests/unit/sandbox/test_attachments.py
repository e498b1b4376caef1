"""Our client attaches and detaches a disk, while the sandbox fails as Azure does."""

import asyncio
import json

import pytest

from azure_swarm.engine_api.disk import MOST_GROWN_GIB
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import managed_disk
from azure_swarm.sandbox import arm, disks, driver, endpoint, store, topology
from azure_swarm.sandbox.types.disks import Fault
from tests.doubles import virtual_time
from tests.unit.sandbox import azure
from tests.unit.sandbox.test_backups import ask

_COMPUTE = f"{azure.ARM_GROUP}/providers/Microsoft.Compute"
_DISK = f"{_COMPUTE}/disks/volumes"
_OLD = f"{_COMPUTE}/virtualMachines/old"
_NEW = f"{_COMPUTE}/virtualMachines/new"
_EMPTY = {
    **azure.GROUP,
    "diskName": "volumes",
    "diskSizeGB": 2,
    "creationData": {"createOption": "Empty"},
    "sku": {"name": "Premium_ZRS"},
}


@pytest.fixture
def records(network, tmp_path, monkeypatch):
    """The records of a sandbox with two machines and a disk."""
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path))
    monkeypatch.setenv("SANDBOX_PREFIX", f"unit-{tmp_path.name}")
    monkeypatch.setenv("SANDBOX_RECORD_ONLY", "1")
    for name in ("old", "new"):
        inputs = {**azure.INTERFACE, "networkInterfaceName": name}
        interface = network.create("NetworkInterface", inputs)
        profile = {"networkInterfaces": [{"id": interface.id}]}
        inputs = {**azure.MACHINE, "vmName": name, "networkProfile": profile}
        network.create("VirtualMachine", inputs)
    network.create("Disk", _EMPTY)
    return store.Store(tmp_path / "resources.json")


class Cloud:
    """The sandbox's answers without a server, in virtual time, and slow on demand."""

    def __init__(self, types):
        self._resources = endpoint.Resources("https://arm", types)
        self.disk = managed_disk.ManagedDisk(resource_manager.ResourceManager(), _DISK)
        self.requests = []
        self.seconds = {}
        """How long operations take, by the method that starts them."""
        self.retry_after = {}
        self._end = 0

    async def answer(self, _ask, method, url, body=None):
        now = virtual_time.get_time()
        self.requests.append((method, url.partition("?")[0], json.dumps(body)))
        status, headers, answer = await self._resources.answer(method, url, body or {})
        if status >= 400:
            raise resource_manager.RequestRefused(status, answer["error"]["code"])
        headers.pop("Retry-After", None)
        if method != "GET":
            self._end = now + self.seconds.get(method, 0)
        elif now < self._end and "/operations/" in url:
            answer = {"status": "InProgress"}
        elif now < self._end and "/virtualMachines/" in url:
            answer["properties"]["provisioningState"] = "Updating"
        return status, headers | self.retry_after, answer

    def count(self, text):
        """Count the requests that contain a text."""
        return sum(text in " ".join(request) for request in self.requests)


@pytest.fixture
def cloud(network, records, monkeypatch):
    cloud = Cloud(network.types.values())
    monkeypatch.setattr(asyncio, "to_thread", cloud.answer)
    return cloud


def serve(scenario):
    """Run a scenario with the disk, through the sandbox's server."""
    ask(lambda manager: scenario(managed_disk.ManagedDisk(manager, _DISK)))


def has_device(records, machine_id):
    layout = topology.Topology(records.list_all())
    return disks.ATTACH in layout.script_of(records.find(machine_id))


def run(coroutine):
    """Return the virtual seconds that a coroutine takes."""
    began = virtual_time.get_time()
    virtual_time.run(coroutine)
    return virtual_time.get_time() - began


def test_a_failed_attachment_names_its_reason_and_can_be_repeated(records):
    records.set_facts(_DISK, {"fault": Fault.ATTACHMENT})

    async def scenario(disk):
        with pytest.raises(
            resource_manager.RequestRefused, match="AcquireDiskLeaseFailed: The lease"
        ):
            await disk.attach(_NEW)
        assert await disk.find_machine() == _NEW
        assert not await disk.is_attached(_NEW)
        assert not has_device(records, _NEW)

        await disk.attach(_NEW)

        assert await disk.is_attached(_NEW)
        assert has_device(records, _NEW)

    serve(scenario)


def test_a_disk_leaves_the_machine_where_its_attachment_failed(cloud, records):
    records.set_facts(_DISK, {"fault": Fault.ATTACHMENT})
    with pytest.raises(resource_manager.RequestRefused):
        run(cloud.disk.attach(_NEW))

    run(cloud.disk.detach(_NEW))
    run(cloud.disk.attach(_OLD))

    assert has_device(records, _OLD)
    assert not virtual_time.run(cloud.disk.is_attached(_NEW))


def test_a_disk_comes_back_after_a_failed_detachment(cloud, records):
    run(cloud.disk.attach(_OLD))
    records.set_facts(_OLD, {"fault": Fault.ZONE})
    with pytest.raises(resource_manager.RequestRefused, match="cannot be reached"):
        run(cloud.disk.detach(_OLD))
    records.set_facts(_OLD, {"fault": Fault.NONE})
    assert not virtual_time.run(cloud.disk.is_attached(_OLD))

    run(cloud.disk.attach(_OLD))

    assert virtual_time.run(cloud.disk.is_attached(_OLD))


def test_a_disk_leaves_a_zone_that_is_down(records, monkeypatch):
    stopped = []

    async def stop(_driver, ids):
        stopped.extend(ids)

    monkeypatch.setattr(driver.Driver, "stop_machines", stop)

    async def scenario(disk):
        await disk.attach(_OLD)
        records.set_facts(_OLD, {"fault": Fault.ZONE})
        with pytest.raises(resource_manager.RequestRefused, match="cannot be reached"):
            await disk.stop(_OLD)

        await disk.seize(_OLD)
        await disk.attach(_NEW)

    serve(scenario)

    assert stopped == [_OLD]
    assert not has_device(records, _OLD)
    assert has_device(records, _NEW)


def test_a_machine_that_azure_can_stop_needs_no_force(cloud):
    run(cloud.disk.attach(_OLD))

    run(cloud.disk.seize(_OLD))

    assert virtual_time.run(cloud.disk.find_machine()) == ""
    assert cloud.count("/deallocate") == 1
    assert cloud.count("ForceDetach") == 0


def test_force_follows_a_stop_that_does_not_end(cloud):
    run(cloud.disk.attach(_OLD))
    cloud.seconds["POST"] = 3600

    seconds = run(cloud.disk.seize(_OLD))

    assert virtual_time.run(cloud.disk.find_machine()) == ""
    assert cloud.count("ForceDetach") == 1
    assert 300 <= seconds < 320


def test_a_machine_that_is_deleted_meanwhile_needs_no_force(cloud, records):
    run(cloud.disk.attach(_OLD))
    records.remove(_OLD)

    run(cloud.disk.seize(_OLD))

    assert cloud.count("ForceDetach") == 0


@pytest.mark.parametrize(("headers", "reads"), [({}, 48), ({"Retry-After": "20"}, 12)])
def test_an_operation_is_read_as_seldom_as_azure_wants(cloud, headers, reads):
    cloud.seconds["PATCH"] = 238
    cloud.retry_after = headers

    seconds = run(cloud.disk.attach(_NEW))

    assert seconds == pytest.approx(240)
    assert cloud.count("/operations/") == reads
    assert cloud.count(f"GET {_NEW}") == 2


def test_an_attachment_waits_for_that_of_a_killed_run(cloud):
    cloud.seconds["PATCH"] = 240
    with pytest.raises(TimeoutError):
        run(asyncio.wait_for(cloud.disk.attach(_NEW), 1))
    cloud.seconds.clear()
    assert not virtual_time.run(cloud.disk.is_attached(_NEW))

    seconds = run(cloud.disk.attach(_NEW))

    assert virtual_time.run(cloud.disk.is_attached(_NEW))
    assert 240 < seconds < 255
    # Azure allows 12 a minute.
    assert cloud.count(f"GET {_NEW}") <= 4 * 12 + 4


def test_an_operation_that_does_not_end_is_named(cloud):
    cloud.seconds["PATCH"] = 3600

    with pytest.raises(
        resource_manager.RequestRefused, match="new did not finish within"
    ):
        run(cloud.disk.attach(_NEW))


def test_the_result_is_read_after_the_operation(monkeypatch):
    headers = {"Azure-AsyncOperation": "/operation", "Location": "/result"}
    answers = {
        f"{_DISK}?api-version=1": (202, headers, {}),
        "/operation": (200, {}, {"status": "Succeeded"}),
        "/result": (200, {}, {"name": "volumes"}),
    }

    async def answer(_ask, _method, url, _body=None):
        return answers.pop(url)

    monkeypatch.setattr(asyncio, "to_thread", answer)
    sending = resource_manager.ResourceManager().send("PUT", _DISK, version="1")

    assert virtual_time.run(sending) == {"name": "volumes"}
    assert answers == {}


def test_an_attached_disk_does_not_grow_past_the_limit(cloud, network):
    def grow(gib):
        network.update("Disk", _DISK, {**_EMPTY, "diskSizeGB": gib})

    run(cloud.disk.attach(_OLD))
    grow(MOST_GROWN_GIB)

    with pytest.raises(arm.ArmError, match="InvalidResizeForLargeDisks"):
        grow(MOST_GROWN_GIB + 1)

    run(cloud.disk.detach(_OLD))
    grow(MOST_GROWN_GIB + 1)
    run(cloud.disk.attach(_OLD))
    grow(2 * MOST_GROWN_GIB)
