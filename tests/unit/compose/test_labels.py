"""The labels for schedules and for ranges of replicas."""

import pytest

from azure_swarm import compose
from azure_swarm.compose import __main__ as command_line

_ON = "swarm.cronjob.enable: 'true'"
_NIGHTLY = f"{_ON}, swarm.cronjob.schedule: 0 3 * * *"
_RANGE = "azure-swarm.replicas: 2-20"
_LIMIT = "resources: {limits: {cpus: '0.5'}}"
_IDLE_JOB = {"ReplicatedJob": {"MaxConcurrent": 0, "TotalCompletions": 0}}


def _write(folder, labels, deploy="", other=""):
    file = folder / "compose.yaml"
    keys = f"labels: {{{labels}}}, {deploy}"
    file.write_text(f"services: {{a: {{image: x, deploy: {{{keys}}}}}, {other}}}")
    return file


def _convert(*arguments, **keys):
    file = _write(*arguments, **keys)
    return compose.convert(compose.load([file], "st", environment={}))


@pytest.mark.parametrize("deploy", ["", "replicas: 0", "mode: replicated-job"])
def test_a_scheduled_service_is_a_job_that_is_scaled_to_0(tmp_path, deploy):
    spec = _convert(tmp_path, _NIGHTLY, deploy)

    assert (spec.services["a"]["Mode"], spec.warnings) == (_IDLE_JOB, [])
    assert spec.services["a"]["TaskTemplate"]["RestartPolicy"] == {"Condition": "none"}


def test_a_scheduled_job_keeps_its_own_restart_policy(tmp_path):
    policy = "restart_policy: {condition: on-failure, max_attempts: 2}"

    template = _convert(tmp_path, _NIGHTLY, policy).services["a"]["TaskTemplate"]

    assert template["RestartPolicy"] == {"Condition": "on-failure", "MaxAttempts": 2}


@pytest.mark.parametrize(
    "other",
    ["b: {image: 'localhost/swarm-cronjob:1.14'}", "swarm-cronjob: {image: own}"],
)
def test_beside_swarm_cronjob_a_service_stays_as_it_is(tmp_path, other):
    labels = f"{_ON}, swarm.cronjob.schedule: '@every 5s'"

    spec = _convert(tmp_path, labels, "mode: global", other=other)

    assert (spec.services["a"]["Mode"], spec.warnings) == ({"Global": {}}, [])


@pytest.mark.parametrize(("deploy", "replicas"), [("", 2), ("replicas: 5", 5)])
def test_a_service_starts_with_its_replicas_or_the_lower_number(
    tmp_path, deploy, replicas
):
    labels = f"{_RANGE}, azure-swarm.cpu-target: 50%"

    spec = _convert(tmp_path, labels, f"{_LIMIT}, {deploy}")

    assert spec.services["a"]["Mode"] == {"Replicated": {"Replicas": replicas}}


@pytest.mark.parametrize(
    ("labels", "deploy", "text"),
    [
        (_ON, "", "labels must have swarm.cronjob.schedule beside"),
        (f"{_ON}, swarm.cronjob.schedule: 0 24 * * *", "", "an hour from 0 to 23"),
        (f"{_ON}, swarm.cronjob.schedule: 0 0 30 2 *", "", "a date that exists"),
        (f"{_ON}, swarm.cronjob.schedule: TZ=US/Eastern @daily", "", "'US/Eastern'"),
        (f"{_ON}, swarm.cronjob.schedule: null", "", "expected five fields"),
        (_NIGHTLY, "mode: global", "deploy.mode must be replicated or replicated-job"),
        (_NIGHTLY, "replicas: 1", "deploy.replicas must be 0, since"),
        (f"{_NIGHTLY}, swarm.cronjob.replicas: 0", "", "a number of tasks above 0"),
        (f"{_NIGHTLY}, {_RANGE}", "", "without a schedule; got a schedule"),
        (_RANGE, "mode: global", "got the mode global"),
        (_RANGE, "mode: replicated-job", "got the mode replicated-job"),
        (_RANGE, "replicas: 1", "deploy.replicas must be 2 to 20"),
        ("azure-swarm.replicas: 20-2", "", "such as 2-20, found '20-2'"),
        ("azure-swarm.replicas: 5", "", "such as 2-20, found '5'"),
        (
            "azure-swarm.cpu-target: 50%",
            _LIMIT,
            "must have azure-swarm.replicas beside",
        ),
        (f"{_RANGE}, azure-swarm.cpu-target: 50%", "", "needs deploy.resources.limits"),
        (f"{_RANGE}, azure-swarm.cpu-target: 0.5", _LIMIT, "from 1% to 99%"),
        (
            "azure-swarm.replicas: 0-2, azure-swarm.cpu-target: 5%",
            _LIMIT,
            "that starts at 1 or",
        ),
    ],
)
def test_check_refuses_with_one_sentence(tmp_path, capsys, labels, deploy, text):
    file = _write(tmp_path, labels, deploy)

    status = command_line.main(["check", str(file)])

    (line,) = capsys.readouterr().out.splitlines()
    assert status == 1
    assert line.startswith(f"{file}:1: services.a.deploy.")
    assert text in line


@pytest.mark.parametrize(
    ("labels", "deploy", "text"),
    [
        ("azure-swarm.replica: 2-20", "", "but there is azure-swarm.replicas"),
        ("azure_swarm.cpu_target: 5%", "", "but there is azure-swarm.cpu-target"),
        ("swarm.cronjob.colour: red", "", "there is no such label"),
        ("swarm.cronjob.schedule: '@daily'", "", "the service starts at once"),
        (_NIGHTLY.replace("true", "sure"), "replicas: 0", "enable is not true"),
        (
            f"{_NIGHTLY}, swarm.cronjob.skip-running: false",
            "",
            "a run never starts while",
        ),
        (f"{_NIGHTLY}, swarm.cronjob.query-registry: true", "", "the last deployment"),
        (_NIGHTLY, "update_config: {delay: 1s}", "the service is a job"),
        (_NIGHTLY, "restart_policy: {condition: on-failure}", "forever"),
    ],
)
def test_what_does_not_work_as_it_seems_gets_a_warning(tmp_path, labels, deploy, text):
    (warning,) = _convert(tmp_path, labels, deploy).warnings

    assert text in warning.reason


def test_a_label_on_the_containers_gets_a_warning(tmp_path):
    other = "b: {image: x, labels: [azure-swarm.replicas=2-20]}"

    (warning,) = _convert(tmp_path, "", other=other).warnings

    assert warning.reason == "has no effect: it belongs under deploy.labels"


def test_the_database_label_must_be_true_or_false(tmp_path):
    assert _convert(tmp_path, "azure-swarm.database: false").warnings == []
    with pytest.raises(compose.ComposeError, match="true or false, found 'maybe'"):
        _convert(tmp_path, "azure-swarm.database: maybe")
