"""The proxy command for Azure Bastion, with a fake az that listens on the tunnel's port."""

import pathlib
import subprocess
import sys

import pytest

_PROXY = ("-m", "azure_swarm.components.network.bastion_proxy")
_GROUP = "/subscriptions/0a/resourceGroups/azure-swarm-dev-net"
# Answers each line in upper case, and writes its arguments and its process id to files.
_TUNNEL = """#!{python}
import os, pathlib, socket, sys
folder = pathlib.Path({folder!r})
folder.joinpath("arguments").write_text("\\n".join(sys.argv[1:]))
folder.joinpath("process").write_text(str(os.getpid()))
print("Opening tunnel on port", flush=True)
with socket.create_server(("127.0.0.1", int(sys.argv[-1]))) as server:
    connection, _ = server.accept()
    with connection, connection.makefile("rwb") as stream:
        for line in stream:
            stream.write(line.upper())
            stream.flush()
    server.accept()
"""


@pytest.fixture
def folder(tmp_path):
    """Return a folder with the fake az."""
    _write(tmp_path, _TUNNEL.format(python=sys.executable, folder=str(tmp_path)))
    return tmp_path


def _write(folder, text):
    (folder / "az").write_text(text)
    (folder / "az").chmod(0o755)


def _run(folder, *arguments, stdin=""):
    environment = {"PATH": f"{folder}:/usr/bin:/bin"}
    command = [sys.executable, *_PROXY, *arguments]
    return subprocess.run(
        command,
        input=stdin,
        env=environment,
        capture_output=True,
        text=True,
        timeout=60,
    )


def test_the_connection_reaches_the_host(folder):
    done = _run(folder, "net-bastion", _GROUP, "manager-0", "22", stdin="hello\nhost\n")

    assert (done.returncode, done.stdout) == (0, "HELLO\nHOST\n")


def test_az_opens_a_tunnel_to_the_named_machine(folder):
    _run(folder, "net-bastion", _GROUP, "manager-0", "22")

    *arguments, _port = (folder / "arguments").read_text().splitlines()
    assert arguments == [
        *("network", "bastion", "tunnel", "--name", "net-bastion"),
        *("--resource-group", "azure-swarm-dev-net", "--subscription", "0a"),
        *(
            "--target-resource-id",
            f"{_GROUP}/providers/Microsoft.Compute/virtualMachines/manager-0",
        ),
        *("--resource-port", "22", "--port"),
    ]


def test_the_tunnel_ends_with_the_connection(folder):
    _run(folder, "net-bastion", _GROUP, "manager-0", "22", stdin="bye\n")

    assert not pathlib.Path(f"/proc/{(folder / 'process').read_text()}").exists()


def test_the_error_of_a_failed_az_is_shown(folder):
    _write(folder, "#!/bin/sh\necho 'Please run az login' >&2\nexit 1\n")

    done = _run(folder, "net-bastion", _GROUP, "manager-0", "22")

    assert done.returncode == 1
    assert done.stderr == (
        "Please run az login\n"
        "Azure Bastion 'net-bastion' did not open a tunnel to 'manager-0'. "
        "See the output of az above.\n"
    )


def test_wrong_arguments_print_the_usage(folder):
    done = _run(folder, "net-bastion")

    assert done.returncode == 2
    assert "bastion_proxy BASTION GROUP-ID HOST PORT" in done.stderr


def test_help_explains_the_command():
    done = subprocess.run(
        [sys.executable, *_PROXY, "--help"], capture_output=True, text=True
    )

    assert (done.returncode, done.stdout.partition(".")[0]) == (
        0,
        "Connect to a port of a host through Azure Bastion",
    )
