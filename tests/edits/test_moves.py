"""What Pulumi's real engine does to a running swarm whose component gets another name
or parent, or that is silent.
"""

import dataclasses
import re

import pytest

from tests.edits import plans
from tests.edits.memory_project import MemoryProject

_LOSS = "Service 'shop_store' has volume 'shop_data' in its current swarm. After this change"


@pytest.fixture
def project(tmp_path):
    running = MemoryProject(tmp_path, plans.make_start())
    assert running.up().code == 0
    yield running
    running.close()


@pytest.mark.parametrize(
    "edit",
    [
        pytest.param({"name": "cluster"}, marks=pytest.mark.long),
        pytest.param({"has_parent": True}, marks=pytest.mark.long),
        {"name": "cluster", "has_parent": True},
    ],
)
def test_a_swarm_whose_component_was_renamed_or_moved_goes_on(project, edit):
    objects = project.list_objects()
    tasks = project.list_tasks()
    vars(project).update(edit)

    moved = project.up()
    again = project.up()

    assert (moved.code, again.code, again.planned) == (0, 0, [])
    assert (project.list_objects(), project.list_tasks(), project.list_strays()) == (
        objects,
        tasks,
        set(),
    )


def test_a_service_is_deleted_before_a_worker_that_goes_with_it(project):
    """Its state names only the component, whose children the engine has to add."""
    del project.plan.services["api"]
    del project.plan.workers["worker-1"]

    run = project.up("--skip-preview")

    steps = re.findall(r"(shop_api|SwarmNode worker-1) (delet\w+)", run.output)
    assert list(dict.fromkeys(steps)) == [
        ("shop_api", "deleting"),
        ("shop_api", "deleted"),
        ("SwarmNode worker-1", "deleting"),
        ("SwarmNode worker-1", "deleted"),
    ]


@pytest.mark.long
def test_a_service_is_deleted_in_a_run_that_refreshes_first(project):
    del project.plan.services["api"]

    run = project.up("--refresh")

    assert run.code == 0
    assert ("services", "shop_api") not in project.list_objects()


@pytest.mark.long
def test_a_refresh_without_a_connection_changes_nothing(project):
    objects = project.list_objects()
    resources = project.list_resources()
    project.cut_connection()

    refreshed = project.run("refresh", "--yes", "--skip-preview")

    project.restore_connection()
    assert (refreshed, project.list_resources()) == (0, resources)
    assert (project.up().code, project.up().planned) == (0, [])
    assert project.list_objects() == objects


@pytest.mark.long
def test_a_new_machine_joins_in_place_of_a_lost_one(project):
    objects = project.list_objects()
    project.lose_machine("worker-1")

    refreshed = project.run("refresh", "--yes", "--skip-preview")
    project.create_machine("worker-1")
    replaced = project.up()
    again = project.up("--refresh")

    assert (refreshed, replaced.code, again.code, again.planned) == (0, 0, 0, [])
    assert (project.list_objects(), project.list_strays()) == (objects, set())


@pytest.fixture
def store(project):
    """Return the project with a service that has data."""
    project.plan.services["store"] = {"image": "box:1", "volumes": ["data:/data"]}
    assert project.up().code == 0
    return project


def _replace_hosts(project, *workers):
    project.plan = dataclasses.replace(
        project.plan, manager="manager-1", workers={name: {} for name in workers}
    )
    project.name = "cluster"


@pytest.mark.long
def test_no_second_swarm_starts_while_a_worker_is_in_one(project):
    plan = project.plan
    objects = project.list_objects()
    tasks = project.list_tasks()
    _replace_hosts(project, "worker-0", "worker-2")

    refused = project.preview(), project.up("--skip-preview", "--continue-on-error")

    assert [
        run.code != 0
        and "Cannot start a second swarm: a swarm already runs on" in run.output
        for run in refused
    ] == [True, True]
    assert (project.list_objects(), project.list_tasks()) == (objects, tasks)

    project.plan = plan
    project.name = "swarm"
    taken_back = project.up()
    again = project.up()

    assert (taken_back.code, again.code, again.planned) == (0, 0, [])
    assert (project.list_objects(), project.list_tasks(), project.list_strays()) == (
        objects,
        tasks,
        set(),
    )


@pytest.mark.long
def test_a_swarm_with_data_outlives_a_move_to_other_hosts(store):
    plan = store.plan
    old = store.list_swarms()
    tasks = store.list_tasks()
    _replace_hosts(store, "worker-2")

    refused = (
        store.preview(),
        store.up("--skip-preview", "--continue-on-error"),
        store.up(),
    )

    assert [run.code != 0 and _LOSS in run.output for run in refused] == [
        True,
        True,
        True,
    ]
    assert store.list_swarms().items() >= old.items()

    store.plan = plan
    store.name = "swarm"
    taken_back = store.up()
    again = store.up()

    assert (taken_back.code, again.code, again.planned) == (0, 0, [])
    assert (store.list_swarms(), store.list_tasks(), store.list_strays()) == (
        old,
        tasks,
        set(),
    )


@pytest.mark.long
def test_a_swarm_with_data_outlives_a_move_after_an_update_that_was_refused(store):
    old = store.list_swarms()
    _replace_hosts(store, "worker-2")
    store.name = "swarm"
    assert store.up("--skip-preview").code != 0

    store.name = "cluster"
    refused = store.up("--skip-preview"), store.up("--skip-preview")

    assert [run.code != 0 and _LOSS in run.output for run in refused] == [True, True]
    assert store.list_swarms().items() >= old.items()


@pytest.mark.long
def test_a_refused_move_cannot_be_taken_back_by_half(store):
    plan = store.plan
    old = store.list_swarms()
    _replace_hosts(store, "worker-2")
    assert store.up("--skip-preview").code != 0

    store.plan = plan
    refused = store.preview(), store.up("--skip-preview")

    assert [
        run.code != 0 and "Revert all changes of that update" in run.output
        for run in refused
    ] == [True, True]
    store.name = "swarm"
    assert store.up().code == 0
    assert store.list_swarms().items() >= old.items()


@pytest.mark.long
def test_a_swarm_moves_to_other_hosts_if_its_data_may_be_lost(store):
    old = store.list_swarms()
    store.allow_data_loss = ["shop_data"]
    _replace_hosts(store, "worker-2")

    moved = store.up()
    again = store.up()

    assert (moved.code, again.code, again.planned) == (0, 0, [])
    assert len(store.list_swarms()) == 1
    assert store.list_swarms().keys() != old.keys()
