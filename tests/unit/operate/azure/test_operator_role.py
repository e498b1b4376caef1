"""Who has the role of an earlier version learns it before an update begins."""

import json

import pytest

from azure_swarm.arm import catalogue
from azure_swarm.cli.commands import up
from azure_swarm.operate.azure import operator_role
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.sandbox import arm, rights
from tests.doubles.fake_pulumi import AZURE, open_stack
from tests.unit.operate.commands.test_commands import make_pulumi

_NEW = {
    "Microsoft.Insights/metricAlerts/read",
    "Microsoft.Insights/metricAlerts/write",
}


@pytest.fixture(autouse=True)
def azure(without_azure, monkeypatch):
    """Azure as the sandbox has it, with no resources."""

    async def send(_self, method, path):
        try:
            arm.authorize(method, path)
        except arm.ArmError as error:
            raise resource_manager.RequestRefused(
                error.status, error.message
            ) from error
        raise resource_manager.RequestRefused(404, "ResourceGroupNotFound")

    monkeypatch.setattr(resource_manager.ResourceManager, "send", send)
    monkeypatch.setenv("ARM_SUBSCRIPTION_ID", "1234")


@pytest.fixture
def older_role(tmp_path, monkeypatch):
    """A role from before the alerts for outages."""
    role = json.loads(rights.ROLE.read_text(encoding="utf-8"))
    role["Actions"] = [action for action in role["Actions"] if action not in _NEW]
    (tmp_path / "role.json").write_text(json.dumps(role), encoding="utf-8")
    monkeypatch.setattr(rights, "ROLE", tmp_path / "role.json")


def test_the_first_line_of_an_update_says_that_the_role_is_older(older_role, capsys):
    up.run(open_stack(make_pulumi(), AZURE), ask=False)

    assert capsys.readouterr().err.splitlines()[0] == (
        "Your role on Azure is older than this version of azure-swarm, so an update "
        "may fail for lack of permissions. An owner of the subscription must update "
        "it: ./azure-swarm role --subscription 1234 > role.json && az role definition update "
        "--role-definition role.json"
    )


@pytest.mark.parametrize(
    "action",
    [
        pytest.param("createNotifications/write", id="as documented"),
        pytest.param("actiongroups/createNotifications/action", id="as reported"),
    ],
)
def test_the_role_may_send_a_test_alert(action):
    role = {"actions": catalogue.make_role()["Actions"], "notActions": []}

    assert operator_role.is_allowed(f"Microsoft.Insights/{action}", [role])


def test_nothing_is_said_about_a_current_role():
    assert operator_role.find_advice(open_stack(make_pulumi(), AZURE)) == ""


@pytest.mark.parametrize("status", [0, 403])
def test_nothing_is_said_without_a_login_or_about_rights_on_one_group(
    status, monkeypatch
):
    async def refuse(_self, _method, _path):
        raise resource_manager.RequestRefused(status, "no")

    monkeypatch.setattr(resource_manager.ResourceManager, "send", refuse)

    assert operator_role.find_advice(open_stack(make_pulumi(), AZURE)) == ""
