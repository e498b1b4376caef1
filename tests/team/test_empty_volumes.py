"""A volume that a host reports as empty pins its service, but does not block a change."""

import functools
import re

import pytest

from azure_swarm.engine_api import constraints
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.team import outages
from tests.team.data_story import LARGER, ON_WORKER, UP, Story, service

_AT_RISK = "Backups do not include"
_THREE = {"replicas": 3}


def _make_cache(deploy):
    return service(image="redis:7", deploy=deploy)


def _start(lab, deploy=ON_WORKER, workers="2"):
    """Deploy a cache that has not written to the VOLUME of its image."""
    lab.image_volumes["redis:7"] = ["/data"]
    story = Story(lab, {"workers": workers}, web=service())
    story.volumes.unwritten.add("/data")
    story.first = story.up(cache=_make_cache(deploy))
    return story


def _list_hosts(story):
    return [host for host, _ in story.volumes.list_running("notes_cache")]


def _find_pin(story):
    return constraints.find_pin(story.lab.specs()["notes_cache"])


def _follow_advice(story, text, deploy=ON_WORKER):
    advice = r"add '(\S+): (\S+)' to the service's deploy.labels"
    labels = dict(re.findall(advice, " ".join(text.split())))
    story.edit(cache=_make_cache(deploy | {"labels": labels}))
    return story.ada.run(UP)


@pytest.mark.parametrize("workers", ["2", pytest.param("1", marks=pytest.mark.long)])
def test_a_service_with_an_empty_volume_is_pinned_to_a_new_host(fast_lab, workers):
    story = _start(fast_lab, workers=workers)
    before = _list_hosts(story)
    assert _AT_RISK not in story.ada.run("doctor").text

    story.ada.set("dev", workerSize=LARGER)
    story.up()

    assert _list_hosts(story) == [_find_pin(story)] != before


def test_files_that_are_saved_at_shutdown_keep_their_host_and_service(fast_lab):
    story = _start(fast_lab, workers="1")
    before = _list_hosts(story)
    story.volumes.unwritten.clear()
    saved_row = story.volumes.last_row + 1

    story.ada.set("dev", workerSize=LARGER)
    result = story.ada.run(UP)

    assert result.code != 0
    assert _list_hosts(story) == before
    assert saved_row in story.read(name="cache")
    assert "ephemeral: /data" in " ".join(story.ada.run("doctor").text.split())
    assert _follow_advice(story, result.text).code == 0
    assert _list_hosts(story) not in ([], before)


def test_an_empty_volume_keeps_the_host_that_a_job_is_pinned_to(fast_lab):
    story = _start(fast_lab)
    cache = service("shared:/data", deploy=ON_WORKER)
    job = cache | {"deploy": ON_WORKER | {"mode": "replicated-job"}}
    story.up(cache=cache)
    story.up(migrate=job | {"entrypoint": ["exit 0"]})
    story.ada.set("dev", workerSize=LARGER)
    assert "has volume 'notes_shared'" in story.refuse()

    story.ada.set("dev", workerSize=None)
    story.up(cache=service())
    story.ada.set("dev", workerSize=LARGER)
    assert "'notes_migrate' has volume 'notes_shared'" in story.refuse()


@pytest.mark.long
def test_recover_fails_while_a_pin_fits_no_host(fast_lab):
    story = _start(fast_lab)
    client = SwarmClient(fast_lab.machines["dev"], list(fast_lab.machines["dev"].all))
    pin = functools.partial(constraints.pin, host="gone")
    services = fast_lab.wait_for(client.request("GET", "/services"))
    ids = {item["Spec"]["Name"]: item["ID"] for item in services}
    fast_lab.wait_for(client.change(f"/services/{ids['notes_cache']}", pin))

    result = story.ada.run("recover --yes")

    assert result.code != 0
    assert "no running task after 180 s: notes_cache" in result.text


@pytest.mark.long
def test_an_empty_volume_blocks_neither_scaling_nor_the_next_host(fast_lab):
    story = _start(fast_lab, {}, workers="1")

    story.up(cache=_make_cache(_THREE))
    story.ada.set("dev", workerSize=LARGER)
    story.up()

    assert len(_list_hosts(story)) == 3
    assert _AT_RISK not in story.ada.run("doctor").text


@pytest.mark.long
def test_a_volume_with_files_blocks_scaling_until_it_is_ephemeral(fast_lab):
    story = _start(fast_lab, {}, workers="0")
    story.volumes.put_on_disk("notes_cache.data")

    refusal = story.refuse(cache=_make_cache(_THREE))

    assert _follow_advice(story, refusal, _THREE).code == 0
    assert len(_list_hosts(story)) == 3


@pytest.mark.long
def test_the_label_frees_a_service_whose_host_is_down(fast_lab, monkeypatch):
    story = _start(fast_lab)
    (host,) = _list_hosts(story)
    outages.Outages(fast_lab, monkeypatch).lose_zone(host.rpartition("-")[0])
    assert _list_hosts(story) == []

    result = _follow_advice(story, story.first.partition("cannot fail over")[2])

    assert len(_list_hosts(story)) == 1, result.text
    assert _find_pin(story) == ""


@pytest.mark.long
def test_an_unreachable_volume_blocks_a_new_host_until_it_is_ephemeral(
    fast_lab, monkeypatch
):
    story = _start(fast_lab)
    outages.Outages(fast_lab, monkeypatch).hang(_find_pin(story).rpartition("-")[0])
    story.ada.set("dev", workerSize=LARGER)

    result = _follow_advice(story, story.refuse())

    assert len(_list_hosts(story)) == 1, result.text


@pytest.mark.long
def test_doctor_reports_anonymous_volumes_once_they_have_files(fast_lab):
    story = _start(fast_lab, _THREE)
    assert _AT_RISK not in story.ada.run("doctor").text

    story.volumes.unwritten.clear()
    story.volumes.write_rows()

    assert _AT_RISK in story.ada.run("doctor").text
