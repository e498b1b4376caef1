"""Files that users name: one that would block or never end is refused in one sentence,
wherever it is named.
"""

import os
import resource
import stat
import subprocess
import sys

import pytest

from azure_swarm import compose, operate, user_files
from azure_swarm.operate import settings_files
from tests import checkout, limits

ROOT = checkout.ROOT


@pytest.fixture(autouse=True)
def _bounds():
    with limits.bounded():
        yield


@pytest.fixture
def pipe(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    return tmp_path / "pipe"


@pytest.mark.parametrize(
    ("text", "refusal"),
    [
        (
            "configs: {c: {file: FILE}}",
            "compose.yaml:1: configs.c.file must be a readable file; got ",
        ),
        (
            "secrets: {c: {file: FILE}}",
            "compose.yaml:1: secrets.c.file must be a readable file; got ",
        ),
    ],
)
@pytest.mark.parametrize("file", ["pipe", "/dev/zero"])
def test_a_pipe_or_device_in_a_compose_file_is_refused(pipe, text, refusal, file):
    path = pipe.parent / "compose.yaml"
    path.write_text(text.replace("FILE", file))

    with pytest.raises(compose.ComposeError) as refused:
        compose.convert(compose.load([path], "st", environment={}, allow_outside=True))

    assert refusal in str(refused.value)
    assert str(refused.value).endswith(f"{pipe.parent / file}: Is a pipe or a device.")


def test_a_compose_file_that_is_a_pipe_is_refused(pipe):
    with pytest.raises(
        compose.FileError, match="pipe: the file cannot be read: Is a pipe or a device"
    ):
        compose.load([pipe], "st", environment={})


def test_settings_in_a_pipe_are_refused(tmp_path):
    (tmp_path / "Pulumi.yaml").write_text("name: notes")
    os.mkfifo(tmp_path / "Pulumi.dev.yaml")

    with pytest.raises(
        operate.ToolError, match=r"^Pulumi\.dev\.yaml: .* is a pipe or a device\.$"
    ):
        settings_files.read("dev", tmp_path)


def test_a_large_file_is_refused_without_reading_it_all(tmp_path):
    with (tmp_path / "large").open("wb") as file:
        file.truncate(2**40)

    with pytest.raises(OSError, match="Has more than 1048576 bytes"):
        user_files.read(tmp_path / "large")


def test_the_output_of_a_command_can_stand_for_a_file():
    command = (
        f"{sys.executable} -m azure_swarm.compose check --dialect spec <(echo "
        f"'services: {{a: {{image: x}}}}')"
    )

    done = subprocess.run(
        ["bash", "-c", command], cwd=ROOT, capture_output=True, text=True, check=False
    )

    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_a_file_is_replaced_whole_and_keeps_its_link_and_mode(tmp_path):
    (tmp_path / "repository").write_bytes("Büro\n".encode("latin-1"))
    (tmp_path / "repository").chmod(0o640)
    (tmp_path / "link").symlink_to("repository")
    with (tmp_path / "repository").open("rb") as opened:
        user_files.edit(tmp_path / "link", lambda content: b"new\n" + content)

        # Whoever has opened the old one reads all of it.
        assert opened.read() == "Büro\n".encode("latin-1")

    assert (tmp_path / "repository").read_bytes() == "new\nBüro\n".encode("latin-1")
    assert stat.S_IMODE((tmp_path / "repository").stat().st_mode) == 0o640
    assert sorted(file.name for file in tmp_path.iterdir()) == ["link", "repository"]


def test_a_newer_edit_is_never_lost(tmp_path):
    file = tmp_path / "config"
    edits = iter([b"first", b"second"])

    def change(content):
        file.write_bytes(next(edits, content))
        return content + b", changed"

    user_files.edit(file, change)

    assert file.read_bytes() == b"second, changed"


def test_a_full_disk_leaves_the_old_file(tmp_path):
    (tmp_path / "config").write_text("mine")

    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (5, before[1]))
    with pytest.raises(OSError, match="File too large"):
        user_files.edit(tmp_path / "config", lambda content: content + b" and more")
    resource.setrlimit(resource.RLIMIT_FSIZE, before)

    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {
        "config": "mine"
    }


def test_a_colleagues_file_stays_with_the_group(tmp_path, monkeypatch):
    groups = []

    def give(_descriptor, user, group):
        if user != -1:
            raise PermissionError
        groups.append(group)

    monkeypatch.setattr("os.fchown", give)
    (tmp_path / "config").write_text("ours")

    user_files.edit(tmp_path / "config", lambda content: content + b", changed")

    assert (tmp_path / "config").read_text() == "ours, changed"
    assert groups == [(tmp_path / "config").stat().st_gid]
