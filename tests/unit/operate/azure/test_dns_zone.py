"""What `up` says about the zone of `dnsZone`, and whose a record in it is."""

import pytest

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.cli.commands import up
from azure_swarm.operate import settings_files
from azure_swarm.operate.azure import dns_zone, operator_role
from azure_swarm.operate.stack import takeover
from azure_swarm.providers.swarm.transport import resource_manager
from tests.doubles.fake_pulumi import AZURE, open_stack
from tests.unit.components.test_dns import SUBSCRIPTION, ZONE
from tests.unit.operate.commands.test_commands import make_pulumi
from tests.unit.operate.stack.test_state import make_resource

_EMPTY = {"deployment": {"resources": []}}
_ACTIONS = "Microsoft.Network/dnsZones/A"
_READER = {"actions": ["*/read"], "notActions": []}
_MARK = {"swarm": "azure-swarm/dev at 198.51.100.7"}
_RECORD_ID = ZONE.replace("dnszones", "dnsZones") + "/A/@"


@pytest.fixture
def settings(monkeypatch):
    values = {"sites": "true", "dnsZone": ZONE}
    monkeypatch.setattr(settings_files, "read", lambda *_: values)
    monkeypatch.setenv("ARM_SUBSCRIPTION_ID", SUBSCRIPTION)
    return values


@pytest.fixture
def answers(without_azure, monkeypatch):
    """Azure's answers by path: a content, or the status of a refusal."""
    by_path = {}

    async def send(_self, method, path, *, version):
        assert method == "GET"
        if isinstance(by_path[path], int):
            raise resource_manager.RequestRefused(by_path[path], "no")
        return by_path[path]

    async def list_all(_self, path, *, version):
        return await send(_self, "GET", path, version=version)

    monkeypatch.setattr(resource_manager.ResourceManager, "send", send)
    monkeypatch.setattr(resource_manager.ResourceManager, "list_all", list_all)
    return by_path


def _let_read(answers, roles):
    answers[f"{ZONE}/A"] = {"value": []}
    answers[f"{ZONE}/providers/Microsoft.Authorization/permissions"] = roles


def _find_refusal(export=_EMPTY):
    try:
        dns_zone.require_usable(open_stack(make_pulumi(export), AZURE))
    except operate.ToolError as error:
        return str(error)
    return None


@pytest.mark.parametrize("value", ["", None, "example.org", {"secure": "a"}])
def test_azure_is_not_asked_without_the_id_of_a_zone(value, settings, answers):
    settings["dnsZone"] = value

    assert _find_refusal() is None


def test_azure_is_not_asked_while_sites_is_off(settings, answers):
    settings["sites"] = "false"

    assert _find_refusal() is None


def test_a_role_without_the_actions_gets_them_named_with_the_commands(
    settings, answers
):
    zone = settings["dnsZone"] = ZONE.replace("names", "names(1)")
    answers[f"{zone}/A"] = 403

    assert _find_refusal().splitlines() == [
        f"Your role on Azure is missing {_ACTIONS}/read, {_ACTIONS}/write, "
        f"{_ACTIONS}/delete on the zone example.org of dnsZone.",
        "An owner of the zone's subscription must create or update the operator role, "
        "and assign it to your login name, $OPERATOR: "
        f"./azure-swarm role --subscription {SUBSCRIPTION} > role.json && "
        "{ az role definition create --role-definition role.json || "
        "az role definition update --role-definition role.json; } && "
        'az role assignment create --assignee "$OPERATOR" '
        """--role "$(grep -o 'azure-swarm operator[^"]*' role.json)" """
        f"--scope '{zone}'",
    ]


@pytest.mark.parametrize(
    ("roles", "missing"),
    [
        ([_READER], f"{_ACTIONS}/write, {_ACTIONS}/delete"),
        ([{"actions": ["*"], "notActions": ["*/Delete"]}], f"{_ACTIONS}/delete"),
    ],
)
def test_the_right_to_read_is_not_enough(roles, missing, settings, answers):
    _let_read(answers, roles)

    assert _find_refusal().startswith(f"Your role on Azure is missing {missing} on")


@pytest.mark.parametrize(
    "roles",
    [
        pytest.param(403, id="the documented role, which cannot list itself"),
        [_READER, {"actions": catalogue.make_role()["Actions"], "notActions": []}],
        [{"actions": ["Microsoft.Network/dnszones/*"], "notActions": []}],
        [],
    ],
)
def test_a_role_that_may_have_the_actions_passes(roles, settings, answers):
    _let_read(answers, roles)

    assert _find_refusal() is None


@pytest.mark.parametrize("status", [0, 401, 500])
def test_nothing_is_said_if_azure_does_not_tell(status, settings, answers):
    answers[f"{ZONE}/A"] = status

    assert _find_refusal() is None


def test_a_zone_that_does_not_exist_is_refused(settings, answers):
    answers[f"{ZONE}/A"] = 404

    assert _find_refusal() == (
        "Pulumi.dev.yaml: azure-swarm:dnsZone must be a zone that exists; "
        f"got '{ZONE}'."
    )


def test_a_zone_in_another_subscription_is_refused(settings, answers, monkeypatch):
    monkeypatch.setenv("ARM_SUBSCRIPTION_ID", "1234")

    assert _find_refusal() == (
        "Pulumi.dev.yaml: azure-swarm:dnsZone must be a zone in the stack's "
        f"subscription, 1234; got one in {SUBSCRIPTION}."
    )


def test_a_zone_that_would_be_deleted_with_the_stack_is_refused(settings, answers):
    group = make_resource(
        "azure-native:resources:ResourceGroup", resourceGroupName="Names"
    )

    refusal = _find_refusal({"deployment": {"resources": [group]}})

    assert "must be a zone outside of the stack's resource group" in refusal


def test_up_stops_before_pulumi_changes_anything(settings, answers, monkeypatch):
    monkeypatch.setattr(operator_role, "find_advice", lambda _stack: "")
    answers[f"{ZONE}/A"] = 403
    pulumi = make_pulumi()
    pulumi.run_with_report = pytest.fail

    with pytest.raises(operate.ToolError, match="Your role on Azure is missing"):
        up.run(open_stack(pulumi, AZURE))


def _make_pending(metadata=_MARK):
    record = make_resource(
        catalogue.RECORD,
        resourceGroupName="names",
        zoneName="example.org",
        recordType="A",
        relativeRecordSetName="@",
        metadata=metadata,
    )
    operations = [{"type": "creating", "resource": record}]
    return {"deployment": {"resources": [], "pending_operations": operations}}


@pytest.mark.parametrize("answer", [404, {"properties": {"metadata": _MARK}}])
def test_a_record_with_the_mark_of_the_stack_or_none_at_all_passes(answer, answers):
    answers[_RECORD_ID] = answer

    assert (
        operate.run(dns_zone.list_foreign(_make_pending(), SUBSCRIPTION, AZURE)) == []
    )


@pytest.mark.parametrize(
    "properties", [{}, {"metadata": {"swarm": "azure-swarm/dev at 198.51.100.8"}}]
)
def test_a_record_without_that_mark_is_refused(properties, answers):
    answers[_RECORD_ID] = {"properties": properties}

    with pytest.raises(operate.ToolError) as refused:
        dns_zone.refuse_foreign(_make_pending(), SUBSCRIPTION, AZURE)

    assert str(refused.value) == (
        "The zone has a record for example.org already, which this stack has not "
        "created. Choose another name, or delete the record: az network dns "
        "record-set a delete --resource-group names --zone-name example.org --name @"
    )


def test_a_record_is_not_taken_over_while_azure_does_not_say_whose_it_is(answers):
    answers[_RECORD_ID] = 403

    with pytest.raises(resource_manager.RequestRefused):
        dns_zone.refuse_foreign(_make_pending(), SUBSCRIPTION, AZURE)


def test_a_record_to_which_a_program_gives_no_mark_is_never_taken_over():
    marked = takeover.mark_unconfirmed(_make_pending({"a": "b"}), SUBSCRIPTION)

    assert marked["deployment"]["resources"] == []
