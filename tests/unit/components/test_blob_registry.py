"""A registry on a host of its own, whose images are blobs."""

import json
import re
import shutil

import pytest

from azure_swarm import testing
from azure_swarm.components.registry import private_registry
from azure_swarm.sandbox.images import names
from tests.unit.components import samples
from tests.unit.stacks import environments

SERVER = "10.80.127.254"
_CONTAINER = "swarm:index:Container"
_MACHINE = "azure-native:compute:VirtualMachine"
_TEXT = "swarm:index:HostText"


@pytest.fixture(scope="module")
def deployed():
    return environments.deploy_changed("dev", registryKind="blob")


def read_config(deployed, account):
    (container,) = (
        found
        for found in deployed.all(_CONTAINER)
        if found.name.endswith(f"-{account}")
    )
    variables = dict(
        variable.split("=", 1) for variable in container.inputs["spec"]["Env"]
    )
    return json.loads(variables["CONFIG"])


def test_images_are_pushed_by_one_address_and_pulled_by_another(deployed):
    pushes = [
        push.inputs["name"]
        for push in deployed.all("docker:index/registryImage:RegistryImage")
    ]
    pulled = [service["web"] for service in deployed.outputs["stacks"].values()]
    logins = [
        service.inputs.get("registryAuth")
        for service in deployed.all("swarm:index:Service")
    ]

    assert all(re.match(r"127\.0\.0\.1:2\d{4}/shop/", name) for name in pushes)
    assert pulled == [f"{SERVER}/shop/web@{testing.DIGEST}"]
    assert deployed.outputs["registry"] == SERVER
    assert {
        "username": "pull",
        "password": "token-registry-pull",
        "serveraddress": SERVER,
    } in logins
    assert "token-registry-push" not in json.dumps(logins)


def test_what_hosts_reach_is_read_only_and_what_takes_pushes_is_on_the_host_alone(
    deployed,
):
    pull = read_config(deployed, "pull")
    push = read_config(deployed, "push")

    assert pull["storage"]["maintenance"]["readonly"] == {"enabled": True}
    assert push["storage"]["maintenance"]["readonly"] == {"enabled": False}
    assert push["http"]["addr"].startswith("127.0.0.1:")
    assert pull["http"]["tls"]["certificate"]
    # Only inside the subnet.
    (group,) = deployed.all("azure-native:network:NetworkSecurityGroup")
    (opened,) = (
        rule
        for rule in group.inputs["securityRules"]
        if rule.get("destinationPortRange") == "443"
    )
    assert opened["sourceAddressPrefix"] == "10.80.0.0/17"


def test_images_are_pushed_once_the_load_balancer_leads_hosts_to_them(deployed):
    waits = {
        found.name.rpartition("-")[2]: found.inputs.get("readySeconds")
        for found in deployed.all(_CONTAINER)
    }

    assert waits == {"pull": 15, "push": None}
    login = deployed.one("pulumi:providers:docker", "registry-docker")
    assert {found.name for found in deployed.all(_CONTAINER)} <= set(login.depends_on)


def test_there_is_no_key_to_the_images(deployed):
    account = deployed.one("azure-native:storage:StorageAccount")
    role = deployed.one("azure-native:authorization:RoleAssignment")
    machines = {
        machine.name: machine.inputs.get("identity")
        for machine in deployed.all(_MACHINE)
    }

    assert read_config(deployed, "push")["storage"]["azure"]["credentials"] == {
        "type": "default_credentials"
    }
    assert (
        account.inputs["allowSharedKeyAccess"],
        account.inputs["allowBlobPublicAccess"],
    ) == (False, False)
    assert role.inputs["scope"].endswith("/containers/images")
    assert [
        name.rpartition("-")[0] for name, identity in machines.items() if identity
    ] == ["registry"]


def test_other_zones_leave_the_images_where_they_are(deployed):
    in_zones = environments.deploy_changed(
        "dev", registryKind="blob", zones=["1", "2", "3"]
    )

    before, after = (
        found.one("azure-native:storage:StorageAccount")
        for found in (deployed, in_zones)
    )
    # Azure refuses to change it.
    assert {
        key for key, value in after.inputs.items() if value != before.inputs[key]
    } == {"sku"}
    assert "sku" in after.ignore_changes


def test_a_running_environment_moves_to_it_without_a_new_host(deployed):
    hosts = set(environments.deploy_environment("dev").names(_MACHINE))
    nodes = {node.name: node for node in deployed.all("swarm:index:SwarmNode")}
    trusts = [
        text
        for text in deployed.all(_TEXT)
        if text.inputs["path"].endswith(f"/{SERVER}/ca.crt")
    ]

    assert hosts < set(deployed.names(_MACHINE))
    assert {text.inputs["text"] for text in trusts} == {
        "authority-of-registry-certificate"
    }
    assert sorted(text.inputs["host"] for text in trusts) == sorted(nodes)
    # Services wait for their nodes, and these for the trust.
    for text in trusts:
        assert text.name in nodes[text.inputs["host"]].depends_on


def test_secrets_are_encrypted_in_the_state(deployed):
    for container in deployed.all(_CONTAINER):
        assert "spec" in container.secrets


def test_it_trusts_what_its_host_trusts_also_on_flatcar(deployed, tmp_path):
    host = tmp_path / "host"
    inside = tmp_path / "inside"
    bundle = "etc/ssl/certs/ca-certificates.crt"
    for folder in ("etc/ssl/certs", "usr/share/ca-certificates"):
        (host / folder).mkdir(parents=True)
    # There, the folder that programs read has nothing but links to another one.
    (host / "usr/share/ca-certificates/ca-certificates.crt").write_text("authorities")
    (host / bundle).symlink_to("../../../usr/share/ca-certificates/ca-certificates.crt")

    binds = [
        bind.split(":")
        for bind in deployed.all(_CONTAINER)[0].inputs["spec"]["HostConfig"]["Binds"]
    ]
    for source, target, _ in binds:
        if (host / source[1:]).is_dir():
            shutil.copytree(host / source[1:], inside / target[1:], symlinks=True)

    assert (inside / bundle).read_text() == "authorities"


def test_the_sandbox_stands_in_for_the_image_that_hosts_pull(deployed):
    image = deployed.all(_CONTAINER)[0].inputs["spec"]["Image"]

    assert re.sub(":[0-9.]+@", "@", image) == names.REGISTRY


def test_a_rotation_adds_accounts_and_changes_no_registry(deployed):
    rotated = environments.deploy_changed(
        "dev", registryKind="blob", registryRotation="2027: January"
    )

    before = {text.inputs["text"] for text in deployed.all(_TEXT)}
    after = {text.inputs["text"] for text in rotated.all(_TEXT)}
    containers = [
        [container.inputs for container in deployed.all(_CONTAINER)],
        [container.inputs for container in rotated.all(_CONTAINER)],
    ]
    assert [
        re.sub("-[0-9a-f]{6}", "", text) for text in sorted(after - before)
    ] == sorted(before - after)
    assert len(after - before) == 2
    assert containers[0] == containers[1]


def test_a_wrong_input_is_refused():
    sentence = samples.refusal_of(
        lambda: private_registry.RegistryOptions(registry_kind="nexus")
    )

    assert (
        sentence
        == "RegistryOptions: registry_kind must be one of acr, blob; got 'nexus'."
    )
