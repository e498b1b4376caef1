"""What `make logs FOLLOW=1` leaves on a host, with OpenSSH at both ends."""

import pathlib

import pytest

from azure_swarm.operate.access import openssh
from tests import waiting
from tests.doubles import ssh_server

PRINT_NUMBER_AND_WAIT = "sh -c 'echo $$; exec sleep 60'"


def test_a_command_on_a_host_ends_with_its_reader(tmp_path, monkeypatch):
    processes = []

    def read_one(line):
        processes.append(pathlib.Path("/proc", line))
        raise BrokenPipeError

    with ssh_server.serve(tmp_path) as server:
        (tmp_path / "ssh").write_text(
            f'#!/bin/sh\nexec {ssh_server.find_client("ssh")} -p {server.port} "$@"\n'
        )
        (tmp_path / "ssh").chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
        access = ssh_server.make_access(server)
        environment = openssh.Environment("azure-swarm-dev", [ssh_server.HOST], access)

        with pytest.raises(BrokenPipeError):
            openssh.read_lines(
                environment, ssh_server.HOST, PRINT_NUMBER_AND_WAIT, read_one
            )

        waiting.wait_for(lambda: not processes[0].exists(), 30, "the command has ended")
