"""The errors about containers that do not keep running, on a real engine."""

import asyncio
import os
import pathlib

import pytest

from azure_swarm.sandbox import home
from azure_swarm.sandbox.images import names
from azure_swarm.sandbox.local_engine import (
    ContainerEnded,
    LocalEngine,
    LocalEngineError,
)
from tests.doubles import virtual_time
from tests.sandbox import docker
from tests.waiting import wait_for

NAME = f"azure-swarm-test-failing-{os.getpid()}"


def call(method):
    """Call a method of the sandbox's engine client."""

    async def run():
        return await method(
            LocalEngine(home.find_home(os.environ, pathlib.Path()).docker_socket)
        )

    return virtual_time.run_in_real_time(run())


@pytest.fixture(autouse=True)
def clean():
    docker.run("rm", "--force", NAME)
    yield
    docker.run("rm", "--force", NAME)


def start(*arguments, script):
    docker.check_output(
        "run",
        "--detach",
        "--name",
        NAME,
        *arguments,
        names.services_image(),
        "sh",
        "-c",
        script,
    )


def test_the_error_about_a_failing_container_has_its_last_lines():
    start("--restart", "on-failure", script="echo no room; exit 1")
    wait_for(
        lambda: docker.inspect(NAME)[0]["RestartCount"] > 3, 60, "it keeps failing"
    )

    with pytest.raises(
        LocalEngineError, match=r"has exited\. Its log ends with: (no room\s?)+$"
    ):
        call(lambda engine: engine.execute(NAME, "true"))


def test_a_container_that_keeps_failing_is_not_running():
    start("--restart", "on-failure", script="exit 1")
    wait_for(
        lambda: docker.inspect(NAME)[0]["RestartCount"] > 5, 60, "it keeps failing"
    )

    assert call(lambda engine: engine.find_running(NAME)) is None


def test_a_machine_that_reboots_itself_counts_as_running():
    start(
        "--restart",
        "on-failure",
        script="echo >>/boots; test $(wc -l </boots) -gt 3 && exec sleep 30; exit 1",
    )
    running = []

    def has_restarted():
        running.append(call(lambda engine: engine.find_running(NAME)) is not None)
        return int(docker.inspect(NAME)[0]["RestartCount"]) == 3

    wait_for(has_restarted, 60, "it has restarted three times")
    assert all(running)


def test_the_error_about_a_container_that_ends_during_a_step_has_its_last_lines():
    start(script="sleep 1; echo no room; exit 1")

    with pytest.raises(
        LocalEngineError, match=r"has exited\. Its log ends with: no room$"
    ):
        call(lambda engine: engine.execute(NAME, "sleep 30"))


def test_the_error_has_lines_that_reach_the_log_after_the_step_was_killed():
    # A busy engine reports the end of the step before it has logged the last lines.
    start(script="until test -e /step; do sleep 0.1; done; sleep 1; echo no room")

    with pytest.raises(
        ContainerEnded, match=r"has exited\. Its log ends with: no room$"
    ):
        call(lambda engine: engine.execute(NAME, "touch /step; kill -9 $$"))


def test_the_error_about_a_failed_step_has_its_output():
    start(script="sleep 30")

    with pytest.raises(LocalEngineError, match=r"failed with status 3: not here\.$"):
        call(lambda engine: engine.execute(NAME, "echo not here; exit 3"))


def test_steps_in_a_container_that_is_being_removed_say_that_it_ended():
    async def run_steps(engine):
        while True:
            await engine.execute(NAME, "true")

    async def remove(engine):
        removal, *ends = await asyncio.gather(
            engine.remove_container(NAME),
            *(run_steps(engine) for _ in range(4)),
            return_exceptions=True,
        )
        assert removal is None
        assert [type(end) for end in ends] == [ContainerEnded] * 4

    # The engine passes through states that last for milliseconds, each with an answer of its own.
    for _ in range(10):
        start(script="sleep 30")
        call(remove)


def test_a_container_that_is_being_removed_is_gone_after_the_second_removal():
    start(script="sleep 30")

    async def remove(engine):
        await asyncio.gather(*(engine.remove_container(NAME) for _ in range(3)))
        assert await engine.find(f"/containers/{NAME}/json") is None

    call(remove)
