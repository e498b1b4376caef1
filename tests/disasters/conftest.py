"""A small prod that runs PostgreSQL, and a client that writes there during each disaster."""

import contextlib
import pathlib
import shutil
import time

import pytest

from tests.disasters import page, writer
from tests.e2e import environment

_SETTINGS = {"workers": 2, "storageDiskGib": 1, "addressSpace": "10.125.0.0/16"}


class Ledger:
    """The environment, and the client of the present disaster."""

    client: writer.Writer

    def __init__(self, env):
        self.env = env
        self._disasters = 0
        self._backed_up: set[int] | None = None

    @contextlib.contextmanager
    def survives(self, disaster):
        """Write rows before, during and after a disaster.

        Require that the confirmed ones are there, and note it.
        """
        self._disasters += 1
        self._backed_up = None
        self.client = writer.Writer(self.env.address, first=self._disasters * 10**6)
        with self.client:
            self.client.wait_for_more()
            before = writer.read_rows(self.client.address)
            began = time.monotonic()
            yield
            self.client.address = self.env.address
            seconds = time.monotonic() - began
            self.client.wait_for_more()
        after = writer.read_rows(self.client.address)
        confirmed = before | {*self.client.confirmed}
        lost = confirmed - after
        assert not lost & (self._backed_up or confirmed)
        assert self.env.changes() == {}
        counts = map(len, (before, confirmed - before, confirmed & after, lost))
        page.write(disaster, *counts, self.client.silent_seconds, seconds)

    def back_up(self):
        """Take a backup, and write more. Only rows that are confirmed from now on may be lost."""
        self._backed_up = writer.read_rows(self.client.address)
        self.env.run("backup")
        self.client.wait_for_more()


@pytest.fixture(scope="module")
def ledger(tmp_path_factory):
    """Prod with its zones, protection and locks, and two workers."""
    with environment.create(
        tmp_path_factory.mktemp("disasters"), "azsw-disasters", _SETTINGS, "prod"
    ) as env:
        shutil.copytree(
            pathlib.Path(__file__).parent / "ledger", env.folder / "examples/ledger"
        )
        env.pulumi(
            "config",
            "set",
            "--path",
            "applications[0]",
            "ledger=examples/ledger/compose.yaml",
        )
        env.pulumi("config", "set", "--path", "publicPorts[0]", "8080")
        try:
            env.run("up")
            yield Ledger(env)
        finally:
            # `down` keeps what is protected, and the backups.
            env.shell("./azure-swarm sweep")
