"""Which changes of a build context or of a tag count as a new source."""

import pytest

from tests import variations
from tests.team import notes
from tests.team.lab import FAST, WEB

APP = {"image": "app:1", "deploy": FAST}


@pytest.mark.parametrize("owner", variations.first(["ada", "bob"]))
def test_untracked_files_do_not_end_a_rollback(fast_lab, owner):
    ada = fast_lab.start({"web": WEB}, {".gitignore": "cache/\n"})
    if owner == "ada":
        ada.write("web/cache/pages/index.html", "local")
    notes.release(ada, "v1", "v2")
    ada.must("rollback --yes")
    bob = ada.clone("bob")
    if owner == "bob":
        bob.write("web/debug.txt", "local")

    bob.must("up --yes")
    held = fast_lab.running()
    bob.release("v3")

    assert held == {"web": "v1"}
    assert fast_lab.running() == {"web": "v3"}


@pytest.mark.long
def test_a_compose_file_in_the_build_context_does_not_end_a_rollback(fast_lab):
    web = {**WEB, "build": "."}
    ada = fast_lab.start({"web": web}, notes.make_context("."))
    ada.must("up --yes")
    ada.write("version", "v2")
    ada.must("up --yes")
    ada.must("rollback --yes")
    ada.compose({"web": web, "app": APP})

    ada.must("up --yes")

    assert fast_lab.running() == {"web": "v1", "app": "app:1=first"}


@pytest.mark.long
def test_excluding_untracked_files_as_advised_makes_machines_agree(fast_lab):
    ada = fast_lab.start({"web": WEB}, {".gitignore": "cache/\n"})
    ada.write("web/Dockerfile", "FROM scratch\nCOPY . /\n")
    ada.write("web/cache/pages/index.html", "local")
    warned = ada.must("up --yes")
    ada.write("web/.dockerignore", "cache\n")
    ada.commit()

    advised = ada.must("up --yes")
    ada.clone("bob").must("up --yes")

    assert "files that git does not track: cache. " in warned.text
    assert "git does not track" not in advised.text
    assert notes.list_numbers(ada) == ["2 runs", 1]


def test_a_lost_service_returns_with_its_recorded_digest(fast_lab):
    ada = fast_lab.start({"db": notes.DATABASE}, volumes=notes.VOLUMES)
    ada.must("up --yes")
    fast_lab.tags["mysql:9"] = "second"
    objects = fast_lab.machines["dev"].swarm.objects
    objects.stored["services"].clear()
    objects.tasks.clear()
    ada.must("refresh --yes")

    ada.must("up --yes")

    assert fast_lab.running() == {"db": "mysql:9=first"}


@pytest.mark.long
@pytest.mark.parametrize(
    ("resolution", "option", "expected"),
    [
        ("auto", "", "first"),
        ("auto", "--pull", "second"),
        ("always", "", "second"),
        ("always", "--keep-images", "first"),
    ],
)
def test_a_replaced_service_follows_its_tag_only_if_an_update_would(
    fast_lab, resolution, option, expected
):
    ada = fast_lab.start({"app": APP})
    ada.set("dev", resolveImage=resolution)
    ada.must("up --yes")
    fast_lab.tags["app:1"] = "second"
    ada.compose({"app": {**APP, "deploy": {**FAST, "mode": "global"}}})

    ada.must(f"up --yes {option}")

    assert fast_lab.running() == {"app": f"app:1={expected}"}


@pytest.mark.long
@pytest.mark.parametrize(
    ("kind", "settings", "up"),
    [
        ("fast_lab", {}, "up --yes --pull"),
        ("fast_lab", {"resolveImage": "always"}, "up --yes"),
        ("fast_lab", {"mirroredImages": ["*"]}, "up --yes --pull"),
        ("lab", {}, "up --yes --pull"),
    ],
)
def test_a_fix_under_the_same_tag_ends_a_rollback(request, kind, settings, up):
    lab = request.getfixturevalue(kind)
    ada = lab.start({"app": APP})
    ada.set("dev", **settings)
    ada.must(up)
    lab.tags["app:1"] = "bad"
    ada.must(up)
    ada.must("rollback --yes")
    unchanged = ada.must(up)
    held = lab.running()
    lab.tags["app:1"] = "fixed"

    fixed = ada.must(up)
    ada.must("up --yes")

    assert held == {"app": "app:1=first"}
    assert "stays rolled back" in unchanged.text
    assert lab.running() == {"app": "app:1=fixed"}
    assert "The rollback of service 'notes_app' ends" in fixed.text
    ada.must("pulumi preview --expect-no-changes")
