"""The variable `PWD`, which a shell sets for Docker Compose, and a deployment does not have."""

import pytest

from azure_swarm import compose
from azure_swarm.engine_api import Service
from azure_swarm.migrations import format_4


@pytest.fixture
def convert(tmp_path):
    def convert(keys, rest="", after=None, **environment):
        file = tmp_path / "compose.yaml"
        file.write_text(f"services:\n  web: {{image: web, {keys}}}\n{rest}")
        project = compose.load([file], "st", environment=environment)
        specs = after.services.values() if after else ()

        def list_deployed(name):
            return [spec for spec in specs if spec["Name"] == name]

        format_4.keep_bind_mounts(project, list_deployed)
        compose.attach_local_files(project, list_deployed)
        return compose.convert(project)

    return convert


def list_sources(model, service="web"):
    return sorted(mount["Source"] for mount in Service(model.services[service]).mounts)


@pytest.mark.parametrize("version", ["", "version: '3.8'"])
@pytest.mark.parametrize(
    "mount",
    [
        "'${PWD}/rows:/x'",
        "$PWD/rows/:/x",
        "{type: bind, source: $PWD/rows, target: /x}",
    ],
)
def test_in_a_mount_it_is_the_projects_folder(convert, mount, version):
    assert convert(f"volumes: [{mount}]", version) == convert(
        "volumes: [./rows:/x]", version
    )


def test_in_an_included_file_it_is_still_the_projects_folder(convert, tmp_path):
    (tmp_path / "db").mkdir()
    (tmp_path / "db/db.yaml").write_text(
        "services: {db: {image: db, volumes: [$PWD/rows:/x]}}"
    )

    model = convert("init: true", "include: [db/db.yaml]")

    assert list_sources(model, "db") == ["st_folder.rows"]


def test_a_value_of_the_stack_wins(convert):
    assert list_sources(convert("volumes: [$PWD/rows:/x]", PWD="/srv")) == ["/srv/rows"]


def test_elsewhere_it_stays_empty(convert):
    keys = "environment: {A: $PWD/a}, volumes: [$PWD/cache, '/srv:$PWD/x']"

    assert convert(keys).services == convert(keys.replace("$PWD", "")).services


def test_another_path_is_refused_without_asking_for_a_value(convert):
    with pytest.raises(compose.KeyRefused, match="use a relative path") as refused:
        convert("env_file: [$PWD/.env]")

    assert refused.value.missing is None


def test_a_deployed_bind_mount_stays_and_is_shared_until_the_path_is_relative(convert):
    keys = "volumes: [$PWD/media/:/x]"
    deployed = convert(keys, PWD="")

    upgraded = convert(keys, f"  new: {{image: web, {keys}}}", after=deployed)
    edited = convert("volumes: [./media/:/x]", after=upgraded)

    assert upgraded.services["web"] == deployed.services["web"]
    assert list_sources(upgraded, "new") == ["/media/"]
    assert "keeps mounting /media/ of the hosts" in upgraded.warnings[0].reason
    assert list_sources(edited) == ["st_folder.media"]


def test_a_bind_mount_of_the_same_name_does_not_change_a_second_deployment(convert):
    keys = "volumes: [$PWD/media:/x, /media:/y]"
    first = convert(keys)

    assert list_sources(convert(keys, after=first)) == ["/media", "st_folder.media"]
