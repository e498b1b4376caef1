"""A swarm of one node, in memory or on a real engine, for `test_contract.py`."""

import asyncio
import contextlib
import copy
import re
import time
import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Protocol

from azure_swarm.providers.swarm.transport.hosts import EngineError
from tests import certificates, waiting
from tests.doubles import swarm_provider, virtual_time
from tests.sandbox.compose import real_engine

REGISTRY = "127.0.0.1:5000"
"""A registry with the images `box:1` and `box:2`."""
SECOND = 10**9
_KEY_FILE = "/var/lib/docker/swarm/certificates/swarm-node.key"
Account = Mapping[str, str] | None
Change = Callable[[dict[str, Any]], Any]


class Swarm(Protocol):
    """A swarm of one node."""

    def request(
        self, method: str, path: str, body: Any = None, account: Account = None
    ) -> Any:
        """Send a request. Raise an `EngineError` if the engine refuses it."""

    def sleep(self, seconds: float) -> None:
        """Let time pass."""

    def push(self, image: str, tag: str) -> None:
        """Give an image of the registry another tag there."""

    def without_registry(self) -> contextlib.AbstractContextManager[None]:
        """Stop the registry meanwhile."""

    def restart(self) -> None:
        """Restart the machine."""

    def restart_locked(self, version: int) -> None:
        """Restart the machine once it uses the unlock key that followed this version."""

    def expire(self) -> None:
        """Restart the engine after its certificate has expired."""

    def watch_election(self) -> Iterator[str]:
        """Kill the leader of another swarm, which has three managers; yield the states
        of a living worker.
        """


class MemorySwarm:
    """The swarm in memory."""

    def __init__(self) -> None:
        provider = swarm_provider.SwarmProvider("manager-0")
        provider.join_all()
        self._machines = provider.machines
        self._loop = virtual_time.make_loop()
        self._digests = provider.swarm.objects.digests
        self._digests |= {
            f"{REGISTRY}/box:{number}": f"sha256:{number}" for number in (1, 2)
        }

    def request(
        self, method: str, path: str, body: Any = None, account: Account = None
    ) -> Any:
        """Send a request."""
        path, _, query = path.partition("?")

        async def send() -> Any:
            engine = await self._machines.engine("manager-0")
            return await engine.request(
                method,
                path,
                query=dict(urllib.parse.parse_qsl(query)),
                body=body,
                registry_auth=account,
            )

        return self._loop.run_until_complete(send())

    def sleep(self, seconds: float) -> None:
        """Advance the clock."""
        self._loop.run_until_complete(asyncio.sleep(seconds))

    def push(self, image: str, tag: str) -> None:
        """Move a tag."""
        self._digests[tag] = self._digests[image]

    @contextlib.contextmanager
    def without_registry(self) -> Iterator[None]:
        """Cut the node off from the registry meanwhile."""
        swarm = self._machines.swarm
        swarm.objects.faults = dict.fromkeys(swarm.nodes, "offline")
        try:
            yield
        finally:
            swarm.objects.faults = {}

    def restart(self) -> None:
        """Restart the machine."""
        self._machines.stop("manager-0")
        self._loop.run_until_complete(self._start())

    async def _start(self) -> None:
        self._machines.start("manager-0")

    def restart_locked(self, version: int) -> None:
        """Restart the machine after a moment."""
        self.sleep(1)
        self.restart()

    def expire(self) -> None:
        """Start an engine that has slept."""
        self._machines.expire("manager-0")

    def watch_election(self) -> Iterator[str]:
        """Kill a leader, and yield the states of a worker."""
        provider = swarm_provider.SwarmProvider(
            "manager-0", "manager-1", "manager-2", "worker-0"
        )
        path = f"/nodes/{provider.join_all()['worker-0'].id}"
        provider.machines.kill("manager-0")

        async def read() -> str:
            node = await (await provider.machines.engine("manager-1")).request(
                "GET", path
            )
            return str(node["Status"]["State"])

        while True:
            with contextlib.suppress(EngineError):
                yield self._loop.run_until_complete(read())


class EngineSwarm:
    """The swarm of a real engine."""

    def __init__(self, engine: real_engine.RealEngine) -> None:
        self._engine = engine

    def request(
        self, method: str, path: str, body: Any = None, account: Account = None
    ) -> Any:
        """Send a request."""
        try:
            return self._engine.request(method, path, body, account)
        except real_engine.Refused as refused:
            raise EngineError(refused.status, str(refused)) from refused

    def sleep(self, seconds: float) -> None:
        """Wait."""
        time.sleep(seconds)

    def push(self, image: str, tag: str) -> None:
        """Push an image."""
        self._engine.push(image, tag)

    def without_registry(self) -> contextlib.AbstractContextManager[None]:
        """Stop the registry meanwhile."""
        return self._engine.without_registry()

    def restart(self) -> None:
        """Restart the machine."""
        self._engine.restart()

    def restart_locked(self, version: int) -> None:
        """Restart the machine when it has encrypted its files."""

        def has_newer_key() -> bool:
            # Other changes raise the swarm's version too, but not that of this file.
            text = self._engine.execute("cat", _KEY_FILE)
            found = re.search(r"kek-version: (\d+)", text)
            return found is not None and int(found[1]) > version

        waiting.wait_for(has_newer_key, 60, "the new unlock key is in use")
        self.restart()

    def expire(self) -> None:
        """Let the certificate expire, and restart the engine."""
        certificates.expire(
            ["it"], lambda _host, *command: self._engine.execute(*command)
        )
        self._engine.restart()

    def watch_election(self) -> Iterator[str]:
        """Kill a leader, and yield the states of a worker."""
        with contextlib.ExitStack() as stack:
            image = str(real_engine.find_image())
            leader, *others = (
                stack.enter_context(real_engine.RealEngine(image)) for _ in range(4)
            )
            leader.docker("swarm", "leave", "--force")
            leader.docker("swarm", "init", "--advertise-addr", leader.read_address())
            *managers, worker = [engine.join(leader) for engine in others]
            for manager in managers:
                leader.docker("node", "promote", manager)
            waiting.wait_for(
                lambda: _count_reachable(leader.get("/nodes")) == 3,
                60,
                "three managers are reachable",
            )
            # A running worker could report to the new leader before anyone has asked for its state.
            with others[-1].paused():
                leader.kill()
                yield _wait_for_change(others[0], worker, "ready")
            yield _wait_for_change(others[0], worker, "unknown")


def _wait_for_change(engine: real_engine.RealEngine, node: str, state: str) -> str:
    """Return the next state of a node that has this one.

    Managers do not answer while they elect a leader.
    """

    def read() -> str:
        with contextlib.suppress(real_engine.Refused, OSError):
            found = str(engine.get(f"/nodes/{node}")["Status"]["State"])
            return "" if found == state else found
        return ""

    return waiting.wait_for(read, 120, f"the node is no longer {state}")


def _count_reachable(nodes: list[dict[str, Any]]) -> int:
    return sum(
        (node.get("ManagerStatus") or {}).get("Reachability") == "reachable"
        for node in nodes
    )


@contextlib.contextmanager
def open_swarm(kind: str) -> Iterator[Swarm]:
    """Start the swarm in `memory`, or that of an `engine`."""
    if kind == "memory":
        yield MemorySwarm()
        return
    with real_engine.RealEngine(str(real_engine.find_image())) as engine:
        engine.activate()
        engine.serve_registry()
        yield EngineSwarm(engine)


def make_spec(
    name: str, port: int | None = None, command: str = "", **template: Any
) -> dict[str, Any]:
    """Return the spec of a service with one task."""
    container: dict[str, Any] = {"Image": "box:1", "StopSignal": "SIGKILL"}
    if command:
        container["Command"] = ["sh", "-c", command]
    ports = (
        [
            {
                "Protocol": "tcp",
                "TargetPort": 80,
                "PublishedPort": port,
                "PublishMode": "ingress",
            }
        ]
        if port
        else []
    )
    return {
        "Name": name,
        "TaskTemplate": {"ContainerSpec": container, **template},
        "Mode": {"Replicated": {"Replicas": 1}},
        "UpdateConfig": {"Monitor": SECOND, "Order": "stop-first"},
        "EndpointSpec": {"Mode": "vip", "Ports": ports},
    }


def wait_for(swarm: Swarm, probe: Callable[[], Any], seconds: float = 60) -> Any:
    """Return what a probe returns once that is true, in the time of the swarm."""
    for _ in range(int(seconds / 0.1)):
        if result := probe():
            return result
        swarm.sleep(0.1)
    raise AssertionError(f"The swarm did not get there within {seconds:g} s.")


def create(swarm: Swarm, spec: dict[str, Any]) -> str:
    """Create a service, and return its id."""
    return str(swarm.request("POST", "/services/create", spec)["ID"])


def update(swarm: Swarm, path: str, change: Change, account: Account = None) -> None:
    """Change the spec of an object."""
    existing = swarm.request("GET", path)
    spec = copy.deepcopy(existing["Spec"])
    change(spec)
    swarm.request(
        "POST", f"{path}/update?version={existing['Version']['Index']}", spec, account
    )


def list_tasks(swarm: Swarm, service: str) -> list[dict[str, Any]]:
    """List the tasks of a service."""
    return [
        task for task in swarm.request("GET", "/tasks") if task["ServiceID"] == service
    ]


def runs(task: dict[str, Any]) -> bool:
    """True if a task is running."""
    return bool(task["Status"]["State"] == "running")
