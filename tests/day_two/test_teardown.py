"""The last scenario: the environment is destroyed while some hosts are gone."""

import time

from tests import load
from tests.e2e import environment


def test_destroy_succeeds_while_hosts_are_gone(scenarios):
    scenarios.settle()
    env = scenarios.env
    environment.docker("rm", "--force", env.find("worker-1"))
    environment.docker("rm", "--force", "--volumes", env.find("manager-0"))
    began = time.monotonic()

    env.run("down")

    scenarios.keep(
        "destroy while hosts are gone",
        load.Tally(),
        load.Tally(),
        time.monotonic() - began,
    )
    assert env.leftovers() == []
