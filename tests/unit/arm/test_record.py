"""The commands that show what an environment consists of, without deploying it."""

import json
import pathlib
import shutil

import pytest
import yaml

from azure_swarm import operate, policy
from azure_swarm.arm import catalogue, template
from azure_swarm.operate import settings_files
from tests import command_line
from tests.unit.stacks import environments as deployed

_EVERY_COMMAND = pytest.mark.parametrize("command", ["record", "arm", "cost", "policy"])


def run(words):
    """Run a command for the project in the working folder."""
    return command_line.main(words, pathlib.Path.cwd())


@pytest.fixture
def project(tmp_path, monkeypatch):
    """Return a project with a fourth environment, which has no applications."""
    for file in [*deployed.ROOT.glob("Pulumi*.yaml"), deployed.ROOT / "__main__.py"]:
        shutil.copy(file, tmp_path)
    (tmp_path / "Pulumi.staging.yaml").write_text(
        "config:\n  azure-swarm:applications: []\n", encoding="utf-8"
    )
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_every_environment_with_golden_files_exists():
    assert set(deployed.STACKS) <= set(deployed.PROJECT.list_stacks())


@_EVERY_COMMAND
@pytest.mark.usefixtures("project")
def test_a_command_accepts_an_environment_that_a_team_added(command, capsys):
    code = run([command, "--stack", "staging"])

    # Its machines have no encryption at host, like those of dev, but only dev may break a rule.
    assert code == (1 if command == "policy" else 0)
    assert capsys.readouterr().out


@_EVERY_COMMAND
@pytest.mark.usefixtures("project")
def test_an_unknown_environment_is_refused_in_one_sentence(command, capsys):
    assert run([command, "--stack", "live"]) == 1
    assert capsys.readouterr() == (
        "",
        "azure-swarm: -s must be one of dev, prod, staging, test, "
        "which have a Pulumi.<stack>.yaml; got 'live'.\n",
    )


def test_settings_can_be_changed_on_the_command_line(capsys):
    code = run(
        [
            "record",
            "--stack",
            "dev",
            "--azure",
            "applications=[]",
            "managers=3",
            'zones=["2"]',
        ]
    )

    resources = yaml.safe_load(capsys.readouterr().out)["resources"]
    machines = [
        resource for resource in resources if resource["type"] == catalogue.MACHINE
    ]
    managers = [
        machine for machine in machines if machine["parent"].startswith("manager")
    ]
    assert code == 0
    assert [manager["inputs"]["zones"] for manager in managers] == [["2"]] * 3


@pytest.mark.parametrize(
    ("word", "sentence"),
    [
        ("managers=2", "managers must be 1, 3, 5 or 7; got 2."),
        ("workers=-1", "workers must be a whole number from 0 to 1000; got -1."),
        (
            "worker=2",
            "worker is not a known setting, and is not declared in Pulumi.yaml; did "
            "you mean workers?",
        ),
        ("workers", "a setting must be KEY=VALUE, such as workers=5; got 'workers'."),
        ("operatorNetworks=[7]", "operatorNetworks[0] must be a string; got 7."),
    ],
)
def test_a_bad_setting_on_the_command_line_is_not_blamed_on_a_file(
    word, sentence, capsys
):
    assert run(["record", "--stack", "dev", word]) == 1
    assert capsys.readouterr().err == f"azure-swarm: On the command line: {sentence}\n"


def test_settings_of_azure_native_keep_their_namespace(monkeypatch):
    settings = {
        **settings_files.read("dev", deployed.ROOT),
        "azure-native:location": "northeurope",
    }
    monkeypatch.setattr(settings_files, "read", lambda *_: settings)

    assert run(["record", "--stack", "dev", "applications=[]"]) == 0


def test_a_broken_file_is_refused_in_one_sentence(capsys, monkeypatch):
    def refuse(*_):
        raise operate.ToolError("Pulumi.dev.yaml: it is broken.")

    monkeypatch.setattr(settings_files, "read", refuse)

    assert run(["record", "--stack", "dev"]) == 1
    assert capsys.readouterr().err == "azure-swarm: Pulumi.dev.yaml: it is broken.\n"


def test_the_json_list_has_the_content_of_the_yaml_list(capsys):
    assert run(["record", "--json", "--azure", "applications=[]"]) == 0
    resources = json.loads(capsys.readouterr().out)

    assert run(["record", "--azure", "applications=[]"]) == 0
    assert resources == yaml.safe_load(capsys.readouterr().out)


def test_with_json_an_error_is_json_too(capsys):
    assert run(["record", "--json", "managers=2"]) == 1
    assert json.loads(capsys.readouterr().out)["error"].endswith(
        "must be 1, 3, 5 or 7; got 2."
    )


def test_template_prints_the_template_and_the_commands_that_deploy_it(capsys):
    assert run(["arm", "--stack", "test"]) == 0

    printed = capsys.readouterr()
    assert json.loads(printed.out) == template.make_template(
        deployed.deploy_environment("test").resources
    )
    assert printed.err == (
        "az group create --name azure-swarm-test-net --location westeurope\n"
        "az deployment group create --resource-group azure-swarm-test-net "
        "--template-file test.json "
        '--parameters operatorPublicKey="$(cat ~/.ssh/id_ed25519.pub)" '
        'operatorNetworks="[\\"$(curl -s https://ifconfig.me)/32\\"]"\n'
    )


def test_cost_prints_the_costs_and_the_date_of_the_prices(capsys):
    assert run(["cost", "--stack", "dev", "access=bastion", "applications=[]"]) == 0

    printed = capsys.readouterr()
    assert "| NAT gateway | 32.85 (1) |" in printed.out
    assert "| Azure Bastion, Standard | 211.70 (1) |" in printed.out
    assert printed.err == "Prices of 2026-11-25, eastus, from docs/prices.yaml.\n"


def test_cost_describes_the_scheduled_backups(capsys):
    assert run(["cost", "--stack", "dev", 'backups={"schedule": "0 */4 * * *"}']) == 0

    # Six snapshots a day for 14 days, at 0.05 USD for each GiB.
    note = capsys.readouterr().err
    assert "a snapshot every 4 h, and keeps 84." in note
    assert "1 GiB of changes in every snapshot costs 4.20." in note


def test_a_size_without_a_price_is_a_line(capsys):
    assert (
        run(["cost", "--stack", "dev", "jumpSize=Standard_D2s_v7", "applications=[]"])
        == 0
    )

    printed = capsys.readouterr()
    assert "| Standard_D2s_v7 | unknown (1) |" in printed.out
    assert printed.err.startswith(
        "docs/prices.yaml has no price for Standard_D2s_v7.\n"
    )


def test_cost_can_print_json(capsys):
    assert run(["cost", "--json", "--stack", "dev"]) == 0
    summary = json.loads(capsys.readouterr().out)

    assert (summary["stack"], summary["currency"]) == ("dev", "USD")
    assert summary["month"] == sum(cost["month"] for cost in summary["costs"])


@pytest.mark.parametrize(("stack", "code"), [("dev", 0), ("test", 1), ("prod", 1)])
def test_a_breach_fails_except_in_dev(stack, code, monkeypatch, capsys):
    breach = policy.Breach(
        "odd-managers",
        "swarm",
        "The number of managers must be 1, 3, 5 or 7; there are 2.",
    )
    monkeypatch.setattr(policy, "find_breaches", lambda _: [breach])

    assert run(["policy", "--stack", stack, "applications=[]"]) == code
    assert capsys.readouterr() == (
        "[odd-managers] swarm: The number of managers must be 1, 3, 5 or 7; there are 2.\n",
        f"Rules: 34; violations in {stack}: 1.\n",
    )
