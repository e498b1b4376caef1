"""A host that stays in the swarm gives up its tasks only when another host runs them."""

import asyncio
from unittest import mock

import pytest

from azure_swarm.components.swarm import applications
from tests import variations
from tests.team import outages
from tests.team.data_story import ON_WORKER, Story, service

_ROLLING = {"replicas": 2, "update_config": {"order": "start-first", "monitor": "1s"}}
_WEB = {"tier": "web"}
_ON_LABEL = {"placement": {"constraints": ["node.labels.tier == web"]}}


def _count_tasks(lab):
    """Let new hosts boot slowly. Return a list of the number of web tasks after each change."""
    machines = lab.machines["dev"]
    boot = machines.boot
    changed = machines.changed
    counts = []

    def boot_slowly(name, *arguments, **options):
        booted = boot(name, *arguments, **options)
        machines.all[name].booted_at = asyncio.get_running_loop().time() + 90
        return booted

    def count(what):
        counts.append(len(lab.tasks("notes_web")))
        return changed(what)

    machines.boot = boot_slowly
    machines.changed = count
    return counts


def test_a_worker_is_drained_after_its_substitute_has_joined(fast_lab):
    story = Story(fast_lab, {"workers": "1"}, web=service(deploy=_ROLLING | ON_WORKER))
    counts = _count_tasks(fast_lab)

    story.ada.set("dev", workers="2", drainedHosts=["worker-0"])
    story.up()
    story.ada.set("dev", drainedHosts=["worker-1"])
    story.up()

    assert min(counts) == 2


@pytest.mark.long
def test_a_manager_is_drained_only_once_another_host_is_active(fast_lab):
    story = Story(
        fast_lab, {"hostLabels": {"manager-0": _WEB}}, web=service(deploy=_ROLLING)
    )
    counts = _count_tasks(fast_lab)

    story.ada.set("dev", workers="1", drainedHosts=["manager-0"])
    assert "drain in a second update" in story.refuse()
    story.ada.set("dev", drainedHosts=None)
    story.up()
    story.ada.set("dev", workers="2", drainedHosts=["manager-0"])
    story.up()

    assert min(counts) == 2


def test_a_label_leaves_its_host_only_after_the_tasks(fast_lab):
    settings = {"workers": "1", "hostLabels": {"worker-0": _WEB}}
    story = Story(fast_lab, settings, web=service(deploy=_ROLLING | _ON_LABEL))
    counts = _count_tasks(fast_lab)

    story.ada.set("dev", workers="2", hostLabels={"worker-1": _WEB})
    assert "stop all tasks of service 'notes_web'" in story.refuse()
    both = {"worker-0": _WEB, "worker-1": _WEB}
    story.ada.set("dev", hostLabels=both, drainedHosts=["worker-0"])
    story.up()
    story.ada.set("dev", hostLabels={"worker-1": _WEB}, drainedHosts=None)
    story.up()

    assert min(counts) == 2


@pytest.mark.long
def test_a_label_may_leave_a_removed_service_and_a_task_that_stops_first(fast_lab):
    story = Story(
        fast_lab,
        {"workers": "1", "hostLabels": {"worker-0": _WEB}},
        web=service(deploy=_ROLLING | _ON_LABEL),
        single=service(deploy=_ON_LABEL),
    )

    story.ada.set("dev", hostLabels={"manager-0": _WEB})

    assert "stop all tasks of service 'notes_single'" in story.up(web=None)


@pytest.mark.long
@pytest.mark.parametrize(
    ("constraint", "change"),
    [
        (
            "node.labels.tier == web",
            {"hostLabels": {"manager-0": _WEB, "worker-0": _WEB}},
        ),
        ("node.role == manager", {"managers": "3"}),
    ],
)
def test_a_substitute_must_already_suit_the_services_of_a_manager(
    fast_lab, constraint, change
):
    web = service(deploy=_ROLLING | {"placement": {"constraints": [constraint]}})
    story = Story(
        fast_lab, {"workers": "1", "hostLabels": {"manager-0": _WEB}}, web=web
    )

    story.ada.set("dev", drainedHosts=["manager-0"], **change)

    assert "drain in a second update" in story.refuse()


@pytest.mark.long
def test_components_without_a_cluster_keep_the_last_host_of_a_service(fast_lab):
    story = Story(fast_lab, {"workers": "1"}, web=service(deploy=ON_WORKER))
    story.ada.set("dev", workers="0")

    # Only `Cluster` runs this check.
    with mock.patch.object(applications.Applications, "check_fit"):
        assert "would have no host left" in story.refuse()
        story.up(web=service())


@pytest.mark.long
def test_a_service_that_avoids_the_storage_host_is_not_evicted(fast_lab):
    placement = {"constraints": ["node.labels.storage != true"]}
    web = service(deploy=_ROLLING | {"placement": placement})
    story = Story(fast_lab, {"workers": "1", "storageHost": "manager-0"}, web=web)

    story.ada.set("dev", storageHost="worker-0")

    assert "stop all tasks of service 'notes_web'" in story.refuse()


def test_the_storage_manager_is_drained_only_after_its_successor_has_joined(fast_lab):
    story = Story(fast_lab, {"workers": "1"}, db=service("data:/data"))

    story.ada.set(
        "dev", workers="2", storageHost="worker-1", drainedHosts=["manager-0"]
    )
    assert "drain in a second update" in story.refuse()

    story.ada.set("dev", workers="1", storageHost="worker-0")
    with story.keeping():
        story.up()


@pytest.mark.parametrize(
    ("web", "is_refused"),
    variations.first(
        [
            (service(deploy=ON_WORKER), True),
            (service(ports=["80:80"]), True),
            (service(), False),
        ]
    ),
)
def test_the_last_working_worker_stays_if_a_service_needs_it(
    fast_lab, monkeypatch, web, is_refused
):
    story = Story(fast_lab, {"workers": "2"}, web=web)
    hosts = outages.Outages(fast_lab, monkeypatch)
    hosts.hang("worker-0")
    hosts.settle()
    story.ada.set("dev", workers="1")

    result = story.ada.run("up --yes")

    assert ("was not drained" in result.text) == is_refused
    assert fast_lab.tasks("notes_web")


@pytest.mark.long
def test_a_global_site_and_a_service_that_excludes_a_name_keep_their_last_host(
    fast_lab,
):
    proxy = service(ports=["80:80"], deploy=ON_WORKER | {"mode": "global"})
    story = Story(fast_lab, {"workers": "1"}, proxy=proxy)
    (manager,) = [name for name in fast_lab.machines["dev"].all if "manager" in name]
    placement = {"constraints": [f"node.hostname != {manager}"]}
    story.up(web=service(deploy={"placement": placement}))
    story.ada.set("dev", workers="0")

    assert "'notes_proxy' would have no host left" in story.refuse()
    assert "'notes_web' would have no host left" in story.refuse(proxy=None)
