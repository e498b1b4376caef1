"""The pages about database upgrades work in a plain stack, and in a promoted stack.

test_database_imports.py and tests/installed run the pages' `exec` commands on real servers.
"""

import re

import pytest

from tests import manual, variations
from tests.doubles import mysql_image, postgres_image
from tests.team import ahead
from tests.team.data_story import PGDATA, service
from tests.team.lab import WEB

_DUMP = "docs/postgresql.md#1-stop-the-application-and-dump-the-database"
_START = "docs/postgresql.md#2-start-the-new-version-on-an-empty-volume"
_RESUME = "docs/postgresql.md#4-start-the-application"
_RETURN = "docs/postgresql.md#return-to-the-old-version"
_MYSQL_SNAPSHOT = "docs/mysql.md#return-to-the-old-version-with-a-snapshot"
_MYSQL_DUMP = "docs/mysql.md#move-the-data-with-a-dump"


class _Prod:
    """A stack with `db`, and with `web`, which the setting `replicas` scales."""

    def __init__(self, lab, is_promoted):
        self.lab = lab
        self.is_promoted = is_promoted
        self.ada = lab.start({"web": WEB}, stacks=ahead.STACKS)
        self.ada.set("prod", replicas={"web": 2})

    @property
    def volumes(self):
        return self.lab.machines["prod"].volumes

    def edit(self, image, mount):
        services = {"web": WEB, "db": service(mount, image=image)}
        self.ada.compose(services, volumes={mount.partition(":")[0]: {}})
        self.ada.commit()

    def release(self, image, mount):
        self.edit(image, mount)
        if not self.is_promoted:
            return self.ada.run(ahead.UP)
        self.ada.must("up -s test --yes")
        return self.ada.run(ahead.PROMOTE)

    def follow(self, commands):
        for line in commands:
            if " exec " not in line:
                command = line.removeprefix("azure-swarm ")
                self.ada.must(f"{command} -s prod", answer="yes")

    def observe(self):
        """Return the database's image, and the number of tasks of `db` and of `web`."""
        counts = [len(self.lab.tasks(f"notes_{one}", "prod")) for one in ("db", "web")]
        return self.lab.running("prod")["db"].partition("=")[0], *counts


@pytest.fixture(params=variations.first([False, True]), ids=["plain", "promoted"])
def prod(fast_lab, request):
    return _Prod(fast_lab, request.param)


def test_postgres_is_upgraded_without_writers_and_returns(prod):
    prod.release("postgres:17", f"data:{PGDATA}")

    prod.follow(manual.list_commands(_DUMP))
    assert prod.observe() == ("postgres:17", 1, 0)
    prod.edit("postgres:18", f"data18:{postgres_image.HOME}")
    prod.follow(manual.list_commands(_START))
    assert prod.observe() == ("postgres:18", 1, 0)
    prod.follow(manual.list_commands(_RESUME))
    assert prod.observe() == ("postgres:18", 1, 2)
    prod.edit("postgres:17", f"data:{PGDATA}")
    prod.follow(manual.list_commands(_RETURN))
    assert prod.observe() == ("postgres:17", 1, 2)


def test_mysql_is_dumped_without_writers_and_gets_the_other_version(prod):
    prod.release("mysql:8.4", f"data:{mysql_image.HOME}")
    (_, dump), _diff, (_, load) = manual.read_sections("docs/mysql.md")[_MYSQL_DUMP]

    prod.follow(dump.splitlines())
    assert prod.observe() == ("mysql:8.4", 1, 0)
    prod.edit("mysql:8.0", f"data80:{mysql_image.HOME}")
    prod.follow(load.splitlines())
    assert prod.observe() == ("mysql:8.0", 1, 0)


@pytest.mark.parametrize("fails", [True, pytest.param(False, marks=pytest.mark.long)])
def test_mysql_returns_to_its_snapshot_and_is_upgraded_again(prod, fails):
    mount = f"data:{mysql_image.HOME}"
    prod.release("mysql:8.0", mount)
    backup = {"notes_data": prod.volumes.disk["notes_data"].copy()}
    prod.volumes.read_backup = lambda: backup

    def convert(container):
        is_released = "mysql:8.4" in prod.lab.running("prod")["db"]
        if is_released and "mysql:8.4" in container["Image"]:
            prod.volumes.disk["notes_data"].mysql_writer = "MySQL 8.4.3"
            return fails
        return False

    prod.lab.fails = convert
    assert bool(prod.release("mysql:8.4", mount).code) == fails
    snapshot = prod.ada.must("backups -s prod --json").json[0]["name"]

    prod.edit("mysql:8.0", mount)
    commands = re.sub(r"before-up-\S+", snapshot, manual.read_code(_MYSQL_SNAPSHOT))
    prod.follow(commands.replace("RELEASE", "1").splitlines())
    assert prod.observe() == ("mysql:8.0", 1, 2)
    prod.lab.fails = lambda _container: False
    prod.follow(["rollback --lift"])
    assert prod.release("mysql:8.4", mount).code == 0
    assert prod.observe() == ("mysql:8.4", 1, 2)
