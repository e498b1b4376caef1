"""Which machines are stopped, and in which order they stop and start."""

import asyncio
import json
from unittest import mock

import pytest

from azure_swarm import operate
from azure_swarm.cli import commands
from azure_swarm.cli.commands import doctor, refresh, sleep, status, up
from azure_swarm.operate import clouds, messages, terminal
from azure_swarm.operate.hosts import power
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.fake_pulumi import AZURE, open_stack
from tests.unit.operate.azure.test_shortages import HOST_URN
from tests.unit.operate.health.test_inspection import (
    connect_to,
    make_deployed,
    make_machines,
)
from tests.unit.providers.services import test_revival

GROUP = "/subscriptions/sub/resourceGroups/shop"
JUMP = {
    "type": "pulumi:providers:swarm",
    "inputs": {
        "jumpHost": "20.1.2.3",
        "jumpName": "jump",
        "user": "u",
        "operatorPrivateKey": "k",
        "caPublicKey": "c",
    },
}


def make_id(name):
    return f"{GROUP}/providers/Microsoft.Compute/virtualMachines/{name}"


def make_stack(*more, managers=1, outputs=None):
    """Return a stack with a jump host, managers and two workers."""
    roles = {
        **{f"manager-{number}": "manager" for number in range(managers)},
        "worker-0": "",
        "worker-1": "",
    }
    nodes = [
        {
            "type": "swarm:index:SwarmNode",
            "inputs": {"host": name, "role": role or "worker"},
        }
        for name, role in roles.items()
    ]
    machines = [
        {
            "urn": f"{HOST_URN}{name}-0a1b2c",
            "type": "azure-native:compute:VirtualMachine",
            "id": make_id(name),
            "inputs": {},
        }
        for name in ("jump", *roles)
    ]
    return make_deployed(outputs, [JUMP, *nodes, *machines, *more])


class Switch:
    """Machines by name, and what was done with them. Those in `broken` neither start nor stop."""

    def __init__(self, *stopped):
        self.stopped = set(stopped)
        self.broken: set[str] = set()
        self.log: list[str] = []

    def list_stopped(self, ids):
        return [
            machine for machine in ids if machine.rpartition("/")[2] in self.stopped
        ]

    def start(self, ids):
        self._note("start", ids)

    def stop(self, ids):
        self._note("stop", ids)

    def _note(self, what, ids):
        names = [machine.rpartition("/")[2] for machine in ids]
        self.log.append(" ".join([what, *names]))
        if self.broken & set(names):
            self.stopped = self.broken if what == "start" else self.stopped
            raise operate.ToolError(f"'az vm {what}' failed: no.")


def replace_switch(monkeypatch):
    """Return the switch of every cloud. No machine is stopped."""
    machines = Switch()
    for cloud in (clouds.Azure, clouds.Sandbox):
        for method in ("list_stopped", "start", "stop"):
            monkeypatch.setattr(cloud, method, getattr(machines, method))
    return machines


@pytest.fixture
def switch(monkeypatch):
    return replace_switch(monkeypatch)


def find(pulumi):
    return power.find_stopped(open_stack(pulumi, AZURE))


def test_the_advice_names_the_stopped_machines_and_the_command(switch):
    assert find(make_stack()) == power.Stopped()

    switch.stopped = {"worker-1"}
    assert (
        find(make_stack()).advice
        == "worker-1 is stopped. Run './azure-swarm recover --cloud azure' to start it"
    )
    switch.stopped = {"worker-1", "manager-0"}
    assert (
        find(make_stack()).advice
        == "manager-0, worker-1 are stopped. Run './azure-swarm recover --cloud azure' to start them"
    )
    switch.stopped = {"jump", "manager-0", "worker-0", "worker-1"}
    assert find(make_stack()).advice.endswith(
        "'./azure-swarm wake --cloud azure' to start them"
    )


@pytest.mark.parametrize(
    ("stopped", "managers", "blocks"),
    [
        ({"worker-0", "worker-1"}, 1, False),
        ({"manager-0"}, 1, True),
        ({"jump"}, 1, True),
        ({"manager-0"}, 3, False),
        ({"manager-0", "manager-2"}, 3, True),
        ({"manager-0"}, 2, True),
    ],
)
def test_nothing_can_be_changed_without_the_jump_host_or_a_majority_of_managers(
    switch, stopped, managers, blocks
):
    switch.stopped = stopped

    assert find(make_stack(managers=managers)).blocks is blocks


def wake(machines, *, managers=1, key=""):
    """Run the command, and return what it reports."""
    lines: list[str] = []
    pulumi = make_stack(managers=managers, outputs={"unlockKey": key})
    with mock.patch.object(terminal, "log", lines.append):
        power.wake(open_stack(pulumi, connect=connect_to(machines)))
    return lines


def start(*names, key=""):
    """Return hosts that have just started. With a key, the managers are locked."""
    machines = make_machines(*names, "worker-0", "worker-1")
    machines.swarm.unlock_key = key
    for name in names:
        machines.all[name].disk_key = key
        machines.restart(name)
    return machines


def list_states(machines):
    return {machine.state for machine in machines.all.values()}


def test_managers_start_before_workers_which_wait_for_one_that_answers(
    switch, monkeypatch
):
    switch.stopped = {"jump", "manager-0", "manager-1", "worker-0", "worker-1"}

    def connect(_access, work):
        connect_to(start("manager-0", "manager-1"))(_access, work)
        switch.log.append("the hosts answer")

    monkeypatch.setattr(terminal, "log", switch.log.append)
    started = power.wake(open_stack(make_stack(managers=2), connect=connect))

    assert started == sorted(switch.stopped)
    assert switch.log == [
        "Starting jump, manager-0, manager-1.",
        "start jump manager-0 manager-1",
        "the hosts answer",
        "Starting worker-0, worker-1.",
        "start worker-0 worker-1",
        "the hosts answer",
    ]


def test_an_interrupted_wake_continues(switch):
    machines = start("manager-0", key="SWMKEY")
    switch.stopped = {"worker-1"}

    wake(machines, key="SWMKEY")

    assert switch.log == ["start worker-1"]
    assert list_states(machines) == {"active"}


@pytest.mark.parametrize("key", ["", "SWMKEY"])
def test_a_manager_that_does_not_start_keeps_nothing_else_asleep(switch, key):
    machines = start("manager-0", "manager-1", "manager-2", key=key)
    machines.kill("manager-2")
    switch.stopped = {*machines.all}
    switch.broken = {"manager-2"}

    with pytest.raises(operate.ToolError) as caught:
        wake(machines, managers=3, key=key)

    assert str(caught.value) == (
        "'az vm start' failed: no. manager-2 is stopped. Run './azure-swarm recover' to "
        "start it."
    )
    assert switch.log == [
        "start manager-0 manager-1 manager-2",
        "start worker-0 worker-1",
    ]
    assert {machine.state for machine in machines.all.values() if machine.up} == {
        "active"
    }


def test_nobody_waits_for_managers_that_did_not_start(switch):
    switch.stopped = {"manager-0", "worker-0", "worker-1"}
    switch.broken = {"manager-0"}
    machines = make_machines()
    began = virtual_time.get_time()

    with pytest.raises(operate.ToolError, match="manager-0 is stopped"):
        wake(machines)

    assert switch.log == ["start manager-0", "start worker-0 worker-1"]
    assert virtual_time.get_time() == began


def test_a_manager_that_boots_late_is_unlocked_too(switch):
    machines = start("manager-0", "manager-1", "manager-2", key="SWMKEY")
    machines.all["manager-2"].booted_at = virtual_time.get_time() + 60
    switch.stopped = {*machines.all}

    wake(machines, managers=3, key="SWMKEY")

    assert list_states(machines) == {"active"}


def test_managers_are_unlocked_with_a_key_that_a_failed_up_has_rotated(switch):
    machines = start("manager-0", key="NEW")
    switch.stopped = {*machines.all}
    swarm = {"type": "swarm:index:Swarm", "inputs": {}, "outputs": {"unlockKey": "NEW"}}
    # The stack's outputs are those of the last `up` that succeeded.
    stack = make_stack(swarm, outputs={"nodes": [], "ingress": {}, "unlockKey": "OLD"})

    commands.load("wake").run(open_stack(stack, connect=connect_to(machines)))

    assert list_states(machines) == {"active"}


def test_a_host_that_does_not_come_back_is_named(switch):
    machines = start("manager-0")
    machines.kill("worker-1")
    switch.stopped = {*machines.all}

    with pytest.raises(
        operate.ToolError,
        match="for the hosts to be back in the swarm; last seen: without worker-1",
    ):
        wake(machines)


def deploy(policy, container=None, **more):
    """Return hosts with a service on their manager."""
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    provider.join_all()
    spec = test_revival.make_spec(policy, container, "manager-0", **more)
    test_revival.deploy(provider, spec)
    return provider.machines


async def boot(machines):
    machines.start("manager-0")


@pytest.mark.parametrize("policy", [test_revival.NEVER, test_revival.ONCE_MORE])
def test_a_service_runs_after_each_sleep_whatever_its_restart_policy(switch, policy):
    machines = deploy(policy)
    switch.stopped = {"manager-0"}

    for _ in range(2):
        virtual_time.run(boot(machines))
        lines = wake(machines)
        assert test_revival.list_states(machines)[-1] == "running"

    assert (
        lines[-1] == "Starting shop_web, because its restart policy did not restart it."
    )


@pytest.mark.parametrize(
    ("more", "states"),
    [(test_revival.PORT, ["complete", "running"]), ({}, ["complete"])],
    ids=["server", "migration"],
)
def test_of_what_has_ended_well_only_a_server_starts_again(switch, more, states):
    machines = deploy(test_revival.ON_FAILURE, **more)
    test_revival.end_well(machines)

    wake(machines)

    assert test_revival.list_states(machines) == states


def test_a_migration_that_has_failed_does_not_run_again(switch):
    machines = deploy(test_revival.NEVER)
    (task,) = machines.swarm.objects.tasks.values()
    task["Status"] |= {"State": "failed", "Err": "task: non-zero exit (1)"}
    switch.stopped = {"manager-0"}

    wake(machines)

    assert test_revival.list_states(machines) == ["failed"]


def test_a_task_whose_end_the_managers_learn_late_starts_again(switch):
    machines = deploy(test_revival.NEVER)
    (task,) = machines.swarm.objects.tasks.values()
    task["Status"]["ContainerStatus"] = {"ContainerID": "dead"}
    machines.all["manager-0"].containers["dead"] = {"State": {"Running": False}}
    switch.stopped = {"manager-0"}

    async def report_late(work):
        fail_tasks = machines.swarm.objects.orchestrator.fail_tasks
        asyncio.get_running_loop().call_later(30, fail_tasks, task["NodeID"])
        await work(machines)

    def connect(_access, work):
        virtual_time.run(report_late(work))

    power.wake(open_stack(make_stack(), connect=connect))

    assert test_revival.list_states(machines) == ["failed", "running"]


def test_workers_stop_before_managers_and_the_jump_host(switch):
    switch.stopped = {"worker-0"}

    assert sleep.run(open_stack(make_stack())) == 0
    assert switch.log == ["stop worker-1", "stop jump manager-0"]


def test_a_worker_that_does_not_stop_keeps_nothing_else_awake(switch):
    switch.broken = {"worker-0"}

    with pytest.raises(
        operate.ToolError,
        match=r"no\. Machines that are still running cost money. Run './azure-swarm sleep'",
    ):
        sleep.run(open_stack(make_stack()))

    assert switch.log == ["stop worker-0 worker-1", "stop jump manager-0"]


def make_protected_group(parent):
    kind = "azure-native:resources:ResourceGroup"
    urn = f"urn:pulumi:dev::shop::{parent}{kind}::group"
    return {"urn": urn, "type": kind, "protect": True}


def test_a_protected_resource_of_the_users_own_keeps_no_machine_awake(switch):
    sleep.run(open_stack(make_stack(make_protected_group(""))))

    assert switch.log == ["stop worker-0 worker-1", "stop jump manager-0"]


def test_a_protected_stack_is_not_stopped(switch):
    protected = make_protected_group("azure-swarm:components:ClusterNetwork$")

    with pytest.raises(
        operate.ToolError,
        match=r"Stack dev is protected\. Set protect to false, and run './azure-swarm up --keep-images'",
    ):
        sleep.run(open_stack(make_stack(protected)))

    assert switch.log == []


@pytest.mark.parametrize(("answer", "stops"), [("yes", 2), ("", 0)])
def test_stopping_machines_on_azure_needs_a_yes(switch, monkeypatch, answer, stops):
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    monkeypatch.setattr("builtins.input", lambda _question: answer)

    sleep.run(open_stack(make_stack(), AZURE))

    assert len(switch.log) == stops


def test_a_question_without_a_terminal_is_explained(monkeypatch):
    def ask(_question):
        raise EOFError

    monkeypatch.setattr("builtins.input", ask)
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    with pytest.raises(operate.ToolError, match="with --yes"):
        messages.confirm("Really?")
    monkeypatch.setenv("PULUMI_SKIP_CONFIRMATIONS", "true")
    assert messages.confirm("Really?")


@pytest.mark.parametrize("command", ["wake", "sleep"])
def test_a_stack_without_machines_is_explained(command):
    with pytest.raises(operate.ToolError, match="Stack dev is not deployed"):
        commands.load(command).run(open_stack(make_deployed({}, [])))


def test_up_refresh_status_and_doctor_name_the_command_at_once(switch, capsys):
    # Any request to these hosts raises an AttributeError.
    connect = connect_to(object())
    switch.stopped = {"manager-0"}
    advice = "manager-0 is stopped. Run './azure-swarm recover' to start it"

    with pytest.raises(operate.ToolError, match=advice):
        up.run(open_stack(make_stack()))
    with pytest.raises(operate.ToolError, match=advice):
        refresh.run(open_stack(make_stack(), connect=connect))
    assert doctor.run(open_stack(make_stack(), connect=connect), False) == 1
    assert "1. Machine manager-0 is stopped." in capsys.readouterr().out
    assert status.run(open_stack(make_stack(), connect=connect)) == 1
    verdict, _why, command, *_ = capsys.readouterr().out.splitlines()
    assert verdict == "Not healthy: machine manager-0 is stopped. Release unknown."
    assert command == "> ./azure-swarm recover"


def test_up_continues_without_a_stopped_worker(switch, capsys):
    switch.stopped = {"worker-0"}

    assert up.run(open_stack(make_stack())) == 0
    assert (
        "worker-0 is stopped. Run './azure-swarm recover' to start it.\n"
        in capsys.readouterr().err
    )


def test_a_refresh_needs_the_stopped_worker_and_must_be_forced(switch, monkeypatch):
    monkeypatch.setenv("AZURE_SWARM_FORCE", "")
    switch.stopped = {"worker-0"}

    with pytest.raises(
        operate.ToolError,
        match=r"worker-0 is stopped. .* a refresh cannot read the state of the swarm",
    ):
        refresh.run(open_stack(make_stack()))
    assert refresh.run(open_stack(make_stack()), force=True) == 0


@pytest.fixture
def az(tmp_path, monkeypatch):
    """Azure's CLI, which logs its arguments and prints the file `page` and then the file `next`."""
    answer = f'case "$*" in *rest*next*) cat {tmp_path}/next;; *rest*) cat {tmp_path}/page;; esac'
    (tmp_path / "az").write_text(f'#!/bin/sh\necho "$*" >> {tmp_path}/log\n{answer}\n')
    (tmp_path / "az").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    return tmp_path


def make_status(name, state):
    """Return a machine as `statusOnly=true` describes it, with an id in capitals."""
    statuses = [
        {"code": "ProvisioningState/succeeded"},
        {"code": f"PowerState/{state}"},
    ]
    return {
        "id": make_id(name).upper(),
        "name": name,
        "properties": {"instanceView": {"statuses": statuses}},
    }


def test_azure_lists_the_stopped_machines_of_the_subscription(az):
    first = [
        make_status("worker-0", "running"),
        make_status("worker-1", "deallocated"),
        {"id": "x", "properties": {}},
    ]
    (az / "page").write_text(
        json.dumps({"value": first, "nextLink": "https://management.azure.com/next"})
    )
    (az / "next").write_text(
        json.dumps(
            {
                "value": [
                    make_status("manager-0", "stopped"),
                    make_status("other", "stopped"),
                ]
            }
        )
    )

    assert list(find(make_stack()).names) == ["manager-0", "worker-1"]
    assert (az / "log").read_text().splitlines()[0] == (
        "rest --url "
        "/subscriptions/sub/providers/Microsoft.Compute/virtualMachines?api-version=2024-11-01"
        "&statusOnly=true --output json --only-show-errors"
    )


def test_azure_starts_and_deallocates_all_machines_with_one_command(az):
    AZURE.start(["a", "b"])
    AZURE.stop(["a", "b"])

    assert (az / "log").read_text().splitlines() == [
        "vm start --ids a b --output json",
        "vm deallocate --ids a b --output json",
    ]


def test_azures_cli_only_warns_if_some_machines_do_not_start(az):
    warnings = (
        f'WARNING: {make_id("b")}: "(AllocationFailed) No room.\nCode: '
        'AllocationFailed"\nWARNING: Encountered'
    )
    (az / "az").write_text(
        f"#!/bin/sh\ncat >&2 <<'END'\n{warnings} more than one exception.\nEND\n"
    )

    with pytest.raises(operate.ToolError) as caught:
        AZURE.start(["a", "b"])

    assert (
        str(caught.value)
        == "'az vm start' failed: \"(AllocationFailed) No room. Code: AllocationFailed\""
    )


def test_a_missing_login_stops_only_the_commands_that_need_it(az):
    (az / "az").write_text(
        "#!/bin/sh\necho \"ERROR: Please run 'az login' to setup account.\" >&2\nexit 1\n"
    )

    assert find(make_stack()) == power.Stopped()
    with pytest.raises(
        operate.ToolError,
        match="'az rest' failed: Please run 'az login' to setup account",
    ):
        power.wake(open_stack(make_stack(), AZURE, connect_to(make_machines())))


def test_a_missing_cli_is_named(monkeypatch):
    monkeypatch.setenv("PATH", "/nowhere")

    with pytest.raises(operate.ToolError, match="The program az cannot be started"):
        AZURE.start(["a"])


def test_a_machine_of_the_users_own_is_neither_stopped_nor_missed(switch):
    database = {
        "urn": "urn:pulumi:dev::shop::azure-native:compute:VirtualMachine::database",
        "type": "azure-native:compute:VirtualMachine",
        "id": make_id("database"),
    }
    stack = make_stack(database)

    sleep.run(open_stack(stack))
    switch.stopped = {"database"}

    assert switch.log == ["stop worker-0 worker-1", "stop jump manager-0"]
    assert find(stack) == power.Stopped()
