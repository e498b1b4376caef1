"""What the Makefile's commands ask of Pulumi and of the hosts, in the sandbox and on Azure."""

import functools
import itertools
import json
import os
from typing import Any

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import (
    audit,
    doctor,
    down,
    names,
    preview,
    reboot,
    refresh,
    ssh,
    status,
    up,
    url,
)
from azure_swarm.operate import settings_files
from azure_swarm.operate.health import endpoints, local_machine
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers.swarm.transport import resource_manager
from tests.doubles.fake_pulumi import AZURE, SANDBOX, FakePulumi, open_stack
from tests.unit.operate.health.test_inspection import (
    connect_to,
    make_deployed,
    make_machines,
    make_running,
)
from tests.unit.operate.stack.test_state import ACCESS
from tests.unit.stacks import environments

OUTPUTS: dict[str, Any] = {"nodes": [], "ingress": {}}
MACHINE = {
    "urn": "urn:m",
    "type": "azure-native:compute:VirtualMachine",
    "inputs": {"resourceGroupName": "shop", "vmName": "m-0"},
}
GROUP = {
    "urn": "urn:g",
    "type": "azure-native:resources:ResourceGroup",
    "inputs": {"resourceGroupName": "shop"},
}
IMAGE = {"urn": "urn:i", "type": "docker:index/image:Image", "inputs": {}}
NODE = {"urn": "urn:n", "type": "swarm:index:SwarmNode", "inputs": {"host": "m-0"}}
PROVIDER = {
    "urn": "urn:p",
    "type": "pulumi:providers:swarm",
    "inputs": {
        "jumpHost": "20.1.2.3",
        "user": "u",
        "operatorPrivateKey": "k",
        "caPublicKey": "c",
    },
}
BLOCKED = "The jump host at 20.1.2.3:22 does not respond (no answer within 15 s)"
UP = "up --exec-agent=azure-swarm --continue-on-error"
NO_BUILDS = "--exclude=**:RemoteImage::*-build"
UNFINISHED = "The last 'up' of stack dev has not finished"
HOST_URN = (
    "urn:pulumi:dev::azure-swarm::azure-swarm:components:ContainerHost$"
    "azure-native:compute:VirtualMachine::"
)


def make_export(*creating):
    operations = [{"type": "creating", "resource": resource} for resource in creating]
    return {"deployment": {"resources": [], "pending_operations": operations}}


def make_pulumi(export=None, failing="", outputs=OUTPUTS):
    """Return a stack that exists, by default without resources."""
    return FakePulumi(export or make_export(), outputs, failing=failing)


@pytest.fixture(autouse=True)
def _environment(monkeypatch):
    monkeypatch.setenv("ARM_SUBSCRIPTION_ID", "0")
    monkeypatch.chdir(environments.ROOT)


@pytest.fixture
def machines():
    return make_machines()


@pytest.mark.parametrize(
    ("command", "cloud", "expected"),
    [
        (up.run, SANDBOX, [f"{UP} --yes --skip-preview"]),
        (functools.partial(up.run, verbose=True), AZURE, [UP]),
        (preview.run, SANDBOX, ["preview"]),
        (refresh.run, SANDBOX, [f"refresh --yes --skip-preview {NO_BUILDS}"]),
        (refresh.run, AZURE, [f"refresh {NO_BUILDS}"]),
        (
            down.run,
            SANDBOX,
            ["destroy --yes --skip-preview", "stack rm --yes --preserve-config"],
        ),
    ],
)
def test_commands_ask_for_confirmation_and_keep_the_stack_only_on_azure(
    command, cloud, expected
):
    pulumi = make_pulumi()

    assert command(open_stack(pulumi, cloud)) == 0
    assert pulumi.commands == expected


@pytest.mark.parametrize(
    ("command", "failing"), [(up.run, "up"), (down.run, "destroy")]
)
def test_a_failure_of_pulumi_ends_the_command_with_its_exit_code(command, failing):
    pulumi = make_pulumi(failing=failing)

    assert command(open_stack(pulumi)) == 7
    assert pulumi.commands[-1].startswith(failing)


@pytest.mark.parametrize(
    ("verbs", "said"), [(["created"], True), (["created", "deleted"], False)]
)
def test_up_says_that_a_further_host_gets_no_running_task(verbs, said, capsys):
    inputs = {"name": "shop_web", "spec": {"TaskTemplate": {}}}
    service = {"urn": "urn:s", "type": "swarm:index:Service", "inputs": inputs}
    pulumi = make_pulumi({"deployment": {"resources": [service]}})
    changes = [pulumi_cli.Change(verb, "swarm:index:SwarmNode::w") for verb in verbs]
    pulumi.run_with_report = lambda *_, listener: pulumi_cli.Report(0, changes=changes)

    assert up.run(open_stack(pulumi)) == 0
    assert ("Swarm does not move running tasks" in capsys.readouterr().out) is said


@pytest.mark.parametrize(("succeeded", "code"), [(True, 0), (False, 1)])
def test_up_fails_if_an_address_does_not_answer(succeeded, code, monkeypatch, capsys):
    async def wait(urls, _seconds):
        return {
            name: endpoints.Answer(f"answer of {url}", succeeded)
            for name, url in urls.items()
        }

    monkeypatch.setattr(endpoints, "probe_all", wait)
    monkeypatch.setitem(OUTPUTS, "ingress", {"db_main:5432": "http://a:5432"})

    assert up.run(open_stack(make_pulumi())) == code
    assert "answer of http://a:5432" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("error", "log"),
    [
        (
            pulumi_cli.Error(
                f"{HOST_URN}worker-1-0a1b2c", 'Code="SkuNotAvailable" Message="no"'
            ),
            "Azure has no capacity for worker-1, Standard_B2als_v2 in westeurope "
            "(SkuNotAvailable). Standard_D2as_v5 is at least as large. To use it, run: "
            "./azure-swarm pulumi config set --path hostSizes.worker-1 Standard_D2as_v5 "
            "-s dev, then ./azure-swarm up\n",
        ),
        (pulumi_cli.Error("urn:m", "no"), ""),
    ],
)
def test_up_suggests_the_next_size_for_a_host_without_capacity(error, log, capsys):
    pulumi = make_pulumi(failing="up")
    pulumi.errors = [error]

    assert up.run(open_stack(pulumi)) == 7
    assert capsys.readouterr().err == (
        f"The update failed.\n  Pulumi exited with code 7.\n{log}"
        "After fixing the cause, run './azure-swarm up'.\nNo service is deployed yet.\n"
    )


@pytest.mark.parametrize(
    "message",
    [
        "An image does not exist locally with the tag: shop/api",
        "Error pushing docker image: tag does not exist: shop/api:0123",
        "No such image: shop/api:0123",
    ],
)
def test_up_builds_an_image_once_more_that_its_push_did_not_find(message):
    pulumi = make_pulumi(failing="up")
    push = "urn:docker:index/registryImage:RegistryImage::shop_api-push"
    pulumi.errors = [pulumi_cli.Error(push, message)]

    assert up.run(open_stack(pulumi)) == 7
    assert pulumi.commands == [
        f"{UP} --yes --skip-preview",
        "refresh --yes --skip-preview "
        "--target=urn:docker:index/remoteImage:RemoteImage::shop_api-build",
        f"{UP} --yes --skip-preview",
    ]


def test_up_first_checks_which_pending_creates_exist_on_azure():
    pulumi = make_pulumi(make_export(MACHINE))

    up.run(open_stack(pulumi))

    assert pulumi.commands == [
        "stack import",
        "refresh --yes --skip-preview --target=urn:m",
        "stack import",
        f"{UP} --yes --skip-preview",
    ]


@pytest.mark.parametrize(
    ("content", "adopted"), [([], 1), ([{"name": "net-vnet"}], 0), (None, 1)]
)
def test_a_group_that_was_being_created_is_ours_if_it_is_empty(
    content, adopted, monkeypatch
):
    asked = []

    async def send(_self, method, path):
        asked.append(f"{method} {path}")
        if content is None:
            raise resource_manager.RequestRefused(404, "ResourceGroupNotFound")
        return {"value": content}

    monkeypatch.setattr(resource_manager.ResourceManager, "send", send)
    monkeypatch.setenv("PULUMI_SKIP_CONFIRMATIONS", "true")
    pulumi = make_pulumi(make_export(GROUP), failing="refresh")

    down.run(open_stack(pulumi, AZURE))

    assert asked == ["GET /subscriptions/0/resourceGroups/shop/resources"]
    assert (
        sum(
            "id" in item
            for item in pulumi.read("stack", "export")["deployment"]["resources"]
        )
        == adopted
    )


def test_pending_creates_that_find_their_resource_again_are_only_dropped():
    pulumi = make_pulumi(make_export(IMAGE))

    up.run(open_stack(pulumi))

    assert pulumi.commands == [
        "stack import",
        f"{UP} --yes --skip-preview",
    ]


def test_nothing_is_updated_if_that_check_fails():
    pulumi = make_pulumi(make_export(MACHINE), failing="refresh")

    assert up.run(open_stack(pulumi)) == 7
    assert pulumi.commands[-1].startswith("refresh")


def test_a_preview_leaves_pending_creates_alone():
    pulumi = make_pulumi(make_export(MACHINE))

    preview.run(open_stack(pulumi))

    assert pulumi.commands == ["preview"]


def test_the_subscription_of_the_settings_wins_over_the_environments(monkeypatch):
    monkeypatch.setattr(
        settings_files, "read", lambda *_: {"azure-native:subscriptionId": "own"}
    )
    pulumi = make_pulumi(make_export(MACHINE), failing="refresh")

    up.run(open_stack(pulumi, AZURE))

    (machine,) = [
        item for item in pulumi.export["deployment"]["resources"] if "id" in item
    ]
    assert machine["id"].startswith("/subscriptions/own/")


@pytest.mark.parametrize(
    ("command", "expected"),
    [(up.run, f"{UP} --yes"), (down.run, "destroy --yes")],
)
def test_a_preview_refuses_to_delete_protected_resources_before_anything_changes(
    command, expected
):
    pulumi = make_pulumi(
        {"deployment": {"resources": [{"urn": "urn:g", "type": "g", "protect": True}]}}
    )

    command(open_stack(pulumi))

    assert pulumi.commands[0] == expected


def test_a_refresh_is_refused_if_the_hosts_are_unreachable():
    pulumi = make_pulumi({"deployment": {"resources": [NODE, PROVIDER]}})

    with pytest.raises(operate.ToolError) as caught:
        refresh.run(open_stack(pulumi, AZURE, lambda _way, _work: BLOCKED))

    assert pulumi.commands == []
    assert str(caught.value) == (
        f"{BLOCKED}, so a refresh cannot read the state of the swarm. Check that "
        "operatorNetworks contains your IP address, and that the VPN and the jump host "
        "are up. If the jump host is down, run './azure-swarm recover --cloud azure'."
    )


@pytest.mark.parametrize(
    ("force", "error"), [(True, BLOCKED), (False, "")], ids=["forced", "reachable"]
)
def test_a_refresh_continues_if_it_is_forced_or_the_hosts_are_reachable(
    force, error, monkeypatch
):
    pulumi = make_pulumi({"deployment": {"resources": [NODE, PROVIDER]}})
    monkeypatch.setenv("AZURE_SWARM_FORCE", "")

    assert (
        refresh.run(open_stack(pulumi, connect=lambda _way, _work: error), force) == 0
    )
    assert pulumi.commands[-1] == f"refresh --yes --skip-preview {NO_BUILDS}"
    assert os.environ["AZURE_SWARM_FORCE"] == ("1" if force else "")


@pytest.mark.parametrize(
    "show",
    [
        lambda pulumi: url.run(open_stack(pulumi), False),
        lambda pulumi: status.run(open_stack(pulumi)),
        lambda pulumi: audit.run(open_stack(pulumi), False),
        lambda pulumi: reboot.run(open_stack(pulumi), ""),
    ],
    ids=["url", "status", "audit", "reboot"],
)
def test_an_unfinished_up_is_explained(show):
    with pytest.raises(
        operate.ToolError, match=rf"{UNFINISHED}, and has created 1 resource\."
    ):
        show(make_pulumi(make_export(MACHINE), outputs={}))


def test_url_says_how_to_reach_a_stack_without_open_ports(capsys):
    assert url.run(open_stack(make_pulumi())) == 0

    assert (
        "./azure-swarm forward --service NAME --port NUMBER" in capsys.readouterr().err
    )


def test_status_fails_without_a_manager(machines, capsys):
    assert status.run(open_stack(make_deployed(), connect=connect_to(machines))) == 0
    machines.kill("manager-0")

    assert status.run(open_stack(make_deployed(), connect=connect_to(machines))) == 1
    assert "No manager responds" in capsys.readouterr().out


def test_a_watched_status_is_refreshed_until_it_is_interrupted(
    machines, monkeypatch, capsys
):
    pauses = iter([None])

    def sleep(_seconds):
        if next(pauses, "over"):
            raise KeyboardInterrupt

    monkeypatch.setattr("time.sleep", sleep)
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)

    assert (
        status.run(
            open_stack(make_deployed(), connect=connect_to(machines)), watch=True
        )
        == 0
    )
    screens = capsys.readouterr().out.split("\033[H")[1:]
    assert [("manager-0" in screen, screen.count("\033[J")) for screen in screens] == [
        (True, 1)
    ] * 2


def test_a_watched_status_needs_a_terminal(machines):
    with pytest.raises(operate.ToolError, match=r"^--watch needs a terminal\.$"):
        status.run(
            open_stack(make_deployed(), connect=connect_to(machines)), watch=True
        )


def test_the_shell_completes_names_without_generations(capsys):
    hosts = [
        {**NODE, "inputs": {"host": host}}
        for host in ("worker-0-3fa9c1", "worker-0-aa11bb")
    ]
    service = {
        "type": "swarm:index:Service",
        "inputs": {"name": "shop_web", "spec": {"TaskTemplate": {}}},
    }

    names.run(open_stack(make_pulumi({"deployment": {"resources": [*hosts, service]}})))

    assert capsys.readouterr().out.splitlines() == ["HOST=worker-0", "SERVICE=shop_web"]


def test_doctor_fails_if_something_is_wrong(machines, capsys):
    assert (
        doctor.run(open_stack(make_deployed(), connect=connect_to(machines)), True) == 1
    )
    assert (
        "Service shop_web is missing."
        in json.loads(capsys.readouterr().out)["findings"][0]["what"]
    )


@pytest.mark.parametrize(("fix", "code"), [("", 0), ("sudo modprobe ip_vs", 1)])
def test_doctor_starts_with_the_verdict_and_shows_only_the_faults_of_this_machine(
    fix, code, monkeypatch, capsys
):
    conditions = [
        local_machine.Condition("IPv6", "available"),
        local_machine.Condition("IPVS", "missing", fix),
    ]
    monkeypatch.setattr(local_machine, "read", lambda _stack: None)
    monkeypatch.setattr(local_machine, "examine", lambda _machine: conditions)
    pulumi = make_deployed()
    stack = open_stack(pulumi, connect=connect_to(make_running(pulumi)))

    assert doctor.run(stack) == code
    text = capsys.readouterr().out
    assert text.startswith("Healthy. ")
    assert "IPv6" not in text
    assert ("MACHINE" in text, "modprobe" in text) == (bool(fix), bool(fix))

    assert doctor.run(stack, as_json=True) == code
    assert json.loads(capsys.readouterr().out)["machine"] == [
        {"name": "IPv6", "found": "available", "command": ""},
        {"name": "IPVS", "found": "missing", "command": fix},
    ]


def test_doctor_shows_this_machine_even_if_nothing_is_deployed(machines, capsys):
    assert doctor.run(open_stack(make_deployed({}, [IMAGE]))) == 1
    output = capsys.readouterr()
    assert output.out.startswith("MACHINE ")
    assert UNFINISHED in output.err

    assert (
        doctor.run(
            open_stack(make_deployed({}, [IMAGE]), connect=connect_to(machines)), True
        )
        == 1
    )
    report = json.loads(capsys.readouterr().out)
    assert report["machine"][0]["name"] == "Docker"
    assert report["error"].startswith(UNFINISHED)


def test_a_state_that_lost_the_swarm_is_a_finding_and_explained(machines, capsys):
    nodes = [{"name": "manager-0", "role": "manager"}]
    pulumi = make_deployed({"access": ACCESS, "operatorKey": "key", "nodes": nodes}, [])

    assert doctor.run(open_stack(pulumi, AZURE, connect_to(machines)), False) == 1
    verdict, finding, *_ = capsys.readouterr().out.split("\n\n")
    assert verdict.startswith("Not healthy: the state does not contain manager-0")
    assert finding.startswith(
        "1. The state does not contain manager-0, but the stack's outputs do."
    )
    with pytest.raises(
        operate.ToolError, match=r"has no swarm, but its outputs list 1 node\."
    ):
        ssh.run(open_stack(pulumi), "manager-0", "uptime")


def test_a_state_that_somebody_else_changes_is_not_overwritten():
    class Shared(FakePulumi):
        def read(self, *arguments):
            return {
                **make_export({"urn": "a", "type": "b", "inputs": {}}),
                "version": next(versions),
            }

    versions = itertools.count()
    pulumi = Shared()

    with pytest.raises(
        operate.ToolError,
        match=r"Another run has just changed the state of stack dev\. Try again",
    ):
        up.run(open_stack(pulumi))
    assert pulumi.commands == []
