"""A compose file that was written for a laptop runs on real hosts after `init`, unchanged.

The application `board` has Django, PostgreSQL, Redis, a worker, a migration, a source
mount, a mail catcher and a debugger port. The tests share one environment.
"""

import dataclasses
import itertools
import json
import os
import pathlib
import re
import shutil
import socket
import urllib.parse

import pytest

from tests import load, waiting
from tests.installed import team

pytestmark = pytest.mark.long

SOURCE = pathlib.Path(__file__).with_name("board")
VERSIONS = [f"release-{number}" for number in range(6)]
REQUESTS = [("GET", "/", None), ("PUT", "/posts", None), ("GET", "/posts", None)]
# The ports that the compose file publishes.
PORTS = [1025, 5432, 5678, 6379, 8000, 8025]


@dataclasses.dataclass
class Releases:
    """What the clients saw during the releases."""

    tally: load.Tally
    served: list[str]
    """The version that responded immediately after each `up`."""


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("development")
    with team.create_empty(folder, f"azsw-board-{os.getpid()}", "board") as user:
        shutil.copytree(SOURCE, user.repository, dirs_exist_ok=True)
        shutil.copytree(SOURCE.with_name("gallery") / "db", user.repository / "db")
        user.create_repository()
        user.commit()
        yield user


@pytest.fixture(scope="module")
def url(user):
    """The only public URL of the first release."""
    print(user.run("azure-swarm", "init", "--location", "swedencentral"))
    # `web` depends on the mail catcher, so `init` only suggests disabling it.
    override = user.repository / "deploy/compose.override.yaml"
    _, key, services = override.read_text().partition("\nservices:")
    override.write_text(key + re.sub(r"(?m)^#", "", services))
    user.run("azure-swarm", "setup")
    user.run("azure-swarm", "pulumi", "config", "set", "addressSpace", "10.67.0.0/16")
    user.run("azure-swarm", "up")
    (public,) = user.run("azure-swarm", "url").split()
    waiting.wait_for(lambda: waiting.read_page(public), 60, "the application responds")
    return public.rstrip("/")


@pytest.fixture(scope="module")
def releases(user, url):
    """Release five new versions under continuous load."""
    target = urllib.parse.urlsplit(url)
    clients = load.Load(
        target.port, fresh=2, kept=2, pause=0.2, host=target.hostname, requests=REQUESTS
    )
    served = []
    with user.sandbox.come_first(), clients:
        for version in VERSIONS[1:]:
            (user.repository / "board/__init__.py").write_text(f"VERSION = {version!r}")
            user.run("azure-swarm", "up")
            served.append(waiting.read_page(url))
            wait_for_worker(url, version)
            clients.wait_for_more(20)
    print(f"{clients.tally.requests} requests, {len(clients.tally.failures)} lost")
    return Releases(clients.tally, served)


def list_shifts(url):
    return json.loads(waiting.read_page(f"{url}/shifts") or "[]")


def wait_for_worker(url, version):
    waiting.wait_for(
        lambda: version in [shift["version"] for shift in list_shifts(url)],
        60,
        f"the worker of {version} runs",
    )


def is_open(host, port):
    with socket.socket() as client:
        client.settimeout(5)
        return client.connect_ex((host, port)) == 0


def test_the_mail_catcher_is_not_deployed(user, url):
    status = json.loads(user.run("azure-swarm", "status", "--json"))

    assert sorted(status["services"]) == [
        "board_db",
        "board_migrate",
        "board_redis",
        "board_web",
        "board_worker",
    ]


def test_only_the_web_port_is_public(url):
    host = urllib.parse.urlsplit(url).hostname

    assert [port for port in PORTS if is_open(host, port)] == [8000]


def test_five_releases_lose_no_request(releases):
    assert releases.tally.failures == []


def test_each_release_serves_its_own_code(releases):
    assert releases.served == VERSIONS[1:]


def test_two_workers_never_run_at_once(url, releases):
    shifts = list_shifts(url)

    overlaps = [
        (old, new)
        for old, new in itertools.pairwise(shifts)
        if new["first_seen"] < old["last_seen"]
    ]
    assert [shift["version"] for shift in shifts] == VERSIONS
    assert overlaps == []


def test_the_worker_reaches_redis_by_its_container_name(url, releases):
    assert int(waiting.read_page(f"{url}/posts")) > 0


def test_the_compose_file_is_unchanged(user, releases):
    compose = (user.repository / "compose.yaml").read_bytes()

    assert compose == (SOURCE / "compose.yaml").read_bytes()
