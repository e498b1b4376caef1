"""Hosts are added, removed and replaced under load. Managers keep their quorum at every moment."""

import time

import pytest

from tests.day_two import runbooks
from tests.day_two.scenarios import MESH, WORKERS, Quorum
from tests.e2e import environment, mishaps

COMPOSE = "examples/shop/compose.yaml"
SPREAD = "      replicas: 2\n      endpoint_mode: dnsrr\n"
ON_WORKERS = "      placement: {constraints: [node.role == worker]}\n"
# Two probes that time out after five seconds, and up to five seconds before each.
NOTICED_SECONDS = 20


@pytest.mark.every_engine
def test_workers_scale_from_two_to_four_and_back(scenarios):
    def change():
        for workers in (4, 2):
            scenarios.configure(workers=workers)
            scenarios.env.up()
            assert _count_nodes(scenarios, "worker") == workers

    scenarios.settle()

    scenarios.lossless("workers 2 to 4, 4 to 2", change)


def test_all_workers_go_and_the_data_stays(scenarios):
    def change():
        for workers in (0, 1, 0):
            scenarios.configure(workers=workers)
            scenarios.env.up()
            assert _count_nodes(scenarios, "worker") == workers

    scenarios.settle(storage_host="manager-0")
    store = _list_ids(scenarios.env.tasks("shop_store"))

    with scenarios.edited(
        MESH, lambda text: text.replace("[node.role == worker]", "[]")
    ):
        scenarios.lossless("workers 2 to 0, 0 to 1, 1 to 0", change)

        assert _list_ids(scenarios.env.tasks("shop_store")) == store != []
        assert scenarios.env.changes() == {}
        # The application needs workers again.
        scenarios.configure(workers=WORKERS)


def _count_nodes(scenarios, role):
    return sum(name.startswith(role) for name, _ in scenarios.list_nodes())


def _list_ids(tasks):
    return [task["ID"] for task in tasks]


def test_every_host_is_replaced_including_the_only_manager(scenarios, version):
    scenarios.settle()
    before = scenarios.env.swarm_id()
    old_nodes = set(scenarios.list_nodes())
    scenarios.env.configure(hostImage=version)

    with scenarios.under_load(
        "every worker and the single manager replaced (new host image)"
    ) as tally:
        scenarios.env.up()

    assert tally.list_lost_beside_store() == []
    assert scenarios.env.swarm_id() == before
    assert old_nodes.isdisjoint(scenarios.list_nodes())


@pytest.mark.parametrize(("old", "new"), [(1, 3), (3, 5), (5, 3)])
def test_managers_scale_up_and_down(scenarios, old, new):
    scenarios.settle(managers=old)
    scenarios.configure(managers=new)

    with Quorum(scenarios.env) as quorum:
        scenarios.lossless(f"managers {old} to {new}", scenarios.env.up)

    assert _count_nodes(scenarios, "manager") == new
    assert quorum.polls > 0
    assert quorum.lost == []


def test_a_new_manager_dies_while_it_joins(scenarios):
    scenarios.settle()
    env = scenarios.env
    generation = env.find("manager-0").rpartition("-")[2]
    scenarios.configure(managers=3)

    with (
        Quorum(env) as quorum,
        scenarios.under_load(
            "managers 1 to 3, one dies while it joins, then refresh and up"
        ) as tally,
    ):
        with env.running_up() as run:
            # A second later it would be the second manager, and without it the first
            # one has no quorum.
            run.wait_for_output(f"manager-1-{generation}-ready created")
            environment.docker("rm", "--force", env.find("manager-1"))
            code, _ = run.finish()
        env.run("refresh")
        env.run("up")

    assert code != 0
    assert tally.failures == []
    assert quorum.lost == []
    assert scenarios.list_nodes() == scenarios.list_hosts()


def test_all_three_managers_are_replaced_in_one_up(scenarios, version):
    scenarios.settle(managers=3)
    before = scenarios.env.swarm_id()
    old_nodes = set(scenarios.list_nodes())
    scenarios.env.configure(hostImage=version)

    with (
        Quorum(scenarios.env) as quorum,
        scenarios.under_load(
            "all three managers and every worker replaced in one up, quorum polled"
        ) as tally,
    ):
        scenarios.env.up()

    assert tally.list_lost_beside_store() == []
    assert quorum.polls > 0
    assert quorum.lost == []
    assert scenarios.env.swarm_id() == before
    assert old_nodes.isdisjoint(scenarios.list_nodes())


@pytest.mark.every_engine
def test_one_of_three_managers_is_lost(scenarios):
    def change():
        environment.docker("rm", "--force", scenarios.env.find("manager-1"))
        scenarios.env.run("refresh")
        scenarios.env.run("up")

    scenarios.settle(managers=3)

    scenarios.lossless("one of three managers killed, then refresh and up", change)

    assert scenarios.list_nodes() == scenarios.list_hosts()


def test_two_of_three_managers_are_lost_and_the_documented_recovery_works(scenarios):
    scenarios.settle(managers=3)
    env = scenarios.env

    # The recovery restarts the surviving manager's swarm, and its own tasks are
    # unreachable for a while.
    with scenarios.edited(
        COMPOSE, lambda text: text.replace(SPREAD, f"{SPREAD}{ON_WORKERS}")
    ):
        env.edit(
            "examples/shop/web/site/index.html",
            lambda text: text + "\n<!-- during the loss -->\n",
        )
        with scenarios.under_load(
            "two of three managers killed (tasks on workers), up refused, "
            "then the documented recovery"
        ) as tally:
            for name in ("manager-1", "manager-2"):
                mishaps.delete_machine(env, name)
            refused = env.up(check=False)
            runbooks.run(env, "azure-swarm releases")
            runbooks.follow_doctor(env, "has lost its quorum")
            runbooks.run(env, "azure-swarm refresh")
            runbooks.run(env, "azure-swarm up --keep-images")

        assert tally.failures == []
        assert "run 'docker swarm init --force-new-cluster " in refused
        assert scenarios.list_nodes() == scenarios.list_hosts()


@pytest.mark.parametrize("autolock", ["false", "true"])
def test_three_managers_sleep_for_months_and_the_documented_recovery_works(
    scenarios, autolock
):
    scenarios.settle(managers=3)
    env = scenarios.env
    env.configure(autolock=autolock)
    env.up()
    env.expire_certificates()
    env.run("sleep")
    env.run("wake", check=False)

    runbooks.follow_doctor(env, "has lost its quorum")
    env.run("up")

    assert scenarios.list_nodes() == scenarios.list_hosts()
    env.clear("autolock")


def test_a_manager_is_locked_for_good(scenarios):
    scenarios.settle(managers=3)
    env = scenarios.env
    env.configure(autolock="true")
    env.up()

    with scenarios.under_load(
        "one of three managers locked for good, then made to join again"
    ) as tally:
        environment.docker(
            "exec", env.find("manager-1"), "systemctl", "restart", "docker"
        )
        runbooks.run(env, "azure-swarm ssh manager-1 -- docker swarm leave --force")
        env.run("refresh")
        env.run("up")

    assert tally.failures == []
    assert scenarios.list_nodes() == scenarios.list_hosts()
    env.clear("autolock")
    env.up()


@pytest.mark.every_engine
def test_managers_scale_down_to_one(scenarios):
    scenarios.settle(managers=3)
    scenarios.configure(managers=1)

    with Quorum(scenarios.env) as quorum:
        scenarios.lossless("managers 3 to 1", scenarios.env.up)

    assert quorum.lost == []
    assert scenarios.list_nodes() == scenarios.list_hosts()


def test_a_worker_is_lost(scenarios):
    scenarios.settle()

    with scenarios.under_load("a worker's machine lost, then refresh and up") as tally:
        killed = time.monotonic()
        environment.docker("rm", "--force", scenarios.env.find("worker-1"))
        scenarios.env.run("refresh")
        scenarios.env.run("up")

    assert [
        when - killed for when in tally.lost_at if when - killed > NOTICED_SECONDS
    ] == []
    assert scenarios.list_nodes() == scenarios.list_hosts()


def test_a_worker_leaves_by_hand(scenarios):
    scenarios.settle()
    env = scenarios.env

    with scenarios.under_load(
        "a worker leaves the swarm by hand, then what `doctor` says"
    ) as tally:
        left = time.monotonic()
        environment.docker("exec", env.find("worker-1"), "docker", "swarm", "leave")
        runbooks.follow_doctor(env, "has left the swarm")

    assert [
        when - left for when in tally.lost_at if when - left > NOTICED_SECONDS
    ] == []
    assert scenarios.list_nodes() == scenarios.list_hosts()
