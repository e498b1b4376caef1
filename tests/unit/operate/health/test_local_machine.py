"""What `doctor` reports about this machine."""

import dataclasses
import http.server
import ipaddress
import json
import os
import pathlib
import socket
import socketserver
import threading

import pytest

from azure_swarm.operate.health import local_machine
from azure_swarm.operate.health.local_machine import Condition
from tests.doubles.fake_pulumi import FakePulumi, open_stack

ENGINE = {
    "ServerVersion": "28.5.1",
    "DockerRootDir": "/srv/docker",
    "SecurityOptions": ["name=seccomp"],
}
MACHINE = local_machine.Machine(
    user="ann",
    has_docker=True,
    refusal=None,
    engine=ENGINE,
    networks=[],
    subnet=ipaddress.IPv4Network("10.80.1.0/24"),
    cgroup=2,
    open_files=1024,
    has_modules=True,
    ipvs="as a module",
    lacks_esp=True,
    dropping=[],
    has_ipv6=True,
    has_sshd=True,
    proxies=[],
    ports=[],
    folder="/home/ann/swarm",
)


def make_network(name, subnet, **labels):
    return {"Name": name, "IPAM": {"Config": [{"Subnet": subnet}]}, "Labels": labels}


def test_an_ordinary_machine_needs_no_command():
    conditions = local_machine.examine(MACHINE)

    assert [condition.name for condition in conditions] == list(
        local_machine.CONDITIONS
    )
    assert {condition.command for condition in conditions} == {""}


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        (
            {"refusal": PermissionError(), "engine": {}},
            Condition(
                "Docker",
                "ann does not have permission to use it. "
                "Run this command, then log in again",
                "sudo usermod -aG docker ann",
            ),
        ),
        (
            {"refusal": ConnectionRefusedError(), "engine": {}},
            Condition("Docker", "is not running", "sudo systemctl start docker"),
        ),
        (
            {"refusal": FileNotFoundError(), "engine": {}, "has_docker": False},
            Condition("Docker", "is missing", "sudo apt-get install docker.io"),
        ),
        (
            {
                "refusal": FileNotFoundError(),
                "engine": {},
                "has_docker": False,
                "user": "root",
            },
            Condition("Docker", "is missing", "./azure-swarm setup"),
        ),
        (
            {"engine": {**ENGINE, "SecurityOptions": ["name=seccomp", "name=userns"]}},
            Condition(
                "Docker's user ids",
                'remapped, but nodes need the real ones: remove "userns-remap"',
                "sudoedit /etc/docker/daemon.json && sudo systemctl restart docker",
            ),
        ),
        (
            {
                "networks": [
                    make_network("office", "10.80.0.0/16"),
                    make_network("six", "fd00::/64"),
                ]
            },
            Condition(
                "Docker's networks",
                "office on 10.80.1.0/24: the sandbox uses another range",
            ),
        ),
        (
            {
                "networks": [
                    make_network(
                        "own", "10.80.1.0/24", **{"azure-swarm.sandbox": "azsw"}
                    )
                ]
            },
            Condition("Docker's networks", "none on the sandbox's 10.80.1.0/24"),
        ),
        ({"open_files": -1}, Condition("open files", "unlimited")),
        (
            {"has_modules": False},
            Condition("kernel modules", "none, only built-in features"),
        ),
        (
            {"ipvs": ""},
            Condition(
                "IPVS",
                "none, so the sandbox's nodes use packet filter rules for load balancing",
            ),
        ),
        (
            {"dropping": None},
            Condition(
                "firewall", "only root can see whether it drops incoming traffic"
            ),
        ),
        (
            {"dropping": ["ip filter INPUT"]},
            Condition(
                "firewall", "drops incoming traffic, except from the sandbox's nodes"
            ),
        ),
        (
            {"dropping": ["inet filter input", "ip filter INPUT"]},
            Condition(
                "firewall",
                "inet filter input drops incoming traffic, so nodes cannot reach the registry",
                "sudo nft insert rule inet filter input iifname 'az*' accept",
            ),
        ),
        ({"folder": "/my swarm"}, Condition("checkout", "/my swarm, spaces are fine")),
        ({"has_ipv6": False}, Condition("IPv6", "none, not needed")),
        (
            {"proxies": ["proxy:3128"]},
            Condition("HTTP proxy", "proxy:3128, not used for the sandbox"),
        ),
        (
            {"ports": [80, 443]},
            Condition(
                "ports 80 and 443",
                "80 and 443 in use, which is fine: the sandbox has its own addresses",
            ),
        ),
    ],
)
def test_a_problem_comes_with_a_command(changes, expected):
    assert expected in local_machine.examine(dataclasses.replace(MACHINE, **changes))


def test_without_an_answer_docker_has_one_condition():
    silent = dataclasses.replace(
        MACHINE, refusal=ConnectionRefusedError(), engine={}, subnet=None
    )

    assert [
        condition.name
        for condition in local_machine.examine(silent)
        if "Docker" in condition.name
    ] == ["Docker"]


def test_a_command_is_shown_below_its_condition():
    text = local_machine.make_text(
        [
            Condition("Docker", "is not running", "./azure-swarm setup"),
            Condition("IPv6", "available"),
        ]
    )

    assert (
        text
        == "MACHINE  FOUND\nDocker   is not running\n         > ./azure-swarm setup\nIPv6     available"
    )


class _Engine(http.server.BaseHTTPRequestHandler):
    """Answers as Docker does."""

    def do_GET(self):
        answer = json.dumps(
            ENGINE if self.path == "/info" else [make_network("n", "10.80.1.0/24")]
        ).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def address_string(self):
        return "docker"


@pytest.fixture
def engine(tmp_path, monkeypatch):
    """An engine at DOCKER_HOST."""
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/docker.sock")
    with socketserver.ThreadingUnixStreamServer(
        f"{tmp_path}/docker.sock", _Engine
    ) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield
        server.shutdown()


@pytest.mark.usefixtures("engine")
def test_this_machine_is_read_with_its_engine(monkeypatch):
    monkeypatch.setenv("http_proxy", "http://ann:secret@proxy:3128")
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        monkeypatch.setattr(local_machine, "_WEB_PORTS", (1, port))

        result = local_machine.read(open_stack(FakePulumi(stack="dev")))

    assert (result.refusal, result.engine, result.networks[0]["Name"]) == (
        None,
        ENGINE,
        "n",
    )
    assert (result.proxies, result.ports) == (["proxy:3128"], [port])
    assert pathlib.Path(result.folder, "Pulumi.yaml").exists()
    assert local_machine.examine(result)


def test_this_machine_is_read_without_an_engine(tmp_path, monkeypatch):
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none.sock")

    result = local_machine.read(open_stack(FakePulumi(stack="none")))

    assert isinstance(result.refusal, FileNotFoundError)
    assert (result.engine, result.subnet) == ({}, None)


def test_a_user_without_a_name_has_a_number(monkeypatch):
    def find_none(number):
        raise KeyError(f"getpwuid(): uid not found: {number}")

    monkeypatch.setattr("pwd.getpwuid", find_none)

    assert local_machine.read(open_stack(FakePulumi(stack="dev"))).user == str(
        os.getuid()
    )


@pytest.mark.parametrize("scheme", ["tcp", "ssh"])
def test_a_remote_engine_is_not_mistaken_for_a_stopped_one(monkeypatch, scheme):
    monkeypatch.setenv("DOCKER_HOST", f"{scheme}://127.0.0.1:1")

    machine = local_machine.read(open_stack(FakePulumi(stack="dev")))

    docker = local_machine.examine(machine)[0]
    assert docker.found.startswith(f"DOCKER_HOST uses {scheme}://, but the sandbox")
    assert docker.command == "unset DOCKER_HOST"
