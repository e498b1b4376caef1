"""The advice for a repair ends the problem, and does not release the code of the checkout."""

import base64
import re

import pytest
import yaml

from azure_swarm.engine_api import Service
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes import disk_services
from tests.team import notes, outages, starting_points
from tests.team.lab import WEB
from tests.team.test_restore_together import fill_backups


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    """A checkout whose code is ahead of the stack."""
    ada = fast_lab.start({"web": WEB, "db": notes.DATABASE}, volumes=notes.VOLUMES)
    ada.release("v1")
    ada.code("unreleased")
    ada.commit()
    return ada


@pytest.fixture
def hosts(fast_lab, ada, monkeypatch):
    return outages.Outages(fast_lab, monkeypatch)


def _follow_doctor(ada):
    """Run the command of the first finding, and return the report."""
    report = ada.run("doctor").text
    command = re.search(r"(?m)^ +> azure-swarm (.*)", report)[1]
    ada.must(f"{command} --yes", cloud=None)
    return " ".join(report.split())


def _read_alerts(lab):
    (mount,) = Service(lab.specs()["monitoring_prometheus"]).configs
    config = lab.machines["dev"].swarm.objects.stored["configs"][mount["ConfigID"]]
    groups = yaml.safe_load(base64.b64decode(config["Spec"]["Data"]))["groups"]
    return {rule["alert"]: rule for rule in groups[0]["rules"]}


@pytest.mark.long
def test_the_alert_for_a_full_data_disk_leads_to_a_repair(fast_lab, ada, hosts):
    ada.set("dev", monitoring="true")
    ada.must("up --keep-images --yes")
    advice = _read_alerts(fast_lab)["DataDiskFull"]["annotations"]["description"]
    hosts.fill_disk()

    result = ada.run(re.search(r"'azure-swarm (.*?)'", advice)[1])

    assert "storageDiskGib" in result.text
    assert "azure-swarm up --keep-images" in result.text


@pytest.mark.long
def test_another_restart_ends_the_pause_of_a_failed_restart(fast_lab, ada, hosts):
    fast_lab.fails = lambda container: "mysql" in container["Image"]
    assert ada.run("restart db --yes").code
    fast_lab.fails = lambda _container: False
    hosts.settle()

    _follow_doctor(ada)

    ada.must("doctor")
    assert fast_lab.running()["web"] == "v1"


@pytest.mark.usefixtures("hosts")
def test_a_service_that_a_killed_restore_has_paused_is_resumed(
    fast_lab, ada, monkeypatch
):
    async def die(*_arguments):
        raise kit.ResourceError("Killed.")

    ada.must("backup")
    fill_backups(fast_lab.machines["dev"].volumes)
    with monkeypatch.context() as patch:
        patch.setattr(disk_services, "resume", die)
        ada.run("restore data --yes")

    report = _follow_doctor(ada)

    assert fast_lab.running()["web"] == "v1"
    assert fast_lab.tasks("notes_db")
    assert "Repeat an interrupted 'restore' instead" in report
