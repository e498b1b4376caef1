"""Services that wait at the same time share their requests."""

import asyncio

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import rounds
from azure_swarm.providers.swarm.transport.hosts import EngineError
from tests.doubles import memory_services, swarm_provider, virtual_time

_SPEC = {"TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}}}


@pytest.fixture
def provider():
    made = swarm_provider.SwarmProvider("manager-0")
    made.join_all()
    return made


@pytest.fixture
def polls(monkeypatch):
    """The times of the requests for tasks."""
    times = []
    answer = memory_services.Objects.answer

    def note(self, method, path, *rest):
        if path == "/tasks":
            times.append(virtual_time.get_time())
        return answer(self, method, path, *rest)

    monkeypatch.setattr(memory_services.Objects, "answer", note)
    return times


async def _create(provider, service, index):
    # Pulumi does not begin all at the same moment.
    await asyncio.sleep(index / 37)
    inputs = service.check({"name": f"web-{index}", "spec": _SPEC}, {}).inputs
    created = await service.create(provider.context(), inputs)
    return created.id, inputs


def _create_all(provider, count):
    async def create(service):
        waits = [_create(provider, service, index) for index in range(count)]
        return await asyncio.gather(*waits)

    return provider.run("Service", create)


def _count_rounds(polls):
    return (polls[-1] - polls[0]) / rounds.SECONDS + 1


def test_thirty_new_services_ask_for_their_tasks_together(provider, polls):
    _create_all(provider, 30)

    assert len(polls) <= _count_rounds(polls) + 0.1


def test_the_last_task_of_a_rollout_is_polled_in_every_round(provider, polls):
    spec = _SPEC | {
        "Mode": {"Replicated": {"Replicas": 1}},
        "UpdateConfig": {"Order": "start-first"},
    }
    service = provider.create("Service", {"name": "web", "spec": spec})
    template = {"ContainerSpec": {"Image": "web@sha256:2"}}
    provider.swarm.objects.stopping_seconds = 20

    provider.update(service, spec=spec | {"TaskTemplate": template})

    assert polls[-5] - polls[-6] == pytest.approx(rounds.SECONDS, abs=0.05)


def test_thirty_deleted_services_ask_for_their_tasks_together(provider, polls):
    created = _create_all(provider, 30)
    provider.swarm.objects.stopping_seconds = 8
    polls.clear()

    async def delete(service):
        waits = [service.delete(provider.context(), *each) for each in created]
        await asyncio.gather(*waits)

    provider.run("Service", delete)

    assert len(polls) <= _count_rounds(polls) + 0.1


def test_a_service_that_somebody_deletes_fails_alone(provider):
    async def create(service):
        waits = [_create(provider, service, index) for index in range(3)]
        results = asyncio.gather(*waits, return_exceptions=True)
        await asyncio.sleep(2)
        del provider.swarm.objects.stored["services"][_find_first(provider)]
        return await results

    deleted, *others = provider.run("Service", create)

    assert isinstance(deleted, kit.InitializationFailed)
    assert "not found" in str(deleted)
    assert [inputs["name"] for _, inputs in others] == ["web-1", "web-2"]


def _find_first(provider):
    return next(iter(provider.swarm.objects.stored["services"]))


def test_a_round_that_has_begun_is_too_old_for_a_new_caller():
    value = "old"

    async def read(_keys):
        seen = value
        await asyncio.sleep(1)
        return seen

    async def main():
        nonlocal value
        shared = rounds.Rounds(read)
        early = asyncio.ensure_future(shared.join("a"))
        await asyncio.sleep(0.5)
        value = "new"
        return await asyncio.gather(early, shared.join("a"))

    assert virtual_time.run(main()) == ["old", "new"]


def test_a_caller_that_gives_up_leaves_the_round_to_the_others():
    async def main():
        shared = rounds.Rounds(lambda keys: asyncio.sleep(1, keys))
        joined = [asyncio.ensure_future(shared.join(key)) for key in "ab"]
        await asyncio.sleep(0.5)
        joined[0].cancel()
        return await joined[1]

    assert virtual_time.run(main()) == ["a", "b"]


def test_a_round_that_fails_does_not_stop_the_next_one():
    async def read(keys):
        if keys == ["bad"]:
            raise EngineError(500, "no")
        return keys

    async def main():
        shared = rounds.Rounds(read)
        with pytest.raises(EngineError):
            await shared.join("bad")
        return await shared.join("good")

    assert virtual_time.run(main()) == ["good"]
