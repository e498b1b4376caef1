"""How the provider finds a manager that answers."""

import asyncio
import math

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.manager_errors import NoManager, QuorumLost
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from tests.doubles import memory_engine, memory_swarm, swarm_provider, virtual_time


class _CountingMachines(memory_swarm.Machines):
    """Counts the requests for an engine."""

    requests = 0

    async def engine(self, host):
        self.requests += 1
        return await super().engine(host)


def _use(machines, managers, use):
    async def main():
        return await use(SwarmClient(machines, managers))

    return virtual_time.run(main())


def test_any_known_manager_can_answer():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1")
    provider.join_all()
    provider.machines.boot("manager-2")

    async def use(client):
        client.remember(["manager-1", "manager-1"])
        return await client.cluster_id()

    assert _use(provider.machines, ["manager-2", "manager-9"], use) == provider.swarm.id


def test_another_manager_answers_when_the_first_dies():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "manager-2")
    provider.join_all()

    async def use(client):
        await client.list_nodes()
        provider.machines.kill(client._manager)
        return len(await client.list_nodes())

    assert _use(provider.machines, provider.managers, use) == 3


def test_services_that_wait_at_once_share_one_list_of_nodes():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()

    async def use(client):
        first = await asyncio.gather(
            *(client.read_shared("/nodes", 1) for _ in range(3))
        )
        await asyncio.sleep(1)
        later = await client.read_shared("/nodes", 1)
        return [
            len({id(nodes) for nodes in first}),
            len({id(nodes) for nodes in (*first, later)}),
        ]

    assert _use(provider.machines, provider.managers, use) == [1, 2]


def test_a_list_that_could_not_be_read_is_read_again():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()

    async def use(client):
        provider.machines.all["manager-0"].booted_at = waiting.get_time() + 60
        with pytest.raises(NoManager):
            await client.read_shared("/nodes", math.inf)
        await asyncio.sleep(60)
        return len(await client.read_shared("/nodes", math.inf))

    assert _use(provider.machines, provider.managers, use) == 1


@pytest.mark.parametrize(("seconds", "returns"), [(10, True), (100, False)])
def test_a_manager_that_has_answered_before_gets_time_to_return(seconds, returns):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()

    async def use(client):
        await client.list_nodes()
        start = waiting.get_time()
        provider.machines.all["manager-0"].booted_at = start + seconds
        return await client.exists(), waiting.get_time() - start

    exists, took = _use(provider.machines, ["manager-0"], use)

    assert exists is returns
    assert took < 40


def _lose_quorum():
    provider = swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0"
    )
    provider.join_all()
    provider.machines.kill("manager-0")
    provider.machines.kill("manager-1")
    return provider


LOST = (
    "The swarm has lost its quorum (manager-0: cannot be reached, manager-1: "
    "cannot be reached, manager-2: no leader). "
    "Tasks keep running, but nothing can be changed. Bring another manager back. "
    "If the other managers are permanently lost, run 'docker swarm init "
    "--force-new-cluster --advertise-addr 10.0.0.12 > /dev/null' on manager-2, "
    "then run './azure-swarm refresh && ./azure-swarm up --keep-images'. "
    "With autolock, Docker refuses that command, "
    "and './azure-swarm doctor' prints the alternative."
)


def test_a_lost_quorum_raises_an_error_with_the_recovery_command():
    provider = _lose_quorum()

    async def use(client):
        started = waiting.get_time()
        with pytest.raises(QuorumLost) as caught:
            await client.list_nodes()
        assert str(caught.value) == LOST
        return waiting.get_time() - started

    assert 60 <= _use(provider.machines, provider.managers, use) < 70


def test_an_up_without_changes_reports_a_lost_quorum():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "manager-2")
    swarm = provider.make_swarm()
    nodes = [provider.join(host) for host in provider.machines.all]
    assert len(nodes) == 3
    assert provider.find_drift(swarm) == {}
    provider.machines.kill("manager-0")
    provider.machines.kill("manager-1")

    assert provider.find_drift(swarm) == {
        "addressBook": kit.Change(kit.ChangeKind.UPDATE)
    }
    with pytest.raises(QuorumLost):
        provider.update(swarm)


def test_many_requests_share_one_wait_for_a_lost_quorum():
    provider = _lose_quorum()

    async def use(client):
        started = waiting.get_time()
        for _ in range(5):
            with pytest.raises(QuorumLost):
                await client.exists()
        return waiting.get_time() - started

    assert _use(provider.machines, provider.managers, use) < 70


def test_a_request_waits_for_an_election():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "manager-2")
    provider.join_all()
    provider.machines.kill("manager-0")

    assert (
        len(
            _use(
                provider.machines, provider.managers, lambda client: client.list_nodes()
            )
        )
        == 3
    )


def test_resources_in_a_swarm_without_quorum_are_not_reported_gone():
    provider = swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0"
    )
    swarm = provider.make_swarm()
    nodes = [provider.join(host) for host in provider.machines.all]
    provider.machines.kill("manager-0")
    provider.machines.kill("manager-1")

    for resource in (swarm, *nodes[2:]):
        with pytest.raises(QuorumLost):
            provider.read(resource)
    with pytest.raises(QuorumLost):
        provider.delete(nodes[-1])
    assert provider.machines.all["worker-0"].state == "active"


def test_no_second_swarm_starts_beside_one_without_quorum():
    provider = _lose_quorum()

    with pytest.raises(QuorumLost) as caught:
        provider.make_swarm()

    assert str(caught.value) == LOST


def test_many_requests_query_a_lost_host_only_once():
    machines = _CountingMachines()

    async def use(client):
        return [await client.exists() for _ in range(10)]

    assert _use(machines, ["manager-0"], use) == [False] * 10
    assert machines.requests == 1


def _make_source(client):
    source = SwarmClientSource()
    source.set(client)
    return source


async def _race_with_read(source, operation, turns):
    """Start an optional read, as `up --keep-images` does, some turns after an operation."""
    running = asyncio.ensure_future(operation)
    for _ in range(turns):
        await asyncio.sleep(0)
    await source.try_read(SwarmClient.list_services)
    return await running


@pytest.mark.parametrize("turns", range(20))
def test_a_swarm_starts_although_a_concurrent_read_has_found_no_manager(turns):
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "manager-2")

    async def use(client):
        source = _make_source(client)
        swarm = swarm_provider.make_type("Swarm", source)
        inputs = swarm.check({"managers": provider.managers}, {}).inputs
        creation = swarm.create(provider.context(), inputs)
        return await _race_with_read(source, creation, turns)

    assert _use(provider.machines, provider.managers, use).id == provider.swarm.id


@pytest.mark.parametrize(
    ("attribute", "before", "after"),
    [("up", False, True), ("state", "locked", "active")],
    ids=["unreachable", "locked"],
)
def test_a_request_finds_a_manager_that_an_optional_read_has_missed(
    attribute, before, after
):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    machine = provider.machines.all["manager-0"]

    async def use(client):
        setattr(machine, attribute, before)
        assert await _make_source(client).try_read(SwarmClient.cluster_id) is None
        setattr(machine, attribute, after)
        return await client.cluster_id(), client.lacks_leader

    assert _use(provider.machines, provider.managers, use) == (provider.swarm.id, False)


def test_optional_reads_share_one_failed_search_and_requests_share_another():
    machines = _CountingMachines()

    async def use(client):
        for _ in range(5):
            await _make_source(client).try_read(SwarmClient.cluster_id)
        for _ in range(5):
            await client.exists()
            await _make_source(client).try_read(SwarmClient.cluster_id)

    _use(machines, ["manager-0"], use)

    assert machines.requests == 2


def test_an_expected_manager_is_queried_again():
    machines = _CountingMachines()

    async def use(client):
        before = await client.exists()
        client.expect_manager()
        return before or await client.exists()

    assert _use(machines, ["manager-0"], use) is False
    assert machines.requests == 2


def test_the_error_names_the_state_of_each_manager():
    machines = memory_swarm.Machines("manager-0")

    with pytest.raises(NoManager) as caught:
        _use(machines, ["manager-0", "manager-1"], lambda client: client.manager())

    states, cause = (
        str(caught.value)
        .removeprefix("No manager of the swarm responds (")
        .split("): ")
    )
    assert sorted(states.split(", ")) == [
        "manager-0: inactive",
        "manager-1: cannot be reached",
    ]
    assert cause == "Host 'manager-1' cannot be reached over SSH: no answer."


def test_the_error_has_no_cause_for_managers_that_answer():
    machines = memory_swarm.Machines("manager-0")

    with pytest.raises(NoManager) as caught:
        _use(machines, ["manager-0"], lambda client: client.manager())

    assert (
        str(caught.value) == "No manager of the swarm responds (manager-0: inactive)."
    )


def test_a_refused_request_is_not_repeated():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()

    with pytest.raises(EngineError) as caught:
        _use(
            provider.machines,
            provider.managers,
            lambda client: client.request("GET", "/nodes/none"),
        )

    assert caught.value.status == 404


class _RefusingEngine(memory_engine.Engine):
    """An engine whose requests to one path are refused at first."""

    refusals: list[EngineError]
    path = ""

    async def request(self, method, path, **options):
        if path == self.path and self.refusals:
            raise self.refusals.pop()
        return await super().request(method, path, **options)


def _refuse(provider, path, *refusals, only=""):
    """Make the engines refuse a path, and return the list of the remaining refusals."""
    remaining = list(refusals)
    plain = provider.machines.engine

    async def get_engine(host):
        engine = await plain(host)
        if only not in ("", host):
            return engine
        refusing = _RefusingEngine(provider.machines, engine._machine)
        refusing.refusals = remaining
        refusing.path = path
        return refusing

    provider.machines.engine = get_engine  # type: ignore[method-assign]
    return remaining


@pytest.mark.parametrize(
    ("status", "text"),
    [
        (404, "network minecraft_default not found"),
        (
            409,
            "rpc error: code = AlreadyExists desc = name raft: "
            "stopped conflicts with an existing object",
        ),
        (404, "service code = Unavailable not found"),
        (500, "service minecraft_web cannot be updated"),
        (
            500,
            "rpc error: code = Unknown desc = raft: raft message is too large and can't be sent",
        ),
    ],
)
def test_a_refusal_is_final_even_if_a_name_in_it_looks_transient(status, text):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    remaining = _refuse(
        provider, "/configs", EngineError(status, "again"), EngineError(status, text)
    )

    with pytest.raises(EngineError) as caught:
        _use(
            provider.machines,
            provider.managers,
            lambda client: client.request("GET", "/configs"),
        )

    assert str(caught.value) == text
    assert len(remaining) == 1


@pytest.mark.parametrize(
    ("status", "text"),
    [
        (
            503,
            "rpc error: code = Unknown desc = The swarm does not have a leader. "
            "It's possible that too few managers",
        ),
        (
            503,
            "This node is not a swarm manager. Worker nodes can't be used to view or "
            "modify cluster state.",
        ),
        (503, "rpc error: code = Unavailable desc = transport is closing"),
        (500, "rpc error: code = DeadlineExceeded desc = context deadline exceeded"),
        (500, "rpc error: code = Canceled desc = context canceled"),
        (
            500,
            "rpc error: code = Canceled desc = grpc: the client connection is closing",
        ),
        (
            500,
            "rpc error: code = Unknown desc = raft: failed to process the request: "
            "node lost leader status",
        ),
        (500, "rpc error: code = Unknown desc = raft: no elected cluster leader"),
        (
            500,
            "rpc error: code = Unknown desc = raft: node is not yet part of a raft cluster",
        ),
        (500, "rpc error: code = Unknown desc = raft: stopped"),
        (
            400,
            "node n1 is a cluster manager and is a member of the raft cluster. "
            "It must be demoted to worker first",
        ),
    ],
)
def test_transient_errors_are_waited_out(status, text):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    remaining = _refuse(provider, "/configs", EngineError(status, text))

    assert (
        _use(
            provider.machines,
            provider.managers,
            lambda client: client.request("GET", "/configs"),
        )
        == []
    )
    assert remaining == []


def test_a_manager_with_a_failing_engine_is_skipped():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1")
    provider.join_all()
    _refuse(provider, "/info", EngineError(500, "disk full"), only="manager-0")

    assert (
        len(
            _use(
                provider.machines, provider.managers, lambda client: client.list_nodes()
            )
        )
        == 2
    )


def test_the_error_has_the_cause_for_each_manager():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1")
    provider.machines.kill("manager-1")
    _refuse(provider, "/info", EngineError(500, "disk full."), only="manager-0")

    with pytest.raises(NoManager) as caught:
        _use(provider.machines, provider.managers, lambda client: client.manager())

    assert str(caught.value).startswith("No manager of the swarm responds (manager-")
    assert sorted(str(caught.value).partition("): ")[2].rstrip(".").split("; ")) == [
        "Host 'manager-1' cannot be reached over SSH: no answer",
        "the engine of 'manager-0' reports: disk full",
    ]


def test_other_queries_are_cancelled_once_a_manager_answers():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    cancelled: list[str] = []
    plain = provider.machines.engine

    async def engine(host):
        if host == "manager-0":
            return await plain(host)
        try:
            await asyncio.get_running_loop().create_future()
        finally:
            cancelled.append(host)
        raise AssertionError

    provider.machines.engine = engine  # type: ignore[method-assign]

    async def use(client):
        await client.manager()
        return list(cancelled)

    assert _use(provider.machines, ["manager-9", "manager-0"], use) == ["manager-9"]
