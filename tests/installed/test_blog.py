"""A commit deploys the same from every machine, and a bad release never stays.

A team runs WordPress and MariaDB on real hosts. The tests are the steps of one story, in
order. Only Ada's clone has the env files.
"""

import json
import os
import subprocess

import pytest

from tests.e2e import environment, logins
from tests.installed import blog_team, team

pytestmark = pytest.mark.long

UP = "up -s test --yes"
ROLLBACK = "rollback -s test --yes"
PROMOTE = "promote --from test -s prod --yes"


@pytest.fixture(scope="module")
def ada(tmp_path_factory):
    folder = tmp_path_factory.mktemp("blog")
    with team.create_empty(folder, f"azsw-blog-{os.getpid()}", "blog") as user:
        clone = blog_team.create_project(user, tmp_path_factory.mktemp("azure"))
        try:
            yield clone
            clone.must("down -s prod --yes")
            clone.must("down -s test --yes")
        finally:
            environment.sweep(clone.user.sandbox)


@pytest.fixture(scope="module")
def staging(ada):
    """The stack test, which Ada has deployed with the values of her laptop."""
    ada.must("env import -s test")
    ada.user.commit()
    ada.must(UP)
    site = ada.open_site("test")
    site.install()
    return site


@pytest.fixture(scope="module")
def bobs_key(tmp_path_factory):
    key = tmp_path_factory.mktemp("bob") / "key"
    subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", key], check=True)
    return key


@pytest.fixture(scope="module")
def prod(ada, staging, bobs_key, tmp_path_factory):
    """The stack prod, which has its own values and was created by a CI runner."""
    ada.must("env import -s prod")
    ada.must("env set DB_PASSWORD -s prod", typed=team.PASSWORD)
    ada.configure(
        "prod",
        variables={"BANNER": "Production"},
        operators={"bob": bobs_key.with_suffix(".pub").read_text()},
    )
    ada.user.commit()
    ada.clone(tmp_path_factory.mktemp("runner")).must(PROMOTE)
    site = ada.open_site("prod")
    site.install()
    return site


def list_restarted(site, before):
    return sorted(name for name, _ in site.list_containers().items() - before.items())


def test_untracked_env_files_are_refused_until_they_are_imported(ada):
    refused = ada.run(UP)

    assert refused.returncode != 0
    assert "azure-swarm env import" in refused.stdout + refused.stderr
    assert ada.user.sandbox.containers() == []


def test_a_clone_without_env_files_restarts_nothing(ada, staging, tmp_path):
    bob = ada.clone(tmp_path)
    before = staging.list_containers()

    with staging.load() as client:
        bob.must(UP)
        client.wait_for_more(5)

    assert client.tally.failures == []
    assert staging.list_containers() == before
    assert (staging.read(), staging.read("p")) == ("Release 1", "Laptop")


def test_a_merge_on_a_fresh_runner_restarts_only_the_changed_service(
    ada, staging, tmp_path
):
    before = staging.list_containers()
    builds = ada.list_builds()
    (database,) = [name for name in builds if "db:" in name]
    ada.write_heading("Release 2")
    runner = ada.clone(tmp_path)

    runner.must("refresh -s test --yes")
    # Pulumi's own refresh drops the builds that this machine does not have.
    runner.must("pulumi refresh -s test --yes --skip-preview")
    runner.must(UP)

    assert runner.list_builds().get(database) != builds[database]
    assert staging.read() == "Release 2"
    assert list_restarted(staging, before) == ["blog_wordpress"]


def test_a_release_that_fails_its_health_check_does_not_stay(ada, staging):
    spec = staging.read_spec("blog_wordpress")
    before = staging.list_containers()
    ada.write_heading("<?php syntax error ?>")

    failed = ada.run(UP)

    assert failed.returncode != 0
    assert staging.read_spec("blog_wordpress") == spec
    assert staging.read() == "Release 2"
    assert list_restarted(staging, before) == ["blog_wordpress"]
    assert "health check failed" in failed.stderr
    assert "the last update failed to deploy blog_wordpress." in failed.stdout


def test_a_rollback_reverts_neither_the_database_nor_the_other_application(
    ada, staging, tmp_path
):
    ada.write_heading("Release 2")
    ada.edit("wiki/version", "1", "2")
    ada.must(UP)
    ada.write_heading("Bad release")
    ada.edit("db/Dockerfile", r"\Z", "ENV DATA_FORMAT=2\n")
    ada.must(UP)
    # A fix that does not build must not hide the bad release from `rollback`.
    ada.edit("Dockerfile", r"\Z", "RUN false\n")
    assert ada.run(UP).returncode != 0
    ada.edit("Dockerfile", "RUN false\n", "")
    assert staging.read() == "Bad release"
    before = staging.list_containers()

    ada.clone(tmp_path).must(ROLLBACK)

    assert staging.read() == "Release 2"
    assert list_restarted(staging, before) == ["blog_wordpress"]
    assert staging.docker("exec", before["blog_db"], "printenv", "DATA_FORMAT") == "2\n"


def test_a_rollback_holds_through_an_unrelated_up(ada, staging):
    before = staging.list_containers()
    ada.edit("wiki/version", "2", "3")

    ada.must(UP)

    assert staging.read() == "Release 2"
    assert list_restarted(staging, before) == ["wiki_pages"]


def test_a_change_of_the_source_ends_the_rollback(ada, staging):
    ada.write_heading("Release 3")

    ada.must(UP)

    assert staging.read() == "Release 3"


def test_a_runner_deploys_prod_with_the_values_of_that_stack(prod):
    variables = prod.read_spec("blog_wordpress")["Env"]

    assert (prod.read(), prod.read("p")) == ("Release 3", "Production")
    assert f"WORDPRESS_DB_PASSWORD={team.PASSWORD}" in variables


def test_a_promotion_of_the_same_images_removes_a_colleague(
    ada, prod, bobs_key, tmp_path
):
    def list_opened():
        return logins.list_opened(ada.export("prod"), tmp_path, own_key=bobs_key)

    assert list_opened() == logins.MACHINES
    before = prod.list_containers()
    ada.configure("prod", operators=None)
    ada.user.commit()

    ada.must(PROMOTE)

    assert list_opened() == []
    assert prod.list_containers() == before
    assert ada.user.list_changes() == []


def test_an_up_from_a_laptop_keeps_the_images_that_ci_has_promoted(ada, prod, tmp_path):
    ada.write_heading("Release 4")
    runner = ada.clone(tmp_path)
    runner.must(UP)
    newest, *_ = json.loads(runner.must("releases -s test --json"))
    runner.must(f"{PROMOTE} --release {newest['number']}")
    before = prod.list_containers()
    ada.write_heading("Not promoted")

    ada.must("up -s prod --yes")

    assert (prod.read(), prod.read("p")) == ("Release 4", "Production")
    assert prod.list_containers() == before
