"""A service that swarm leaves down through no fault of its own starts again."""

import asyncio

import pytest

from tests.doubles import swarm_provider, virtual_time

PORT = {"EndpointSpec": {"Ports": [{"TargetPort": 80, "PublishedPort": 80}]}}
CHECK = {"Healthcheck": {"Test": ["CMD", "check"]}}
ON_FAILURE = {"Condition": "on-failure"}
NEVER = {"Condition": "none"}
ONCE_MORE = {"MaxAttempts": 1}
VOLUME = {"Mounts": [{"Type": "volume", "Source": "data", "Target": "/data"}]}
_DONE = {"Command": ["sh", "-c", "exit 0"]}


def make_spec(policy, container=None, host="", **more):
    """Return the spec of a service with one task, on any host or on this one."""
    template = {
        "ContainerSpec": {"Image": "web@sha256:1", **(container or {})},
        "RestartPolicy": policy,
        "Placement": {"Constraints": [f"node.hostname=={host}"] if host else []},
    }
    return {"TaskTemplate": template, "Mode": {"Replicated": {"Replicas": 1}}, **more}


def deploy(provider, spec):
    return provider.create("Service", {"name": "shop_web", "spec": spec})


def list_states(machines):
    """Let the swarm come to rest, and return the states of all tasks."""

    async def rest():
        for _ in range(30):
            machines.swarm.step()
            await asyncio.sleep(1)

    virtual_time.run(rest())
    return [task["Status"]["State"] for task in machines.swarm.objects.tasks.values()]


def end_well(machines, seconds=3600):
    """Let the newest task exit with 0 after a while."""

    async def end():
        await asyncio.sleep(seconds)
        *_, task = machines.swarm.objects.tasks.values()
        task["Status"] = {"State": "complete", "Timestamp": virtual_time.format_time()}

    virtual_time.run(end())
    list_states(machines)


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    provider.nodes = provider.join_all()
    return provider


def _drain_for_a_while(provider, host):
    drained = provider.update(provider.nodes[host], availability="drain")
    provider.update(drained, availability="active")


@pytest.mark.parametrize(
    ("spec", "seconds"),
    [
        (make_spec(ON_FAILURE, **PORT), 1),
        (make_spec(ON_FAILURE, CHECK), 3600),
        (make_spec(ON_FAILURE, host="worker-0", Mode={"Global": {}}, **PORT), 1),
    ],
    ids=["port", "health check", "global"],
)
def test_an_up_starts_a_server_that_has_ended_well(provider, spec, seconds):
    server = deploy(provider, spec)
    end_well(provider.machines, seconds)

    drift = provider.find_drift(server)
    provider.preview_update(server)
    server = provider.update(server)

    assert list(drift) == ["spec.TaskTemplate.ForceUpdate"]
    assert "'shop_web' is missing a task" in provider.warnings[0]
    assert list_states(provider.machines) == ["complete", "running"]
    assert not provider.find_drift(server)
    assert not provider.diff(provider.read(server), spec=spec)


@pytest.mark.parametrize(
    ("spec", "seconds"),
    [
        (make_spec(ON_FAILURE), 3600),
        (make_spec(ON_FAILURE, CHECK), 300),
        (make_spec(ON_FAILURE, {"Healthcheck": {"Test": ["NONE"]}}), 3600),
        (make_spec(NEVER, CHECK, **PORT), 3600),
    ],
    ids=["long", "health check of a server", "no health check", "never restarts"],
)
def test_what_has_done_its_work_stays_done(provider, spec, seconds):
    once = deploy(provider, spec)
    end_well(provider.machines, seconds)

    assert not provider.find_drift(once)
    provider.update(once)
    _drain_for_a_while(provider, "manager-0")
    assert list_states(provider.machines) == ["complete"]


@pytest.mark.parametrize("more", [{}, PORT])
def test_what_ends_at_once_deploys_although_it_looks_like_a_server(provider, more):
    once = deploy(provider, make_spec(ON_FAILURE, CHECK | _DONE, **more))
    changed = make_spec(ON_FAILURE, CHECK | _DONE | {"Env": ["A=1"]}, **more)

    provider.update(once, spec=changed)

    assert list_states(provider.machines) == ["complete"] * 2


@pytest.mark.parametrize("policy", [NEVER, ONCE_MORE, ON_FAILURE | ONCE_MORE])
@pytest.mark.parametrize("mode", [{"Replicated": {}}, {"Global": {}}])
def test_a_service_runs_when_its_only_host_is_no_longer_drained(provider, policy, mode):
    deploy(provider, make_spec(policy, host="worker-0", Mode=mode))

    for _ in range(2):
        _drain_for_a_while(provider, "worker-0")
        assert list_states(provider.machines)[-1] == "running"


@pytest.mark.parametrize(("policy", "failures"), [(NEVER, 1), (ONCE_MORE, 2)])
def test_a_service_that_has_failed_for_good_is_tried_again_by_an_update_only(
    provider, policy, failures
):
    server = deploy(provider, make_spec(policy))
    for _ in range(failures):
        *_, task = provider.swarm.objects.tasks.values()
        task["Status"] |= {"State": "failed", "Err": "task: non-zero exit (1)"}
        list_states(provider.machines)

    drift = provider.find_drift(server)
    provider.update(server)

    assert not drift
    assert list_states(provider.machines) == ["failed"] * failures + ["running"]


def test_a_service_without_a_host_is_no_change(provider):
    server = deploy(provider, make_spec(NEVER, host="worker-0"))

    provider.update(provider.nodes["worker-0"], availability="drain")

    assert not provider.find_drift(server)


@pytest.mark.parametrize(("container", "starts"), [({}, True), (VOLUME, False)])
def test_a_service_of_a_lost_host_starts_elsewhere_unless_its_data_is_there(
    provider, container, starts
):
    spec = make_spec(NEVER, container)
    spec["TaskTemplate"]["Placement"] = {"Constraints": ["node.role==worker"]}
    server = deploy(provider, spec)

    provider.machines.kill("worker-0")
    list_states(provider.machines)

    assert bool(provider.find_drift(server)) is starts


def test_tasks_of_slots_that_were_scaled_away_are_not_missed(provider):
    spec = make_spec(ONCE_MORE, host="worker-0", Mode={"Replicated": {"Replicas": 2}})
    server = deploy(provider, spec)
    _drain_for_a_while(provider, "worker-0")
    list_states(provider.machines)

    server = provider.update(server, spec=make_spec(ONCE_MORE, host="worker-0"))

    assert sorted(list_states(provider.machines)) == ["running", *["shutdown"] * 2]
    assert not provider.find_drift(server)
