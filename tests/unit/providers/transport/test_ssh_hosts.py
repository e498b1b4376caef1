"""The hosts over SSH, against an OpenSSH server on this machine."""

import asyncio
import base64
import dataclasses
import json
import pathlib
import shlex
import subprocess
import sys

import asyncssh
import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import ssh_hosts, waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError, HostUnreachable
from tests import ports
from tests.doubles import ssh_server

_HOST = ssh_server.HOST
_run = ssh_server.run
_way = ssh_server.make_access

# What netcat does, which not every machine has.
_RELAY = """
import os, socket, sys, threading
connection = socket.create_connection((sys.argv[1], int(sys.argv[2])))
def send():
    while chunk := os.read(0, 65536):
        connection.sendall(chunk)
threading.Thread(target=send, daemon=True).start()
while chunk := connection.recv(65536):
    os.write(1, chunk)
"""


async def _time_out(hosts, command, _mark):
    # Time enough to begin.
    with pytest.raises(HostUnreachable):
        await hosts.run(_HOST, command, seconds=1)


async def _cancel(hosts, command, mark):
    running = asyncio.ensure_future(hosts.run(_HOST, command))
    await waiting.wait_for("the command to begin", _probe(mark.exists), seconds=10)
    running.cancel()
    with pytest.raises(asyncio.CancelledError):
        await running


def _probe(holds):
    async def probe(_waiter):
        return holds() or None

    return probe


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with ssh_server.serve(tmp_path_factory.mktemp("sshd")) as running:
        yield running


def test_a_command_returns_its_output(server):
    assert (
        _run(server, lambda hosts: hosts.run(_HOST, "echo 'a  b' | tr a c")) == "c  b\n"
    )


def test_a_command_reads_more_input_than_an_argument_may_have(server):
    text = "ü" * 200_000

    assert _run(server, lambda hosts: hosts.run(_HOST, "cat", stdin=text)) == text


def test_sshd_reports_the_address_of_the_host(server):
    assert (
        _run(server, lambda hosts: hosts.run(_HOST, 'echo "$SSH_CONNECTION"')).split()[
            2
        ]
        == "127.0.0.1"
    )


def test_a_failed_command_quotes_its_own_error(server):
    with pytest.raises(kit.ResourceError) as caught:
        _run(server, lambda hosts: hosts.run(_HOST, "echo no luck >&2; exit 3"))

    assert str(caught.value) == "A command on host 'localhost' failed: no luck"
    assert not isinstance(caught.value, HostUnreachable)


def test_a_command_that_takes_too_long_is_abandoned(server):
    with pytest.raises(HostUnreachable) as caught:
        _run(server, lambda hosts: hosts.run(_HOST, "tail -f /dev/null", seconds=0.2))

    assert (
        str(caught.value) == "Host 'localhost' did not finish a command within 0.2 s."
    )


@pytest.mark.parametrize("give_up", [_time_out, _cancel])
def test_an_abandoned_command_ends_on_the_host(server, tmp_path, give_up):
    mark = tmp_path / "pid"

    async def use(hosts):
        await give_up(hosts, f"echo $$ > {mark}; exec tail -f /dev/null", mark)
        process = pathlib.Path(f"/proc/{mark.read_text().strip()}")
        return await waiting.wait_for(
            "the command to end", _probe(lambda: not process.exists()), seconds=10
        )

    assert _run(server, use)


def test_the_engine_answers_through_the_connection(server):
    async def use(hosts):
        engine = await hosts.engine(_HOST)
        # Pulumi hands a map over in any order; the text must be the same each time.
        auth = {"username": "u", "password": "p"}
        return await engine.request(
            "POST", "/a/create", query={"x": "1 2"}, body={"b": "ü"}, registry_auth=auth
        )

    answer = _run(server, use)

    assert answer["path"] == "/a/create?x=1+2"
    assert json.loads(answer["body"]) == {"b": "ü"}
    assert (
        answer["auth"]
        == base64.urlsafe_b64encode(b'{"password": "p", "username": "u"}').decode()
    )


def test_a_refused_request_has_the_engines_own_message(server):
    async def use(hosts):
        return await (await hosts.engine(_HOST)).request("GET", "/refuse")

    with pytest.raises(EngineError) as caught:
        _run(server, use)

    assert (caught.value.status, str(caught.value)) == (
        409,
        "rpc error: name conflicts",
    )


def test_an_answer_without_a_body_is_none(server):
    async def use(hosts):
        return await (await hosts.engine(_HOST)).request("DELETE", "/nothing")

    assert _run(server, use) is None


def test_a_stream_ends_with_its_result_or_its_error(server):
    def end_with(last):
        async def use(hosts):
            engine = await hosts.engine(_HOST)
            return await engine.request("POST", "/stream", body=last)

        return _run(server, use)

    assert end_with({"status": "Downloaded"}) == {"status": "Downloaded"}
    with pytest.raises(EngineError, match=r"^no space left$"):
        end_with({"errorDetail": {"message": "no space left"}})


def test_an_answer_that_is_cut_off_is_an_unreachable_engine(server):
    async def use(hosts):
        return await (await hosts.engine(_HOST)).request("GET", "/cut")

    with pytest.raises(
        HostUnreachable,
        match="does not respond: the connection closed before the response was complete",
    ):
        _run(server, use)


def test_large_bodies_pass_in_both_directions(server):
    async def use(hosts):
        return await (await hosts.engine(_HOST)).request(
            "POST", "/", body="x" * 5_000_000
        )

    assert len(_run(server, use)["body"]) == 5_000_002


def test_all_operations_of_a_run_share_one_connection(server):
    before = server.logins()

    async def use(hosts):
        engines = await asyncio.gather(*(hosts.engine(_HOST) for _ in range(20)))
        requests = [engine.request("GET", "/x") for engine in engines]
        output = [hosts.run(_HOST, "true") for _ in range(5)]
        await asyncio.gather(*requests, *output)

    _run(server, use)

    assert server.logins() - before == 1


def test_all_requests_to_a_lost_host_share_one_attempt(server):
    answer: list[int] = []

    async def use(hosts):
        requests = [asyncio.ensure_future(hosts.run(_HOST, "true")) for _ in range(5)]
        await asyncio.sleep(0)
        answer.append(len(hosts._dials))
        return await asyncio.gather(*requests, return_exceptions=True)

    failures = _run(dataclasses.replace(server, port=ports.reserve()), use)

    assert [type(failure) for failure in failures] == [HostUnreachable] * 5
    assert len({id(failure) for failure in failures}) == len(answer) == 1


def test_a_cancelled_request_leaves_the_connection_to_the_others(server):
    async def use(hosts):
        first, second = (
            asyncio.ensure_future(hosts.run(_HOST, "echo in")) for _ in range(2)
        )
        await asyncio.sleep(0)
        first.cancel()
        return await second

    assert _run(server, use) == "in\n"


def test_a_closed_connection_is_opened_again(server):
    before = server.logins()

    async def use(hosts):
        await (await hosts.engine(_HOST)).request("GET", "/x")
        await hosts.disconnect(_HOST)
        return await (await hosts.engine(_HOST)).request("GET", "/y")

    assert _run(server, use)["path"] == "/y"
    assert server.logins() - before == 2


def test_hosts_behind_the_jump_host_are_verified_by_their_own_names(server):
    access = _way(server, jump_host="127.0.0.1", jump_name=_HOST)

    async def use(hosts):
        return await (await hosts.engine(_HOST)).request("GET", "/x"), await hosts.run(
            _HOST, "echo in"
        )

    answer, output = _run(server, use, access)

    assert (answer["path"], output) == ("/x", "in\n")


@pytest.mark.parametrize(
    "way", [{"jump_host": "127.0.0.1"}, {}], ids=["through the jump host", "directly"]
)
def test_an_address_leads_to_a_host_that_no_dns_server_knows(tmp_path, way):
    name = "manager-0.invalid"
    with ssh_server.serve(tmp_path, principal=name) as server:
        access = _way(server, **way, jump_name=name, addresses={name: "127.0.0.1"})

        assert _run(server, lambda hosts: hosts.run(name, "echo in"), access) == "in\n"


def test_a_host_that_has_got_the_address_of_another_one_is_refused(server):
    access = _way(
        server,
        jump_host="127.0.0.1",
        jump_name=_HOST,
        addresses={"manager-0": "127.0.0.1"},
    )

    with pytest.raises(
        HostUnreachable,
        match="Host 'manager-0' cannot be reached over SSH: Certificate principal mismatch",
    ):
        _run(server, lambda hosts: hosts.run("manager-0", "true"), access)


def test_hosts_are_reached_through_a_proxy_command(server):
    access = _way(
        server, proxy_command=f"{sys.executable} -c {shlex.quote(_RELAY)} %h %p"
    )
    assert (
        _run(server, lambda hosts: hosts.run(_HOST, "echo there"), access) == "there\n"
    )


def test_a_proxy_command_that_fails_is_an_unreachable_host(server):
    with pytest.raises(
        HostUnreachable, match="Host 'localhost' cannot be reached over SSH"
    ):
        _run(
            server,
            lambda hosts: hosts.run(_HOST, "true"),
            _way(server, proxy_command="false"),
        )


def test_a_proxy_command_gets_the_hosts_name_and_port_in_any_word():
    words = ssh_hosts.make_proxy_command("gate --to=%h:%p '100%% sure'", "web-0", 22)

    assert words == ["gate", "--to=web-0:22", "100% sure"]


def test_a_jump_host_with_another_name_is_refused(server):
    access = _way(server, jump_host="127.0.0.1", jump_name="jump-0")

    with pytest.raises(
        HostUnreachable, match="Host 'jump-0' cannot be reached over SSH"
    ):
        _run(server, lambda hosts: hosts.run(_HOST, "true"), access)


def test_a_missing_socket_is_an_unreachable_engine(server):
    async def use(hosts):
        return await (await hosts.engine(_HOST)).request("GET", "/x")

    without = dataclasses.replace(server, docker_socket="/nowhere/docker.sock")
    with pytest.raises(
        HostUnreachable, match="The engine of host 'localhost' does not respond"
    ):
        _run(without, use)


def test_a_closed_port_is_an_unreachable_host(server):
    closed = dataclasses.replace(server, port=ports.reserve())

    with pytest.raises(
        HostUnreachable, match="Host 'localhost' cannot be reached over SSH"
    ):
        _run(closed, lambda hosts: hosts.run(_HOST, "true"))


@pytest.mark.parametrize(
    ("principal", "certified"),
    [(_HOST, False), ("worker-9", True)],
    ids=["no certificate", "another name"],
)
def test_a_host_that_cannot_prove_its_name_is_refused(tmp_path, principal, certified):
    with ssh_server.serve(tmp_path, principal=principal, certified=certified) as server:
        with pytest.raises(
            HostUnreachable, match="Host 'localhost' cannot be reached over SSH"
        ):
            _run(server, lambda hosts: hosts.run(_HOST, "true"))

    assert "Accepted publickey" not in server.log.read_text()


def test_a_host_of_another_authority_is_refused(server):
    authority = (
        asyncssh.generate_private_key("ssh-ed25519")
        .export_public_key()
        .decode()
        .strip()
    )

    with pytest.raises(
        HostUnreachable, match="Host 'localhost' cannot be reached over SSH"
    ):
        _run(
            server,
            lambda hosts: hosts.run(_HOST, "true"),
            _way(server, ca_public_key=authority),
        )


def test_an_invalid_operator_key_is_an_error(server):
    with pytest.raises(
        HostUnreachable,
        match="Host 'localhost' cannot be reached over SSH: Invalid private key",
    ):
        _run(
            server,
            lambda hosts: hosts.run(_HOST, "true"),
            _way(server, operator_private_key="nonsense"),
        )


def test_ssh_keygen_reads_a_certificate_that_does_not_expire(tmp_path):
    ssh_server.write_keys(tmp_path, "host-0")

    command = [
        ssh_server.find_client("ssh-keygen"),
        "-L",
        "-f",
        str(tmp_path / "host-cert.pub"),
    ]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout

    assert "host certificate" in output
    # With an end it would say "from ... to ...".
    assert "Valid: after " in output
    assert "host-0" in output
