"""A stack of 0.4.0, which has no stored files, and a colleague who still runs that version."""

import pytest

from tests.team import ahead, notes, released_version
from tests.team.ahead import DATABASE, KEYED, PROMOTE, UP, WORKER

# In CI, test_deployed_files.py covers a record without files on the model of Pulumi.
pytestmark = pytest.mark.long

SERVICES = {"web": KEYED | {"volumes": ["./site.conf:/site.conf:ro"]}, "db": DATABASE}


def test_a_rolled_back_promotion_upgrades_unchanged_and_survives_the_old_version(
    lab, tmp_path
):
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
    tasks = ahead.list_tasks(lab)

    upgraded = ada.must(UP)
    assert ahead.list_tasks(lab) == tasks
    assert upgraded.last.startswith("Healthy. Release 1,")
    assert "deployed files" not in upgraded.text

    # The old version drops the stored files, and keeps the rollback and the promotion.
    bob = ada.clone("bob")
    old.must(bob, UP)
    assert ahead.list_tasks(lab) == tasks
    assert lab.running("prod")["web"] == "v1"

    ada.compose(SERVICES | {"worker": WORKER}, volumes=notes.VOLUMES)
    ada.write("site.conf", "b")
    ada.set("prod", defaultsVersion=3)
    ada.commit()
    refused = ada.run(UP)
    assert "in compose.yaml, site.conf." in ahead.unwrap(refused.text)
    ahead.restore(ada, refused)
    ada.must(UP)
    ada.git("restore", ".")
    tasks = ahead.list_tasks(lab)
    assert "keeps its deployed files" in ada.must(UP).text

    bob.pull(ada)
    assert "defaultsVersion" in old.run(bob, UP).text
    old.must(bob, "status -s prod")
    assert ahead.list_tasks(lab) == tasks
    assert lab.running("prod") == {"web": "v1", "db": "mysql:8.0=first"}
