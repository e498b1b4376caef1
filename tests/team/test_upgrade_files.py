"""A stack of 0.4.0, which has no stored files."""

import pytest

from tests.team import ahead, notes, released_version
from tests.team.ahead import DATABASE, KEYED, PROMOTE, UP, WORKER

# In CI, test_deployed_files.py covers a record without files on the model of Pulumi.
pytestmark = pytest.mark.long

SERVICES = {
    "web": KEYED | {"volumes": ["./site.conf:/site.conf:ro"]},
    # Without a hostname, the upgrade would restart the database.
    "db": DATABASE | {"hostname": "db"},
}


@pytest.fixture
def ada(lab, tmp_path):
    """A checkout whose stack prod 0.4.0 has promoted twice, and then rolled back."""
    old = released_version.ReleasedVersion("edb76f0", tmp_path / "old")
    ada = old.start(
        lab,
        SERVICES,
        files={"site.conf": "a"},
        stacks=ahead.STACKS,
        volumes=notes.VOLUMES,
    )
    for stack in ahead.STACKS:
        ahead.set_key(ada, "first-key", stack)
    for version in ("v1", "v2"):
        ada.code(version)
        ada.commit()
        old.must(ada, "up -s test --yes")
        old.must(ada, PROMOTE)
    old.must(ada, "rollback -s prod --yes")
    released_version.consent(ada, "prod")
    return ada


def test_a_rolled_back_promotion_upgrades_unchanged(lab, ada):
    tasks = ahead.list_tasks(lab)

    upgraded = ada.must(UP)
    assert ahead.list_tasks(lab) == tasks
    assert lab.running("prod")["web"] == "v1"
    assert upgraded.last.startswith("Healthy. Release 1,")
    assert "deployed files" not in upgraded.text


def test_edited_files_are_refused_until_the_deployed_ones_are_stored(lab, ada):
    ada.compose(SERVICES | {"worker": WORKER}, volumes=notes.VOLUMES)
    ada.write("site.conf", "b")
    ada.commit()
    refused = ada.run(UP)
    assert "in compose.yaml, site.conf." in ahead.unwrap(refused.text)
    ahead.restore(ada, refused)
    ada.must(UP)
    ada.git("restore", ".")
    tasks = ahead.list_tasks(lab)
    assert "keeps its deployed files" in ada.must(UP).text
    assert ahead.list_tasks(lab) == tasks
    assert lab.running("prod") == {"web": "v1", "db": "mysql:8.0=first"}
