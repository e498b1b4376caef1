"""The runbooks of the manual are followed in a small prod, under load."""

import pathlib
import time

import pytest

from tests import manual, waiting
from tests.day_two import runbooks
from tests.day_two.scenarios import MESH_PORT, create
from tests.day_two.test_hosts import NOTICED_SECONDS
from tests.e2e import environment, mishaps

pytestmark = pytest.mark.independent

PAGE = "examples/shop/web/site/index.html"


@pytest.fixture(scope="module")
def session(tmp_path_factory):
    """Yield the stack that the pages name, with its protection and locks but fewer hosts."""
    folder = pathlib.Path(tmp_path_factory.mktemp("runbooks"))
    with create(folder, "azsw-runbooks", "10.126.0.0/16", "prod") as scenarios:
        yield scenarios
        # A failed test may leave protected hosts, which `down` keeps.
        scenarios.env.shell("./azure-swarm sweep")


def list_others(tally, since=0):
    """List the failures that have another reason than the store, as the API gives it,
    and were sent after a moment.
    """
    failures = zip(tally.failures, tally.lost_at, strict=True)
    return [
        failure
        for failure, sent in failures
        if """503 b'{"error":""" not in failure and sent > since
    ]


def test_every_host_is_replaced_and_the_volume_moves(scenarios, version):
    scenarios.settle()
    env = scenarios.env
    orders = env.count_orders("PUT", "orders/customer/first-order")
    before = set(env.containers())
    env.configure(hostImage=version)

    with scenarios.under_load(
        "runbook: every host replaced, the volume moved"
    ) as tally:
        env.run("up")

    assert list_others(tally) == []
    assert env.count_orders() == orders
    assert before.isdisjoint(env.list_node_containers())
    assert scenarios.list_nodes() == scenarios.list_hosts()
    assert env.changes() == {}


def test_data_outlives_a_lost_host(scenarios):
    scenarios.settle()
    env = scenarios.env
    orders = env.count_orders("PUT", "orders/customer/first-order")

    with scenarios.under_load(
        "the host with the volume lost, then refresh and up"
    ) as tally:
        lost = time.monotonic()
        mishaps.delete_machine(env, "worker-0")
        env.run("refresh")
        env.run("up")

    assert list_others(tally, since=lost + NOTICED_SECONDS) == []
    assert env.count_orders() == orders
    assert scenarios.list_nodes() == scenarios.list_hosts()
    assert env.changes() == {}


def test_a_volume_comes_back_from_a_snapshot(scenarios):
    scenarios.settle()
    env = scenarios.env
    orders = env.count_orders("PUT", "orders/customer/first-order")

    runbooks.follow(env, "docs/backups.md#back-up-and-restore-volumes")

    assert env.count_orders() == orders
    assert env.changes() == {}


def test_a_volume_is_copied_and_restored(scenarios):
    scenarios.settle()
    env = scenarios.env
    orders = env.count_orders("PUT", "orders/customer/first-order")
    runbooks.follow(env, "docs/backups.md#copy-a-volume-to-your-machine")
    assert env.count_orders("PUT", "orders/customer/second-order") == orders + 1

    runbooks.follow(env, "docs/backups.md#copy-a-volume-back")

    assert env.count_orders() == orders


def test_a_state_is_restored_that_is_older_than_a_host(scenarios):
    def restore():
        for command in manual.list_step_commands("The state is lost", 3, 4):
            runbooks.run(env, command)

    scenarios.settle()
    env = scenarios.env
    swarm_id = env.swarm_id()
    runbooks.follow(env, "docs/operations.md#back-up-the-state")
    scenarios.configure(workers=3)
    env.up()
    hosts = scenarios.list_hosts()

    scenarios.lossless("runbook: a state restored that is older than a host", restore)

    assert scenarios.list_nodes() == scenarios.list_hosts() == hosts
    assert env.swarm_id() == swarm_id
    assert env.changes() == {}


# The following tests keep the third worker, to save the time of its leaving.
def test_a_lost_jump_host_is_replaced(scenarios):
    def replace():
        for command in manual.list_step_commands("The jump host is lost", 2):
            runbooks.run(env, command)

    scenarios.settle(workers=3)
    env = scenarios.env
    before = env.swarm_id(), scenarios.list_nodes()
    environment.docker("rm", "--force", "--volumes", env.find("net-jump"))

    diagnosis = env.run("doctor", check=False)
    scenarios.lossless("runbook: jump host lost", replace)

    assert "is deleted" in diagnosis
    assert (env.swarm_id(), scenarios.list_nodes()) == before
    assert env.changes() == {}


def test_releases_are_rolled_back(scenarios):
    def read_last_lines():
        """Digests would not show the release, because two builds of one source can differ."""
        urls = [f"http://{env.address}:{port}/" for port in (80, MESH_PORT)]
        return {waiting.read_page(url).rstrip().rpartition("\n")[2] for url in urls}

    def roll_back():
        env.shell("git revert HEAD")
        env.run("up")
        assert read_last_lines() == {first}
        env.shell("git checkout HEAD~1")
        env.run("preview")
        env.run("up")
        assert read_last_lines() == {second}

    scenarios.settle(workers=3)
    env = scenarios.env
    first = (env.folder / PAGE).read_text().splitlines()[-1]
    second = "<!-- second release -->"
    author = (
        "git config user.name Operator && git config user.email operator@example.com"
    )
    env.shell(
        f"git init --quiet && {author} && git add . && git commit --quiet --message 'First release'"
    )
    env.edit(PAGE, lambda text: f"{text}\n{second}\n")
    env.shell("git commit --quiet --all --message 'Second release'")
    env.run("up")
    assert read_last_lines() == {second}

    scenarios.lossless("runbook: an application and the program rolled back", roll_back)


def test_join_tokens_and_unlock_key_are_rotated(scenarios):
    def read_secrets():
        manager = env.find("manager-0")
        key = env.read("stack", "output", "--json", "--show-secrets")["unlockKey"]
        command = ("docker", "swarm", "join-token", "--quiet")
        return {
            key,
            *(
                environment.docker("exec", manager, *command, role)
                for role in ("worker", "manager")
            ),
        }

    def rotate():
        runbooks.run(env, "azure-swarm pulumi config set tokenRotation 2027-01")
        runbooks.follow(env, "docs/registry.md#rotate-the-passwords")

    scenarios.settle(workers=3)
    env = scenarios.env
    runbooks.follow(env, "docs/operations.md#lock-the-managers")
    before = read_secrets()

    scenarios.lossless("runbook: join tokens and unlock key rotated", rotate)

    assert not read_secrets() & before
    assert env.changes() == {}


def test_a_generated_secret_is_replaced(scenarios):
    command = "azure-swarm pulumi up --replace '**:RandomToken::notes_db_password'"
    scenarios.settle(workers=3)
    env = scenarios.env
    orders = env.count_orders("PUT", "orders/customer/first-order")

    with (
        env.replacing("shop_api", "shop_store"),
        scenarios.under_load("runbook: a generated secret replaced") as tally,
    ):
        runbooks.run(env, command, notes_db_password="shop_store_password")

    assert list_others(tally) == []
    assert tally.outage_seconds <= 30
    assert env.count_orders() == orders


def test_an_external_secret_is_created(scenarios):
    scenarios.settle(workers=3)
    env = scenarios.env
    command = "azure-swarm ssh manager-0 -- docker secret create NAME - < FILE"

    runbooks.run(env, command, NAME="licence", FILE=PAGE)

    assert "licence" in [secret["Name"] for secret in env.swarm("secret", "ls")]


def test_ci_finds_no_difference_after_a_killed_up(scenarios):
    def run_workflow():
        env.shell("pulumi cancel -s prod")
        env.run("preview")
        env.run("up")
        env.run("refresh")
        env.shell("pulumi preview --expect-no-changes -s prod")
        env.run_json("doctor")
        env.run_json("drift")

    scenarios.settle(workers=3)
    env = scenarios.env
    env.edit(PAGE, lambda text: f"{text}\n<!-- third release -->\n")
    with env.running_up() as run:
        run.wait_for_output("tasks are up to date")
    locked = env.up(check=False)

    scenarios.lossless("runbook: what CI runs, after a killed up", run_workflow)

    assert "the stack is currently locked" in locked
    assert "third release" in waiting.read_page(f"http://{env.address}/")


def test_scripts_get_the_findings(scenarios):
    scenarios.settle(workers=3)

    runbooks.follow(scenarios.env, "docs/troubleshooting.md#diagnose-a-problem")


def test_the_sandbox_shows_the_logs_of_the_load_balancer(scenarios):
    scenarios.settle(workers=3)
    env = scenarios.env

    assert env.find("manager-0") in runbooks.run(
        env, "docker ps --filter label=azure-swarm.sandbox"
    )
    assert runbooks.run(env, "docker logs PREFIX-edge", PREFIX=env.prefix) != ""


def test_prod_is_destroyed_only_without_protection(scenarios):
    scenarios.settle(workers=3)
    env = scenarios.env
    before = sorted(env.containers())

    env.run("down", check=False)
    kept = sorted(env.containers())
    runbooks.follow(env, "docs/operations.md#delete-an-environment")

    assert kept == before
    # The backups stay.
    assert env.leftovers() == [f"{env.prefix}-shared"]
