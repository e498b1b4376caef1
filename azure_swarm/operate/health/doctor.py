"""Diagnoses a stack's problems and suggests a command to fix each, without I/O.

`CHECKS` lists all checks of `doctor`. The host checks are defined in this module.
"""

import collections
import dataclasses
import datetime
import json
import statistics
from collections.abc import Callable, Sequence

from azure_swarm.arm import retirements
from azure_swarm.engine_api import disk
from azure_swarm.operate import messages
from azure_swarm.operate.health import (
    failed_releases,
    local_machine,
    port_checks,
    site_checks,
    spreading,
    swarm_checks,
    volume_checks,
)
from azure_swarm.operate.health.observations import DISK_LIMIT, Observation
from azure_swarm.operate.hosts import host_script
from azure_swarm.operate.messages import Finding

_DAY = 86_400.0
# Taking a host out of service takes minutes: health probes must fail, tasks must move, and the
# drain waits for every grace period.
_LONGEST_LEAVE = 900.0
# For each kind of certificate: how long before expiry to report it, and the command that renews it.
# Swarm automatically renews a node's certificate after 50 to 80% of its 90 days.
_RENEWALS = {
    "swarm node": (7 * _DAY, "sudo systemctl restart docker"),
    "swarm root": (60 * _DAY, "docker swarm ca --rotate"),
    "SSH host": (14 * _DAY, ""),
}
_CLOCK_TOLERANCE = 2.0
_RETIREMENT_NOTICE = datetime.timedelta(days=90)


def check_stopped(observation: Observation) -> list[Finding]:
    """Report stopped VMs.

    If the swarm cannot be managed without these VMs, `observe` has already raised an error.
    """
    why = "It keeps its disk, its addresses and its place in the swarm."
    return [
        Finding(f"Machine {name} is stopped.", why, observation.commands.make("wake"))
        for name in observation.stopped
    ]


def check_connections(observation: Observation) -> list[Finding]:
    """Report unreachable hosts and Docker engines that do not respond."""
    commands = observation.commands
    if observation.is_blocked:
        why = (
            f"The first error: {observation.hosts[0].error} A blocked connection is "
            "more likely than the loss of every machine: this machine's address is "
            "missing from operatorNetworks, a VPN is down, or the jump host is. "
            "The swarm may be fine."
        )
        # Do not suggest a refresh, which could not reach any host either.
        command = commands.make("status")
        if observation.jump_host:
            command = f"ssh-keyscan -T 5 {observation.jump_host}"
        return [Finding("No host is reachable.", why, command)]

    reported = list(observation.stopped)
    if observation.swarm is None:
        # Without a quorum, check_quorum already reports the managers.
        reported += observation.desired.managers

    findings = []
    for host in observation.hosts:
        if not host.error or host.name in reported:
            continue
        if host.report is not None:
            what = f"The engine of host {host.name} does not answer."
            why = host.error
            command = commands.on(host.name, "sudo systemctl restart docker")
        else:
            what = f"Host {host.name} is unreachable."
            why = f"{host.error} {swarm_checks.LOST_MACHINE}"
            command = commands.recreate
        findings.append(Finding(what, why, command))
    return findings


def check_jump_host(observation: Observation) -> list[Finding]:
    """Report a jump host whose cloud-init setup failed.

    Such a jump host works, but it may be less hardened and may not install upgrades.
    """
    if not observation.jump_failure:
        return []
    why = (
        f"{observation.jump_failure} Set jumpSize to another size first, "
        "which replaces the jump host."
    )
    command = observation.commands.make("up")
    return [Finding("The jump host is not fully installed.", why, command)]


def check_leaving(observation: Observation) -> list[Finding]:
    """Report hosts that are stuck in the leaving state, in which they refuse new connections.

    Hosts that are configured as drained are skipped, because they may stay in that state forever.
    """
    findings = []
    for name, report in observation.reports.items():
        node = observation.desired.nodes.get(name, {})
        if node.get("availability") == "drain" or not report.leaving_since:
            continue
        seconds = observation.now - report.leaving_since
        if seconds > _LONGEST_LEAVE:
            minutes = seconds / 60
            what = f"Host {name} has refused new connections for {minutes:.0f} minutes."
            why = (
                "Its leave was interrupted, "
                "and the file that marks it as leaving was left behind."
            )
            command = observation.commands.on(name, f"sudo rm {host_script.LEAVING}")
            findings.append(Finding(what, why, command))
    return findings


def check_restarts(observation: Observation) -> list[Finding]:
    """Report hosts that need a reboot, or that an interrupted `reboot` left drained."""
    reboot = observation.commands.make("reboot")
    reasons = {
        "pending": "An upgrade, usually of the kernel or Docker, takes effect after it.",
        "interrupted": (
            f"'{reboot}' was interrupted after it had drained the host. "
            "The same command continues it."
        ),
    }
    return [
        Finding(
            f"The restart of host {name} is {report.restart}.",
            reasons[report.restart],
            reboot,
        )
        for name, report in observation.reports.items()
        if report.restart
    ]


def check_automation(observation: Observation) -> list[Finding]:
    """Report hosts whose required systemd units for scheduled jobs and autoscaling are inactive."""
    commands = observation.commands
    findings = []
    for name, report in observation.reports.items():
        if report.inactive and name in observation.desired.automated:
            what = f"Host {name} does not run {' and '.join(report.inactive)}."
            why = (
                "The leader needs swarm-automation to start jobs and scale services, "
                "and swarm-use on every host to measure their tasks."
            )
            findings.append(Finding(what, why, commands.recreate))
    return findings


def check_certificates(observation: Observation) -> list[Finding]:
    """Find certificates that have expired or soon will."""
    findings = []
    manager = observation.swarm.manager if observation.swarm else ""
    for host, report in observation.reports.items():
        for kind, expiry in report.expiries.items():
            # All hosts share the root CA certificate, and only a manager can renew it.
            if kind == "swarm root" and host != manager:
                continue
            # check_expired reports these.
            if kind == "swarm node" and host in observation.expired:
                continue
            notice, renewal = _RENEWALS[kind]
            left = expiry - observation.now
            if left >= notice:
                continue

            days = left / _DAY
            when = f"expires in {days:.1f} days"
            if left <= 0:
                when = f"expired {-days:.1f} days ago"
            what = f"The {kind} certificate of host {host} {when}."

            if renewal:
                why = (
                    "The engine renews it automatically. "
                    "That has failed, or the host's clock is wrong."
                )
                command = observation.commands.on(host, renewal)
            else:
                why = "It is issued with the host: a new host has a new one."
                command = observation.commands.make("up")
            findings.append(Finding(what, why, command))
    return findings


def check_clocks(observation: Observation) -> list[Finding]:
    """Report hosts whose clock skew from the other hosts is more than network delay can explain."""
    offsets = [report.clock_offset for report in observation.reports.values()]
    median = statistics.median(offsets or [0])
    why = "Certificates, logs and the managers' leases depend on it."
    fix = "sudo systemctl restart systemd-timesyncd || sudo systemctl restart chrony"

    findings = []
    for name, report in observation.reports.items():
        seconds = abs(report.clock_offset - median)
        if seconds - report.clock_uncertainty > _CLOCK_TOLERANCE:
            side = "ahead of" if report.clock_offset > median else "behind"
            what = f"The clock of host {name} is {seconds:.1f} s {side} the others."
            command = observation.commands.on(name, fix)
            findings.append(Finding(what, why, command))
    return findings


def check_disks(observation: Observation) -> list[Finding]:
    """Find disks of hosts that are nearly full."""
    why = (
        "An engine with a full disk can neither pull images nor write the swarm's log. "
        "Remove unused images first."
    )
    findings = []
    for name, report in observation.reports.items():
        command = observation.commands.on(name, "docker system prune --all --force")
        for path, used in report.disks.items():
            # check_volume_disk reports the data disk.
            if used > DISK_LIMIT and path != disk.FOLDER:
                what = f"The disk at {path} of host {name} is {used:.0%} full."
                findings.append(Finding(what, why, command))
    return findings


def check_logins(observation: Observation) -> list[Finding]:
    """Report registries that reject the credentials with which nodes pull images."""
    return [
        Finding(
            f"Registry {server} refuses the login of the services.",
            f"It answers: {answer}. Running tasks continue, "
            "but a node without a copy of an image cannot pull it.",
            observation.commands.recreate,
        )
        for server, answer in observation.refused_logins.items()
    ]


def check_retirements(observation: Observation) -> list[Finding]:
    """Report Azure API versions, VM sizes and OS images in use that are retired or soon will be."""
    today = datetime.datetime.fromtimestamp(observation.now, datetime.UTC).date()
    users = collections.defaultdict(list)
    for resource in observation.resources:
        for end in retirements.list_ends(resource.token, resource.inputs):
            if end.day - today <= _RETIREMENT_NOTICE:
                users[end].append(resource.name)

    findings = []
    for end, names in sorted(users.items()):
        verb = "ends" if end.day > today else "ended"
        what = f"{end.subject} {verb} on {end.day}; used by {', '.join(sorted(names))}."
        findings.append(Finding(what, end.advice, observation.commands.make("up")))
    return findings


# Ordered so that root causes are reported before their symptoms.
CHECKS: Sequence[Callable[[Observation], list[Finding]]] = (
    check_stopped,
    swarm_checks.check_state,
    swarm_checks.check_locked,
    swarm_checks.check_quorum,
    swarm_checks.check_expired,
    check_connections,
    check_jump_host,
    swarm_checks.check_managers,
    swarm_checks.check_nodes,
    check_disks,
    volume_checks.check_volume_disk,
    volume_checks.check_waiting,
    volume_checks.check_options,
    check_clocks,
    check_certificates,
    check_logins,
    check_automation,
    failed_releases.check_releases,
    swarm_checks.check_pending_tasks,
    swarm_checks.check_restart_loops,
    swarm_checks.check_failures,
    swarm_checks.check_constraints,
    check_leaving,
    check_restarts,
    swarm_checks.check_drift,
    port_checks.check_ports,
    port_checks.check_answers,
    site_checks.check_routes,
    site_checks.check_names,
    site_checks.check_sites,
    volume_checks.check_homes,
    volume_checks.check_backup,
    check_retirements,
)


def examine(observation: Observation) -> list[Finding]:
    """Run every check."""
    return [finding for check in CHECKS for finding in check(observation)]


def make_text(observation: Observation, findings: Sequence[Finding]) -> str:
    """Return the text that `doctor` prints."""
    hosts = messages.count(len(observation.hosts), "host")
    services = messages.count(len(observation.desired.services), "service")
    scope = f"{len(CHECKS)} checks of {hosts} and {services}."

    parts = []
    for number, finding in enumerate(findings, start=1):
        lines = [f"{number}. {finding.what}", f"   {finding.why}"]
        lines += [f"   | {line}" for line in finding.lines]
        lines.append(f"   > {finding.command}")
        parts.append("\n".join(lines))
    if hint := spreading.make_hint(observation.swarm, observation.commands):
        parts.append(f"Hint: {hint}")
    skipped = volume_checks.list_skipped(observation)
    parts += skipped
    if findings:
        parts.append(f"{messages.count(len(findings), 'finding')} in {scope}")
    elif skipped:
        parts.append("The other checks did not find a problem.")
    else:
        parts.append(f"Nothing is wrong: {scope}")
    return "\n\n".join(parts)


def make_json(
    observation: Observation,
    findings: Sequence[Finding],
    conditions: Sequence[local_machine.Condition],
) -> str:
    """Return the JSON that `doctor --json` prints."""
    report = {
        "stack": observation.commands.stack,
        "machine": [dataclasses.asdict(condition) for condition in conditions],
        "hosts": [host.name for host in observation.hosts],
        "findings": [dataclasses.asdict(finding) for finding in findings],
        "skipped": volume_checks.list_skipped(observation),
        "hint": spreading.make_hint(observation.swarm, observation.commands),
    }
    return json.dumps(report, indent=2)
