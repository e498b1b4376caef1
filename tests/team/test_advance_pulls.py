"""Hosts pull during the migration, and a registry outage stops neither a task nor a rollback."""

import asyncio

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import EngineError
from tests.doubles import memory_services
from tests.team import images, notes
from tests.team.lab import WEB

_AFTER_JOB = {"migrate": {"condition": "service_completed_successfully"}}


def get_host(lab):
    (host,) = lab.machines["dev"].swarm.nodes
    return lab.machines["dev"].swarm.machine_of(host)


def list_pulled(lab):
    return [lab.describe(image) for image, _ in get_host(lab).pulled]


def stop_registry(lab, monkeypatch):
    def refuse(*_arguments):
        raise EngineError(500, "dial tcp: connect: connection refused")

    monkeypatch.setattr(memory_services.Objects, "_find_digest", refuse)
    swarm = lab.machines["dev"].swarm
    swarm.objects.faults.update(dict.fromkeys(swarm.nodes, "offline"))


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_plain_pulumi_pulls_other_images_before_the_migration_runs(request, kind):
    lab = request.getfixturevalue(kind)
    services = {
        "migrate": {"image": "flyway:1", "deploy": {"mode": "replicated-job"}},
        "web": {**WEB, "depends_on": _AFTER_JOB},
        "search": {"image": "search:1", "depends_on": _AFTER_JOB},
    }
    ada = lab.start(services)
    ada.release("v1")
    services["migrate"]["image"] = "flyway:broken"
    services["search"]["image"] = "search:2"
    ada.compose(services)
    ada.code("v2")
    ada.must("preview")
    assert list_pulled(lab) == []

    assert ada.pulumi(notes.PLAIN_UP).code

    # The migration has failed, so the other services' own updates never began.
    assert lab.running()["web"] == "v1"
    assert set(list_pulled(lab)) == {"flyway:broken=first", "search:2=first", "v2"}


def test_a_failed_pull_keeps_the_task_and_the_next_update_succeeds(
    fast_lab, monkeypatch
):
    ada = fast_lab.start({"web": WEB})
    ada.release("v1")
    tasks = fast_lab.tasks("notes_web")
    ada.code("v2")
    with monkeypatch.context() as patch:
        stop_registry(fast_lab, patch)
        result = ada.run("up --yes")

    assert result.code == 1
    assert "could not pull it" in " ".join(result.text.split())
    assert fast_lab.tasks("notes_web") == tasks

    fast_lab.machines["dev"].swarm.objects.faults.clear()
    ada.must("up --yes")

    assert fast_lab.running() == {"web": "v2"}


def test_a_rollback_needs_no_registry_if_the_host_has_the_image(fast_lab, monkeypatch):
    ada = fast_lab.start({"web": WEB})
    notes.release(ada, "v1", "v2")
    with monkeypatch.context() as patch:
        stop_registry(fast_lab, patch)
        ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v1"}
    assert list_pulled(fast_lab) == ["v2"]


@pytest.mark.long
def test_a_start_first_task_that_has_moved_is_rolled_back_in_an_outage(
    fast_lab, monkeypatch
):
    check = {"test": "curl -f localhost:3000/up"}
    ada = fast_lab.start({"web": WEB | {"ports": ["80:3000"], "healthcheck": check}})
    ada.set("dev", managers="3")
    notes.release(ada, "v1", "v2")
    with monkeypatch.context() as patch:
        stop_registry(fast_lab, patch)
        ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v1"}


@pytest.mark.long
def test_services_without_tasks_block_no_rollback_in_an_outage(fast_lab, monkeypatch):
    labels = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "0 4 * * *"}
    report = {"build": "web", "deploy": {"mode": "replicated-job", "labels": labels}}
    console = {"build": "web", "deploy": {"replicas": 0}}
    ada = fast_lab.start({"web": WEB, "console": console, "report": report})
    notes.release(ada, "v1", "v2")
    with monkeypatch.context() as patch:
        stop_registry(fast_lab, patch)
        ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v1", "console": "v1", "report": "v1"}


@pytest.mark.long
def test_a_rollback_without_registry_and_image_changes_nothing(fast_lab, monkeypatch):
    ada = fast_lab.start({"web": WEB})
    notes.release(ada, "v1", "v2")
    get_host(fast_lab).images.clear()
    before = ada.pulumi("stack export -s dev").text
    with monkeypatch.context() as patch:
        stop_registry(fast_lab, patch)
        result = ada.run("rollback --yes")

    assert result.code == 1
    assert "Release 1 needs the image" in result.last
    assert ada.pulumi("stack export -s dev").text == before


@pytest.mark.long
def test_equal_builds_and_their_pushes_wait_for_the_first(fast_lab, monkeypatch):
    services = {"api": notes.API, "web": WEB, "worker": WEB}
    ada = fast_lab.start(services, notes.make_context("api"))
    ada.release("v1")
    steps = []

    def observe(kind):
        create = kind.create

        async def create_slowly(self, context, inputs):
            steps.append(f"{context.name} begins")
            await asyncio.sleep(10)
            steps.append(f"{context.name} ends")
            return await create(self, context, inputs)

        monkeypatch.setattr(kind, "create", create_slowly)

    observe(images._Build)
    observe(images._Push)
    ada.code("v2", "api")

    ada.release("v2")

    position = steps.index
    assert position("notes_web-build ends") < position("notes_worker-build begins")
    assert position("notes_web-push ends") < position("notes_worker-push begins")
    assert position("notes_api-push ends") < position("notes_web-push begins")
    assert position("notes_api-push begins") < position("notes_worker-build ends")


@pytest.mark.long
def test_a_build_may_succeed_after_the_equal_build_has_failed(lab, monkeypatch):
    ada = lab.start({"web": WEB, "worker": WEB})
    ada.release("v1")
    create = images._Build.create

    async def fail_first(self, context, inputs):
        if context.name == "notes_web-build":
            raise kit.ResourceError("The connection was reset.")
        return await create(self, context, inputs)

    ada.code("v2")
    with monkeypatch.context() as patch:
        patch.setattr(images._Build, "create", fail_first)
        assert ada.run("up --yes").code == 1
    assert lab.running() == {"web": "v1", "worker": "v2"}

    ada.must("up --yes")

    assert lab.running() == {"web": "v2", "worker": "v2"}
