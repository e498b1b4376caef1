"""The kit over gRPC, as the engine speaks to it."""

import pathlib
import signal
import subprocess
import sys

import grpc
import pytest
from pulumi.runtime.proto import provider_pb2, status_pb2

from azure_swarm.providers.kit import wire
from tests import waiting
from tests.doubles.plugin_client import run_plugin

ECHO = "echo:index:Echo"
SECRET_KEY = "4dabf18193072939515e22adb298388d"


@pytest.fixture(scope="module")
def echo():
    with run_plugin(pathlib.Path(__file__).with_name("echo_plugin.py")) as client:
        yield client


def test_check_fills_defaults(echo):
    inputs, failures = echo.check(ECHO, {"text": "a"})

    assert failures == {}
    assert inputs == {"text": "a", "times": 1}


@pytest.mark.parametrize(
    ("inputs", "failure"),
    [
        ({}, {"text": "'text' is required"}),
        ({"text": 3}, {"text": "'text' must be of type string; got 3"}),
        (
            {"text": "a", "txt": "b"},
            {"txt": "expected one of text, place, times, password, nested; got 'txt'"},
        ),
        (
            {"text": "a", "password": 7},
            {
                "password": "'password' must be of type string; got a secret of another type"
            },
        ),
    ],
)
def test_invalid_inputs_are_refused(echo, inputs, failure):
    assert echo.check(ECHO, inputs)[1] == failure


def test_unknown_inputs_are_accepted(echo):
    inputs, failures = echo.check(
        ECHO, {"text": wire.UNKNOWN_STRING, "times": wire.UNKNOWN_STRING}
    )

    assert failures == {}
    assert inputs == {"text": wire.UNKNOWN_STRING, "times": wire.UNKNOWN_STRING}


def test_a_preview_has_unknown_outputs_and_creates_nothing(echo):
    resource_id, state = echo.create(
        ECHO, {"text": "preview", "times": 1}, preview=True
    )

    assert resource_id == ""
    assert state["said"] == wire.UNKNOWN_STRING
    assert echo.read(ECHO, "e-1", {})[0] == ""


def test_secret_inputs_and_outputs_are_marked(echo):
    _, state = echo.create(ECHO, {"text": "a", "times": 2, "password": "p"})

    assert state["said"] == "aa"
    assert SECRET_KEY in state["key"]
    assert SECRET_KEY in state["password"]
    echo.delete(ECHO, "e-1", state)


def test_a_missing_resource_reads_as_an_empty_id(echo):
    assert echo.read(ECHO, "never", {}) == ("", {})


def test_the_diff_names_paths_and_replacements(echo):
    old = {"text": "a", "place": "x", "nested": {"list": [1, 2], "a.b": 1}}
    new = {"text": "a", "place": "y", "nested": {"list": [1, 3], "a.b": 2}}

    answer = echo.diff(ECHO, "e-1", old, new)

    assert answer.changes == provider_pb2.DiffResponse.DIFF_SOME
    assert set(answer.detailedDiff) == {"place", "nested.list[1]", 'nested["a.b"]'}
    assert list(answer.replaces) == ["place"]


def test_equal_values_show_no_change(echo):
    same = {"text": "a", "times": 1, "nested": {"a": [1, None, {"b": True}]}}

    assert (
        echo.diff(ECHO, "e-1", same, same).changes
        == provider_pb2.DiffResponse.DIFF_NONE
    )


def test_an_output_with_the_name_of_an_input_is_no_change(echo):
    inputs = {"text": "a", "place": "x", "times": 1}
    resource_id, state = echo.create(ECHO, inputs)

    assert state["place"] == "X"
    assert (
        echo.diff(ECHO, resource_id, state, inputs, inputs).changes
        == provider_pb2.DiffResponse.DIFF_NONE
    )


def test_a_resource_that_no_longer_exists_is_created_again(echo):
    answer = echo.diff(ECHO, "lost", {"text": "a"}, {"text": "a"})

    assert list(answer.replaces) == ["said"]
    assert answer.deleteBeforeReplace is False


def test_an_error_arrives_without_a_traceback(echo):
    with pytest.raises(grpc.RpcError) as caught:
        echo.create(ECHO, {"text": "refuse", "times": 1})

    assert caught.value.details() == "The echo refused to be made."


def test_a_bug_keeps_its_traceback(echo):
    with pytest.raises(grpc.RpcError) as caught:
        echo.create(ECHO, {"text": "bug", "times": 1})

    assert "boom" in caught.value.details()
    assert "echo_plugin.py" in caught.value.details()


def _detail_of(error):
    metadata = dict(error.trailing_metadata())
    status = status_pb2.Status.FromString(metadata["grpc-status-details-bin"])
    detail = provider_pb2.ErrorResourceInitFailed()
    assert status.details[0].Unpack(detail)
    return detail


def test_an_unhealthy_resource_keeps_its_state_and_inputs(echo):
    with pytest.raises(grpc.RpcError) as caught:
        echo.read(ECHO, "e-1", {"text": "sick"})

    detail = _detail_of(caught.value)
    assert (detail.id, list(detail.reasons)) == ("e-1", ["The echo is sick."])
    assert detail.properties["text"] == detail.inputs["text"] == "sick"
    assert SECRET_KEY in detail.inputs["password"]


def test_a_partly_created_resource_keeps_its_id_and_state(echo):
    with pytest.raises(grpc.RpcError) as caught:
        echo.create(ECHO, {"text": "half", "times": 1, "password": "p"})

    detail = _detail_of(caught.value)
    assert detail.id == "e-1"
    assert list(detail.reasons) == ["The echo is only half there."]
    assert detail.properties["said"] == "ha"
    assert SECRET_KEY in detail.properties["password"]


def test_an_unknown_type_is_refused_by_name(echo):
    with pytest.raises(grpc.RpcError) as caught:
        echo.create("echo:index:Nothing", {})

    assert (
        caught.value.details()
        == "The provider has no resource type 'echo:index:Nothing'."
    )


def _shout(echo, token, text):
    request = provider_pb2.InvokeRequest(tok=token)
    request.args.update({"text": text})
    return dict(getattr(echo.stub.Invoke(request), "return"))


def test_a_function_answers(echo):
    assert _shout(echo, "echo:index:shout", "a") == {"text": "A"}


@pytest.mark.parametrize(
    ("token", "error"),
    [
        ("echo:index:shout", "The echo has nothing to shout."),
        ("echo:index:whisper", "The provider has no function 'echo:index:whisper'."),
    ],
)
def test_an_error_of_a_function_arrives_without_a_traceback(echo, token, error):
    with pytest.raises(grpc.RpcError) as caught:
        _shout(echo, token, "")

    assert caught.value.details() == error


def test_a_plugin_ends_when_its_engine_is_killed_even_if_a_thread_is_busy():
    script = pathlib.Path(__file__).with_name("echo_plugin.py")
    # The shell stands for the engine: it starts the plugin, tells its process id and is killed.
    engine = subprocess.Popen(
        ["sh", "-c", f"{sys.executable} {script} '' & echo $!; wait"],
        stdout=subprocess.PIPE,
        text=True,
    )
    assert engine.stdout is not None
    plugin = int(engine.stdout.readline())
    _port = engine.stdout.readline()

    engine.kill()
    engine.wait()

    waiting.wait_for(
        lambda: not pathlib.Path(f"/proc/{plugin}").exists(), 60, "the plugin ended"
    )


def test_a_plugin_of_a_background_job_ends_when_the_engine_interrupts_it():
    script = pathlib.Path(__file__).with_name("echo_plugin.py")
    command = ["env", "--ignore-signal=INT", sys.executable, script, ""]

    with subprocess.Popen(command, stdout=subprocess.PIPE) as plugin:
        plugin.stdout.readline()
        plugin.send_signal(signal.SIGINT)
        try:
            assert plugin.wait(timeout=10) == 0
        finally:
            plugin.kill()
