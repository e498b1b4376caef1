"""The rules about machines."""

import base64
import gzip

import pytest

from azure_swarm.policy import machines

_TRUSTED = {
    "securityType": "TrustedLaunch",
    "uefiSettings": {"secureBootEnabled": True, "vTpmEnabled": True},
}
_LINUX = {
    "disablePasswordAuthentication": True,
    "ssh": {"publicKeys": [{"keyData": "ssh-ed25519 A"}]},
}
_DISK = {"managedDisk": {"storageAccountType": "Premium_LRS"}, "deleteOption": "Delete"}
_OWN_KEY = "-----BEGIN OPENSSH PRIVATE KEY-----"
_UNTRUSTED = (
    "Set securityType to TrustedLaunch, with secureBootEnabled and vTpmEnabled."
)
_SECRET = (
    "customData must be without join tokens, account keys and private keys other than "
    "the host's own."
)


def _linux(**changes):
    return {"osProfile": {"linuxConfiguration": {**_LINUX, **changes}}}


def _disk(**changes):
    return {"storageProfile": {"osDisk": {**_DISK, **changes}}}


def _user_data(text):
    return {"osProfile": {"customData": base64.b64encode(text.encode()).decode()}}


@pytest.mark.parametrize(
    ("rule", "inputs"),
    [
        (machines.keys_only, _linux()),
        (machines.trusted_launch, {"securityProfile": _TRUSTED}),
        (
            machines.trusted_launch,
            {
                "storageProfile": {
                    "imageReference": {"publisher": "kinvolk", "offer": "flatcar"}
                }
            },
        ),
        (machines.trusted_launch, _user_data('{"ignition": {"version": "3.3.0"}}')),
        (machines.disks_go_with_machines, _disk()),
        (machines.no_secrets_in_user_data, _user_data(_OWN_KEY)),
        (machines.no_secrets_in_user_data, {"osProfile": {}}),
        (machines.encryption_at_host, {"securityProfile": {"encryptionAtHost": True}}),
    ],
)
def test_a_machine_that_keeps_a_rule_passes(rule, inputs):
    assert list(rule.find(inputs)) == []


@pytest.mark.parametrize(
    ("rule", "inputs", "sentence"),
    [
        (
            machines.keys_only,
            _linux(disablePasswordAuthentication=False),
            "Set disablePasswordAuthentication, and no adminPassword.",
        ),
        (
            machines.keys_only,
            _linux(ssh={}),
            "Give the machine an SSH key in linuxConfiguration.ssh.publicKeys.",
        ),
        (
            machines.trusted_launch,
            {
                "securityProfile": {
                    **_TRUSTED,
                    "uefiSettings": {"secureBootEnabled": True},
                }
            },
            _UNTRUSTED,
        ),
        (machines.trusted_launch, _user_data("#cloud-config\n{}"), _UNTRUSTED),
        (machines.trusted_launch, _user_data('["ignition"]'), _UNTRUSTED),
        (machines.trusted_launch, _user_data('{"hostname": "ignition"}'), _UNTRUSTED),
        (
            machines.disks_go_with_machines,
            _disk(deleteOption="Detach"),
            "Set the OS disk's deleteOption to Delete.",
        ),
        (
            machines.disks_go_with_machines,
            _disk(vhd={"uri": "https://a"}),
            "Make the OS disk a managedDisk, without a vhd.",
        ),
        (machines.no_secrets_in_user_data, _user_data(_OWN_KEY * 2), _SECRET),
        (
            machines.no_secrets_in_user_data,
            _user_data("docker swarm join --token SWMTKN-1-abc"),
            _SECRET,
        ),
        (
            machines.no_secrets_in_user_data,
            _user_data("x" * 65_536),
            "customData must be at most 65535 bytes.",
        ),
        (
            machines.no_secrets_in_user_data,
            {"osProfile": {"customData": "#!"}},
            "Encode customData in base64.",
        ),
        (
            machines.no_extensions,
            {"type": "CustomScript"},
            "Use user-data instead of the extension 'CustomScript', "
            "which changes a host without changing its "
            "generation.",
        ),
        (
            machines.encryption_at_host,
            {"securityProfile": _TRUSTED},
            "Set encryptionAtHost. The subscription needs the feature of that name.",
        ),
    ],
)
def test_a_machine_that_breaks_a_rule_is_reported(rule, inputs, sentence):
    assert list(rule.find(inputs)) == [sentence]


def test_a_secret_is_found_in_compressed_user_data():
    compressed = gzip.compress(b"docker swarm join --token SWMTKN-1-abc")
    inputs = {"osProfile": {"customData": base64.b64encode(compressed).decode()}}

    assert list(machines.no_secrets_in_user_data.find(inputs)) == [_SECRET]
