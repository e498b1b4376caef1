"""examples/spoke on real hosts, with a login that has permissions only in the hub's group.

The tests are the steps of one story, in order.
"""

import contextlib
import json
import os
import shutil
import urllib.parse

import pytest

from azure_swarm.arm import catalogue
from azure_swarm.sandbox import certificates, home, rights, store, topology
from tests import checkout, manual, waiting
from tests.e2e import environment
from tests.installed import team
from tests.sandbox import web

ALLOWED = "10.20.8.4"
OTHER = "10.20.9.4"
_READ_BLOB = """
curl() { command curl --silent --fail --insecure --noproxy '*' "$@"; }
token=$(curl --header Metadata:true "http://169.254.169.254/metadata/identity/oauth2/token\
?api-version=2018-02-01&resource=https://storage.azure.com/" | cut -d '"' -f 4)
curl --header "Authorization: Bearer $token" --header x-ms-version:2023-11-03 "$1"
"""
# It is newer than the stacks' backups, and has a name like theirs.
_FOREIGN_SNAPSHOT = """
from pulumi_azure_native import compute

placed = {"resource_group_name": group.name, "location": LOCATION}
disk = compute.Disk(
    "theirs",
    disk_name="theirs",
    disk_size_gb=4,
    sku={"name": "StandardSSD_LRS"},
    creation_data={"create_option": "Empty"},
    **placed,
)
compute.Snapshot(
    "theirs",
    snapshot_name="dev-20200101-000000",
    creation_data={"create_option": "Copy", "source_resource_id": disk.id},
    **placed,
)
"""


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("spoke")
    with team.create_empty(folder, f"azsw-spoke-{os.getpid()}", "spoke") as created:
        project = created.repository
        shutil.copytree(checkout.ROOT / "examples/spoke", project, dirs_exist_ok=True)
        (project / ".venv").symlink_to(folder / "pipx/venv")
        created.variables[rights.SCOPES] = catalogue.make_group_id("notes")
        trust_sandbox(created)
        yield created


def trust_sandbox(user):
    """Let the application's image accept the certificate of the emulated storage account."""
    authority = user.sandbox.state / "ca"
    certificates.ensure_authority(authority)
    shutil.copy(authority / "ca.pem", user.repository / "notes")
    with (user.repository / "notes/Dockerfile").open("a") as file:
        file.write("COPY ca.pem /\nENV SSL_CERT_FILE=/ca.pem\n")


@pytest.fixture(scope="module")
def dev(user):
    """The load balancer's address, after plain Pulumi has deployed the hub and the spoke."""
    user.run(
        "bash", "-ec", manual.read_code("docs/landing-zone.md#try-it-in-the-sandbox")
    )
    return connect(user, "dev")


def pulumi(user, line, folder="."):
    return user.run("azure-swarm", "sandbox", "pulumi", *line.split(), folder=folder)


def connect(user, stack):
    """Become a client in two of the company's networks, and return a stack's address."""
    (url,) = json.loads(pulumi(user, f"stack output urls --json -s {stack}")).values()
    address = urllib.parse.urlsplit(url).hostname
    web.add_clients(user.sandbox.prefix, address, ALLOWED, OTHER)
    waiting.wait_for(lambda: send(address), 60, f"{stack} responds")
    # Before any container asks for a token: its request cannot leave its host.
    for host in user.sandbox.list_node_containers():
        route = environment.docker(
            "exec", host, "ip", "route", "get", "169.254.169.254"
        )
        assert " dev metadata " in route
    return address


def send(address, note=None, *, source=ALLOWED):
    """Read the notes or add one. Return status and body, or None without a response."""
    connection = web.connect(address, 80, source=source, seconds=10)
    with contextlib.closing(connection), contextlib.suppress(OSError):
        connection.request("POST" if note else "GET", "/", note)
        response = connection.getresponse()
        return response.status, response.read().decode()
    return None


def read_notes(address):
    return waiting.wait_for(lambda: send(address), 60, "a response")[1].split()


def read_blob(user, url):
    """Read a blob on a host, with the host's token."""
    host = user.sandbox.list_node_containers()[0]
    return environment.docker("exec", host, "sh", "-euc", _READ_BLOB, "-", url)


def list_records(user):
    return store.Store(user.sandbox.state / "resources.json").list_all()


def list_hub_ids(user):
    state = json.loads(pulumi(user, "stack export", folder="hub"))["deployment"]
    ids = [resource.get("id", "") for resource in state["resources"]]
    return {id_ for id_ in ids if id_.startswith("/subscriptions/")}


def list_backups(user, stack):
    printed = user.run("azure-swarm", "backups", "--json", "-s", stack)
    return [backup["id"] for backup in json.loads(printed)]


def test_only_a_client_in_an_allowed_network_gets_a_response(dev):
    assert send(dev) == (200, "")
    assert send(dev, source=OTHER) is None
    assert send(dev, source=home.CLIENT_ADDRESS) is None


@pytest.fixture(scope="module")
def first_note(dev):
    """The response to the first note of dev."""
    return send(dev, "first")


@pytest.fixture(scope="module")
def backup(user, first_note):
    """The stack dev has a backup with its first note."""
    user.run("azure-swarm", "backup", "-s", "dev")


def test_a_container_writes_a_blob_with_the_identity(user, first_note):
    status, url = first_note

    assert status == 201, url
    assert read_blob(user, url) == "first"


def test_the_only_public_address_is_the_jump_hosts(user, dev):
    hub = list_hub_ids(user)

    (public,) = [
        record.name
        for record in list_records(user)
        if record.token.endswith(":PublicIPAddress") and record.id not in hub
    ]

    assert public.startswith("app-net-jump-")


def test_the_verdict_is_healthy_although_this_machine_is_no_client(user, dev):
    assert send(dev, source="") is None
    printed = user.run("azure-swarm", "up", "-s", "dev")

    assert "Healthy" in printed
    assert "The probes went through the hosts" in printed


def test_every_resource_that_takes_tags_has_them(user, backup):
    hub = list_hub_ids(user)

    tagged = {
        record.token: (record.inputs.get("tags") or {}).get("cost-center")
        for record in list_records(user)
        if "location" in record.inputs and record.id not in hub
    }

    assert {topology.MACHINE, topology.DISK, topology.SNAPSHOT} < tagged.keys()
    assert tagged == dict.fromkeys(tagged, "4711")


@pytest.fixture(scope="module")
def other(user, dev):
    """The address of a second stack in the same group and subnet, which the command deploys."""
    pulumi(user, "stack init test")
    assert "Healthy" in user.run("azure-swarm", "up", "-s", "test")
    return connect(user, "test")


@pytest.mark.long
def test_each_stack_restores_its_own_backup(user, dev, backup, other):
    assert send(other, "other")[0] == 201
    user.run("azure-swarm", "backup", "-s", "test")
    with (user.repository / "hub/__main__.py").open("a") as program:
        program.write(_FOREIGN_SNAPSHOT)
    pulumi(user, "up --yes", folder="hub")
    assert [send(address, "later")[0] for address in (dev, other)] == [201, 201]

    user.run("azure-swarm", "restore", "data", "-s", "dev")
    assert (read_notes(dev), read_notes(other)) == (["first"], ["other", "later"])

    user.run("azure-swarm", "restore", "data", "-s", "test")
    assert (read_notes(dev), read_notes(other)) == (["first"], ["other"])


@pytest.mark.long
def test_each_stack_prunes_its_own_backups(user, other):
    before = {stack: list_backups(user, stack) for stack in ("dev", "test")}
    everything = {record.id for record in list_records(user)}

    for stack, (older,) in before.items():
        user.run("azure-swarm", "backup", "--keep", "1", "-s", stack)
        everything.remove(older)
        assert everything <= {record.id for record in list_records(user)}
        assert older not in list_backups(user, stack)


@pytest.mark.long
def test_containers_get_no_token_without_consent(user, other):
    program = user.repository / "__main__.py"
    text = program.read_text()
    program.write_text(text.replace("containers=True", "containers=False"))
    pulumi(user, "up --yes -s test")
    program.write_text(text)

    status, reason = send(other, "refused")

    assert (status, "Connection refused" in reason) == (502, True)


@pytest.mark.long
def test_plain_destroy_leaves_the_other_stack_running(user, dev, other):
    pulumi(user, "destroy --yes -s test")

    assert send(dev, "still")[0] == 201


def test_down_leaves_the_group_the_hubs_resources_and_the_backups(user, dev):
    snapshots = [one for one in list_records(user) if one.token == topology.SNAPSHOT]
    backups = {one.id for one in snapshots if not one.name.startswith("before-up-")}

    user.run("azure-swarm", "down", "-s", "dev")

    assert backups
    assert {record.id for record in list_records(user)} == list_hub_ids(user) | backups
