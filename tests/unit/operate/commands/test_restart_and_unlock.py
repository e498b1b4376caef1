"""`restart` replaces the tasks of a service and changes no setting.

`unlock` asks for a key if it must.
"""

import asyncio
import copy

import pytest

from azure_swarm.cli.commands import restart, unlock
from azure_swarm.operate.stack import state
from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.fake_pulumi import AZURE, open_stack
from tests.unit.operate.health import test_inspection, test_jobs
from tests.unit.operate.hosts import test_power
from tests.unit.operate.stack.test_state import ACCESS
from tests.unit.providers.services import test_failing_jobs

PORTS = {"Ports": [{"PublishedPort": 80, "TargetPort": 80, "PublishMode": "host"}]}
ONE = {"Replicated": {"Replicas": 1}}
TWO = {"Replicated": {"Replicas": 2}}
STOPS = "each old task stops before the new one starts"


def deploy(order, mode, **rest):
    """Return a swarm of two managers and a worker, and its service shop_web."""
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "worker-0")
    provider.join_all()
    template = {"ContainerSpec": {"Image": "web@sha256:1"}}
    spec = {
        "TaskTemplate": template,
        "Mode": mode,
        "UpdateConfig": {"Parallelism": 1, "Order": order},
        **rest,
    }
    return provider, provider.create("Service", {"name": "shop_web", "spec": spec})


def connect_to(provider):
    return lambda _access, work: virtual_time.run(work(provider.machines))


def list_running(provider):
    tasks = provider.swarm.objects.tasks.values()
    return {
        task["ID"]
        for task in tasks
        if task["Status"]["State"] == task["DesiredState"] == "running"
    }


def test_all_tasks_are_replaced_and_neither_a_preview_nor_a_refresh_sees_it():
    provider, service = deploy("start-first", TWO)
    before = list_running(provider)

    assert (
        restart.run(
            open_stack(test_inspection.make_deployed(), connect=connect_to(provider)),
            "web",
        )
        == 0
    )

    assert (len(list_running(provider)), list_running(provider) & before) == (2, set())
    assert provider.find_drift(service) == {}
    assert provider.read(service) == service


@pytest.mark.parametrize(
    ("order", "mode", "endpoint", "expected"),
    [
        ("start-first", ONE, {}, "each new task runs before the old one stops"),
        ("stop-first", TWO, {}, STOPS),
        ("stop-first", ONE, {}, f"{STOPS}, and requests fail in between"),
        # The load balancer uses the only worker, and no manager.
        ("stop-first", {"Global": {}}, PORTS, f"{STOPS}, and requests fail in between"),
    ],
)
def test_the_plan_says_whether_requests_fail(order, mode, endpoint, expected, capsys):
    provider, _ = deploy(order, mode, EndpointSpec=endpoint)

    restart.run(
        open_stack(test_inspection.make_deployed(), connect=connect_to(provider)), "web"
    )

    plan = capsys.readouterr().out.splitlines()[0]
    assert plan.startswith("shop_web restarts its tasks on manager-0")
    assert plan.endswith(f", 1 at a time: {expected}.")


def test_a_service_that_runs_once_runs_again(capsys):
    template = {
        "ContainerSpec": {"Image": "web@sha256:1", "Command": ["exit 0"]},
        "RestartPolicy": {"Condition": "none"},
    }
    provider, _ = deploy("stop-first", ONE, TaskTemplate=template)

    code = restart.run(
        open_stack(test_inspection.make_deployed(), connect=connect_to(provider)), "web"
    )

    tasks = provider.swarm.objects.tasks.values()
    assert [task["Status"]["State"] for task in tasks] == ["complete", "complete"]
    assert code == 0
    assert capsys.readouterr().out.startswith("shop_web has no running task to stop")


def test_a_number_within_the_range_stays():
    labels = {"azure-swarm.replicas": "1-5"}
    provider, service = deploy("start-first", ONE, Labels=labels)
    provider.swarm.objects.stored["services"][service.id]["Spec"]["Mode"] = TWO

    restart.run(
        open_stack(test_inspection.make_deployed(), connect=connect_to(provider)), "web"
    )

    assert len(list_running(provider)) == 2
    assert provider.find_drift(service) == {}


def restart_deployed(provider, service, **inputs):
    """Run `restart` for a service that the state has with these inputs."""
    *nodes, _ = test_inspection.make_resources()
    entry = {"type": "swarm:index:Service", "inputs": service.inputs | inputs}
    deployed = test_inspection.make_deployed(resources=[*nodes, entry])
    stack = open_stack(deployed, connect=connect_to(provider))
    return restart.run(stack, service.inputs["name"])


def test_what_has_run_once_gets_the_present_registry_account():
    provider, job = deploy("stop-first", {"ReplicatedJob": {}})

    restart_deployed(provider, job, registryAuth=test_inspection.LOGIN)

    assert provider.swarm.objects.accounts[job.id] == test_inspection.LOGIN


@pytest.mark.parametrize(
    ("mode", "count"),
    [
        ({"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 4}}, 4),
        ({"GlobalJob": {}}, 3),
    ],
)
def test_a_failed_job_is_ended_again_until_it_runs_in_full(mode, count):
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "worker-0")
    provider.join_all()
    job = test_failing_jobs.fail_job(provider, mode, {"Condition": "none"})

    with pytest.raises(kit.ResourceError, match="non-zero exit"):
        restart_deployed(provider, job)
    states = test_failing_jobs.list_states(provider)
    assert test_failing_jobs.list_states(provider) == states

    provider.swarm.objects.faults.clear()
    restart_deployed(provider, job)
    assert test_failing_jobs.list_states(provider).count("complete") == count
    assert provider.read(job).inputs["spec"] == job.inputs["spec"]


def deploy_job(command, size="1", **placement):
    """Return a swarm, and its scheduled job shop_cleanup."""
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "worker-0")
    provider.join_all()
    spec = test_jobs.make_spec()
    spec["Labels"]["swarm.cronjob.replicas"] = size
    spec["TaskTemplate"]["Placement"] = placement
    spec["TaskTemplate"]["ContainerSpec"]["Command"] = [command]
    return provider, provider.create("Service", {"name": "shop_cleanup", "spec": spec})


def run_job(provider, meanwhile=lambda: None):
    """Run `restart`. A minute into it, something else happens."""

    async def wait(work):
        asyncio.get_running_loop().call_later(60, meanwhile)
        return await work(provider.machines)

    def connect(_access, work):
        return virtual_time.run(wait(work))

    return restart.run(
        open_stack(test_inspection.make_deployed(), connect=connect), "cleanup"
    )


def test_a_scheduled_job_runs_now_and_leaves_nothing_to_change(capsys):
    provider, job = deploy_job("exit 0", size="2")

    codes = [run_job(provider), run_job(provider)]

    tasks = provider.swarm.objects.tasks.values()
    lines = capsys.readouterr().out.splitlines()
    assert (codes, [task["Status"]["State"] for task in tasks]) == (
        [0, 0],
        ["complete"] * 4,
    )
    assert lines[0] == "shop_cleanup will run now, and then continue on its schedule."
    assert lines[-1] == "The run of shop_cleanup has succeeded."
    assert (provider.find_drift(job), provider.read(job)) == ({}, job)


def test_a_run_that_fails_fails_the_command():
    provider, _ = deploy_job("exit 3")

    with pytest.raises(kit.ResourceError, match=r"'shop_cleanup' failed.*exit \(3\)"):
        run_job(provider)


def test_nobody_waits_for_a_run_that_finds_no_host():
    provider, _ = deploy_job("exit 0")
    provider.swarm.objects.faults.update(dict.fromkeys(provider.swarm.nodes, "full"))

    with pytest.raises(
        kit.ResourceError, match=r"starts when a host.*no suitable node"
    ):
        run_job(provider)


def test_nobody_waits_for_a_run_on_a_host_that_is_down():
    provider, _ = deploy_job("sleep 9999", Constraints=["node.role==worker"])

    def lose_host():
        # A real swarm leaves the task of a job as it is.
        provider.swarm.objects.orchestrator.step = lambda: None
        provider.machines.kill("worker-0")

    with pytest.raises(kit.ResourceError, match="its host went down"):
        run_job(provider, lose_host)


def test_nobody_waits_for_a_run_that_another_write_has_ended(capsys):
    provider, job = deploy_job("sleep 9999")
    stored = provider.swarm.objects.stored["services"][job.id]

    def write():
        stored["JobStatus"]["JobIteration"] = {"Index": provider.swarm.version + 1}

    for _ in range(2):
        with pytest.raises(kit.ResourceError, match="which has ended this run"):
            run_job(provider, write)

    assert (
        "shop_cleanup is currently running. That run will be stopped"
        in capsys.readouterr().out
    )


def test_nothing_restarts_on_azure_without_a_yes(monkeypatch):
    provider, _ = deploy("start-first", TWO)
    before = list_running(provider)
    monkeypatch.setattr("builtins.input", lambda _question: "no")
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)

    assert (
        restart.run(
            open_stack(test_inspection.make_deployed(), AZURE, connect_to(provider)),
            "web",
        )
        == 1
    )

    assert list_running(provider) == before


def _lock(machines, *names):
    """Restart managers whose swarm has autolock."""
    machines.swarm.unlock_key = "SWMKEY"
    for name in names:
        machines.all[name].disk_key = "SWMKEY"
        machines.restart(name)


@pytest.mark.parametrize(
    ("recorded", "asked"), [("SWMKEY", 0), ("SWMKEY-old", 1), (None, 1)]
)
def test_a_key_is_asked_for_only_if_none_fits(recorded, asked, capsys):
    machines = test_inspection.make_machines()
    _lock(machines, "manager-0", "manager-1")
    questions: list[str] = []

    def ask(question):
        questions.append(question)
        return "SWMKEY\n"

    pulumi = test_inspection.make_deployed(
        {"access": ACCESS, "operatorKey": "key", "unlockKey": recorded}
    )
    for output in ("Unlocked manager-0, manager-1.\n", "No manager is locked.\n"):
        assert (
            unlock.run(
                open_stack(pulumi, connect=test_inspection.connect_to(machines)), ask
            )
            == 0
        )
        assert capsys.readouterr().out == output

    assert questions == ["Unlock key: "] * asked
    assert {machine.state for machine in machines.all.values()} == {"active"}


def test_after_a_failed_up_the_key_in_the_state_is_newer_than_the_output():
    machines = test_inspection.make_machines()
    _lock(machines, "manager-0", "manager-1")
    swarm = {"type": "swarm:index:Swarm", "outputs": {"unlockKey": "SWMKEY"}}
    outputs = {"access": ACCESS, "operatorKey": "key", "unlockKey": "old"}
    pulumi = test_power.make_stack(swarm, managers=2, outputs=outputs)

    assert (
        unlock.run(
            open_stack(pulumi, connect=test_inspection.connect_to(machines)),
            lambda _: "",
        )
        == 0
    )

    assert {machine.state for machine in machines.all.values()} == {"active"}


@pytest.mark.parametrize("is_scheduled", [False, True])
def test_a_quoted_log_hides_the_services_secrets(is_scheduled):
    if is_scheduled:
        provider, service = deploy_job("exit 3")
    else:
        provider, service = deploy("stop-first", ONE)
        provider.swarm.objects.faults.update(
            dict.fromkeys(provider.swarm.nodes, "broken")
        )
    spec = copy.deepcopy(service.inputs["spec"])
    container = spec["TaskTemplate"]["ContainerSpec"]
    container["Env"] = [state.make_secret("PASSWORD=MARKER-1")]
    (live,) = provider.swarm.objects.stored["services"].values()
    live["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] = ["PASSWORD=MARKER-1"]
    provider.swarm.objects.logs[container["Image"]] = b"wrong password MARKER-1\n"

    with pytest.raises(kit.ResourceError, match=r"wrong password \[secret\]"):
        restart_deployed(provider, service, spec=spec)
