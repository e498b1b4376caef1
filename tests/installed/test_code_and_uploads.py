"""Django behind nginx, with `VOLUME /app`, serves new code and old uploads on a real host.

The tests are the steps of one scenario.
"""

import os
import pathlib
import shutil
import urllib.request

import pytest
import yaml

from tests import waiting
from tests.installed import team

pytestmark = pytest.mark.long

SOURCE = pathlib.Path(__file__).with_name("album")


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("album")
    with team.create_empty(folder, f"azsw-album-{os.getpid()}", "album") as user:
        shutil.copytree(SOURCE, user.repository, dirs_exist_ok=True)
        (user.repository / "media").mkdir()
        (user.repository / "media/of-the-laptop").write_text("ignored")
        user.create_repository()
        user.commit()
        yield user


@pytest.fixture(scope="module")
def url(user):
    """The public URL of the first release."""
    print(user.run("azure-swarm", "init", "--location", "swedencentral"))
    user.run("azure-swarm", "setup")
    user.run("azure-swarm", "pulumi", "config", "set", "addressSpace", "10.163.0.0/16")
    print(user.run("azure-swarm", "up"))
    (public,) = user.run("azure-swarm", "url").split()
    assert read(public) == "release-0"
    return public.rstrip("/")


def read(url):
    return waiting.wait_for(lambda: waiting.read_page(url), 60, f"{url} responds")


def upload(url, name):
    """Store a file whose content is its name."""
    urllib.request.urlopen(f"{url}/photos/{name}", name.encode(), timeout=10).close()


def change_code(user, version):
    code = (SOURCE / "album.py").read_text().replace("release-0", version)
    (user.repository / "album.py").write_text(code)
    user.commit()


def add_archive(user, keys):
    """Add a second Django service, which `init` has not adapted."""
    content = yaml.safe_load((SOURCE / "compose.yaml").read_text())
    content["services"]["archive"] = {"build": ".", **keys}
    content["volumes"] = {"archived": {}}
    (user.repository / "compose.yaml").write_text(yaml.safe_dump(content))


def test_three_releases_serve_their_code_and_all_earlier_uploads(user, url):
    photos = []
    for version in ("release-1", "release-2", "release-3"):
        photos.append(f"before-{version}")
        upload(url, photos[-1])
        change_code(user, version)

        user.run("azure-swarm", "up")

        assert read(url) == version
        assert [read(f"{url}/media/{name}") for name in photos] == photos


def test_a_release_whose_code_would_be_hidden_changes_no_service(user, url):
    add_archive(user, {})
    user.run("azure-swarm", "up")
    assert read(f"{url}/archive/") == "release-3"
    upload(f"{url}/archive", "old")
    change_code(user, "release-4")

    refused = user.start("azure-swarm", "up")

    assert refused.returncode != 0
    assert "may hide the code of this release" in refused.stdout + refused.stderr
    assert read(url) == "release-3"


def test_the_advice_releases_the_code_and_keeps_the_uploads(user, url):
    deploy = {"labels": {"azure-swarm.ephemeral": "/app"}}
    add_archive(user, {"deploy": deploy, "volumes": ["archived:/app/media"]})

    for version in ("release-5", "release-6"):
        change_code(user, version)
        print(user.run("azure-swarm", "up"))

        assert read(f"{url}/archive/") == version
        assert read(f"{url}/archive/photos/old") == "old"
        # The copied folder must still belong to the image's user.
        upload(f"{url}/archive", version)
