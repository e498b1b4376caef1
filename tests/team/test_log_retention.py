"""Which services log to their hosts' journal, and what a change of that restarts."""

import pytest

from azure_swarm.components.swarm.services import log_retention
from tests.team import released_version
from tests.team.lab import FAST, WEB

APP = {"image": "app:1", "deploy": FAST}
RESTARTS = "which restarts these services or runs them again: notes_web."
OWN_DRIVER = """#cloud-config
write_files: [{path: /etc/docker/daemon.json, content: '{"log-driver": "local"}'}]
"""


def list_retained(lab):
    specs = lab.specs()
    return {name for name in specs if log_retention.is_in_use([specs[name]])}


def list_swarm_hosts(lab):
    return sorted(name for name in lab.machines["dev"].all if "jump" not in name)


@pytest.mark.long
def test_a_service_of_0_5_0_gets_the_driver_with_its_next_release(lab, tmp_path):
    old = released_version.ReleasedVersion("b4495a7", tmp_path / "old")
    own = {**APP, "logging": {"options": {"max-size": "1m"}}}
    ada = old.start(lab, {"web": WEB, "own": own, "unchanged": APP})
    ada.set("dev", defaultsVersion=1)
    old.must(ada, "up --yes")
    ada.code("v2")
    ada.commit()
    old.must(ada, "up --yes")
    tasks = lab.tasks("notes_web")
    undisturbed = (
        lab.tasks("notes_own"),
        lab.tasks("notes_unchanged"),
        list_swarm_hosts(lab),
    )
    released_version.consent(ada, "dev")

    ada.must("up --yes")
    assert (list_retained(lab), lab.tasks("notes_web")) == (set(), tasks)

    ada.must("rollback 1 --yes")
    ada.must("up --yes")
    assert lab.running()["web"] == "v1"

    ada.release("v3")
    assert list_retained(lab) == {"notes_web"}
    assert (
        lab.tasks("notes_own"),
        lab.tasks("notes_unchanged"),
        list_swarm_hosts(lab),
    ) == undisturbed


@pytest.mark.long
def test_a_log_driver_in_the_host_config_takes_precedence(lab):
    ada = lab.start({"web": WEB}, {"deploy/hosts.yaml": OWN_DRIVER})
    assert "log driver" not in ada.must("up --yes").text
    assert list_retained(lab) == {"notes_web"}
    ada.set("dev", hostConfig="hosts.yaml")

    update = ada.must("up --yes")

    assert "hostConfig now configures Docker's logs" in update.text
    assert RESTARTS in update.text
    assert list_retained(lab) == set()
