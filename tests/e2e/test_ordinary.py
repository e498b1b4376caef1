"""An ordinary compose file with published ports and service names, on any kernel."""

import os
import pathlib
import shutil
import socket
import urllib.request

import pytest

from azure_swarm.components.network import ingress
from azure_swarm.sandbox import home
from tests import load, waiting
from tests.e2e import environment

PORT = 8080
PROXY_PORT = 8081
UDP_PORT = 7007


@pytest.fixture(scope="module")
def plain(tmp_path_factory):
    """One manager and one worker, with this application alone."""
    folder = pathlib.Path(tmp_path_factory.mktemp("plain"))
    with environment.create(folder, f"azsw-plain-{os.getpid()}", {"workers": 1}) as env:
        shutil.copytree(
            pathlib.Path(__file__).parent / "ordinary", env.folder / "examples/plain"
        )
        env.pulumi(
            "config",
            "set",
            "--path",
            "applications[0]",
            "plain=examples/plain/compose.yaml",
        )
        yield env


def list_tasks(plain):
    return {
        task["ID"]
        for service in ("plain_front", "plain_back")
        for task in plain.tasks(service)
    }


def test_services_behind_a_published_port_find_each_other_by_name(plain):
    plain.make("up")

    answers = {
        urllib.request.urlopen(f"http://{plain.address}:{PORT}/", timeout=10).read()
        for _ in range(20)
    }

    # One answer from each task of the back end.
    assert len(answers) == 2


def test_a_proxy_that_only_the_manager_can_run_answers(plain):
    with urllib.request.urlopen(f"http://{plain.address}:{PROXY_PORT}/") as answer:
        assert answer.status == 200


def ask_for_senders(address, port):
    """Send datagrams from 20 ports, and return the addresses that the tasks saw.

    The set is empty if one of them gets no answer.
    """
    senders = set()
    for _ in range(20):
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(3)
            client.connect((address, port))
            client.send(b"\n")
            try:
                senders.add(client.recv(100).decode().strip())
            except OSError:
                return set()
    return senders


@pytest.mark.parametrize(
    ("name", "port", "sees_client"),
    [("plain_store", UDP_PORT, False), ("plain_proxy", PROXY_PORT, True)],
    ids=["ingress", "host"],
)
def test_a_udp_port_answers_every_client(plain, name, port, sees_client):
    address = plain.address

    senders = waiting.wait_for(
        lambda: ask_for_senders(address, port),
        ingress.NOTICE_SECONDS * 2,
        "every datagram is answered",
    )

    assert (home.CLIENT_ADDRESS in senders) == sees_client
    assert plain.outputs["ingress"][f"{name}:{port}/udp"] == f"udp://{address}:{port}"


def test_its_tasks_are_replaced_without_a_lost_request(plain):
    before = list_tasks(plain)

    # haproxy stops immediately, so no connection may arrive after the signal.
    with load.Load(PORT, fresh=8, kept=0, host=plain.address) as running:
        plain.edit(
            "examples/plain/compose.yaml",
            lambda text: text.replace("build: .", "build: .\n    labels: {new: ''}"),
        )
        plain.edit("examples/plain/back.cfg", lambda text: f"{text}# new\n")
        plain.up()
        running.wait_for_more(100)

    assert running.tally.failures == []
    assert not before & list_tasks(plain)
