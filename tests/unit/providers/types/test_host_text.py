"""Texts in a file of a host. A shell runs the real commands, without sudo."""

import asyncio
from typing import Any

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import host_text
from tests.doubles.provider_process import ProviderProcess
from tests.doubles.swarm_provider import Resource

_CONTEXT = kit.Context("it", "urn:it", 0, print, print)


class Host:
    """This machine, as the only host."""

    reachable = True

    async def run(self, host, command, *, seconds=60):
        if not self.reachable:
            raise HostUnreachable(f"Host '{host}' is gone.")
        process = await asyncio.create_subprocess_exec(
            "sh", "-c", f'sudo() {{ "$@"; }}; {command}'
        )
        if await process.wait():
            raise kit.ResourceError("The command failed.")
        return ""


@pytest.fixture
def host():
    return Host()


def make_type(host):
    """Return the resource type of a new run."""
    source = SwarmClientSource()
    source.set(SwarmClient(host, []))
    return host_text.HostText(source)


@pytest.fixture
def texts(host):
    return make_type(host)


def make_inputs(file, text):
    return {"host": "worker-0", "path": str(file), "text": text}


def test_a_new_text_is_there_before_the_old_one_goes(texts, tmp_path):
    file = tmp_path / "certs.d/registry:5000/ca.crt"
    old = make_inputs(file, "old's\n")
    new = make_inputs(file, "$new\n")

    asyncio.run(texts.create(_CONTEXT, old))
    asyncio.run(texts.create(_CONTEXT, new))
    both = file.read_text()
    asyncio.run(texts.delete(_CONTEXT, "id", old))

    assert sorted(both.splitlines()) == ["$new", "old's"]
    assert file.read_text() == "$new\n"
    assert file.stat().st_mode & 0o777 == 0o444
    # Docker's engine reads everything with this ending.
    assert [path for path in file.parent.iterdir() if path.suffix == ".crt"] == [file]


def test_an_interrupted_run_can_be_repeated(texts, tmp_path):
    inputs = make_inputs(tmp_path / "pull", "pull:hash\n")

    for _ in range(2):
        asyncio.run(texts.create(_CONTEXT, inputs))
    once = (tmp_path / "pull").read_text()
    for _ in range(2):
        asyncio.run(texts.delete(_CONTEXT, "id", inputs))

    assert once == "pull:hash\n"
    assert not (tmp_path / "pull").exists()


def test_a_change_that_failed_can_be_taken_back(host, tmp_path):
    old = make_inputs(tmp_path / "pull", "pull:old\n")
    new = make_inputs(tmp_path / "pull", "pull:new\n")
    first, second = [
        asyncio.run(make_type(host).create(_CONTEXT, inputs)) for inputs in (old, new)
    ]

    async def take_back():
        """The run that added the new text failed before it removed the old one, so this
        run removes both.
        """
        machine: Any = host
        process = ProviderProcess(SwarmClient(machine, []))
        assert (
            await process.diff(Resource("HostText", second.id, new), **old)
        ).replaces
        await process.create("HostText", old)
        await process.delete(Resource("HostText", first.id, old))
        await process.delete(Resource("HostText", second.id, new))

    asyncio.run(take_back())

    assert (tmp_path / "pull").read_text() == "pull:old\n"


def test_a_refresh_finds_what_is_missing(texts, host, tmp_path):
    inputs = make_inputs(tmp_path / "pull", "pull:hash\n")
    missing = asyncio.run(texts.read(_CONTEXT, "id", inputs))
    asyncio.run(texts.create(_CONTEXT, inputs))
    found = asyncio.run(texts.read(_CONTEXT, "id", inputs))
    host.reachable = False

    assert missing is None
    assert found is not None
    assert found.inputs == inputs
    with pytest.raises(HostUnreachable):
        asyncio.run(texts.read(_CONTEXT, "id", inputs))
    # It is gone with its host.
    asyncio.run(texts.delete(_CONTEXT, "id", inputs))


def test_a_new_machine_in_place_of_a_host_that_did_not_answer_gets_the_text(
    texts, tmp_path
):
    inputs = make_inputs(tmp_path / "pull", "pull:hash\n")

    asyncio.run(texts.update(_CONTEXT, "id", inputs, inputs))

    assert (tmp_path / "pull").read_text() == "pull:hash\n"
