"""How a swarm comes back whose managers have slept until their certificates expired, or
have lost their quorum.
"""

import pytest

from azure_swarm import operate
from azure_swarm.operate.health import doctor, swarm_checks
from azure_swarm.operate.health.observations import Host
from azure_swarm.operate.hosts import recovery
from azure_swarm.operate.messages import Finding
from azure_swarm.operate.stack import state
from tests.unit.operate import samples
from tests.unit.operate.health.test_inspection import Machines
from tests.unit.operate.health.test_swarm_checks import take_only
from tests.unit.operate.hosts import test_power
from tests.unit.operate.hosts.test_power import start, wake


@pytest.fixture
def switch(monkeypatch):
    return test_power.replace_switch(monkeypatch)


class Sleepers(Machines):
    """Machines that slept until their certificates had expired."""

    async def run(self, host, command, *, seconds=60):
        if command == recovery.make_renewal_command(self.all[host].address):
            self.all[host].state = "active"
        return await super().run(host, command, seconds=seconds)


def test_the_only_manager_gets_a_new_certificate_and_workers_join_again_with_an_up(
    switch,
):
    machines = start("manager-0")
    machines.__class__ = Sleepers
    machines.expire(*machines.all)
    switch.stopped = {*machines.all}

    with pytest.raises(operate.ToolError) as caught:
        wake(machines)

    assert machines.all["manager-0"].state == "active"
    assert str(caught.value) == (
        "The certificates of worker-0, worker-1 expired while they were stopped. "
        "Run './azure-swarm up --keep-images' to join them to the swarm again."
    )


def test_once_a_manager_continues_alone_the_others_join_again_with_an_up(switch):
    machines = start("manager-0")
    for name in ("manager-1", "manager-2"):
        machines.boot(name)
        machines.expire(name)
    switch.stopped = {"worker-0"}

    wake(machines, managers=3)

    assert switch.log == ["start worker-0"]


@pytest.mark.parametrize(("managers", "key"), [(3, ""), (1, "SWMKEY")])
def test_which_of_several_managers_continues_is_for_people_to_decide(
    switch, managers, key
):
    names = [f"manager-{number}" for number in range(managers)]
    machines = start(*names, key=key)
    machines.expire(*names)
    switch.stopped = {*machines.all}

    with pytest.raises(
        operate.ToolError,
        match=f"{names[-1]} expired while .* Run './azure-swarm doctor' for the recovery steps",
    ):
        wake(machines, managers=managers, key=key)

    assert switch.log[-1] == "start worker-0 worker-1"


LEAVE = "./azure-swarm ssh --host manager-{} --cmd 'docker swarm leave --force' && "


def find_way_out(hosts, **changes):
    managers = {f"manager-{index}": {"role": "manager"} for index in range(len(hosts))}
    desired = state.DesiredSwarm(managers)
    return take_only(
        swarm_checks.check_quorum(
            samples.make_observation(
                desired=desired, hosts=hosts, swarm=None, **changes
            )
        )
    )


def test_with_autolock_a_swarm_without_a_quorum_starts_anew():
    hosts = [
        samples.make_host("manager-0"),
        *(Host(f"manager-{index}", error="Gone.") for index in (1, 2)),
    ]

    finding = find_way_out(hosts, autolock=True)

    assert (
        "If they are permanently lost, abandon this swarm, because a manager with "
        "autolock cannot continue"
    ) in finding.why
    assert (
        finding.command
        == f"{LEAVE.format(0)}./azure-swarm refresh --force && ./azure-swarm up --keep-images"
    )


def test_the_only_manager_gets_a_new_certificate():
    assert find_way_out([samples.make_expired_host("manager-0")]) == Finding(
        "The swarm certificate of manager-0 has expired.",
        "Its host was stopped for too long to rejoin the swarm automatically. "
        "This command renews the certificate.",
        "./azure-swarm wake",
    )


def test_one_of_several_managers_continues_after_all_certificates_have_expired():
    hosts = [samples.make_expired_host(f"manager-{index}") for index in range(3)]

    finding = find_way_out(hosts)

    assert finding.why == (
        "The certificates of manager-0, manager-1, manager-2 expired while they were "
        "stopped, so they cannot rejoin the swarm automatically. To recover, let "
        "manager-0 continue alone, then run './azure-swarm up --keep-images'."
    )
    assert finding.command == (
        "./azure-swarm ssh --host manager-0 --cmd 'sudo systemctl stop docker.socket docker && sudo mv "
        "/var/lib/docker/swarm/docker-state.json /var/tmp/ && sudo systemctl start "
        "docker && docker swarm init "
        "--force-new-cluster --advertise-addr 10.0.0.1 > /dev/null'"
    )


def test_with_autolock_nothing_brings_managers_with_expired_certificates_back():
    finding = find_way_out(
        [samples.make_expired_host(f"manager-{index}") for index in range(2)],
        autolock=True,
    )

    assert "To recover, abandon this swarm" in finding.why
    assert (
        finding.command
        == f"{LEAVE.format(0)}{LEAVE.format(1)}./azure-swarm refresh --force && ./azure-swarm up --keep-images"
    )


def test_an_up_lets_a_worker_with_an_expired_certificate_join_again():
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0", state="down"),
    ]
    hosts = [samples.make_host("manager-0"), samples.make_expired_host("worker-0")]
    observation = samples.make_observation(
        hosts=hosts, swarm=samples.make_swarm(nodes=nodes)
    )

    assert take_only(doctor.examine(observation)) == Finding(
        "The swarm certificate of worker-0 has expired.",
        "The host was stopped for too long to rejoin automatically. "
        "'up' joins it to the swarm again.",
        "./azure-swarm up --keep-images",
    )
