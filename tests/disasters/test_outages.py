"""Outages of the prod that `init` writes, one after the other in one environment.

Ada has deployed it. Bob is on call, with a fresh clone that has an unreleased change.
"""

import contextlib
import copy
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import time
import urllib.parse
import urllib.request

import pytest
import yaml

from azure_swarm.engine_api import disk
from azure_swarm.sandbox import topology
from azure_swarm.sandbox.types import disks
from tests import checkout, manual, waiting, webhook
from tests.disasters import page, test_disasters, writer
from tests.e2e import environment, mishaps
from tests.installed import team

PROD = ("-s", "prod")
ALERT_SECONDS = 300
RECOVERY_SECONDS = 120
CRASHES = 20


class Prod:
    """The environment, the two people, and the figures of the current outage."""

    def __init__(self, ada, hook):
        self.ada = ada
        self.hook = hook
        self.hosts = ada.sandbox
        url = ada.run("azure-swarm", "url", *PROD).strip()
        self.address = urllib.parse.urlsplit(url).hostname
        self.bob = copy.copy(ada)
        self.bob.repository = ada.repository.parent / "bob/ledger"
        ada.run("git", "clone", ".", str(self.bob.repository))
        (self.bob.repository / "api.py").write_text("unreleased")
        self._outages = 0

    @contextlib.contextmanager
    def survives(self, outage):
        """Write rows during an outage, and require that no confirmed row is lost."""
        self._outages += 1
        self.alert_seconds = None
        self._commanded_at = None
        images = self.list_images()
        self.client = writer.Writer(self.address, first=self._outages * 10**6)
        with self.client:
            self.client.wait_for_more()
            confirmed = writer.read_rows(self.address)
            self.failed_at = time.monotonic()
            yield
            self.client.wait_for_more()
        confirmed |= {*self.client.confirmed}
        lost = confirmed - writer.read_rows(self.address)
        assert not lost
        assert self.list_images() == images
        figures = [
            self.alert_seconds,
            self.recovery_seconds,
            self.client.silent_seconds,
        ]
        page.write(outage, *figures, len(lost))

    @property
    def recovery_seconds(self):
        """The time from the start of the first command to the next confirmed row."""
        if self._commanded_at is None:
            return None
        later = [at for at in self.client.confirmed.values() if at > self._commanded_at]
        return later[0] - self._commanded_at

    def list_images(self):
        services = self.hosts.swarm("service", "ls")
        names = [service["Name"] for service in services]
        specs = self.hosts.swarm("service", "inspect", *names)
        return [one["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"] for one in specs]

    def find_host(self, service="ledger_db"):
        """Return the full name of the host that runs a service."""
        return self.hosts.tasks(service)[0]["Node"]

    def docker(self, verb, host, *words):
        return environment.docker(verb, f"{self.hosts.prefix}-{host}", *words)

    def wait_for_alert(self, name, **labels):
        remaining = self.failed_at + ALERT_SECONDS - time.monotonic()
        alert = self.hook.wait_for(name, remaining, self.failed_at, **labels)
        self.alert_seconds = alert.received - self.failed_at

    def diagnose(self):
        """Return `doctor`'s first finding."""
        report = self.bob.start("azure-swarm", "doctor", "--json", *PROD)
        assert report.returncode == 1, report.stdout + report.stderr
        return json.loads(report.stdout)["findings"][0]

    def start(self, command):
        """Let Bob run a command, and return its result."""
        self._commanded_at = self._commanded_at or time.monotonic()
        done = self.bob.start("sh", "-c", command)
        print(f"$ {command}\n{done.stderr}{done.stdout}")
        return done

    def run(self, command):
        assert self.start(command).returncode == 0

    def wait_until_healthy(self):
        def is_healthy():
            nodes = self.hosts.swarm("node", "ls")
            states = [node["ManagerStatus"] for node in nodes]
            return sorted(states) == ["Leader", "Reachable", "Reachable"]

        waiting.wait_for(is_healthy, 180, "all managers are back")
        # Otherwise, a late notification would count as the alert of the next outage.
        waiting.wait_for(
            lambda: not self.hook.list_unresolved("HostDown"),
            ALERT_SECONDS,
            "the alert of the previous outage is resolved",
        )


@pytest.fixture(scope="module")
def prod(tmp_path_factory):
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/monitoring/build"], check=True
    )
    folder = tmp_path_factory.mktemp("outages")
    with (
        webhook.listen() as hook,
        team.create_empty(folder, "azsw-outages", "ledger") as ada,
    ):
        # A killed run may have left a sandbox with this prefix.
        environment.sweep(ada.sandbox)
        ledger = pathlib.Path(__file__).with_name("ledger")
        shutil.copytree(ledger, ada.repository, dirs_exist_ok=True)
        add_worker(ada.repository / "compose.yaml")
        ada.create_repository()
        ada.run("azure-swarm", "init", "--location=swedencentral")
        ada.run("azure-swarm", "setup")
        settings = {
            "addressSpace": "10.118.0.0/16",
            "storageDiskGib": "1",
            "notify": hook.url,
        }
        for key, value in settings.items():
            ada.run("azure-swarm", "pulumi", "config", "set", key, value, *PROD)
        ada.commit()
        ada.run("azure-swarm", "up", *PROD)
        yield Prod(ada, hook)


def add_worker(file):
    content = yaml.safe_load(file.read_text())
    content["services"]["worker"] = {
        "build": ".",
        "command": ["python3", "/worker.py"],
        "deploy": {"restart_policy": {"delay": "1s"}},
    }
    file.write_text(yaml.safe_dump(content))


def move_monitoring(prod, host):
    """Make Prometheus and Alertmanager run on a host, without a change of their specs."""
    others = [
        node["ID"]
        for node in prod.hosts.swarm("node", "ls")
        if node["Hostname"] != host
    ]
    for node in others:
        prod.docker(
            "exec", host, "docker", "node", "update", "--availability=pause", node
        )
    for service in ("monitoring_prometheus", "monitoring_alertmanager"):
        if (place := prod.find_host(service)) != host:
            prod.docker(
                "exec",
                place,
                "sh",
                "-c",
                f"docker kill $(docker ps -qf name={service})",
            )

        def runs_there(service=service):
            (task,) = prod.hosts.tasks(service) or [{}]
            return task.get("Node") == host and task["CurrentState"].startswith(
                "Running"
            )

        waiting.wait_for(runs_there, 180, f"{service} runs on {host}")
    for node in others:
        prod.docker(
            "exec", host, "docker", "node", "update", "--availability=active", node
        )


def test_the_storage_host_stops_with_the_monitoring_on_it(prod):
    host = prod.find_host()
    move_monitoring(prod, host)

    with prod.survives("the storage host stops"):
        prod.docker("kill", host)
        prod.wait_for_alert("HostDown", host=host)
        cause = prod.diagnose()
        assert host in cause["what"]
        assert cause["symptoms"]
        prod.run(cause["command"])

    assert prod.recovery_seconds <= RECOVERY_SECONDS


def test_the_storage_host_is_killed_and_started_as_azure_heals_it(prod):
    prod.wait_until_healthy()
    host = prod.find_host()

    with prod.survives("it is killed, and Azure starts it again"):
        prod.docker("kill", host)
        test_disasters.wait_until_down(prod.hosts, host)
        prod.docker("start", host)


def test_the_zone_of_the_storage_host_is_lost(prod):
    prod.wait_until_healthy()
    host = prod.find_host()

    with prod.survives("its zone is lost"):
        test_disasters.set_fault(prod.hosts, topology.MACHINE, host, disks.Fault.ZONE)
        prod.docker("kill", host)
        prod.wait_for_alert("HostDown", host=host)
        refusal = prod.start(prod.diagnose()["command"])
        assert refusal.returncode == 1
        prod.run(re.search(r"run '(.* --force-detach.*)'", refusal.stderr)[1])

    assert prod.recovery_seconds <= RECOVERY_SECONDS
    successor = prod.find_host()
    test_disasters.set_fault(prod.hosts, topology.MACHINE, host, disks.Fault.NONE)
    prod.run("azure-swarm recover -s prod")
    prod.ada.run("azure-swarm", "pulumi", "up", "--yes", "--expect-no-changes", *PROD)
    assert prod.find_host() == successor != host


def test_the_storage_host_stops_together_with_the_jump_host(prod):
    prod.wait_until_healthy()
    host = prod.find_host()

    with prod.survives("it stops together with the jump host"):
        environment.docker("kill", prod.hosts.find("net-jump"))
        prod.docker("kill", host)
        prod.wait_for_alert("HostDown", host=host)
        prod.run(prod.diagnose()["command"])


def test_the_storage_host_is_deleted_together_with_the_jump_host(prod):
    prod.wait_until_healthy()
    host = prod.find_host()

    with prod.survives("it is deleted together with the jump host"):
        mishaps.delete_machine(prod.hosts, "net-jump")
        mishaps.delete_machine(prod.hosts, test_disasters.get_host(host))
        prod.wait_for_alert("HostDown", host=host)
        for command in manual.list_step_commands("The jump host is lost", 2):
            prod.run(shlex.join([*shlex.split(command), *PROD]))


def test_the_data_disk_fills(prod):
    host = prod.find_host()
    usage = prod.docker("exec", host, "df", "--output=used,avail", "-k", disk.FOLDER)
    used, free = map(int, usage.split()[2:])
    ballast_kib = free - (used + free) // 10

    with prod.survives("the data disk fills to 90%"):
        dump = f"{disk.FOLDER}/ledger_data/dump"
        prod.docker("exec", host, "fallocate", f"--length={ballast_kib}K", dump)
        prod.wait_for_alert("DataDiskFull")

    assert prod.client.failures == 0


def test_a_service_crashes_twenty_times(prod):
    host = prod.find_host("ledger_worker")
    first = prod.docker(
        "exec", host, "docker", "ps", "-qf", "name=ledger_worker"
    ).strip()

    def read_crashes():
        log = prod.bob.run("azure-swarm", "logs", "worker", *PROD)
        crashes = re.findall(r"Container (\w+) cannot handle row 13", log)
        return crashes if len(crashes) >= CRASHES else None

    with prod.survives("a service crashes 20 times"):
        request = urllib.request.Request(
            f"http://{prod.address}:8080/rows/13", method="PUT"
        )
        urllib.request.urlopen(request, timeout=10).close()
        prod.wait_for_alert("TasksFail", service="ledger_worker")
        crashes = waiting.wait_for(
            read_crashes, 300, f"{CRASHES} crashes are in the log"
        )

    assert crashes[0] == first
    assert first not in prod.docker("exec", host, "docker", "ps", "-aq")
