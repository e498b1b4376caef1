"""examples/existing-hosts on real machines, with nothing but azure-swarm-core."""

import json
import shutil
import subprocess
import sys

import asyncssh
import pytest

from azure_swarm.sandbox.images import names
from tests import checkout
from tests.sandbox import behind_jump_host, pulumi_project
from tests.sandbox.azure import USER

pytestmark = pytest.mark.long

# The hosts have it. With this address, they ask no other machine about it.
_IMAGE = "127.0.0.1:5000/page:1"


@pytest.fixture(scope="module")
def authority():
    return asyncssh.generate_private_key("ssh-ed25519")


@pytest.fixture(scope="module")
def machines(azure, authority):
    """A jump host, and two machines with Docker and an image."""
    jump, *hosts = behind_jump_host.create_machines(
        azure, authority, "server-0", "server-1"
    )

    image = subprocess.check_output(["docker", "save", names.base_image()])
    for machine in hosts:
        load = ["docker", "exec", "-i", machine.container, "docker", "load"]
        subprocess.run(load, input=image, check=True)
        machine.run(f"docker tag {names.base_image()} {_IMAGE}")
    return jump, *hosts


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A copy of the example, with azure-swarm-core in its new virtual environment."""
    folder = tmp_path_factory.mktemp("core") / "program"
    shutil.copytree(checkout.ROOT / "examples/existing-hosts", folder)
    subprocess.run([sys.executable, "-m", "venv", folder / ".venv"], check=True)
    pip = [folder / ".venv/bin/pip", "install", "--no-compile"]
    subprocess.run([*pip, checkout.ROOT / "core", "pytest"], check=True)
    return folder


def run(project, *command):
    """Run a command in the project, which finds nothing of the checkout but Pulumi."""
    environment = pulumi_project.make_environment(project)
    del environment["PYTHONPATH"]
    environment["PATH"] = f"{project}/.venv/bin:{environment['PATH']}"
    environment["PULUMI_HOME"] = str(project / ".pulumi")
    done = subprocess.run(
        command, cwd=project, env=environment, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def replace(file, old, new):
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def test_the_example_passes_its_test_without_a_package_of_azure(project):
    installed = run(project, "pip", "list", "--format=freeze").split()

    assert [line.partition("=")[0] for line in installed if "azure" in line] == [
        "azure-swarm-core"
    ]
    run(project, "pytest", "test_existing_hosts.py")


def test_the_example_deploys_and_leaves_the_machines(project, machines, authority):
    jump, manager, worker = machines
    # In the sandbox, hosts are behind a jump host that does not resolve their names.
    way = f'jump_host="{jump.public}", jump_name="jump", addresses={{}}'
    replace(project / "__main__.py", 'user="admin"', f'user="{USER}", {way}')
    replace(
        project / "compose.yaml",
        "nginx:1.27",
        f"{_IMAGE}\n    command: sleep 1d\n    init: true",
    )
    settings = {
        "managers": {manager.name: manager.address},
        "workers": {worker.name: worker.address},
        "caPublicKey": authority.export_public_key().decode(),
    }
    (project / "Pulumi.test.yaml").write_text(json.dumps({"config": settings}))
    (project / "state").mkdir()
    run(project, "pulumi", "stack", "init", "test")
    key = authority.export_private_key().decode()
    run(project, "pulumi", "config", "set", "--secret", "operatorKey", "--", key)

    run(project, "pulumi", "up", "--yes")

    nodes = manager.run("docker node ls --format '{{.Hostname}} {{.Status}}'")
    assert nodes.splitlines() == ["server-0 Ready", "server-1 Ready"]
    assert manager.run("docker service ls --format '{{.Replicas}}'") == "2/2"

    run(project, "pulumi", "destroy", "--yes")

    assert worker.run("docker info --format '{{.Swarm.LocalNodeState}}'") == "inactive"
