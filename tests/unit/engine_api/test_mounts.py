"""Which container paths get different storage when a service's mounts change."""

import pytest

from azure_swarm.engine_api import mounts


def _mount(source, target, subpath="", **driver):
    options = {"Subpath": subpath, "DriverConfig": {"Options": driver}}
    kind = "bind" if source.startswith("/") else "volume"
    return {"Type": kind, "Source": source, "Target": target, "VolumeOptions": options}


_DATA = _mount("data", "/data")
_SHARE = _mount("files", "/data", type="nfs", device=":/files", o="addr=nas")
_CASES = {
    "trailing slash": ([_DATA], [_mount("data", "/data/")], []),
    "read-only": ([_DATA], [_DATA | {"ReadOnly": True}], []),
    "similar prefix": ([_DATA], [_DATA, _mount("more", "/database")], []),
    "new source": ([_DATA], [_mount("other", "/data")], ["/data"]),
    "new target": ([_DATA], [_mount("data", "/other")], ["/data"]),
    "new subpath": ([_DATA], [_mount("data", "/data", "db")], ["/data"]),
    "hidden subfolder": ([_DATA], [_DATA, _mount("more", "/data/a")], ["/data/a"]),
    "same subfolder": ([_DATA], [_DATA, _mount("data", "/data/a", "a")], []),
    "parent folder": ([_mount("/srv/a/b", "/a/b")], [_mount("/srv/a", "/a")], []),
    "socket": ([_mount("/var/run/docker.sock", "/docker.sock")], [], []),
    "share with new options": (
        [_SHARE],
        [_mount("files2", "/data", type="nfs", device=":/files", o="addr=nas,soft")],
        [],
    ),
    "share on another server": (
        [_SHARE],
        [_mount("files2", "/data", type="nfs", device=":/files", o="addr=other")],
        ["/data"],
    ),
    "new device": (
        [_mount("pg", "/data", o="bind", device="/srv/a")],
        [_mount("pg", "/data", o="bind", device="/srv/b")],
        ["/data"],
    ),
    "share to volume": ([_SHARE], [_DATA], ["/data"]),
}


@pytest.mark.parametrize(("before", "after", "paths"), _CASES.values(), ids=_CASES)
def test_a_path_changes_if_it_shows_other_files(before, after, paths):
    changes = mounts.list_changes(mounts.replace({}, before), mounts.replace({}, after))

    assert [change.path for change in changes] == paths
