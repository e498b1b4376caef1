"""Restores that involve a real PostgreSQL server."""

import shlex
import subprocess
from unittest import mock

import pytest

from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from tests import manual
from tests.doubles import local_databases
from tests.team import test_passwords
from tests.team.data_story import service
from tests.team.test_restore_together import fill_backups

_SCHEMA = """
CREATE TABLE notes (id serial PRIMARY KEY, body text);
CREATE TABLE audit (note int);
CREATE FUNCTION log_note() RETURNS trigger LANGUAGE plpgsql AS
  $$ BEGIN INSERT INTO audit VALUES (NEW.id); RETURN NEW; END $$;
CREATE TRIGGER log AFTER INSERT ON notes FOR EACH ROW EXECUTE FUNCTION log_note();
INSERT INTO notes (body) VALUES ('lost row');
"""


@pytest.fixture(scope="module")
def postgres():
    with local_databases.Postgres() as server:
        yield server


@pytest.mark.long
def test_a_rejected_password_is_named_without_waiting_for_the_clients(
    fast_lab, postgres
):
    url = "postgres://postgres:${DB_PASSWORD}@db"
    web = service("uploads:/data", environment={"URL": url})
    db = test_passwords._postgres()
    team = test_passwords._Team(fast_lab, postgres, db=db, web=web)
    team.ada.must("backup")
    fill_backups(team.volumes)
    swap = HostDisk.swap

    async def swap_with_password(*arguments):
        postgres.start("of-the-backup")
        fast_lab.fails = lambda container: "URL=" in str(container.get("Env"))
        return await swap(*arguments)

    with mock.patch.object(HostDisk, "swap", swap_with_password):
        restored = team.ada.run("restore data uploads --yes")

    assert restored.code == 1
    assert team.list_lockouts() in restored.text
    assert "rejects the password" in restored.text
    assert "notes_web to start" not in restored.text


def test_the_manual_returns_rows_to_a_table_with_a_trigger(postgres):
    (export,), (load,) = manual.read_runbooks("docs/backups.md")["Recover one table"][
        3:5
    ]
    dump, edit = export.partition("old-db ")[2].partition(" > ")[0].split(" | ")
    psql = shlex.split(load.partition(" -- ")[2].partition(" < ")[0])
    postgres.start("password")
    postgres._must(psql, _SCHEMA)

    rows = postgres.run(shlex.split(dump)).stdout
    rows = subprocess.check_output(shlex.split(edit), input=rows, text=True)
    postgres._must(psql, "DELETE FROM notes")
    postgres._must(psql, rows)

    assert "lost row" in postgres.run(psql, "TABLE notes").stdout
