"""The swarm provider as the engine runs it: its executable, spoken to over gRPC."""

import asyncio
import contextlib
import json
import os
import pathlib
import subprocess
from concurrent import futures
from typing import Any
from unittest import mock

import asyncssh
import grpc
import pytest
from google.protobuf import empty_pb2, json_format
from pulumi.runtime.proto import provider_pb2

import azure_swarm
from azure_swarm.providers.kit import provider, wire
from azure_swarm.providers.swarm import plugin
from tests.doubles.plugin_client import run_command

UNKNOWN = wire.UNKNOWN_STRING
_EXECUTABLE = pathlib.Path(plugin.__file__).parent / "bin" / "pulumi-resource-swarm"
_SECRET_KEY = "4dabf18193072939515e22adb298388d"
_SECRET = "1b47061264138c4ac30d75fd1eb44270"
_SPEC = {
    "TaskTemplate": {"ContainerSpec": {"Image": "web"}},
    "Mode": {"Replicated": {"Replicas": 2}},
}


def _token(kind):
    return f"swarm:index:{kind}"


def _secret(value):
    return {_SECRET_KEY: _SECRET, "value": value}


@pytest.fixture(scope="module")
def swarm():
    """A plugin without connection facts, as the engine's default provider is."""
    with run_command([str(_EXECUTABLE), "127.0.0.1:1"]) as client:
        client.configure({})
        yield client


@contextlib.contextmanager
def _run_lost():
    """Run a plugin whose hosts are all gone."""
    key = asyncssh.generate_private_key("ssh-ed25519")
    with run_command([str(_EXECUTABLE), "127.0.0.1:2"]) as client:
        client.configure(
            {
                "user": "azureuser",
                "operatorPrivateKey": _secret(key.export_private_key().decode()),
                "caPublicKey": key.export_public_key().decode(),
                "managers": ["manager-0.invalid"],
            }
        )
        yield client


@pytest.fixture(scope="module")
def lost():
    """A plugin whose hosts are all gone."""
    with _run_lost() as client:
        yield client


def test_the_schema_is_printed_and_served(swarm):
    printed = subprocess.run(
        [str(_EXECUTABLE), "--schema"], check=True, capture_output=True, text=True
    ).stdout
    served = swarm.stub.GetSchema(provider_pb2.GetSchemaRequest()).schema

    assert json.loads(printed) == json.loads(served) == plugin.make_plugin().schema()


def test_the_virtual_environment_of_another_project_changes_nothing(tmp_path):
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/python").symlink_to("/bin/false")

    subprocess.run(
        [_EXECUTABLE, "--schema"],
        env={**os.environ, "VIRTUAL_ENV": str(tmp_path)},
        check=True,
    )


def test_the_plugin_reports_its_version(swarm):
    plugin_info = swarm.stub.GetPluginInfo(empty_pb2.Empty())

    assert plugin_info.version == azure_swarm.__version__


_TYPES: list[tuple[str, dict[str, Any], dict[str, Any]]] = [
    ("SshAuthority", {"comment": UNKNOWN}, {}),
    (
        "HostIdentity",
        {"name": "h", "principals": UNKNOWN, "caPrivateKey": _secret(UNKNOWN)},
        {},
    ),
    ("RandomToken", {}, {"length": 32}),
    (
        "HostReady",
        {"host": UNKNOWN},
        {"existing": False, "dockerVersion": "", "timeoutSeconds": 900},
    ),
    (
        "Swarm",
        {"managers": [UNKNOWN]},
        {
            "autolock": False,
            "taskHistoryLimit": 5,
            "tokenRotation": "",
            "certificateHours": 2160,
        },
    ),
    (
        "SwarmNode",
        {"host": UNKNOWN, "role": "worker"},
        {
            "labels": {},
            "availability": "active",
            "drainSeconds": 0,
            "readySeconds": 0,
            "timeoutSeconds": 180,
        },
    ),
    ("Network", {"name": "n", "spec": {"Labels": {"a_b": UNKNOWN}}}, {}),
    ("Config", {"name": "c", "data": UNKNOWN}, {"labels": {}}),
    ("Secret", {"name": "s", "data": _secret(UNKNOWN)}, {"labels": {}}),
    (
        "Service",
        {"name": "s", "spec": {"TaskTemplate": {"Image": UNKNOWN}}},
        {"timeoutSeconds": 600},
    ),
]


def _bare(value):
    """Takes secrets out of their wrapping, as the engine does for a provider that takes none."""
    if isinstance(value, dict):
        return (
            _bare(value["value"])
            if _SECRET_KEY in value
            else {key: _bare(item) for key, item in value.items()}
        )
    return value


@pytest.mark.parametrize(
    ("kind", "inputs", "defaults"), _TYPES, ids=[row[0] for row in _TYPES]
)
def test_a_check_fills_defaults_and_accepts_unknown_values(
    swarm, kind, inputs, defaults
):
    checked, failures = swarm.check(_token(kind), inputs)

    assert failures == {}
    assert _bare(checked) == _bare(inputs) | defaults


@pytest.mark.parametrize(
    ("kind", "inputs", "defaults"), _TYPES, ids=[row[0] for row in _TYPES]
)
def test_a_preview_of_a_create_has_every_output_and_creates_nothing(
    swarm, kind, inputs, defaults
):
    resource_id, state = swarm.create(
        _token(kind), _bare(inputs) | defaults, preview=True
    )

    outputs = set(plugin.make_plugin().schema()["resources"][_token(kind)]["required"])
    assert resource_id == ""
    assert {_bare(state)[name] for name in outputs} == {UNKNOWN}


def test_the_name_of_known_content_is_known_in_a_preview(swarm):
    _, state = swarm.create(
        _token("Config"), {"name": "c", "data": "YQ==", "labels": {}}, preview=True
    )

    assert state["objectName"].startswith("c-")
    assert state["configId"] == UNKNOWN


_STATES: list[tuple[str, dict[str, Any], dict[str, Any], set[str], bool]] = [
    ("SshAuthority", {"comment": "a"}, {"comment": "b"}, {"comment"}, False),
    (
        "HostIdentity",
        {"name": "h", "principals": ["a"], "caPrivateKey": "k"},
        {"principals": ["b"]},
        {"principals[0]"},
        False,
    ),
    ("RandomToken", {"length": 32}, {"length": 40}, {"length"}, False),
    ("HostReady", {"host": "a", "timeoutSeconds": 1}, {"host": "b"}, {"host"}, False),
    (
        "Swarm",
        {"managers": ["a"], "autolock": False},
        {"managers": ["a", "b"]},
        set(),
        False,
    ),
    (
        "SwarmNode",
        {"host": "a", "role": "worker"},
        {"role": "manager", "host": "b"},
        {"host"},
        False,
    ),
    (
        "Network",
        {"name": "n", "spec": {"Internal": True}},
        {"spec": {"Internal": False}},
        {"spec.Internal"},
        False,
    ),
    ("Network", {"name": "n", "spec": {}}, {"name": "m"}, {"name"}, False),
    (
        "Config",
        {"name": "c", "data": "YQ=="},
        {"data": "Yg==", "labels": {"a": "b"}},
        {"data"},
        False,
    ),
    (
        "Secret",
        {"name": "c", "data": "YQ=="},
        {"driver": {"Name": "v"}},
        {"driver"},
        False,
    ),
    (
        "Service",
        {"name": "s", "spec": _SPEC},
        {"spec": {**_SPEC, "Mode": {"Global": {}}}},
        {"spec.Mode"},
        True,
    ),
    (
        "Service",
        {"name": "s", "spec": _SPEC},
        {"spec": {**_SPEC, "Labels": {"a": "b"}}},
        set(),
        False,
    ),
]


@pytest.mark.parametrize(("kind", "state", "changes", "replaces", "first"), _STATES)
def test_a_diff_lists_replacements(swarm, kind, state, changes, replaces, first):
    answer = swarm.diff(_token(kind), "id", state, state | changes)

    assert answer.changes == provider_pb2.DiffResponse.DIFF_SOME
    assert set(answer.replaces) == replaces
    assert answer.deleteBeforeReplace is first


@pytest.mark.parametrize(("kind", "state"), [(row[0], row[1]) for row in _STATES])
def test_a_diff_of_equal_values_is_empty(swarm, kind, state):
    answer = swarm.diff(_token(kind), "id", state, state)

    assert answer.changes == provider_pb2.DiffResponse.DIFF_NONE
    assert dict(answer.detailedDiff) == {}


def test_a_diff_names_the_path_in_a_spec(swarm):
    new = {**_SPEC, "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:2"}}}

    answer = swarm.diff(
        _token("Service"),
        "id",
        {"name": "s", "spec": _SPEC},
        {"name": "s", "spec": new},
    )

    assert set(answer.detailedDiff) == {"spec.TaskTemplate.ContainerSpec.Image"}


def test_a_preview_of_an_update_keeps_the_outputs(swarm):
    old = {"managers": ["a"], "swarmId": "s1", "addressBook": ["a"]}

    state = swarm.update(_token("Swarm"), "s1", old, {"managers": ["b"]}, preview=True)

    assert (state["swarmId"], state["addressBook"]) == ("s1", ["b", "a"])


def test_keys_are_created_and_secret(swarm):
    _, authority = swarm.create(_token("SshAuthority"), {"comment": "c"})
    inputs = {
        "name": "h",
        "principals": ["h"],
        "caPrivateKey": _bare(authority["caPrivateKey"]),
    }
    _, identity = swarm.create(_token("HostIdentity"), inputs)
    _, token = swarm.create(_token("RandomToken"), {"length": 32})

    secrets = [
        authority["caPrivateKey"],
        authority["operatorPrivateKey"],
        identity["privateKey"],
        token["value"],
    ]
    assert [value[_SECRET_KEY] for value in [*secrets, identity["caPrivateKey"]]] == [
        _SECRET
    ] * 5
    assert identity["certificate"].startswith("ssh-ed25519-cert-v01@openssh.com ")


def test_a_bad_input_is_refused_by_path(swarm):
    _, failures = swarm.check(
        _token("SwarmNode"), {"host": "h", "role": "boss", "label": {}}
    )

    assert failures["role"] == "'role' must be one of worker, manager; got 'boss'"
    assert failures["label"].startswith("expected one of host, role, labels")


def test_without_connection_facts_the_error_is_one_sentence(swarm):
    with pytest.raises(grpc.RpcError) as caught:
        swarm.create(_token("Network"), {"name": "n", "spec": {}})

    assert caught.value.details().startswith(
        "The swarm provider is not configured: pass the resource"
    )


def test_an_unreachable_swarm_is_one_sentence(lost):
    with pytest.raises(grpc.RpcError) as caught:
        lost.create(_token("Network"), {"name": "n", "spec": {}})

    said = caught.value.details()
    assert said.startswith(
        "No manager of the swarm responds (manager-0.invalid: cannot be reached): Host '"
    )
    assert "cannot be reached over SSH: " in said


_LOST = {"name": "s", "spec": _SPEC, "serviceId": "id"}


def test_a_service_whose_swarm_does_not_answer_is_not_taken_for_deleted(lost):
    with pytest.raises(grpc.RpcError) as unhealthy:
        lost.read(_token("Service"), "id", _LOST)
    with pytest.raises(grpc.RpcError) as refused:
        lost.delete(_token("Service"), "id", _LOST)

    assert "grpc-status-details-bin" in dict(unhealthy.value.trailing_metadata())
    assert unhealthy.value.details().endswith(
        ". If it is permanently lost, refresh with AZURE_SWARM_FORCE=1."
    )
    assert refused.value.details().startswith(
        "No manager of the swarm responds (manager-0.invalid: cannot be reached)"
    )


def test_a_forced_refresh_drops_what_does_not_answer(monkeypatch):
    monkeypatch.setenv("AZURE_SWARM_FORCE", "1")

    with _run_lost() as lost:
        assert lost.read(_token("Service"), "id", _LOST)[0] == ""


def test_an_interrupted_wait_ends_at_once(lost):
    request = {"host": "host-0.invalid", "timeoutSeconds": 900}

    with futures.ThreadPoolExecutor(max_workers=1) as pool:
        waiting = pool.submit(lost.create, _token("HostReady"), request)
        # Until the request has arrived, a Cancel finds nothing to interrupt.
        while not futures.wait([waiting], timeout=0.2).done:
            lost.stub.Cancel(empty_pb2.Empty())

    error = waiting.exception()
    assert isinstance(error, grpc.RpcError)
    assert error.code() is grpc.StatusCode.CANCELLED


def _change_configuration(swarm, old, new, parents=""):
    """Return the configuration that the provider runs with, and the DiffResponse."""
    urn = f"urn:pulumi:test::project::{parents}pulumi:providers:swarm::p"
    check = provider_pb2.CheckRequest(urn=urn)
    check.olds.update(old)
    check.news.update(new)
    used = swarm.stub.CheckConfig(check).inputs
    diff = provider_pb2.DiffRequest(urn=urn, news=used)
    diff.olds.update(old)
    return dict(json_format.MessageToDict(used)), swarm.stub.DiffConfig(diff)


@pytest.mark.parametrize("parents", ["", "azure-swarm:components:SwarmCluster$"])
@pytest.mark.parametrize(
    ("managers", "changes", "paths"),
    [
        (["b"], provider_pb2.DiffResponse.DIFF_SOME, {"managers[0]"}),
        (["a"], provider_pb2.DiffResponse.DIFF_NONE, set()),
    ],
)
def test_changed_connection_facts_are_an_update_in_place(
    swarm, managers, changes, paths, parents
):
    used, answer = _change_configuration(
        swarm, {"managers": ["a"]}, {"managers": managers}, parents
    )

    assert used == {"managers": managers}
    assert answer.changes == changes
    assert set(answer.detailedDiff) == paths
    assert list(answer.replaces) == []


def test_a_preview_connects_as_before_while_a_new_address_is_unknown(swarm):
    old = {"jumpHost": "192.0.2.1", "jumpName": "jump-1"}
    new = {"jumpHost": UNKNOWN, "jumpName": "jump-2"}

    used, answer = _change_configuration(swarm, old, new)

    assert used == old
    assert set(answer.detailedDiff) == {"jumpHost", "jumpName"}


@pytest.mark.parametrize(
    ("old", "new", "used", "changes"),
    [
        # A preview does not know the address of a new host.
        (
            {"a": "10.0.0.4"},
            {"a": "10.0.0.4", "b": UNKNOWN},
            {"a": "10.0.0.4"},
            {"addresses.b"},
        ),
        # Nor that of an interface that changes.
        ({"a": "10.0.0.4"}, {"a": UNKNOWN}, {"a": "10.0.0.4"}, set()),
        # A replaced host still has to leave the swarm.
        (
            {"a": "10.0.0.4"},
            {"b": "10.0.0.5"},
            {"a": "10.0.0.4", "b": "10.0.0.5"},
            {"addresses.b"},
        ),
        # Another host has got its address since.
        (
            {"a": "10.0.0.4"},
            {"b": "10.0.0.4"},
            {"b": "10.0.0.4"},
            {"addresses.a", "addresses.b"},
        ),
    ],
)
def test_the_addresses_of_all_hosts_that_may_exist_are_known(
    swarm, old, new, used, changes
):
    config = {"managers": ["a"], "jumpHost": "192.0.2.1"}

    known, answer = _change_configuration(
        swarm, {**config, "addresses": old}, {**config, "addresses": new}
    )

    assert known == {**config, "addresses": used}
    assert set(answer.detailedDiff) == changes


def test_the_first_preview_has_no_connection(swarm):
    assert _change_configuration(swarm, {}, {"jumpHost": UNKNOWN})[0] == {
        "jumpHost": UNKNOWN
    }


_CONFIG = {
    "user": "u",
    "operatorPrivateKey": "k",
    "caPublicKey": "c",
    "managers": ["manager-0"],
}


@pytest.mark.parametrize(
    ("old", "new", "failures"),
    [
        ({}, {"version": "0.1.0"}, {}),
        ({}, {**_CONFIG, "version": "0.1.0"}, {}),
        (
            {},
            {"user": "u"},
            {key: f"'{key}' is required" for key in _CONFIG if key != "user"},
        ),
        (
            {},
            {**_CONFIG, "resolveImage": "sometimes"},
            {
                "resolveImage": (
                    "'resolveImage' must be one of always, changed, never; "
                    "got 'sometimes'"
                )
            },
        ),
        # A program that works in spite of a mistake goes on.
        (
            {**_CONFIG, "jumpHosts": "192.0.2.1"},
            {**_CONFIG, "jumpHosts": "192.0.2.1", "managers": ["manager-1"]},
            {},
        ),
    ],
)
def test_the_configuration_is_checked(swarm, old, new, failures):
    request = provider_pb2.CheckRequest(
        urn="urn:pulumi:test::project::pulumi:providers:swarm::p"
    )
    request.olds.update(old)
    request.news.update(new)

    answer = swarm.stub.CheckConfig(request)

    assert {failure.property: failure.reason for failure in answer.failures} == failures


@pytest.mark.parametrize(("key", "warnings"), [("version", 0), ("jumpHosts", 1)])
def test_only_a_key_of_the_program_causes_a_warning_in_a_later_update(key, warnings):
    log = mock.Mock()
    config = wire.to_wire_map({**_CONFIG, key: "0.1.0"})
    request = mock.Mock(old_inputs=config, new_inputs=config)

    asyncio.run(
        provider.Provider(plugin.make_plugin(), log, None).check_config(request)
    )

    assert log.warn.call_count == warnings
