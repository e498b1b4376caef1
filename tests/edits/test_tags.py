"""A preview of a change in place shows that change, and nothing that only depends on it."""

import pathlib

import pytest

from tests.edits.small_stack import SmallStack
from tests.unit.components.test_dns import ZONE

pytestmark = pytest.mark.long

_COMPOSE = """
services:
  page:
    build: .
    volumes: ["data:/data"]
    deploy:
      placement: {constraints: [node.labels.storage==true]}
      labels:
        traefik.http.routers.page.rule: Host(`page.example.org`)
        traefik.http.services.page.loadbalancer.server.port: "80"
volumes: {data: {}}
"""
_EXTRAS = {
    "applications": ["site=site/compose.yaml"],
    "operatorNetworks": ["203.0.113.0/24"],
    "availabilitySets": "true",
    "storageHost": "worker-0",
    "monitoring": "true",
    "sites": "true",
    "dnsZone": ZONE,
    "logRetentionDays": "30",
    "monthlyBudget": "100",
    "budgetContacts": ["team@example.org"],
    "secretExpiry": "2099-12-31",
    "lock": "true",
}
_REGISTRIES = {
    "acr": {"registrySku": "Premium"},
    "blob": {"registryKind": "blob"},
    "existing": {
        "registryServer": "127.0.0.1:9",
        "registryAccounts": {"127.0.0.1:9": "team:throw-away"},
    },
}


@pytest.fixture(
    scope="module",
    params=list(_REGISTRIES),
)
def preview(request, tmp_path_factory):
    """Return a function that lists the changes in a preview of other settings."""
    folder = pathlib.Path(tmp_path_factory.mktemp("tags"))
    stack = SmallStack(folder)
    site = folder / "program/site"
    site.mkdir()
    (site / "compose.yaml").write_text(_COMPOSE)
    (site / "Dockerfile").write_text("FROM a\n")
    settings = _EXTRAS | _REGISTRIES[request.param]

    def list_changes(**changed):
        stack.configure(**settings | changed)
        result = stack.project.preview()
        assert result.error == ""
        return [step for step in result.steps if step["op"] not in ("same", "read")]

    with stack.open():
        stack.configure(**settings)
        assert stack.project.up().error == ""
        yield list_changes


def test_another_tag_updates_only_tags(preview):
    steps = preview(tags={"team": "shop"})

    others = [
        (step["op"], step["urn"], step.get("diffs"))
        for step in steps
        if (step["op"], step.get("diffs")) != ("update", ["tags"])
    ]
    assert steps
    assert others == []


def test_other_operator_networks_update_only_firewalls(preview):
    steps = preview(operatorNetworks=["198.51.100.0/24"])

    assert {step["op"] for step in steps} == {"update"}
    assert {step["type"].rpartition(":")[2] for step in steps} <= {
        "NetworkSecurityGroup",
        "Vault",
        "Registry",
        # It waits until the registry lets the new networks in.
        "RegistryPassword",
    }
