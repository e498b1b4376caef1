"""Takes the snapshot of a stack that the checks examine. All queries are read-only.

`observe_health` reads every fact that the verdict depends on. `observe` adds the slower details,
which only explain a problem or show a risk, so both depths give the same verdict.
"""

import asyncio
import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import re
import shlex
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

lazy from cryptography import exceptions, x509
lazy from cryptography.hazmat.primitives import serialization

from azure_swarm import operate, ssh
from azure_swarm.engine_api import Service, disk, homes, log_quotes, rollout_status
from azure_swarm.engine_api.names import BRANCH_LABEL, RUN_LABEL
from azure_swarm.operate import settings_files
from azure_swarm.operate.health import (
    empty_mounts,
    endpoints,
    failed_releases,
    jobs,
    site_checks,
    site_probes,
    tunnels,
)
from azure_swarm.operate.health.observations import (
    Host,
    HostReport,
    Observation,
    Plain,
    Swarm,
)
from azure_swarm.operate.hosts import host_script, outage, power
from azure_swarm.operate.releases import live_releases, swarm_list
from azure_swarm.operate.stack import state, takeover
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import (
    CONNECT_SECONDS,
    EngineError,
    Hosts,
    HostUnreachable,
)
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.types import host_ready
from azure_swarm.providers.swarm.volumes import anonymous_volumes

# A manager needs half a minute to notice that it has lost contact with the other managers.
_ENGINE_SECONDS = 45.0
_ELECTION_SECONDS = 8.0
_ATTEMPTS = 60
_REPORT_SECONDS = 30.0
_LOG_LINES = 5
_LOGGED_LOOPS = 5
# For each service, a grep pattern for its log lines about routes or a hostname's certificate.
_SITE_EVENTS = {
    site_probes.PROXY: '"providerName":"http"',
    site_probes.CERTIFICATES: '"logger":"tls[.].*"identifier".*"issuer"',
}
_SEARCHED_LINES = 5000
_FOUND_LINES = 500
_COPY = re.compile(r"^(\w[\w.-]*) (\d*)$", re.ASCII | re.MULTILINE)
# The arguments are the folders to skip.
_MEASURE_COPIES = f"""cd {disk.FOLDER} && for copy in *; do
    case " $* " in *" $copy "*) continue ;; esac
    (test -d "$copy" && echo "$copy $(timeout 5 du -sk -- "$copy" | cut -f1)") &
done; wait"""
_DISK_PATH = re.compile(rf"{disk.FOLDER}/([\w.-]+)")
_NO_EXPIRY = 2**64 - 1
_RPC = re.compile(r"^rpc error: code = \w+ desc = ")
_NO_PYTHON = (
    "This host has no python3 (Flatcar has none, for example) and cannot be audited."
)


def observe(stack: Stack) -> Observation:
    """Collect everything that `doctor` examines. Raise a `ToolError` without stack outputs."""
    health = observe_health(stack)

    async def collect(hosts: Hosts) -> Observation:
        observation = await add_details(stack, hosts, health)
        copies = await _measure_copies(hosts, observation)
        empty = await empty_mounts.find(hosts, observation)
        return dataclasses.replace(observation, copies=copies, empty_mounts=empty)

    return stack.connect(collect)


def observe_health(stack: Stack) -> Observation:
    """Read the hosts, swarm, release and URLs. Raise a `ToolError` without stack outputs."""
    stack.require_outputs()
    return observe_deployed(stack)


def observe_deployed(stack: Stack) -> Observation:
    """Like `observe_health`, but also work while the first update is still running."""
    # The probes run concurrently, so that timeouts do not add up during an outage.
    with concurrent.futures.ThreadPoolExecutor() as thread:
        probing = thread.submit(tunnels.run, stack, probe(stack))
        observation = add_releases(stack, observe_hosts(stack))
    answers, sites = probing.result()
    return dataclasses.replace(observation, answers=answers, sites=sites)


def observe_hosts(stack: Stack, stopped: power.Stopped | None = None) -> Observation:
    """Read the VMs, hosts and swarm. By default, ask Azure which VMs are `stopped`."""
    known = _read_state(stack, stopped or power.find_stopped(stack))
    if not known.hosts:
        return dataclasses.replace(
            known, swarm_error=stack.explain_absence().rstrip(".")
        )
    return stack.connect(lambda hosts: add_hosts(stack, hosts, known))


async def probe(
    stack: Stack,
) -> tuple[dict[str, endpoints.Answer], site_probes.Survey | None]:
    """Probe the published ports and the sites once."""
    ports = endpoints.probe_all(site_probes.list_port_urls(stack.outputs))
    if plan := site_probes.find_plan(stack.outputs):
        return await asyncio.gather(ports, site_probes.take_survey(stack, plan))
    return await ports, None


def add_releases(stack: Stack, known: Observation) -> Observation:
    """Add the releases that the swarm runs to an observation."""
    releases = live_releases.LiveReleases()
    try:
        if known.swarm:
            releases = live_releases.read(stack, known.swarm.survey)
    except operate.ToolError as error:
        releases = live_releases.LiveReleases(error=str(error))
    return dataclasses.replace(known, releases=releases)


def _read_state(stack: Stack, stopped: power.Stopped) -> Observation:
    """Return an observation with the facts that do not need a connection to the hosts."""
    export = stack.export
    return Observation(
        commands=stack.hints,
        desired=stack.swarm,
        hosts=[Host(name) for name in state.list_hosts(export)],
        urls=site_probes.list_port_urls(stack.outputs),
        is_updating=takeover.was_interrupted(stack.whole_export),
        resources=state.list_resources(export),
        lost_nodes=stack.lost_nodes,
        autolock=bool(stack.unlock_key),
        stopped=stopped.names,
        is_skipped=stopped.blocks,
        machines=list(state.list_machines(export)),
        compose_files=settings_files.list_applications(
            stack.name, stack.project.folder
        ),
        now=time.time(),
    )


async def add_hosts(stack: Stack, hosts: Hosts, known: Observation) -> Observation:
    """Add the hosts and the swarm to an observation, waiting once for each lost host."""
    jump = stack.access.jump_name or ""
    known = dataclasses.replace(
        known, jump_name=jump, jump_host=stack.access.jump_host or ""
    )
    if known.is_skipped:
        return dataclasses.replace(known, swarm_error="required machines are stopped")

    names = [host.name for host in known.hosts]
    everyone = [*names, jump] if jump else names
    # Behind a stopped jump host, each connection would only time out.
    skipped = everyone if jump in known.stopped else known.stopped
    failed = await _list_unreachable(hosts, everyone, skipped)
    lost = {host.name for host in failed}
    absent = [host for host in failed if host.name != jump]
    connected = [name for name in names if name not in lost]

    inspected = await _query_engines(hosts, connected, CONNECT_SECONDS)
    swarm, error = await _query_swarm(hosts, [*inspected, *absent])
    if swarm is None and any(host.error for host in inspected):
        # The managers may still be looking for each other.
        inspected = await _query_engines(hosts, connected)
        swarm, error = await _query_swarm(hosts, [*inspected, *absent])

    # A report shows that only the engine has failed, and not the whole host.
    failing = await collect_reports(hosts, [one for one in inspected if one.error], ())
    deleted = []
    # If Azure does not say, no machine is assumed deleted.
    with contextlib.suppress(kit.ResourceError):
        if suspects := lost.intersection(known.machines):
            deleted = await outage.list_deleted(stack, sorted(suspects))
    return dataclasses.replace(
        known,
        hosts=_merge([*inspected, *absent], failing),
        swarm=swarm,
        swarm_error=error,
        jump_responds=bool(jump) and jump not in lost,
        deleted=deleted,
        now=time.time(),
    )


async def add_details(stack: Stack, hosts: Hosts, known: Observation) -> Observation:
    """Add the hosts' reports, the logs, the volumes and the registry logins to an observation."""
    working = [host for host in known.hosts if host.info]
    reported, setup = await asyncio.gather(
        collect_reports(hosts, working, known.desired.published_ports),
        _ask_jump_host(hosts, known),
    )
    known = dataclasses.replace(
        known, hosts=_merge(known.hosts, reported), jump_setup=setup
    )
    if (swarm := known.swarm) is None:
        return known

    logins = state.list_registry_logins(stack.export)
    secrets = state.read_task_secrets(stack.export)
    logs, volumes, refused_logins = await asyncio.gather(
        read_logs(hosts, swarm.manager, _list_failed_tasks(known, swarm), secrets),
        _read_volumes(hosts, working, swarm),
        _list_refused_logins(hosts, swarm.manager, logins),
    )
    if known.sites and site_checks.needs_logs(known.sites):
        logs |= await _search_site_logs(hosts, swarm.manager)
    return dataclasses.replace(
        known, logs=logs, volumes=volumes, refused_logins=refused_logins
    )


async def update_swarm(hosts: Hosts, known: Observation) -> Observation:
    """Read an observation's swarm again. Raise `ResourceError` if its manager fails."""
    swarm = known.swarm and await read_swarm(hosts, known.swarm.manager)
    return dataclasses.replace(known, swarm=swarm, now=time.time())


def _merge(known: Sequence[Host], newer: Sequence[Host]) -> list[Host]:
    by_name = {host.name: host for host in [*known, *newer]}
    return [by_name[name] for name in sorted(by_name)]


async def _list_unreachable(
    hosts: Hosts,
    names: Sequence[str],
    stopped: Sequence[str],
) -> list[Host]:
    """Connect to the hosts that are not stopped, and list the hosts without a connection."""

    async def connect(name: str) -> Host:
        if name in stopped:
            return Host(name, error=f"Host '{name}' is stopped.")
        try:
            await hosts.engine(name)
        except kit.ResourceError as error:
            return Host(name, error=str(error))
        return Host(name)

    return [host for host in await asyncio.gather(*map(connect, names)) if host.error]


def _list_failed_tasks(observation: Observation, swarm: Swarm) -> list[Plain]:
    """List the tasks whose logs may explain a restart loop or a failed job."""
    tasks = []
    # The latest task may have ended before it logged anything, so read the one before it too.
    for ended in list(swarm.list_restart_loops(observation.now).values())[
        :_LOGGED_LOOPS
    ]:
        tasks += ended[:2]
    for name in failed_releases.list_jobs(observation.desired, swarm):
        tasks += swarm.list_tasks(name)[:1]
    for job in jobs.list_jobs(swarm):
        if job.last_run and job.last_run.failure:
            tasks.append(job.last_run.failure)
    return tasks


async def _ask_jump_host(hosts: Hosts, known: Observation) -> str:
    """Return the status of cloud-init, which is the only command that the jump host allows."""
    with contextlib.suppress(HostUnreachable):
        if known.jump_responds:
            command = host_ready.CLOUD_INIT
            return await hosts.run(known.jump_name, command, seconds=_REPORT_SECONDS)
    return ""


async def _measure_copies(
    hosts: Hosts, observation: Observation
) -> dict[str, int | None]:
    """Return the size in KiB of each unused folder on the data disk; None after a timeout."""
    host = observation.storage_host
    if host not in observation.reports or observation.swarm is None:
        return {}
    try:
        # The observation omits the services of preview environments.
        services = await _get(hosts, observation.swarm.manager, "/services") or ()
        used = disk.collect_volumes(
            (observation.desired.disk or {}).get("services", {})
        )
        for service in services:
            used.update(disk.list_volumes(service))
            for folder in map(homes.find_folder, Service(service).mounts):
                used.update(_DISK_PATH.findall(folder))
        command = shlex.join(["sudo", "-n", "sh", "-c", _MEASURE_COPIES, "sh", *used])
        output = await hosts.run(host, command, seconds=CONNECT_SECONDS)
    except kit.ResourceError:
        return {}
    sizes = sorted(_COPY.findall(output))
    return {name: int(size) if size else None for name, size in sizes}


async def _query_engines(
    hosts: Hosts,
    names: Iterable[str],
    seconds: float = _ENGINE_SECONDS,
) -> list[Host]:
    async def query(name: str) -> Host:
        try:
            return Host(name, await _get(hosts, name, "/info", seconds))
        except kit.ResourceError as error:
            return Host(name, error=str(error))

    return list(await asyncio.gather(*map(query, names)))


async def _get(
    hosts: Hosts, name: str, path: str, seconds: float = _ENGINE_SECONDS, **query: str
) -> Any:
    try:
        async with asyncio.timeout(seconds):
            engine = await hosts.engine(name)
            return await engine.request("GET", path, query=query)
    except TimeoutError as error:
        raise HostUnreachable(
            f"The engine of host '{name}' did not respond within {seconds:g} s."
        ) from error


async def read_swarm(hosts: Hosts, manager: str) -> Swarm:
    """Read the swarm's nodes, services and tasks from a manager.

    Preview environments and the one-off jobs of `run` are excluded, because their failures are not
    problems of the stack. Raise `ResourceError` if the manager does not respond.
    """
    nodes = await _get(hosts, manager, "/nodes")
    services = await _get(hosts, manager, "/services", status="true") or ()
    tasks = await _get(hosts, manager, "/tasks") or ()
    labels = {RUN_LABEL, BRANCH_LABEL}
    guests = {each["ID"] for each in services if labels & Service(each).labels.keys()}
    services = [service for service in services if service["ID"] not in guests]
    tasks = [task for task in tasks if task["ServiceID"] not in guests]
    listed = await swarm_list.read(SwarmClient(hosts, [manager]))
    return Swarm(
        manager, nodes or (), services, tasks, time.time(), release_list=listed
    )


async def _query_swarm(
    hosts: Hosts,
    inspected: Sequence[Host],
) -> tuple[Swarm | None, str]:
    """Read the swarm state from the first manager that responds.

    Retry briefly, because no manager responds during a leader election. If there is still no
    response, return None and the errors of all managers.
    """
    managers = [
        host.name for host in inspected if host.membership.get("ControlAvailable")
    ]
    errors: dict[str, str] = {}

    async def ask(_waiter: waiting.Waiter) -> Swarm | None:
        for name in managers:
            try:
                return await read_swarm(hosts, name)
            except kit.ResourceError as error:
                errors[name] = _RPC.sub("", str(error)).rstrip(".")
        return None

    if managers:
        with contextlib.suppress(waiting.DeadlineReached):
            what = "a manager that responds"
            swarm = await waiting.wait_for(what, ask, seconds=_ELECTION_SECONDS)
            return await _add_anonymous_volumes(hosts, swarm, inspected), ""

    reasons = [f"{name}: {error}" for name, error in errors.items()]
    reasons += [host.error.rstrip(".") for host in inspected if host.error]
    return None, "; ".join(reasons) or "no host is a manager"


async def _add_anonymous_volumes(
    hosts: Hosts, swarm: Swarm, inspected: Sequence[Host]
) -> Swarm:
    """Ask the hosts of the running tasks for the volumes that no service spec shows."""
    running = rollout_status.list_in(
        rollout_status.list_alive(swarm.tasks, swarm.nodes), "running"
    )
    unchecked = {swarm.name_node(task["NodeID"]) for task in running}
    unreachable = {host.name for host in inspected if host.error}
    found: list[anonymous_volumes.Volume] = []

    async def ask(host: str) -> None:
        with contextlib.suppress(kit.ResourceError, TimeoutError):
            async with asyncio.timeout(CONNECT_SECONDS):
                found.extend(await anonymous_volumes.list_on_host(hosts, host))
            unchecked.remove(host)

    await asyncio.gather(*map(ask, unchecked - unreachable))
    return dataclasses.replace(
        swarm, anonymous=found, unchecked_hosts=sorted(unchecked)
    )


def make_script_command(
    arguments: str,
    without_python: str = f"echo {shlex.quote(_NO_PYTHON)} >&2; exit 1",
) -> str:
    """Return the shell command that runs `host_script.py` as root.

    `without_python` is the fallback command for hosts that do not have python3.
    """
    source = pathlib.Path(host_script.__file__).read_text(encoding="utf-8")
    script = shlex.quote(source)
    return (
        f"command -v python3 >/dev/null || {{ {without_python}; }}; "
        f"sudo -n python3 -c {script} {arguments}"
    )


async def collect_reports(
    hosts: Hosts,
    inspected: Sequence[Host],
    ports: Sequence[int],
) -> list[Host]:
    """Collect each host's health report, and return the hosts with their reports or errors."""
    # The readiness responder checks ports on the IP address at which it receives the request, so
    # use the host's own IP address ($3 of SSH_CONNECTION).
    arguments = f'doctor "$3" {" ".join(map(str, ports))}'
    # Missing python3 is not an error: the clock and engine checks do not need it.
    script = make_script_command(arguments, without_python="echo '{}'; exit 0")
    command = f"set -- $SSH_CONNECTION; {script}"

    async def collect(host: Host) -> Host:
        try:
            before = time.time()
            clock = float(
                await hosts.run(host.name, "date +%s.%N", seconds=CONNECT_SECONDS)
            )
            after = time.time()
            output = await hosts.run(host.name, command, seconds=_REPORT_SECONDS)
            fields = json.loads(output)
        except (kit.ResourceError, ValueError) as error:
            reason = (
                host.error or f"Host '{host.name}' did not return a report: {error}"
            )
            return dataclasses.replace(host, error=reason)

        expiries = {}
        for name, certificate in fields.pop("certificates", {}).items():
            expiry = find_expiry(certificate)
            if expiry is not None:
                expiries[name] = expiry

        report = HostReport(
            clock_offset=clock - (before + after) / 2,
            clock_uncertainty=(after - before) / 2,
            expiries=expiries,
            **fields,
        )
        return dataclasses.replace(host, report=report)

    return list(await asyncio.gather(*map(collect, inspected)))


def find_expiry(certificate: str) -> float | None:
    """Return the expiry time of an X.509 or OpenSSH certificate as a Unix timestamp.

    Return None if the certificate never expires or the text is not a certificate.
    """
    with contextlib.suppress(ValueError, exceptions.UnsupportedAlgorithm):
        if "BEGIN CERTIFICATE" in certificate:
            parsed = x509.load_pem_x509_certificate(certificate.encode())
            return parsed.not_valid_after_utc.timestamp()

        identity = serialization.load_ssh_public_identity(certificate.encode())
        if not isinstance(identity, serialization.SSHCertificate):
            return None
        if identity.valid_before != _NO_EXPIRY:
            return float(identity.valid_before)
    return None


async def read_logs(
    hosts: Hosts,
    manager: str,
    tasks: Iterable[Plain],
    secrets: log_quotes.Secrets,
) -> dict[str, list[str]]:
    """Return the last log lines of each task, by task ID. Unreachable nodes provide no logs."""

    async def read(task: Plain) -> tuple[str, list[str]]:
        count = log_quotes.SEARCHED_LINES
        output = await _read_log(hosts, manager, task["ID"], count, "|| true")
        return task["ID"], log_quotes.quote(output, task, secrets, _LOG_LINES)

    return dict(await asyncio.gather(*map(read, tasks)))


async def _search_site_logs(hosts: Hosts, manager: str) -> dict[str, list[str]]:
    """Return the log lines that may explain missing routes and certificates, by service."""

    async def search(service: str) -> tuple[str, list[str]]:
        then = f"| grep {shlex.quote(_SITE_EVENTS[service])} | tail -n {_FOUND_LINES}"
        output = await _read_log(hosts, manager, service, _SEARCHED_LINES, then)
        return service, output.split("\n")

    return dict(await asyncio.gather(*map(search, _SITE_EVENTS)))


async def _read_log(
    hosts: Hosts,
    manager: str,
    name: str,
    lines: int,
    then: str,
) -> str:
    """Return the tail of a task's or service's log, or an empty string if it cannot be read.

    `then` is appended to the shell command, for example to pipe the log through grep.
    """
    command = f"timeout 10 docker service logs --raw --tail {lines} {shlex.quote(name)}"
    with contextlib.suppress(kit.ResourceError):
        return await hosts.run(manager, f"{command} 2>&1 {then}")
    return ""


async def _read_volumes(
    hosts: Hosts,
    inspected: Sequence[Host],
    swarm: Swarm,
) -> dict[str, list[Plain]]:
    """Return the `local` driver's volumes for each reachable host whose tasks mount a volume."""
    mounting = set()
    for name in swarm.specs:
        mounting |= {host for host, _ in swarm.list_volume_mounts(name)}
    answering = {host.name for host in inspected if not host.error}
    filters = json.dumps({"driver": ["local"]})

    async def read(host: str) -> tuple[str, list[Plain]]:
        with contextlib.suppress(kit.ResourceError):
            answer = await _get(hosts, host, "/volumes", filters=filters)
            return host, answer.get("Volumes") or []
        return host, []

    return dict(await asyncio.gather(*map(read, mounting & answering)))


async def _list_refused_logins(
    hosts: Hosts,
    manager: str,
    logins: Iterable[Mapping[str, str]],
) -> dict[str, str]:
    """Test registry credentials from a manager, and return the login errors by registry server."""
    refusals: dict[str, str] = {}
    for login in logins:
        try:
            async with asyncio.timeout(CONNECT_SECONDS):
                engine = await hosts.engine(manager)
                await engine.request("POST", "/auth", body=dict(login))
        except EngineError as error:
            server = login.get("serveraddress", "")
            refusals[server] = str(error).strip().rstrip(".")
        except HostUnreachable, TimeoutError:
            continue
    return refusals


async def probe_ssh(
    address: str,
    port: int,
    seconds: float = CONNECT_SECONDS,
    attempts: int = _ATTEMPTS,
) -> str:
    """Return why an SSH server does not respond, or an empty string if it responds.

    Retry every second, because a VM that refuses connections may still be booting. A new jump host
    is still booting when `up` ends. Slow refusals use up several of the attempts.
    """
    error = ""
    deadline = waiting.get_time() + attempts
    for attempt in range(attempts):
        await asyncio.sleep(min(attempt, 1))
        try:
            error = await asyncio.wait_for(_read_greeting(address, port), seconds)
        except TimeoutError:
            return f"no answer within {seconds:g} s"
        if not error or waiting.get_time() > deadline:
            break
    return error


async def _read_greeting(address: str, port: int) -> str:
    """Return why the server does not send an SSH banner, or an empty string if it does.

    A successful TCP connection is not enough: a load balancer or proxy accepts connections even
    when the server behind it is gone.
    """
    try:
        reader, writer = await asyncio.open_connection(address, port)
        try:
            greeting = await reader.read(1)
        finally:
            writer.close()
    except OSError as error:
        return error.strerror or str(error)
    return "" if greeting else "the connection was closed without a response"


async def find_connection_error(
    hosts: Hosts,
    access: ssh.SshAccess[str],
    names: Sequence[str],
) -> str:
    """Return why the cluster is unreachable over SSH, or an empty string if it is reachable.

    If there is a jump host, only it is probed. Otherwise one responding host is enough.
    """
    if access.jump_host is not None:
        port = access.jump_port or ssh.PORT
        error = await probe_ssh(access.jump_host, port)
        if not error:
            return ""
        return f"The jump host at {access.jump_host}:{port} does not respond ({error})"

    async def find_error(name: str) -> str:
        try:
            await hosts.run(name, "true", seconds=CONNECT_SECONDS)
        except kit.ResourceError as error:
            return str(error).rstrip(".") or type(error).__name__
        return ""

    errors = await asyncio.gather(*map(find_error, names))
    if errors and all(errors):
        return f"No host responds ({errors[0]})"
    return ""
