"""The dashboard's usage and requests."""

import asyncio
import dataclasses
import json

import pytest

from azure_swarm.operate.health import monitoring_api, observations
from azure_swarm.operate.page import traffic, usage
from azure_swarm.providers import kit
from tests.unit.operate import samples

CREATED = "2027-01-01 00:00:00 +0000 UTC"
START = 1_798_761_600
INFO = {"NCPU": 2, "MemTotal": 4000}


class Hosts:
    """Responds to each command with the host's output, or fails without one."""

    def __init__(self, **outputs):
        self._outputs = outputs

    async def run(self, host, _command, **_options):
        if host not in self._outputs:
            raise kit.ResourceError("It is down.")
        return self._outputs[host]


def make_task(container, seconds, cpu_seconds):
    return f"{container} shop_web {START + seconds} {cpu_seconds} 100 900 {CREATED}\n"


def test_cpu_is_that_since_the_last_measurement_and_a_failed_host_is_left_out():
    hosts = [observations.Host(name, INFO) for name in ("a", "b", "lost")]
    observation = dataclasses.replace(samples.make_observation(), hosts=hosts)
    meter = usage.Meter()

    first = asyncio.run(
        meter.measure(Hosts(a=make_task("1", 90, 80), b=""), observation)
    )
    later = Hosts(a=make_task("1", 100, 82), b=make_task("new", 100, 50))
    second = asyncio.run(meter.measure(later, observation))

    assert first["services"] == {"shop_web": {"cpus": None, "memory": 100}}
    # 2 s in the last 10 s, and 50 s in the 100 s since the new task's creation.
    assert second["services"] == {"shop_web": {"cpus": 0.7, "memory": 200}}
    assert second["hosts"].keys() == {"a", "b"}
    assert second["hosts"]["a"] == {
        "cpus": 0.2,
        "memory": 100,
        "all_cpus": 2,
        "all_memory": 4000,
    }


def read_traffic(hosts, *services):
    listed = [{"ID": name, "Spec": {"Name": name}} for name in services]
    task = samples.make_task(ServiceID=monitoring_api.PROMETHEUS)
    swarm = samples.make_swarm(services=listed, tasks=[task])
    return asyncio.run(traffic.read(hosts, samples.make_observation(swarm=swarm)))


def test_a_site_has_its_series_without_the_values_that_json_does_not_have():
    metric = {"__name__": "azure_swarm:site_duration_seconds:p95", "site": "shop"}
    series = {"metric": metric, "values": [[30, "NaN"], [60, "0.25"]]}
    hosts = Hosts(**{"worker-0": json.dumps({"data": {"result": [series]}})})

    found = read_traffic(hosts, "sites_proxy", monitoring_api.PROMETHEUS)

    assert found["sites"] == {
        "shop": {"requests": [], "errors": [], "durations": [(60, 0.25)]}
    }


@pytest.mark.parametrize(
    ("services", "expected"),
    [
        ([], None),
        (
            ["sites_proxy"],
            {"note": "The charts need monitoring (docs/monitoring.md)."},
        ),
        (
            ["sites_proxy", monitoring_api.PROMETHEUS],
            {"note": "Prometheus did not respond. It is down."},
        ),
    ],
)
def test_missing_charts_are_explained(services, expected):
    assert read_traffic(Hosts(), *services) == expected
