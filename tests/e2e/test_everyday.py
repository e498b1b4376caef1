"""The commands of docs/everyday.md, as a plain user runs them: from another folder, not
as root, and without .venv.

The tests share the environment and run in order.
"""

import contextlib
import itertools
import json
import pathlib
import socket

import pytest

from tests import browser
from tests.e2e import plain_user

SERVICES = ["shop_api", "shop_edge", "shop_store", "shop_web"]
SHELL = f"{plain_user.CHECKOUT}/sandbox/run"


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    """A user who has deployed dev, after a change of settings with plain pulumi."""
    with plain_user.create(pathlib.Path(tmp_path_factory.mktemp("user"))) as created:
        created.run(SHELL, "pulumi config set addressSpace 10.93.0.0/16 --stack dev")
        created.make("up")
        yield created
        created.make("down")


def test_the_status_is_text_or_json_or_refreshed_in_place(user):
    assert "shop_web.1" in user.make("status")
    assert json.loads(user.make("status", "JSON=1"))["trouble"] == ""
    # `script` gives it a terminal.
    watch = f"make -C {plain_user.CHECKOUT} status WATCH=1"
    with contextlib.closing(
        user.follow(f"timeout 300 script --quiet --command '{watch}' /dev/null")
    ) as lines:
        screens = (line for line in lines if "\033[H" in line)
        assert len(list(itertools.islice(screens, 2))) == 2


def test_the_page_shows_the_tasks_of_each_host_and_follows_an_up(user):
    page = user.follow(f"make --no-print-directory -C {plain_user.CHECKOUT} page")
    with contextlib.closing(page), browser.start() as tab:
        tab.open(next(page).strip())
        tab.wait_for("All is well", 60)
        hosts = tab.evaluate(
            "[...document.querySelectorAll('.hosts > li')].map(host => host.innerText)"
        )
        up = user.follow(f"make --no-print-directory -C {plain_user.CHECKOUT} up")
        next(up)
        tab.wait_for("An up is running", 60)
        assert list(up)[-1].startswith("Took ")
        tab.wait_for("All is well", 60)

    assert [host.count("shop_edge") for host in hosts] == [1, 1, 1]
    assert ["ready on port 80" in host for host in hosts] == [False, True, True]
    assert tab.messages == []


def test_addresses_and_findings_are_printed(user):
    assert json.loads(user.make("url", "JSON=1")) == {
        "shop_edge:80": user.make("url").strip()
    }
    assert user.make("doctor") != ""


def test_a_command_runs_on_a_host_or_in_a_container_and_reads_its_input(user):
    assert user.make("ssh", "HOST=worker-0", "CMD=hostname").startswith("worker-0-")
    assert user.make("ssh", "HOST=worker-0", "CMD=wc -c", text="four").strip() == "4"
    assert user.make("exec", "SERVICE=web", "CMD=wc -c", text="four").strip() == "4"
    # Neither make nor the host expands it.
    name, same_name = user.make(
        "exec", "SERVICE=web", "CMD=echo $HOSTNAME && cat /etc/hostname"
    ).split()
    assert name == same_name


def test_hosts_are_reached_although_no_name_leads_to_them(user):
    worker = user.make("ssh", "HOST=worker-0", "CMD=hostname").strip()

    assert (
        user.make(
            "ssh", "HOST=manager-0", f"CMD=getent hosts {worker} || echo unknown"
        ).strip()
        == "unknown"
    )


def test_logs_are_ordered_by_time_over_all_tasks(user):
    entries = [
        json.loads(line)
        for line in user.make("logs", "SERVICE=edge", "JSON=1").splitlines()
    ]

    assert entries == sorted(entries, key=lambda entry: str(entry["time"]))
    assert len({entry["host"] for entry in entries}) == 3
    assert "| " in user.make("logs", "SERVICE=edge")


def test_a_private_port_of_a_service_answers_here_until_ctrl_c(user):
    output = user.follow(
        f"make -C {plain_user.CHECKOUT} forward SERVICE=store PORT=16379:6379"
    )

    assert any(line.startswith("127.0.0.1:16379 is port 6379") for line in output)
    with socket.create_connection(("127.0.0.1", 16379), 10) as connection:
        connection.sendall(b"PING\r\n")
        assert connection.recv(64).startswith(b"-NOAUTH")
    output.close()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", 16379), 10)


def test_ssh_and_docker_know_the_environment_in_every_folder(user):
    user.make("context")

    listed = user.run(
        "docker --context azure-swarm-dev service ls --format '{{.Name}}'"
    )
    assert sorted(listed.split()) == SERVICES
    assert user.run("ssh worker-0.azure-swarm-dev hostname").startswith("worker-0-")

    user.make("context-rm")
    assert user.run("docker context ls --format '{{.Name}}'") == "default\n"
    assert list(user.home.glob(".ssh/**/key")) == []


def test_bash_completes_the_names_of_services(user):
    names = user.make("names").splitlines()

    assert {name for name in names if name.startswith("SERVICE=")} == {
        f"SERVICE={name}" for name in SERVICES
    }
    assert "_azure_swarm" in user.make("completion")


def test_plain_pulumi_works_in_the_shell_of_the_sandbox(user):
    user.make("restart", "SERVICE=web")

    output = user.run(
        SHELL,
        """set -e
        pulumi preview --expect-no-changes --non-interactive
        pulumi refresh --yes --skip-preview --non-interactive
        pulumi up --yes --skip-preview --non-interactive
        pulumi preview --expect-no-changes --non-interactive
        pulumi logs
        pulumi stack output ingress
        """,
    )

    assert json.loads(output.splitlines()[-1]) == {
        "shop_edge:80": user.make("url").strip()
    }
