"""A machine with another image cache or another backend changes nothing by accident."""

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.operate.deployment import repairs
from tests.team.lab import WEB

NIGHTLY = f"pulumi refresh --preview-only --expect-no-changes {repairs.EXCLUDE_BUILDS}"


@pytest.mark.long
def test_an_empty_image_cache_is_no_drift(lab):
    ada = lab.start({"web": WEB})
    ada.must("up --yes")
    tasks = lab.tasks("notes_web")
    runner = ada.clone("runner")

    runner.must("refresh --yes")
    runner.must(NIGHTLY)
    runner.must("up --yes")

    assert runner.builds == []
    assert lab.tasks("notes_web") == tasks


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_another_machine_rebuilds_an_image_that_the_registry_has_lost(kind, request):
    lab = request.getfixturevalue(kind)
    ada = lab.start({"web": WEB})
    ada.must("up --yes")
    lab.registries.delete(Service(lab.specs()["notes_web"]).image)
    runner = ada.clone("runner")

    runner.must("refresh --yes")
    runner.must("up --yes")

    assert runner.builds == ["v1"]
    assert lab.registries.find_digest(Service(lab.specs()["notes_web"]).image)


@pytest.mark.long
def test_a_clone_finds_the_backend_that_the_first_up_recorded(fast_lab):
    ada = fast_lab.start({"web": WEB}, stacks=())
    ada.variables["PULUMI_BACKEND_URL"] = "azblob://pulumi?storage_account=team"
    ada.must("up --yes")
    ada.commit()
    bob = ada.clone("bob")
    bob.variables["PULUMI_BACKEND_URL"] = ""

    assert "Nothing changed." in bob.must("up --yes").text


def test_another_login_gets_no_second_state_until_it_asks_for_one(lab, tmp_path):
    other = tmp_path / "other"
    other.mkdir()
    bob = lab.start({"web": WEB}).clone("bob")
    bob.variables["PULUMI_BACKEND_URL"] = ""
    bob.must(f"pulumi login file://{other}")

    refused = bob.run("up --yes")

    assert refused.code == 1
    assert f"the backend file://{other} (from 'pulumi login')" in refused.last
    assert not list(other.rglob("dev.json"))
    advice = refused.last.split("'")[-2]
    bob.must(advice.removeprefix("azure-swarm "), cloud=None)
    assert list(other.rglob("dev.json"))
