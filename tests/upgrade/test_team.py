"""A release's rollback, promotion, stored env files and image volumes outlast the upgrade.

`team.py` describes the recorded history.
"""

import pytest

from tests.team import notes
from tests.team.lab import Lab
from tests.upgrade import releases, team

VOLUMES = {"notes_db": "notes_db.data", "notes_files": "notes_files.uploads"}


def list_cases(in_ci):
    """List the releases that have a recorded history. All but `in_ci` are long."""
    return [
        case
        for case in releases.list_cases(in_ci)
        if (releases.FOLDER / case.values[0] / team.ARCHIVE).exists()
    ]


@pytest.fixture
def lab(tmp_path):
    with Lab(tmp_path) as opened:
        yield opened


@pytest.fixture(params=list_cases(releases.IN_CI))
def bob(request, lab):
    """A new clone at v4, which runs today's program."""
    return team.restore(request.param, lab)


def list_tasks(lab, stack):
    """Return the running tasks and the completed jobs of each service."""
    return {
        name: (lab.tasks(name, stack), lab.tasks(name, stack, "complete"))
        for name in lab.specs(stack)
    }


def get_variables(lab, stack):
    return lab.specs(stack)["notes_web"]["TaskTemplate"]["ContainerSpec"]["Env"]


def test_the_latest_release_has_a_recorded_history():
    assert (releases.FOLDER / releases.LATEST / team.ARCHIVE).exists()


@pytest.mark.parametrize(
    ("stack", "version", "numbers"),
    [("test", "v3", [4, "3 runs", 2, 1]), ("prod", "v2", ["2 runs", 1])],
    ids=["rolled back", "promoted"],
)
def test_plain_pulumi_restarts_nothing_and_keeps_the_history(
    lab, bob, stack, version, numbers
):
    tasks = list_tasks(lab, stack)

    assert bob.pulumi(f"up -s {stack} --yes --skip-preview").code == 0

    assert list_tasks(lab, stack) == tasks
    assert lab.running(stack)["web"] == version
    assert notes.list_numbers(bob, stack) == numbers
    assert get_variables(lab, stack) == [f"NAME={stack}", f"TOKEN=of-{stack}"]


@pytest.mark.parametrize("bob", list_cases([releases.LATEST]), indirect=True)
def test_the_next_release_reaches_prod_with_its_data_and_can_be_rolled_back(lab, bob):
    volumes = lab.machines["prod"].volumes
    rows = {service: volumes.read_disk(name) for service, name in VOLUMES.items()}
    bob.write("files/version", "v2")

    bob.release("v5", "test")
    bob.must("promote --from test -s prod --yes")

    assert {"web": "v5", "migrate": "v5", "files": "v2"}.items() <= lab.running(
        "prod"
    ).items()
    assert all(rows.values())
    assert {
        service: volumes.read(service)[: len(rows[service])] for service in rows
    } == rows

    bob.must("rollback 1 -s prod --yes")

    assert lab.running("prod")["web"] == "v1"
