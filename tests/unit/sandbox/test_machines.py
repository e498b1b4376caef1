"""The container that a machine of the sandbox is created from."""

import base64
import gzip

import pytest

from azure_swarm import boot
from azure_swarm.providers import kit
from azure_swarm.sandbox import arm, machines
from tests.doubles import host_keys

CONTAINER = machines.Container(
    "c", "image", {}, "network", "10.0.0.4", "volume", "shared"
)


def make_user_data(version):
    return boot.make_container_host(
        host_keys.KEYS, "azureuser", boot.Software(version)
    ).encode()


@pytest.mark.parametrize("version", ["", "28.5.2", "29.8.1"])
def test_a_machine_gets_the_engine_that_its_user_data_installs(version):
    assert machines.read_engine("worker-0", make_user_data(version)) == version


def test_the_engine_is_read_from_compressed_user_data():
    compressed = gzip.compress(make_user_data("28.5.2"))

    assert machines.read_engine("worker-0", compressed) == "28.5.2"


def test_an_engine_that_the_sandbox_cannot_build_is_refused():
    with pytest.raises(kit.ResourceError) as caught:
        machines.read_engine("worker-0", make_user_data("28.5.1"))

    assert str(caught.value) == (
        "Machine 'worker-0': dockerVersion must be 28.5.2, 29.8.1 or '' "
        "in the sandbox; got '28.5.1'."
    )


def test_a_machine_that_reboots_itself_comes_back():
    host = machines.container_body("worker-0", CONTAINER)["HostConfig"]

    assert host["RestartPolicy"] == {"Name": "on-failure"}


def test_docker_does_not_know_the_name_of_a_machine():
    body = machines.container_body("worker-0", CONTAINER)

    assert "Hostname" not in body
    assert "Aliases" not in body["NetworkingConfig"]["EndpointsConfig"]["network"]


def test_a_machine_boots_on_a_kernel_without_a_folder_of_modules():
    host = machines.container_body("worker-0", CONTAINER)["HostConfig"]

    assert host["Binds"] == ["/lib/modules:/lib/modules:ro"]
    # The engine creates the missing source of a bind, and refuses a mount of type bind without one.
    assert {mount["Type"] for mount in host["Mounts"]} == {"volume"}


@pytest.mark.parametrize(
    "text", ["no base64!", base64.b64encode(b"x" * 65_536).decode()]
)
def test_user_data_that_azure_would_refuse_is_refused(text):
    with pytest.raises(arm.ArmError) as caught:
        machines.decode_user_data({"osProfile": {"customData": text}})

    assert caught.value.code == "InvalidParameter"


def test_user_data_is_optional():
    assert machines.decode_user_data({"osProfile": {}}) == b""
