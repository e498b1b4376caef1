"""How Pulumi finds the swarm provider, and how plugins start while the program is still
being loaded.
"""

import json
import pathlib
import pwd
import queue
import subprocess
import types

import grpc
import pytest
from pulumi.runtime import settings
from pulumi.runtime.proto import resource_pb2_grpc

from azure_swarm import hints, plugins


class RefusingMonitor:
    """Knows no function, as the engine does, and notes what it was asked for."""

    def __init__(self):
        self.asked: queue.Queue[tuple[str, str]] = queue.Queue()

    def Invoke(self, request):
        self.asked.put((request.tok, request.version))
        raise grpc.RpcError("unknown function")


def test_each_provider_is_asked_for_although_the_one_before_it_refuses(monkeypatch):
    monitor = RefusingMonitor()
    monkeypatch.setattr(settings, "get_monitor", lambda: monitor)
    plugins.start(azure_native="3.29.0", swarm="")
    assert monitor.asked.get(timeout=10) == ("azure-native:index:none", "3.29.0")
    assert monitor.asked.get(timeout=10) == ("swarm:index:none", "")


@pytest.fixture
def home(tmp_path, monkeypatch):
    """Return Pulumi's own folder, while azure-swarm is installed as from its wheel."""
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path))
    monkeypatch.setattr(hints, "IS_CHECKOUT", False)
    return tmp_path


def test_pulumi_finds_the_provider_of_a_program_that_it_runs(home, monkeypatch):
    with grpc.insecure_channel("127.0.0.1:1") as channel:
        monkeypatch.setattr(
            settings,
            "get_monitor",
            lambda: resource_pb2_grpc.ResourceMonitorStub(channel),
        )
        plugins.provide.__wrapped__()

    script = home / "plugins/resource-swarm-v0.0.0/pulumi-resource-swarm"
    environment = {
        "PYTHONPATH": str(pathlib.Path(__file__).parents[2]),
        "PATH": "/usr/bin:/bin",
    }
    schema = subprocess.run(
        [script, "--schema"], env=environment, cwd=home, capture_output=True, check=True
    ).stdout
    assert json.loads(schema)["name"] == "swarm"


def test_the_provider_of_a_checkout_starts_in_any_folder(tmp_path, monkeypatch):
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path))

    plugins.install()

    script = tmp_path / "plugins/resource-swarm-v0.0.0/pulumi-resource-swarm"
    schema = subprocess.check_output([script, "--schema"], env={}, cwd=tmp_path)
    assert json.loads(schema)["name"] == "swarm"


def test_a_program_that_runs_with_mocks_installs_nothing(home):
    plugins.provide.__wrapped__()

    assert list(home.iterdir()) == []


def test_the_home_of_pulumi_is_not_that_of_the_shell(tmp_path, monkeypatch):
    monkeypatch.delenv("PULUMI_HOME", raising=False)
    monkeypatch.setenv("HOME", "/github/home")
    user = types.SimpleNamespace(pw_dir=str(tmp_path))
    monkeypatch.setattr(pwd, "getpwuid", lambda _id: user)

    plugins.install()

    assert (
        tmp_path / ".pulumi/plugins/resource-swarm-v0.0.0/pulumi-resource-swarm"
    ).exists()
