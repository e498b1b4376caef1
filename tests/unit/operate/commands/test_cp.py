"""The rules of `cp`, on real files. tests/installed/test_migration.py copies to a real host."""

import io
import os
import pathlib
import subprocess
import tarfile

import pytest

from azure_swarm import operate
from azure_swarm.cli import parsing
from azure_swarm.cli.commands import cp
from azure_swarm.operate.access import archives, remote_paths, transfers
from tests.doubles.fake_pulumi import open_stack
from tests.unit.operate.commands import test_run, test_sessions
from tests.unit.operate.commands.test_restart_and_unlock import connect_to

home = test_sessions.home
provider = test_run.provider
_MOUNTS = [
    {"Type": "volume", "Source": "shop_data", "Target": "/data"},
    {
        "Type": "volume",
        "Source": "shop_media",
        "Target": "/data/media",
        "VolumeOptions": {"Subpath": "web"},
    },
]
_SPEC = {
    "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1", "Mounts": _MOUNTS}}
}


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    os.makedirs("from/sub")
    os.mkdir("to", 0o750)
    pathlib.Path("from/sub/file").write_bytes(bytes(range(256)) * 8)


def pack(source):
    stream = io.BytesIO()
    archives.pack(stream, source, os.path.basename(source), False)
    return stream.getvalue()


def extract(data, destination, name="."):
    archives.Extraction(False).run(io.BytesIO(data), destination, name)


def list_copied():
    return [str(path) for path in pathlib.Path("to").rglob("*") if path.is_file()]


@pytest.mark.parametrize(
    ("source", "destination", "copied"),
    [
        ("from", "to", "to/from/sub/file"),
        ("from", "to/new", "to/new/sub/file"),
        ("from/.", "to", "to/sub/file"),
        ("from/.", "to/new/", "to/new/sub/file"),
        ("from/sub/file", "to/", "to/file"),
        ("from/sub/file", "to/new", "to/new"),
    ],
)
def test_paths_follow_the_rules_of_docker_cp(source, destination, copied):
    extract(pack(source), destination, os.path.basename(source))

    assert list_copied() == [copied]
    assert pathlib.Path(copied).read_bytes() == bytes(range(256)) * 8
    assert os.stat("to").st_mode & 0o777 == 0o750


@pytest.mark.parametrize("destination", ["to/new/", "to/new/file"])
def test_a_missing_folder_is_refused(destination):
    with pytest.raises(OSError, match=r"to/new/? does not exist"):
        extract(pack("from/sub/file"), destination, "file")

    assert os.listdir("to") == []


# The folder's header ends at byte 512, and the file's header at byte 1024.
@pytest.mark.parametrize("length", [0, 512, 700, 1024, 2000])
def test_a_truncated_stream_fails_and_keeps_the_previous_file(length):
    pathlib.Path("to/file").write_text("previous")

    with pytest.raises(tarfile.ReadError):
        extract(pack("from/sub/.")[:length], "to")

    assert list_copied() == ["to/file"]
    assert pathlib.Path("to/file").read_text() == "previous"


def test_a_compressed_stream_of_tar_keeps_links_modes_and_times():
    script = "cd from; chmod 640 sub/file; touch -d @5 sub/file; ln sub/file hard; ln -s hard soft"
    data = subprocess.check_output(f"{script}; tar -cz sub/file hard soft", shell=True)

    extract(data, "to")

    status = os.stat("to/hard")
    assert (status.st_mode & 0o777, status.st_mtime, status.st_nlink) == (0o640, 5, 2)
    assert os.readlink("to/soft") == "hard"


@pytest.mark.parametrize(
    ("entry", "message"),
    [("../from/new", "outside the destination"), ("link/new", "symbolic link")],
)
def test_nothing_is_written_outside_the_destination(entry, message):
    os.symlink("../from", "to/link")

    with pytest.raises(OSError, match=message):
        extract(tarfile.TarInfo(entry).tobuf() + bytes(1024), "to")

    assert os.listdir("from") == ["sub"]


@pytest.mark.skipif(os.geteuid() != 0, reason="Only root can change owners.")
@pytest.mark.parametrize(
    ("folder", "keeps_owner", "owner", "expected"),
    [
        (33, False, None, 33),
        (0, False, None, 70),
        (33, True, None, 1000),
        (33, True, (5, 5), 5),
    ],
)
def test_only_new_files_get_an_owner(folder, keeps_owner, owner, expected):
    subprocess.run(["chown", "-R", "1000", "from"], check=True)
    os.chown("to", folder, folder)
    extraction = archives.Extraction(keeps_owner, owner, user=(70, 70))

    extraction.run(io.BytesIO(pack("from/.")), "to", ".")

    owners = [os.stat(path).st_uid for path in ("to", "to/sub", "to/sub/file")]
    assert owners == [folder, expected, expected]


def test_a_long_copy_shows_its_progress(monkeypatch, capsys):
    with monkeypatch.context() as patch:
        patch.setattr(transfers.time, "monotonic", lambda: -10)
        stream = transfers._Progress(io.BytesIO())

    stream.write(bytes(2_000_000))

    assert capsys.readouterr().err == "Copying: 2.00 MB\n"


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/data/media2/", ("shop_data", "/media2/")),
        ("/data/media/a", ("shop_media", "/web/a")),
    ],
)
def test_a_path_belongs_to_the_innermost_volume(path, expected):
    assert remote_paths.require_volume(_SPEC, path, "") == expected


@pytest.fixture
def list_targets(provider, monkeypatch):
    """Return a function that runs `cp` on four replicas on three hosts, without a transfer."""
    spec = {**_SPEC, "Mode": {"Replicated": {"Replicas": 4}}}
    provider.create("Service", {"name": "shop_web", "spec": spec})
    stack = open_stack(test_sessions.make_stack(), connect=connect_to(provider))
    targets = []
    monkeypatch.setattr(transfers.Transfer, "upload", lambda _, to: targets.append(to))

    def call(line):
        options = parsing.parse("azure-swarm", "cp", line.split())
        for shared in ("stack", "cloud", "cluster", "admit"):
            del options[shared]
        cp.run(stack, **options)
        assert stack.pulumi.exports == [True]
        return targets

    return call


@pytest.mark.parametrize(
    ("line", "count"),
    [
        ("from web:/tmp", 4),
        ("-aL --all from shop_web:data", 3),
        ("--index 2 - web:/data", 1),
    ],
)
def test_each_separate_copy_of_a_path_is_written_once(list_targets, line, count):
    assert len(list_targets(line)) == count


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("from to", "needs one local path"),
        ("web:/a web:/b", "needs one local path"),
        ("from to web:/a", "needs one local path"),
        ("./a:b web:/a", "existing file or folder; got './a:b'"),
        ("from wbe:/a", r"\(shop_data, shop_media, shop_web\); got 'wbe'"),
        ("--chown www from web:/a", "numeric UID:GID"),
        ("--index x from web:/a", "a replica's number"),
        ("--index 5 from web:/a", "a running replica of web"),
        ("--from latest from web:/a", "destination must be a local path"),
        ("- web:/data", "Select it with --index"),
    ],
)
def test_bad_arguments_are_refused(list_targets, line, message):
    with pytest.raises(operate.ToolError, match=message):
        list_targets(line)


def test_a_folder_with_another_mount_inside_is_not_read_from_one_volume():
    with pytest.raises(
        operate.ToolError, match="contains another mount at /data/media"
    ):
        remote_paths.require_volume(_SPEC, "/data", "backups contain only volumes")
