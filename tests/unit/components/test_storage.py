"""What a `Cluster` makes of the mounts of an ordinary compose file, new or running."""

import dataclasses

import pulumi
import pytest
import yaml

from azure_swarm import AccessOptions, Cluster, HostPlan, make_plan, testing
from azure_swarm.components import inputs, last_update
from azure_swarm.components.host.plan_options import PlanOptions
from azure_swarm.engine_api import Service, disk

_DB = {"image": "box", "volumes": ["data:/data"]}
_UNNAMED = {"image": "box", "volumes": ["/var/lib/mysql", "/app/node_modules"]}
_START_FIRST = {"update_config": {"order": "start-first"}}
_VOLUME = {"Type": "volume", "Source": "app_data", "Target": "/data"}
_HOSTS = PlanOptions(host_labels={"worker-1": {"db": "true"}}).hosts
_DISK = "azure-native:compute:Disk"


class Program:
    """A cluster with one service, and the state that the last update has left."""

    def __init__(self, folder, monkeypatch):
        self._file = folder / "compose.yaml"
        self.state = []
        self.warnings = []
        self.notes = []
        monkeypatch.setattr(last_update, "read_resources", lambda: self.state)
        monkeypatch.setattr(pulumi, "warn", lambda text, *_: self.warnings.append(text))
        monkeypatch.setattr(pulumi, "info", lambda text, *_: self.notes.append(text))

    def runs(self, mount):
        spec = {"TaskTemplate": {"ContainerSpec": {"Mounts": [mount]}}}
        self.state.append(("swarm:index:Service", {"name": "app_db", "spec": spec}))

    def has_disk(self, gib=64):
        self.state.append((_DISK, {"name": "volumes", "diskSizeGB": gib}))

    def deploy(self, service, *, deploy=None, failing=(), **args):
        content = {"services": {"db": {**service, "deploy": deploy or {}}}}
        if "data:/data" in str(service):
            content["volumes"] = {"data": {}, "more": {}}
        self._file.write_text(yaml.safe_dump(content))
        args |= {
            "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
            "applications": {"app": str(self._file)},
        }
        self.deployed = testing.deploy(lambda: Cluster("", args), failing=failing)
        self.warnings = [text for text in self.warnings if "no effect" not in text]
        return self.deployed.one("swarm:index:Service").inputs["spec"]


@pytest.fixture
def program(tmp_path, monkeypatch):
    return Program(tmp_path, monkeypatch)


@pytest.mark.parametrize("args", [{}, {"hosts": make_plan(workers=2)}], ids=len)
def test_a_cluster_without_the_label_gives_the_disk_to_its_first_host(program, args):
    spec = program.deploy(_DB, **args)

    assert disk.follows(spec)
    host = program.deployed.one("swarm:index:AttachedDisk").inputs["host"]
    assert host.startswith("manager-0-")
    assert program.warnings == []


@pytest.mark.parametrize("service", [{"image": "box"}, _DB], ids=["none", "replicas"])
def test_a_cluster_without_volumes_for_the_disk_labels_no_host(program, service):
    program.deploy(service, deploy={"replicas": 2})

    assert "labels" not in program.deployed.one("swarm:index:SwarmNode").inputs


def test_a_cluster_that_runs_without_a_disk_is_told_how_to_get_one(program):
    program.runs(_VOLUME)

    assert not disk.follows(program.deploy(_DB))
    assert program.warnings == [
        "ComposeStack 'app': service 'db' keeps volume 'app_data' on its host, "
        "without backups, since there is no data disk. "
        'To change that, give exactly one HostPlan the labels {"storage": "true"}.'
    ]


def test_a_volume_without_a_name_gets_one_on_the_disk_but_a_cache_does_not(program):
    spec = program.deploy(_UNNAMED)

    assert disk.follows(spec)
    sources = {mount["Target"]: mount.get("Source") for mount in Service(spec).mounts}
    assert sources == {
        "/var/lib/mysql": "app_db.var.lib.mysql",
        "/app/node_modules": None,
    }


def test_paths_that_look_alike_get_different_volumes(program):
    spec = program.deploy({"image": "box", "volumes": ["/a/b", "/a.b", "/a-b", "/ä/b"]})

    assert len(disk.list_volumes(spec)) == 4


def test_volumes_without_a_name_tie_no_replicas_to_one_host(program):
    assert not disk.follows(program.deploy(_UNNAMED, deploy={"replicas": 2}))
    assert program.warnings == [
        "ComposeStack 'app': service 'db' begins each task with empty volume at "
        "/var/lib/mysql, since it is an anonymous volume. To change that, "
        "mount a named volume at that path (the current files are not copied)."
    ]


def test_a_running_task_keeps_its_volume_without_a_name(program):
    program.runs({"Type": "volume", "Target": "/var/lib/mysql"})

    assert disk.list_volumes(program.deploy(_UNNAMED)) == []
    assert "begins each task with empty volume at /var/lib/mysql" in program.warnings[0]


def test_a_volume_keeps_the_name_that_it_got_when_replicas_come(program):
    name = "app_db.var.lib.mysql"
    program.runs({"Type": "volume", "Source": name, "Target": "/var/lib/mysql"})

    assert disk.list_volumes(program.deploy(_UNNAMED, deploy={"replicas": 2})) == [name]


def test_the_only_writer_of_a_volume_stops_first(program):
    spec = program.deploy(_DB, deploy=_START_FIRST, hosts=_HOSTS)

    assert disk.follows(spec)
    assert spec["UpdateConfig"]["Order"] == "stop-first"
    assert program.warnings[0].startswith("Service 'app_db' gets 'order: stop-first'")


def test_a_reader_still_starts_first(program):
    reader = {"image": "box", "volumes": ["data:/data:ro"]}

    spec = program.deploy(reader, deploy=_START_FIRST)

    assert spec["UpdateConfig"]["Order"] == "start-first"
    assert program.warnings == []


def test_a_service_that_runs_with_start_first_keeps_its_volume_on_its_host(program):
    program.runs(_VOLUME)

    spec = program.deploy(_DB, deploy=_START_FIRST, hosts=_HOSTS)

    assert not disk.follows(spec)
    assert spec["UpdateConfig"]["Order"] == "stop-first"
    assert program.warnings[0].endswith("To change that, write 'order: stop-first'.")


def test_a_database_that_only_one_other_host_suits_is_said_to_be_in_no_backup(program):
    placement = {"constraints": ["node.labels.db == true"]}

    program.deploy(_DB, deploy={"placement": placement}, hosts=_HOSTS)

    (warning,) = program.warnings
    assert "keeps volume 'app_data' on its host, without backups" in warning


def test_replicas_are_told_how_to_share_all_their_volumes(program):
    both = {"image": "box", "volumes": ["data:/data", "more:/more"]}

    program.deploy(both, deploy={"replicas": 2}, hosts=_HOSTS)

    (warning,) = program.warnings
    assert "separate files in volumes 'app_data', 'app_more' on each host" in warning
    assert warning.endswith("by adding the constraint 'node.labels.storage == true'.")


def test_an_update_that_would_find_no_room_is_foreseen(program):
    full = {"replicas": 3, "placement": {"max_replicas_per_node": 1}, **_START_FIRST}

    program.deploy({"image": "box"}, deploy=full, hosts=_HOSTS)

    (warning,) = program.warnings
    assert "start-first update would wait forever for capacity. Raise" in warning


def test_the_storage_host_is_not_protected_once_there_is_a_disk(program):
    program.has_disk()
    hosts = [HostPlan("store", labels={"storage": "true"})]

    program.deploy({"image": "box"}, hosts=hosts, protect=True)

    machines = program.deployed.all("azure-native:compute:VirtualMachine")
    assert [machine.protect for machine in machines] == [False, False]


def test_a_drain_of_the_storage_host_is_refused_in_the_words_of_the_settings(program):
    hosts = [dataclasses.replace(_HOSTS[0], drained=True), *_HOSTS[1:]]

    with pytest.raises(inputs.ComponentError) as refused:
        program.deploy(_DB, hosts=hosts)

    assert str(refused.value) == (
        "Host 'manager-0' cannot be drained while it stores the volumes of app_db. "
        "Choose another storageHost in the same update."
    )


def test_a_disk_does_not_grow_past_what_azure_allows(program):
    program.has_disk(4_000)

    with pytest.raises(
        inputs.ComponentError, match="at most 4095, because Azure cannot grow an"
    ):
        program.deploy(_DB, storage_disk_gib=4_096)


def _map_sources(spec):
    return {mount["Target"]: mount.get("Source") for mount in Service(spec).mounts}


def test_a_known_database_keeps_its_data_below_a_mount_that_is_too_high(program):
    volumes = ["data:/data", "more:/var/lib/postgresql"]

    spec = program.deploy({"image": "postgres:16", "volumes": volumes})

    sources = _map_sources(spec)
    assert sources["/var/lib/postgresql/data"] == "app_db.var.lib.postgresql.data"
    assert disk.follows(spec)


def test_an_upgrade_only_warns_of_the_image_volume_of_a_running_service(program):
    program.runs(_VOLUME)

    spec = program.deploy({**_DB, "image": "postgres:17"}, hosts=_HOSTS)

    assert _map_sources(spec) == {"/data": "app_data"}
    assert "empty volume at /var/lib/postgresql/data" in program.warnings[-1]


def test_an_anonymous_volume_that_is_kept_is_announced(program):
    program.deploy({"image": "box", "volumes": ["/app/public"]})

    (note,) = [text for text in program.notes if "anonymous" in text]
    assert program.warnings == []
    assert note.endswith(
        "has an anonymous volume at /app/public, which becomes the named volume "
        "app_db.app.public. It keeps its files across releases, and hides those of newer "
        "images. To start each task with the image's files instead, add "
        "'azure-swarm.ephemeral: /app/public' to the service's deploy.labels "
        "(or append ',/app/public' if that label exists)."
    )


def test_an_anonymous_volume_that_changes_a_running_service_is_a_warning(program):
    program.runs(_VOLUME)

    program.deploy({**_DB, "volumes": ["data:/data", "/app/public"]}, hosts=_HOSTS)

    assert "has an anonymous volume at /app/public" in "".join(program.warnings)


def test_a_relative_ephemeral_path_is_refused(program):
    labels = {"azure-swarm.ephemeral": "/tmp, public"}

    with pytest.raises(
        inputs.ComponentError, match="absolute paths separated by commas"
    ):
        program.deploy({"image": "box"}, deploy={"labels": labels})


@pytest.mark.parametrize("is_deployed", [False, True])
def test_a_local_folder_is_read_only_unless_it_runs_writable(
    program, tmp_path, is_deployed
):
    (tmp_path / "conf").mkdir()
    (tmp_path / "conf/site").write_text("text")
    if is_deployed:
        program.runs({"Type": "tmpfs", "Target": "/conf"})

    spec = program.deploy({"image": "box", "volumes": ["./conf:/conf:ro"]})

    assert Service(spec).mounts[0].get("ReadOnly", False) is not is_deployed
