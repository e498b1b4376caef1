"""Who starts a labelled service, as a stack gains and loses swarm-cronjob."""

import json

import pytest

from tests.edits.small_stack import SmallStack

_LABELS = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "0 3 * * *"}
_JOB = {"image": "localhost/job:1", "deploy": {"replicas": 0, "labels": _LABELS}}
_CRONJOB = {"image": "localhost/swarm-cronjob:1"}


@pytest.fixture
def stack(tmp_path):
    with SmallStack(tmp_path).open() as opened:
        yield opened


def _declare(stack, folder, **applications):
    for name, service in applications.items():
        (folder / f"{name}.yaml").write_text(json.dumps({"services": {"it": service}}))
    files = [f"{name}={folder / name}.yaml" for name in applications]
    stack.configure(applications=files)


def _list_services(result):
    assert not result.error, result.error
    changed = [urn for urn in result.changes if "swarm:index:Service::" in urn]
    return sorted({urn.rpartition("::")[2] for urn in changed})


@pytest.mark.long
def test_the_managers_take_a_schedule_over_only_when_they_are_told(stack, tmp_path):
    _declare(stack, tmp_path, job=_JOB, cron=_CRONJOB)
    first = stack.project._run("up", "--yes", "--skip-preview").stdout
    assert "swarm-cronjob starts job_it. If you remove swarm-cronjob" in first

    _declare(stack, tmp_path, job=_JOB)
    removed = stack.project._run("preview").stdout
    assert "cannot change its mode from Replicated to ReplicatedJob" in removed

    # So it is if swarm-cronjob was deployed by other means.
    state = stack.project.save().state
    resources = state["deployment"]["resources"]
    resources[:] = [each for each in resources if not each["urn"].endswith("cron_it")]
    stack.project._run("stack", "import", data=json.dumps(state))
    assert _list_services(stack.project.preview()) == []

    handed = _JOB | {"deploy": _JOB["deploy"] | {"mode": "replicated-job"}}
    _declare(stack, tmp_path, job=handed)
    told = stack.project._run("preview").stdout
    assert "would duplicate or abort its runs. Remove service 'cron_it'" in told
