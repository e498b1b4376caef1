"""A scheduled job on a real engine: `status`, `doctor`, `restart`, and old runs."""

import asyncio
import shlex

import pytest

from azure_swarm.boot import automation
from azure_swarm.cli.commands import restart
from azure_swarm.engine_api.automation import get_run
from azure_swarm.operate.health import inspection, jobs, status, swarm_checks
from azure_swarm.providers import kit
from tests import waiting
from tests.doubles.fake_pulumi import open_stack
from tests.sandbox.compose import real_engine, real_hosts, real_stack
from tests.unit.operate.health import test_inspection, test_jobs

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)

_FILE = """
networks: {host: {external: true}}
services:
  cleanup:
    image: box:1
    command: [sh, -c, "SCRIPT"]
    networks: [host]
    deploy:
      mode: replicated-job
      replicas: 0
      labels: {swarm.cronjob.enable: "true", swarm.cronjob.schedule: "0 3 29 2 *"}
"""


class Shop:
    """The application on an engine, and the commands for its stack."""

    def __init__(self, engine, file):
        self.engine = engine
        self.stack = real_stack.Stack(engine)
        self.file = file

    def up(self, script):
        self.file.write_text(_FILE.replace("SCRIPT", script))
        self.stack.up(self.file, "shop")

    def list_changes(self):
        self.stack.preview(self.file, "shop")
        return self.stack.operations

    def restart(self, service):
        return restart.run(
            open_stack(self._read_state(), connect=self._connect), service
        )

    def observe(self):
        return inspection.observe(open_stack(self._read_state(), connect=self._connect))

    def _read_state(self):
        node = {"host": "manager-0", "role": "manager"}
        resources = [{"type": "swarm:index:SwarmNode", "inputs": node}]
        for resource in self.stack.state.values():
            kind = f"swarm:index:{resource.kind}"
            resources.append({"type": kind, "inputs": resource.state})
        for number, resource in enumerate(resources):
            resource["urn"] = f"urn::{number}"
        access = {"user": "root", "caPublicKey": "ssh-ed25519 CA"}
        outputs = {"access": access, "operatorKey": "key"}
        return test_inspection.make_deployed(outputs, resources)

    def _connect(self, _access, work):
        return asyncio.run(work(real_hosts.RealHosts(self.engine)))


@pytest.fixture
def shop(tmp_path):
    with real_engine.RealEngine(str(_IMAGE)) as engine:
        engine.activate()
        yield Shop(engine, tmp_path / "compose.yaml")


@pytest.fixture(autouse=True)
def without_reports(monkeypatch):
    """The engine's container is no whole host, so it gives no report."""

    async def keep(_hosts, inspected, _ports):
        return inspected

    monkeypatch.setattr(inspection, "collect_reports", keep)


def read_job(seen):
    (row,) = test_jobs.show(status.make_report, seen)["swarm"]["jobs"]
    return row


def list_findings(seen):
    return [
        *swarm_checks.check_failures(seen),
        *jobs.check_runs(seen),
        *swarm_checks.check_drift(seen),
    ]


def test_a_job_is_followed_from_its_creation_to_a_failure_and_its_repair(shop):
    shop.up("echo no such table; exit 3")
    created = shop.observe()
    with pytest.raises(kit.ResourceError, match=r"(?s)exit \(3\).*no such table"):
        shop.restart("cleanup")
    shop.up("echo cleaned")
    changed = shop.observe()
    code = shop.restart("cleanup")
    repaired = shop.observe()

    assert (read_job(created)["last"], list_findings(created)) == ("never", [])
    (finding,) = list_findings(changed)
    assert (read_job(changed)["result"], finding.lines) == (
        "failed",
        ("no such table",),
    )
    assert (code, read_job(repaired)["result"]) == (0, "succeeded")
    assert (list_findings(repaired), shop.list_changes()) == ([], [])

    since = shlex.split(finding.command)[-1].removeprefix("SINCE=")
    log = shop.engine.docker("service", "logs", "--since", since, "shop_cleanup")
    assert "no such table" in log


def remove_as_the_leader(engine, task_id):
    write = 'mkdir -p "${0%/*}"; printf %s "$1" >"$0"'
    for path, text in automation.list_files().items():
        if path.endswith(".py"):
            engine.execute("sh", "-c", write, path, text)
    program = (
        f"from azure_swarm.boot.automation import history; history.remove({task_id!r})"
    )
    folder = "/usr/local/lib/azure-swarm/automation"
    engine.execute("env", f"PYTHONPATH={folder}", "python3", "-c", program)


def test_the_leader_can_remove_a_run_with_its_container(shop):
    shop.up("echo cleaned")
    for _ in range(3):
        shop.restart("cleanup")
    # Swarm would repeat the latest run if its task were removed.
    first, second, latest = sorted(shop.engine.get("/tasks"), key=get_run)

    remove_as_the_leader(shop.engine, first["ID"])
    # A manager also gets a new certificate when it is promoted.
    shop.engine.docker("swarm", "ca", "--rotate", "--quiet")
    remove_as_the_leader(shop.engine, second["ID"])

    assert [task["ID"] for task in shop.engine.get("/tasks")] == [latest["ID"]]
    kept = latest["Status"]["ContainerStatus"]["ContainerID"]
    waiting.wait_for(
        lambda: shop.engine.docker("ps", "-aq", "--no-trunc").split() == [kept],
        60,
        "only the latest run has a container",
    )
