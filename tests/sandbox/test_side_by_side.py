"""Two sandboxes on one machine, and a sweep of one of them."""

import os
import subprocess
import sys

from tests.sandbox import azure as azures
from tests.sandbox import docker, web
from tests.waiting import wait_for

PORT = 8080


def fill(azure):
    """Create a machine and a registry, with the same names in every sandbox."""
    azure.create_group()
    azure.create_network()
    azure.create_security_group(azures.make_rule(100, "Internet", PORT))
    azure.create_subnet()
    machine = azure.create_machine(
        "vm", web.make_user_data(PORT), public=azure.create_address("front")
    )
    return machine, azure.create("Registry", azure.registry_inputs("images"))


def test_two_sandboxes_share_nothing_and_a_sweep_removes_one(azure, tmp_path):
    with azures.run_sandbox("other", tmp_path) as other:
        # As in a second clone. The first range is the wider one, so only Docker notices
        # the overlap.
        other.prefix = azure.prefix
        azure.prefix = azure.prefix.replace("/25", "/24")
        machine, registry = fill(azure)
        other_machine, other_registry = fill(other)
        assert machine.resource.id == other_machine.resource.id
        assert machine.public != other_machine.public
        wait_for(
            lambda: web.fetch(other_machine.public, PORT),
            azures.BOOT_SECONDS,
            "the second one's machine answers",
        )
        wait_for(
            lambda: web.fetch(machine.public, PORT),
            azures.BOOT_SECONDS,
            "the first one's machine answers",
        )
        assert registry.state["loginServer"] != other_registry.state["loginServer"]

        left = docker.list_labelled(azure.label)
        removed = azures.sweep(
            {
                **os.environ,
                "SANDBOX_HOME": str(tmp_path),
                "SANDBOX_PREFIX": other.home.prefix,
            }
        )

        assert f"container {other_machine.container}" in removed
        assert f"volume {other_machine.container}-docker" in removed
        assert other.list_remains() == []
        assert other.read(other_machine.resource) == {}
        assert docker.list_labelled(azure.label) == left
        assert azure.read(machine.resource) == machine.resource.state
        assert azure.read(registry) == registry.state


def test_a_sweep_without_a_sandbox_removes_nothing(tmp_path):
    environment = {
        **os.environ,
        "SANDBOX_HOME": str(tmp_path),
        "SANDBOX_PREFIX": "test-nothing",
    }

    assert azures.sweep(environment) == []


def test_a_sweep_explains_itself():
    command = [sys.executable, "-m", "azure_swarm", "sweep", "--help"]

    text = subprocess.run(
        command, cwd=azures.CHECKOUT, capture_output=True, text=True, check=True
    ).stdout

    assert "Remove this project's sandbox from this machine" in text


def test_a_sweep_without_an_engine_reports_it(tmp_path):
    environment = {
        **os.environ,
        "SANDBOX_HOME": str(tmp_path),
        "DOCKER_HOST": f"unix://{tmp_path}/none.sock",
    }
    command = [sys.executable, "-m", "azure_swarm", "sweep"]

    done = subprocess.run(
        command,
        cwd=azures.CHECKOUT,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )

    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith(
        f"Docker's engine at {tmp_path}/none.sock does not respond: "
    )
