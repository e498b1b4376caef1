"""Which hosts get the file of `hostConfig`, and what the program refuses of it."""

import base64
import gzip

import pytest

from azure_swarm import custom_data
from azure_swarm.components import inputs, options
from tests.unit.stacks import environments


@pytest.fixture
def file(tmp_path):
    return tmp_path / "hosts.yaml"


def test_all_hosts_but_the_jump_host_get_the_file(file):
    file.write_text("timezone: Europe/Berlin")

    deployment = environments.deploy_changed(
        "dev", hostConfig=str(file), registryKind="blob"
    )

    found = {}
    for resource in deployment.resources:
        if profile := resource.inputs.get("osProfile"):
            user_data = custom_data.decompress(base64.b64decode(profile["customData"]))
            found[resource.name.rpartition("-")[0]] = b"Europe/Berlin" in user_data
    assert found == {
        "manager-0": True,
        "worker-0": True,
        "worker-1": True,
        "registry": True,
        "net-jump": False,
    }
    # Without this record, an edit of a file would replace the host.
    ready = [item for item in deployment.resources if item.name.endswith("-ready")]
    assert [list(item.inputs["bootConfig"]) for item in ready] == [["timezone"]] * 4


def _read_custom_data(**settings):
    deployment = environments.deploy_changed("dev", **settings)
    machines = deployment.all("azure-native:compute:VirtualMachine")
    (manager,) = [one for one in machines if one.name.startswith("manager-0")]
    return base64.b64decode(manager.inputs["osProfile"]["customData"])


def test_the_cloud_config_is_compressed(monkeypatch):
    compressed = _read_custom_data()

    monkeypatch.setattr(custom_data, "compress", lambda plain: plain)
    plain = _read_custom_data()
    assert plain.startswith(b"#cloud-config\n")
    assert gzip.decompress(compressed) == plain


def test_the_ignition_config_of_flatcar_is_not_compressed():
    assert _read_custom_data(hostImage="flatcar").startswith(b"{")


def test_flatcar_is_refused():
    config = environments.make_config("dev", hostConfig="a.yaml", hostImage="flatcar")

    assert environments.refusal_of_settings("dev", config) == (
        "Pulumi.dev.yaml: azure-swarm:hostConfig must be '' for a Flatcar image, "
        "which has no cloud-init; got 'a.yaml'."
    )


def test_a_missing_file_is_refused(file):
    with pytest.raises(inputs.ComponentError) as caught:
        _ = options.HostOptions(host_config=str(file)).cloud_config

    assert str(caught.value) == (
        f"{file}: the file cannot be read: No such file or directory."
    )


def test_a_private_key_is_refused_before_a_host_has_its_own(file):
    file.write_text("write_files: [{path: /a, content: BEGIN RSA PRIVATE KEY}]")

    with pytest.raises(inputs.ComponentError, match="and private keys other than"):
        _ = options.HostOptions(host_config=str(file)).cloud_config


def test_only_debian_lacks_the_module_for_ansible(file):
    file.write_text("ansible: {package_name: ansible-core}")
    ubuntu = options.HostOptions(host_config=str(file), host_image="ubuntu-24.04")

    assert "ansible" in ubuntu.cloud_config.keys
    with pytest.raises(inputs.ComponentError, match="Debian does not run its module"):
        _ = options.HostOptions(host_config=str(file)).cloud_config
