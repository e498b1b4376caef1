"""The resources and outputs of an environment."""

import pytest

from azure_swarm import compose, testing
from azure_swarm.components.swarm import applications
from azure_swarm.sandbox import certificates
from tests.unit.components import samples
from tests.unit.stacks import environments

_NIC = "azure-native:network:NetworkInterface"
_NODE = "swarm:index:SwarmNode"
_WEB = """
version: "3.9"
services:
  web:
    image: nginx:1.27
    ports: [{ports}]
    secrets: [real, shape]
secrets:
  real: {{file: real.txt}}
  shape: {{file: shape.example}}
"""


@pytest.fixture
def application(tmp_path):
    """Return the setting for an application `web`, which publishes a port and needs two secrets."""
    (tmp_path / "real.txt").write_text("real")
    (tmp_path / "shape.example").write_text("shape")
    return f"web={_write_file(tmp_path, '80:80')}"


def _write_file(folder, ports):
    (folder / "compose.yaml").write_text(
        _WEB.format(ports=f'"{ports}"' if ports else "")
    )
    return folder / "compose.yaml"


def _logical_names(deployed):
    return deployed.names("azure-swarm:components:ContainerHost")


def _hosts_in_pool(deployed):
    return [
        resource.parent
        for resource in deployed.all(_NIC)
        if "edge-lb" in str(resource.inputs["ipConfigurations"])
    ]


@pytest.mark.parametrize(
    ("stack", "hosts"),
    [
        ("dev", ["manager-0", "worker-0", "worker-1"]),
        ("test", ["manager-0", "worker-0", "worker-1"]),
        (
            "prod",
            ["manager-0", "manager-1", "manager-2", "worker-0", "worker-1", "worker-2"],
        ),
    ],
)
def test_an_environment_has_its_hosts(stack, hosts):
    assert _logical_names(environments.deploy_environment(stack)) == hosts


def test_some_settings_are_those_of_the_swarm_provider():
    settings = {
        "maxUnavailable": 3,
        "resolveImage": "changed",
        "allowDataLoss": ["shop_data"],
    }

    provider = environments.deploy_changed("prod", **settings).one(
        "pulumi:providers:swarm"
    )

    assert {key: provider.inputs[key] for key in settings} == settings


def test_the_data_path_port_of_the_swarm_is_open_between_hosts():
    deployed = environments.deploy_changed("dev", dataPathPort=7777)

    rules = deployed.one("azure-native:network:NetworkSecurityGroup", "net-nsg").inputs[
        "securityRules"
    ]
    assert deployed.one("swarm:index:Swarm").inputs["dataPathPort"] == 7777
    overlay = next(rule for rule in rules if rule["name"] == "swarm-gossip-and-overlay")
    assert overlay["destinationPortRanges"] == ["7946", "7777"]


def test_hosts_pull_from_other_registries_with_the_accounts_and_authorities_in_the_settings(
    application, tmp_path
):
    certificates.ensure_authority(tmp_path)
    authority = "# Zürich\n" + (tmp_path / "ca.pem").read_text()
    deployed = environments.deploy_changed(
        "dev",
        applications=[application],
        registryAccounts={"docker.io": "team:pass-word"},
        registryAuthorities={"registry.example.org:5000": authority},
    )

    service = deployed.one("swarm:index:Service", "web_web")
    texts = deployed.all("swarm:index:HostText")
    assert service.inputs["registryAuth"]["password"] == "pass-word"
    assert service.secrets == {"registryAuth"}
    assert sorted(text.inputs["host"].rpartition("-")[0] for text in texts) == [
        "manager-0",
        "worker-0",
        "worker-1",
    ]
    assert {(text.inputs["path"], text.inputs["text"]) for text in texts} == {
        ("/etc/docker/certs.d/registry.example.org:5000/ca.crt", authority)
    }


def test_the_stack_has_every_output():
    exported = environments.deploy_environment("dev").outputs

    expected = {
        "ingress",
        "sites",
        "nodes",
        "registry",
        "stacks",
        "images",
        "registryLogin",
        "operatorKey",
        "unlockKey",
        "access",
    }
    names = {
        "ingress",
        "sites",
        "nodes",
        "registry",
        "stacks",
        "images",
        "registryLogin",
        "operatorKey",
        "unlockKey",
        "access",
    }
    assert set(exported) == expected == names


def test_only_keys_and_passwords_are_secret():
    deployed = environments.deploy_environment("dev")

    assert deployed.secret_outputs == {
        "operatorKey",
        "unlockKey",
        "registryLogin",
    }


def test_autolock_and_the_rotation_of_its_key_are_settings():
    swarm = environments.deploy_changed(
        "dev", autolock=True, tokenRotation="2027-01"
    ).one("swarm:index:Swarm")

    assert (swarm.inputs["autolock"], swarm.inputs["tokenRotation"]) == (
        True,
        "2027-01",
    )


def test_the_output_access_has_the_connection_settings_of_the_hosts():
    access = environments.deploy_environment("dev").outputs["access"]

    assert access["user"] == "azureuser"
    assert access["jumpName"].startswith("net-jump-")
    assert access["jumpHost"]
    assert access["caPublicKey"]


def test_ingress_maps_service_and_port_to_a_url():
    exported = environments.deploy_environment("dev").outputs

    assert exported["ingress"] == {"shop_edge:80": "http://address-of-edge-ip"}


def test_nodes_list_name_role_address_and_zone():
    nodes = environments.deploy_environment("prod").outputs["nodes"]

    assert [(node["role"], node["zone"]) for node in nodes] == [
        ("manager", "1"),
        ("manager", "2"),
        ("manager", "3"),
        ("worker", "1"),
        ("worker", "2"),
        ("worker", "3"),
    ]
    assert nodes[0]["privateIp"] == f"address-of-{nodes[0]['name']}-nic"


def test_stacks_map_services_to_their_pushed_images():
    exported = environments.deploy_environment("dev").outputs

    assert sorted(exported["stacks"]["shop"]) == ["api", "edge", "store", "web"]
    assert (
        exported["stacks"]["shop"]["web"]
        == f"{exported['registry']}/shop/web@{testing.DIGEST}"
    )


def test_the_node_that_stores_the_data_has_the_label():
    nodes = environments.deploy_changed("dev", storageHost="worker-0").all(_NODE)

    assert [node.inputs.get("labels") for node in nodes] == [
        None,
        {"storage": "true"},
        None,
    ]


def test_a_drained_host_is_a_drained_node():
    nodes = environments.deploy_changed("dev", drainedHosts=["worker-1"]).all(
        "swarm:index:SwarmNode"
    )

    drained = [
        node.inputs["host"]
        for node in nodes
        if node.inputs.get("availability") == "drain"
    ]
    assert [name.rpartition("-")[0] for name in drained] == ["worker-1"]


def test_workers_receive_the_traffic():
    assert _hosts_in_pool(environments.deploy_environment("dev")) == [
        "worker-0",
        "worker-1",
    ]


def test_without_workers_the_managers_receive_the_traffic(application):
    deployed = environments.deploy_changed("dev", workers=0, applications=[application])

    assert _hosts_in_pool(deployed) == ["manager-0"]


@pytest.mark.parametrize(("workers", "keeping"), [(0, []), (1, ["manager-0"])])
def test_a_manager_that_receives_traffic_goes_on_when_there_are_workers(
    workers, keeping
):
    deployed = environments.deploy_changed("dev", workers=workers)

    pools = "ipConfigurations[0].loadBalancerBackendAddressPools"
    assert [
        resource.parent
        for resource in deployed.all(_NIC)
        if pools in resource.ignore_changes
    ] == keeping


def test_prod_protects_resources_with_data():
    deployed = environments.deploy_environment("prod")

    assert {
        (resource.token, resource.parent)
        for resource in deployed.resources
        if resource.protect
    } == {
        ("azure-native:resources:ResourceGroup", "net"),
        ("azure-native:network:PublicIPAddress", "edge"),
        ("azure-native:containerregistry:Registry", "registry"),
        ("azure-swarm:components:StackLock", "azure-swarm-prod"),
        ("swarm:index:SnapshotOnDelete", "volumes"),
    }


def test_prod_locks_resources_with_data():
    deployed = environments.deploy_environment("prod")

    locks = deployed.all("azure-native:authorization:ManagementLockByScope")
    assert [
        (lock.parent, lock.inputs["scope"].rpartition("/providers/")[2])
        for lock in locks
    ] == [
        (
            "registry",
            f"Microsoft.ContainerRegistry/registries/{deployed.outputs['registry'].split('.')[0]}",
        ),
        ("volumes", "Microsoft.Compute/disks/volumes"),
    ]
    assert {lock.inputs["level"] for lock in locks} == {"CanNotDelete"}


@pytest.mark.parametrize("stack", ["dev", "test"])
def test_other_environments_protect_nothing(stack):
    assert [
        resource.name
        for resource in environments.deploy_environment(stack).resources
        if resource.protect
    ] == []


def test_an_environment_without_applications_has_no_load_balancer():
    deployed = environments.deploy_changed("dev", applications=[])

    assert deployed.names("azure-native:network:LoadBalancer") == []
    assert deployed.outputs["ingress"] == deployed.outputs["stacks"] == {}


def test_an_example_file_is_replaced_by_a_random_secret(application):
    deployed = environments.deploy_changed("dev", applications=[application])

    assert deployed.names("swarm:index:RandomToken") == ["web_shape"]
    assert (
        deployed.one("swarm:index:Secret", "web_shape").inputs["data"]
        == "dG9rZW4td2ViX3NoYXBl"
    )
    assert deployed.one("swarm:index:Secret", "web_real").inputs["data"] == "cmVhbA=="


def test_a_port_that_two_services_publish_is_refused(application):
    applications = [application, application.replace("web=", "blog=")]
    program = environments.make_program("dev", applications=applications)

    assert samples.refusal_of(program) == (
        "Port 80 must be published by one service; got 'web_web' and 'blog_web'."
    )


def test_an_invalid_compose_file_is_refused_with_file_line_and_key(tmp_path):
    file = tmp_path / "compose.yaml"
    file.write_text("version: '3.9'\nservices:\n  web: {image: nginx, replicas: 2}\n")
    program = environments.make_program("dev", applications=[f"web={file}"])

    assert samples.refusal_of(program).startswith(
        f"ComposeStack 'web': {file}:3: services.web"
    )


@pytest.mark.parametrize("stack", ["dev", "prod"])
def test_a_preview_shows_every_resource_of_the_update(stack):
    config = environments.make_config(stack)
    previewed = testing.deploy(
        environments.make_program(stack), stack=stack, settings=config, preview=True
    )

    updated = environments.deploy_environment(stack)
    assert sorted(
        (resource.token, resource.name) for resource in previewed.resources
    ) == sorted((resource.token, resource.name) for resource in updated.resources)


def test_a_url_has_its_port_unless_it_is_the_default(tmp_path):
    ports = ", ".join(f"'{port}:80'" for port in (80, 443, 8080))
    (tmp_path / "compose.yaml").write_text(
        f"services: {{web: {{image: nginx, ports: [{ports}]}}}}\n"
    )
    deployed = environments.deploy_changed(
        "dev",
        applications=[f"web={tmp_path / 'compose.yaml'}"],
        publicPorts=[80, 443, 8080],
    )

    assert deployed.outputs["ingress"] == {
        "web_web:80": "http://address-of-edge-ip",
        "web_web:443": "https://address-of-edge-ip",
        "web_web:8080": "http://address-of-edge-ip:8080",
    }


def test_ports_are_listed_once_and_in_order():
    first = samples.make_model(published=[_publish(443), _publish(80)])
    second = samples.make_model(published=[_publish(8080), _publish(80, "udp")])

    assert applications.list_published_ports({"first": first, "second": second}) == [
        80,
        443,
        8080,
    ]


def _publish(port, protocol="tcp"):
    return compose.PublishedPort("web", port, port, protocol, "ingress")
