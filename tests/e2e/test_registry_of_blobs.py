"""A registry on a host of its own, whose images are blobs.

The tests run in order, on one environment.
"""

import dataclasses
import os
import pathlib
import subprocess
import urllib.request
from collections.abc import Mapping

import pytest

from tests import judges, waiting
from tests.day_two import runbooks
from tests.e2e import environment, registry_client

pytestmark = pytest.mark.long

SERVER = "10.92.127.254"
_KILLS = 20
_MEGABYTES = 1
_PUSH = "http://127.0.0.1:5000"


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    """One manager, which runs a page from a registry on Azure."""
    folder = pathlib.Path(tmp_path_factory.mktemp("blobs"))
    settings = {"workers": 0, "addressSpace": "10.92.0.0/16"}
    with environment.create(folder, f"azsw-blobs-{os.getpid()}", settings) as created:
        created.pulumi(
            "config",
            "set",
            "--path",
            "applications[0]",
            "site=examples/smallest/compose.yaml",
        )
        created.up()
        yield created


@dataclasses.dataclass(frozen=True)
class Client:
    """A client that pushes on the registry's host and pulls on the manager."""

    env: environment.Environment
    passwords: Mapping[str, str]

    def make_command(self, account, command, *arguments):
        """Return the command that runs the client with an account."""
        place = [self.env.find("registry")]
        if account == "pull":
            place = [
                "--env",
                f"SSL_CERT_FILE=/etc/docker/certs.d/{SERVER}/ca.crt",
                self.env.find("manager-0"),
            ]
        environment.docker("cp", registry_client.__file__, f"{place[-1]}:/client.py")
        login = [
            f"https://{SERVER}" if account == "pull" else _PUSH,
            f"{account}:{self.passwords[account]}",
        ]
        return [
            "docker",
            "exec",
            "-i",
            *place,
            "python3",
            "/client.py",
            command,
            *login,
            *arguments,
        ]

    def run(self, account, command, *arguments):
        """Run a command of the client, and return what it prints."""
        run = self.make_command(account, command, *arguments)
        return subprocess.run(
            run, input="", capture_output=True, text=True, check=True
        ).stdout.split()

    def start(self, account, command, *arguments):
        """Start a command that runs until its input ends."""
        run = self.make_command(account, command, *arguments)
        return subprocess.Popen(
            run, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )

    def push(self):
        """Push an image of 1 MB, and return its digest."""
        return self.run("push", "push", "1")[0]

    def pull(self, *digests):
        """Pull images, and return their size."""
        return int(self.run("pull", "pull", *digests)[0])


@pytest.fixture(scope="module")
def client(env):
    """The client, with the first accounts."""
    return Client(
        env,
        {
            account: env.read_token(f"registry-{account}")
            for account in ("push", "pull")
        },
    )


def read_page(env):
    """Return the page, or nothing while the load balancer does not know the host."""
    try:
        page: bytes = urllib.request.urlopen(f"http://{env.address}", timeout=10).read()
    except OSError:
        return b""
    return page


def test_a_running_environment_moves_to_it_and_keeps_its_hosts(env):
    manager = env.find("manager-0")

    runbooks.follow(env, "docs/registry.md#move-to-another-kind")

    (image,) = env.outputs["stacks"]["site"].values()
    assert image.startswith(f"{SERVER}/site/page@sha256:")
    assert [task["Image"] for task in env.tasks("site_page")] == [image]
    assert env.find("manager-0") == manager
    waiting.wait_for(lambda: b"It works" in read_page(env), 60, "the page answers")


def test_no_image_that_was_reported_as_pushed_is_missing_after_crashes(env, client):
    host = env.find("registry")
    pushing = client.start("push", "push", str(_MEGABYTES))
    assert pushing.stdout is not None
    digests = []
    for _ in range(_KILLS):
        # The next image is on its way.
        digests.append(pushing.stdout.readline().strip())
        # Not left to Docker, which waits longer each time before it starts a container again.
        environment.docker(
            "exec", host, "docker", "restart", "--signal=KILL", "registry-push"
        )
    digests += pushing.communicate("")[0].split()

    assert client.pull(*digests) > len(digests) * _MEGABYTES * 1_000_000


def test_cleaning_up_deletes_the_layers_of_deleted_images_and_no_others(env, client):
    deleted = client.push()
    kept = client.push()
    assert "has only images that are needed" in env.run("clean-registry")
    parts = client.run("push", "delete", deleted)

    clean = [
        "docker",
        "exec",
        "registry-push",
        "registry",
        "garbage-collect",
        "/etc/distribution/CLEANING",
    ]
    report = environment.docker("exec", env.find("registry"), *clean)

    # Other tests have left more.
    assert [f"blob eligible for deletion: {part}" in report for part in parts] == [
        True
    ] * 3
    assert client.pull(kept) > 900_000


def test_the_registry_conforms_to_the_specification(env, client):
    host = env.find("registry")
    environment.docker(
        "cp", str(judges.find_program("registry")), f"{host}:/conformance"
    )
    settings = {
        "OCI_REGISTRY": _PUSH.removeprefix("http://"),
        "OCI_TLS": "disabled",
        "OCI_USERNAME": "push",
        "OCI_PASSWORD": client.passwords["push"],
        "OCI_REPO1": "tests/one",
        "OCI_REPO2": "tests/two",
        # What the registry does not have; docs/registry.md says so.
        "OCI_API_REFERRER": "false",
        "OCI_DATA_SHA512": "false",
        "OCI_DATA_NONDISTRIBUTABLE": "false",
    }
    variables = [
        word for key, value in settings.items() for word in ("--env", f"{key}={value}")
    ]

    done = subprocess.run(
        ["docker", "exec", "--workdir", "/tmp", *variables, host, "/conformance"],
        capture_output=True,
        text=True,
        check=False,
    )

    assert done.returncode == 0, [
        line for line in done.stdout.splitlines() if "FAIL" in line
    ]


def test_hosts_pull_while_the_registrys_host_is_replaced(env, client):
    old = env.find("registry")
    pulling = client.start("pull", "watch", client.push())
    env.configure(registrySize="Standard_B2ls_v2")

    env.up()

    results = pulling.communicate("")[0].splitlines()
    failures = [result for result in results if result.startswith("failed")]
    assert env.find("registry") != old
    assert len(results) > 20
    assert failures == []


def test_a_rotation_keeps_the_old_accounts_until_all_services_have_the_new_ones(
    env, client
):
    tasks = env.tasks("site_page")
    pulling = client.start("pull", "watch", client.push())

    runbooks.follow(env, "docs/registry.md#rotate-the-passwords")

    results = pulling.communicate("")[0].splitlines()
    refused = [result.startswith("failed") for result in results]
    assert refused == sorted(refused)
    assert (refused[0], refused[-1]) == (False, True)
    assert "401" in results[-1]
    assert [task["ID"] for task in env.tasks("site_page")] == [
        task["ID"] for task in tasks
    ]


def test_a_refresh_finds_all_images(env):
    env.run("refresh")

    assert env.changes() == {}
