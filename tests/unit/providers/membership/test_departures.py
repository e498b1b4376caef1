"""How many workers leave at once when one run removes or drains several, and how long
the last one serves.
"""

import asyncio
import contextlib

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.options import Options
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types.nodes import LeaveQueue, SwarmNode
from tests import variations
from tests.doubles import swarm_provider, virtual_time

pytestmark = pytest.mark.slow

_OLD = [f"worker-{index}" for index in range(4)]
_NEW = [f"new-{index}" for index in range(4)]
_SPEC = {
    "TaskTemplate": {
        "ContainerSpec": {"Image": "web@sha256:1"},
        "Placement": {"Constraints": ["node.role==worker"]},
    },
    "Mode": {"Replicated": {"Replicas": 4}},
}


class _Run:
    """The removals of one run: when each host started to leave and was done, and the outcomes."""

    def __init__(self, provider, nodes):
        self.provider = provider
        self.nodes = nodes
        self.moments: list[tuple[str, str]] = []
        self.outcomes: list[object] = []

    def remove(self, hosts, most):
        """Remove the hosts in parallel."""
        return self._run(self._remove, hosts, most)

    def drain(self, hosts, most):
        """Drain the hosts in parallel."""
        return self._run(self._drain, hosts, most)

    def _run(self, act, hosts, most):
        async def main():
            source = SwarmClientSource()
            source.set(
                SwarmClient(
                    self.provider.machines,
                    self.provider.managers,
                    Options(max_unavailable=most),
                )
            )
            node = SwarmNode(source)
            self.outcomes = await asyncio.gather(
                *(act(node, host) for host in hosts), return_exceptions=True
            )

        virtual_time.run(main())
        return self

    async def _remove(self, type_, host):
        node = self.nodes[host]
        await type_.delete(self._make_context(host), node.id, node.state)
        self.moments.append((host, "done"))

    async def _drain(self, type_, host):
        node = self.nodes[host]
        await type_.update(
            self._make_context(host),
            node.id,
            node.state,
            {**node.inputs, "availability": "drain"},
        )
        self.moments.append((host, "done"))

    def _make_context(self, host):
        return kit.Context(
            "it",
            "urn:it",
            0,
            self._note(host),
            self.provider.warnings.append,
            self.provider.infos.append,
        )

    def _note(self, host):
        def progress(message):
            if message == "waiting for in-flight requests":
                self.moments.append((host, "starts"))

        return progress

    @property
    def most_at_once(self):
        """The most hosts that were leaving at once."""
        # A host whose leave an earlier run started may be done without a start here.
        started = {host for host, what in self.moments if what == "starts"}
        steps = [
            1 if what == "starts" else -1
            for host, what in self.moments
            if host in started
        ]
        return max(sum(steps[: index + 1]) for index in range(len(steps)))


def _replaced():
    """Return a run with four old workers and the four new ones that replace them."""
    provider = swarm_provider.SwarmProvider("manager-0", *_OLD, *_NEW)
    nodes = provider.join_all()
    provider.create("Service", {"name": "web", "spec": _SPEC})
    return _Run(provider, nodes)


@pytest.mark.parametrize(("mode", "most"), [("host", 1), ("ingress", 2)])
def test_replicas_with_ports_in_host_mode_leave_one_after_the_other(mode, most):
    provider = swarm_provider.SwarmProvider("manager-0", *_OLD[:2], *_NEW[:2])
    provider.make_swarm()
    nodes = {
        host: provider.join(host, readySeconds=15) for host in ("manager-0", *_OLD[:2])
    }
    ports = [{"TargetPort": 80, "PublishedPort": 80, "PublishMode": mode}]
    spec = {
        **_SPEC,
        "Mode": {"Replicated": {"Replicas": 2}},
        "EndpointSpec": {"Ports": ports},
    }
    provider.create("Service", {"name": "web", "spec": spec})
    for host in _NEW[:2]:
        provider.join(host)

    run = _Run(provider, nodes).remove(_OLD[:2], 4)

    assert run.outcomes == [None] * 2
    assert run.most_at_once == most


@pytest.mark.parametrize("most", [1, 2, 3, 4])
def test_as_many_workers_leave_at_once_as_the_limit_allows(most):
    run = _replaced().remove(_OLD, most)

    assert run.outcomes == [None] * 4
    assert run.most_at_once == most
    assert run.provider.names("worker") == _NEW


def test_with_a_limit_of_one_each_worker_leaves_before_the_next_starts():
    run = _replaced().remove(_OLD, 1)

    assert run.moments == [(host, what) for host in _OLD for what in ("starts", "done")]


def test_no_more_leave_at_once_than_stay():
    run = _replaced().remove([*_OLD, *_NEW[:2]], 8)

    assert run.outcomes == [None] * 6
    assert run.most_at_once == 4
    assert run.provider.names("worker") == _NEW[2:]


def test_all_workers_can_leave_and_the_last_leaves_alone():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")

    run = _Run(provider, provider.join_all()).remove(["worker-0", "worker-1"], 4)

    assert run.outcomes == [None, None]
    assert run.most_at_once == 1


async def _fail(host, _command, *, seconds=60):
    raise kit.ResourceError(
        f"A command on host '{host}' failed: no space left within {seconds:g} s"
    )


def test_the_other_workers_stay_when_one_fails_to_leave(monkeypatch):
    run = _replaced()
    monkeypatch.setattr(run.provider.machines, "run", _fail)

    run.remove(_OLD, 1)

    assert [str(outcome) for outcome in run.outcomes] == [
        "A command on host 'worker-0' failed: no space left within 60 s",
        *(
            f"Node '{host}' was not removed, because 'worker-0' failed to leave before it. "
            "Fix that node, then run the command again."
            for host in _OLD[1:]
        ),
    ]
    assert run.provider.names("worker") == [*_NEW, *_OLD]


@pytest.mark.parametrize(("dead", "leaves"), [(False, False), (True, True)])
def test_after_a_failure_only_dead_workers_are_still_removed(dead, leaves, monkeypatch):
    run = _replaced()
    if dead:
        run.provider.machines.kill("worker-1")

    async def remove_one_after_the_other():
        source = SwarmClientSource()
        source.set(SwarmClient(run.provider.machines, run.provider.managers))
        node = SwarmNode(source)
        with monkeypatch.context() as patch:
            patch.setattr(run.provider.machines, "run", _fail)
            with pytest.raises(kit.ResourceError, match="no space left"):
                await run._remove(node, "worker-0")
        # Pulumi starts it later, since it depends on something else that is deleted first.
        with contextlib.suppress(kit.ResourceError):
            await run._remove(node, "worker-1")

    virtual_time.run(remove_one_after_the_other())

    assert (run.nodes["worker-1"].id not in run.provider.swarm.nodes) is leaves


@pytest.mark.parametrize("at", variations.sample(range(1, 8), every=3))
def test_an_interrupted_leave_is_finished_first(at):
    run = _replaced()
    run.provider.machines.interrupt_at = len(run.provider.machines.changes) + at
    with contextlib.suppress(asyncio.CancelledError):
        run.provider.delete(run.nodes["worker-3"])
    run.provider.machines.interrupt_at = None

    run.remove(_OLD, 1)

    assert run.outcomes == [None] * 4
    assert run.most_at_once == 1
    assert run.provider.names("worker") == _NEW


@pytest.mark.parametrize(
    ("facts", "most"),
    [({}, 4), ({"maxUnavailable": 2}, 2), ({"maxUnavailable": 1.0}, 1)],
)
def test_the_limit_comes_from_the_providers_configuration(facts, most):
    source = SwarmClientSource()
    needed = {
        "user": "u",
        "operatorPrivateKey": "key",
        "caPublicKey": "ca",
        "managers": ["manager-0"],
    }

    plugin.Connections(source).configure({**needed, **facts})

    assert source.get().options.max_unavailable == most


def test_workers_that_wait_share_one_list_of_nodes():
    workers = [f"worker-{index}" for index in range(40)]
    provider = swarm_provider.SwarmProvider("manager-0", *workers, *_NEW)
    nodes = provider.join_all()
    queue = LeaveQueue()
    lists = list[float]()

    async def main():
        client = SwarmClient(provider.machines, provider.managers)
        start = asyncio.get_running_loop().time()
        plain = client.list_nodes

        async def list_nodes():
            lists.append(0)
            await asyncio.sleep(0.2)
            return await plain()

        client.list_nodes = list_nodes  # type: ignore[method-assign]

        async def leave(host):
            async with queue.enter(
                client, host, nodes[host].id, provider.progress.append
            ):
                await asyncio.sleep(1)

        await asyncio.gather(*map(leave, workers))
        return asyncio.get_running_loop().time() - start

    # Ten groups of four take ten seconds.
    assert virtual_time.run(main()) < 15
    assert len(lists) < 2 * len(workers)


def test_a_waiting_worker_checks_again_after_a_while():
    provider = swarm_provider.SwarmProvider(
        "manager-0", "worker-0", "worker-1", "worker-2", "worker-3"
    )
    nodes = provider.join_all()
    queue = LeaveQueue()

    async def main():
        client = SwarmClient(provider.machines, provider.managers)
        loop = asyncio.get_running_loop()
        # Two leave and two stay, but one of those is down at first, so the second
        # worker has no successor.
        provider.machines.kill("worker-2")
        provider.swarm.nodes[nodes["worker-2"].id]["Status"]["State"] = "down"
        loop.call_later(60, setattr, provider.machines.all["worker-2"], "up", True)
        async with queue.enter(
            client, "worker-1", nodes["worker-1"].id, provider.progress.append
        ):
            started = loop.time()
            async with queue.enter(
                client, "worker-0", nodes["worker-0"].id, provider.progress.append
            ):
                return loop.time() - started

    assert 60 <= virtual_time.run(main()) < 80


def test_workers_drain_within_the_same_limit():
    run = _replaced()

    run.drain(_OLD, 2)

    assert run.outcomes == [None] * 4
    assert run.most_at_once == 2
    assert run.provider.names("worker") == _NEW


def test_drains_go_one_by_one_also_in_the_run_after_a_failed_one():
    run = _replaced()
    for host in _OLD:
        # Pulumi keeps what the failed run wanted.
        run.nodes[host].state["availability"] = "drain"

    run.drain(_OLD, 1)

    assert run.moments == [(host, what) for host in _OLD for what in ("starts", "done")]


def test_the_last_worker_serves_until_the_load_balancer_knows_the_managers():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    provider.create("Service", {"name": "web", "spec": _SPEC})
    resource = provider.update(
        provider.join("worker-0"), drainSeconds=1, readySeconds=15
    )
    provider.machines.times.clear()
    began = virtual_time.get_time()

    provider.delete(resource)

    assert provider.machines.times[0] - began >= 15


@pytest.mark.parametrize(
    ("host", "role"), [("manager-1", "worker"), ("worker-0", "manager")]
)
def test_a_role_change_waits_for_other_managers(host, role):
    provider = swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0"
    )
    nodes = provider.join_all()[host]

    async def main():
        source = SwarmClientSource()
        source.set(SwarmClient(provider.machines, provider.managers))
        node = SwarmNode(source)
        async with node._managers:
            update = asyncio.ensure_future(
                node.update(
                    provider.context(),
                    nodes.id,
                    nodes.state,
                    {**nodes.inputs, "role": role},
                )
            )
            await asyncio.sleep(60)
            assert not update.done()
        await update

    virtual_time.run(main())

    assert provider.swarm.nodes[nodes.id]["Spec"]["Role"] == role
