"""Prod uses a managed server, and dev a container, with the same compose file."""

import pathlib

import pytest

from azure_swarm import testing

PROJECT = pathlib.Path(__file__).parent
SERVER = "azure-native:dbforpostgresql:Server"
SERVICE = "swarm:index:Service"
HOST = "database1234.postgres.database.azure.com"


@pytest.fixture(scope="module")
def prod() -> testing.Deployment:
    answers = {"database": {"fullyQualifiedDomainName": HOST}}
    return testing.deploy_stack(PROJECT, "prod", answers=answers)


def list_variables(deployed: testing.Deployment) -> list[str]:
    spec = deployed.one(SERVICE, "notes_client").inputs["spec"]
    return list(spec["TaskTemplate"]["ContainerSpec"]["Env"])


def test_dev_uses_a_container() -> None:
    dev = testing.deploy_stack(PROJECT, "dev")

    assert dev.names(SERVICE) == ["notes_client", "notes_db"]
    assert dev.names(SERVER) == []
    assert "PGHOST=db" in list_variables(dev)


def test_prod_uses_the_server_with_tls(prod: testing.Deployment) -> None:
    assert prod.names(SERVICE) == ["notes_client"]
    assert {f"PGHOST={HOST}", "PGSSLMODE=require"} <= set(list_variables(prod))


def test_the_firewall_allows_only_the_hosts_before_the_client_starts(
    prod: testing.Deployment,
) -> None:
    rule = prod.one("azure-native:dbforpostgresql:FirewallRule")

    assert rule.inputs["startIpAddress"] == "address-of-net-nat-ip"
    assert rule.inputs["endIpAddress"] == "address-of-net-nat-ip"
    assert rule.name in prod.one(SERVICE).depends_on


def test_the_server_and_the_client_share_a_secret_password(
    prod: testing.Deployment,
) -> None:
    secret = prod.one("swarm:index:Secret")

    assert "administratorLoginPassword" in prod.one(SERVER).secrets
    assert "database-password" in prod.one(SERVER).depends_on
    assert "database-password" in secret.depends_on
    assert "data" in secret.secrets


def test_the_server_is_tagged_and_protected_in_its_own_group(
    prod: testing.Deployment,
) -> None:
    server = prod.one(SERVER)

    assert server.inputs["resourceGroupName"] == "managed-database-prod-database"
    assert server.inputs["tags"]["environment"] == "prod"
    assert server.protect
