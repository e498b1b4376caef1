"""The cloud-init user-data of hosts."""

import pytest
import yaml

from azure_swarm import boot
from tests.doubles import host_keys

_UPGRADED = boot.Software(unattended_upgrades=True)


def test_a_container_host_has_its_keys_and_installs_docker():
    text = boot.make_container_host(host_keys.KEYS, "azureuser")

    document = yaml.safe_load(text)
    assert text.startswith("#cloud-config\n")
    assert document["ssh_keys"]["ed25519_private"] == "PRIVATE\nKEY\n"
    assert document["runcmd"][1] == [
        "/usr/local/lib/azure-swarm/install-docker.sh",
        "azureuser",
    ]


def test_a_container_host_loads_ipvs_at_installation_and_at_every_boot():
    files = {
        file["path"]: file["content"]
        for file in boot.container_host_facts("azureuser")["write_files"]
    }

    assert files["/etc/modules-load.d/azure-swarm.conf"] == "ip_vs\n"
    assert "modprobe -q ip_vs" in files["/usr/local/lib/azure-swarm/install-docker.sh"]


def test_a_jump_host_has_no_docker():
    document = yaml.safe_load(boot.make_jump_host(host_keys.KEYS, "azureuser"))

    assert document["runcmd"][1:] == [
        ["/usr/local/lib/azure-swarm/harden.sh", "chrony"]
    ]
    assert "docker" not in str([file["path"] for file in document["write_files"]])


def test_the_user_data_is_far_below_azures_limit():
    assert (
        len(boot.make_container_host(host_keys.KEYS, "azureuser").encode()) < 65_535 / 3
    )


@pytest.mark.parametrize(
    ("text", "facts"),
    [
        (
            boot.make_container_host(host_keys.KEYS, "azureuser"),
            boot.container_host_facts("azureuser"),
        ),
        (
            boot.make_jump_host(host_keys.KEYS, "azureuser", _UPGRADED),
            boot.jump_host_facts("azureuser", _UPGRADED),
        ),
    ],
)
def test_the_generation_depends_on_everything_except_the_keys(text, facts):
    document = yaml.safe_load(text)
    del document["ssh_keys"]

    # Azure cannot change the user-data of a machine, so every change must lead to a new generation.
    assert document == facts


def test_turning_the_images_upgrades_off_is_not_in_the_generation_of_a_jump_host():
    document = yaml.safe_load(boot.make_jump_host(host_keys.KEYS, "azureuser"))
    del document["ssh_keys"]

    added = document["write_files"].pop()

    assert added["content"] == 'APT::Periodic::Unattended-Upgrade "0";\n'
    assert document == boot.jump_host_facts("azureuser")


def test_a_generation_depends_on_the_facts_but_not_on_their_order():
    name = boot.add_generation("web", {"size": "a", "zone": "1"})

    assert name == boot.add_generation("web", {"zone": "1", "size": "a"})
    assert name != boot.add_generation("web", {"size": "a", "zone": "2"})
    assert len(name) == len("web-") + 6
