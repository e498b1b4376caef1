"""Who must serve before a node leaves, and after it came back."""

import datetime

import pytest

from azure_swarm.providers.swarm.membership import successors

NOW = datetime.datetime(2026, 11, 25, 1, 0, 30, tzinfo=datetime.UTC)
PUBLISHED = {"Ports": [{"PublishedPort": 80, "PublishMode": "host"}]}
MESH = {"Ports": [{"PublishedPort": 80, "PublishMode": "ingress"}]}


def make_node(name, availability="active", second=0):
    return {
        "ID": name,
        "UpdatedAt": f"2026-11-25T01:00:{second:02d}.123456789Z",
        "Description": {"Hostname": name},
        "Spec": {"Role": "worker", "Availability": availability},
        "Status": {"State": "ready"},
    }


def make_service(mode="Global", **spec):
    return {
        "ID": "edge",
        "Spec": {"Name": "shop_edge", "Mode": {mode: {}}, "TaskTemplate": {}, **spec},
    }


def make_task(node, second=0, state="running"):
    since = f"2026-11-25T01:00:{second:02d}.123456789Z"
    return {
        "ServiceID": "edge",
        "NodeID": node,
        "DesiredState": "running",
        "Status": {"State": state, "Timestamp": since},
    }


def make_ages(tasks, nodes):
    """Return ages as if this run had watched all nodes from the beginning."""
    times = [(task["NodeID"], task["Status"]["Timestamp"]) for task in tasks]
    times += [(node["ID"], node["UpdatedAt"]) for node in nodes]
    first_seen = {
        (node, since): successors.read_time(since).timestamp() for node, since in times
    }
    return successors.Ages(first_seen, NOW.timestamp(), NOW)


def list_missing(service, tasks, *nodes, retired=()):
    return successors.list_missing(
        [service],
        tasks,
        nodes,
        leaving="old",
        retired=retired,
        ages=make_ages(tasks, nodes),
        ready_seconds=10,
    )


@pytest.mark.parametrize(
    ("service", "tasks", "missing"),
    [
        (make_service(), [make_task("old"), make_task("new")], []),
        (
            make_service(),
            [make_task("old"), make_task("new", state="preparing")],
            ["shop_edge on new"],
        ),
        (make_service(), [make_task("old")], ["shop_edge on new"]),
        (make_service(), [make_task("old", state="failed")], []),
        (make_service(), [], []),
        (
            make_service(EndpointSpec=PUBLISHED),
            [make_task("old"), make_task("new", second=15)],
            [],
        ),
        (
            make_service(EndpointSpec=PUBLISHED),
            [make_task("old"), make_task("new", second=25)],
            ["shop_edge on new"],
        ),
        (
            make_service(EndpointSpec={}),
            [make_task("old"), make_task("new", second=29)],
            [],
        ),
        (make_service("Replicated"), [], []),
    ],
)
def test_global_services_must_run_on_the_other_nodes_first(service, tasks, missing):
    assert list_missing(service, tasks, make_node("old"), make_node("new")) == missing


@pytest.mark.parametrize(
    ("tasks", "retired", "missing"),
    [
        pytest.param(
            [make_task("old"), make_task("a")],
            [],
            [],
            id="another one has served for long enough",
        ),
        pytest.param(
            [make_task("old"), make_task("a", second=25)],
            [],
            ["shop_edge on a"],
            id="it has just begun",
        ),
        pytest.param(
            [make_task("old"), make_task("a", state="preparing")],
            [],
            ["shop_edge on a"],
            id="it starts",
        ),
        pytest.param([make_task("old")], [], [], id="the only task can only move"),
        pytest.param(
            [make_task("a", second=25)], [], [], id="this node does not serve"
        ),
        pytest.param(
            [make_task("old"), make_task("a")],
            ["a"],
            ["shop_edge on another node"],
            id="the other leaves",
        ),
        pytest.param(
            [make_task("old"), make_task("a")], ["a", "b"], [], id="all others leave"
        ),
        pytest.param(
            [make_task("old"), make_task("a"), make_task("b")],
            ["a"],
            [],
            id="one of two others leaves",
        ),
    ],
)
def test_another_task_with_a_port_in_host_mode_must_be_in_the_load_balancer(
    tasks, retired, missing
):
    service = make_service("Replicated", EndpointSpec=PUBLISHED)
    nodes = [make_node(name) for name in ("old", "a", "b")]

    assert list_missing(service, tasks, *nodes, retired=retired) == missing


@pytest.mark.parametrize(
    ("tasks", "new", "missing"),
    [
        ([make_task("old")], make_node("new"), []),
        ([make_task("old")], make_node("new", second=25), ["shop_edge on new"]),
        ([make_task("third")], make_node("new", second=25), ["shop_edge on new"]),
        ([make_task("old")], make_node("new", "drain", second=25), []),
        ([], make_node("new", second=25), []),
    ],
)
def test_every_node_that_forwards_a_port_in_ingress_mode_must_be_in_the_load_balancer(
    tasks, new, missing
):
    service = make_service("Replicated", EndpointSpec=MESH)

    assert list_missing(service, tasks, make_node("old"), new) == missing


def test_drained_nodes_need_no_global_tasks():
    assert (
        list_missing(
            make_service(),
            [make_task("old")],
            make_node("old"),
            make_node("other", "drain"),
        )
        == []
    )


def test_the_last_node_may_leave():
    assert list_missing(make_service(), [make_task("old")], make_node("old")) == []


@pytest.mark.parametrize(
    ("tasks", "nodes", "missing"),
    [
        ([make_task("a")], ["a", "b"], ["shop_edge on b"]),
        ([], ["a", "b"], []),
        ([], ["a"], ["shop_edge on a"]),
    ],
)
def test_after_a_restart_global_services_run_on_every_node_unless_they_run_nowhere(
    tasks, nodes, missing
):
    others = [make_node(name) for name in nodes]

    listed = successors.list_missing(
        [make_service()],
        tasks,
        others,
        leaving="",
        ages=make_ages(tasks, others),
        ready_seconds=10,
    )

    assert listed == missing


@pytest.mark.parametrize("minutes", [-10, 0, 10])
def test_a_host_whose_clock_is_wrong_serves_as_long_as_we_have_seen_it(minutes):
    claimed = (NOW + datetime.timedelta(minutes=minutes)).strftime("%Y-%m-%dT%H:%M:%SZ")
    first_seen = {("new", claimed): 100.0}

    assert successors.Ages(first_seen, 112.0, NOW).measure("new", claimed) == 12


def test_a_host_that_has_served_for_hours_needs_no_watching():
    assert (
        successors.Ages({}, 100.0, NOW).measure("new", "2026-11-24T20:00:30Z")
        == 5 * 3600
    )


@pytest.mark.parametrize(
    ("text", "microsecond"),
    [
        ("2026-11-25T01:00:30Z", 0),
        ("2026-11-25T01:00:30.5Z", 500_000),
        ("2026-11-25T01:00:30.123456789Z", 123_456),
    ],
)
def test_times_of_the_engine_are_read(text, microsecond):
    assert successors.read_time(text) == NOW.replace(microsecond=microsecond)


def test_a_node_without_a_hostname_goes_by_its_id():
    tasks = [make_task("old")]

    assert list_missing(
        make_service(), tasks, make_node("old"), {**make_node("new"), "Description": {}}
    ) == ["shop_edge on new"]
