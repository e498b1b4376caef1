"""What hosts boot with may change in every release: running hosts get it in place."""

import shutil

import pytest

from tests.upgrade import project, releases

_FIREWALL = "azure_swarm/boot/files/hardening/container-firewall.sh"


@pytest.fixture
def program(tmp_path):
    """A release whose hosts have another firewall."""
    files = tmp_path / "files"
    folder = tmp_path / "program"
    releases.unpack_files("6c9ab74", files)
    project.lay_out(folder, files, "dev")
    (folder / "azure_swarm").unlink()
    shutil.copytree(project.ROOT / "azure_swarm", folder / "azure_swarm", symlinks=True)
    with (folder / _FIREWALL).open("a") as script:
        script.write("# Another rule.\n")
    return folder


@pytest.fixture
def dev(program):
    """An environment of the first release."""
    recorded = releases.read("6c9ab74/dev")
    (program / "Pulumi.dev.yaml").write_text(recorded.settings)
    with project.Project(program, "dev").open() as opened:
        opened.restore(recorded)
        opened.consent()
        yield opened


def test_a_changed_file_replaces_no_host(dev):
    before = dev.list_tasks()

    update = dev.up()

    assert not update.error, update.error
    assert [
        urn for urn in update.changes if "VirtualMachine" in urn and "jump" not in urn
    ] == []
    # The store's volume has moved to a disk.
    assert {
        service
        for service, tasks in dev.list_tasks().items()
        if tasks != before[service]
    } == {"shop_store"}
    assert dev.preview().changes == []
