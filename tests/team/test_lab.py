"""The lab deploys, and its doubles fail as Docker and registries do."""

from azure_swarm.engine_api import Service
from tests.team.lab import WEB


def test_plain_pulumi_deploys_from_another_machine(fast_lab):
    database = {"image": "mysql:9", "volumes": ["data:/data"]}
    ada = fast_lab.start({"web": WEB, "db": database}, volumes={"data": None})
    ada.must("up --yes")
    bob = ada.clone("bob")
    bob.code("v2")

    result = bob.pulumi("up -s dev --yes --skip-preview")

    assert result.code == 0
    assert fast_lab.running() == {"web": "v2", "db": "mysql:9=first"}
    assert len(fast_lab.tasks("notes_web")) == 1
    assert (ada.builds, bob.builds) == (["v1"], ["v2"])


def test_a_push_fails_on_a_machine_that_did_not_build_the_image(fast_lab):
    ada = fast_lab.start({"web": WEB})
    ada.must("up --yes")
    fast_lab.registries.delete(Service(fast_lab.specs()["notes_web"]).image)
    ada.pulumi("refresh -s dev --yes")

    result = ada.clone("bob").pulumi("up -s dev --yes --skip-preview")

    assert result.code != 0
    assert "An image does not exist locally" in result.text


def test_a_build_is_deleted_before_its_replacement_fails(fast_lab):
    ada = fast_lab.start({"web": WEB})
    ada.must("up --yes")
    ada.code("typo")

    result = ada.run("up --yes")

    assert result.code != 0
    assert ada.images == {}
    assert fast_lab.running() == {"web": "v1"}


def test_hosts_cannot_start_an_image_that_the_registry_does_not_have(fast_lab):
    ada = fast_lab.start({"web": {"image": f"nginx@sha256:{'1' * 64}"}})

    result = ada.run("up --yes")

    assert "No such image" in result.text
    assert fast_lab.tasks("notes_web") == []
