"""The start period and the hostname that services with data get."""

import re

import pytest
import yaml

from azure_swarm import AccessOptions, Cluster, HostOptions, testing
from azure_swarm.components.swarm.services import hostnames
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.engine_api import Service

SECOND = 10**9
TEST = {"test": "pg_isready"}
DATABASE = {"image": "postgres:17", "volumes": ["data:/data"]}
TIED = {"placement": {"constraints": ["node.labels.storage == true"]}}
HEALTH_CHECKS = {
    "postgres:17": {},
    "checked/postgres:17": {"Interval": 2 * SECOND},
    "patient/postgres:17": {"Interval": 2 * SECOND, "StartPeriod": 3600 * SECOND},
}


@pytest.fixture(autouse=True)
def _read_images(monkeypatch):
    def look_up(images, _access):
        return {
            image: {
                "volumes": [],
                "healthCheck": HEALTH_CHECKS[image],
                "hasTriggers": False,
            }
            for image in HEALTH_CHECKS.keys() & images
        }

    monkeypatch.setattr(image_volumes, "look_up", look_up)


def deploy(folder, keys, **args):
    (folder / "Dockerfile").write_text("FROM postgres:17\nHEALTHCHECK CMD pg_isready")
    file = folder / "compose.yaml"
    content = {
        "services": {"main": DATABASE | keys},
        "volumes": {"data": None},
        "networks": {"outside": {"external": True, "name": "host"}},
    }
    file.write_text(yaml.safe_dump(content))
    args = {
        "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
        "applications": {"app": [str(file)]},
        **args,
    }
    (service,) = testing.deploy(lambda: Cluster("", args)).all("swarm:index:Service")
    return Service(service.inputs["spec"])


def checked(**timings):
    return {"healthcheck": TEST | timings}


def read_start(service):
    """Return the start period and the start interval in seconds; 0 if the spec has none."""
    fields = ("StartPeriod", "StartInterval")
    return tuple(service.health_check.get(field, 0) / SECOND for field in fields)


@pytest.mark.parametrize(
    ("keys", "interval"),
    [
        (checked(), 30),
        (checked(interval="1s"), 1),
        (checked(start_period="30s"), 30),
        (checked(start_period="30s", interval="2s"), 2),
        (checked(start_period="30s", start_interval="3s"), 3),
        (checked(interval="2s") | {"image": "unreadable/postgres:17"}, 2),
        (checked() | {"image": "unreadable/postgres:17"}, 0),
        ({"image": "checked/postgres:17"}, 2),
        ({"build": "."}, 30),
        (checked() | {"restart": "on-failure"}, 30),
    ],
)
def test_a_database_gets_ten_minutes_and_is_probed_as_early_as_before(
    tmp_path, keys, interval
):
    assert read_start(deploy(tmp_path, keys)) == (600, interval)


@pytest.mark.parametrize(
    ("keys", "period"),
    [
        (checked(start_period="15m"), 900),
        ({"image": "patient/postgres:17"}, 0),
        (checked() | {"image": "patient/postgres:17"}, 0),
        ({}, 0),
        ({"image": "checked/postgres:17", "healthcheck": {"disable": True}}, 0),
        (checked(start_period="30s") | {"volumes": []}, 30),
        (checked() | {"deploy": {"mode": "replicated-job"}}, 0),
        (checked() | {"restart": "on-failure", "command": "pg_dump -f /data/a"}, 0),
        (checked() | {"image": "redis:7", "volumes": []}, 0),
        (checked() | {"deploy": {"labels": {"azure-swarm.database": "false"}}}, 0),
    ],
)
def test_other_health_checks_are_unchanged(tmp_path, keys, period):
    assert read_start(deploy(tmp_path, keys)) == (period, 0)


def test_a_newer_engine_keeps_its_five_seconds_during_a_start_period(tmp_path):
    hosts = HostOptions(docker_version="28.5.2")

    service = deploy(tmp_path, checked(start_period="30s"), host_options=hosts)

    assert read_start(service) == (600, 5)


def test_an_engine_before_25_gets_no_start_interval(tmp_path):
    hosts = HostOptions(host_image="debian-12")

    assert read_start(deploy(tmp_path, checked(), host_options=hosts)) == (600, 0)


@pytest.mark.parametrize(
    ("keys", "hostname"),
    [
        ({}, hostnames.make_name("app_main")),
        ({"hostname": "own"}, "own"),
        ({"volumes": []}, None),
        ({"volumes": ["data:/data:ro"]}, None),
        ({"deploy": {**TIED, "replicas": 2}}, None),
        ({"deploy": {"mode": "global"}}, None),
        ({"deploy": {"mode": "replicated-job"}}, None),
        ({"restart": "no"}, None),
        ({"restart": "on-failure"}, hostnames.make_name("app_main")),
        ({"restart": "on-failure", "command": "psql -f seed.sql"}, None),
        ({"networks": ["outside"]}, None),
    ],
)
def test_only_a_single_task_that_writes_to_a_volume_gets_a_name(
    tmp_path, keys, hostname
):
    assert deploy(tmp_path, keys).container.get("Hostname") == hostname


def test_names_are_distinct_dns_labels():
    services = ["a_b-c", "a-b_c", "a_B_c", "a_b_", f"a_{'b' * 61}", f"a_{'b' * 60}c"]

    names = set(map(hostnames.make_name, services))

    assert len(names) == len(services)
    assert all(re.fullmatch("[a-z0-9][a-z0-9-]{0,61}[a-z0-9]", name) for name in names)
