"""What `make smoke` asks before it spends money, and what it does after a failure.

The sandbox runs its steps.
"""

import json
import re
import subprocess
import tempfile

import pytest

from azure_swarm.operate import settings_files
from tests import smoke, smoke_failure
from tests.doubles import azure_cli
from tests.e2e import environment

GROUP = "/subscriptions/sub/resourceGroups/rg-smoke"
SECRET = {"4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270"}
KEY = "first line of a key\nsecond line of it"


class Azure:
    """Answers the commands of a run, and logs them.

    `failing` is a command that fails, with `error`.
    """

    def __init__(self):
        self.log: list[str] = []
        self.failing = ""
        self.error = ""
        self.left = "false\n"
        self.quota = 10
        self.costs = [{"item": "Standard_B2als_v2", "month": 60}]

    def run(self, command, **_options):
        words = " ".join(command[:4])
        if words.startswith("az rest"):
            family = azure_cli.make_usage(
                "standardBASv2Family", "Standard BASv2 Family vCPUs", self.quota
            )
            items = [family] if "/usages" in words else azure_cli.SKUS
            return subprocess.CompletedProcess(
                command, 0, json.dumps({"value": items}), ""
            )
        self.log.append(words)
        price = json.dumps({"month": 60, "costs": self.costs})
        answer = {"az": self.left, "git": "abc1234\n"}.get(command[0], price)
        failed = bool(self.failing) and self.failing in words
        return subprocess.CompletedProcess(command, int(failed), answer, self.error)


@pytest.fixture
def azure(tmp_path, monkeypatch):
    """Azure, and a stack that the operator has set up for it."""
    answers = Azure()

    def copy(folder):
        (folder / "Pulumi.yaml").write_text(
            (environment.CHECKOUT / "Pulumi.yaml").read_text()
        )
        return folder

    def read(_env, *_arguments):
        group = {
            "type": "azure-native:resources:ResourceGroup",
            "urn": "urn::net-group",
            "id": GROUP,
            "outputs": {"key": {**SECRET, "plaintext": json.dumps(KEY)}},
        }
        return {"deployment": {"resources": [group]}}

    monkeypatch.setattr(subprocess, "run", answers.run)
    monkeypatch.setattr(environment, "copy_checkout", copy)
    monkeypatch.setattr(environment.Environment, "read", read)
    own = {
        "location": "northeurope",
        "operatorNetworks": ["20.1.2.3/32"],
        "workers": "9",
        "workerSize": "Standard_D2s_v5",
        "hostDiskType": "Premium_LRS",
        "azure-native:x": "y",
    }
    monkeypatch.setattr(smoke, "require_operator", lambda *_: None)
    monkeypatch.setattr(settings_files, "read", lambda *_: own)
    monkeypatch.setattr(smoke, "RECORD", tmp_path / "record.md")
    monkeypatch.setattr(smoke_failure, "FILE", tmp_path / "failure.md")
    # A failed run keeps its folder.
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    monkeypatch.setenv("PULUMI_SKIP_CONFIRMATIONS", "true")
    return answers


def test_the_environment_is_small_and_has_the_users_region_and_sizes(azure, tmp_path):
    env = smoke.prepare(tmp_path, "dev", "azure")

    written = (tmp_path / f"Pulumi.{env.stack}.yaml").read_text()
    assert written.splitlines() == [
        "config:",
        "  azure-native:x: y",
        "  azure-swarm:hostDiskType: Premium_LRS",
        "  azure-swarm:location: northeurope",
        "  azure-swarm:managers: 1",
        "  azure-swarm:operatorNetworks:",
        "  - 20.1.2.3/32",
        "  azure-swarm:workerSize: Standard_D2s_v5",
        "  azure-swarm:workers: 1",
    ]


def test_nothing_is_deployed_without_a_yes(azure, monkeypatch):
    questions: list[str] = []

    def refuse(question):
        questions.append(question)
        return "no"

    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS")
    monkeypatch.setattr("builtins.input", refuse)

    assert smoke.main(["--cloud", "azure"]) == 1

    assert "in northeurope" in questions[0]
    assert "at most 2.00 USD" in questions[0]
    assert [line.split()[:2] for line in azure.log] == [["./azure-swarm", "cost"]]


def test_what_azure_will_refuse_is_said_before_the_question(azure, capsys):
    azure.quota = 0
    azure.failing = "make --no-print-directory up"

    smoke.main(["--cloud", "azure"])

    assert capsys.readouterr().err.startswith(
        "Your quota 'Standard BASv2 Family vCPUs' has 0 vCPUs free in northeurope, "
        "but the jump host, the manager, the second worker need 6: "
    )


def test_a_price_may_be_unknown(azure, monkeypatch):
    azure.costs.append({"item": "Standard_D2s_v7", "month": None})
    monkeypatch.setattr(smoke.Smoke, "change", lambda _run: None)

    assert smoke.main(["--cloud", "azure"]) == 0

    assert (
        "at list prices, without Standard_D2s_v7, whose price is unknown."
        in smoke.RECORD.read_text()
    )


def test_refused_settings_are_explained_in_one_sentence(azure, capsys):
    azure.failing = "./azure-swarm cost"
    azure.error = (
        "azure-swarm: operatorNetworks[0] must be an IPv4 network; "
        "got '2001:db8::1/32'.\n"
    )

    assert smoke.main(["--cloud", "azure"]) == 1

    assert capsys.readouterr().err == azure.error


@pytest.mark.parametrize(
    ("manager", "worker", "other"),
    [
        ("Standard_D2s_v5", "Standard_B2als_v2", "Standard_D2s_v5"),
        ("Standard_B2als_v2", "Standard_B2als_v2", "Standard_D2as_v5"),
        ("Standard_D2ps_v6", "Standard_D2ps_v6", "Standard_D4ps_v6"),
    ],
)
def test_the_second_worker_has_another_size(manager, worker, other):
    assert (
        smoke.choose_other_size({"managerSize": manager, "workerSize": worker}) == other
    )


def test_any_failure_is_followed_by_the_destruction(azure, monkeypatch, capsys):
    monkeypatch.setattr(smoke.Smoke, "change", lambda _run: {}["ingress"])

    assert smoke.main(["--cloud", "azure"]) == 1

    assert "make --no-print-directory down" in " ".join(azure.log)
    assert capsys.readouterr().err.endswith("The run failed: KeyError('ingress')\n")


def test_a_failed_run_is_destroyed_and_leaves_no_record(azure, capsys):
    azure.failing = "make --no-print-directory up"

    assert smoke.main(["--cloud", "azure"]) == 1

    assert "make --no-print-directory down" in " ".join(azure.log)
    assert not smoke.RECORD.exists()
    assert "continues" in capsys.readouterr().out


def test_a_failure_leaves_one_file_with_the_cause_and_no_secret(azure, monkeypatch):
    monkeypatch.setenv("ARM_CLIENT_SECRET", "of the login")
    azure.failing = "make --no-print-directory up"
    azure.error = 'Code="InUse" for second line of it, with of the login'

    smoke.main(["--cloud", "azure"])

    text = smoke_failure.FILE.read_text()
    assert 'Code="InUse" for [secret], with [secret]' in text
    for fact in ("## deploy", "abc1234", "location: northeurope", "urn::net-group"):
        assert fact in text
    assert "20.1.2.3" not in text
    commands = re.findall(r"(?:directory|azure-swarm) (\w+)", "\n".join(azure.log))
    assert commands == ["cost", "up", "doctor", "down"]


def test_a_resource_group_that_is_left_is_named(azure, monkeypatch, capsys):
    monkeypatch.setattr(smoke.Smoke, "change", lambda _run: None)
    azure.left = "true\n"

    assert smoke.main(["--cloud", "azure"]) == 1
    assert (
        "Left behind: resource group rg-smoke, which 'az group delete --name rg-smoke'"
        in capsys.readouterr().err
    )
    assert azure.log.count("az group delete --name") == 1


def test_a_complete_run_writes_a_record(azure, monkeypatch):
    steps = [smoke.Step("deploy", 1800.4, 0, 0, ["SkuNotAvailable"])]
    monkeypatch.setattr(smoke.Smoke, "change", lambda run: run.steps.extend(steps))

    assert smoke.main(["--cloud", "azure"]) == 0

    record = smoke.RECORD.read_text()
    assert "in northeurope, with commit abc1234." in record
    assert "| deploy | 1800 | 0 | 0 | SkuNotAvailable |" in record
    assert "It took 30 minutes, which costs 0.04 USD" in record


def test_the_codes_of_azures_errors_are_found_in_both_forms():
    output = (
        'Status=409 Code="InUse" Message="no"\nRESPONSE 403\nERROR CODE: '
        'AuthorizationFailed\n{"code": "Conflict"}'
    )

    assert smoke.CODE.findall(output) == ["InUse", "AuthorizationFailed", "Conflict"]
