"""What only `migrations` can tell about a stack that a released version has deployed."""

import pytest

from tests.team import proxy, released_version
from tests.team.lab import FAST
from tests.upgrade import team as recorded_team


def make_site(port):
    labels = {
        "traefik.http.routers.web.rule": "Host(`web.acme.com`)",
        "traefik.http.services.web.loadbalancer.server.port": str(port),
    }
    return {"web": {"build": "web", "labels": labels, "deploy": FAST}}


@pytest.mark.long
def test_a_kept_image_of_0_3_0_keeps_its_backend_port(lab, tmp_path):
    old = released_version.ReleasedVersion("b2562df", tmp_path / "old")
    ada = old.start(lab, make_site(80))
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.code("v1")
    ada.commit()
    old.must(ada, "up --yes")
    released_version.consent(ada, "dev")
    ada.compose(make_site(81))

    ada.must("up --keep-images --use-checkout --yes")

    assert proxy.request(lab, "https://web.acme.com")[0] == "notes_web:80"


@pytest.mark.long
def test_one_application_is_released_after_an_update_that_releases_nothing(lab):
    bob = recorded_team.restore("b4495a7/team", lab)
    tasks = lab.tasks("notes_web", "test")
    bob.code("v5")
    refused = bob.run("up notes -s test --yes")

    bob.must("up --keep-images -s test --yes")
    assert lab.tasks("notes_web", "test") == tasks
    bob.must("up notes -s test --yes")

    assert "run 'azure-swarm up --keep-images -s test" in refused.text
    assert lab.running("test")["web"] == "v5"
