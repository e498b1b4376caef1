"""The one-host prod of `init --prod small` grows to three zones in place."""

from azure_swarm.sandbox.types import backups
from tests.team import notes
from tests.upgrade import world


def list_zones(lab):
    """Return the zones of each manager's VM by its id."""
    machines = world._read_records(lab._records, world._MACHINE)
    return {
        machine["id"]: machine["inputs"]["zones"]
        for machine in machines
        if "/manager-" in machine["id"]
    }


def test_a_small_prod_gains_two_zones_without_restarting_its_database(
    fast_lab, monkeypatch
):
    # The emulator delays new roles in real time, but the lab waits in virtual time.
    monkeypatch.setattr(backups, "ROLE_SECONDS", 0)
    ada = fast_lab.start({"db": notes.DATABASE}, stacks=(), volumes=notes.VOLUMES)
    (ada.folder / "deploy/Pulumi.prod.yaml").unlink()
    ada.must("init --prod small", cloud=None)
    ada.must("pulumi stack init prod")
    ada.commit()
    ada.must("up -s prod --yes")
    (first_host,) = list_zones(fast_lab)
    volumes = fast_lab.machines["prod"].volumes
    rows = volumes.read("notes_db", "/var/lib/mysql")
    tasks = fast_lab.tasks("notes_db", "prod")

    ada.set("prod", managers="3")
    ada.must("up -s prod --yes")

    zones = list_zones(fast_lab)
    assert first_host in zones
    assert sorted(zones.values()) == [["1"], ["2"], ["3"]]
    assert fast_lab.tasks("notes_db", "prod") == tasks
    assert rows
    assert volumes.read("notes_db", "/var/lib/mysql") == rows
