"""Writable mounts of folders beside the compose file."""

import re
import subprocess

import pytest

from azure_swarm import compose
from azure_swarm.engine_api import disk


def _convert(folder, volumes, rest="", **options):
    text = f"services:\n  a: {{image: nginx, volumes: [{volumes}]}}\n{rest}"
    (folder / "compose.yaml").write_text(text, encoding="utf-8")
    project = compose.load([folder / "compose.yaml"], "st", environment={}, **options)
    compose.attach_local_files(project)
    return compose.convert(project)


def _list_mounts(spec, service="a"):
    return spec.services[service]["TaskTemplate"]["ContainerSpec"]["Mounts"]


def _write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content)


def _git(folder, *arguments):
    subprocess.run(["git", *arguments], cwd=folder, check=True, capture_output=True)


@pytest.fixture
def clone(tmp_path):
    _git(tmp_path, "init")
    return tmp_path


@pytest.mark.parametrize(
    "volume",
    [
        "./data/rows:/x",
        "./data/rows/:/x:rw",
        "./other/../data/rows:/x:rshared",
        "'${ROWS:-./data/rows}:/x'",
        "{type: bind, source: data/rows, target: /x}",
    ],
)
def test_a_missing_folder_is_an_ordinary_named_volume(tmp_path, volume):
    named = _convert(tmp_path, "folder.data.rows:/x", "volumes: {folder.data.rows: {}}")

    spec = _convert(tmp_path, volume)

    assert (spec.services, spec.volumes) == (named.services, named.volumes)
    assert disk.list_volumes(spec.services["a"]) == ["st_folder.data.rows"]
    assert [notice.reason for notice in spec.warnings] == [
        "becomes the named volume st_folder.data.rows. "
        "Files in the local folder data/rows are not copied to it"
    ]


@pytest.mark.parametrize(
    "ignoring",
    [
        {".gitignore": "data"},
        {".gitignore": "data/rows/*\n!.gitkeep", "data/rows/.gitkeep": ""},
        {"data/rows/.gitignore": "*\n!.gitignore"},
    ],
)
def test_files_that_git_ignores_change_nothing(clone, ignoring):
    fresh = _convert(clone, "./data/rows:/x")
    _write(clone, ignoring | {"data/rows/base/1": "rows"})
    _git(clone, "add", ".")

    assert _convert(clone, "./data/rows:/x") == fresh


@pytest.mark.parametrize("closed", ["data", "data/rows"])
def test_a_folder_that_only_the_container_can_read_changes_nothing(clone, closed):
    fresh = _convert(clone, "./data/rows:/x")
    _write(clone, {".gitignore": "data", "data/rows/base/1": "rows"})
    (clone / closed).chmod(0)

    spec = _convert(clone, "./data/rows:/x")

    (clone / closed).chmod(0o700)
    assert spec == fresh


@pytest.mark.parametrize(
    ("ignored", "added"),
    [("", "."), ("", ".gitignore"), ("data", "data/a"), ("*", ".gitignore")],
    ids=["tracked", "not yet tracked", "tracked by force", "all is ignored"],
)
def test_a_folder_with_files_of_the_project_is_refused(clone, ignored, added):
    _write(clone, {".gitignore": ignored, "data/a": "a"})
    _git(clone, "add", "--force", added)

    with pytest.raises(compose.KeyRefused, match="must not be a writable"):
        _convert(clone, "./data:/x")


def test_without_git_only_a_folder_with_files_is_refused(clone, monkeypatch):
    _write(clone, {".gitignore": "data", "data/a": "a", "empty/.gitkeep": ""})
    monkeypatch.setenv("PATH", "")

    with pytest.raises(
        compose.KeyRefused, match=r"volumes\[2\] must not be a writable"
    ):
        _convert(clone, "./gone:/x, ./empty:/y, ./data:/z")


@pytest.mark.parametrize(
    "volume",
    ["./a.conf:/x", "./conf:/etc/a.yaml", "./Caddyfile:/x", "./.env:/x", "./.npmrc:/x"],
)
def test_a_missing_file_is_refused(tmp_path, volume):
    with pytest.raises(compose.KeyRefused, match="does not exist"):
        _convert(tmp_path, volume)


def test_a_folder_outside_the_project_is_refused(tmp_path):
    with pytest.raises(compose.KeyRefused, match="must be a path inside"):
        _convert(tmp_path, "../gone:/x")


def test_each_folder_has_a_plain_name_of_its_own(tmp_path):
    long = "x" * 200
    sources = ["data", "./data", "../data", "./.data", "./a/d", "./a.d", "./a d"]
    sources += ["./a-d", "./a.org/", "./pg-17.2", "./äö", "./öä"]
    sources += [f"./{long}/{long}", f"./{long}/{long}y"]
    volumes = [f"'{source}:/to{index}'" for index, source in enumerate(sources)]

    spec = _convert(
        tmp_path, ", ".join(volumes), "volumes: {data: {}}", allow_outside=True
    )

    names = disk.list_volumes(spec.services["a"])
    assert len(names) == len(sources)
    assert all(re.fullmatch(r"st_[\w.-]{1,120}", name, re.ASCII) for name in names)


def test_the_name_with_a_hash_never_changes(tmp_path):
    [mount] = _list_mounts(_convert(tmp_path, "./conf.d:/x"))

    assert mount["Source"] == "st_folder.conf.d..885d5e4f"


@pytest.mark.parametrize("declared", ["folder.data: {}", "v: {name: st_folder.data}"])
def test_the_name_of_a_declared_volume_is_refused(tmp_path, declared):
    with pytest.raises(compose.KeyRefused, match="Mount that volume instead"):
        _convert(tmp_path, "./data:/x", f"volumes: {{{declared}}}")


def test_writers_and_readers_of_a_folder_share_its_volume(tmp_path):
    writers = "  b: &b {image: x, volumes: ['./data:/y']}\n  c: *b"

    spec = _convert(tmp_path, "./data:/x:ro", writers)

    mounts = [_list_mounts(spec, service)[0] for service in "abc"]
    assert {mount["Source"] for mount in mounts} == {"st_folder.data"}
    assert [mount.get("ReadOnly") for mount in mounts] == [True, None, None]
    assert len(spec.warnings) == 1


def test_a_folder_inside_another_is_said_to_share_no_files(tmp_path):
    spec = _convert(tmp_path, "./data/logs:/y, ./data:/x")

    assert [notice.reason for notice in spec.warnings if "share" in notice.reason] == [
        "does not share its files with the folder data, "
        "which becomes the volume st_folder.data"
    ]


@pytest.mark.parametrize(
    "volumes", ["./data:/x, ./data/public:/y:ro", "./data/cache:/x, ./data:/y:ro"]
)
def test_what_travels_must_not_overlap_a_folder_for_data(clone, volumes):
    _write(clone, {".gitignore": "data", "data/public/a": "a"})

    with pytest.raises(compose.KeyRefused, match=r"volumes\[1\] must not overlap"):
        _convert(clone, volumes)
