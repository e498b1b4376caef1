"""A running service gets our log driver with the next change that restarts its tasks."""

import pytest

from azure_swarm.components.swarm.sites import request_log
from azure_swarm.engine_api import Service, journal
from tests.doubles import swarm_provider

OURS = journal.make_default_driver()
OWN = {"Name": "json-file", "Options": {"max-size": "1m"}}


def make_spec(driver=None, image="web:1", replicas=2):
    logging = {"LogDriver": driver} if driver else {}
    return {
        "TaskTemplate": {"ContainerSpec": {"Image": image}, **logging},
        "Mode": {"Replicated": {"Replicas": replicas}},
    }


def make_request_driver():
    proxy = make_spec()
    request_log.prepare_service(proxy)
    return proxy["TaskTemplate"]["LogDriver"]


@pytest.fixture
def provider():
    created = swarm_provider.SwarmProvider("manager-0")
    created.join_all()
    return created


def deploy(provider, driver=None):
    return provider.create("Service", {"name": "web", "spec": make_spec(driver)})


def list_tasks(provider):
    tasks = provider.swarm.objects.tasks.values()
    return {task["ID"] for task in tasks if task["DesiredState"] == "running"}


def read_driver(provider, resource):
    spec = provider.swarm.objects.stored["services"][resource.id]["Spec"]
    return Service(spec).template.get("LogDriver")


def test_our_driver_alone_is_no_change(provider):
    assert provider.diff(deploy(provider), spec=make_spec(OURS)) == {}


def test_our_driver_waits_until_another_change_restarts_the_tasks(provider):
    resource = deploy(provider)
    before = list_tasks(provider)

    scaled = provider.update(resource, spec=make_spec(OURS, replicas=3))

    assert before < list_tasks(provider)
    assert read_driver(provider, scaled) is None

    changed = make_spec(OURS, "web:2", replicas=3)
    changes = provider.diff(scaled, spec=changed)
    released = provider.update(scaled, spec=changed)

    assert sorted(changes) == [
        "spec.TaskTemplate.ContainerSpec.Image",
        "spec.TaskTemplate.LogDriver",
    ]
    assert read_driver(provider, released) == OURS
    assert provider.diff(released, spec=changed) == {}


@pytest.mark.parametrize(
    ("deployed", "wanted"),
    [
        (None, OWN),
        (None, {"Name": "syslog", "Options": {"syslog-address": "udp://logs:514"}}),
        (None, make_request_driver()),
        (OWN, OURS),
        (make_request_driver(), OURS),
    ],
    ids=["own", "own syslog", "request log", "own removed", "request log removed"],
)
def test_no_other_change_of_the_driver_waits(provider, deployed, wanted):
    resource = deploy(provider, deployed)
    before = list_tasks(provider)

    changes = provider.diff(resource, spec=make_spec(wanted))
    updated = provider.update(resource, spec=make_spec(wanted))

    assert changes
    assert read_driver(provider, updated) == wanted
    assert before.isdisjoint(list_tasks(provider))
