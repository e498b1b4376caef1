"""A stack keeps its releases through an upgrade.

3997c0c is the last version that stored the list of releases only on the swarm.
"""

import shutil

import pytest

from tests.team import checkouts, released_version
from tests.team.lab import FAST, WEB, Lab

# In CI, tests/e2e/test_upgrade.py upgrades real hosts.
pytestmark = pytest.mark.long

SERVICES = {
    "web": WEB,
    # Without a hostname, the upgrade would restart the database.
    "db": {
        "image": "mysql:9",
        "hostname": "db",
        "volumes": ["data:/data"],
        "deploy": FAST,
    },
}
FIELDS = ("number", "running", "commit", "dirty", "person", "time", "images")
PLAIN_UP = "up -s dev --yes --skip-preview"


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    return released_version.ReleasedVersion("3997c0c", tmp_path_factory.mktemp("old"))


@pytest.fixture(scope="module")
def history(old, tmp_path_factory):
    """A saved lab, in which 3997c0c released v1 to v3 and then rolled back to v2."""
    folder = tmp_path_factory.mktemp("history")
    with Lab(folder / "lab") as lab:
        ada = old.start(lab, SERVICES, volumes={"data": None})
        for version in ("v1", "v2", "v3"):
            ada.code(version)
            ada.commit()
            old.must(ada, "up --yes")
        old.must(ada, "rollback --yes")
        released_version.save(folder / "memory", ada)
    lab.folder.rename(folder / "saved")
    return folder


@pytest.fixture
def lab(history):
    """A copy of the saved lab at its original path, which the state contains."""
    shutil.copytree(history / "saved", history / "lab", symlinks=True)
    with Lab(history / "lab") as opened:
        yield opened
    shutil.rmtree(opened.folder)


@pytest.fixture
def ada(lab, history):
    """The checkout that made the releases. It is still at v3."""
    ada = checkouts.Checkout(lab, "ada")
    released_version.load(history / "memory", ada)
    assert lab.running()["web"] == "v2"
    return ada


def list_tasks(lab, stack="dev"):
    return {name: lab.tasks(name, stack) for name in lab.specs(stack)}


def list_history(result):
    """Return the fields of `releases --json` that both versions print."""
    rows = []
    for row in result.json:
        rows.append({field: row[field] for field in FIELDS})
    return rows


def list_numbers(result):
    return [(row["number"], row["running"]) for row in result.json]


@pytest.mark.parametrize(
    "first_run",
    [
        pytest.param(lambda ada: ada.run("up --yes"), id="up"),
        pytest.param(lambda ada: ada.pulumi(PLAIN_UP), id="pulumi-up"),
        pytest.param(lambda ada: ada.run("rollback --yes"), id="rollback"),
    ],
)
def test_an_upgrade_keeps_the_history_and_restarts_nothing(lab, old, ada, first_run):
    # 3997c0c tells the user to do this after a rollback.
    ada.git("revert", "--no-edit", "HEAD")
    old.must(ada, "up --yes")
    before = old.must(ada, "releases --json")
    assert list_numbers(before) == [(3, False), (2, True), (1, False)]
    tasks = list_tasks(lab)
    released_version.consent(ada, "dev")

    assert first_run(ada).code == 0

    assert list_tasks(lab) == tasks
    assert list_history(ada.must("releases --json")) == list_history(before)

    ada.must("rollback 1 --yes")

    assert lab.running()["web"] == "v1"
    assert lab.tasks("notes_db") == tasks["notes_db"]
    after = ada.must("releases --json")
    assert list_numbers(after) == [(3, False), (2, False), (1, True)]


def test_a_release_with_plain_pulumi_continues_the_numbers(lab, ada):
    released_version.consent(ada, "dev")
    ada.code("v4")
    commit = ada.commit()

    assert ada.pulumi(PLAIN_UP).code == 0

    listed = ada.must("releases --json")
    assert list_numbers(listed) == [(4, True), (3, False), (2, False), (1, False)]
    assert listed.json[0]["commit"] == commit
    ada.must("rollback --yes")
    assert lab.running()["web"] == "v2"


@pytest.mark.parametrize(("number", "version"), [("1", "v1"), ("", "v2")])
def test_a_rollback_holds_if_it_is_the_first_command_after_the_upgrade(
    lab, ada, number, version
):
    ada.must(f"rollback {number} --yes")
    tasks = list_tasks(lab)
    released_version.consent(ada, "dev")

    ada.must("up --yes")

    assert lab.running()["web"] == version
    assert list_tasks(lab) == tasks


def test_a_stack_that_the_old_version_promoted_keeps_its_images(lab, old, ada):
    old.must(ada, "pulumi stack init prod")
    old.must(ada, "promote --from dev -s prod --yes")
    before = list_history(old.must(ada, "releases -s prod --json"))
    tasks = list_tasks(lab, "prod")
    released_version.consent(ada, "dev", "prod")
    ada.release("v4")

    ada.must("up -s prod --yes")

    assert list_tasks(lab, "prod") == tasks
    assert list_history(ada.must("releases -s prod --json")) == before


def test_a_promotion_that_ci_did_not_commit_can_be_repeated(lab, old, ada):
    runner = ada.clone("runner")
    ada.must("pulumi stack init prod")
    ada.commit()
    runner.pull(ada)
    old.must(runner, "promote --from dev -s prod --yes")
    tasks = list_tasks(lab, "prod")
    released_version.consent(ada, "prod")

    ada.must("promote --from dev -s prod --yes")
    ada.must("up -s prod --yes")

    assert lab.running("prod")["web"] == "v2"
    assert list_tasks(lab, "prod") == tasks


def test_a_rollback_of_the_old_version_does_not_hold(lab, ada):
    released_version.consent(ada, "dev")

    ada.must("up --yes")

    assert lab.running()["web"] == "v3"
    assert list_numbers(ada.must("releases --json"))[:2] == [(4, True), (3, False)]


def test_an_upgrade_does_not_follow_a_moved_tag(lab, ada):
    running = lab.running()
    tasks = lab.tasks("notes_db")
    ada.code("v2")
    released_version.consent(ada, "dev")
    lab.tags["mysql:9"] = "second"

    ada.must("up --yes")

    assert (lab.running(), lab.tasks("notes_db")) == (running, tasks)


def test_a_rollback_takes_a_snapshot_before_the_first_update_of_this_version(ada):
    assert "notes_web: Snapshot before-up-" in ada.must("rollback 1 --yes").text


def test_status_finds_the_release_of_a_stack_without_a_record(ada):
    commit = ada.git("rev-parse", "HEAD~1")[:10]

    assert ada.must("status").stdout.startswith(f"Healthy. Release 2, commit {commit}")
