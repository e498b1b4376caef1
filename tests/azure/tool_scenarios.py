"""Scenarios that make every `az` and `gh` call of azure-swarm, and check the outcomes.

Each runs in a project's folder, with the doubles on PATH and a mock of Pulumi.
test_tool_contract.py runs them, and repeats their calls with the real tools.
"""

import json
import os
import pathlib
import re
import subprocess

import pytest

from azure_swarm import operate
from azure_swarm.arm import catalogue, quotas
from azure_swarm.operate import clouds, projects, settings_files
from azure_swarm.operate.azure import operator_role
from azure_swarm.operate.ci import access, github, resources, setup, steps
from azure_swarm.operate.programs import az
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import azure_login
from tests import manual
from tests.doubles import ci_tools
from tests.doubles.ci_tools import SUBSCRIPTION, SUBSCRIPTION_ID

OTHER_ID = "11111111-1111-1111-1111-111111111111"
OTHER = f"/subscriptions/{OTHER_ID}"
OLD_NAME = "azure-swarm operator"
NEW_NAME = f"azure-swarm operator {SUBSCRIPTION_ID}"
ALL = []
_OWN_ACTION = "Microsoft.Own/things/read"
_ACTIONS = catalogue.make_role()["Actions"]
PROVIDERS = sorted({action.partition("/")[0] for action in _ACTIONS})


def _scenario(function):
    ALL.append(function)
    return function


def _shell(script, **variables):
    command = ["bash", "-ec", script]
    return subprocess.check_output(command, env=os.environ | variables, text=True)


def _find_project():
    return projects.find(pathlib.Path.cwd())


def _create_group(world, location="swedencentral"):
    world.change(groups=["notes-ci", "notes-test-net"], providers=PROVIDERS)
    return resources.Group("notes", SUBSCRIPTION_ID, location)


def _add_old_role(world, *scopes):
    role = ci_tools.make_role(OLD_NAME, list(scopes), [_OWN_ACTION])
    world.change(roles=[role])
    return role


def _list_assigned_roles(world):
    return [one["roleDefinitionName"] for one in world.read()["assignments"]]


def _list_skus(world):
    return [one["sku"]["name"] for one in world.read()["resources"] if "sku" in one]


@_scenario
def two_subscriptions_of_one_tenant_are_set_up(world):
    world.change(subscription=OTHER_ID, providers=PROVIDERS)
    assert setup.run(_find_project()) == 0
    (first,) = world.read()["roles"]
    world.reset(roles=[first], providers=PROVIDERS)
    pathlib.Path("Pulumi.yaml").write_text("name: shop\n")
    del os.environ["PULUMI_BACKEND_URL"]

    assert setup.run(_find_project()) == 0
    world.change(groups=["shop-ci", "shop-test-net"])
    access.allow_previews("shop", "shop-test-net")

    kept, second = world.read()["roles"]
    assert (kept, second["assignableScopes"]) == (first, [SUBSCRIPTION])
    # One assignment is for the main branch, and one for pull requests.
    assert _list_assigned_roles(world).count(NEW_NAME) == 2
    assert _list_skus(world) == ["Standard_ZRS"]
    script = manual.read_code("docs/ci.md#deploy-to-prod")
    printed = _shell(script, **world.read()["variables"])
    assert printed.strip() == world.read()["secrets"]["prod"]


@_scenario
def the_setup_extends_and_assigns_a_role_with_the_old_name(world):
    old = _add_old_role(world, SUBSCRIPTION)
    _create_group(world).create_identity(access.PREVIEWER)

    access.define_operator_role(SUBSCRIPTION_ID)
    access.allow_previews("notes", "notes-test-net")
    access.allow_previews("notes", "notes-test-net")

    old["permissions"][0]["actions"] = sorted([*_ACTIONS, _OWN_ACTION])
    assert world.read()["roles"] == [old]
    assert _list_assigned_roles(world) == [OLD_NAME]


@_scenario
def the_guide_creates_the_role_in_a_second_subscription(world):
    _add_old_role(world, OTHER)
    script = manual.read_code("docs/azure.md#1-prepare-the-subscription")

    _shell(script.removeprefix("az login\n"), OPERATOR="ada@example.org")

    assert _list_assigned_roles(world) == [NEW_NAME]


@_scenario
def the_advice_creates_the_role_in_a_second_subscription(world):
    _add_old_role(world, OTHER)
    advice = operator_role.make_assign_command(SUBSCRIPTION_ID, SUBSCRIPTION)

    _shell(advice, OPERATOR="ada@example.org")
    _shell(advice, OPERATOR="ada@example.org")

    assert _list_assigned_roles(world) == [NEW_NAME]


@_scenario
def the_advice_and_the_guide_update_a_role_with_the_old_name_in_place(world):
    for script in (
        manual.read_code("CHANGELOG.md#update-the-operators-role"),
        operator_role.make_update_command(SUBSCRIPTION_ID),
        operator_role.make_assign_command(SUBSCRIPTION_ID, SUBSCRIPTION),
    ):
        old = _add_old_role(world, SUBSCRIPTION, OTHER)

        _shell(script, OPERATOR="ada@example.org")

        old["permissions"][0]["actions"] = _ACTIONS
        assert world.read()["roles"] == [old]
    assert _list_assigned_roles(world) == [OLD_NAME]


@_scenario
def an_assignment_waits_for_azure_and_replaces_another_condition(world):
    access.define_operator_role(SUBSCRIPTION_ID)
    world.change(delay=1)
    principal = ci_tools.make_guid("principal")

    access.assign(access.Assignment(principal, NEW_NAME, SUBSCRIPTION))
    access.assign(access.Assignment(principal, NEW_NAME, SUBSCRIPTION, "(narrow)"))

    assert [one["condition"] for one in world.read()["assignments"]] == ["(narrow)"]


@_scenario
def the_user_waits_for_access_to_a_new_vault(world):
    group = _create_group(world)
    vault = group.create_vault()
    world.change(delay=1)

    setup._admit_user(ci_tools.OWNER, SUBSCRIPTION, vault)

    assert sum("secret show" in call for call in world.read()["calls"]) == 2
    assert group.create_vault() == vault


@_scenario
def a_region_without_zones_gets_a_locally_redundant_account(world):
    _create_group(world, "westus").create_backend("")

    assert _list_skus(world) == ["Standard_LRS"]


@_scenario
def an_existing_account_is_kept_until_the_guide_converts_it(world):
    group = _create_group(world)
    account = "statec9646e560439e210"
    place = ("--resource-group=notes-ci", "--location=swedencentral")
    az("storage", "account", "create", "--name", account, "--sku=Standard_LRS", *place)
    url = f"azblob://pulumi?storage_account={account}"

    assert group.create_backend(url) == group.create_backend("")
    assert _list_skus(world) == ["Standard_LRS"]

    script = manual.read_code("CHANGELOG.md#make-the-state-zone-redundant")
    assert _shell(script, ACCOUNT=account, GROUP="notes-ci") == "Standard_ZRS\n"


@_scenario
def pull_requests_lose_the_access_of_the_older_workflow(world):
    group = _create_group(world)
    identity = group.create_identity(access.DEPLOYER)
    secret = "secrets/PULUMI_CONFIG_PASSPHRASE"
    world.change(
        plan="team",
        credentials={"github": {"preview": "repo:acme/notes:environment:preview"}},
        github_secrets=[f"environments/preview/{secret}", f"actions/{secret}"],
        variables={"ARM_CLIENT_ID": "old"},
    )

    group.distrust_pull_requests(access.DEPLOYER)
    github.delete_passphrase("preview")
    github.delete_passphrase("preview")
    github.set_variables({"ARM_CLIENT_ID": "new"})

    assert group.create_identity(access.DEPLOYER) == identity
    assert world.read()["credentials"] == {"github": {}}
    assert world.read()["github_secrets"] == [f"actions/{secret}"]
    branch, shared = github.list_warnings(github.Repository("acme/notes", "new", ""))
    assert branch.startswith("Branch new is not protected")
    assert shared.startswith("Pull requests can read")


@_scenario
def the_workflow_comments_and_promotes(world):
    world.change(
        newest="a1", comments=[{"id": 0, "user": {"login": "ada"}, "body": ""}]
    )
    os.environ.update(
        GITHUB_REPOSITORY="acme/notes",
        GITHUB_SERVER_URL="https://example.org",
        GITHUB_RUN_ID="7",
        GITHUB_SHA="a1",
        GITHUB_STEP_SUMMARY="summary",
        GITHUB_EVENT_NAME="workflow_dispatch",
        MAIN_BRANCH="main",
        NUMBER="12",
        OUTCOME="success",
    )
    workflow = re.sub("#.*", "", pathlib.Path(github.WORKFLOW).read_text())
    commands = re.findall(r"\b(?:az|gh) .*", workflow)

    # The job's log must not show the tokens.
    assert {_shell(command) for command in commands} == {""}
    steps.comment("first")
    steps.comment("größer")
    steps.summarize(json.dumps({"release": 3, "warnings": [], "summary": []}))
    _shell(pathlib.Path("summary").read_text().splitlines()[-1])
    os.environ.update(COMMIT="a1", RELEASE="3")
    steps.check_approval()

    _, comment = world.read()["comments"]
    assert comment["body"].endswith("    größer\n")
    inputs = {"commit": "a1", "release": "3"}
    assert world.read()["runs"] == [{"ref": "main", "inputs": inputs}]
    with pytest.raises(operate.ToolError, match="ResourceGroupNotFound"):
        access.allow_previews("notes", "notes-test-net")


@_scenario
def a_machine_that_does_not_start_is_reported(_world):
    azure = clouds.Azure(_find_project())
    path = (
        f"{SUBSCRIPTION}/resourceGroups/rg/providers/Microsoft.Compute/virtualMachines"
    )
    small, large, larger = (f"{path}/{name}" for name in ("small", "large", "larger"))

    azure.stop([small, large])
    azure.start([small])
    for machines in ([large], [small, large], [large, larger]):
        with pytest.raises(operate.ToolError, match="AllocationFailed"):
            azure.start(machines)

    assert azure.list_stopped([small, large]) == [large]


@_scenario
def sizes_and_quotas_are_read(_world):
    offers = operate.run(quotas.ask("westeurope"))

    assert offers.sizes["Standard_D2as_v5"].cpus == 2
    assert operate.run(quotas.ask("westeurope", SUBSCRIPTION_ID)) == offers


@_scenario
def the_login_is_read(_world):
    login = azure_login.Login.CLI
    credential = azure_login.make_credential(login, "", SUBSCRIPTION_ID, None)

    azure_login.require_login(SUBSCRIPTION_ID)
    host = azure_login.find_host(login, "")

    assert host == "https://management.azure.com"
    assert credential.get_token(f"{host}/.default").token == ci_tools.TOKEN
    with pytest.raises(kit.ResourceError, match="must be logged in"):
        azure_login.require_login(OTHER_ID)


@_scenario
def a_missing_login_is_noticed(world):
    world.change(logged_in=False)

    note = _shell(f"azure-swarm role {SUBSCRIPTION_ID} 2>&1 > role.json")

    assert note.startswith("This definition is for a new role.")
    assert json.loads(pathlib.Path("role.json").read_text()) == catalogue.make_role()
    assert settings_files.find_subscription("dev", pathlib.Path.cwd()) is None
    assert operate.run(quotas.ask("westeurope")) is None
    with pytest.raises(kit.ResourceError, match="must be logged in"):
        azure_login.require_login("")
