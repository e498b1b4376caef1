"""The schema and the classes of the SDK agree; what the
classes register.
"""

import pathlib
from typing import Any

import pulumi
import pytest

from azure_swarm import testing
from azure_swarm.providers import base
from azure_swarm.providers.swarm import plugin, sdk
from tests import sdk_source

_SCHEMA = plugin.make_plugin().schema()
_KINDS = {
    token.rsplit(":", 1)[1]: shape for token, shape in _SCHEMA["resources"].items()
}


def _wire_names(names):
    return {base.make_wire_name(name) for name in names}


def _outputs_of(kind):
    return set(_KINDS[kind]["properties"]) - set(_KINDS[kind]["inputProperties"])


def _secrets_of(kind, names):
    return {name for name in names if _KINDS[kind]["properties"][name].get("secret")}


def test_the_classes_are_those_of_the_schema():
    assert pathlib.Path(sdk.__file__).read_text(
        encoding="utf-8"
    ) == sdk_source.write_sdk(_SCHEMA)


_ARGS: dict[str, dict[str, Any]] = {
    "SshAuthority": {"comment": "c"},
    "HostIdentity": {"name": "h", "principals": ["h"], "ca_private_key": "k"},
    "Anchor": {"application": "shop"},
    "FixedOutput": {"owner_id": "/o", "output": "v"},
    "GroupShare": {"subscription": "s", "group": "g", "suffix": "--a"},
    "MachineSettings": {"machine_id": "/m"},
    "RandomToken": {"length": 20},
    "ServerCertificate": {"address": "10.0.0.4"},
    "RegistryPassword": {"token_id": "t", "rotation": "2027"},
    "HostReady": {"host": "h"},
    "ImageCopy": {
        "source": "s/i@d",
        "source_login": {},
        "repository": "i",
        "login": {"username": "u", "password": "p"},
    },
    "HostSoftware": {"host": "h", "version": "1"},
    "AttachedDisk": {
        "disk_id": "d",
        "host": "h",
        "machine_id": "m",
        "size_gib": 64,
        "services": {},
    },
    "HostOperators": {"host": "h", "operators": {}},
    "SnapshotOnDelete": {"disk_id": "d", "volumes": []},
    "BackupSchedule": {"disk_id": "d", "schedule": "0 3 * * *", "keep_days": 14},
    "HostText": {"host": "h", "path": "/f", "text": "t"},
    "Container": {"host": "h", "name": "c", "spec": {}},
    "Swarm": {"managers": ["m"]},
    "SwarmNode": {"host": "h", "role": "worker"},
    "Network": {"name": "n", "spec": {}},
    "Config": {"name": "c", "data": "YQ=="},
    "Secret": {"name": "s", "data": "YQ=="},
    "Service": {
        "name": "s",
        "spec": {},
        "registry_auth": {"username": "u", "password": "p"},
    },
}


def _declare(kind, opts=None):
    return getattr(sdk, kind)("it", _ARGS[kind], opts)


@pytest.mark.parametrize("kind", _KINDS)
def test_a_class_registers_its_wire_names_secrets_and_no_version(kind):
    (resource,) = testing.deploy(lambda: _declare(kind)).resources

    assert set(resource.inputs) == _wire_names(_ARGS[kind])
    assert set(resource.secret_outputs) == _secrets_of(kind, _outputs_of(kind))
    assert resource.version == ""


@pytest.mark.parametrize("kind", _KINDS)
def test_a_resource_has_its_outputs_as_attributes(kind):
    names = getattr(sdk, kind).__annotations__

    def export():
        resource = _declare(kind)
        for name in names:
            pulumi.export(base.make_wire_name(name), getattr(resource, name))

    deployed = testing.deploy(export)

    assert deployed.outputs == {
        name: deployed.resources[0].outputs[name] for name in _outputs_of(kind)
    }
    assert None not in deployed.outputs.values()


def test_whole_numbers_are_integers():
    deployed = testing.deploy(lambda: pulumi.export("cpus", _declare("HostReady").cpus))

    assert type(deployed.outputs["cpus"]) is int


@pytest.mark.parametrize(
    ("kind", "field"),
    [("HostIdentity", "caPrivateKey"), ("Secret", "data"), ("Service", "registryAuth")],
)
def test_secret_inputs_are_always_secret(kind, field):
    assert field in testing.deploy(lambda: _declare(kind)).resources[0].secrets


def test_the_keys_of_nested_values_stay_and_outputs_in_them_are_resolved():
    labels = {"timeout_seconds": "1", "network_id": "2"}

    def declare():
        network = sdk.Network("net", {"name": "n", "spec": {"Labels": labels}})
        template = {
            "Networks": [{"Target": network.network_id}],
            "ContainerSpec": {"Labels": labels},
        }
        sdk.Service(
            "web",
            {"name": "web", "spec": {"TaskTemplate": template}, "timeout_seconds": 5},
        )

    deployed = testing.deploy(declare)

    assert deployed.one("swarm:index:Network").inputs["spec"] == {"Labels": labels}
    assert deployed.one("swarm:index:Service").inputs == {
        "name": "web",
        "spec": {
            "TaskTemplate": {
                "Networks": [{"Target": "id-of-n"}],
                "ContainerSpec": {"Labels": labels},
            }
        },
        "timeoutSeconds": 5,
    }


def test_the_options_of_the_caller_are_kept():
    opts = pulumi.ResourceOptions(additional_secret_outputs=["caPublicKey"])

    (resource,) = testing.deploy(lambda: _declare("SshAuthority", opts)).resources

    assert set(resource.secret_outputs) == {
        "caPublicKey",
        "caPrivateKey",
        "operatorPrivateKey",
    }
    assert opts.additional_secret_outputs == ["caPublicKey"]
