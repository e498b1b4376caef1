"""Environments whose hosts are locked or silent when a command needs them."""

import dataclasses

from tests.doubles import virtual_time
from tests.simulation import environment, judge, model, program


def _deploy(managers):
    virtual_time.set_time(0)
    return environment.deploy(
        program.Plan(managers=managers, autolock=True), model.Model
    )


def _restart(deployed, *names):
    machines = deployed.world
    for name in [name for name in machines.all if name.startswith(names)]:
        machines.stop(name)
        machines.after(10, "return_machine", name)
    machines.pass_time(20)


def test_an_up_goes_on_that_was_killed_while_managers_were_locked():
    deployed = _deploy(3)
    _restart(deployed, "manager-0", "manager-1")
    deployed.plan = dataclasses.replace(deployed.plan, image=2)
    deployed.kill_at = 120

    assert deployed.up() == environment.KILLED
    _restart(deployed, "manager-0", "manager-1")

    assert (deployed.up(), judge.find_problems(deployed)) == (0, [])


def test_lost_workers_are_replaced_while_the_only_manager_is_locked():
    deployed = _deploy(1)
    for name in [name for name in deployed.world.all if name.startswith("worker")]:
        deployed.world.lose(name)
    _restart(deployed, "manager")

    assert (deployed.refresh(), deployed.up(), judge.find_problems(deployed)) == (
        0,
        0,
        [],
    )


def test_a_replaced_worker_that_was_silent_joins_again_if_the_edit_is_taken_back():
    virtual_time.set_time(0)
    stage = environment.deploy(program.Plan(managers=1), model.Model)
    [old] = [name for name in stage.world.all if name.startswith("worker-1")]
    stage.plan = dataclasses.replace(stage.plan, worker_size=1)
    stage.world.refusals = 2
    stage.up()
    stage.world.stop(old)
    stage.world.pass_time(30)
    stage.up()
    stage.plan = stage.deployed
    code = stage.up()
    stage.world.after(10, "return_machine", old)

    assert (code, judge.find_problems(stage)) == (0, [])
