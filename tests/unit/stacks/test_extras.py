"""Budgets, locks, logs and key vaults of an environment."""

import base64
import datetime

from azure_swarm import arm, testing
from tests.unit.stacks import environments, team

_BUDGET = "azure-native:consumption:Budget"
_SETTING = "azure-native:monitor:DiagnosticSetting"


def _deploy(**changes):
    return environments.deploy_changed("dev", applications=[], **changes)


def _list_tokens(stack):
    return {
        resource.token
        for resource in arm.list_azure(environments.deploy_environment(stack).resources)
    }


def test_dev_has_none_of_them():
    namespaces = {"authorization", "consumption", "operationalinsights", "monitor"}

    assert [
        token for token in _list_tokens("dev") if token.split(":")[1] in namespaces
    ] == []


def test_a_budget_starts_this_month():
    budget = _deploy(monthlyBudget=100, budgetContacts=["team@example.org"]).one(
        _BUDGET
    )

    month = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-01T00:00:00Z")
    assert budget.inputs["timePeriod"] == {"startDate": month}
    assert budget.inputs["amount"] == 100


def test_existing_resources_send_their_logs():
    prod = environments.deploy_environment("prod")
    bare = _deploy(logRetentionDays=30)

    assert prod.names(_SETTING) == [
        "edge-ip-diagnostics",
        "edge-lb-diagnostics",
        "net-nsg-diagnostics",
        "registry-diagnostics",
    ]
    assert bare.names(_SETTING) == ["net-nsg-diagnostics", "registry-diagnostics"]


def test_a_lock_is_created_after_the_diagnostic_settings():
    prod = environments.deploy_environment("prod")
    lock = prod.one("azure-native:authorization:ManagementLockByScope", "registry-lock")

    assert set(prod.names(_SETTING)) <= set(lock.depends_on)


def test_the_images_of_a_registry_of_blobs_are_locked_before_their_parts_can_be_deleted():
    prod = environments.deploy_changed("prod", registryKind="blob")
    lock = prod.one("azure-native:authorization:ManagementLockByScope", "registry-lock")

    assert lock.inputs["scope"] == prod.one("azure-native:storage:StorageAccount").id
    # Azure deletes none of them under a lock, so it goes first.
    assert {"registry-store", "registry-images", "registry-role"} <= set(
        lock.depends_on
    )
    # An account has other categories of logs than a registry.
    assert "registry-diagnostics" not in prod.names(_SETTING)


def test_a_vault_has_the_operators_key_and_the_registrys_password():
    secrets = _deploy(secretExpiry="2099-11-30").all("azure-native:keyvault:Secret")

    assert {
        secret.inputs["secretName"]: secret.inputs["properties"]["value"]
        for secret in secrets
    } == {
        "operator-ssh-key": "operator-private",
        "registry-password": "pass-word",
    }


def test_a_vault_has_logs_and_a_lock_like_the_registry():
    deployment = _deploy(secretExpiry="2099-11-30", logRetentionDays=30, lock=True)

    assert "vault-diagnostics" in deployment.names(_SETTING)
    assert "vault-lock" in deployment.names(
        "azure-native:authorization:ManagementLockByScope"
    )


def test_monitoring_runs_in_the_cluster_and_is_reachable_from_nowhere_else():
    without = environments.deploy_environment("dev")
    watched = environments.deploy_changed("dev", monitoring=True)
    specs = {
        service.name: service.inputs["spec"]
        for service in watched.all("swarm:index:Service")
    }

    assert {name for name in specs if name.startswith("monitoring_")} == {
        "monitoring_alertmanager",
        "monitoring_exporter",
        "monitoring_prometheus",
    }
    assert [
        name
        for name, spec in specs.items()
        if spec.get("EndpointSpec", {}).get("Ports")
    ] == ["shop_edge"]
    assert _list_rules(watched) == _list_rules(without)


def test_who_gets_alerts_is_a_secret_of_the_stack():
    config = "route: {receiver: team}\nreceivers: [{name: team}]"

    secret = _deploy(monitoring=True, alertmanagerConfig=config).one(
        "swarm:index:Secret", "monitoring_alertmanager"
    )

    assert base64.b64decode(secret.inputs["data"]).decode() == config


def _list_rules(deployment):
    return deployment.one("azure-native:network:NetworkSecurityGroup").inputs[
        "securityRules"
    ]


def _find_tags(deployed):
    """Return the hashes that name the images of the monitoring."""
    images = deployed.all("azure-swarm:components:ContainerImage")
    return {image.name: image.inputs["content"] for image in images}


def test_a_team_has_the_monitoring_of_a_checkout(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:monitoring: true}")

    tags = _find_tags(testing.deploy_stack(folder, "prod"))

    assert len(tags) == 3
    assert tags == _find_tags(_deploy(monitoring=True))


def test_a_file_of_a_team_replaces_ours_until_it_is_removed(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:monitoring: true}")
    (folder / "monitoring").mkdir()
    (folder / "monitoring/alerts.yml").write_text("groups: []")

    own = _find_tags(testing.deploy_stack(folder, "prod"))
    (folder / "monitoring/alerts.yml").unlink()
    ours = _find_tags(testing.deploy_stack(folder, "prod"))

    assert own != ours
    assert ours == _find_tags(_deploy(monitoring=True))
