"""The registry: accounts, TLS, and references that work for both the operator and the machines."""

import io
import json
import socket
import ssl
import subprocess
import tarfile

import pytest

from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.sandbox import certificates
from azure_swarm.sandbox.home import CLIENT_ADDRESS
from azure_swarm.sandbox.images import names
from tests.sandbox import docker, web
from tests.waiting import wait_for

NAME = "images"
WRITER = "writer"
READER = "reader"
CONTENT = "an image of ours"


@pytest.fixture(scope="module")
def firewall(azure):
    """Drop new connections from hosts, as firewalls of laptops do."""
    rule = (
        "INPUT",
        "-s",
        azure.prefix,
        "-m",
        "conntrack",
        "--ctstate",
        "NEW",
        "-j",
        "DROP",
    )
    docker.run_on_this_machine(names.services_image(), "iptables", "-w", "-A", *rule)
    yield
    docker.run_on_this_machine(names.services_image(), "iptables", "-w", "-D", *rule)


@pytest.fixture(scope="module")
def machine(azure, firewall):
    """A machine with access to the internet. It boots while the first tests run."""
    azure.create_group()
    azure.create_network()
    azure.create_security_group()
    azure.create_subnet(natGateway={"id": azure.create_way_out().id})
    return azure.create_machine("host", web.make_user_data())


@pytest.fixture(scope="module")
def registry(azure, machine):
    registry = azure.create("Registry", azure.registry_inputs(NAME))
    assert web.accepts_connections(str(registry.state["loginServer"]), 443)
    return registry


@pytest.fixture(scope="module")
def server(registry):
    return str(registry.state["loginServer"])


@pytest.fixture(scope="module")
def password(azure, registry):
    """The password of an account that may push."""
    return azure.create_account(
        registry, WRITER, "content/read", "content/write", "content/delete"
    )


@pytest.fixture(scope="module")
def reading_password(azure, registry):
    return azure.create_account(registry, READER, "content/read")


@pytest.fixture(scope="module")
def operator(tmp_path_factory, server, password):
    """The folder with the credentials of a logged-in operator."""
    config = tmp_path_factory.mktemp("operator")
    docker.check_output(
        "login",
        "--username",
        WRITER,
        "--password-stdin",
        server,
        data=password,
        config=config,
    )
    return config


@pytest.fixture(scope="module")
def reference(server):
    """A tiny image on this machine."""
    name = f"{server}/tests/tiny:1"
    subprocess.run(
        ["docker", "import", "-", name],
        input=make_layer(),
        stdout=subprocess.DEVNULL,
        check=True,
    )
    yield name
    docker.check_output("rmi", "-f", name)


def make_layer():
    """Return the layer of an image with one file."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        entry = tarfile.TarInfo("content")
        entry.size = len(CONTENT)
        archive.addfile(entry, io.BytesIO(CONTENT.encode()))
    return packed.getvalue()


def digest_of(description):
    """Return the digest in the output of `docker inspect`."""
    return str(json.loads(description)[0]["RepoDigests"][0]).partition("@")[2]


def log_in_on(machine, server, password):
    """Log in on a machine with the account that only pulls.

    True if the registry accepts the password.
    """
    command = (
        "exec",
        "-i",
        machine.container,
        "docker",
        "login",
        "--username",
        READER,
        "--password-stdin",
        server,
    )
    return docker.run(*command, data=password).returncode == 0


def test_a_wrong_password_is_refused(server, tmp_path):
    login = ("login", "--username", WRITER, "--password-stdin", server)

    assert (
        "401 Unauthorized" in docker.run(*login, data="guessed", config=tmp_path).stderr
    )


def test_a_push_needs_an_account(reference, tmp_path):
    assert (
        "no basic auth credentials"
        in docker.run("push", reference, config=tmp_path).stderr
    )


def test_only_the_bundle_verifies_the_registrys_certificate(azure, server):
    bundle = certificates.ensure_bundle(azure.home.folder / "ca")

    with socket.create_connection((server, 443), timeout=5) as connection:
        trusting = ssl.create_default_context(cafile=str(bundle))
        with trusting.wrap_socket(connection, server_hostname=server) as secured:
            assert secured.version() == "TLSv1.3"
    with socket.create_connection((server, 443), timeout=5) as connection:
        with pytest.raises(ssl.SSLCertVerificationError):
            ssl.create_default_context().wrap_socket(connection, server_hostname=server)


def test_a_machine_pulls_what_the_operator_pushed_by_the_same_reference(
    server, reference, reading_password, operator, machine
):
    docker.check_output("push", reference, config=operator)
    machine.wait_until_booted()
    wait_for(
        lambda: machine.succeeds("docker info"), 60, "the engine in the machine answers"
    )

    assert not machine.succeeds(f"docker pull {reference}")
    assert not log_in_on(machine, server, "guessed")
    assert log_in_on(machine, server, reading_password)
    machine.run(f"docker pull {reference}")

    assert digest_of(machine.run(f"docker inspect {reference}")) == digest_of(
        docker.check_output("inspect", reference)
    )
    assert (
        machine.run(
            f"id=$(docker create {reference} x); docker cp $id:/content - | tar -xO"
        )
        == CONTENT
    )


def test_images_outlive_an_update_of_the_registry(azure, registry, reference, operator):
    docker.check_output("push", reference, config=operator)

    azure.update(registry, sku={"name": "Premium"})

    docker.check_output("pull", reference, config=operator)


def test_a_new_rule_of_the_firewall_needs_a_while(azure, registry, server, password):
    authority = (azure.home.folder / "ca/ca.pem").read_text()
    writer = image_registry.Repository(
        server, "none", {"username": WRITER, "password": password}, [authority]
    )
    rule = {"action": "Allow", "iPAddressOrRange": f"{CLIENT_ADDRESS}/32"}

    azure.update(
        registry,
        sku={"name": "Premium"},
        networkRuleSet={"defaultAction": "Deny", "ipRules": [rule]},
    )

    with pytest.raises(image_registry.RegistryError) as refused:
        writer.find_digest("1")
    assert refused.value.status == 403
    wait_for(lambda: has_access(writer), 30, "the rule takes effect")


def has_access(repository):
    """True unless the registry refuses the request."""
    try:
        return repository.find_digest("1") == ""
    except image_registry.RegistryError:
        return False


def test_an_account_that_may_only_pull_cannot_push(
    server, reference, reading_password, tmp_path
):
    docker.check_output(
        "login",
        "--username",
        READER,
        "--password-stdin",
        server,
        data=reading_password,
        config=tmp_path,
    )

    other = reference.replace("tiny", "other")
    docker.check_output("tag", reference, other)
    refused = docker.run("push", other, config=tmp_path)
    docker.check_output("rmi", other)

    assert "403" in refused.stderr


def test_an_image_is_deleted_only_by_an_account_with_that_right(
    azure, server, reference, operator, password, reading_password
):
    docker.check_output("push", reference, config=operator)
    authority = (azure.home.folder / "ca/ca.pem").read_text()
    reader, writer = (
        image_registry.Repository(
            server, "tests/tiny", {"username": name, "password": value}, [authority]
        )
        for name, value in ((READER, reading_password), (WRITER, password))
    )
    digest = writer.find_digest("1")

    with pytest.raises(image_registry.RegistryError, match="refuses the login"):
        reader.delete_image(digest)
    assert writer.list_images() == ["1"]
    writer.delete_image(digest)

    assert writer.list_images() == []


def test_the_password_is_in_no_file_and_not_in_dockers_descriptions(azure, password):
    container = f"{azure.home.prefix}-{NAME}"
    containers = docker.check_output(
        "ps", "-aq", "--filter", f"label={azure.label}"
    ).split()
    files = [path for path in azure.home.folder.rglob("*") if path.is_file()]
    with_password = [path for path in files if password.encode() in path.read_bytes()]

    assert with_password == []
    assert (
        docker.check_output(
            "exec", container, "find", "/run/sandbox", "-type", "f", "-perm", "/077"
        )
        == ""
    )
    assert password not in str(docker.inspect(*containers))
    assert password not in docker.check_output("top", container, "-eo", "pid,args")
