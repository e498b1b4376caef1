"""Images: from other registries, each with its own account and its own authority, and
from builds.
"""

import contextlib
import json
import os
import pathlib

import pytest

from azure_swarm.sandbox import certificates, home
from azure_swarm.sandbox.images import names
from tests import waiting
from tests.e2e import environment

pytestmark = pytest.mark.long

FOLDER = "examples/pulled"
# Other environments on this machine may have the usual range.
ADDRESS_SPACE = "10.79.0.0/16"
# In the subnet of the hosts, far from their addresses.
ACCOUNTS = {"10.79.100.5": "first:pass:word-1", "10.79.100.6": "second:pass-word-2"}
# The folders of their authorities. Commands in the sandbox trust its own one, as your
# machine trusts a registry's.
AUTHORITIES = {"10.79.100.5": "other/ca", "10.79.100.6": "sandbox/ca"}
CONFIG = """\
version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/registry}}
http: {addr: ":443", tls: {certificate: /run/tls.pem, key: /run/tls.key}}
auth: {htpasswd: {realm: test, path: /run/htpasswd}}
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return pathlib.Path(tmp_path_factory.mktemp("pulling"))


@pytest.fixture(scope="module")
def pulling(folder):
    """One manager that trusts both registries, and an application without services."""
    authorities = {}
    settings = {"workers": 0, "addressSpace": ADDRESS_SPACE}
    for server, place in AUTHORITIES.items():
        certificates.ensure_authority(folder / place)
        authorities[server] = (folder / place / "ca.pem").read_text()
    with environment.create(folder, f"azsw-pull-{os.getpid()}", settings) as env:
        (env.folder / FOLDER / "app").mkdir(parents=True)
        (env.folder / FOLDER / "compose.yaml").write_text("services: {}\n")
        env.pulumi(
            "config", "set", "--path", "applications[0]", f"plain={FOLDER}/compose.yaml"
        )
        for server, account in ACCOUNTS.items():
            env.pulumi(
                "config",
                "set",
                "--secret",
                "--path",
                f'registryAccounts["{server}"]',
                account,
            )
        env.edit(
            "Pulumi.dev.yaml",
            lambda text: (
                f"{text}  azure-swarm:registryAuthorities: {json.dumps(authorities)}\n"
            ),
        )
        env.run("up")
        with contextlib.ExitStack() as stack:
            for server in ACCOUNTS:
                stack.enter_context(run_registry(env, server, folder))
            yield env


@contextlib.contextmanager
def run_registry(env, server, folder):
    """Run a registry on the network of the hosts, with an image that the manager pushes."""
    (network,) = env._list("network", "ls", "--format", "{{.Name}}")
    files = folder / server
    files.mkdir()
    key, certificate = certificates.make_server_certificate(
        folder / AUTHORITIES[server], server
    )
    (files / "tls.key").write_bytes(key)
    (files / "tls.pem").write_bytes(certificate)
    (files / "config.yml").write_text(CONFIG)
    user, _, password = ACCOUNTS[server].partition(":")
    start = (
        f"htpasswd -nbB {user} {password} > /run/htpasswd; "
        "exec docker-registry serve /run/config.yml"
    )
    name = f"{env.prefix}-{server}"
    label = f"{home.LABEL}={env.prefix}"
    place = ("--name", name, "--label", label, "--network", network, "--ip", server)
    environment.docker("create", *place, names.services_image(), "sh", "-c", start)
    try:
        environment.docker("cp", f"{files}/.", f"{name}:/run/")
        environment.docker("start", name)
        push_image(env, server, user, password)
        yield
    finally:
        environment.docker("rm", "--force", "--volumes", name)


def push_image(env, server, user, password):
    """Push an image from the manager, and leave neither image nor login there."""
    image = f"{server}/team/sleeper:1"
    manager = ("exec", env.find("manager-0"), "sh", "-euc")
    login = f"docker login --username {user} --password {password} {server}"
    waiting.wait_for(
        lambda: environment.docker(*manager, f"{login} || true"),
        120,
        "the registry accepts a login",
    )
    environment.docker(
        *manager,
        f"""tar -c /bin/busybox | docker import -c 'CMD ["/bin/busybox", "sleep", "1000000"]' - {image}
        docker push {image}; docker rmi {image}; docker logout {server}""",
    )


def test_each_service_is_pulled_with_the_account_of_its_registry(pulling):
    services = {
        f"from-{server[-1]}": {"image": f"{server}/team/sleeper:1", "init": True}
        for server in ACCOUNTS
    }
    (pulling.folder / FOLDER / "compose.yaml").write_text(
        json.dumps({"services": services})
    )

    preview = pulling.pulumi("preview", "--diff")
    output = pulling.run("up")

    images = {
        pulling.tasks(f"plain_{service}")[0]["Image"].partition("@")[0]
        for service in services
    }
    assert images == {f"{server}/team/sleeper:1" for server in ACCOUNTS}
    state = pulling.pulumi("stack", "export")
    settings = (pulling.folder / "Pulumi.dev.yaml").read_text()
    settings += (pulling.state / "private/Pulumi.dev.yaml").read_text()
    for account in ACCOUNTS.values():
        assert account.partition(":")[2] not in preview + output + state + settings
    assert "warning" not in output


def test_nodes_pull_a_copy_and_the_preview_says_that_the_tag_has_moved(pulling):
    server, account = list(ACCOUNTS.items())[-1]
    pulling.pulumi("config", "set", "--path", "mirroredImages[0]", f"{server}/*")
    pulling.run("up")

    user, _, password = account.partition(":")
    push_image(pulling, server, user, password)
    preview = pulling.pulumi("preview")

    (task,) = pulling.tasks(f"plain_from-{server[-1]}")
    copy = f"{pulling.outputs['registry']}/mirror/{server}/team/sleeper@sha256:"
    assert task["Image"].startswith(copy)
    assert f"The tag of {server}/team/sleeper:1 has moved: sha256:" in preview
    assert "has only images that are needed" in pulling.run("clean-registry")


def test_the_doctor_accepts_the_accounts(pulling):
    diagnosis = pulling.run("doctor", check=False)

    assert "login" not in diagnosis
    assert "credentials" not in diagnosis


def test_a_wrong_account_fails_the_up_with_the_registrys_answer(pulling):
    server = next(iter(ACCOUNTS))
    pulling.pulumi(
        "config",
        "set",
        "--secret",
        "--path",
        f'registryAccounts["{server}"]',
        "first:guessed",
    )
    pulling.edit(
        f"{FOLDER}/compose.yaml", lambda text: text.replace("sleeper:1", "other:1", 1)
    )

    output = pulling.run("up", check=False)

    assert "unauthorized" in output or "no basic auth" in output
    assert "guessed" not in output


def test_a_failed_build_shows_the_end_of_its_log(pulling):
    (pulling.folder / FOLDER / "app/Dockerfile").write_text(
        "FROM debian:trixie-slim\nRUN echo $((6 * 7)) is the reason; exit 3\n"
    )
    (pulling.folder / FOLDER / "compose.yaml").write_text(
        "services: {built: {build: app, command: [sleep, infinity], init: true}}\n"
    )

    output = pulling.run("up", check=False)

    assert "The build of 'plain_built' failed. The end of its log:" in output
    assert "42 is the reason" in output.partition("The end of its log:")[2]


def test_a_file_that_docker_ignores_builds_and_pushes_nothing(pulling):
    (pulling.folder / FOLDER / "app/Dockerfile").write_text(
        "FROM debian:trixie-slim\nCOPY . /app\n"
    )
    (pulling.folder / FOLDER / "app/.dockerignore").write_text("*.log\n")
    pulling.run("up")

    (pulling.folder / FOLDER / "app/new.log").write_text("x")

    assert pulling.changes() == {}


@contextlib.contextmanager
def trusted_here(server, authority):
    """Let this machine's engine trust a registry. A container does it, since only root may."""
    mounts = (
        "--volume",
        "/etc/docker/certs.d:/trusted",
        "--volume",
        f"{authority}:/ca.pem:ro",
    )
    shell = (
        "run",
        "--rm",
        "--network",
        "none",
        *mounts,
        names.services_image(),
        "sh",
        "-euc",
    )
    environment.docker(
        *shell, f"mkdir -p /trusted/{server}; cp /ca.pem /trusted/{server}/ca.crt"
    )
    try:
        yield
    finally:
        environment.docker(*shell, f"rm -r /trusted/{server}")


def test_an_existing_registry_gets_the_images_that_are_built_here(pulling, folder):
    server = list(ACCOUNTS)[-1]
    before = pulling.outputs["registry"]

    with trusted_here(server, folder / AUTHORITIES[server] / "ca.pem"):
        pulling.configure(registryServer=server)
        pulling.run("up")

    (task,) = pulling.tasks("plain_built")
    assert task["Image"].startswith(f"{server}/plain/built@sha256:")
    assert before != pulling.outputs["registry"] == server
    assert pulling.changes() == {}
