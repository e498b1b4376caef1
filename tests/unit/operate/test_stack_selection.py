"""Selecting a stack reads its state only once, and leaves no outdated state in the cache."""

import threading

import pytest

from azure_swarm.operate import clouds
from azure_swarm.operate.deployment import runs
from tests.doubles.fake_pulumi import PROJECT, FakePulumi, open_stack

_STATE = {"version": 3, "deployment": {"resources": []}}


@pytest.fixture
def state_file(sandbox_shell):
    file = sandbox_shell / "state/.pulumi/stacks/project/dev.json"
    file.parent.mkdir(parents=True)
    file.touch()


def test_a_stack_on_azure_is_exported_once():
    pulumi = FakePulumi(_STATE)
    stack = open_stack(pulumi, clouds.Azure(PROJECT))

    assert runs.select_stack(stack) == 0

    assert stack.public.whole_export == _STATE
    assert pulumi.exports == [False]
    assert pulumi.commands == ["stack select --create"]


def test_a_state_that_was_cached_earlier_is_read_again():
    pulumi = FakePulumi({**_STATE, "version": 2})
    stack = open_stack(pulumi, clouds.Azure(PROJECT))
    stack.public.load()
    pulumi.export = _STATE

    runs.select_stack(stack)

    assert stack.public.whole_export == _STATE


@pytest.mark.usefixtures("state_file")
def test_the_sandbox_exports_a_stack_while_it_selects_it():
    both_running = threading.Barrier(2, timeout=30)

    class Pulumi(FakePulumi):
        def run(self, *arguments):
            both_running.wait()
            return super().run(*arguments)

        def read(self, *arguments):
            both_running.wait()
            return super().read(*arguments)

    stack = open_stack(Pulumi(_STATE))

    assert runs.select_stack(stack) == 0
    assert stack.has_read_state


@pytest.mark.usefixtures("state_file")
def test_a_stack_that_was_just_created_is_not_cached_as_missing():
    stack = open_stack(FakePulumi())

    runs.select_stack(stack)

    assert not stack.has_read_state
