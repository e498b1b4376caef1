"""How the user's files and packages travel. tests/sandbox/test_host_config.py applies them."""

import asyncio
import json

import pytest

from azure_swarm import boot
from azure_swarm.boot import host_config
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import host_software

_FILE = {"path": "/etc/agent", "content": "a", "owner": "root", "permissions": "0600"}


class Host:
    """Notes commands and updates, and the lines that the user sees."""

    def __init__(self):
        self.commands = []
        self.updates = []
        self.lines = []
        self.fails = False
        source = SwarmClientSource()
        source.set(SwarmClient(self, []))
        self.type = host_software.HostSoftware(source)
        show = self.lines.append
        self.context = kit.Context("it", "urn:it", 0, show, show, show)

    async def run(self, host, command, *, seconds=60, stdin=None):
        self.commands.append(command)
        if stdin is not None:
            self.updates.append(json.loads(stdin))
            if self.fails:
                raise kit.ResourceError("No such package.")
        return ""

    def update(self, old, new):
        asyncio.run(self.type.update(self.context, "worker-0", old, new))


@pytest.fixture
def host():
    return Host()


def make_inputs(**parts):
    inputs = {"host": "worker-0", "version": "1"}
    if parts:
        our_daemon = boot.Software().make_host_files()[host_config.DAEMON]
        inputs["config"] = host_config.HostConfig(**parts).make_update(our_daemon)
    return Host().type.check(inputs, {}).inputs


def test_a_host_without_the_setting_gets_one_command(host):
    host.update(make_inputs(), make_inputs())

    assert (len(host.commands), host.updates) == (1, [])


def test_the_users_daemon_json_is_in_no_command_and_ours_does_not_undo_it(host):
    inputs = make_inputs(daemon={"log-opts": {"token": "SECRET"}})

    host.update(inputs, inputs)

    (file,) = host.updates[0]["files"]
    for text in ("SECRET", file["data"], f"put {host_config.DAEMON}"):
        assert text not in "".join(host.commands)


def test_the_files_go_with_the_setting(host):
    host.update(make_inputs(files=[_FILE]), make_inputs())

    assert host.updates == [host_config.NO_UPDATE]


@pytest.mark.parametrize("afterwards", [{}, {"packages": ["helo"]}])
def test_after_a_failure_the_next_up_runs_whatever_the_file_says(host, afterwards):
    wrong = make_inputs(packages=["helo"])
    host.fails = True
    with pytest.raises(kit.InitializationFailed) as caught:
        host.update(make_inputs(), wrong)

    state = wrong | caught.value.outputs
    refreshed = asyncio.run(host.type.read(host.context, "worker-0", state)).inputs

    assert host.type.diff(refreshed, make_inputs(**afterwards))


def test_a_preview_names_what_changes(host):
    same = {**_FILE, "path": "/etc/same"}
    gone = {**_FILE, "path": "/etc/gone"}
    old = make_inputs(files=[_FILE, same, gone], packages=["git=1", "jq"])
    new = make_inputs(files=[{**_FILE, "content": "b"}, same], packages=["git=2"])

    asyncio.run(host.type.preview_update(host.context, old, new))

    assert host.commands == []
    assert host.lines == [
        "hostConfig, in place: writes /etc/agent; takes out /etc/gone; installs git=2",
        "hostConfig no longer has jq, but no package is removed from a running host. "
        "Use apt-get there, or replace the host.",
    ]
