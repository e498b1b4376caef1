"""The README of examples/wordpress, word for word. The tests are its steps, in order."""

import json
import os
import shutil

import pytest

from tests.installed import blog_team, guide, team

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("wordpress")
    prefix = f"azsw-wordpress-{os.getpid()}"
    with team.create_empty(folder, prefix, "wordpress") as user:
        shutil.copytree(blog_team.EXAMPLE, user.repository, dirs_exist_ok=True)
        guide.follow(user, "examples/wordpress/README.md#create-the-project")
        user.run(
            "azure-swarm", "pulumi", "config", "set", "addressSpace", "10.152.0.0/16"
        )
        yield user


@pytest.fixture(scope="module")
def site(user):
    _, urls = guide.follow(user, "examples/wordpress/README.md#deploy-it")
    outputs = user.run("azure-swarm", "pulumi", "stack", "output", "--json")
    site = blog_team.Site(user.sandbox, json.loads(outputs))
    assert urls.split() == [site.url]
    site.install()
    return site


def test_the_front_page_shows_the_theme_and_the_banner(site):
    assert (site.read(), site.read("p")) == ("Release 1", "Welcome")


def test_a_release_changes_the_theme_while_the_database_keeps_running(user, site):
    (database,) = site.docker("ps", "--quiet", "--filter=name=blog_db").split()

    guide.follow(user, "examples/wordpress/README.md#release-a-change")

    assert site.read() == "Release 2"
    assert database in site.docker("ps", "--quiet")


def test_nothing_is_left(user, site):
    guide.follow(user, "examples/wordpress/README.md#delete-the-environment")

    assert user.sandbox.leftovers() == []
