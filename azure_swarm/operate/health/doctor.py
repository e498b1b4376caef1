"""Diagnoses a stack's problems and suggests a command to fix each, without I/O.

`CHECKS` lists all checks. The host checks are defined in this module.
"""

import collections
import dataclasses
import datetime
import statistics
from collections.abc import Callable, Mapping, Sequence

from azure_swarm import wording
from azure_swarm.arm import retirements
from azure_swarm.engine_api import disk
from azure_swarm.operate import messages
from azure_swarm.operate.health import (
    causes,
    failed_releases,
    jobs,
    outages,
    port_checks,
    replica_checks,
    site_checks,
    spreading,
    swarm_checks,
    volume_checks,
)
from azure_swarm.operate.health.observations import DISK_LIMIT, Observation
from azure_swarm.operate.hosts import host_script
from azure_swarm.operate.messages import Finding, Impact
from azure_swarm.providers.swarm.types import host_ready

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
_LONGEST_PENDING = 7 * _DAY
_CLOCK_TOLERANCE = 2.0
_RETIREMENT_NOTICE = datetime.timedelta(days=90)
_READ_ERRORS = "sudo journalctl --priority err --lines 20 --no-pager"
_SKIPPED = "Hosts and services were not checked, because required machines are stopped."


def check_stopped(observation: Observation) -> list[Finding]:
    """Report stopped VMs."""
    return [outages.explain_stopped(observation)] if observation.stopped else []


def check_deleted(observation: Observation) -> list[Finding]:
    """Report deleted VMs, unless the surviving managers must first regain a quorum."""
    has_manager = any(
        name in observation.reachable for name in observation.desired.managers
    )
    if not observation.deleted or (observation.swarm is None and has_manager):
        return []
    return [outages.explain_deleted(observation)]


def check_connections(observation: Observation) -> list[Finding]:
    """Report unreachable hosts and Docker engines that do not respond."""
    absent = [*observation.stopped, *observation.deleted]
    failed = [
        host
        for host in observation.hosts
        if host.error and not host.info and host.name not in absent
    ]
    if not failed or observation.jump_name in absent:
        return []
    if observation.is_blocked:
        return [outages.explain_blocked(observation)]

    findings = []
    unreachable = [host for host in failed if host.is_unreachable]
    restartable = [host for host in unreachable if host.name in observation.restartable]
    if restartable:
        findings.append(outages.explain_unreachable(observation, restartable))

    for host in failed:
        # Without a quorum, check_quorum has the advice for the other managers.
        is_manager = host.name in observation.desired.managers
        if host in restartable or (is_manager and observation.swarm is None):
            continue
        if host in unreachable:
            findings.append(outages.explain_lost(observation, host))
        else:
            findings.append(outages.explain_failed_engine(observation, host))
    return findings


def check_reports(observation: Observation) -> list[Finding]:
    """Report hosts whose engine responds, but whose health report has failed."""
    return [
        Finding(
            f"Host {host.name} could not be checked.",
            host.error,
            observation.commands.on(host.name, _READ_ERRORS),
        )
        for host in observation.hosts
        if host.error and host.info
    ]


def check_jump_host(observation: Observation) -> list[Finding]:
    """Report a jump host whose cloud-init setup failed.

    Such a jump host works, but it may be less hardened and may not install upgrades.
    """
    failure = host_ready.find_failure(observation.jump_name, observation.jump_setup)
    if not failure:
        return []
    what = "The jump host is not fully installed."
    if host_ready.is_unfinished(observation.jump_setup):
        why = (
            f"{failure} The jump host retries every 30 seconds. "
            "Check that its subnet can reach Debian's package mirror."
        )
        return [Finding(what, why, observation.commands.make("doctor"))]

    # A jump host without our script does not repeat its setup.
    why = (
        f"{failure} Set {wording.spell('jumpSize')} to another size first, "
        "which replaces the jump host."
    )
    command = observation.commands.repair
    return [Finding(what, why, command)]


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
                "Its removal from the swarm was interrupted, and the file that marks "
                "it as leaving was left behind."
            )
            command = observation.commands.on(name, f"sudo rm {host_script.LEAVING}")
            findings.append(Finding(what, why, command))
    return findings


def check_restarts(observation: Observation) -> list[Finding]:
    """Report hosts that need a reboot, or that an interrupted `reboot` left drained."""
    reboot = observation.commands.make("reboot")
    reasons = {
        "pending": "An upgrade, usually of the kernel or Docker, takes effect only after a reboot.",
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
        if report.restart and name not in list_recent_upgrades(observation)
    ]


def list_recent_upgrades(observation: Observation) -> list[str]:
    """List the hosts whose pending reboot is too recent to make `doctor` fail."""
    return [
        name
        for name, report in observation.reports.items()
        if report.restart == "pending" and report.pending_seconds < _LONGEST_PENDING
    ]


def check_automation(observation: Observation) -> list[Finding]:
    """Report hosts whose required systemd units for scheduled jobs and autoscaling are inactive."""
    commands = observation.commands
    findings = []
    for name, report in observation.reports.items():
        if report.inactive and name in observation.desired.automated:
            what = f"Host {name} does not run {' and '.join(report.inactive)}."
            why = (
                "Scheduled jobs and autoscaling need the systemd unit swarm-automation "
                "on the leader, and the unit swarm-use on every host to measure the "
                "tasks."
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
                why = (
                    "The certificate is issued when the host is created. "
                    "Replace the host to get a new certificate."
                )
                command = observation.commands.repair
            findings.append(Finding(what, why, command))
    return findings


def check_clocks(observation: Observation) -> list[Finding]:
    """Report hosts whose clock skew from the other hosts is more than network delay can explain."""
    offsets = [report.clock_offset for report in observation.reports.values()]
    median = statistics.median(offsets or [0])
    why = "Certificates, logs and the managers' leases depend on synchronized clocks."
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
            f"Registry {server} rejects the services' credentials.",
            f"It responds: {answer}. "
            "Running tasks continue, but a node without a copy of an image cannot pull it.",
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
        findings.append(Finding(what, end.advice, observation.commands.repair))
    return findings


# A finding can explain only later findings, so causes must precede their symptoms. Each check
# has the least impact of its findings. An impact may depend only on `inspection.observe_health`.
CHECKS: Mapping[Callable[[Observation], list[Finding]], Impact] = {
    check_stopped: Impact.DEGRADED,
    check_connections: Impact.DEGRADED,
    check_deleted: Impact.DEGRADED,
    swarm_checks.check_state: Impact.DEGRADED,
    swarm_checks.check_locked: Impact.DEGRADED,
    swarm_checks.check_quorum: Impact.DEGRADED,
    swarm_checks.check_expired: Impact.DEGRADED,
    swarm_checks.check_managers: Impact.DEGRADED,
    swarm_checks.check_nodes: Impact.DEGRADED,
    check_reports: Impact.NONE,
    check_jump_host: Impact.NONE,
    check_disks: Impact.NONE,
    volume_checks.check_volume_disk: Impact.NONE,
    volume_checks.check_waiting: Impact.DEGRADED,
    volume_checks.check_options: Impact.NONE,
    check_clocks: Impact.NONE,
    check_certificates: Impact.NONE,
    check_logins: Impact.NONE,
    check_automation: Impact.NONE,
    failed_releases.check_running_update: Impact.UPDATE,
    failed_releases.check_releases: Impact.DEGRADED,
    swarm_checks.check_one_off_jobs: Impact.NONE,
    swarm_checks.check_pending_tasks: Impact.NONE,
    swarm_checks.check_restart_loops: Impact.DEGRADED,
    swarm_checks.check_failures: Impact.NONE,
    jobs.check_runs: Impact.NONE,
    swarm_checks.check_constraints: Impact.NONE,
    check_leaving: Impact.NONE,
    check_restarts: Impact.NONE,
    swarm_checks.check_drift: Impact.NONE,
    replica_checks.check_replicas: Impact.DEGRADED,
    port_checks.check_ports: Impact.NONE,
    port_checks.check_answers: Impact.DOWN,
    site_checks.check_proxies: Impact.DOWN,
    site_checks.check_routes: Impact.DEGRADED,
    site_checks.check_names: Impact.NONE,
    site_checks.check_sites: Impact.DOWN,
    failed_releases.check_record: Impact.DEGRADED,
    failed_releases.check_last_update: Impact.UPDATE,
    volume_checks.check_homes: Impact.NONE,
    volume_checks.check_backup: Impact.NONE,
    check_retirements: Impact.NONE,
}


def run_checks(observation: Observation) -> list[Finding]:
    """Return the findings of every check, each with its impact."""
    desired = observation.desired
    # A probe through the hosts also fails if only this machine's connection is blocked.
    is_blind = desired.is_restricted and not observation.reachable
    may_serve = is_blind and not set(desired.targets) <= set(observation.stopped)
    worst = Impact.DEGRADED if may_serve else Impact.DOWN

    findings = []
    for check, usual in CHECKS.items():
        impact = min(usual, worst)
        for one in check(observation):
            findings.append(dataclasses.replace(one, impact=max(impact, one.impact)))
    return findings


def examine(observation: Observation) -> list[Finding]:
    """Return the root causes that make `doctor` fail, with their symptoms.

    An unsuccessful update that has broken nothing is only part of the verdict.
    """
    roots = causes.group(run_checks(observation))
    return [one for one in roots if one.impact is not Impact.UPDATE or one.symptoms]


def format_findings(findings: Sequence[Finding]) -> list[str]:
    """Return a numbered paragraph for each finding: cause, command, then symptoms."""
    paragraphs = []
    for number, finding in enumerate(findings, start=1):
        lines = [f"{number}. {finding.what}", f"   {finding.why}"]
        lines += [f"   | {line}" for line in finding.lines]
        if finding.command:
            lines.append(f"   > {finding.command}")
        if finding.symptoms:
            lines.append("   Symptoms:")
        for symptom in finding.symptoms:
            lines.append(f"   - {symptom.what}")
            lines += [f"     | {line}" for line in symptom.lines]
        paragraphs.append("\n".join(lines))
    return paragraphs


def make_text(observation: Observation, findings: Sequence[Finding]) -> str:
    """Return the text that `doctor` prints after the verdict."""
    hosts = messages.count(len(observation.hosts), "host")
    services = messages.count(len(observation.desired.services), "service")
    scope = f"{len(CHECKS)} checks of {hosts} and {services}."

    parts = format_findings(findings)
    if hint := _make_spreading_hint(observation):
        parts.append(f"Hint: {hint}")
    if hint := volume_checks.describe_copies(observation):
        parts.append(f"Hint: {hint}")
    if names := list_recent_upgrades(observation):
        parts.append(
            f"Hint: An upgrade takes effect only after a reboot of {messages.join_names(names)}. "
            f"After a week, this becomes a finding.\n   > {observation.commands.make('reboot')}"
        )
    skipped = _list_skipped(observation)
    parts += skipped
    if findings:
        parts.append(f"{messages.count(len(findings), 'finding')} in {scope}")
    elif skipped or run_checks(observation):
        parts.append("The other checks did not find a problem.")
    else:
        parts.append(f"Nothing is wrong: {scope}")
    return "\n\n".join(parts)


def _list_skipped(observation: Observation) -> list[str]:
    """Explain which checks could not run."""
    skipped = volume_checks.list_skipped(observation)
    return [_SKIPPED, *skipped] if observation.is_skipped else skipped


def _make_spreading_hint(observation: Observation) -> str:
    """Suggest how to use idle workers, unless a host has failed and tasks are moving."""
    if any(host.error for host in observation.hosts):
        return ""
    return spreading.make_hint(observation.swarm, observation.commands)


def make_report(
    observation: Observation, findings: Sequence[Finding]
) -> dict[str, object]:
    """Return the stack's part of `doctor --json`."""
    report: dict[str, object] = {
        "stack": observation.commands.stack,
        "hosts": [host.name for host in observation.hosts],
        "findings": [finding.to_json() for finding in findings],
        "skipped": _list_skipped(observation),
        "hint": _make_spreading_hint(observation),
        "pending_reboots": list_recent_upgrades(observation),
        "unused_kib": observation.copies,
    }
    if observation.is_skipped:
        report["error"] = _SKIPPED
    return report
