"""The image of a service on the data disk has left its registry, and the hosts are resized.

The tests share one environment, and run in order. The stack's own registry plays both the
vendor's registry and the team's.
"""

import json
import os
import re
import subprocess

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import image_registry
from tests import waiting
from tests.e2e import environment

pytestmark = pytest.mark.long

_COMPOSE = "compose.yaml"
_SETTINGS = {
    "workers": 1,
    "storageHost": "worker-0",
    "addressSpace": "10.187.0.0/16",
}
_SERVE = "echo start >>/data/rows; exec /bin/busybox sleep 1000000"


def write_compose(env, image):
    db = {
        "image": image,
        "command": ["/bin/busybox", "sh", "-c", _SERVE],
        "volumes": ["data:/data"],
        "init": True,
    }
    compose = {"services": {"db": db}, "volumes": {"data": {}}}
    (env.folder / _COMPOSE).write_text(json.dumps(compose))


def find_task(env):
    (task,) = env.tasks("notes_db")
    assert task["CurrentState"].startswith("Running")
    return task["ID"], task["Node"]


def count_starts(env):
    host = f"{env.prefix}-{find_task(env)[1]}"
    rows = environment.docker("exec", host, "cat", f"{disk.FOLDER}/notes_data/rows")
    return rows.count("start")


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    folder = tmp_path_factory.mktemp("lost")
    with environment.create(folder, f"azsw-lost-{os.getpid()}", _SETTINGS) as env:
        (env.folder / _COMPOSE).write_text("services: {}\n")
        env.pulumi("config", "set", "--path", "applications[0]", f"notes={_COMPOSE}")
        env.run("up")
        yield env


@pytest.fixture(scope="module")
def login(env):
    export = env.read("stack", "export", "--show-secrets")
    return state.find_push_login(export)


@pytest.fixture(scope="module")
def run_logged_in(env, login, tmp_path_factory):
    """Return a function that runs a command line on this machine, after `docker login`."""
    config = tmp_path_factory.mktemp("docker")
    # Below another make, make would print its folder into the image's archive.
    variables = env.variables | {
        "DOCKER_CONFIG": str(config),
        "MAKELEVEL": "",
        "MAKEFLAGS": "",
    }
    server = login["serveraddress"]

    def run(command, stdin=""):
        done = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", command],
            cwd=env.folder,
            env=variables,
            input=stdin,
            capture_output=True,
            text=True,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    run(
        f"docker login -u {login['username']} --password-stdin {server}",
        login["password"],
    )
    yield run
    run(f"docker images -q '{server}/*/db' | xargs -r docker rmi --force")


@pytest.fixture(scope="module")
def refusal(env, login, run_logged_in):
    """The output of the resize, after the vendor has deleted the image that the service runs."""
    image = f"{login['serveraddress']}/vendor/db:1"
    run_logged_in(
        f"docker exec {env.find('manager-0')} tar -c /bin/busybox | docker import - {image}; "
        f"docker push {image}; docker rmi {image}"
    )
    write_compose(env, image)
    env.run("up")
    authority = (env.state / "ca/ca.pem").read_text()
    vendor = image_registry.Repository(
        login["serveraddress"], "vendor/db", login, [authority]
    )
    vendor.delete_image(vendor.find_digest("1"))
    task = find_task(env)
    env.configure(workerSize="Standard_D2as_v5")

    with env.running_up() as run:
        code, output = run.finish()

    assert code != 0
    assert find_task(env) == task
    return output


def test_swarm_cannot_start_a_pinned_image_that_was_loaded(env, run_logged_in, refusal):
    """This is why `up` does not copy the image from host to host."""
    (task,) = env.tasks("notes_db")
    old = f"docker exec {env.prefix}-{task['Node']} docker"
    manager = f"docker exec -i {env.find('manager-0')} docker"
    tag = task["Image"].partition("@")[0]
    run_logged_in(
        f"{old} tag {task['Image']} {tag}; {old} save {tag} | {manager} load; "
        f"{manager} service create --detach --no-resolve-image --name loaded "
        f"--constraint node.role==manager {task['Image']} /bin/busybox sleep 600"
    )

    waiting.wait_for(
        lambda: "No such image" in str(env.swarm("service", "ps", "loaded")),
        60,
        "the task is rejected",
    )

    run_logged_in(f"{manager} service rm loaded; {manager} rmi {tag}")


def test_the_printed_command_lets_the_resize_succeed(
    env, login, run_logged_in, refusal
):
    _, old_host = find_task(env)
    (command,) = set(re.findall(r"(?m)^ *> (.*docker push.*)", refusal))
    registry = f"{login['serveraddress']}/team"

    run_logged_in(command.replace("REGISTRY", registry))
    write_compose(env, f"{registry}/db:1")
    env.run("up")

    assert find_task(env)[1] != old_host
    assert f"{env.prefix}-{old_host}" not in env.containers()
    assert count_starts(env) == 2


def test_the_copy_outlasts_an_update_a_restart_and_another_move(env, refusal):
    task = find_task(env)
    env.run("up")
    assert find_task(env) == task

    env.run("restart", "notes_db")
    env.configure(storageHost="manager-0")
    env.run("up")

    assert find_task(env)[1].startswith("manager-0")
    assert count_starts(env) == 4
