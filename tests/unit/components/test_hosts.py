"""Container hosts and the jump host."""

import base64
import functools
import json
import urllib.parse

import pulumi
import pytest
import yaml

from azure_swarm import testing
from azure_swarm.components import inputs, options
from azure_swarm.components.host import container_host, machine
from azure_swarm.components.network import ingress, jump_host
from tests.unit.components import samples

_VM = "azure-native:compute:VirtualMachine"
_NIC = "azure-native:network:NetworkInterface"
_NETWORK_ID = f"{samples.GROUP_ID}/providers/Microsoft.Network"
_OWN_IMAGES = {
    "id": (
        "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/images/providers/Microsoft.Compute"
        "/galleries/ours/images/host/versions/1.0.0"
    ),
    "communityGalleryImageId": "/CommunityGalleries/ours-1/Images/host/Versions/1.0.0",
    "sharedGalleryImageId": "/SharedGalleries/ours-1/Images/host/Versions/1.0.0",
}
_SUBNET_ID = (
    "/subscriptions/aaaaaaaa-0000-0000-0000-000000000000/resourceGroups/shared/providers/Microsoft.Network/"
    "virtualNetworks/corp/subnets/swarm"
)
_DEFAULT = {
    "size": "Standard_B2als_v2",
    "host_image": "Debian:debian-13:13-gen2:latest",
    "zone": "",
    "host_disk_gib": 64,
}


@functools.cache
def _deploy_host(**args):
    return samples.deploy_on_network(container_host.ContainerHost, "web-0", args)


def _list_hosts_on(**changes):
    """Return the names of a host and its jump host on a network with these inputs."""

    def program():
        container_host.ContainerHost(
            "web-0", {"network": samples.create_network(**changes)}
        )

    return set(testing.deploy(program).names(_VM))


def _machine(deployed, logical_name):
    return next(
        resource for resource in deployed.all(_VM) if resource.parent == logical_name
    )


def _interface(deployed, logical_name):
    interface = next(
        resource for resource in deployed.all(_NIC) if resource.parent == logical_name
    )
    return dict(interface.inputs["ipConfigurations"][0])


def test_a_hosts_name_has_its_generation_everywhere():
    deployed = _deploy_host()

    machine = _machine(deployed, "web-0")
    identity = deployed.one(
        "swarm:index:HostIdentity", f"{machine.name}-identity"
    ).inputs
    assert (
        machine.inputs["vmName"]
        == machine.inputs["osProfile"]["computerName"]
        == machine.name
    )
    assert (identity["name"], identity["principals"]) == (machine.name, [machine.name])
    assert (
        deployed.one(_NIC, f"{machine.name}-nic").inputs["networkInterfaceName"]
        == f"{machine.name}-nic"
    )


def test_a_preview_shows_the_same_generation():
    def program():
        container_host.ContainerHost("web-0", {"network": samples.create_network()})

    previewed = testing.deploy(program, preview=True)

    assert _machine(previewed, "web-0").name == _machine(_deploy_host(), "web-0").name


@pytest.mark.parametrize("key", _DEFAULT)
def test_an_explicit_default_keeps_the_generation(key):
    assert (
        _machine(_deploy_host(**{key: _DEFAULT[key]}), "web-0").name
        == _machine(_deploy_host(), "web-0").name
    )


@pytest.mark.parametrize(
    "change",
    [
        {"size": "Standard_D2as_v5"},
        {"host_image": "a:b:c:d"},
        {"zone": "2"},
        {"host_disk_gib": 128},
        {"host_disk_type": "Premium_LRS"},
    ],
)
def test_a_change_that_azure_cannot_apply_in_place_makes_a_new_generation(change):
    assert (
        _machine(_deploy_host(**change), "web-0").name
        != _machine(_deploy_host(), "web-0").name
    )


@pytest.mark.parametrize(
    "change",
    [
        {"location": "northeurope"},
        {"address_space": "10.81.0.0/16"},
        {"subnet_id": _SUBNET_ID},
    ],
)
def test_another_region_or_network_makes_a_new_generation(change):
    before = _list_hosts_on()
    after = _list_hosts_on(**change)

    assert len(before | after) == len(before) + len(after) == 4


@pytest.mark.parametrize(
    "change",
    [
        {"operator_networks": ("198.51.100.0/24",)},
        {"open_ports": [443]},
    ],
)
def test_other_changes_of_the_network_keep_the_hosts(change):
    assert _list_hosts_on(**change) == _list_hosts_on()


def test_a_subnet_id_in_another_case_keeps_the_generation():
    assert _list_hosts_on(
        subnet_id=_SUBNET_ID.replace("corp", "CORP")
    ) == _list_hosts_on(subnet_id=_SUBNET_ID)


@pytest.mark.parametrize("profile", ["_LINUX", "_OS_DISK"])
def test_a_changed_constant_makes_a_new_generation(profile, monkeypatch):
    before = _list_hosts_on()
    monkeypatch.setitem(getattr(machine, profile), "another", "value")

    assert len(before | _list_hosts_on()) == 4


def test_protection_keeps_the_generation():
    machine = _machine(_deploy_host(protect=True), "web-0")

    assert machine.protect
    assert machine.name == _machine(_deploy_host(), "web-0").name


def test_a_host_has_the_requested_size_image_zone_and_disk():
    deployed = _deploy_host(
        size="Standard_D2as_v5", host_image="a:b:c:d", zone="2", host_disk_gib=128
    )

    machine = _machine(deployed, "web-0").inputs
    assert machine["zones"] == ["2"]
    assert machine["hardwareProfile"] == {"vmSize": "Standard_D2as_v5"}
    assert machine["storageProfile"]["osDisk"]["diskSizeGB"] == 128
    assert machine["storageProfile"]["imageReference"] == {
        "publisher": "a",
        "offer": "b",
        "sku": "c",
        "version": "d",
    }


def test_a_host_has_neither_zone_nor_public_address_by_default():
    deployed = _deploy_host()

    assert "zones" not in _machine(deployed, "web-0").inputs
    assert "publicIPAddress" not in _interface(deployed, "web-0")
    assert "loadBalancerBackendAddressPools" not in _interface(deployed, "web-0")


def test_a_host_is_secure_by_default():
    machine = _machine(_deploy_host(), "web-0").inputs

    assert machine["securityProfile"]["securityType"] == "TrustedLaunch"
    assert (
        machine["osProfile"]["linuxConfiguration"]["disablePasswordAuthentication"]
        is True
    )
    assert machine["storageProfile"]["osDisk"]["deleteOption"] == "Delete"


def test_a_flatcar_host_has_an_ignition_config_and_no_trusted_launch():
    machine = _machine(_deploy_host(host_image="flatcar"), "web-0")

    config = json.loads(base64.b64decode(machine.inputs["osProfile"]["customData"]))
    assert config["passwd"]["users"][0]["sshAuthorizedKeys"] == [
        machine.inputs["osProfile"]["linuxConfiguration"]["ssh"]["publicKeys"][0][
            "keyData"
        ]
    ]
    assert machine.name in urllib.parse.unquote(str(config["storage"]["files"]))
    assert "securityProfile" not in machine.inputs
    assert "plan" not in machine.inputs
    assert machine.secrets == {"osProfile"}


def test_a_flatcar_host_can_have_encryption_at_host():
    machine = _machine(
        _deploy_host(host_image="flatcar", encryption_at_host=True), "web-0"
    )

    assert machine.inputs["securityProfile"] == {"encryptionAtHost": True}


def test_an_image_with_a_plan_is_ordered_with_it():
    offer = "flatcar-container-linux-free"
    machine = _machine(
        _deploy_host(host_image=f"kinvolk:{offer}:stable-gen2:latest"), "web-0"
    )

    assert machine.inputs["plan"] == {
        "name": "stable-gen2",
        "product": offer,
        "publisher": "kinvolk",
    }


@pytest.mark.parametrize(
    "key", ["id", "communityGalleryImageId", "sharedGalleryImageId"]
)
def test_a_custom_image_is_referenced_by_its_id(key):
    machine = _machine(_deploy_host(host_image=_OWN_IMAGES[key]), "web-0")

    assert machine.inputs["storageProfile"]["imageReference"] == {key: _OWN_IMAGES[key]}


def test_the_short_name_of_an_image_keeps_the_generation():
    short = _machine(_deploy_host(host_image="debian-12"), "web-0").name

    assert (
        short
        == _machine(
            _deploy_host(host_image="Debian:debian-12:12-gen2:latest"), "web-0"
        ).name
    )


def test_encryption_at_host_is_off_by_default_and_makes_a_new_generation():
    plain, encrypted = (
        _machine(_deploy_host(**args), "web-0")
        for args in ({}, {"encryption_at_host": True})
    )

    assert "encryptionAtHost" not in plain.inputs["securityProfile"]
    assert encrypted.inputs["securityProfile"]["encryptionAtHost"] is True
    assert plain.name != encrypted.name


@pytest.mark.parametrize(
    ("args", "accelerated"),
    [
        ({}, True),
        ({"host_image": "flatcar"}, True),
        ({"size": "Standard_B2ms"}, False),
        # Nobody knows which drivers it has.
        ({"host_image": _OWN_IMAGES["id"]}, False),
    ],
)
def test_accelerated_networking_is_on_if_size_and_image_have_it(args, accelerated):
    deployed = _deploy_host(**args)

    interface = next(
        resource for resource in deployed.all(_NIC) if resource.parent == "web-0"
    )

    assert interface.inputs["enableAcceleratedNetworking"] is accelerated


def test_user_data_with_a_secret_is_refused():
    with pytest.raises(inputs.ComponentError) as refused:
        machine.encode_user_data("web-0", "SWMTKN-1-a")

    assert str(refused.value) == (
        "Machine 'web-0': user_data must be without join tokens, "
        "account keys and private keys other than the host's "
        "own."
    )


def test_the_user_data_has_the_hosts_keys_and_is_secret():
    machine = _machine(_deploy_host(), "web-0")

    user_data = base64.b64decode(machine.inputs["osProfile"]["customData"]).decode()
    assert user_data.startswith("#cloud-config\n")
    assert f"private-{machine.name}-identity" in user_data
    assert "install-docker" in user_data
    assert machine.secrets == {"osProfile"}


def test_the_user_data_is_within_azures_limit():
    machine = _machine(_deploy_host(), "web-0")

    assert len(base64.b64decode(machine.inputs["osProfile"]["customData"])) < 65_535


def test_a_host_with_an_ingress_is_in_its_pool():
    def program():
        net = samples.create_network()
        edge = ingress.Ingress("edge", {"network": net, "ports": [80]})
        container_host.ContainerHost("web-0", {"network": net, "ingress": edge})

    pools = _interface(testing.deploy(program), "web-0")[
        "loadBalancerBackendAddressPools"
    ]

    assert pools == [
        {"id": f"{_NETWORK_ID}/loadBalancers/edge-lb/backendAddressPools/hosts"}
    ]


def test_only_the_jump_host_has_a_public_address():
    deployed = _deploy_host()

    jump = _machine(deployed, "net-jump").name
    assert _interface(deployed, "net-jump")["publicIPAddress"] == {
        "id": f"{_NETWORK_ID}/publicIPAddresses/{jump}-ip"
    }


def test_the_jump_host_has_no_docker():
    machine = _machine(_deploy_host(), "net-jump").inputs

    config = yaml.safe_load(base64.b64decode(machine["osProfile"]["customData"]))
    # This file names Docker's packages only to exempt them from upgrades.
    (upgrades,) = [
        file for file in config["write_files"] if "Package-Blacklist" in str(file)
    ]
    config["write_files"].remove(upgrades)
    assert "docker" not in str(config).replace("Docker's", "")


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"network": "net"}, "network must be a Network; got 'net'."),
        ({"network": None}, "network must be given; got nothing."),
        ({"ingress": "edge"}, "ingress must be a LoadBalancer; got 'edge'."),
        (
            {"size": "huge"},
            "size must be an Azure size such as 'Standard_B2als_v2'; got 'huge'.",
        ),
        (
            {"size": "Standard_D2ps_v5"},
            "size must be a size with the x64 architecture (no letter p), like the image; "
            "got 'Standard_D2ps_v5'.",
        ),
        (
            {
                "size": "Standard_D2a_v4",
                "host_options": options.HostOptions(host_disk_type="Premium_LRS"),
            },
            "size must be a size that supports Premium disks (letter s), "
            "since the disk is Premium_LRS; "
            "got 'Standard_D2a_v4'.",
        ),
        ({"zone": "4"}, "zone must be '1', '2', '3' or '' for none; got '4'."),
        ({"protect": 1}, "protect must be true or false; got 1."),
        ({"host_options": 1}, "host_options must be a HostOptions; got 1."),
        (
            {"sise": "x"},
            "every input must be one of automation, availability_set, compress_user_data, "
            "has_same_settings, host_options, identity_id, ingress, network, protect, "
            "size, standby, zone; got 'sise'.",
        ),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    sentence = samples.refusal_on_network(container_host.ContainerHost, "web-0", change)

    assert sentence == f"ContainerHost 'web-0': {refusal}"


def test_an_invalid_host_name_is_refused():
    sentence = samples.refusal_on_network(container_host.ContainerHost, "web_0", {})

    assert sentence == (
        "ContainerHost 'web_0': name must be lowercase letters, digits and '-', "
        "starting with a letter, at most 42 characters; got 'web_0'."
    )


@pytest.mark.parametrize(
    ("args", "refusal"),
    [
        ({}, "place must be given; got nothing."),
        (
            {"place": "here", "size": "Standard_F2"},
            "place must be a Place; got 'here'.",
        ),
        (
            {"zone": "1"},
            "every input must be one of host_options, place, size; got 'zone'.",
        ),
    ],
)
def test_a_jump_host_refuses_wrong_inputs(args, refusal):
    assert (
        samples.refusal_of(lambda: jump_host.JumpHost("jump", args)).splitlines()[0]
        == f"JumpHost 'jump': {refusal}"
    )


_IDENTITY = f"{samples.GROUP_ID}/providers/Microsoft.ManagedIdentity/userAssignedIdentities/shop"


@pytest.mark.parametrize("wrap", [str, pulumi.Output.from_input])
def test_only_the_container_host_gets_the_identity(wrap):
    def program():
        hosts = options.HostOptions(host_identity=wrap(_IDENTITY))
        net = samples.create_network(host_options=hosts)
        container_host.ContainerHost("web-0", {"network": net, "host_options": hosts})

    deployed = testing.deploy(program)

    host = _machine(deployed, "web-0")
    settings = deployed.one("swarm:index:MachineSettings", f"{host.name}-settings")
    assert host.inputs["identity"]["userAssignedIdentities"] == [_IDENTITY]
    assert settings.inputs["identityIds"] == [_IDENTITY]
    assert "identity" not in _machine(deployed, "net-jump").inputs


def test_a_host_to_replace_needs_its_full_name():
    with pytest.raises(inputs.InputError, match=r"full name.*; got 'worker-1'"):
        options.HostOptions(replace_hosts=("worker-1",))
