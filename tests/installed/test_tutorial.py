"""docs/tutorial.md word for word, with nothing of this repository but the wheel.

The tests are its steps, in order.
"""

import os
import re

import pytest

from tests import manual
from tests.installed import guide, team

pytestmark = pytest.mark.long

_FILES = "docs/tutorial.md#1-write-an-application"
_HTTPS = "docs/tutorial.md#3-add-https"


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("tutorial")
    with team.create_empty(folder, f"azsw-tutorial-{os.getpid()}", "hello") as user:
        for role in ("AUTHOR", "COMMITTER"):
            user.variables[f"GIT_{role}_NAME"] = "Test"
            user.variables[f"GIT_{role}_EMAIL"] = "test@example.org"
        for name, language in (("Dockerfile", "dockerfile"), ("compose.yaml", "yaml")):
            (user.repository / name).write_text(manual.read_code(_FILES, language))
        yield user


@pytest.fixture(scope="module")
def curl(user):
    """The line that `up` prints for the site."""
    file = user.repository / "compose.yaml"
    without_ports = re.sub(r" +ports: .*\n", "", file.read_text())
    file.write_text(without_ports + manual.read_code(_HTTPS, "yaml"))
    # Docker Hub is out of reach.
    script = "deploy/.venv/lib/*/site-packages/azure_swarm/sandbox/images/sites/build"
    user.run("bash", "-c", script)

    *_, up = guide.follow(user, _HTTPS)
    return find_curl(up)


def find_curl(output):
    (line,) = re.findall(r"curl --noproxy .*", output)
    return line


def test_the_page_is_deployed(user):
    *_, page = guide.follow(user, "docs/tutorial.md#2-deploy-it")

    assert page == "Hello\n"


def test_it_answers_over_https(user, curl):
    assert user.run("bash", "-c", curl) == "Hello\n"


def test_a_change_is_a_release(user, curl):
    *_, releases = guide.follow(user, "docs/tutorial.md#4-release-a-change")

    assert user.run("bash", "-c", curl) == "Hello again\n"
    # Adding the labels for HTTPS was release 2.
    assert re.search(r"^3 .* runs now$", releases, re.MULTILINE)
    assert "-dirty" not in releases


def test_the_release_is_taken_back(user, curl):
    guide.follow(user, "docs/tutorial.md#5-roll-back")

    assert user.run("bash", "-c", curl) == "Hello\n"


def test_a_branch_comes_and_goes(user, curl):
    up, _, listed, _ = guide.follow(
        user, "docs/branches.md#deploy-a-preview-environment"
    )

    assert "https://pr-12.hello.example.org" in up
    assert "pr-12" in listed
    assert "pr-12" not in user.run("azure-swarm", "branch", "list")


def test_nothing_is_left(user):
    guide.follow(user, "docs/tutorial.md#6-delete-the-environment")

    assert user.sandbox.leftovers() == []
