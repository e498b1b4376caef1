"""Each request of our own outlasts Azure's delays and limits, and reports its failure."""

import asyncio
import datetime
import re

import pytest

from azure_swarm.arm import disk_backup, temporary_rules
from azure_swarm.operate.azure import firewalls
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.types.registry_password import RegistryPassword
from azure_swarm.providers.swarm.volumes import backup_vault, managed_disk, snapshots
from azure_swarm.sandbox import endpoint, home
from azure_swarm.sandbox.types import backups
from tests import variations
from tests.doubles import virtual_time
from tests.unit.sandbox import azure, test_attachments, test_doors
from tests.unit.sandbox.test_attachments import _DISK, _NEW, _OLD

records = test_attachments.records

_REGISTRY = f"{azure.ARM_GROUP}/providers/Microsoft.ContainerRegistry/registries/images"
_REASON = "SANDBOX_FAIL matches this request"
# By method, and the last word in the path that is no name.
_REQUESTS = [
    *("GET disks", "PUT disks", "DELETE disks"),
    *("GET virtualMachines", "PATCH virtualMachines", "POST deallocate"),
    *("GET snapshots", "PUT snapshots", "DELETE snapshots"),
    *("GET resourceGroups", "PUT resourceGroups", "PUT roleAssignments"),
    *("GET backupVaults", "PUT backupVaults", "POST validateForBackup"),
    *("GET backupPolicies", "PUT backupPolicies"),
    *("GET backupInstances", "PUT backupInstances"),
    *("POST stopProtection", "POST resumeProtection"),
    *("GET tokens", "PATCH tokens", "POST generateCredentials"),
    *("GET networkSecurityGroups", "PUT securityRules", "DELETE securityRules"),
    *("GET registries", "PATCH registries"),
]


class Cloud:
    """The sandbox's answers without a server, in virtual time."""

    def __init__(self, types):
        self.types = types
        self._resources = endpoint.Resources("https://arm", types.values())
        self.sent = set()
        self.too_early = []
        self._quiet_until = 0

    async def answer(self, _ask, method, url, body=None):
        path = url.partition("?")[0]
        now = virtual_time.get_time()
        if now < self._quiet_until:
            self.too_early.append(path)
        status, headers, answer = await self._resources.answer(method, url, body or {})
        self._quiet_until = now + int(headers.get("Retry-After", 0))

        words = path.split("/")
        self.sent |= {f"{method} {word}" for word in words[-2:]}
        if status >= 400:
            reason = resource_manager.read_reason(answer["error"])
            raise resource_manager.RequestRefused(status, reason, headers)
        return status, headers, answer


@pytest.fixture
def cloud(network, records, monkeypatch):
    for name, inputs in test_doors.INPUTS.items():
        network.create(name, inputs)
    place = {"registryName": "images", "resourceGroupName": "rg"}
    actions = ["repositories/*/content/read"]
    scope = network.create(
        "ScopeMap", {**place, "scopeMapName": "images-pull", "actions": actions}
    )
    network.create(
        "Token", {**place, "tokenName": "images-pull", "scopeMapId": scope.id}
    )
    cloud = Cloud(network.types)
    monkeypatch.setattr(asyncio, "to_thread", cloud.answer)
    monkeypatch.setattr(backups, "ROLE_SECONDS", 0)
    return cloud


async def move_and_copy_the_disk(manager):
    disk = managed_disk.ManagedDisk(manager, _DISK)
    await disk.attach(_OLD)
    await disk.stop(_OLD)
    await disk.detach(_OLD)
    await disk.attach(_NEW)
    assert await disk.find_machine() == _NEW

    taken = await snapshots.back_up(manager, _DISK, "dev", 1)
    copy = managed_disk.ManagedDisk(manager, f"{_DISK}-restore")
    await copy.create_from(taken.id, disk)
    assert await copy.exists()
    await copy.delete()
    assert not await copy.exists()
    await managed_disk.ManagedDisk(manager, taken.id).delete()
    group_id = snapshots.get_group(taken.id)
    assert await snapshots.list_snapshots(manager, _DISK, group_id) == []


async def schedule_backups(manager):
    vault = backup_vault.BackupVault(manager, _DISK)
    schedule = disk_backup.read_schedule("30 3 * * *")
    await vault.start(azure.CONTEXT, schedule, 2)
    await vault.stop()
    assert await vault.find_state() == "ProtectionStopped"
    await vault.start(azure.CONTEXT, schedule, 2)
    assert await vault.find_state() == backup_vault.RUNNING


async def create_and_delete_a_password(_manager):
    passwords = RegistryPassword()
    inputs = {"tokenId": f"{_REGISTRY}/tokens/images-pull"}
    created = await passwords.create(azure.CONTEXT, inputs)
    state = inputs | created.outputs
    assert state["value"]
    await passwords.delete(azure.CONTEXT, created.id, state)
    assert await passwords.read(azure.CONTEXT, created.id, state) is None


async def open_and_close_doors(manager):
    until = datetime.datetime(2099, 1, 1, tzinfo=datetime.UTC)
    door = temporary_rules.TemporaryRule(home.CLIENT_ADDRESS, "run", until)
    for firewall in (f"{azure.NETWORK}/networkSecurityGroups/nsg", _REGISTRY):
        await firewalls.change(manager, firewall, lambda found: found.open(door))
        assert (await firewalls.find(manager, firewall)).list_temporary_rules() == [
            door
        ]
        await firewalls.change(manager, firewall, lambda found: found.close([door]))
        assert (await firewalls.find(manager, firewall)).list_temporary_rules() == []


async def send_all():
    manager = resource_manager.ResourceManager()
    await move_and_copy_the_disk(manager)
    await schedule_backups(manager)
    await create_and_delete_a_password(manager)
    await open_and_close_doors(manager)


@pytest.mark.parametrize(
    "variables",
    [["SANDBOX_DELAY"], ["SANDBOX_THROTTLE"], ["SANDBOX_DELAY", "SANDBOX_THROTTLE"]],
    ids=" ".join,
)
def test_each_request_is_waited_for_as_long_as_azure_says(
    cloud, monkeypatch, variables
):
    for variable in variables:
        monkeypatch.setenv(variable, ".")

    virtual_time.run(send_all())

    assert cloud.sent >= set(_REQUESTS)
    assert cloud.too_early == []


@pytest.mark.parametrize("sent", variations.sample(_REQUESTS, every=4))
def test_a_failed_request_names_azures_reason(cloud, monkeypatch, sent):
    method, word = sent.split()
    monkeypatch.setenv("SANDBOX_FAIL", f"^{method} .*/{word}(/[^/]+)?$")

    with pytest.raises(resource_manager.RequestRefused, match=_REASON):
        virtual_time.run(send_all())


def test_a_wrong_pattern_is_named(cloud, monkeypatch):
    monkeypatch.setenv("SANDBOX_DELAY", "(")

    with pytest.raises(resource_manager.RequestRefused, match="SANDBOX_DELAY must be"):
        virtual_time.run(send_all())


def test_the_server_fails_and_throttles_as_azures_client_understands_it(
    records, monkeypatch
):
    monkeypatch.setenv("SANDBOX_THROTTLE", "^PATCH")
    monkeypatch.setenv("SANDBOX_FAIL", "^PATCH")

    with pytest.raises(resource_manager.RequestRefused, match=_REASON):
        test_attachments.serve(lambda disk: disk.attach(_NEW))


def send(monkeypatch, *answers):
    """Send a PATCH that gets these answers, and return the result."""
    left = list(answers)

    async def answer(*_request):
        status, headers, content = left.pop(0) if len(left) > 1 else left[0]
        if status >= 400:
            raise resource_manager.RequestRefused(status, content, headers)
        return status, headers, {"properties": {"provisioningState": content}}

    monkeypatch.setattr(asyncio, "to_thread", answer)
    return virtual_time.run(resource_manager.ResourceManager().send("PATCH", _DISK))


@pytest.mark.parametrize(
    "first",
    [
        [(201, {}, "Updating")],
        [(201, {"Azure-AsyncOperation": "/0"}, "Updating"), (403, {}, "An old role.")],
    ],
    ids=["none", "forbidden"],
)
def test_without_an_operation_the_resource_tells_the_end(monkeypatch, first):
    first = [*first, (200, {}, "Updating")]

    found = send(monkeypatch, *first, (200, {}, "Succeeded"))
    with pytest.raises(resource_manager.RequestRefused, match="in the state Failed"):
        send(monkeypatch, *first, (200, {}, "Failed"))

    assert found["properties"]["provisioningState"] == "Succeeded"


@pytest.mark.parametrize("pause", ["0", "30", "3600", "Wed, 21 Oct 2026 07:28:00 GMT"])
def test_a_limit_that_lasts_is_reported_within_two_minutes(monkeypatch, pause):
    began = virtual_time.get_time()

    with pytest.raises(resource_manager.RequestRefused, match=re.escape("Too many.")):
        send(monkeypatch, (429, {"Retry-After": pause}, "Too many."))

    assert virtual_time.get_time() - began <= 121
