"""How host_disk.sh finds its disk on NVMe, which no host of the sandbox has.

A folder stands for /sys and /dev, and `sleep` only moves the script's clock.
"""

import importlib.resources
import subprocess

import pytest

from azure_swarm.providers.swarm import volumes

_CLOCK = """
now=0
date() { echo $now; }
sleep() { now=$((now + 20)); }
"""
_MANAGED = "MSFT NVMe Accelerator v1.0"
_LOCAL = "Microsoft NVMe Direct Disk v2"


def run(root, code):
    """Return what some lines print that use the script's functions."""
    script = importlib.resources.files(volumes).joinpath("host_disk.sh").read_text()
    functions = script.partition("# A step ends even")[0]
    for folder in ("/sys/", "/dev/disk/"):
        functions = functions.replace(folder, f"{root}{folder}")
    lines = f"folder={root}/volumes\n{functions}{_CLOCK}{code}"
    command = ["sh", "-euc", lines, "volumes", "mount"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return (done.stdout + done.stderr).strip()


def add_namespace(root, name, model, number):
    block = root / "sys/block" / name
    (block / "device").mkdir(parents=True, exist_ok=True)
    (block / "device/model").write_text(f"{model}\n")
    (block / "nsid").write_text(f"{number}\n")


@pytest.fixture
def root(tmp_path):
    """A host with a local disk, its own disk, that of a restore, and that for volumes."""
    add_namespace(tmp_path, "nvme0n1", _LOCAL, 2)
    add_namespace(tmp_path, "nvme1n1", _MANAGED, 1)
    add_namespace(tmp_path, "nvme1n2", _MANAGED, 3)
    add_namespace(tmp_path, "nvme1n3", _MANAGED, 2)
    return tmp_path


@pytest.mark.parametrize(
    ("lun", "said"),
    [
        (0, "/dev/nvme1n3"),
        (1, "/dev/nvme1n2"),
        (2, "The disk does not appear as a device."),
    ],
)
def test_a_disk_is_found_without_the_links_of_azure_vm_utils(root, lun, said):
    assert run(root, f"await_device {lun}; echo $device") == said


def test_a_boot_finds_the_disk_by_its_lun_when_the_names_have_changed(root):
    run(root, "await_device 0")
    add_namespace(root, "nvme1n2", _MANAGED, 2)
    add_namespace(root, "nvme1n3", _MANAGED, 3)

    assert run(root, "sh $lookup 0") == "/dev/nvme1n2"


@pytest.mark.parametrize(
    ("file", "said"),
    [
        ("rescan", "grown"),
        ("rescan_controller", "grown"),
        ("neither", "The host does not see the disk's 2 GiB yet."),
    ],
)
def test_a_grown_disk_is_asked_until_it_tells_its_size(tmp_path, file, said):
    asked = tmp_path / "sys/class/block/disk/device" / file
    asked.parent.mkdir(parents=True)
    asked.write_text("0")
    blockdev = f"blockdev() {{ echo $((($(cat {asked}) + 1) << 30)); }}"

    assert run(tmp_path, f"{blockdev}; device=disk; await_size 2; echo grown") == said
