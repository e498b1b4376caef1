"""How often a command reads the state, what it may show of it, and whose names it uses."""

import dataclasses
import io
import json
from unittest import mock

import pytest

from azure_swarm import hints, operate
from azure_swarm.cli import commands
from azure_swarm.operate import clouds, projects, stacks
from azure_swarm.operate.access import openssh
from azure_swarm.operate.deployment import drift
from azure_swarm.operate.health import inspection
from azure_swarm.operate.page.collector import Collector
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles.fake_pulumi import AZURE, PROJECT, SANDBOX, FakePulumi, open_stack
from tests.unit.operate.commands import test_logs, test_sessions
from tests.unit.operate.commands.test_commands import MACHINE, PROVIDER, make_export
from tests.unit.operate.commands.test_sessions import home  # noqa: F401
from tests.unit.operate.health import test_inspection
from tests.unit.operate.hosts import test_power
from tests.unit.operate.stack.test_state import make_secret

_OPTIONS = {
    "backups": {"as_json": False},
    "exec": {"service": "web", "cmd": ""},
    "forward": {"service": "web", "port": "80"},
    "logs": {"names": ["web"], "since": "", "follow": False, "as_json": False},
    "releases": {"as_json": False},
    "ssh": {"host": "worker-0", "cmd": ""},
}
# For each export, whether it shows secrets, and so needs the passphrase.
_EXPORTS = {"backups": [False], "context-rm": [], "names": [False], "url": [False]}


# test_fit.py counts for `fit`, which needs hosts that report their use, and test_run.py
# for `run`. test_cp.py counts for `cp`.
@pytest.mark.usefixtures("home", "sandbox_shell")
@pytest.mark.parametrize(
    "name",
    [
        *(
            "audit",
            "backups",
            "doctor",
            "drift",
            "logs",
            "names",
            "releases",
            "status",
            "url",
        ),
        *("context", "context-rm", "exec", "forward", "ssh", "ssh-config"),
    ],
)
def test_a_command_that_only_looks_reads_the_state_once(name, monkeypatch):
    monkeypatch.setenv("SANDBOX_RECORD_ONLY", "1")
    monkeypatch.setattr("azure_swarm.operate.audit.examine", lambda *_: [])
    pulumi = test_sessions.make_stack()
    connect = test_sessions.deploy_unhealthy()
    if name == "logs":
        connect = test_sessions.connect_to(test_logs.Swarm())
    if name == "drift":
        monkeypatch.setattr(inspection, "probe_ssh", mock.AsyncMock(return_value=""))
        monkeypatch.setattr(drift, "_is_managed", lambda _entry: True)
        monkeypatch.setattr(drift, "_compare", lambda *_: drift.Report(1, [], []))
    stack = open_stack(pulumi, connect=connect)

    commands.load(name).run(stack, **_OPTIONS.get(name, {}))

    assert pulumi.exports == _EXPORTS.get(name, [True])


def test_sleep_needs_no_passphrase(monkeypatch):
    test_power.replace_switch(monkeypatch)
    pulumi = test_power.make_stack()

    assert commands.load("sleep").run(open_stack(pulumi)) == 0
    assert pulumi.exports == [False]


def test_each_round_of_status_and_of_the_page_reads_anew():
    pulumi = test_sessions.make_stack()
    stack = open_stack(pulumi, connect=test_sessions.deploy())
    collector = Collector(stack)

    for _ in range(2):
        commands.load("status").run(stack)
        collector.collect()

    assert pulumi.exports == [True] * 4


@pytest.mark.parametrize("method", ["run", "run_with_report"])
def test_every_view_reads_again_after_pulumi_has_run(method):
    pulumi = FakePulumi(make_export())
    stack = open_stack(pulumi)
    (view,) = stack.public.list_clusters()
    pulumi.export = make_export(MACHINE)
    assert view.export == make_export()

    getattr(stack, method)("up")

    assert view.export == make_export(MACHINE)


def test_a_state_that_was_written_is_read_again():
    stack = open_stack(FakePulumi(make_export()))

    stack.replace_state(stack.whole_export, make_export(MACHINE))

    assert stack.whole_export == make_export(MACHINE)


@pytest.mark.parametrize("name", ["status", "up", "wake"])
def test_a_secret_in_the_outputs_is_not_shown(name, monkeypatch, capsys):
    test_power.replace_switch(monkeypatch)
    outputs = {"stacks": {"shop": {"web": make_secret("web:hunter2")}}}
    pulumi = test_power.make_stack(outputs=outputs)
    report = pulumi_cli.Report(
        0, changes=[pulumi_cli.Change("updated", MACHINE["urn"])]
    )
    monkeypatch.setattr(pulumi, "run_with_report", lambda *_, listener: report)
    machines = test_inspection.make_machines("manager-0")
    if name == "status":
        # It shows the outputs if no manager answers.
        machines.kill("manager-0")

    connect = test_inspection.connect_to(machines)
    # The summary of `up` does not list the images.
    options = {"verbose": True} if name == "up" else {}
    commands.load(name).run(open_stack(pulumi, connect=connect), **options)

    shown = capsys.readouterr()
    assert True in pulumi.exports
    # `wake` does not list the images.
    assert ("[secret]" in shown.out) == (name != "wake")
    assert "hunter2" not in shown.out + shown.err


def test_an_up_that_changes_nothing_decrypts_only_for_the_verdict(monkeypatch):
    test_power.replace_switch(monkeypatch)
    pulumi = test_power.make_stack()

    assert commands.load("up").run(open_stack(pulumi)) == 0
    assert pulumi.exports == [False, True]


def test_the_public_view_of_a_state_with_secrets_has_none():
    provider = {**PROVIDER, "inputs": {"operatorPrivateKey": make_secret("hunter2")}}
    stack = open_stack(test_sessions.make_stack(provider))

    assert "hunter2" in json.dumps(stack.export)
    assert "hunter2" not in json.dumps(stack.public.export)


@pytest.mark.parametrize(
    ("cloud", "backend"), [(SANDBOX, "azblob://team"), (AZURE, "file://{home}/state")]
)
def test_pulumi_does_not_run_on_the_backend_of_the_other_cloud(
    cloud, backend, sandbox_shell, monkeypatch
):
    monkeypatch.setenv("PULUMI_BACKEND_URL", backend.format(home=sandbox_shell))
    monkeypatch.setenv("PATH", "/nowhere")

    with pytest.raises(
        operate.ToolError, match=r"^Pulumi is (not )?using the sandbox's state backend"
    ):
        commands.load("down").run(stacks.Stack(PROJECT, "prod", cloud))


def open_project(folder, name):
    (folder / name).mkdir()
    (folder / name / "Pulumi.yaml").write_text(f"name: {name}\nruntime: nodejs\n")
    project = projects.Project(folder / name)
    pulumi = test_sessions.make_stack()
    return open_stack(pulumi, clouds.Sandbox(project), project=project)


def test_two_projects_with_the_same_stack_have_their_own_names(home, capsys):  # noqa: F811
    shop = open_project(home, "shop")
    blog = open_project(home, "blog")
    for stack in (shop, blog):
        commands.load("context").run(stack)

    commands.load("down").run(shop)

    assert capsys.readouterr().out.splitlines() == [
        "docker --context shop-dev service ls",
        "docker --context blog-dev service ls",
        "",
        "Destroyed stack dev.",
    ]
    assert openssh.list_installed(shop) == []
    assert (home / ".ssh/azure-swarm/blog-dev/key").exists()


def test_a_project_has_its_own_events_and_locks():
    variables = {"PULUMI_HOME": "/home", "PULUMI_BACKEND_URL": "file:///state"}

    assert [
        str(pulumi_cli.find_event_log(variables, "azure-swarm", "dev")),
        str(pulumi_cli.find_event_log(variables, "shop", "dev")),
        str(pulumi_cli.find_lock_folder(variables, "shop", "dev")),
    ] == [
        "/home/azure-swarm/dev.events",
        "/home/azure-swarm/shop/dev.events",
        "/state/.pulumi/locks/organization/shop/dev",
    ]


@pytest.mark.parametrize(
    ("name", "options", "sentence"),
    [
        ("status", {"watch": True}, "--watch needs a terminal."),
        (
            "backup",
            {"keep": "0", "as_json": False},
            "--keep must be a number from 1 to 999; got '0'.",
        ),
        (
            "exec",
            {"service": "web", "cmd": ""},
            "Service shop_web has no running task. "
            "'azure-swarm status --cloud azure' shows the state of its tasks.",
        ),
        (
            "restart",
            {"service": "web"},
            "This command needs confirmation. Run it in a terminal, or with --yes.",
        ),
    ],
)
def test_errors_are_spelt_as_the_user_has_called_the_command(
    name, options, sentence, monkeypatch
):
    installed = hints.Hints(program=hints.SCRIPT)
    monkeypatch.setenv(hints.VARIABLE, json.dumps(dataclasses.asdict(installed)))
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    monkeypatch.setattr("sys.stdin", io.StringIO())
    stack = open_stack(test_sessions.make_stack(), AZURE, test_sessions.deploy())

    with pytest.raises(operate.ToolError) as raised:
        commands.load(name).run(stack, **options)

    assert str(raised.value) == sentence
