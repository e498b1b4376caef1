"""The workflow of `init --ci github` deploys to hosts whose operatorNetworks lack the runner.

The tests are the steps of one story, in order.
"""

import json
import os
import shutil
import signal
import subprocess
import sys

import pytest
import yaml

from azure_swarm.arm import doors
from azure_swarm.sandbox import home, store
from azure_swarm.scaffold import project
from tests import checkout, waiting
from tests.e2e import environment
from tests.installed import team, workflow

pytestmark = pytest.mark.long

ADMIT = ("--admit", home.CLIENT_ADDRESS)
COMPOSE = """\
services:
  web:
    build: .
    command: [python3, -m, http.server, "8080"]
    ports: ["80:8080", "81:8080"]
    stop_grace_period: 1s
"""
OFFICE = "198.51.100.0/24"


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("workflow")
    user = team.User(folder, f"azsw-workflow-{os.getpid()}")
    user.tools.mkdir()
    pinned = user.repository / "deploy/.venv"
    (user.tools / "azure-swarm").symlink_to(pinned / "bin/azure-swarm")
    user.repository.mkdir()
    shutil.copy(checkout.ROOT / "tests/installed/notes/Dockerfile", user.repository)
    (user.repository / "compose.yaml").write_text(COMPOSE)
    (user.repository / "index.html").write_text("first")
    user.create_repository()
    try:
        yield user
    finally:
        if user.sandbox.leftovers():
            user.start("azure-swarm", "sweep")
        environment.sweep(user.sandbox)
        shutil.rmtree(pinned, ignore_errors=True)


@pytest.fixture(scope="module")
def runner(user):
    """A runner without azure-swarm, and a repository in which only port 80 is public."""
    folder = user.tools.parent
    build = ("-m", "pip", "--quiet", "wheel", "--no-deps", "-w", folder, checkout.ROOT)
    subprocess.run([sys.executable, *build], check=True)
    (wheel,) = folder.glob("*.whl")
    project.create(user.repository, location="westeurope", pin=str(wheel), ci="github")
    for stack in ("test", "prod"):
        configure(user, stack, operatorNetworks=[OFFICE], managers=1, publicPorts=[80])
    user.commit()

    path = user.variables["PATH"].replace(f"{user.tools}:", "")
    variables = {**user.variables, "PATH": path}
    return workflow.Runner(user.repository, folder / "runner", variables)


def configure(user, stack, **settings):
    file = user.repository / f"deploy/Pulumi.{stack}.yaml"
    written = yaml.safe_load(file.read_text())
    written["config"] |= {f"notes:{key}": value for key, value in settings.items()}
    file.write_text(yaml.safe_dump(written))


def remove_builds(user):
    """Delete the images that earlier jobs built, since each job gets a new runner."""
    for file in user.sandbox.state.glob("state/.pulumi/stacks/*/*.json"):
        latest = json.loads(file.read_text())["checkpoint"].get("latest", {})
        for resource in latest.get("resources", []):
            if resource["type"].endswith(":RemoteImage"):
                environment.docker("rmi", "--force", resource["inputs"]["name"])


def run_job(user, runner, job):
    """Run a job that must succeed, on a clean checkout, and leave nothing open."""
    user.run("git", "checkout", ".")
    remove_builds(user)
    succeeds = runner.run(job)
    print(runner.log, file=sys.stderr)
    user.run("git", "checkout", ".")

    assert succeeds
    assert "-admit-" not in (user.sandbox.state / "resources.json").read_text()
    for file in user.sandbox.state.glob("state/.pulumi/stacks/*/*.json"):
        assert home.CLIENT_ADDRESS not in file.read_text()
        assert "-admit-" not in file.read_text()


def wait_for_page(user, stack, text):
    url = user.run("azure-swarm", "url", "-s", stack).split()[0]
    waiting.wait_for(lambda: waiting.read_page(url) == text, 60, f"{stack} says {text}")


def edit_rules(user, edit):
    """Change the security rules of test behind everybody's back."""
    with store.Store(user.sandbox.state / "resources.json").transaction() as records:
        for record in records.values():
            if record.token == doors.GROUP and "-test-" in record.group:
                edit(record.inputs["securityRules"])


def start_session(user):
    """Return a command that has got in, and stays."""
    words = ("ssh", "manager-0", "-s", "test", *ADMIT, "--", "echo in; sleep 600")
    process = subprocess.Popen(
        ["azure-swarm", *words],
        cwd=user.repository,
        env=user.variables,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        start_new_session=True,
    )
    assert process.stdout.readline() == b"in\n"
    return process


def is_shut_out(user):
    done = user.start("azure-swarm", "ssh", "manager-0", "-s", "test", "--", "true")
    return done.returncode == 255


def test_the_first_merge_creates_test_and_after_the_approval_prod(user, runner):
    run_job(user, runner, "test")
    summary = (runner.folder / "summary").read_text()
    plan = json.loads(summary.partition("\n\n")[0])
    runner.approve()
    run_job(user, runner, "prod")

    assert list(plan["images"]) == ["notes_web"]
    wait_for_page(user, "prod", "first")
    assert is_shut_out(user)


def test_a_pull_request_gets_a_preview_without_the_runner(user, runner):
    (user.repository / "index.html").write_text("second")
    configure(user, "test", publicPorts=[80, 81])
    configure(user, "prod", publicPorts=[80, 81], tags={"team": "notes"})
    user.commit()

    run_job(user, runner, "preview")

    (comment,) = runner.github["comments"]
    assert "NetworkSecurityGroup" in comment["body"]
    assert home.CLIENT_ADDRESS not in comment["body"]


def test_a_merge_that_writes_the_firewalls_anew_goes_on(user, runner):
    run_job(user, runner, "test")
    runner.approve()
    run_job(user, runner, "prod")

    wait_for_page(user, "prod", "second")


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_closes_the_door(ending, user, runner):
    with start_session(user) as process:
        os.killpg(process.pid, ending)

    assert is_shut_out(user)


def test_doctor_names_the_door_of_a_killed_run_and_the_night_closes_it(user, runner):
    def end_lease(rules):
        rules[-1]["description"] = "2026-01-01T00:00:00+00:00"

    with start_session(user) as process:
        os.killpg(process.pid, signal.SIGKILL)

    examined = user.start("azure-swarm", "doctor", "-s", "test")
    edit_rules(user, end_lease)
    run_job(user, runner, "nightly")

    assert f"Address {home.CLIENT_ADDRESS} is let in" in examined.stdout
    assert "which a killed run left open" in runner.log
    assert is_shut_out(user)


def test_the_night_finds_a_rule_that_somebody_has_added(user, runner):
    def add_rule(rules):
        rules.append({**rules[0], "name": "mine", "priority": 2000})

    edit_rules(user, add_rule)

    assert not runner.run("nightly")
    assert runner.log.count("no changes were expected") == 1
