"""`status` and `doctor` report a failed release that is still deployed."""

import dataclasses

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.operate.health import (
    doctor,
    failed_releases,
    reports,
    status,
    verdicts,
)
from tests.unit.operate import samples

_GOOD = samples.make_spec()
_BAD = Service(_GOOD).copy_with("ContainerSpec", {"Image": "web@sha256:bad"})
_ROLLBACK = "./azure-swarm rollback"


def _observe(update, incomplete, ended="failed", spec=_BAD, previous=_GOOD):
    """Return a service whose old task still serves, and whose new tasks keep ending."""
    service = samples.make_service(
        spec, PreviousSpec=previous, UpdateStatus={"State": update}
    )
    new = [
        samples.make_task(ended, number, Spec=spec["TaskTemplate"])
        for number in (57, 58, 59)
    ]
    desired = samples.make_observation().desired
    return samples.make_observation(
        desired=dataclasses.replace(desired, incomplete=incomplete),
        swarm=samples.make_swarm(services=[service], tasks=[samples.make_task(), *new]),
        logs={"task-59": ["Parse error"]},
    )


@pytest.mark.parametrize(
    "observation",
    [
        _observe("paused", ["shop_web"], "complete"),
        _observe("paused", []),
        _observe("paused", ["shop_web"], previous=_BAD),
        _observe("completed", ["shop_web"]),
    ],
    ids=["unhealthy", "killed up", "repeated up", "late crash"],
)
def test_status_fails_and_the_only_advice_is_a_rollback(observation):
    outputs = status.make_status("dev", {})

    (finding,) = doctor.examine(observation)

    assert (finding.command, finding.lines) == (_ROLLBACK, ("Parse error",))
    assert reports.get_exit_code(observation) == 1
    assert verdicts.make(observation).make_text().endswith(f"\n> {_ROLLBACK}")
    assert status.make_report(outputs, observation)["failed"] == ["shop_web"]


@pytest.mark.parametrize(
    "observation",
    [
        _observe("completed", ["shop_web"], spec=_GOOD, previous=_BAD),
        _observe("rollback_completed", ["shop_web"], spec=_GOOD, previous=None),
        _observe("paused", [], spec=Service(_GOOD).copy_with("ForceUpdate", 1)),
        _observe("updating", []),
        _observe("", ["shop_web"], spec=_BAD | {"Mode": {"ReplicatedJob": {}}}),
    ],
    ids=["restored", "rolled back", "failed restart", "in progress", "job"],
)
def test_other_failures_are_not_failed_releases(observation):
    assert failed_releases.list_names(observation) == []


def test_the_rollback_of_a_database_names_it_and_has_a_warning():
    spec = _BAD | {"Labels": {"azure-swarm.database": "true"}}

    (finding,) = doctor.examine(_observe("paused", [], spec=spec))

    assert finding.command == "./azure-swarm rollback --service shop_web"
    assert "check that the older image can read its data" in finding.why
