"""What the provider relies on in a swarm.

Each test runs on a real engine and on the swarm in memory.

So the unit tests, which use the latter, cannot accept what the engine refuses.
"""

import itertools
import json
import urllib.parse

import pytest

from azure_swarm.engine_api import automation, nodes, platforms, rollout_status
from azure_swarm.providers.swarm.services import changes
from azure_swarm.providers.swarm.transport.hosts import EngineError
from tests.sandbox import contract_swarm
from tests.sandbox.contract_swarm import (
    SECOND,
    create,
    list_tasks,
    make_spec,
    runs,
    update,
    wait_for,
)


@pytest.fixture(scope="module", params=["memory", "engine"])
def swarm(request):
    with contract_swarm.open_swarm(request.param) as opened:
        yield opened


@pytest.fixture(autouse=True)
def _clean(swarm):
    yield
    for kind in ("services", "configs", "secrets"):
        for item in swarm.request("GET", f"/{kind}"):
            swarm.request("DELETE", f"/{kind}/{item['ID']}")
    wait_for(
        swarm,
        lambda: not [task for task in swarm.request("GET", "/tasks") if runs(task)],
    )


def _wait_for_task(swarm, service):
    """Return the id of the only running task, as soon as no other one runs."""

    def find():
        running = [task for task in list_tasks(swarm, service) if runs(task)]
        return (
            str(running[0]["ID"])
            if [task["DesiredState"] for task in running] == ["running"]
            else ""
        )

    return str(wait_for(swarm, find))


def _set_availability(swarm, availability):
    (node,) = swarm.request("GET", "/nodes")
    # The clock in memory stands still between requests.
    swarm.sleep(0.01)
    update(
        swarm,
        f"/nodes/{node['ID']}",
        lambda spec: spec.update(Availability=availability),
    )
    assert swarm.request("GET", "/nodes")[0]["UpdatedAt"] != node["UpdatedAt"]


def _read_status(swarm, service):
    status = swarm.request("GET", f"/services/{service}").get("UpdateStatus") or {}
    return str(status.get("State", ""))


def _set_port(port):
    return lambda spec: spec["EndpointSpec"].update(
        Ports=make_spec("any", port)["EndpointSpec"]["Ports"]
    )


def test_a_published_port_belongs_to_one_service(swarm):
    first = create(swarm, make_spec("first", 8080))
    second = create(swarm, make_spec("second", 8081))
    taken = (
        f"port '8080' is already in use by service 'first' ({first}) as an ingress port"
    )

    with pytest.raises(
        EngineError, match="rpc error: code = InvalidArgument"
    ) as created:
        create(swarm, make_spec("third", 8080))
    with pytest.raises(EngineError) as updated:
        update(swarm, f"/services/{second}", _set_port(8080))

    assert (
        str(created.value).partition(" desc = ")[2]
        == str(updated.value).partition(" desc = ")[2]
        == taken
    )
    assert created.value.status == updated.value.status == 400


def test_the_engine_stores_its_defaults(swarm):
    service = create(
        swarm, make_spec("web") | {"Mode": {"Replicated": {}}, "EndpointSpec": {}}
    )

    stored = swarm.request("GET", f"/services/{service}")["Spec"]

    assert stored["Mode"] == {"Replicated": {"Replicas": 1}}
    assert stored["EndpointSpec"] == {"Mode": "vip"}


@pytest.mark.parametrize(
    ("change", "restarts"),
    [
        pytest.param(_set_port(8085), True, id="published port"),
        pytest.param(
            lambda spec: spec.update(EndpointSpec={"Mode": "dnsrr"}),
            True,
            id="endpoint mode",
            marks=pytest.mark.long,
        ),
        pytest.param(
            lambda spec: spec["TaskTemplate"].update(ForceUpdate=1),
            True,
            id="forced update",
        ),
        pytest.param(
            lambda spec: spec["TaskTemplate"]["ContainerSpec"].update(
                Labels={"a": "b"}
            ),
            True,
            id="container label",
            marks=pytest.mark.long,
        ),
        pytest.param(
            lambda spec: spec.update(Labels={"a": "b"}), False, id="service label"
        ),
        pytest.param(
            lambda spec: spec["TaskTemplate"].update(
                Placement={"Constraints": ["node.role==manager"]}
            ),
            False,
            id="constraint that the node satisfies",
        ),
        pytest.param(
            lambda spec: spec["TaskTemplate"].update(
                Placement={"Constraints": ["NODE.ID!=x"]}
            ),
            False,
            id="in capitals",
            marks=pytest.mark.long,
        ),
        pytest.param(
            lambda spec: (
                spec["TaskTemplate"].update(
                    Placement={"Constraints": ["node.role==manager"]}
                ),
                _set_port(8085)(spec),
            ),
            False,
            id="such a constraint and a published port",
        ),
        pytest.param(
            lambda spec: spec["TaskTemplate"].update(
                Placement={"Constraints": ["node.role==manager"]}, ForceUpdate=1
            ),
            True,
            id="such a constraint and a forced update",
            marks=pytest.mark.long,
        ),
    ],
)
def test_some_changes_restart_the_tasks(swarm, change, restarts):
    service = create(swarm, make_spec("web", 8080))
    before = _wait_for_task(swarm, service)

    update(swarm, f"/services/{service}", change)

    if restarts:
        wait_for(swarm, lambda: _read_status(swarm, service) == "updating")
        wait_for(swarm, lambda: _read_status(swarm, service) == "completed")
    else:
        swarm.sleep(1)
        assert _read_status(swarm, service) == ""
    assert (_wait_for_task(swarm, service) != before) is restarts


def test_a_new_registry_account_restarts_tasks_only_if_their_placement_has_changed(
    swarm,
):
    old, new = (
        {"username": "u", "password": password, "serveraddress": "r"}
        for password in ("1", "2")
    )
    service = swarm.request(
        "POST", "/services/create", make_spec("web", Placement={}), old
    )["ID"]

    def restarts(constraints, account=None):
        """Write the service; return whether that replaced its task, for which swarm has
        two seconds.
        """
        before = _wait_for_task(swarm, service)
        placement = {"Constraints": constraints}
        update(
            swarm,
            f"/services/{service}",
            lambda spec: spec["TaskTemplate"].update(Placement=placement),
            account,
        )
        for _ in range(20):
            # The swarm in memory moves on with each request.
            swarm.request("GET", "/tasks")
            swarm.sleep(0.1)
        # An update has begun by now, but a busy machine may need longer to complete it.
        return bool(_read_status(swarm, service)) and wait_for(
            swarm, lambda: _wait_for_task(swarm, service) != before
        )

    assert not restarts([], new)
    assert restarts(["node.id!=gone"])
    assert not restarts([])
    assert restarts([], old)


def test_a_write_clears_the_status_of_the_last_update(swarm):
    service = create(swarm, make_spec("web"))
    _wait_for_task(swarm, service)
    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"].update(ForceUpdate=1),
    )
    wait_for(swarm, lambda: _read_status(swarm, service) == "completed")

    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"].update(ForceUpdate=2),
    )

    assert _read_status(swarm, service) in ("", "updating")


def test_a_task_that_fails_pauses_the_update(swarm):
    service = create(swarm, make_spec("web"))
    _wait_for_task(swarm, service)

    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"]["ContainerSpec"].update(Image="broken:1"),
    )

    wait_for(swarm, lambda: _read_status(swarm, service) == "paused")


def test_a_task_that_fails_after_the_monitor_period_pauses_no_update(swarm):
    service = create(swarm, make_spec("web"))
    _wait_for_task(swarm, service)
    command = ["sh", "-c", "sleep 4; exit 1"]

    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"]["ContainerSpec"].update(Command=command),
    )

    wait_for(
        swarm, lambda: rollout_status.list_in(list_tasks(swarm, service), "failed")
    )
    assert _read_status(swarm, service) == "completed"


def _create_with_rollback(swarm, name, order="stop-first", command="", **template):
    spec = make_spec(name, command=command, **template)
    spec["UpdateConfig"] |= {"FailureAction": "rollback", "Order": order}
    spec["RollbackConfig"] = {"Monitor": SECOND, "Order": order}
    return create(swarm, spec)


def _change(swarm, services, change):
    for service in services:
        update(swarm, f"/services/{service}", change)


def _list_states(swarm, service):
    return sorted(task["Status"]["State"] for task in list_tasks(swarm, service))


def _break(tag, failure_action):
    """Return a change to an image whose tasks do not run, not even for a moment."""

    def change(spec):
        image = f"{contract_swarm.REGISTRY}/missing:{tag}"
        spec["TaskTemplate"]["ContainerSpec"]["Image"] = image
        spec["UpdateConfig"]["FailureAction"] = failure_action

    return change


def test_a_task_that_fails_rolls_the_update_back_but_not_the_rollback(swarm):
    never = {"Condition": "none"}
    stopped = _create_with_rollback(swarm, "stopped", RestartPolicy=never)
    kept = _create_with_rollback(swarm, "kept", "start-first", RestartPolicy=never)
    broken = _create_with_rollback(swarm, "broken", "start-first", RestartPolicy=never)
    services = [stopped, kept, broken]
    before = [_wait_for_task(swarm, service) for service in services]

    _change(swarm, [broken], _break(1, "pause"))
    wait_for(swarm, lambda: _read_status(swarm, broken) == "paused")
    specs = [swarm.request("GET", f"/services/{one}")["Spec"] for one in services]

    _change(swarm, services, _break(2, "rollback"))

    ends = ["rollback_completed", "rollback_completed", "rollback_paused"]
    wait_for(swarm, lambda: [_read_status(swarm, one) for one in services] == ends)
    after = [swarm.request("GET", f"/services/{one}") for one in services]
    assert [service["Spec"] for service in after] == specs
    assert not any("PreviousSpec" in service for service in after)
    assert _wait_for_task(swarm, stopped) != before[0]
    assert _wait_for_task(swarm, kept) == before[1]


def _pause(spec):
    spec["Mode"]["Replicated"]["Replicas"] = 0
    spec["TaskTemplate"]["Placement"] = {"Constraints": ["node.id==none"]}


def _resume(spec):
    spec["Mode"]["Replicated"]["Replicas"] = 1
    spec["TaskTemplate"]["Placement"] = {}


def test_a_service_without_replicas_loses_its_tasks_and_starts_without_an_update(swarm):
    never = {"Condition": "none"}
    web = _create_with_rollback(swarm, "web", "start-first")
    once = _create_with_rollback(swarm, "once", RestartPolicy=never)
    failing = _create_with_rollback(swarm, "failing", RestartPolicy=never)
    services = [web, once, failing]
    for service in services:
        _wait_for_task(swarm, service)

    _change(swarm, services, _pause)
    wait_for(swarm, lambda: not any(list_tasks(swarm, one) for one in services))
    _change(swarm, [failing], _break(1, "rollback"))
    _change(swarm, services, _resume)

    states = [["running"], ["running"], ["rejected"]]
    wait_for(swarm, lambda: [_list_states(swarm, one) for one in services] == states)
    swarm.sleep(0.5)
    assert [_read_status(swarm, service) for service in services] == [""] * 3


def test_records_of_earlier_tasks_hold_a_slot_until_more_writes_remove_them(swarm):
    policy = {"MaxAttempts": 1, "Delay": 1}
    service = _create_with_rollback(
        swarm, "web", command="exit 1", RestartPolicy=policy
    )

    def write(change, states):
        _change(swarm, [service], change)
        wait_for(swarm, lambda: _list_states(swarm, service) == states)
        swarm.sleep(0.5)
        assert _list_states(swarm, service) == states

    wait_for(swarm, lambda: _list_states(swarm, service) == ["failed"] * 2)
    write(_pause, ["failed"])
    write(_resume, ["failed"])
    write(_pause, [])
    write(_resume, ["failed"] * 2)
    assert _read_status(swarm, service) == ""


def test_a_drain_counts_as_a_restart_and_only_an_update_undoes_that(swarm):
    never = {"Condition": "none"}
    twice = create(swarm, make_spec("twice", RestartPolicy={"MaxAttempts": 1}))
    once = create(swarm, make_spec("once", RestartPolicy=never))
    agent = create(
        swarm, make_spec("agent", RestartPolicy=never) | {"Mode": {"Global": {}}}
    )
    services = [twice, once, agent]

    def count_running():
        return [_list_states(swarm, one).count("running") for one in services]

    def drain():
        _set_availability(swarm, "drain")
        wait_for(swarm, lambda: count_running() == [0, 0, 0])
        _set_availability(swarm, "active")

    wait_for(swarm, lambda: count_running() == [1, 1, 1])
    drain()
    wait_for(swarm, lambda: count_running() == [1, 0, 0])
    drain()
    _change(swarm, services, lambda _: None)
    swarm.sleep(1)
    states = [_list_states(swarm, service) for service in services]
    _change(swarm, services, changes.force_update)

    assert states == [["shutdown"] * 2, ["shutdown"], ["shutdown"]]
    wait_for(swarm, lambda: count_running() == [1, 1, 1])


def test_a_constraint_in_capitals_names_a_host(swarm):
    (node,) = swarm.request("GET", "/nodes")
    here = {"Constraints": [f"NODE.HOSTNAME=={node['Description']['Hostname']}"]}
    away = {"Constraints": ["NODE.HOSTNAME==other"]}
    held = create(swarm, make_spec("held"))
    before = _wait_for_task(swarm, held)

    _change(swarm, [held], lambda spec: spec["TaskTemplate"].update(Placement=here))
    placed = create(swarm, make_spec("placed", Placement=here))
    homeless = create(swarm, make_spec("homeless", Placement=away))

    assert _wait_for_verdict(swarm, placed) == "running"
    assert "constraints not satisfied" in _wait_for_verdict(swarm, homeless)
    assert (_wait_for_task(swarm, held), _read_status(swarm, held)) == (before, "")


def test_a_task_that_has_done_its_work_pauses_the_update_until_it_is_written_again(
    swarm,
):
    spec = make_spec("once", command="exit 0", RestartPolicy={"Condition": "none"})
    spec["Mode"]["Replicated"]["Replicas"] = 2
    spec["UpdateConfig"] |= {"Parallelism": 1, "Monitor": 30 * SECOND, "Delay": SECOND}
    service = create(swarm, spec)
    path = f"/services/{service}"

    def has_completed(count):
        states = [task["Status"]["State"] for task in list_tasks(swarm, service)]
        return states == ["complete"] * count

    wait_for(swarm, lambda: has_completed(2))
    update(swarm, path, lambda spec: spec["TaskTemplate"].update(ForceUpdate=1))
    wait_for(swarm, lambda: _read_status(swarm, service) == "paused")
    previous = swarm.request("GET", path)["PreviousSpec"]

    def resume():
        # A write during the delay has no effect but on the state.
        if _read_status(swarm, service) != "updating":
            update(swarm, path, lambda _: None)
        swarm.sleep(0.5)
        return has_completed(4)

    wait_for(swarm, resume, seconds=10)
    assert previous["TaskTemplate"]["ForceUpdate"] == 0


def test_a_global_service_is_not_updated_on_a_paused_node(swarm):
    service = create(swarm, {**make_spec("web"), "Mode": {"Global": {}}})
    before = _wait_for_task(swarm, service)
    _set_availability(swarm, "pause")

    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"].update(ForceUpdate=1),
    )
    swarm.sleep(1)

    assert _wait_for_task(swarm, service) == before
    assert _read_status(swarm, service) == ""
    _set_availability(swarm, "active")
    wait_for(swarm, lambda: _wait_for_task(swarm, service) != before)


def test_a_global_service_leaves_a_paused_node_that_its_constraints_exclude(swarm):
    service = create(swarm, {**make_spec("web"), "Mode": {"Global": {}}})
    _wait_for_task(swarm, service)
    _set_availability(swarm, "pause")

    placement = {"Constraints": ["node.role==worker"]}
    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"].update(Placement=placement),
    )

    wait_for(swarm, lambda: not any(map(runs, list_tasks(swarm, service))))
    _set_availability(swarm, "active")


def _list_by(swarm, path, **filters):
    query = urllib.parse.urlencode({"filters": json.dumps(filters)})
    return swarm.request("GET", f"{path}?{query}")


def test_one_request_lists_several_services_or_their_tasks(swarm):
    names = ["api", "web", "other"]
    *wanted, other = [create(swarm, make_spec(name)) for name in names]
    for service in (*wanted, other):
        _wait_for_task(swarm, service)

    listed = _list_by(swarm, "/services", id=wanted)
    assert {service["ID"]: service for service in listed} == {
        service: swarm.request("GET", f"/services/{service}") for service in wanted
    }
    for filters in ({"service": wanted}, {"name": names[:2]}):
        tasks = _list_by(swarm, "/tasks", **filters)
        assert {task["ServiceID"] for task in tasks if runs(task)} == set(wanted)

    swarm.request("DELETE", f"/services/{other}")
    assert len(_list_by(swarm, "/services", id=[*wanted, other])) == len(wanted)
    with pytest.raises(EngineError) as refused:
        _list_by(swarm, "/tasks", service=[*wanted, other])
    assert refused.value.status == 404


def test_a_task_without_a_node_says_so(swarm):
    service = create(
        swarm, make_spec("web", Placement={"Constraints": ["node.labels.disk==ssd"]})
    )

    statuses = wait_for(
        swarm,
        lambda: [
            task["Status"]
            for task in list_tasks(swarm, service)
            if task["Status"].get("Err")
        ],
    )

    assert [(status["State"], status["Err"]) for status in statuses] == [
        ("pending", "no suitable node (scheduling constraints not satisfied on 1 node)")
    ]


@pytest.mark.parametrize(
    ("command", "policy", "states"),
    [
        pytest.param(
            "exit 0", {"Condition": "none"}, ["complete"], id="never restarts, exit 0"
        ),
        pytest.param(
            "exit 1", {"Condition": "none"}, ["failed"], id="never restarts, exit 1"
        ),
        pytest.param(
            "exit 0",
            {"Condition": "on-failure"},
            ["complete"],
            id="restarts on failure, exit 0",
        ),
        pytest.param(
            "exit 1",
            {"Condition": "on-failure", "MaxAttempts": 2, "Delay": 1},
            ["failed"] * 3,
            id="restarts on failure twice, exit 1",
        ),
        pytest.param(
            "exit 0",
            {"MaxAttempts": 1, "Delay": 1},
            ["complete"] * 2,
            id="restarts once, exit 0",
        ),
    ],
)
def test_the_restart_policy_decides_how_often_a_task_runs(
    swarm, command, policy, states
):
    service = create(swarm, make_spec("once", command=command, RestartPolicy=policy))

    def read():
        return [
            (task["Status"]["State"], task["DesiredState"])
            for task in list_tasks(swarm, service)
        ]

    wait_for(swarm, lambda: read() == [(state, "shutdown") for state in states])
    swarm.sleep(1)
    assert read() == [(state, "shutdown") for state in states]


def _set_count(count):
    job = {"MaxConcurrent": count, "TotalCompletions": count}
    return lambda spec: spec.update(Mode={"ReplicatedJob": job})


def test_the_run_of_a_job_outlasts_a_drain_but_no_write(swarm):
    spec = make_spec("job", command="sleep 999")
    del spec["UpdateConfig"]
    _set_count(0)(spec)
    job = create(swarm, spec)
    other = create(swarm, make_spec("web"))
    _wait_for_task(swarm, other)
    assert list_tasks(swarm, job) == []
    update(swarm, f"/services/{job}", _set_count(1))
    wait_for(swarm, lambda: any(map(runs, list_tasks(swarm, job))))

    _set_availability(swarm, "drain")
    wait_for(swarm, lambda: not any(map(runs, list_tasks(swarm, other))))
    swarm.sleep(0.5)
    (task,) = list_tasks(swarm, job)
    _set_availability(swarm, "active")
    update(swarm, f"/services/{job}", _set_count(0))

    assert (runs(task), task["DesiredState"]) == (True, "complete")
    wait_for(swarm, lambda: not any(map(runs, list_tasks(swarm, job))))


@pytest.mark.long
def test_failing_tasks_of_a_job_start_each_other_until_none_may_run(swarm):
    spec = make_spec("job", RestartPolicy={"Condition": "none"})
    del spec["UpdateConfig"]
    _set_count(2)(spec)
    # The two must not end in the same moment.
    spec["TaskTemplate"]["ContainerSpec"] |= {
        "Env": ["SLOT={{.Task.Slot}}"],
        "Command": ["sh", "-c", 'sleep "${SLOT:-0}"; eval "$0"', "exit 1"],
    }
    job = create(swarm, spec)

    def list_failed():
        return rollout_status.list_in(list_tasks(swarm, job), "failed")

    wait_for(swarm, lambda: len(list_failed()) >= 4, seconds=180)
    mode = automation.make_ended_mode(spec)
    update(swarm, f"/services/{job}", lambda live: live.update(Mode=mode))
    listed = swarm.request("GET", "/nodes")
    wait_for(
        swarm, lambda: not rollout_status.list_alive(list_tasks(swarm, job), listed)
    )

    service = swarm.request("GET", f"/services/{job}")
    assert automation.is_ended(service["Spec"])
    assert {task.get("Slot") for task in list_failed()} == {None, 1}


def test_an_update_on_full_nodes_goes_on_once_the_service_is_scaled_down(swarm):
    spec = make_spec("web", Placement={"MaxReplicas": 2})
    spec["Mode"]["Replicated"]["Replicas"] = 3
    spec["UpdateConfig"] |= {"Order": "start-first", "Parallelism": 1}
    service = create(swarm, spec)
    path = f"/services/{service}"

    def list_versions():
        running = filter(runs, list_tasks(swarm, service))
        return [task["Spec"].get("ForceUpdate", 0) for task in running]

    def has_a_homeless_successor():
        tasks = list_tasks(swarm, service)
        new = [task for task in tasks if task["Spec"].get("ForceUpdate")]
        return rollout_status.finds_no_node(new)

    wait_for(swarm, lambda: list_versions() == [0, 0])
    update(swarm, path, lambda spec: spec["TaskTemplate"].update(ForceUpdate=1))
    wait_for(swarm, has_a_homeless_successor)
    assert (_read_status(swarm, service), list_versions()) == ("updating", [0, 0])

    update(swarm, path, lambda spec: spec["Mode"]["Replicated"].update(Replicas=1))

    wait_for(swarm, lambda: list_versions() == [1])
    previous = swarm.request("GET", path)["PreviousSpec"]
    assert previous["TaskTemplate"]["ForceUpdate"] == 1


def test_neither_the_mode_nor_the_name_of_a_service_can_change(swarm):
    path = f"/services/{create(swarm, make_spec('web'))}"

    with pytest.raises(EngineError, match="service mode change is not allowed"):
        update(swarm, path, lambda spec: spec.update(Mode={"Global": {}}))
    with pytest.raises(EngineError, match="renaming services is not supported"):
        update(swarm, path, lambda spec: spec.update(Name="other"))


@pytest.mark.parametrize("kind", ["config", "secret"])
def test_what_a_service_uses_cannot_be_deleted(swarm, kind):
    used = swarm.request("POST", f"/{kind}s/create", {"Name": "used", "Data": "eA=="})[
        "ID"
    ]
    spec = make_spec("web")
    reference = {f"{kind.title()}ID": used, f"{kind.title()}Name": "used"}
    file = {"Name": "x", "UID": "0", "GID": "0", "Mode": 0o444}
    spec["TaskTemplate"]["ContainerSpec"][f"{kind.title()}s"] = [
        {**reference, "File": file}
    ]
    create(swarm, spec)

    with pytest.raises(
        EngineError, match=f"{kind} 'used' is in use by the following service: web"
    ):
        swarm.request("DELETE", f"/{kind}s/{used}")


def test_an_engine_pulls_an_image_or_says_that_it_is_missing(swarm):
    path = f"/images/create?tag=1&fromImage={contract_swarm.REGISTRY}"

    assert swarm.request("POST", f"{path}/box:1")["status"].startswith("Status: ")
    with pytest.raises(EngineError, match="not found"):
        swarm.request("POST", f"{path}/missing:1")


def test_an_engine_has_a_pulled_digest_only_in_that_repository(swarm):
    tag = f"{contract_swarm.REGISTRY}/box:2"
    digest = swarm.request("GET", f"/distribution/{tag}/json")["Descriptor"]["digest"]

    swarm.request("POST", f"/images/create?tag={digest}&fromImage={tag}@{digest}")

    for name in ("box", "box:2", "box:other"):
        assert swarm.request(
            "GET", f"/images/{contract_swarm.REGISTRY}/{name}@{digest}/json"
        )
    with pytest.raises(EngineError, match=r"(?i)no such image") as caught:
        swarm.request("GET", f"/images/{contract_swarm.REGISTRY}/other@{digest}/json")
    assert caught.value.status == 404


def test_a_task_starts_from_a_pulled_digest_without_the_registry(swarm):
    tag = f"{contract_swarm.REGISTRY}/box:2"
    digest = swarm.request("GET", f"/distribution/{tag}/json")["Descriptor"]["digest"]
    image = f"{tag}@{digest}"
    pull = f"/images/create?tag={digest}&fromImage={image}"
    swarm.request("POST", pull)
    container = {"Image": image, "StopSignal": "SIGKILL"}

    with swarm.without_registry():
        with pytest.raises(EngineError, match="connection refused"):
            swarm.request("POST", pull)
        service = create(swarm, make_spec("web", ContainerSpec=container))

        assert _wait_for_task(swarm, service)


def test_a_registry_says_which_digest_a_tag_means_now(swarm):
    tags = [f"{contract_swarm.REGISTRY}/box:{number}" for number in (1, 2)]

    def read():
        return [
            swarm.request("GET", f"/distribution/{tag}/json")["Descriptor"]["digest"]
            for tag in tags
        ]

    before = read()
    swarm.push(*tags)

    assert len(set(before)) == 2
    assert read() == [before[0]] * 2


@pytest.mark.parametrize(
    ("image", "status", "reason"),
    [
        (f"{contract_swarm.REGISTRY}/box:3", 404, "manifest unknown"),
        (f"{contract_swarm.REGISTRY}/box@sha256:{'0' * 64}", 404, "manifest unknown"),
        ("127.0.0.1:9/box:1", 500, "connection refused"),
    ],
)
def test_a_registry_without_an_answer_is_an_error(swarm, image, status, reason):
    with pytest.raises(EngineError, match=reason) as caught:
        swarm.request("GET", f"/distribution/{image}/json")

    assert caught.value.status == status


def test_a_swarm_keeps_the_networks_and_the_port_that_it_started_with(swarm):
    default = {
        "DefaultAddrPool": ["10.0.0.0/8"],
        "SubnetSize": 24,
        "DataPathPort": 4789,
    }
    wanted = {
        "DefaultAddrPool": ["10.77.0.0/16"],
        "SubnetSize": 26,
        "DataPathPort": 7777,
    }

    for start in (wanted, {}):
        swarm.request("POST", "/swarm/leave?force=true")
        addresses = {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": "127.0.0.1"}
        swarm.request("POST", "/swarm/init", {**addresses, "Spec": {}, **start})
        update(
            swarm,
            "/swarm",
            lambda spec: spec.setdefault("Orchestration", {}).update(
                TaskHistoryRetentionLimit=2
            ),
        )

        started = swarm.request("GET", "/swarm")
        assert {key: started[key] for key in default} == default | start


def test_the_network_for_published_ports_can_be_exchanged(swarm):
    def find():
        return next(
            (
                network
                for network in swarm.request("GET", "/networks")
                if network.get("Ingress")
            ),
            {},
        )

    old = find()["Id"]
    spec = {
        "Name": "ingress",
        "Driver": "overlay",
        "Ingress": True,
        "Options": {"com.docker.network.driver.mtu": "1400"},
    }

    def create_new():
        # A busy engine sets up its copy of the old network late, even after the removal.
        try:
            return not find() and swarm.request("POST", "/networks/create", spec)
        except EngineError as error:
            if error.status != 409:
                raise

    swarm.request("DELETE", f"/networks/{old}")

    with pytest.raises(EngineError, match=f"network {old} not found"):
        swarm.request("DELETE", f"/networks/{old}")
    wait_for(swarm, create_new)
    with pytest.raises(EngineError, match="network with name ingress already exists"):
        swarm.request("POST", "/networks/create", spec)
    options = wait_for(swarm, lambda: find()["Options"])
    assert options["com.docker.network.driver.mtu"] == "1400"


@pytest.mark.parametrize(
    ("mode", "error"),
    [({"Global": {}}, "%s"), ({"Replicated": {}}, "no suitable node (%s)")],
)
def test_a_port_of_a_node_belongs_to_one_task(swarm, mode, error):
    first, second = (
        {**make_spec(name, 8080), "Mode": mode} for name in ("first", "second")
    )
    for spec in (first, second):
        spec["EndpointSpec"]["Ports"][0]["PublishMode"] = "host"
    holder = create(swarm, first)
    node = wait_for(
        swarm, lambda: [task for task in list_tasks(swarm, holder) if runs(task)]
    )[0]["NodeID"]
    follower = create(swarm, second)

    statuses = wait_for(
        swarm,
        lambda: [
            task["Status"]
            for task in list_tasks(swarm, follower)
            if task["Status"].get("Err")
        ],
    )
    placement = {"Constraints": [f"node.id!={node}"]}
    update(
        swarm,
        f"/services/{holder}",
        lambda spec: spec["TaskTemplate"].update(Placement=placement),
    )

    wanted = ("pending", error % "host-mode port already in use on 1 node")
    assert [(status["State"], status["Err"]) for status in statuses] == [wanted]
    _wait_for_task(swarm, follower)
    assert not any(runs(task) for task in list_tasks(swarm, holder))


def _set_autolock(swarm, wanted, query=""):
    """Switch autolock on or off, and return the unlock key."""
    existing = swarm.request("GET", "/swarm")
    spec = {**existing["Spec"], "EncryptionConfig": {"AutoLockManagers": wanted}}
    swarm.request(
        "POST", f"/swarm/update?version={existing['Version']['Index']}{query}", spec
    )
    return str(swarm.request("GET", "/swarm/unlockkey")["UnlockKey"])


def _unlock(swarm, key):
    swarm.request("POST", "/swarm/unlock", {"UnlockKey": key})


def test_an_engine_that_restarts_is_the_same_node_and_the_tasks_that_it_ended_pause_no_update(
    swarm,
):
    service = create(swarm, make_spec("web", RestartPolicy={"Delay": SECOND}))
    never = {"Condition": "none"}
    once = create(swarm, make_spec("once", command="exit 0", RestartPolicy=never))
    before = _wait_for_task(swarm, service)
    wait_for(swarm, lambda: _list_states(swarm, once) == ["complete"])
    ended_at = list_tasks(swarm, once)[0]["Status"]["Timestamp"]
    node = swarm.request("GET", "/info")["Swarm"]["NodeID"]

    swarm.restart()
    wait_for(
        swarm,
        lambda: swarm.request("GET", "/info")["Swarm"]["LocalNodeState"] == "active",
    )
    # Until the engine reports to its manager, that still lists the ended task as running.
    wait_for(swarm, lambda: _wait_for_task(swarm, service) != before)
    after = _wait_for_task(swarm, service)
    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec["TaskTemplate"].update(ForceUpdate=1),
    )

    wait_for(swarm, lambda: _read_status(swarm, service) == "completed")
    assert _wait_for_task(swarm, service) not in (before, after)
    assert swarm.request("GET", "/info")["Swarm"]["NodeID"] == node
    # How long a task has lived tells a server from what runs once.
    assert list_tasks(swarm, once)[0]["Status"]["Timestamp"] == ended_at


def test_a_manager_needs_the_unlock_key_after_a_restart(swarm):
    first = _set_autolock(swarm, True)
    assert _set_autolock(swarm, True) == first
    version = swarm.request("GET", "/swarm")["Version"]["Index"]
    key = _set_autolock(swarm, True, "&rotateManagerUnlockKey=true")
    # A manager also changes the swarm by itself, as when it renews the keys of networks.
    assert _set_autolock(swarm, True) == key
    with pytest.raises(EngineError, match="swarm is not locked") as unlocked:
        _unlock(swarm, key)
    swarm.restart_locked(version)

    info = wait_for(swarm, lambda: swarm.request("GET", "/info")["Swarm"])
    with pytest.raises(
        EngineError, match="Swarm is encrypted and needs to be unlocked"
    ) as locked:
        swarm.request("GET", "/nodes")
    with pytest.raises(EngineError, match="invalid key provided") as refused:
        _unlock(swarm, first)
    _unlock(swarm, key)

    assert nodes.read_info(info) == nodes.EngineInfo(nodes.LocalState.LOCKED)
    assert [error.value.status for error in (unlocked, locked, refused)] == [
        409,
        503,
        401,
    ]
    assert (
        nodes.read_info(swarm.request("GET", "/info")["Swarm"]).state
        is nodes.LocalState.ACTIVE
    )
    assert _set_autolock(swarm, False, "&rotateManagerUnlockKey=true") == ""


def test_a_new_leader_does_not_know_at_first_which_nodes_are_alive(swarm):
    # Before the election, managers answer with what the old leader knew.
    states = itertools.dropwhile(lambda state: state == "ready", swarm.watch_election())

    assert next(states) == "unknown"
    assert next(state for state in states if state != "unknown") == "ready"


def _make_placed(name, *wanted, **placement):
    return make_spec(name, Placement={"Platforms": list(wanted), **placement})


def _wait_for_verdict(swarm, service):
    """Return "running", or the scheduler's error, for the first task of a service."""

    def find():
        for task in list_tasks(swarm, service):
            return "running" if runs(task) else task["Status"].get("Err")
        return None

    return wait_for(swarm, find)


def test_the_scheduler_reads_platforms_as_we_do(swarm):
    (node,) = swarm.request("GET", "/nodes")
    names = ["amd64", "x86_64", "arm64", "aarch64", "AMD64", "386", ""]
    cases = [{"OS": "linux", "Architecture": name} for name in names]
    cases += [{"OS": "windows"}, {"OS": "unknown", "Architecture": "unknown"}]
    services = [
        create(swarm, _make_placed(f"web{index}", platform))
        for index, platform in enumerate(cases)
    ]

    verdicts = [_wait_for_verdict(swarm, service) for service in services]

    refusal = "no suitable node (unsupported platform on 1 node)"
    assert verdicts == [
        "running" if platforms.supports(node, [platform]) else refusal
        for platform in cases
    ]


def test_a_task_stays_on_a_node_that_its_new_platforms_exclude(swarm):
    service = create(swarm, _make_placed("web", {"OS": "linux"}))
    task = _wait_for_task(swarm, service)

    update(
        swarm,
        f"/services/{service}",
        lambda spec: spec.update(
            TaskTemplate=_make_placed("web", {"OS": "windows"})["TaskTemplate"],
            Mode={"Replicated": {"Replicas": 2}},
        ),
    )
    wait_for(swarm, lambda: rollout_status.finds_no_node(list_tasks(swarm, service)))

    assert _wait_for_task(swarm, service) == task


def test_only_a_constraint_keeps_a_global_service_off_another_platform(swarm):
    foreign = [{"OS": "linux", "Architecture": "s390x"}]
    spec = _make_placed("agent", *foreign) | {"Mode": {"Global": {}}}
    service = create(swarm, spec)
    assert "unsupported platform on 1 node" in _wait_for_verdict(swarm, service)

    restricted = platforms.restrict(spec, foreign, swarm.request("GET", "/nodes"))
    update(swarm, f"/services/{service}", lambda live: live.update(restricted))

    wait_for(
        swarm,
        lambda: all(
            task["DesiredState"] != "running" for task in list_tasks(swarm, service)
        ),
    )


@pytest.mark.parametrize(
    "image", [f"{contract_swarm.REGISTRY}/missing:1", "127.0.0.1:9/missing:1"]
)
def test_a_task_whose_image_cannot_be_pulled_is_known_as_such(swarm, image):
    service = create(swarm, make_spec("web", ContainerSpec={"Image": image}))

    def list_rejected():
        tasks = list_tasks(swarm, service)
        return [task for task in tasks if task["Status"]["State"] == "rejected"]

    assert rollout_status.lacks_image(wait_for(swarm, list_rejected)[0])
