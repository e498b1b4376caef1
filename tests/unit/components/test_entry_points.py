"""Every entry point deploys the same services from the same compose file."""

import base64
import pathlib

import pulumi
import pytest

import azure_swarm as az
from azure_swarm import testing
from azure_swarm.components import stack_hints
from azure_swarm.engine_api import Service, databases, disk, journal
from tests.unit.components import samples
from tests.unit.components.test_package import declare

_COMPOSE = """
services:
  web:
    image: nginx:1.27
    container_name: front
    ports: ["80:80"]
    env_file: web.env
    secrets: [password]
    healthcheck: {test: "curl -f http://localhost", interval: 30s, timeout: 5s, start_period: 5s}
    deploy: {replicas: 6}
  db:
    image: postgres:17
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready, interval: 10s, timeout: 5s, start_period: 10s}
volumes: {data: {}}
secrets: {password: {file: password.example}}
"""
_NETWORKS = ("203.0.113.0/24",)
_ACCESS = az.AccessOptions(operator_networks=_NETWORKS)
_VARIABLES = {"SECRET_KEY": "of-prod"}
_SECOND = 10**9


@pytest.fixture(autouse=True)
def _files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    pathlib.Path("compose.yaml").write_text(_COMPOSE)
    pathlib.Path("web.env").write_text("SECRET_KEY=of-the-laptop\n")
    pathlib.Path("password.example").write_text("change-me")


def _read():
    return az.read_compose_files("notes", ["compose.yaml"], _VARIABLES).model


def cluster():
    args = {"applications": {"notes": "compose.yaml"}, "variables": _VARIABLES}
    az.Cluster("", {"access_options": _ACCESS, **args})


def components():
    model = _read()
    network = az.ClusterNetwork("net", {"access_options": _ACCESS})
    host = az.ContainerHost("manager-0", {"network": network})
    args = {"managers": [host], "applications": [model], "storage_host": host}
    swarm = az.SwarmCluster("swarm", args)
    disk_args = {"network": network, "cluster": swarm, "host": host, "size_gib": 32}
    az.VolumeDisk("volumes", disk_args)
    az.ComposeStack("notes", {"cluster": swarm, "model": model})


def unlisted_application():
    network = az.ClusterNetwork("net", {"access_options": _ACCESS})
    host = az.ContainerHost("manager-0", {"network": network})
    swarm = az.SwarmCluster("swarm", {"managers": [host]})
    az.ComposeStack("notes", {"cluster": swarm, "model": _read()})


def existing_hosts(**more):
    host = az.ExistingHost(
        host_name="a",
        private_ip="10.0.0.4",
        access=samples.SSH,
        docker_version="26.1.5",
    )
    swarm = az.SwarmCluster("swarm", {"managers": [host]})
    az.ComposeStack("notes", {"cluster": swarm, "model": _read(), **more})


def environment_of_other_languages():
    files = {"notes": "compose.yaml"}
    given = {"operatorNetworks": _NETWORKS, "variables": _VARIABLES}
    declare("Environment", "shop", applications=files, **given)


def parts_of_other_languages(**more):
    network = declare("Network", "net", ports=(80,), operatorNetworks=_NETWORKS)
    host = declare("Host", "only", network=network)
    swarm = declare("Swarm", "swarm", managers=(host,))
    given = {"composeFiles": ("compose.yaml",), "variables": _VARIABLES}
    declare("Application", "notes", swarm=swarm, **given, **more)


_OTHERS = [
    components,
    unlisted_application,
    existing_hosts,
    environment_of_other_languages,
    parts_of_other_languages,
]


def _deploy(program):
    """Return the specs without what a data disk adds, and without the IDs of their objects."""
    specs = {}
    for resource in testing.deploy(program).all("swarm:index:Service"):
        spec = resource.inputs["spec"]
        service = Service(spec)
        if disk.follows(spec):
            del service.placement["Constraints"]
        for mount in service.mounts:
            mount["VolumeOptions"].pop("DriverConfig", None)
        for network in service.networks:
            del network["Target"]
        for secret in service.secrets:
            del secret["SecretID"], secret["SecretName"]
        specs[resource.inputs["name"]] = spec
    return specs


def test_a_cluster_has_the_defaults():
    specs = _deploy(cluster)

    web = Service(specs["notes_web"])
    assert (web.update["Order"], web.update["Parallelism"]) == ("start-first", 2)
    assert web.health_check["StartInterval"] == _SECOND
    assert web.environment == ["SECRET_KEY=of-prod"]
    assert web.template["LogDriver"] == journal.make_default_driver()
    assert (
        Service(specs["notes_db"]).health_check["StartPeriod"] == databases.START_PERIOD
    )


@pytest.mark.parametrize("program", _OTHERS)
def test_every_entry_point_deploys_the_specs_of_a_cluster(program):
    expected = _deploy(cluster)
    if program is existing_hosts:
        # Such a machine has no journal for containers.
        for spec in expected.values():
            del spec["TaskTemplate"]["LogDriver"]

    assert _deploy(program) == expected


@pytest.mark.parametrize("program", [cluster, *_OTHERS])
def test_no_entry_point_deploys_a_sample_password(program):
    deployed = testing.deploy(program)

    token = deployed.one("swarm:index:RandomToken").outputs["value"]
    data = deployed.one("swarm:index:Secret").inputs["data"]
    assert base64.b64decode(data).decode() == token


@pytest.mark.parametrize("program", [cluster, *_OTHERS])
def test_no_entry_point_deploys_an_untracked_env_file_to_azure(program, monkeypatch):
    monkeypatch.setattr(stack_hints, "is_deploying_to_azure", lambda: True)
    pathlib.Path("web.env").write_text("DEBUG=1\n")

    assert "uses web.env, which git does not track" in samples.refusal_of(program)


def test_an_untracked_secret_is_refused_unless_its_stack_gets_a_value(monkeypatch):
    monkeypatch.setattr(stack_hints, "is_deploying_to_azure", lambda: True)
    pathlib.Path("compose.yaml").write_text(_COMPOSE.replace("password.example", "key"))
    pathlib.Path("web.env").write_text("")
    pathlib.Path("key").write_text("of-the-laptop")

    assert "uses key, which git does not track" in samples.refusal_of(existing_hosts)
    deployed = testing.deploy(lambda: existing_hosts(secrets={"password": "given"}))

    data = deployed.one("swarm:index:Secret").inputs["data"]
    assert base64.b64decode(data) == b"given"


def test_an_application_takes_a_secret_by_the_key_that_the_refusal_prints():
    secrets = {"notes_password": "given"}

    deployed = testing.deploy(lambda: parts_of_other_languages(secrets=secrets))

    data = deployed.one("swarm:index:Secret").inputs["data"]
    assert base64.b64decode(data) == b"given"


def test_the_name_of_a_built_in_application_skips_no_guard(monkeypatch):
    monkeypatch.setattr(stack_hints, "is_deploying_to_azure", lambda: True)

    refusal = samples.refusal_of(
        lambda: az.read_compose_files("monitoring", ["compose.yaml"])
    )

    assert "uses web.env, which git does not track" in refusal


def test_a_cluster_registers_its_outputs(monkeypatch):
    registered = {}
    monkeypatch.setattr(
        az.Cluster, "register_outputs", lambda _, outputs: registered.update(outputs)
    )

    def program():
        cluster()
        pulumi.export("registered", registered)

    outputs = testing.deploy(program).outputs["registered"]

    assert outputs.keys() == {"urls", "nodes", "registry", "resourceGroupName"}
    assert list(outputs["urls"]) == ["notes_web:80"]
