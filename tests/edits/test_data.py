"""Edits around data on Pulumi's real engine: it refuses those that would lose some,
before any node changes.
"""

import copy

import pytest

from tests.edits import plans, small_stack
from tests.edits.memory_project import MemoryProject

_FLAGS = ("--skip-preview", "--continue-on-error")
_LOSS = "Service 'shop_store' has volume 'shop_data' on node 'worker-0'"
_STORE = "{services: {store: {image: 'box:1', volumes: ['data:/data']}}, volumes: {data: {}}}"


def test_a_refused_edit_changes_nothing_and_can_be_taken_back(tmp_path):
    plan = plans.make_start()
    plan.workers["worker-0"] = {"disk": "ssd"}
    store = {"placement": {"constraints": ["node.labels.disk == ssd"]}}
    plan.services["store"] = {
        "image": "box:1",
        "volumes": ["data:/data"],
        "deploy": store,
    }
    project = MemoryProject(tmp_path, plan)
    assert project.up().code == 0
    before = project.list_objects()
    project.plan = copy.deepcopy(plan)
    project.plan.workers = {"worker-0": {}, "worker-1": {"disk": "ssd"}}
    project.plan.services["api"]["image"] = "box:2"

    refused = project.up(), project.up(*_FLAGS)

    assert [run.code != 0 and _LOSS in run.output for run in refused] == [True, True]
    assert project.list_objects() == before

    project.plan = plan
    taken_back = project.up()
    project.close()

    assert (taken_back.code, taken_back.planned) == (0, [])


@pytest.mark.long
def test_an_application_that_was_removed_comes_back_to_its_disk(tmp_path):
    with small_stack.SmallStack(tmp_path).open() as stack:
        (tmp_path / "program/store.yaml").write_text(_STORE)
        updates = []
        for applications in (["shop=store.yaml"], [], ["shop=store.yaml"]):
            stack.configure(workers="0", applications=applications)
            updates.append(stack.project.up())

    assert [update.error for update in updates] == ["", "", ""]
    assert [
        urn for update in updates[1:] for urn in update.changes if "compute:Disk" in urn
    ] == []
