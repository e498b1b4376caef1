"""One environment for all scenarios.

Each one names the settings it starts from, and measures its row under load.
"""

import contextlib
import dataclasses
import pathlib
import shutil
import threading
import time
from collections.abc import Callable, Iterator
from typing import Self

from tests import load, waiting
from tests.day_two import table
from tests.e2e import environment

WORKERS = 2
# The application with a port in `ingress` mode.
MESH = "examples/shop/mesh.yaml"
MESH_PORT = 8080


@dataclasses.dataclass
class Scenarios:
    """The environment, its settings, and the rows measured so far.

    `failed` means that the last scenario left the environment in an unknown state.
    """

    env: environment.Environment
    settings: dict[str, object] = dataclasses.field(
        default_factory=lambda: {"managers": 1, "workers": WORKERS}
    )
    rows: dict[str, table.Row] = dataclasses.field(default_factory=dict)
    failed: bool = True

    def settle(
        self, managers: int = 1, workers: int = WORKERS, storage_host: str = "worker-0"
    ) -> None:
        """Apply these settings before the load begins, and repair the environment if
        the last scenario failed.

        As in prod, a worker keeps the data, so that it survives the loss of managers.
        """
        wanted: dict[str, object] = {
            "managers": managers,
            "workers": workers,
            "storageHost": storage_host,
        }
        if self.failed:
            self._restore()
            self.configure(**wanted)
            self.env.run("refresh")
            self.env.run("up")
            self.failed = False
        elif self.settings != wanted:
            self.configure(**wanted)
            self.env.run("up")
        waiting.wait_for(self._has_store, 60, "the store runs where its data is")

    def _has_store(self) -> bool:
        return any(
            task["CurrentState"].startswith("Running")
            for task in self.env.tasks("shop_store")
        )

    def _restore(self) -> None:
        """Restore the files that scenarios edit."""
        shutil.copytree(
            environment.CHECKOUT / "examples",
            self.env.folder / "examples",
            dirs_exist_ok=True,
        )
        shutil.copy(pathlib.Path(__file__).parent / "mesh.yaml", self.env.folder / MESH)
        self.env.clear("drainedHosts")
        self.env.clear("managerSize")

    def configure(self, **settings: object) -> None:
        """Change settings and remember them."""
        self.env.configure(**settings)
        self.settings |= settings

    @contextlib.contextmanager
    def edited(self, path: str, edit: Callable[[str], str]) -> Iterator[None]:
        """Deploy an edited file for one scenario, and the original one after it."""
        before = (self.env.folder / path).read_text()
        self.env.edit(path, edit)
        self.env.up()
        yield
        self.env.edit(path, lambda _: before)
        self.env.up()

    @contextlib.contextmanager
    def under_load(self, scenario: str) -> Iterator[load.Tally]:
        """Run a scenario under load and keep its row. The test itself judges the failures."""
        began = time.monotonic()
        # Connections through a node break when it leaves, so these clients keep none.
        mesh = load.Load(
            MESH_PORT,
            fresh=2,
            kept=0,
            host=self.env.address,
            requests=[("GET", "/", None)],
        )
        with mesh, self.env.load(pause=0.05) as tally:
            yield tally
        self.keep(scenario, tally, mesh.tally, time.monotonic() - began)
        if table.ALLOWED[scenario] in ("0", table.VOLUME):
            lost = mesh.tally.failures
            requests = mesh.tally.requests
            assert lost == [], (
                f"{len(lost)} of {requests} in ingress mode, from {lost[0]} to {lost[-1]}"
            )

    def keep(
        self, scenario: str, tally: load.Tally, mesh: load.Tally, seconds: float
    ) -> None:
        """Keep the row of a scenario."""
        assert scenario in table.ALLOWED, f"{scenario!r} is not in the table"
        self.rows[scenario] = table.Row(scenario, tally, mesh, seconds)

    def lossless(self, scenario: str, change: Callable[[], object]) -> None:
        """Run a scenario in which no request may fail."""
        with self.under_load(scenario) as tally:
            change()
        assert_lossless(tally)

    def list_nodes(self) -> list[tuple[str, str]]:
        """List the swarm's nodes with their states."""
        return sorted(
            (node["Hostname"], node["Status"]) for node in self.env.swarm("node", "ls")
        )

    def list_hosts(self) -> list[tuple[str, str]]:
        """List the nodes that should exist: every host of the outputs, ready."""
        return sorted((node["name"], "Ready") for node in self.env.outputs["nodes"])


def assert_lossless(tally: load.Tally) -> None:
    """Fail with the first of the lost requests, if there are any."""
    lost = tally.failures
    assert lost == [], f"{len(lost)} of {tally.requests} were lost: {lost[:10]}"


@contextlib.contextmanager
def create(
    folder: pathlib.Path, prefix: str, addresses: str, stack: str = "dev"
) -> Iterator[Scenarios]:
    """Yield the environment of a stack, with an application for each kind of published port."""
    with environment.create(folder, prefix, {"addressSpace": addresses}, stack) as env:
        for index, application in enumerate(
            ("shop=examples/shop/compose.yaml", f"mesh={MESH}")
        ):
            env.pulumi("config", "set", "--path", f"applications[{index}]", application)
        env.pulumi("config", "set", "publicPorts", '["auto", 8080]')
        yield Scenarios(env)


class Poller:
    """Checks something all the time, from entering to leaving, for what must hold at
    every moment.
    """

    pause = 0.5

    def __init__(self) -> None:
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._stop.set()
        self._thread.join()

    def _run(self) -> None:
        while not self._stop.wait(self.pause):
            self.poll()

    def poll(self) -> None:
        """Check once and keep the result."""
        raise NotImplementedError


class Quorum(Poller):
    """Checks all the time whether a majority of the managers is reachable.

    Docker lists a manager as unreachable for some milliseconds while it is promoted or
    demoted. A missing majority therefore counts unless the very next poll finds it.
    """

    def __init__(self, env: environment.Environment) -> None:
        super().__init__()
        self.lost: list[str] = []
        self.polls = 0
        self._env = env

    def poll(self) -> None:
        managers = self._list_managers()
        if not managers:
            return
        self.polls += 1
        if not _has_majority(managers) and not _has_majority(self._list_managers()):
            self.lost.append(str(managers))

    def _list_managers(self) -> list[str]:
        """List the status of each manager, or nothing if no manager responds."""
        try:
            nodes = self._env.swarm("node", "ls")
        except environment.CommandFailed:
            return []
        return [node["ManagerStatus"] for node in nodes if node["ManagerStatus"]]


def _has_majority(statuses: list[str]) -> bool:
    reachable = sum(status in ("Leader", "Reachable") for status in statuses)
    return reachable > len(statuses) // 2
