"""Laws that every resource type of the swarm provider keeps, also one that is added later."""

from typing import Any

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.doubles import memory_swarm, virtual_time
from tests.doubles.provider_process import ProviderProcess
from tests.doubles.swarm_provider import Resource

_KINDS = [type_.token.rpartition(":")[2] for type_ in plugin.make_plugin().types]
_LOGIN = {"username": "u", "password": "p", "serveraddress": "127.0.0.1:1"}
_NAMED = {"name": "shop_it", "labels": {"com.docker.stack.namespace": "shop"}}
_SPEC = {
    "Labels": _NAMED["labels"],
    "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}},
}
# What Pulumi's state has of a resource of each type.
_STATES: dict[str, dict[str, Any]] = {
    "SshAuthority": {"comment": "c", "caPublicKey": "k"},
    "HostIdentity": {
        "name": "h",
        "principals": ["h"],
        "caPrivateKey": "k",
        "publicKey": "k",
    },
    "Anchor": {"application": "shop"},
    "FixedOutput": {"ownerId": "/o", "output": "v", "value": "v"},
    "GroupShare": {"subscription": "s", "group": "g", "suffix": "--a", "name": "g"},
    "MachineSettings": {
        "machineId": "/m",
        "tags": {},
        "identityIds": [],
    },
    "RandomToken": {"length": 32, "value": "v"},
    "RegistryPassword": {
        "tokenId": "t",
        "rotation": "",
        "name": "password1",
        "creationTime": "now",
    },
    "ImageCopy": {
        "source": "a/b@sha256:1",
        "repository": "b",
        "login": _LOGIN,
        "digest": "sha256:1",
        "authorities": [],
    },
    "ServerCertificate": {"address": "10.0.0.4", "certificate": "c"},
    "HostReady": {"host": "worker-0", "engineVersion": "28"},
    "HostSoftware": {"host": "worker-0", "version": "1"},
    "AttachedDisk": {
        "diskId": "/d",
        "host": "worker-0",
        "machineId": "/m",
        "sizeGib": 64,
        "services": {},
    },
    "SnapshotOnDelete": {"diskId": "/d", "volumes": [], "trial": False},
    "HostOperators": {"host": "worker-0", "operators": {}},
    "BackupSchedule": {"diskId": "/d", "schedule": "0 3 * * *", "keepDays": 14},
    "HostText": {"host": "worker-0", "path": "/f", "text": "t"},
    "Container": {
        "host": "worker-0",
        "name": "c",
        "spec": {"Image": "i"},
        "containerId": "id",
    },
    "Swarm": {"managers": ["manager-0"], "addressBook": ["manager-0"], "swarmId": "id"},
    "SwarmNode": {
        "host": "worker-0",
        "role": "worker",
        "nodeId": "id",
        "address": "10.0.0.4",
    },
    "Network": {
        "name": "shop_it",
        "spec": {},
        "networkId": "id",
        "objectName": "shop_it",
    },
    "Config": {**_NAMED, "data": "YQ==", "configId": "id", "objectName": "shop_it"},
    "Secret": {**_NAMED, "data": "YQ==", "secretId": "id", "objectName": "shop_it"},
    "Service": {"name": "shop_it", "spec": _SPEC, "serviceId": "id"},
}


async def _refuse(*_arguments, **_options):
    raise resource_manager.RequestRefused(0, "no answer")


@pytest.mark.parametrize("kind", _KINDS)
def test_what_does_not_answer_stays_in_the_state(kind, monkeypatch):
    monkeypatch.setattr(resource_manager.ResourceManager, "send", _refuse)
    resource = Resource(kind, "id", _STATES[kind])

    async def refresh():
        try:
            found = await ProviderProcess(
                SwarmClient(memory_swarm.Machines(), ["manager-0"])
            ).read(resource)
        except kit.InitializationFailed as kept:
            return kept.resource_id
        except kit.ResourceError:
            return "refused, and the state is as it was"
        return "" if found is None else found.id

    assert virtual_time.run_in_real_time(refresh()) != ""


@pytest.mark.parametrize("kind", _KINDS)
def test_what_another_resource_has_is_not_deleted(kind, monkeypatch):
    resource = Resource(kind, "id", _STATES[kind])
    deleted = list[str]()

    async def delete(_context, resource_id, _state):
        deleted.append(resource_id)

    async def run():
        old = ProviderProcess()
        new = ProviderProcess()
        for type_ in old.plugin.types:
            monkeypatch.setattr(type_, "delete", delete)
        await old.delete(resource)
        await new.diff(resource)
        await old.delete(resource)

    virtual_time.run(run())

    assert deleted == ["id"]
