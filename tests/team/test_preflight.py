"""Before the first deployment, `doctor` reports every obstacle at once, and changes nothing."""

import shlex
import subprocess
import sys

import pytest

from azure_swarm.arm import catalogue
from azure_swarm.operate import environments, projects
from azure_swarm.providers.swarm.transport import azure_login, resource_manager
from tests import checkout, variations
from tests.doubles import azure_cli, fake_pulumi, subscription
from tests.team import notes
from tests.team.lab import WEB
from tests.unit.arm import test_offers
from tests.unit.operate.health import test_inspection
from tests.unit.operate.stack import test_state

_ADDRESS = "20.1.2.3"


class Newcomer:
    """The project that `init` wrote, and a subscription without any obstacle."""

    def __init__(self, lab):
        self.lab = lab
        self.ada = lab.start(
            {"web": WEB, "db": notes.DATABASE}, stacks=(), volumes=notes.VOLUMES
        )
        self.ada.set(
            "prod",
            operatorNetworks=[f"{_ADDRESS}/32"],
            managers="3",
            zones=["1", "2", "3"],
        )
        self.azure = subscription.Subscription()
        lab.enter_context(self.azure.install())
        self.programs = lab.folder / "bin"
        self.replace_curl(f"echo {_ADDRESS}")

    def replace_curl(self, script):
        (self.programs / "curl").write_text(f"#!/bin/sh\n{script}\n")
        (self.programs / "curl").chmod(0o755)

    def examine(self):
        """Run `doctor`, and return the results by check, and the findings."""
        result = self.ada.run("doctor -s prod --json")
        checks = {check["name"]: check["result"] for check in result.json["checks"]}
        others = {name: found for name, found in checks.items() if found != "fine"}
        assert result.code == (1 if others else 0)
        return others, result.json["findings"]

    def follow(self, finding):
        command = finding["command"].replace(
            "$(curl -4s https://ifconfig.me)", _ADDRESS
        )
        for part in command.split(" && "):
            self.ada.must(shlex.join(shlex.split(part)[1:]), cloud=None)

    def read_files(self):
        files = [path for path in self.lab.folder.rglob("*") if path.is_file()]
        # Python caches the program's bytecode, which git ignores.
        files = [path for path in files if path.suffix != ".pyc"]
        return {path: path.read_bytes() for path in files if path.name != "az.log"}


@pytest.fixture
def newcomer(fast_lab):
    return Newcomer(fast_lab)


@pytest.mark.long
def test_a_program_that_needs_another_stack_gets_the_same_checks(newcomer):
    plain = newcomer.examine()
    newcomer.ada.write(
        "deploy/__main__.py",
        "import pulumi\nfrom azure_swarm import stacks\nstacks.main()\n"
        "pulumi.export('host', pulumi.StackReference('hub').require_output('host'))\n",
    )

    assert newcomer.examine() == plain


def test_all_obstacles_are_reported_at_once_and_nothing_changes(lab):
    newcomer = Newcomer(lab)
    newcomer.ada.set("prod", backups={"schedule": "0 3 * * *", "keepDays": 14})
    newcomer.replace_curl("echo 20.9.9.9")
    newcomer.azure.providers["Microsoft.DataProtection"] = "NotRegistered"
    newcomer.azure.roles = [subscription.READER]
    restricted = azure_cli.make_sku(
        "Standard_D2as_v5",
        "standardDASv5Family",
        restrictions=[azure_cli.make_restriction("3")],
    )
    usages = [
        *azure_cli.USAGES,
        azure_cli.make_usage("cores", "Total Regional vCPUs", 4),
    ]
    azure_cli.install(newcomer.programs, [*azure_cli.SKUS, restricted], usages)
    # Pulumi marks an empty backend on its first use, as in step 2 of the guide.
    newcomer.ada.pulumi("stack ls")
    files = newcomer.read_files()

    result = newcomer.ada.run("doctor -s prod")

    assert [line for line in result.text.splitlines() if line[1:3] == ". "] == [
        "1. This machine's IP address 20.9.9.9 is not in operatorNetworks.",
        "2. These resource providers are not registered: Microsoft.DataProtection.",
        "3. Your roles are missing permissions that this stack needs.",
        "4. You may not assign roles, but this stack needs role assignments.",
        "5. Azure does not offer Standard_D2as_v5 to your subscription in zone 3 of swedencentral.",
        "6. Your quota 'Total Regional vCPUs' has 4 vCPUs free in swedencentral, "
        "but manager-0, manager-1, manager-2, net-jump need 8.",
    ]
    assert result.code == 1
    assert newcomer.read_files() == files
    assert {method for method, _ in newcomer.azure.requests} == {"GET"}
    calls = (newcomer.programs / "az.log").read_text().splitlines()
    assert {(*call.split()[:2], *call.split()[3:]) for call in calls} == {
        ("rest", "--url", "--output", "json")
    }


def test_a_ready_subscription_passes_with_the_operator_role(newcomer):
    result = newcomer.ada.must("doctor -s prod")

    assert "8 vCPUs needed" in result.text
    assert "Not checked, because only a deployment shows them: MFA" in result.text
    assert newcomer.examine() == ({}, [])


@pytest.mark.long
def test_roles_on_an_existing_group_are_enough(newcomer, monkeypatch):
    group = f"{subscription.SCOPE}/resourceGroups/rg-apps"
    on_group = f"{group}/providers/Microsoft.Authorization/permissions"
    roles = list(newcomer.azure.roles)
    newcomer.azure.roles = []
    answers = newcomer.azure.list_answers() | {on_group: {"value": roles}}
    monkeypatch.setattr(newcomer.azure, "list_answers", lambda: answers)
    assert list(newcomer.examine()[0]) == ["permissions"]

    newcomer.ada.set("prod", existingResourceGroup="rg-apps")
    assert newcomer.examine() == ({}, [])

    roles[:] = [subscription.READER]
    (finding,) = newcomer.examine()[1]
    assert finding["command"].endswith(f"--scope {group}")


@pytest.mark.long
def test_the_region_of_a_deployed_stack_overrides_its_settings():
    kind = "azure-native:network:NetworkSecurityGroup"
    group = test_state.make_resource(kind, location="eastus2")
    deployed = test_inspection.make_deployed({}, [group])

    assert fake_pulumi.open_stack(deployed).region == "eastus2"
    assert fake_pulumi.open_stack(fake_pulumi.FakePulumi()).region == "westeurope"


@pytest.mark.long
def test_the_printed_commands_fix_the_region_and_the_address(lab):
    newcomer = Newcomer(lab)
    newcomer.ada.must("pulumi stack init prod")
    newcomer.ada.set("prod", location="swedencentrl", operatorNetworks=["20.7.7.7/32"])

    results, (address, region) = newcomer.examine()
    newcomer.follow(address)
    newcomer.follow(region)

    assert results["quotas"] == "not checked"
    assert newcomer.examine() == ({}, [])
    assert (
        "20.7.7.7/32" in (newcomer.ada.folder / "deploy/Pulumi.prod.yaml").read_text()
    )


@pytest.mark.long
@pytest.mark.parametrize(
    ("roles", "settings", "lines"),
    [
        ([subscription.CONTRIBUTOR], {}, []),
        ([subscription.OWNER], {"lock": "true"}, []),
        (
            [subscription.CONTRIBUTOR],
            {"lock": "true"},
            [
                "Microsoft.Authorization/locks/delete",
                "Microsoft.Authorization/locks/write",
            ],
        ),
    ],
)
def test_only_the_permissions_that_the_stack_needs_count(
    newcomer, roles, settings, lines
):
    newcomer.azure.roles = roles
    newcomer.ada.set("prod", **settings)

    _, findings = newcomer.examine()

    assert [line for finding in findings for line in finding["lines"]] == lines


@pytest.mark.parametrize(
    ("limits", "overrides", "setting"),
    variations.first(
        [
            ({"Dasv7": 10}, None, "managerSize Standard_D2as_v7"),
            ({"Dasv6": 4, "Dasv7": 4}, None, "hostSizes.manager-2 Standard_D2as_v7"),
            (
                {"Dasv7": 10},
                {"manager-1": "Standard_D4as_v5"},
                "hostSizes.manager-1 Standard_D4as_v7",
            ),
        ]
    ),
)
def test_the_printed_commands_choose_sizes_that_have_quota(
    newcomer, limits, overrides, setting
):
    test_offers.install_quotas(newcomer.programs, **limits)
    newcomer.ada.must("pulumi stack init prod")
    newcomer.ada.set("prod", hostSizes=overrides)

    _, (managers, jump_host) = newcomer.examine()
    newcomer.follow(managers)
    newcomer.follow(jump_host)

    assert setting in managers["command"]
    assert newcomer.examine() == ({}, [])


@pytest.mark.long
def test_an_own_program_is_not_told_to_change_settings_that_it_ignores(newcomer):
    test_offers.install_quotas(newcomer.programs, Dasv7=10)
    newcomer.ada.write("deploy/__main__.py", "from azure_swarm import Cluster\n")

    result = newcomer.ada.run("doctor -s prod")

    assert "Stack prod is not deployed" in result.text
    assert "config set" not in result.text


def test_facts_that_cannot_be_read_are_not_called_fine(newcomer):
    newcomer.lab.variables["SANDBOX_FAIL"] = "GET .*/(providers|locations|permissions)$"
    newcomer.replace_curl("exit 6")
    azure_cli.write_script(newcomer.programs, "exit 1")

    results, findings = newcomer.examine()

    assert (len(results), set(results.values()), findings) == (6, {"not checked"}, [])


@pytest.mark.long
def test_an_empty_list_of_quotas_is_not_called_fine(newcomer):
    azure_cli.install(newcomer.programs, usages=[])

    assert newcomer.examine() == ({"quotas": "not checked"}, [])


@pytest.mark.long
@pytest.mark.parametrize(
    ("status", "command"), [(0, "az login"), (403, "az role assignment create")]
)
def test_a_failed_login_does_not_hide_local_obstacles(
    newcomer, monkeypatch, status, command
):
    async def refuse(*_arguments, **_options):
        raise resource_manager.RequestRefused(status, "Refused.")

    monkeypatch.setattr(resource_manager.ResourceManager, "send", refuse)
    monkeypatch.setattr(azure_login, "find_login", lambda: azure_login.Login.CLI)
    newcomer.ada.set("prod", operatorNetworks=None, managers="2")

    results, findings = newcomer.examine()

    obstacles = [name for name, result in results.items() if result == "obstacle"]
    assert obstacles == ["operator address", "settings", "login"]
    assert results["quotas"] == "not checked"
    assert command in findings[-1]["command"]


@pytest.mark.long
def test_a_disabled_subscription_is_an_obstacle(newcomer):
    newcomer.azure.state = "Disabled"

    _, (finding,) = newcomer.examine()

    assert finding["what"].endswith("is in the state Disabled.")


@pytest.mark.long
def test_a_stack_in_another_backend_is_not_called_ready(lab):
    newcomer = Newcomer(lab)
    with (newcomer.ada.folder / "deploy/Pulumi.prod.yaml").open("a") as settings:
        settings.write("encryptionsalt: v1:of-another-backend\n")

    results, (finding,) = newcomer.examine()

    assert results == {"state backend": "obstacle"}
    assert (
        finding["command"]
        == "azure-swarm pulumi stack init prod --no-select --cloud azure"
    )


@pytest.mark.long
def test_an_unreadable_backend_does_not_stop_the_other_checks(lab):
    newcomer = Newcomer(lab)
    (lab.folder / "state").rename(lab.folder / "moved")

    results, (finding,) = newcomer.examine()

    assert results == {"state backend": "obstacle"}
    assert finding["command"] == "azure-swarm pulumi login --cloud azure"


@pytest.mark.long
def test_the_checks_log_in_and_read_over_https(lab):
    newcomer = Newcomer(lab)
    main = (
        "import sys; from azure_swarm.cli import main; "
        "sys.exit(main.main(sys.argv[1:]))"
    )
    doctor = [sys.executable, "-c", main, "doctor", "-s", "prod", "--cloud", "azure"]

    printed = subprocess.check_output(
        [sys.executable, "-m", subscription.__name__, *doctor],
        cwd=newcomer.ada.folder,
        env=lab.variables | {"PYTHONPATH": str(checkout.ROOT)},
        text=True,
    )

    assert "The checks found no obstacle" in printed


def test_the_guide_has_the_quotas_of_a_new_project(newcomer):
    project = projects.Project(newcomer.ada.folder / "deploy")
    rows = []
    for stack in ("dev", "test", "prod"):
        sizes = [
            resource.inputs["hardwareProfile"]["vmSize"]
            for resource in environments.list_resources(project, stack, [])
            if resource.token == catalogue.MACHINE
        ]
        rows.append(test_offers.make_row(stack, sizes))

    assert "\n".join(rows) in (checkout.ROOT / "docs/azure.md").read_text()
