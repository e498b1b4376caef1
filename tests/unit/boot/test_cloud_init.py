"""The cloud-init user-data of hosts."""

import dataclasses

import pytest
import yaml

from azure_swarm import boot
from azure_swarm.boot import host_config, host_config_file
from azure_swarm.migrations import format_2
from tests.doubles import host_keys

_UPGRADED = boot.Software(unattended_upgrades=True)


def test_a_container_host_has_its_keys_and_installs_docker():
    text = boot.make_container_host(host_keys.KEYS, "azureuser")

    document = yaml.safe_load(text)
    assert text.startswith("#cloud-config\n")
    assert document["ssh_keys"]["ed25519_private"] == "PRIVATE\nKEY\n"
    assert document["runcmd"][2] == [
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

    assert document["runcmd"][3:] == [
        ["/usr/local/lib/azure-swarm/setup.sh", "begin"],
        ["/usr/local/lib/azure-swarm/harden.sh", "chrony"],
        ["/usr/local/lib/azure-swarm/setup.sh", "end"],
    ]
    assert "docker" not in str([file["path"] for file in document["write_files"]])


def test_the_largest_host_config_fits_azures_limit_with_all_software(tmp_path):
    file = {
        "path": "/srv/large",
        "content": "x" * (host_config_file.MOST_BYTES - 1_000),
    }
    (tmp_path / "hosts.yaml").write_text(yaml.safe_dump({"write_files": [file]}))
    config = host_config_file.read(tmp_path / "hosts.yaml")
    wanted = boot.Software("28.5.1", True, True, True, config=config)
    keys = dataclasses.replace(host_keys.KEYS, certificate="c" * 2_000)

    text = boot.make_container_host(keys, "azureuser", wanted)

    assert len(text.encode()) < 65_535 - 2_000
    written = yaml.safe_load(text)["write_files"]
    planned = boot.container_host_facts("azureuser", wanted)["write_files"]
    assert list(map(host_config.decode, written)) == list(
        map(host_config.decode, planned)
    )


def test_the_generation_of_a_host_depends_on_everything_except_the_keys():
    document = yaml.safe_load(boot.make_container_host(host_keys.KEYS, "azureuser"))
    del document["ssh_keys"]

    assert document == boot.container_host_facts("azureuser")


def _make_sealed_facts(user, wanted):
    return format_2.seal_jump_host(boot.jump_host_facts(user, wanted), user)


@pytest.mark.parametrize(
    ("make_facts", "wanted", "name"),
    [
        (boot.jump_host_facts, boot.Software(), "jump-6dbd8f"),
        (boot.jump_host_facts, _UPGRADED, "jump-b2496c"),
        (_make_sealed_facts, boot.Software(), "jump-bae360"),
        (_make_sealed_facts, _UPGRADED, "jump-f15a4c"),
    ],
)
def test_the_generation_of_a_jump_host_is_the_released_one(make_facts, wanted, name):
    """Another generation replaces every deployed jump host."""
    assert boot.add_generation("jump", make_facts("azureuser", wanted)) == name


def test_a_new_jump_host_boots_with_the_current_files():
    document = yaml.safe_load(boot.make_jump_host(host_keys.KEYS, "azureuser"))
    files = {file["path"]: file["content"] for file in document["write_files"]}

    assert files.items() >= boot.Software().make_jump_files().items()
    assert 'APT::Periodic::Unattended-Upgrade "0";\n' in files.values()


def test_a_generation_depends_on_the_facts_but_not_on_their_order():
    name = boot.add_generation("web", {"size": "a", "zone": "1"})

    assert name == boot.add_generation("web", {"zone": "1", "size": "a"})
    assert name != boot.add_generation("web", {"size": "a", "zone": "2"})
    assert len(name) == len("web-") + 6
