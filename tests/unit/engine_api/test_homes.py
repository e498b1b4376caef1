"""Where each mount keeps its data."""

import pytest

from azure_swarm.engine_api import disk, homes

_TIE = {"Constraints": ["node.labels.storage == true"]}


def make_spec(mount, placement=None, **more):
    template = {"ContainerSpec": {"Mounts": [mount]}, "Placement": placement}
    return {"TaskTemplate": template, **more}


def volume(name="data", driver="local", **options):
    config = {"DriverConfig": {"Name": driver, "Options": options}}
    return {"Type": "volume", "Source": name, "VolumeOptions": config}


def folder(source):
    return {"Type": "bind", "Source": source}


def unnamed(target):
    return {"Type": "volume", "Target": target}


@pytest.mark.parametrize(
    ("mount", "data"),
    [
        (volume(), "data"),
        (volume() | {"ReadOnly": True}, "data"),
        (volume("data-{{.Task.Slot}}"), "data-{{.Task.Slot}}"),
        (volume(type="none", o="bind", device="/srv/pg"), "data"),
        (volume(o="uid=999,rbind", device="/srv/pg"), "data"),
        (volume(type="ext4", device="/dev/sdc"), "data"),
        (volume(o="size=10g"), "data"),
        (folder("/srv/pg"), "/srv/pg"),
        (folder("/srv/../srv/pg/"), "/srv/pg"),
        (folder("/etc/letsencrypt"), "/etc/letsencrypt"),
        (folder("/var/log/nginx"), "/var/log/nginx"),
        (folder("/var/lib/docker/volumes/a/_data"), "/var/lib/docker/volumes/a/_data"),
        (folder("/usr/local/share/data"), "/usr/local/share/data"),
        (folder("/tmpdata"), "/tmpdata"),
    ],
    ids=str,
)
def test_data_on_a_host_is_at_risk(mount, data):
    (home,) = homes.list_at_risk(make_spec(mount))

    assert (home.kind, home.data) == (homes.Kind.HOST, data)


@pytest.mark.parametrize(
    ("mount", "kind"),
    [
        (volume(type="none", o="bind", device=f"{disk.FOLDER}/data"), "disk"),
        (volume(driver="rexray"), "share"),
        (volume(type="nfs", o="addr=10.0.0.9,rw", device=":/export"), "share"),
        (volume(type="cifs", o="username=u", device="//files/share"), "share"),
        (volume(type="none", o="bind", device="/run/lock"), "nowhere"),
        (volume(type="tmpfs", device="tmpfs", o="size=10m"), "nowhere"),
        (volume(type="tmpfs"), "nowhere"),
        ({"Type": "tmpfs", "Target": "/run"}, "nowhere"),
        (unnamed("/app/node_modules"), "nowhere"),
        (unnamed("/var/cache/nginx"), "nowhere"),
        (unnamed("/app/.next/"), "nowhere"),
        (folder("/"), "nowhere"),
        (folder("/dev/net/tun"), "nowhere"),
        (folder("/etc/localtime"), "nowhere"),
        (folder("/etc/timezone"), "nowhere"),
        (folder("/lib/modules"), "nowhere"),
        (folder("/proc"), "nowhere"),
        (folder("/run/udev"), "nowhere"),
        (folder("/sys/fs/cgroup"), "nowhere"),
        (folder("/tmp"), "nowhere"),
        (folder("/tmp/.X11-unix"), "nowhere"),
        (folder("/var/lib/docker/volumes"), "nowhere"),
        (folder("/var/log"), "nowhere"),
        (folder("/var/run/docker.sock"), "nowhere"),
        (folder("/usr/share/zoneinfo/UTC"), "nowhere"),
    ],
    ids=str,
)
def test_other_data_is_kept_or_not_meant_to_be(mount, kind):
    spec = make_spec(mount)

    assert [home.kind.value for home in homes.list_homes(spec)] == [kind]
    assert homes.list_at_risk(spec) == []


@pytest.mark.parametrize("target", ["/var/lib/postgresql/data", "/opt/vendor/data"])
def test_a_volume_without_a_name_is_at_risk_unless_it_is_a_cache(target):
    (home,) = homes.list_at_risk(make_spec(unnamed(target)))

    assert (home.kind, home.title) == (homes.Kind.NOWHERE, f"the volume at {target}")


def test_a_folder_that_is_only_read_has_no_home():
    assert homes.list_homes(make_spec(folder("/srv/pg") | {"ReadOnly": True})) == []


@pytest.mark.parametrize(
    ("mode", "placement", "can_follow"),
    [
        ({"Replicated": {}}, None, True),
        ({"Replicated": {"Replicas": 3}}, None, False),
        ({"Replicated": {"Replicas": 3}}, _TIE, True),
        ({"Global": {}}, _TIE, False),
        ({"GlobalJob": {}}, None, False),
        ({"ReplicatedJob": {}}, None, True),
        ({"ReplicatedJob": {"TotalCompletions": 3}}, None, True),
        ({"ReplicatedJob": {"MaxConcurrent": 2}}, None, False),
    ],
    ids=str,
)
def test_several_tasks_follow_the_disk_only_if_they_ask(mode, placement, can_follow):
    spec = make_spec(volume(), placement, Mode=mode)

    assert homes.can_follow_disk(spec) is can_follow
