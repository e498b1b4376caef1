"""A stack that admits only some networks stays closed to other clients after the upgrade."""

import pytest
import yaml

from tests.upgrade import project, releases

ENVIRONMENT = "b4495a7/clients"
PARTNER = "198.51.100.0/24"
GROUP = "azure-native:network:NetworkSecurityGroup"


@pytest.fixture
def deployed(tmp_path):
    with project.open_empty(ENVIRONMENT, tmp_path) as opened:
        opened.restore(releases.read(ENVIRONMENT))
        yield opened


def read_rules(environment):
    """Return the firewall rules that Azure has, by security group and name."""
    return {
        (record["id"].rpartition("/")[2], rule["name"]): rule
        for record in environment.azure
        if record["token"] == GROUP
        for rule in record["inputs"]["securityRules"]
    }


def test_the_firewall_admits_only_the_client_networks(deployed):
    update = deployed.up()

    assert not update.error, update.error
    rules = read_rules(deployed.save())
    assert rules == read_rules(releases.read(ENVIRONMENT))
    assert rules["net-nsg", "published"]["sourceAddressPrefix"] == PARTNER


@pytest.mark.parametrize("earlier_updates", [0, 1], ids=["at once", "after an update"])
def test_settings_without_the_client_networks_are_refused(
    deployed, tmp_path, earlier_updates
):
    for _ in range(earlier_updates):
        assert deployed.up().error == ""
    file = tmp_path / "program/Pulumi.clients.yaml"
    settings = yaml.safe_load(file.read_text())
    del settings["config"]["azure-swarm:clientNetworks"]
    file.write_text(yaml.safe_dump(settings))

    update = deployed.up()

    assert "this stack admits only some networks" in update.error
    assert read_rules(deployed.save()) == read_rules(releases.read(ENVIRONMENT))
