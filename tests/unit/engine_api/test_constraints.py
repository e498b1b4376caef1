"""Which nodes satisfy a placement constraint, and which mounts keep data on their disks."""

import pytest

from azure_swarm.engine_api import constraints
from tests.doubles.api_objects import make_node


@pytest.mark.parametrize(
    ("constraint", "satisfied"),
    [
        ("node.id==n1", True),
        ("node.id!=n1", False),
        ("node.id!=n2", True),
        ("node.role == worker", True),
        ("node.role==manager", False),
        ("node.hostname==HOST-N1", True),
        ("node.platform.os==linux", True),
        ("node.platform.arch==aarch64", False),
        ("node.platform.arch==x86_64", True),
        ("node.labels.disk==ssd", True),
        ("node.labels.zone!=1", True),
        ("engine.labels.gpu==yes", True),
        ("engine.labels.cpu==yes", False),
        ("node.unheard==x", False),
        ("what is this", True),
    ],
)
def test_a_node_satisfies_a_constraint(constraint, satisfied):
    assert (
        constraints.satisfies(make_node(Labels={"disk": "ssd"}), constraint)
        is satisfied
    )


def test_a_node_without_a_description_satisfies_nothing():
    node = {"ID": "n", "Spec": {"Role": "worker"}, "Description": None}

    assert constraints.satisfies(node, "node.hostname==x") is False
    assert constraints.satisfies(node, "engine.labels.a==x") is False
    assert constraints.satisfies(node, "node.labels.a==x") is False


def _mount_volume(**options):
    return {
        "Type": "volume",
        "Source": "data",
        "VolumeOptions": {"DriverConfig": {"Options": options}},
    }


@pytest.mark.parametrize(
    ("mount", "data"),
    [
        ({"Type": "volume", "Source": "data"}, ["data"]),
        ({"Type": "volume", "Source": "data", "ReadOnly": True}, ["data"]),
        ({"Type": "volume", "Target": "/anonymous"}, []),
        (
            {
                "Type": "volume",
                "Source": "data",
                "VolumeOptions": {"DriverConfig": {"Name": "rexray"}},
            },
            [],
        ),
        (_mount_volume(type="none", o="bind", device="/srv/pg"), ["data"]),
        (_mount_volume(o="uid=999,rbind", device="/srv/pg"), ["data"]),
        (_mount_volume(type="none", o="bind", device="/run/lock"), []),
        (_mount_volume(type="ext4", device="/dev/sdc"), ["data"]),
        (_mount_volume(o="size=10g"), ["data"]),
        (_mount_volume(type="tmpfs", device="tmpfs", o="size=10m"), []),
        (_mount_volume(type="tmpfs"), []),
        (_mount_volume(type="nfs", o="addr=10.0.0.9,rw", device=":/export"), []),
        (_mount_volume(type="cifs", o="username=u", device="//files/share"), []),
        ({"Type": "tmpfs", "Target": "/run"}, []),
        ({"Type": "bind", "Source": "/srv/pg"}, ["/srv/pg"]),
        ({"Type": "bind", "Source": "/srv/../srv/pg/"}, ["/srv/pg"]),
        ({"Type": "bind", "Source": "/srv/pg", "ReadOnly": True}, []),
        ({"Type": "bind", "Source": "/etc/letsencrypt"}, ["/etc/letsencrypt"]),
        ({"Type": "bind", "Source": "/var/log/nginx"}, ["/var/log/nginx"]),
        (
            {"Type": "bind", "Source": "/var/lib/docker/volumes/data/_data"},
            ["/var/lib/docker/volumes/data/_data"],
        ),
        (
            {"Type": "bind", "Source": "/usr/local/share/data"},
            ["/usr/local/share/data"],
        ),
        ({"Type": "bind", "Source": "/tmpdata"}, ["/tmpdata"]),
        *(
            ({"Type": "bind", "Source": source}, [])
            for source in (
                *(
                    "/",
                    "/dev/net/tun",
                    "/etc/localtime",
                    "/etc/timezone",
                    "/lib/modules",
                    "/proc",
                    "/run/udev",
                ),
                *(
                    "/sys/fs/cgroup",
                    "/tmp",
                    "/tmp/.X11-unix",
                    "/var/lib/docker/volumes",
                    "/var/log",
                ),
                *("/var/run/docker.sock", "/usr/share/zoneinfo/UTC"),
            )
        ),
    ],
    ids=str,
)
def test_data_on_the_disk_of_a_node_is_found(mount, data):
    assert (
        constraints.list_local_volumes(
            {"TaskTemplate": {"ContainerSpec": {"Mounts": [mount]}}}
        )
        == data
    )
