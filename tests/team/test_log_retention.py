"""Which services log to their hosts' journal, and what a change of that restarts."""

import pytest

from azure_swarm.components.swarm.services import log_retention
from tests.team.lab import FAST, WEB

APP = {"image": "app:1", "deploy": FAST}
RESTARTS = "which restarts these services or runs them again: notes_web."
OWN_DRIVER = """#cloud-config
write_files: [{path: /etc/docker/daemon.json, content: '{"log-driver": "local"}'}]
"""


def list_retained(lab):
    specs = lab.specs()
    return {name for name in specs if log_retention.is_in_use([specs[name]])}


def list_vms(lab):
    return sorted(lab.machines["dev"].all)


@pytest.mark.long
def test_raising_the_version_names_its_restarts_and_keeps_rollbacks(lab):
    own = {**APP, "logging": {"options": {"max-size": "1m"}}}
    ada = lab.start({"web": WEB, "own": own, "exempt": APP})
    ada.set("dev", defaultsVersion="1")
    ada.must("up --yes")
    ada.release("v2")
    assert list_retained(lab) == set()
    undisturbed = (lab.tasks("notes_own"), lab.tasks("notes_exempt"), list_vms(lab))
    ada.set("dev", defaultsVersion="2")
    ada.compose({"web": WEB, "own": own, "exempt": {**APP, "logging": {}}})

    update = ada.must("up --yes")
    rollback = ada.must("rollback 1 --yes")
    repeated = ada.must("up --yes")

    assert RESTARTS in update.text
    assert "log driver" not in rollback.text + repeated.text
    assert (
        lab.tasks("notes_own"),
        lab.tasks("notes_exempt"),
        list_vms(lab),
    ) == undisturbed
    assert (list_retained(lab), lab.running()["web"]) == ({"notes_web"}, "v1")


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
