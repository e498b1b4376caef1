"""The line of requirements.txt that installs azure-swarm."""

import hashlib
import json

import pytest
from packaging import requirements

from azure_swarm import hints, operate
from azure_swarm.scaffold import pins

GIT = {"vcs_info": {"vcs": "git", "commit_id": "abc", "requested_revision": "main"}}
HASHED = {"archive_info": {"hashes": {"sha256": "0f"}}}


@pytest.fixture
def metadata(tmp_path, monkeypatch):
    """The folder in which pip describes an installed azure-swarm."""
    folder = tmp_path / "azure_swarm-1.dist-info"
    folder.mkdir()
    (folder / "METADATA").write_text("Name: azure-swarm\nVersion: 1\n")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(hints, "IS_CHECKOUT", False)
    return folder


@pytest.mark.parametrize(
    ("url", "more", "pinned", "warning"),
    [
        ("https://example.org/a.git", GIT, "git+https://example.org/a.git@abc", None),
        ("ssh://git@example.org/a", GIT, "git+ssh://git@example.org/a@abc", None),
        (
            "https://me:token@example.org/a",
            GIT,
            "git+https://example.org/a@abc",
            "credentials",
        ),
        ("file:///src/a", GIT, "git+file://localhost/src/a@abc", "teammates"),
        ("file:///src/a", {"dir_info": {}}, "file:///src/a", "teammates"),
        (
            "https://example.org/a.whl?sig=token",
            HASHED,
            "https://example.org/a.whl#sha256=0f",
            "credentials",
        ),
        (
            "https://example.org/a.zip",
            {**HASHED, "subdirectory": "b"},
            "https://example.org/a.zip#sha256=0f&subdirectory=b",
            None,
        ),
    ],
)
def test_the_pin_is_what_was_installed(metadata, url, more, pinned, warning):
    (metadata / "direct_url.json").write_text(json.dumps({"url": url, **more}))

    line, warnings = pins.make_requirement("", metadata)

    assert requirements.Requirement(line).url == pinned
    assert [warning in text for text in warnings] == ([True] if warning else [])


@pytest.mark.parametrize("given", ["", "azure-swarm", "azure-swarm==1", "missing.whl"])
def test_no_index_is_ever_asked(metadata, given):
    with pytest.raises(operate.ToolError, match="must say where pip gets azure-swarm"):
        pins.make_requirement(given, metadata)


def test_a_given_wheel_gets_its_hash(tmp_path):
    (tmp_path / "a b.whl").write_bytes(b"wheel")

    line, _ = pins.make_requirement("a b.whl", tmp_path)

    digest = hashlib.sha256(b"wheel").hexdigest()
    assert line == f"azure-swarm @ file://{tmp_path}/a%20b.whl#sha256={digest}"


def test_a_checkout_pins_itself(tmp_path, pytestconfig):
    line, _ = pins.make_requirement("", tmp_path)

    assert pytestconfig.rootpath.as_uri() in line.replace("//localhost/", "///")
