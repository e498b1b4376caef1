"""How the user's files and packages travel. tests/sandbox/test_host_config.py applies them."""

import asyncio
import copy
import json
import shlex
import subprocess

import pytest

from azure_swarm import boot
from azure_swarm.boot import host_config
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import host_software
from tests.doubles import swarm_provider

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
        if "written.json" in command:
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


def test_a_host_that_never_had_the_setting_needs_no_python(host):
    host.update(make_inputs(), make_inputs())
    (command,) = [each for each in host.commands if "written.json" in each]
    _sudo, _shell, *arguments = shlex.split(command)

    subprocess.run(["/bin/sh", *arguments], env={"PATH": "/nowhere"}, check=True)


def test_the_users_daemon_json_is_in_no_command_and_ours_does_not_undo_it(host):
    inputs = make_inputs(daemon={"log-opts": {"token": "SECRET"}})

    host.update(inputs, inputs)

    (file,) = host.updates[0]["files"]
    for text in ("SECRET", file["data"], f"put {host_config.DAEMON}"):
        assert text not in "".join(host.commands)


def test_the_files_go_with_the_setting(host):
    host.update(make_inputs(files=[_FILE]), make_inputs())

    assert host.updates == [host_config.NO_UPDATE]


@pytest.mark.parametrize("before", [{}, {"packages": ["helo"]}])
def test_after_a_failure_the_next_up_runs_whatever_the_file_says(host, before):
    host.fails = True

    with pytest.raises(kit.InitializationFailed, match="No such package"):
        host.update(make_inputs(**before), make_inputs(packages=["helo"]))


def test_a_refresh_keeps_a_host_that_has_it_all():
    provider = swarm_provider.SwarmProvider("worker-0")
    inputs = make_inputs(files=[_FILE]) | {"automation": True}
    software = provider.create("HostSoftware", inputs)

    assert provider.read(software) == software


def test_a_refresh_finds_another_machine_of_the_same_name():
    provider = swarm_provider.SwarmProvider("worker-0")
    software = provider.create("HostSoftware", make_inputs())

    provider.machines.kill("worker-0")
    with pytest.raises(kit.NoAnswer):
        provider.read(software)
    provider.machines.boot("worker-0")
    with pytest.raises(kit.InitializationFailed, match="The next 'up'"):
        provider.read(software)


def test_a_refresh_finds_automation_that_does_not_run():
    provider = swarm_provider.SwarmProvider("worker-0")
    software = provider.create("HostSoftware", make_inputs() | {"automation": True})
    provider.machines.all["worker-0"].has_automation = False

    with pytest.raises(kit.InitializationFailed):
        provider.read(software)
    assert provider.read(provider.update(software)) == software


@pytest.mark.parametrize("step", [1, 2, 3])
@pytest.mark.parametrize(
    ("old", "new"),
    [
        (make_inputs(files=[_FILE]), make_inputs(files=[{**_FILE, "content": "b"}])),
        (make_inputs(), make_inputs(files=[_FILE])),
        (make_inputs() | {"automation": True}, make_inputs() | {"version": "2"}),
        (make_inputs(), make_inputs() | {"version": "2", "automation": True}),
    ],
    ids=["other file", "first file", "last schedule", "first schedule"],
)
def test_an_interrupted_change_can_be_taken_back(old, new, step):
    provider = swarm_provider.SwarmProvider("worker-0")
    software = provider.create("HostSoftware", old)
    before = copy.deepcopy(provider.machines.all["worker-0"])
    provider.machines.interrupt_at = len(provider.machines.changes) + step

    # Ctrl-C marks the state. A killed run cannot, so the refresh must ask the host.
    with pytest.raises(kit.InitializationFailed, match="was interrupted"):
        provider.update(software, **{"automation": None, **new})
    with pytest.raises(kit.InitializationFailed):
        provider.read(software)
    provider.update(software)

    assert provider.machines.all["worker-0"] == before


def test_a_preview_names_what_changes(host):
    same = {**_FILE, "path": "/etc/same"}
    gone = {**_FILE, "path": "/etc/gone"}
    old = make_inputs(files=[_FILE, same, gone], packages=["git=1", "jq"])
    new = make_inputs(files=[{**_FILE, "content": "b"}, same], packages=["git=2"])

    asyncio.run(host.type.preview_update(host.context, old, new))

    assert host.commands == []
    assert host.lines == [
        "hostConfig is applied to the running host: writes /etc/agent; removes /etc/gone; "
        "installs git=2",
        "hostConfig no longer lists jq, but packages are not removed from a running host. "
        "Use apt-get on the host, or replace the host.",
    ]
