"""The disasters of docs/disasters.md, one after the other in one environment.

Each is met as that page says.
"""

from azure_swarm.engine_api import disk
from azure_swarm.sandbox import store, topology
from azure_swarm.sandbox.types import disks
from tests import waiting
from tests.day_two import runbooks
from tests.e2e import environment, mishaps

VOLUME = "ledger_data"
_OTHER = {"worker-0": "worker-1", "worker-1": "worker-0"}


def find_machine(env):
    """Return the name of the machine that runs the database."""
    return env.tasks("ledger_db")[0]["Node"]


def get_host(machine):
    return machine.rpartition("-")[0]


def set_fault(env, token, name, fault):
    """Let Azure fail for the only resource of a type whose name begins so."""
    records = store.Store(env.state / "resources.json")
    (record,) = (one for one in records.list_of(token) if one.name.startswith(name))
    records.set_facts(record.id, {"fault": fault})


def wait_until_down(env, machine):
    """Wait until the managers miss a machine, as they do before a person notices."""

    def is_down():
        nodes = env.swarm("node", "ls")
        return machine in [one["Hostname"] for one in nodes if one["Status"] == "Down"]

    waiting.wait_for(is_down, 120, f"{machine} is down")


def test_every_worker_is_replaced(ledger):
    env = ledger.env
    workers = {env.find("worker-0"), env.find("worker-1")}
    env.configure(workerSize="Standard_D8as_v5")

    with ledger.survives("every worker replaced"):
        env.run("up")

    assert workers.isdisjoint(env.containers())


def test_an_up_is_killed_while_the_disk_moves(ledger):
    env = ledger.env
    env.configure(storageHost="worker-1")

    with ledger.survives("an `up` killed while the disk moves"):
        with env.running_up() as run:
            run.wait_for_output("moving the data disk to worker-1-")
        runbooks.follow_doctor(env, "is waiting for the data disk")

    assert [task["Node"].rpartition("-")[0] for task in env.tasks("ledger_db")] == [
        "worker-1"
    ]


def test_the_host_with_the_data_is_lost(ledger):
    env = ledger.env
    host = env.tasks("ledger_db")[0]["Node"].rpartition("-")[0]

    with ledger.survives("the host with the data lost"):
        mishaps.delete_machine(env, host)
        env.run("refresh")
        env.run("up")


def test_the_disk_is_full(ledger):
    env = ledger.env
    host = env.tasks("ledger_db")[0]["Node"]

    with ledger.survives("the disk full"):
        environment.docker(
            "exec",
            f"{env.prefix}-{host}",
            "sh",
            "-c",
            f"! cat /dev/zero >{disk.FOLDER}/{VOLUME}/dump",
        )
        ledger.client.wait_for_silence()
        runbooks.follow_doctor(env, "The data disk is 100% full")


def test_a_volume_is_deleted_and_restored(ledger):
    env = ledger.env
    host = env.tasks("ledger_db")[0]["Node"]

    with ledger.survives("a volume deleted, and restored"):
        ledger.back_up()
        # PostgreSQL may create a file meanwhile.
        deletion = f"until rm -rf {disk.FOLDER}/{VOLUME}; do :; done"
        environment.docker("exec", f"{env.prefix}-{host}", "sh", "-c", deletion)
        ledger.client.wait_for_silence()
        env.run("restore", VOLUME)


def test_all_managers_are_lost(ledger):
    env = ledger.env
    swarm_id = env.swarm_id()

    with ledger.survives("all managers lost"):
        for number in range(3):
            mishaps.delete_machine(env, f"manager-{number}")
        env.run("refresh", "--force")
        for worker in ("worker-0", "worker-1"):
            env.run("ssh", worker, "--", "docker swarm leave")
        env.run("up", "--keep-images")

    assert env.swarm_id() != swarm_id


def test_a_new_environment_begins_with_a_snapshot(ledger):
    env = ledger.env
    env.configure(protect=False, lock=False)
    env.run("up")

    with ledger.survives("the environment destroyed, and a new one from a snapshot"):
        ledger.back_up()
        env.run("down")
        assert env.containers() == []
        newest = env.run_json("backups")[0]
        env.pulumi("stack", "init")
        env.configure(storageSource=newest["id"], protect=True, lock=True)
        env.run("up")


def test_an_attachment_fails(ledger):
    env = ledger.env
    other = _OTHER[get_host(find_machine(env))]
    env.configure(storageHost=other)
    set_fault(env, topology.DISK, "", disks.Fault.ATTACHMENT)

    with ledger.survives("an attachment of the disk failed"):
        assert "AcquireDiskLeaseFailed" in env.run("up", check=False)
        env.run("up")

    assert get_host(find_machine(env)) == other


def test_the_host_with_the_data_hangs(ledger):
    env = ledger.env
    machine = find_machine(env)
    container = f"{env.prefix}-{machine}"
    setting = f"hostSizes.{get_host(machine)}"

    with ledger.survives("the host with the data hung"):
        environment.docker("pause", container)
        wait_until_down(env, machine)
        env.pulumi("config", "set", "--path", setting, "Standard_D4s_v5")
        env.run("up")

    assert container not in env.containers()
    assert get_host(find_machine(env)) == get_host(machine)


def test_the_zone_with_the_data_is_lost(ledger):
    """The zone stays down, so this is the last disaster."""
    env = ledger.env
    machine = find_machine(env)
    other = _OTHER[get_host(machine)]

    with ledger.survives("the zone of the host with the data lost"):
        set_fault(env, topology.MACHINE, machine, disks.Fault.ZONE)
        environment.docker("kill", f"{env.prefix}-{machine}")
        wait_until_down(env, machine)
        env.configure(storageHost=other)
        env.run("up")

    assert get_host(find_machine(env)) == other
