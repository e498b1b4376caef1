"""`ci setup` with the real Pulumi, against emulated services of Azure and GitHub."""

import re

import pytest
import yaml

from azure_swarm.operate.ci import access, github
from azure_swarm.operate.stack import passphrase
from tests import manual
from tests.azure import real_tools, tool_scenarios
from tests.doubles import blob_service, ci_tools
from tests.team.lab import WEB

SHARED = "the old passphrase"
PROMOTE = "promote --from test -s prod --yes"
PULL_REQUEST = f"{ci_tools.SUBJECT_PREFIX}:pull_request"
MAIN_BRANCH = f"{ci_tools.SUBJECT_PREFIX}:ref:refs/heads/main"
OLD_SECRET = "environments/preview/secrets/PULUMI_CONFIG_PASSPHRASE"


@pytest.fixture
def world(lab, monkeypatch):
    """A new subscription, and a private repository on GitHub Free."""
    monkeypatch.setattr(access, "POLL_SECONDS", 0)
    # The lab's commands share this process, but must not share a cache.
    monkeypatch.setattr(passphrase, "_find_cached", passphrase.find_in_vault)
    created = ci_tools.World(lab.folder / "world.json")
    created.install(
        lab.folder / "bin", emulator=str(lab.folder / "azure/resources.json")
    )
    with blob_service.Service(created) as created.storage:
        lab.variables |= created.storage.make_variables()
        lab.variables["PULUMI_CONFIG_PASSPHRASE"] = SHARED
        del lab.variables["PULUMI_OPTION_SECRETS_PROVIDER"]
        del lab.variables["PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER"]
        yield created


@pytest.fixture
def ada(lab, world):
    """A project without stacks, whose owner has used a backend on her own disk so far."""
    return lab.start({"web": WEB}, stacks=())


@pytest.fixture(scope="session")
def real_programs():
    """The real az and gh, installed before a lab replaces the environment variables."""
    return real_tools.find_programs()


def set_up(checkout):
    return checkout.run("ci setup --yes", cloud=None)


def use_vault(checkout, world):
    """Do what the setup's last lines say, in a shell without the old backend and passphrase."""
    checkout.lab.variables.pop("PULUMI_BACKEND_URL")
    checkout.lab.variables.pop("PULUMI_CONFIG_PASSPHRASE")
    checkout.lab.variables["AZURE_SWARM_VAULT"] = world.read()["variables"][
        "AZURE_SWARM_VAULT"
    ]
    checkout.commit()


def start_job(checkout, world, variable, subject):
    """Return a new clone, logged in as a run with this OIDC subject."""
    login = world.log_in(world.read()["variables"][variable], subject)
    runner = checkout.clone(variable)
    runner.variables |= world.storage.make_variables(login)
    return runner


def list_stacks(world):
    names = re.findall(
        r"/stacks/notes/(\w+)\.json$", "\n".join(world.storage.blobs), re.M
    )
    return sorted(names)


def read_configuration(world):
    data = world.read()
    keys = ("resources", "roles", "assignments", "secrets", "credentials", "variables")
    return {key: data[key] for key in keys}


def test_a_new_project_is_set_up_despite_delays_and_a_second_run_changes_nothing(
    ada, world
):
    ada.set("prod", location="polandcentral")
    world.change(delay=1)

    first = set_up(ada)
    configured = read_configuration(world)
    blobs = dict(world.storage.blobs)
    use_vault(ada, world)
    second = set_up(ada)

    assert (first.code, second.code) == (0, 0)
    assert list_stacks(world) == ["prod", "test"]
    assert (read_configuration(world), world.storage.blobs) == (configured, blobs)
    assert ada.git("status", "--porcelain") == ""
    assert "Waiting for your role on the state's storage account" in first.text
    assert "Waiting for your role on the key vault" in first.text
    assert "Branch main is not protected" in first.text
    assert "Unset PULUMI_BACKEND_URL" in first.text
    assert len({*configured["secrets"].values(), SHARED}) == 3
    seen = first.text + second.text + "\n".join(world.read()["calls"])
    assert not [text for text in configured["secrets"].values() if text in seen]

    assert "key vault" not in ada.run("pulumi config get missing -s prod").text

    # The first hour continues here, in the setup's backend.
    assert "run [`ci setup`](ci.md#set-it-up) first" in manual.read_page(
        "docs/azure.md"
    )
    ada.variables["PULUMI_CONFIG_PASSPHRASE"] = "of dev"
    ada.must("pulumi stack init dev")
    assert list_stacks(world) == ["dev", "prod", "test"]


@pytest.mark.long
def test_commands_name_the_vault_of_another_project(ada, monkeypatch):
    monkeypatch.setattr(passphrase, "_find_cached", lambda *_: "of another project")
    set_secret = "pulumi config set --secret --path variables.TOKEN sesame -s prod"
    ada.must("pulumi stack init prod")
    ada.variables["AZURE_SWARM_VAULT"] = "ci-other"
    advice = "from key vault ci-other. .* run 'unset AZURE_SWARM_VAULT'"

    assert re.search(advice, ada.run(set_secret).text)
    assert re.search(advice, ada.run("up -s prod --yes").text)

    del ada.variables["AZURE_SWARM_VAULT"]
    ada.must(set_secret)


@pytest.mark.long
def test_the_real_tools_set_up_two_projects_in_one_tenant(real_programs, ada, world):
    old = ci_tools.make_role(tool_scenarios.OLD_NAME, [ci_tools.SUBSCRIPTION], [])
    world.change(roles=[old], providers=tool_scenarios.PROVIDERS)
    bob = ada.clone("bob")
    for file in bob.folder.glob("deploy/Pulumi*.yaml"):
        file.write_text(file.read_text().replace("notes", "shop"))
    bob.variables["ARM_SUBSCRIPTION_ID"] = tool_scenarios.OTHER_ID
    for checkout in (ada, bob):
        checkout.git("config", "remote.origin.url", real_tools.REMOTE)

    with real_tools.install(real_programs, ada.lab.folder / "bin", world):
        assert set_up(ada).code == 0
        first = world.read()
        world.reset(
            subscription=tool_scenarios.OTHER_ID,
            roles=first["roles"],
            providers=tool_scenarios.PROVIDERS,
        )
        assert set_up(bob).code == 0
        second = world.read()

    updated, created = second["roles"]
    assert updated == old | {"permissions": created["permissions"]}
    assert created["assignableScopes"] == [tool_scenarios.OTHER]
    assert len(first["assignments"]) == len(second["assignments"]) == 8
    assert second["groups"] == ["shop-ci"]
    # Only the doubles log their calls.
    assert first["calls"] == second["calls"] == []


@pytest.mark.long
def test_deployed_stacks_move_and_pull_requests_reach_only_test(ada, world, lab):
    ada.must("pulumi stack init test")
    ada.must("pulumi config set --secret --path variables.TOKEN sesame -s test")
    ada.release("v1", "test")
    ada.must(PROMOTE)

    assert set_up(ada).code == 0
    use_vault(ada, world)
    kept = ada.must("up -s prod --yes")
    deployer = start_job(ada, world, "ARM_CLIENT_ID", MAIN_BRANCH)
    deployer.release("v2", "test")
    deployer.must(PROMOTE)
    secrets = world.read()["secrets"]
    ada.variables["PULUMI_CONFIG_PASSPHRASE"] = secrets["prod"]
    plain = ada.pulumi("up -s prod --yes --skip-preview --expect-no-changes")
    previewer = start_job(ada, world, "PREVIEW_CLIENT_ID", PULL_REQUEST)
    previewer.code("v3")
    preview = previewer.run("preview -s test")
    refused_in_preview = list(world.storage.refused)

    assert secrets["prod"] == SHARED != secrets["test"]
    assert "Nothing changed." in kept.text
    assert plain.code == 0
    assert "decrypt" not in plain.text
    assert lab.running("prod") == {"web": "v2"}
    assert (preview.code, refused_in_preview) == (0, [])
    assert (
        previewer.must("pulumi config get --path variables.TOKEN -s test").last
        == "sesame"
    )
    assert "ForbiddenByRbac" in previewer.run("releases -s prod").text
    assert "403" in previewer.pulumi("stack export -s prod").text
    assert previewer.run("up -s test --yes").code
    assert world.storage.refused[-1][0] == "write"
    (role,) = world.list_assignments(
        previewer.variables["CI_LOGIN"], tool_scenarios.NEW_NAME
    )
    assert role["scope"].endswith("/resourceGroups/notes-test-net")
    assert (
        world.log_in(world.read()["variables"]["ARM_CLIENT_ID"], PULL_REQUEST) is None
    )


@pytest.mark.long
@pytest.mark.parametrize(
    "call",
    [
        "keyvault create",
        "secret set .*--name=test",
        "role definition create",
        "role assignment create .*Blob Data Reader",
        "variable set ARM_CLIENT_ID",
    ],
)
def test_the_next_run_completes_an_interrupted_run(call, ada, world):
    for stack in ("test", "prod"):
        ada.must(f"pulumi stack init {stack}")
    world.change(fails_after=call)

    first = set_up(ada)
    last_call = world.read()["calls"][-1]
    second = set_up(ada)

    assert (first.code, second.code) == (1, 0)
    assert re.search(call, last_call)
    configured = read_configuration(world)
    assert configured["secrets"]["prod"] == SHARED != configured["secrets"]["test"]
    # Two roles for the user, four for the main branch, and two for pull requests.
    assert len(configured["assignments"]) == 8
    assert len(configured["variables"]) == 5


@pytest.mark.long
def test_the_older_setup_no_longer_gives_pull_requests_access_to_prod(ada, world):
    assert set_up(ada).code == 0
    use_vault(ada, world)
    old_subject = f"{ci_tools.SUBJECT_PREFIX}:environment:preview"
    with world.edit() as data:
        data["plan"] = "team"
        data["credentials"]["github"]["preview"] = old_subject
        data["github_secrets"] = [OLD_SECRET]
        data["roles"][0]["permissions"][0]["actions"] = ["Microsoft.Own/things/read"]
        data["assignments"][-2]["condition"] = None

    result = set_up(ada)

    data = world.read()
    assert result.code == 0
    assert "Warning" not in result.text
    assert (data["credentials"]["github"], data["github_secrets"]) == (
        {"workflow": MAIN_BRANCH},
        [],
    )
    actions = data["roles"][0]["permissions"][0]["actions"]
    assert {"Microsoft.Own/things/read", "Microsoft.Compute/disks/write"} < set(actions)
    assert data["assignments"][-1]["condition"] == access.make_state_filter("notes")


@pytest.mark.long
def test_a_wrong_passphrase_is_not_stored(ada, world):
    ada.must("pulumi stack init prod")
    ada.variables["PULUMI_CONFIG_PASSPHRASE"] = "a typo"

    result = set_up(ada)

    assert result.code == 1
    assert "set AZURE_SWARM_PASSPHRASE_PROD" in result.last
    assert (world.read()["secrets"], list_stacks(world)) == ({}, [])


@pytest.mark.long
def test_a_role_that_never_arrives_ends_the_wait(ada, world, monkeypatch):
    monkeypatch.setattr(access, "WAIT_SECONDS", 0)
    world.change(delay=100)

    result = set_up(ada)

    assert result.code == 1
    assert "Run this command again later." in result.last
    assert world.read()["variables"] == {}


def test_obstacles_are_reported_before_anything_changes(ada, world):
    workflow = ada.folder / github.WORKFLOW
    prod = ada.folder / "deploy/Pulumi.prod.yaml"
    settings = yaml.safe_load(prod.read_text())

    def refuse(file=prod, content=settings, **changes):
        before = (file.read_text(), world.file.read_text())
        file.write_text(yaml.dump(content))
        world.change(**changes)
        result = set_up(ada)
        assert (result.code, world.read()["providers"]) == (1, [])
        file.write_text(before[0])
        world.file.write_text(before[1])
        return result.last

    def configure(key, value):
        return {"config": settings["config"] | {key: value}}

    assert "Only an administrator" in refuse(admin=False)
    assert "custom template" in refuse(default_subject=False)
    assert "older version" in refuse(workflow, {"env": {"MAIN_BRANCH": "main"}})
    assert "Its resource group on Azure shows" in refuse(groups=["notes-prod-net"])
    assert "Pulumi.prod.yaml shows" in refuse(
        content=settings | {"encryptionsalt": "v1:"}
    )
    assert "must be passphrase" in refuse(
        content=settings | {"secretsprovider": "awskms://a"}
    )
    assert "imagesFrom must be empty" in refuse(
        content=configure("notes:imagesFrom", "test")
    )
    assert "; got other." in refuse(
        content=configure("azure-native:subscriptionId", "other")
    )
    assert ada.run("ci setup", answer="no", cloud=None).code == 1
    assert world.read()["providers"] == []
