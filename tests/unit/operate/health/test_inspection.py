"""How hosts and the swarm are inspected, with machines in memory."""

import asyncio
import dataclasses
import datetime
import json
import subprocess
import sys
import time

import asyncssh
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from azure_swarm import operate, ssh
from azure_swarm.engine_api import log_quotes
from azure_swarm.hints import Hints
from azure_swarm.operate.health import doctor, inspection, verdicts
from azure_swarm.operate.health.observations import Host
from azure_swarm.providers.swarm.transport.hosts import EngineError, HostUnreachable
from azure_swarm.providers.swarm.types import host_ready
from tests.doubles import memory_engine, memory_swarm, swarm_provider, virtual_time
from tests.doubles.fake_pulumi import FakePulumi, open_stack
from tests.unit.operate import samples
from tests.unit.operate.stack.test_state import ACCESS

LOGIN = {"username": "u", "password": "p", "serveraddress": "registry"}
REPORT = {
    "leaving_since": 0,
    "disks": {"/": 0.5},
    "certificates": {},
    "ports": {"80": "ready"},
}
COMMANDS = Hints("dev", "sandbox")
DIRECT = ssh.read_access({**ACCESS, "jumpHost": "", "operatorPrivateKey": "key"})


def make_resources():
    """Return the resources of two managers, a worker and a service."""
    roles = {"manager-0": "manager", "manager-1": "manager", "worker-0": "worker"}
    nodes = [
        {"type": "swarm:index:SwarmNode", "inputs": {"host": host, "role": role}}
        for host, role in roles.items()
    ]
    ports = [{"PublishedPort": 80}, {"PublishedPort": 53, "Protocol": "udp"}]
    service = {
        "name": "shop_web",
        "spec": {**samples.make_spec(), "EndpointSpec": {"Ports": ports}},
        "registryAuth": LOGIN,
    }
    resources = [*nodes, {"type": "swarm:index:Service", "inputs": service}]
    return [{"urn": f"urn::{n}", **item} for n, item in enumerate(resources)]


def make_deployed(outputs=None, resources=None):
    """Return a stack with the resources above, or with the given ones."""
    if outputs is None:
        outputs = {"access": ACCESS, "operatorKey": "key"}
    if resources is None:
        resources = make_resources()
    resources = [{"urn": f"urn::{n}", **item} for n, item in enumerate(resources)]
    return FakePulumi({"deployment": {"resources": resources}}, outputs, read_only=True)


class Machines(memory_swarm.Machines):
    """Answers the commands of inspections. The registry refuses logins if `refusal` is set."""

    commands: list[str]
    refusal = ""

    async def run(self, host, command, *, seconds=60):
        machine = self._reach(host)
        self.commands.append(f"{host}: {command}")
        if command == host_ready.CLOUD_INIT:
            return machine.cloud_init
        if command.startswith("date"):
            return "1764000000.5\n"
        if "service logs" in command:
            return "one\n\ntwo\n"
        if command.endswith("metrics.sh tasks"):
            return ""
        return json.dumps(REPORT) if "python3" in command else f"ran {command}\n"

    async def engine(self, host):
        return _Engine(self, self._reach(host))


class _Engine(memory_engine.Engine):
    async def request(self, method, path, **rest):
        machines = self._machines
        if path == "/auth" and isinstance(machines, Machines):
            machines.commands.append(f"auth {rest['body']['serveraddress']}")
            if machines.refusal:
                raise EngineError(500, machines.refusal)
            return None
        if path == "/volumes":
            return {"Volumes": [{"Name": "data"}]}
        info = await super().request(method, path, **rest)
        if path == "/info":
            info["Swarm"]["ControlAvailable"] = "Cluster" in info["Swarm"]
        return info


def make_machines(*names):
    """Return a swarm, by default of two managers and a worker."""
    provider = swarm_provider.SwarmProvider(
        *(names or ("manager-0", "manager-1", "worker-0"))
    )
    provider.join_all()
    machines = Machines()
    vars(machines).update({**vars(provider.machines), "commands": []})
    for swarm in machines.swarms:
        swarm.machines = machines
    return machines


def make_running(pulumi):
    """Return the default swarm, in which the services of a stack run."""
    machines = make_machines()

    async def deploy():
        engine = await machines.engine("manager-0")
        for name, spec in open_stack(pulumi).swarm.services.items():
            await engine.request("POST", "/services/create", body=spec | {"Name": name})
        for _ in range(10):
            machines.step()

    virtual_time.run(deploy())
    return machines


def connect_to(machines):
    return lambda _way, work: virtual_time.run(work(machines))


@pytest.fixture
def machines():
    return make_machines()


def observe(machines):
    return inspection.observe(open_stack(make_deployed(), connect=connect_to(machines)))


def inspect_swarm(machines):
    """Return the swarm, and the key `trouble` of `status --json`."""
    stack = open_stack(make_deployed(), connect=connect_to(machines))
    seen = inspection.observe_hosts(stack)
    return seen.swarm, verdicts.describe_trouble(seen)


def test_a_manager_describes_the_swarm(machines):
    swarm, error = inspect_swarm(machines)

    assert swarm is not None
    assert [swarm.name_node(node["ID"]) for node in swarm.nodes] == [
        "manager-0",
        "manager-1",
        "worker-0",
    ]
    assert error == ""


def test_without_a_quorum_the_errors_of_all_managers_are_returned(machines):
    machines.kill("manager-0")

    swarm, error = inspect_swarm(machines)

    assert swarm is None
    assert error == (
        "manager-1: The swarm does not have a leader; "
        "Host 'manager-0' cannot be reached over SSH: no answer"
    )


def test_a_locked_manager_is_named_with_the_command_that_unlocks_it(machines):
    machines.all["manager-1"].disk_key = "SWMKEY"
    machines.restart("manager-1")

    _, error = inspect_swarm(machines)

    assert error == "Manager manager-1 is locked. Run './azure-swarm unlock'"


def test_managers_that_slept_too_long_are_named_with_the_command_that_helps(machines):
    machines.expire("manager-0", "manager-1")

    swarm, error = inspect_swarm(machines)

    assert swarm is None
    assert (
        error
        == "The managers were stopped until their certificates expired: run './azure-swarm wake'"
    )


def test_missing_connection_settings_are_explained():
    with pytest.raises(operate.ToolError, match="The stack has no output 'access'"):
        inspection.observe_hosts(open_stack(make_deployed({"nodes": []})))


def test_every_host_reports(machines):
    reports = observe(machines).reports

    assert {name: report.ports for name, report in reports.items()} == {
        name: {"80": "ready"} for name in ("manager-0", "manager-1", "worker-0")
    }
    assert any(command.endswith('doctor "$3" 80') for command in machines.commands)


def test_a_lost_host_has_an_error_and_the_others_report(machines):
    machines.kill("worker-0")

    observation = observe(machines)

    assert [host.error for host in observation.hosts if host.error] == [
        "Host 'worker-0' cannot be reached over SSH: no answer."
    ]
    assert observation.swarm is not None


def test_the_registry_logins_of_services_are_tried(machines):
    machines.refusal = "unauthorized."

    assert observe(machines).refused_logins == {"registry": "unauthorized"}
    assert machines.commands.count("auth registry") == 1


@pytest.mark.parametrize(
    ("status", "failures"),
    [("done", []), ("error", ["Cloud-init failed on host 'jump-0': error"])],
)
def test_the_jump_host_tells_whether_its_installation_failed(
    machines, status, failures
):
    machines.all["jump-0"] = memory_swarm.Machine(
        "jump-0", "10.0.0.9", cloud_init=json.dumps({"status": status})
    )

    findings = doctor.check_jump_host(observe(machines))

    assert [finding.why.partition(". ")[0] for finding in findings] == failures


def test_only_the_logs_of_restart_loops_are_read(machines, monkeypatch):
    # Swarm must not replace the failed tasks.
    monkeypatch.setattr(machines, "step", lambda: None)
    objects = machines.swarm.objects
    objects.stored["services"]["id-shop_web"] = samples.make_service(
        samples.make_spec(1)
    )
    objects.tasks = {
        str(number): samples.make_task("failed", number) for number in range(4)
    }

    assert observe(machines).logs == {
        "task-3": ["one", "two"],
        "task-2": ["one", "two"],
    }


def test_only_hosts_whose_tasks_mount_volumes_list_them(machines):
    spec = samples.make_spec(Constraints=["node.role==worker"])
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = [
        {"Type": "volume", "Source": "data"}
    ]
    machines.swarm.objects.stored["services"]["id-shop_web"] = samples.make_service(
        spec
    )

    assert observe(machines).volumes == {"worker-0": [{"Name": "data"}]}


class _Broken(memory_swarm.Machines):
    """A host with these answers to `date` and to every other command."""

    def __init__(self, date, other):
        super().__init__("manager-0")
        self._date = date
        self._other = other

    async def run(self, host, command, *, seconds=60):
        if command.startswith("date"):
            return self._date
        if isinstance(self._other, Exception):
            raise self._other
        return self._other


@pytest.mark.parametrize(
    ("hosts", "error"),
    [
        (
            _Broken("x", "{}"),
            "Host 'manager-0' did not return a report: could not convert string to float: 'x'",
        ),
        (
            _Broken("1.0", HostUnreachable("Gone.")),
            "Host 'manager-0' did not return a report: Gone.",
        ),
    ],
)
def test_a_host_without_a_report_has_the_reason(hosts, error):
    assert virtual_time.run(
        inspection.collect_reports(hosts, [Host("manager-0")], [])
    ) == [Host("manager-0", error=error)]


def test_a_host_without_python_has_a_clock_and_no_error():
    hosts = _Broken(str(time.time()), "{}")

    (host,) = virtual_time.run(
        inspection.collect_reports(hosts, [Host("manager-0", {"ID": "a"})], [])
    )

    assert host.error == ""
    assert host.report is not None
    assert (host.report.disks, host.report.ports) == ({}, {})


def _read_logs(hosts):
    tasks = [{"ID": "t", "Spec": {}}]
    secrets = log_quotes.Secrets()
    return virtual_time.run(inspection.read_logs(hosts, "manager-0", tasks, secrets))


def test_what_a_container_wrote_changes_no_terminal():
    hosts = _Broken(
        "", "\x1b]0;my title\x07\x1b[2J10%\r50%\n\x1b[31mError:\tGrüße\x1b[0m\n"
    )

    assert _read_logs(hosts) == {"t": ["10%", "50%", "Error:  Grüße"]}


def test_logs_of_unreachable_tasks_are_empty():
    hosts = _Broken("", HostUnreachable("Gone."))

    assert _read_logs(hosts) == {"t": []}


def _make_x509(end):
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([])
    start = end - datetime.timedelta(days=1)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, start, end)
    return (
        builder.sign(key, hashes.SHA256())
        .public_bytes(serialization.Encoding.PEM)
        .decode()
    )


def _make_ssh(**validity):
    authority = asyncssh.generate_private_key("ssh-ed25519")
    key = asyncssh.generate_private_key("ssh-ed25519")
    return (
        authority.generate_host_certificate(key, "host", **validity)
        .export_certificate()
        .decode()
    )


def test_the_expiry_of_a_certificate_is_found():
    end = datetime.datetime(2030, 1, 1, tzinfo=datetime.UTC)

    assert inspection.find_expiry(_make_x509(end)) == end.timestamp()
    assert inspection.find_expiry(_make_ssh(valid_before=end)) == end.timestamp()


@pytest.mark.parametrize("text", ["", "not a certificate", _make_ssh()])
def test_other_texts_and_endless_certificates_never_expire(text):
    assert inspection.find_expiry(text) is None


def run_script(folder, command, **programs):
    """Run a command of a host that has only these programs."""
    for name, body in {"sudo": 'shift\nexec "$@"', **programs}.items():
        (folder / name).write_text(f"#!/bin/sh\n{body}\n")
        (folder / name).chmod(0o755)
    return subprocess.run(
        ["/bin/sh", "-c", command],
        env={"PATH": str(folder)},
        capture_output=True,
        text=True,
    )


def test_the_script_runs_with_its_arguments(tmp_path):
    command = inspection.make_script_command('doctor "$PATH"')

    done = run_script(tmp_path, command, python3=f'exec {sys.executable} "$@"')

    assert json.loads(done.stdout)["ports"] == {}


def test_a_host_without_python_refuses_the_script_or_does_something_else(tmp_path):
    refused = run_script(tmp_path, inspection.make_script_command("audit"))
    replaced = run_script(
        tmp_path, inspection.make_script_command("audit", "echo '{}'; exit 0")
    )

    assert (refused.returncode, refused.stdout) == (1, "")
    assert (
        refused.stderr
        == "This host has no python3 (Flatcar has none, for example) and cannot be audited.\n"
    )
    assert (replaced.returncode, replaced.stdout, replaced.stderr) == (0, "{}\n", "")


def test_slow_refusals_do_not_prolong_the_wait_for_the_jump_host(monkeypatch):
    async def refuse_slowly(_address, _port):
        await asyncio.sleep(3)
        return "closed"

    async def measure():
        start = asyncio.get_running_loop().time()
        await inspection.probe_ssh("127.0.0.1", 22)
        return asyncio.get_running_loop().time() - start

    monkeypatch.setattr(inspection, "_read_greeting", refuse_slowly)

    assert 60 <= virtual_time.run(measure()) <= 64


def probe_ssh(*greetings, seconds=5.0, attempts=1):
    """Probe a server that sends each connection the next greeting and closes it, or
    stays silent.
    """
    left = list(greetings)

    async def serve(reader, writer):
        greeting = left.pop(0)
        if greeting is None:
            await reader.read()
        writer.write(greeting or b"")
        writer.close()

    async def run():
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            return await inspection.probe_ssh("127.0.0.1", port, seconds, attempts)

    return str(virtual_time.run_in_real_time(run()))


def test_an_ssh_server_must_send_a_greeting():
    assert probe_ssh(b"SSH-2.0-OpenSSH_9.2\r\n") == ""
    assert probe_ssh(b"") == "the connection was closed without a response"
    assert probe_ssh(None, seconds=0.05, attempts=2) == "no answer within 0.05 s"


def test_a_server_that_still_boots_is_asked_again():
    assert probe_ssh(b"", b"SSH-2.0-OpenSSH_9.2\r\n", attempts=2) == ""


def test_a_refused_connection_has_the_systems_reason():
    assert "onnect" in virtual_time.run_in_real_time(
        inspection.probe_ssh("127.0.0.1", 1, attempts=1)
    )


@pytest.mark.parametrize(
    ("killed", "error"),
    [
        (["manager-0"], ""),
        (
            ["manager-0", "worker-0"],
            "No host responds (Host 'manager-0' cannot be reached over SSH: no answer)",
        ),
    ],
)
def test_without_a_jump_host_any_host_may_answer(killed, error):
    machines = memory_swarm.Machines("manager-0", "worker-0")
    for name in killed:
        machines.kill(name)

    assert (
        virtual_time.run(
            inspection.find_connection_error(
                machines, DIRECT, ["manager-0", "worker-0"]
            )
        )
        == error
    )


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        ("", ""),
        ("no answer", "The jump host at 127.0.0.2:22 does not respond (no answer)"),
    ],
)
def test_a_jump_host_is_probed_alone(answer, error, monkeypatch):
    access = dataclasses.replace(DIRECT, jump_host="127.0.0.2")
    probed: list[tuple[str, int]] = []

    async def probe(address, port):
        probed.append((address, port))
        return answer

    monkeypatch.setattr(inspection, "probe_ssh", probe)

    assert (
        virtual_time.run(
            inspection.find_connection_error(memory_swarm.Machines(), access, ["m"])
        )
        == error
    )
    assert probed == [("127.0.0.2", 22)]


def test_without_outputs_there_is_no_observation(machines):
    with pytest.raises(
        operate.ToolError,
        match=r"The last 'up' of stack dev has not finished, and has created 1 resource\. ",
    ):
        inspection.observe(
            open_stack(
                make_deployed({}, make_resources()[-1:]), connect=connect_to(machines)
            )
        )
