"""`doctor` starts with the root cause of an outage, on stacks that the program deployed."""

import asyncio
from unittest import mock

import pytest

from azure_swarm.operate import clouds
from azure_swarm.operate.health import endpoints, inspection
from azure_swarm.providers.swarm.transport.hosts import CONNECT_SECONDS, HostUnreachable
from azure_swarm.sandbox import store
from tests import variations
from tests.doubles import virtual_time
from tests.team import lab, notes
from tests.team.lab import WEB

_RECOVER = "azure-swarm recover --cloud azure"
_RECREATE = (
    "azure-swarm refresh --cloud azure && azure-swarm up --keep-images --cloud azure"
)
_SERVICES = {"web": WEB, "db": notes.DATABASE}


class Cluster:
    """Three managers behind a jump host, whose VMs a test stops, hangs or deletes."""

    def __init__(self, opened):
        self.lab = opened
        self.stopped = set()
        self.hanging = set()
        self.timeouts = []
        """The host and the virtual start time of each connection that timed out."""
        self._replace_probes()
        self._replace_ssh()

    def deploy(self, **services):
        self.ada = self.lab.start(_SERVICES | services, volumes=notes.VOLUMES)
        self.ada.set("dev", managers=3)
        self.ada.release("v1")
        self.machines = self.lab.machines["dev"]
        assert self.examine() == []

    def find(self, prefix):
        return self._find_record(prefix).name

    def stop(self, *prefixes):
        self.stopped.update(map(self.find, prefixes))
        self._settle()

    def hang(self, *prefixes):
        self.hanging.update(map(self.find, prefixes))
        self._settle()

    def delete(self, *prefixes):
        for prefix in prefixes:
            record = self._find_record(prefix)
            self.hanging.add(record.name)
            self._store.remove(record.id)
        self._settle()

    def examine(self):
        return self.ada.run("doctor --json").json["findings"]

    @property
    def _store(self):
        return store.Store(self.lab.folder / "azure/resources.json")

    def _find_record(self, prefix):
        records = self._store.list_of("azure-native:compute:VirtualMachine")
        (record,) = [record for record in records if record.name.startswith(prefix)]
        return record

    def _settle(self):
        """Let the swarm notice the hosts that have failed."""

        async def run_steps():
            for name in (self.stopped | self.hanging) & self.machines.all.keys():
                self.machines.kill(name)
            for _ in range(30):
                self.machines.step()

        self.lab.wait_for(run_steps())

    def _patch(self, owner, name, double):
        self.lab.enter_context(mock.patch.object(owner, name, double))

    def _replace_probes(self):
        def list_stopped(_cloud, ids):
            return [one for one in ids if one.rpartition("/")[2] in self.stopped]

        async def find_nothing(*_arguments):
            return {}

        self._patch(clouds.Azure, "list_stopped", list_stopped)
        self._patch(endpoints, "probe_all", find_nothing)
        self._patch(inspection, "_list_refused_logins", find_nothing)

    def _replace_ssh(self):
        engine = lab.Machines.engine
        run = lab.Machines.run

        async def connect(host):
            failed = self.stopped | self.hanging
            if host in failed or any("jump" in name for name in failed):
                self.timeouts.append((host, virtual_time.get_time()))
                await asyncio.sleep(CONNECT_SECONDS)
                raise HostUnreachable(f"Host '{host}' cannot be reached over SSH.")

        async def open_engine(machines, host):
            await connect(host)
            return await engine(machines, host)

        async def run_command(machines, host, command, **options):
            await connect(host)
            if command == "date +%s.%N":
                return "0"
            if 'doctor "$3"' in command:
                return "{}"
            if "service logs" in command:
                return "The table exists.\n"
            return await run(machines, host, command, **options)

        self._patch(lab.Machines, "engine", open_engine)
        self._patch(lab.Machines, "run", run_command)


@pytest.fixture
def cluster(fast_lab):
    return Cluster(fast_lab)


def _list_symptoms(finding):
    return [symptom["what"] for symptom in finding["symptoms"]]


@pytest.mark.parametrize(
    ("failure", "what", "timeouts"),
    variations.first(
        [
            (Cluster.stop, "Machine {} is stopped.", 0),
            (Cluster.hang, "Host {} is unreachable.", 1),
            (Cluster.delete, "Machine {} is deleted.", 1),
        ]
    ),
)
def test_a_failed_storage_host_is_the_only_finding(cluster, failure, what, timeouts):
    cluster.deploy()
    host = cluster.find("manager-0")

    failure(cluster, "manager-0")

    (finding,) = cluster.examine()
    assert (finding["what"], finding["command"]) == (what.format(host), _RECOVER)
    assert _list_symptoms(finding) == [
        f"The other managers cannot reach {host}.",
        "1 task of service notes_db cannot be scheduled.",
        "Service notes_db runs 0 of 1 task.",
    ]
    assert len(cluster.timeouts) == timeouts


@pytest.mark.long
def test_the_advice_for_another_deleted_host_replaces_it(cluster):
    cluster.deploy()
    cluster.delete("manager-2")

    (finding,) = cluster.examine()
    cluster.hanging.clear()
    cluster.ada.must("refresh --yes")
    cluster.ada.must("up --yes --keep-images")

    assert finding["command"] == _RECREATE
    assert cluster.examine() == []


@pytest.mark.parametrize(
    ("failure", "command"),
    variations.first(
        [
            (Cluster.hang, _RECOVER),
            (Cluster.delete, "--force-new-cluster"),
            (Cluster.stop, _RECOVER),
        ],
        2,
    ),
)
def test_a_new_quorum_is_forced_only_if_the_managers_are_deleted(
    cluster, failure, command
):
    cluster.deploy()

    failure(cluster, "manager-1", "manager-2")

    (finding,) = cluster.examine()
    assert command in finding["command"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("failure", "command"),
    [
        (Cluster.stop, _RECOVER),
        (Cluster.hang, _RECOVER),
        (Cluster.delete, _RECREATE),
    ],
)
def test_a_failed_jump_host_explains_all_unreachable_hosts(cluster, failure, command):
    cluster.deploy()
    jump = cluster.find("net-jump")

    failure(cluster, "net-jump")

    (finding,) = cluster.examine()
    assert jump in finding["what"]
    assert finding["command"] == command
    assert len({started for _, started in cluster.timeouts}) <= 1


def test_a_refresh_is_forced_only_if_all_managers_are_deleted(cluster):
    cluster.deploy()

    cluster.delete("manager-0", "manager-1", "manager-2")

    (finding,) = cluster.examine()
    assert finding["command"] == (
        "azure-swarm refresh --force --cloud azure && azure-swarm up --keep-images --cloud azure"
    )


@pytest.mark.long
def test_a_sleeping_environment_is_woken(cluster):
    cluster.deploy()
    cluster.stop("net-jump", "manager-0", "manager-1", "manager-2")

    result = cluster.ada.run("doctor --json")

    (finding,) = result.json["findings"]
    assert finding["command"] == "azure-swarm wake --cloud azure"
    assert result.json["skipped"] == [result.json["error"]]
    assert (result.code, cluster.timeouts) == (1, [])


@pytest.mark.long
def test_a_failed_job_is_the_only_finding_until_it_is_fixed(cluster):
    cluster.deploy(migrate=notes.JOB)
    cluster.ada.code("broken")
    cluster.ada.run("up --yes")

    (finding,) = cluster.examine()
    cluster.ada.release("v2")

    assert (
        finding["what"]
        == "The one-off job notes_migrate failed in the last deployment."
    )
    assert finding["lines"] == ["The table exists."]
    assert finding["command"] == "azure-swarm up --cloud azure"
    assert "(services.migrate in compose.yaml)" in finding["why"]
    assert _list_symptoms(finding) == [
        "The last update failed to deploy notes_migrate, notes_web."
    ]
    assert cluster.examine() == []


@pytest.mark.long
def test_a_failed_release_is_the_only_finding_until_the_rollback(cluster):
    cluster.deploy()
    deploy = {"update_config": {"monitor": "1s", "failure_action": "pause"}}
    web = WEB | {"environment": {"MODE": "new"}, "deploy": deploy}
    cluster.ada.compose(_SERVICES | {"web": web}, volumes=notes.VOLUMES)
    cluster.ada.code("broken")
    cluster.ada.run("up --yes")

    (finding,) = cluster.examine()
    cluster.ada.must("rollback --yes")

    assert finding["command"] == "azure-swarm rollback --cloud azure"
    assert _list_symptoms(finding) == [
        "The update of service notes_web is paused.",
        "Service notes_web runs 0 of 1 task.",
        "The last update failed to deploy notes_web.",
    ]
    assert cluster.examine() == []


@pytest.mark.long
def test_a_renamed_service_does_not_wait_for_the_disk(cluster):
    cluster.deploy()
    cluster.ada.compose({"web": WEB, "store": notes.DATABASE}, volumes=notes.VOLUMES)
    cluster.ada.code("broken")
    cluster.ada.run("up --yes")

    (finding,) = cluster.examine()
    cluster.ada.release("v2")

    assert (
        finding["what"] == "Service notes_db is stopped, and notes_store uses its data."
    )
    assert cluster.examine() == []
