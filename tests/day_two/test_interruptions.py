"""Failures during an `up`: it is killed, the network fails, sshd restarts, or a node's
disk is full.
"""

import os
import random
import secrets
import time

import pytest

from tests import waiting
from tests.day_two.scenarios import WORKERS, Quorum, assert_lossless
from tests.e2e import mishaps

COMPOSE = "examples/shop/compose.yaml"
PAGE = "examples/shop/web/site/index.html"
PROGRAM = "stacks/platform.py"
DECLARED = 'cluster.Cluster("", args)'
MOVED = (
    'cluster.Cluster("", args, '
    'pulumi.ResourceOptions(parent=pulumi.ComponentResource("my:Platform", "mine")))'
)
VPN_SECONDS = 75
KILLS = 20
# An `up` is killed after a time between these, or sooner if it is known to take less.
SHORTEST_SECONDS = 1.5
LONGEST_SECONDS = 30.0
SERVICES = ["mesh_web", "shop_api", "shop_edge", "shop_store", "shop_web"]
# The jump host, the registry, and the edge that serves public addresses.
OTHER_CONTAINERS = 3


def _check_swarm(scenarios, swarm_id):
    """Check that the swarm is the same, without leftover nodes, containers or services."""
    env = scenarios.env
    hosts = scenarios.list_hosts()
    assert scenarios.list_nodes() == hosts
    assert env.swarm_id() == swarm_id
    assert sorted(service["Name"] for service in env.swarm("service", "ls")) == SERVICES
    assert len(env.tasks("shop_web")) == len(env.tasks("shop_api")) == 2
    assert len(env.tasks("shop_edge")) == len(hosts)
    machines = set(env.list_node_containers())
    assert machines == {f"{env.prefix}-{name}" for name, _ in hosts}
    assert len(env.containers()) == len(hosts) + OTHER_CONTAINERS


def test_an_up_that_was_killed_at_any_moment_can_continue(scenarios):
    scenarios.settle()
    env = scenarios.env
    swarm_id = env.swarm_id()
    seed = os.environ.get("DAY_TWO_SEED") or secrets.token_hex(4)
    print(f"DAY_TWO_SEED={seed}")
    killer = Killer(scenarios, random.Random(seed))

    with scenarios.under_load(
        "up killed at 20 random moments, each time refresh and up"
    ) as tally:
        while killer.kills < KILLS:
            killer.change_and_kill()
            env.run("refresh")
            env.run("up")
            _check_swarm(scenarios, swarm_id)

    assert_lossless(tally)
    env.up("--expect-no-changes")


@pytest.mark.parametrize(("moment", "managers"), [("listed", 1), ("a manager", 2)])
def test_the_replacement_of_the_only_manager_is_killed_and_taken_back(
    scenarios, moment, managers
):
    def is_time():
        new = [
            node
            for node in env.swarm("node", "ls")
            if node["Hostname"].startswith("manager-0-")
        ]
        return (
            len(new) == 2
            and sum(node["ManagerStatus"] != "" for node in new) >= managers
        )

    scenarios.settle()
    env = scenarios.env
    swarm_id = env.swarm_id()
    env.configure(managerSize="Standard_D4s_v5")

    with (
        Quorum(env) as quorum,
        scenarios.under_load(
            f"the single manager's replacement killed once the new one is {moment}, and taken back"
        ) as tally,
    ):
        with env.running_up():
            waiting.wait_for(is_time, 240, f"the new manager is {moment}")
        env.clear("managerSize")
        env.run("up")

    assert_lossless(tally)
    assert quorum.lost == []
    _check_swarm(scenarios, swarm_id)
    env.up("--expect-no-changes")


class Killer:
    """Alternates between an edit and adding or removing a worker, and kills the `up` at
    a random moment.

    If an `up` ends before that moment, later ones are killed within the time that it took.
    """

    def __init__(self, scenarios, chance):
        self.kills = 0
        self._scenarios = scenarios
        self._chance = chance
        self._changes = 0
        self._seconds = dict.fromkeys(("edit", "grow", "shrink"), LONGEST_SECONDS)

    def change_and_kill(self):
        """Make a change and kill its `up`."""
        kind = self._change()
        moment = self._chance.uniform(SHORTEST_SECONDS, self._seconds[kind])
        started = time.monotonic()
        killed = self._scenarios.env.kill_up(moment)
        if killed:
            self.kills += 1
        else:
            self._seconds[kind] = time.monotonic() - started
        print(
            f"{kind}: {f'kill {self.kills}' if killed else 'finished'} after "
            f"{time.monotonic() - started:.1f} s"
        )

    def _change(self):
        self._changes += 1
        if self._changes % 2:
            self._scenarios.env.edit(
                COMPOSE,
                lambda text: _switch(text, "DRAIN_SECONDS=5", "DRAIN_SECONDS=6"),
            )
            return "edit"
        grows = self._scenarios.settings["workers"] == WORKERS
        self._scenarios.configure(workers=WORKERS + 1 if grows else WORKERS)
        return "grow" if grows else "shrink"


def _switch(text, first, second):
    return text.replace(first, second) if first in text else text.replace(second, first)


def test_the_network_to_the_hosts_fails_during_an_up(scenarios):
    scenarios.settle()
    env = scenarios.env
    env.edit(PAGE, lambda text: text + f"\n<!-- {secrets.token_hex(4)} -->\n")

    with (
        env.releasing("shop_web"),
        scenarios.under_load(
            "network between operator and hosts cut in mid-up, then up"
        ) as tally,
    ):
        with env.running_up() as run:
            run.wait_for_output("tasks are up to date")
            with mishaps.cut_network(env):
                code, output = run.finish()
        env.up()

    assert_lossless(tally)
    assert code != 0
    assert "cannot be reached over SSH" in output
    assert "Traceback" not in output


def test_the_vpn_is_lost_for_a_minute_while_managers_are_replaced(scenarios, version):
    scenarios.settle(managers=3)
    env = scenarios.env
    swarm_id = env.swarm_id()
    env.configure(hostImage=version)

    with (
        Quorum(env) as quorum,
        scenarios.under_load(
            "the VPN lost for a minute while all three managers are replaced, then up"
        ) as tally,
    ):
        with env.running_up() as run:
            waiting.wait_for(lambda: _is_manager_leaving(env), 300, "a manager leaves")
            with mishaps.cut_network(env):
                run.wait_at_most(VPN_SECONDS)
            run.finish()
        env.run("up")

    assert tally.list_lost_beside_store() == []
    assert quorum.lost == []
    _check_swarm(scenarios, swarm_id)
    env.up("--expect-no-changes")


def _is_manager_leaving(env):
    managers = [node for node in env.swarm("node", "ls") if node["ManagerStatus"]]
    return any(node["Availability"] != "Active" for node in managers)


def test_the_only_manager_restarts_during_a_refresh(scenarios, version):
    scenarios.settle()
    env = scenarios.env
    swarm_id = env.swarm_id()

    with scenarios.under_load(
        "the engine of the only manager restarts during a refresh, then every host replaced"
    ):
        with mishaps.stop_engine(env, "manager-0"):
            env.run("refresh", check=False)
        env.configure(hostImage=version)
        env.run("up")

    _check_swarm(scenarios, swarm_id)
    env.up("--expect-no-changes")


def test_all_resources_are_moved_into_a_component(scenarios):
    scenarios.settle()
    env = scenarios.env
    swarm_id = env.swarm_id()

    with scenarios.under_load(
        "all resources moved into a component, up refused, then taken back"
    ) as tally:
        env.edit(PROGRAM, lambda text: text.replace(DECLARED, MOVED))
        output = env.run("up", check=False)
        env.edit(PROGRAM, lambda text: text.replace(MOVED, DECLARED))
        env.run("up")

    assert_lossless(tally)
    assert "aliases" in output
    _check_swarm(scenarios, swarm_id)
    env.up("--expect-no-changes")


def test_sshd_restarts_during_an_up(scenarios):
    scenarios.settle()
    env = scenarios.env
    env.edit(PAGE, lambda text: text + f"\n<!-- {secrets.token_hex(4)} -->\n")

    with (
        env.releasing("shop_web"),
        scenarios.under_load("sshd restarted on every host in mid-up") as tally,
        env.running_up() as run,
    ):
        run.wait_for_output("tasks are up to date")
        mishaps.restart_sshd(env)
        code, output = run.finish()

    assert_lossless(tally)
    assert code == 0, output


def test_the_disk_of_a_node_is_full(scenarios):
    scenarios.settle()
    env = scenarios.env
    env.edit(
        "examples/shop/api/shop_api/__init__.py",
        lambda text: text + f"\n# {secrets.token_hex(4)}\n",
    )
    # Swarm starts the next task on a node that has none of the service yet.
    busy = {task["Node"] for task in env.tasks("shop_api")}
    idle = next(name for name, _ in scenarios.list_hosts() if name not in busy)

    with (
        env.releasing("shop_api"),
        scenarios.under_load("disk of a node full, up fails, then up") as tally,
    ):
        with mishaps.fill_disk(env, idle):
            output = env.up(check=False)
        env.up()

    assert_lossless(tally)
    assert "Service 'shop_api' failed: the update is rollback_" in output
    assert f"Host '{idle}' could not pull it: " in output
    assert "no space left on device" in output
