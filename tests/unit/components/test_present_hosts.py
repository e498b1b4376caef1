"""When a host that exists is as planned. tests/edits/test_present_hosts.py deploys such changes."""

import copy
import dataclasses
from typing import Any

from azure_swarm import boot
from azure_swarm.arm import images
from azure_swarm.components import last_update, options
from azure_swarm.components.host import machine

_PLANNED = machine.Machine(
    name="web-0",
    size="Standard_B2als_v2",
    image=images.get_image(images.DEBIAN),
    disk_gib=64,
    host_options=options.HostOptions(),
    user_data={},
    availability_set="workers-2",
)
# Azure adds to what was sent, and changes the case of ids.
_MACHINE: dict[str, Any] = {
    "hardwareProfile": {"vmSize": "Standard_B2als_v2"},
    "availabilitySet": {
        "id": "/subscriptions/0/resourceGroups/SHOP/providers/Microsoft.Compute/sets/WORKERS-2"
    },
    "storageProfile": {
        "imageReference": {**_PLANNED.image.reference, "exactVersion": "13.2"},
        "osDisk": {
            "diskSizeGB": 64,
            "managedDisk": {"storageAccountType": "StandardSSD_LRS"},
        },
    },
}


def make_host(found=_MACHINE, boot_version=0):
    return last_update.Host("web-0-abcdef", found, "", boot_version)


def test_a_stopped_machine_is_as_planned_though_azure_does_not_describe_its_disk():
    stopped = copy.deepcopy(_MACHINE)
    stopped["storageProfile"]["osDisk"] = {"managedDisk": {"id": "d"}}

    assert [
        _PLANNED.list_differences(make_host(found)) for found in (_MACHINE, stopped)
    ] == [[], []]


def test_a_host_is_replaced_for_the_reasons_that_came_after_it(monkeypatch):
    monkeypatch.setattr(boot, "BOOT_REASONS", ("another user", "another file system"))

    found = [
        _PLANNED.list_differences(make_host(boot_version=version))
        for version in (0, 1, 2)
    ]

    assert found == [
        ["another user", "another file system"],
        ["another file system"],
        [],
    ]


def test_a_host_is_replaced_for_each_part_of_its_cloud_config_that_differs():
    booted = {"apt": "1", "ntp": "1", "runcmd": "1"}
    wanted = {"ntp": "1", "runcmd": "2", "swap": "1"}

    host = dataclasses.replace(make_host(), boot_config=booted)
    planned = dataclasses.replace(_PLANNED, boot_config=wanted)

    assert planned.list_differences(host) == [
        f"a change of {key} in hostConfig" for key in ("apt", "runcmd", "swap")
    ]
