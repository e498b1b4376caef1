"""How failures are explained: by the log of the node's engine, and by that of a task."""

import pytest

from azure_swarm.engine_api import rollout_status
from azure_swarm.providers.swarm.services import explanations
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.doubles import swarm_provider, virtual_time

_LINE = (
    'time="2026-11-25T05:02:51Z" level=error msg="pulling image failed" error={} '
    "module=node/agent/taskmanager node.id=n task.id=t1"
)
_FULL = '"write /var/lib/docker/tmp/GetImageBlob1: no space left on device"'


def _make_task(node_id, error):
    return {
        "ID": "t1",
        "NodeID": node_id,
        "Status": {"State": "rejected", "Err": error},
    }


def _quote(provider, task):
    return virtual_time.run(
        explanations.quote_pull_error(
            SwarmClient(provider.machines, provider.managers), [task]
        )
    )


def _join(journal):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    node_id = provider.join_all()["worker-0"].id
    provider.machines.all["worker-0"].journal = journal
    return provider, node_id


def test_the_engines_log_has_the_cause_of_a_missing_image():
    provider, node_id = _join(_LINE.format(_FULL))

    sentence = _quote(provider, _make_task(node_id, "No such image: shop/api@sha256:1"))

    assert sentence == (
        " Host 'worker-0' could not pull it: write /var/lib/docker/tmp/GetImageBlob1: "
        "no space left on device."
    )


@pytest.mark.parametrize(
    ("error", "is_unknown"),
    [
        ('failed to resolve reference "r/a@sha256:0": r/a@sha256:0: not found', True),
        ('failed to resolve reference "r/a:1": connect: connection refused', False),
    ],
)
def test_a_newer_engine_gives_the_task_the_cause_itself(error, is_unknown):
    provider, node_id = _join(_LINE.format(_FULL))
    task = _make_task(node_id, error)
    client = SwarmClient(provider.machines, provider.managers)

    assert rollout_status.lacks_image(task)
    assert virtual_time.run(explanations.is_image_unknown(client, [task])) == is_unknown
    assert _quote(provider, task) == ""


def test_other_failures_have_no_pull_error():
    provider, node_id = _join(_LINE.format(_FULL))

    assert _quote(provider, _make_task(node_id, "task: non-zero exit (1)")) == ""


def test_an_empty_log_adds_nothing():
    provider, node_id = _join("")

    assert _quote(provider, _make_task(node_id, "No such image: a")) == ""


def test_an_unreachable_node_adds_nothing():
    provider, node_id = _join(_LINE.format(_FULL))
    provider.machines.kill("worker-0")

    assert _quote(provider, _make_task(node_id, "No such image: a")) == ""
    assert _quote(provider, _make_task("another", "No such image: a")) == ""


@pytest.mark.parametrize(
    ("status", "outputs", "sentence"),
    [
        (
            "unhealthy",
            ["no route\n", ""],
            " Its health check failed on host 'worker-0': no route.",
        ),
        (
            "unhealthy",
            ["no route", "no route", "connection refused"],
            " Its health check failed on host 'worker-0': no route.",
        ),
        (
            "unhealthy",
            [""],
            " Its health check failed on host 'worker-0': it gave no reason.",
        ),
        ("healthy", ["no route"], ""),
        ("", [], ""),
    ],
)
def test_the_health_check_explains_a_task_that_ended_without_an_error(
    status, outputs, sentence
):
    provider, node_id = _join("")
    health = {
        "Status": status,
        "Log": [{"ExitCode": 1, "Output": text} for text in outputs],
    }
    provider.machines.all["worker-0"].containers["c1"] = {
        "State": {"Health": health} if status else {}
    }
    task = {
        "ID": "t1",
        "NodeID": node_id,
        "Spec": {"ContainerSpec": {"Healthcheck": {"Test": ["CMD", "check"]}}},
        "Status": {"State": "complete", "ContainerStatus": {"ContainerID": "c1"}},
    }
    client = SwarmClient(provider.machines, provider.managers)

    assert virtual_time.run(explanations.quote_health_check(client, [task])) == sentence


def test_a_failing_check_of_the_image_comes_with_the_way_to_replace_it():
    provider, node_id = _join("")
    health = {"Status": "unhealthy", "Log": [{"ExitCode": 1, "Output": ""}]}
    provider.machines.all["worker-0"].containers["c1"] = {"State": {"Health": health}}
    status = {"State": "failed", "ContainerStatus": {"ContainerID": "c1"}}
    task = {"ID": "t1", "NodeID": node_id, "Spec": {}, "Status": status}
    client = SwarmClient(provider.machines, provider.managers)

    text = virtual_time.run(explanations.quote_health_check(client, [task]))

    assert text.endswith("replace it with 'healthcheck.test' in the compose file.")


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (
            r'"Get \"https://r/v2/\": no basic auth credentials"',
            'Get "https://r/v2/": no basic auth credentials',
        ),
        ("EOF", "EOF"),
        (
            r'"unexpected status: \x1b[31m502\x1b[0m"',
            r"unexpected status: \x1b[31m502\x1b[0m",
        ),
    ],
)
def test_a_logged_error_is_unquoted(text, cause):
    assert explanations.read_logged_error(_LINE.format(text)) == cause


@pytest.mark.parametrize(
    ("stream", "text"),
    [
        (b"", b""),
        (b"\2\0\0\0\0\0\0\3ab\n\1\0\0\0\0\0\0\2c\n", b"ab\nc\n"),
        (b"\1\0\0\0\0\0\0\7cut off", b"cut off"),
        (b"a terminal's log\n", b"a terminal's log\n"),
    ],
)
def test_frames_are_stripped_from_a_log(stream, text):
    assert explanations.strip_frames(stream) == text
