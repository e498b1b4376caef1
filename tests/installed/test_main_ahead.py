"""Changing the settings of prod releases nothing, although main is three commits ahead.

A team runs WordPress and MariaDB on real hosts. The tests are the steps of one story, in order.
"""

import dataclasses
import json
import os
import subprocess

import pytest
import yaml

from tests.e2e import environment, logins
from tests.installed import blog_team, team

pytestmark = pytest.mark.long

UP = "up -s prod --yes"
PROMOTE = "promote --from test -s prod --yes"
LIMITS = "/etc/php/8.4/apache2/conf.d/99-uploads.ini"
WEB = "blog_wordpress"


@dataclasses.dataclass(frozen=True)
class Running:
    """The code and the files that a stack runs."""

    heading: str
    images: dict[str, str]
    limits: str
    variables: list[str]


def observe(site):
    names = site.docker("service", "ls", "--format={{.Name}}").split()
    container = list_web_containers(site)[0]
    return Running(
        heading=site.read(),
        images={name: site.read_spec(name)["Image"] for name in names},
        limits=site.docker("exec", container, "cat", LIMITS),
        variables=[entry.partition("=")[0] for entry in site.read_spec(WEB)["Env"]],
    )


def list_web_containers(site):
    return site.docker("ps", "--quiet", f"--filter=name={WEB}").split()


def edit_services(clone, change):
    file = clone.folder / "compose.yaml"
    content = yaml.safe_load(file.read_text())
    change(content["services"])
    file.write_text(yaml.safe_dump(content))
    clone.user.commit()


def allow_several_tasks(services):
    """Follow "Lose no request" for an application with uploads."""
    services["wordpress"]["deploy"] = {
        "placement": {"constraints": ["node.labels.storage == true"]}
    }


def add_worker_and_variable(services):
    services["wordpress"]["environment"]["FEATURE"] = "on"
    services["worker"] = {
        "build": ".",
        "entrypoint": ["sleep", "infinity"],
        "init": True,
    }


@pytest.fixture(scope="module")
def ada(tmp_path_factory):
    folder = tmp_path_factory.mktemp("ahead")
    with team.create_empty(folder, f"azsw-ahead-{os.getpid()}", "blog") as user:
        clone = blog_team.create_project(user, tmp_path_factory.mktemp("azure"))
        try:
            yield clone
        finally:
            environment.sweep(clone.user.sandbox)


@pytest.fixture(scope="module")
def released(ada):
    """What prod runs after the first promotion."""
    for stack in ("test", "prod"):
        ada.must(f"env import -s {stack}")
    edit_services(ada, allow_several_tasks)
    ada.must("up -s test --yes")
    ada.must(PROMOTE)
    ada.open_site("prod").install()
    return observe(ada.open_site("prod"))


@pytest.fixture(scope="module")
def bob(ada, released, tmp_path_factory):
    """A new clone of a main whose last three commits only test runs."""
    ada.write_heading("Release 2")
    ada.edit("uploads.ini", r"\Z", "max_file_uploads = 7\n")
    edit_services(ada, add_worker_and_variable)
    ada.must("up -s test --yes")
    clone = ada.clone(tmp_path_factory.mktemp("bob"))
    clone.user.run("git", "config", "user.name", "Bob")
    clone.user.run("git", "config", "user.email", "bob@example.org")
    return clone


def test_a_secret_is_rotated(bob, released):
    bob.must("env set BANNER -s prod", typed="Rotated")

    printed = bob.must(UP)

    prod = bob.open_site("prod")
    assert prod.read("p") == "Rotated"
    assert observe(prod) == released
    assert (
        "The edits of compose.yaml, uploads.ini wait"
        in printed.partition("Healthy.")[2]
    )


def test_an_operator_is_added_without_a_restart(bob, released, tmp_path):
    key = tmp_path / "key"
    subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", key], check=True)
    prod = bob.open_site("prod")
    before = prod.list_containers()
    bob.configure("prod", operators={"cy": key.with_suffix(".pub").read_text()})

    bob.must(UP)

    assert (
        logins.list_opened(bob.export("prod"), tmp_path, own_key=key) == logins.MACHINES
    )
    assert prod.list_containers() == before
    assert observe(prod) == released


def test_the_web_service_is_scaled(bob, released):
    bob.must("pulumi config set --path replicas.wordpress 2 -s prod")

    bob.must(UP)

    prod = bob.open_site("prod")
    assert len(list_web_containers(prod)) == 2
    assert observe(prod) == released


def test_the_hosts_are_resized(bob, released):
    nodes = "pulumi stack output nodes --json -s prod"
    (old,) = json.loads(bob.must(nodes))
    bob.configure("prod", managerSize="Standard_D4as_v5")

    bob.must(UP)

    (new,) = json.loads(bob.must(nodes))
    assert new["name"] != old["name"]
    assert observe(bob.open_site("prod")) == released


def test_the_next_promotion_brings_all_three_commits(bob):
    bob.user.commit()

    bob.must(PROMOTE)

    prod = bob.open_site("prod")
    running = observe(prod)
    assert running.heading == "Release 2"
    assert running.limits.strip().endswith("max_file_uploads = 7")
    assert "FEATURE" in running.variables
    assert "blog_worker" in running.images
    assert (prod.read("p"), len(list_web_containers(prod))) == ("Rotated", 2)
