"""Finds what is wrong with a stack, and the command that fixes it.

Here are the checks of hosts and endpoints. Pure.
"""

import dataclasses
import json
import statistics
from collections.abc import Callable, Sequence

from azure_swarm.engine_api import disk
from tools.operate import messages
from tools.operate.health import local_machine, swarm_checks, volume_checks
from tools.operate.health.observations import DISK_LIMIT, Observation
from tools.operate.hosts import host_script
from tools.operate.messages import Finding

__all__ = [
    "CHECKS",
    "check_answers",
    "check_certificates",
    "check_clocks",
    "check_connections",
    "check_disks",
    "check_jump_host",
    "check_leaving",
    "check_logins",
    "check_ports",
    "check_restarts",
    "check_stopped",
    "examine",
    "make_json",
    "make_text",
]

_DAY = 86_400.0
# Leaving takes minutes: failing probes, moving tasks, and a drain with every grace period.
_LONGEST_LEAVE = 900.0
# By certificate: how long before its expiry it becomes a finding, and the command that
# renews it. Swarm itself renews a node's certificate in the second half of its 90 days.
_RENEWALS = {
    "swarm node": (7 * _DAY, "sudo systemctl restart docker"),
    "swarm root": (60 * _DAY, "docker swarm ca --rotate"),
    "SSH host": (14 * _DAY, ""),
}
_CLOCK_TOLERANCE = 2.0


def check_stopped(observation: Observation) -> list[Finding]:
    """Find stopped machines. `observe` refuses those without which nothing can be changed."""
    why = "It keeps its disk, its addresses and its place in the swarm."
    return [
        Finding(f"Machine {name} is stopped.", why, observation.commands.make("wake"))
        for name in observation.stopped
    ]


def check_connections(observation: Observation) -> list[Finding]:
    """Find hosts and engines that do not answer."""
    commands = observation.commands
    if observation.is_blocked:
        # A refresh would see no host either.
        why = (
            f"The first error: {observation.hosts[0].error} A blocked connection is more "
            "likely than the loss of every "
            "machine: this machine's address is missing from operatorNetworks, "
            "a VPN is down, or the jump host is. The "
            "swarm may be fine."
        )
        command = (
            f"ssh-keyscan -T 5 {observation.jump_host}"
            if observation.jump_host
            else commands.make("status")
        )
        return [Finding("No host is reachable.", why, command)]
    findings = []
    # Without a quorum, check_quorum already reports the managers.
    reported = [
        *observation.stopped,
        *(observation.desired.managers if observation.swarm is None else []),
    ]
    for host in [
        host for host in observation.hosts if host.error and host.name not in reported
    ]:
        if host.report is not None:
            what = f"The engine of host {host.name} does not answer."
            findings.append(
                Finding(
                    what,
                    host.error,
                    commands.on(host.name, "sudo systemctl restart docker"),
                )
            )
        else:
            why = f"{host.error} {swarm_checks.LOST_MACHINE}"
            findings.append(
                Finding(f"Host {host.name} is unreachable.", why, commands.recreate)
            )
    return findings


def check_jump_host(observation: Observation) -> list[Finding]:
    """Find a jump host whose installation failed: it works, but may be less hardened and install no upgrades."""
    why = (
        f"{observation.jump_failure} Set jumpSize to another size first, "
        "which replaces the jump host."
    )
    command = observation.commands.make("up")
    return (
        [Finding("The jump host is not fully installed.", why, command)]
        if observation.jump_failure
        else []
    )


def check_ports(observation: Observation) -> list[Finding]:
    """Find published ports that no host behind the load balancer serves."""
    reports = observation.targets
    findings = []
    for port in dict.fromkeys(
        port for report in reports.values() for port in report.ports
    ):
        answers = {
            name: report.ports[port]
            for name, report in reports.items()
            if port in report.ports
        }
        if "ready" not in answers.values():
            why = (
                "The hosts' readiness answers: "
                f"{'; '.join(f'{name}: {answer}' for name, answer in answers.items())}."
            )
            findings.append(
                Finding(
                    f"No host serves port {port}.",
                    why,
                    observation.commands.make("status"),
                )
            )
    return findings


def check_answers(observation: Observation) -> list[Finding]:
    """Find addresses that do not answer."""
    return [
        Finding(
            f"{observation.urls[name]} ({name}) does not answer: {answer.text}.",
            "The load balancer uses only hosts whose readiness answer is 'ready'.",
            observation.commands.make("status"),
        )
        for name, answer in observation.answers.items()
        if not answer.succeeded
    ]


def check_leaving(observation: Observation) -> list[Finding]:
    """Find hosts that have refused connections for longer than leaving takes.

    Drained hosts may refuse them forever.
    """
    drained = [
        name
        for name, node in observation.desired.nodes.items()
        if node.get("availability") == "drain"
    ]
    return [
        Finding(
            f"Host {name} has refused new connections for "
            f"{(observation.now - report.leaving_since) / 60:.0f} minutes.",
            "Its leave was interrupted, and the file that marks it as leaving was left behind.",
            observation.commands.on(name, f"sudo rm {host_script.LEAVING}"),
        )
        for name, report in observation.reports.items()
        if name not in drained
        and report.leaving_since
        and observation.now - report.leaving_since > _LONGEST_LEAVE
    ]


def check_restarts(observation: Observation) -> list[Finding]:
    """Find hosts that need a restart after an upgrade, and hosts that an interrupted `make reboot` left drained."""
    reasons = {
        "pending": "An upgrade, usually of the kernel, takes effect after it.",
        "interrupted": (
            "'make reboot' was interrupted after it had drained the host. "
            "The same command continues it."
        ),
    }
    return [
        Finding(
            f"The restart of host {name} is {report.restart}.",
            reasons[report.restart],
            observation.commands.make("reboot"),
        )
        for name, report in observation.reports.items()
        if report.restart
    ]


def check_certificates(observation: Observation) -> list[Finding]:
    """Find certificates that have expired or soon will."""
    findings = []
    manager = observation.swarm.manager if observation.swarm else ""
    for host, report in observation.reports.items():
        for kind, expiry in report.expiries.items():
            # All hosts have the same root, which only a manager can renew.
            # check_expired reports the others.
            if (kind == "swarm root" and host != manager) or (
                kind == "swarm node" and host in observation.expired
            ):
                continue
            notice, renewal = _RENEWALS[kind]
            left = expiry - observation.now
            if left < notice:
                when = (
                    f"expires in {left / _DAY:.1f} days"
                    if left > 0
                    else f"expired {-left / _DAY:.1f} days ago"
                )
                why = "It is issued with the host: a new host has a new one."
                command = observation.commands.make("up")
                if renewal:
                    why = (
                        "The engine renews it automatically. That has failed, "
                        "or the host's clock is wrong."
                    )
                    command = observation.commands.on(host, renewal)
                findings.append(
                    Finding(
                        f"The {kind} certificate of host {host} {when}.", why, command
                    )
                )
    return findings


def check_clocks(observation: Observation) -> list[Finding]:
    """Find clocks that differ from the others by more than the network delay explains."""
    median = statistics.median(
        [report.clock_offset for report in observation.reports.values()] or [0]
    )
    return [
        Finding(
            f"The clock of host {name} is {abs(report.clock_offset - median):.1f} s "
            f"{'ahead of' if report.clock_offset > median else 'behind'} the others.",
            "Certificates, logs and the managers' leases depend on it.",
            observation.commands.on(
                name,
                "sudo systemctl restart systemd-timesyncd || sudo systemctl restart chrony",
            ),
        )
        for name, report in observation.reports.items()
        if abs(report.clock_offset - median) - report.clock_uncertainty
        > _CLOCK_TOLERANCE
    ]


def check_disks(observation: Observation) -> list[Finding]:
    """Find disks of hosts that are nearly full."""
    return [
        Finding(
            f"The disk at {path} of host {name} is {used:.0%} full.",
            "An engine with a full disk can neither pull images nor write the swarm's "
            "log. Remove unused images first.",
            observation.commands.on(name, "docker system prune --all --force"),
        )
        for name, report in observation.reports.items()
        for path, used in report.disks.items()
        if used > DISK_LIMIT and path != disk.FOLDER
    ]


def check_logins(observation: Observation) -> list[Finding]:
    """Find registries that refuse the login that nodes pull with."""
    return [
        Finding(
            f"Registry {server} refuses the login of the services.",
            f"It answers: {answer}. Running tasks continue, "
            "but a node without a copy of an image cannot pull it.",
            observation.commands.recreate,
        )
        for server, answer in observation.refused_logins.items()
    ]


# Causes come before their consequences.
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
    check_clocks,
    check_certificates,
    check_logins,
    swarm_checks.check_pending_tasks,
    swarm_checks.check_restart_loops,
    swarm_checks.check_updates,
    swarm_checks.check_constraints,
    check_leaving,
    check_restarts,
    check_ports,
    check_answers,
    swarm_checks.check_drift,
    volume_checks.check_backup,
)


def examine(observation: Observation) -> list[Finding]:
    """Run every check."""
    return [finding for check in CHECKS for finding in check(observation)]


def make_text(observation: Observation, findings: Sequence[Finding]) -> str:
    """Return the text that `make doctor` prints."""
    hosts = len(observation.hosts)
    services = len(observation.desired.services)
    scope = (
        f"{len(CHECKS)} checks of {messages.count(hosts, 'host')} and "
        f"{messages.count(services, 'service')}."
    )
    if not findings:
        return f"Nothing is wrong: {scope}"
    parts = []
    for number, finding in enumerate(findings, start=1):
        quoted = [f"   | {line}" for line in finding.lines]
        parts.append(
            "\n".join(
                [
                    f"{number}. {finding.what}",
                    f"   {finding.why}",
                    *quoted,
                    f"   > {finding.command}",
                ]
            )
        )
    return "\n\n".join(
        [*parts, f"{messages.count(len(findings), 'finding')} in {scope}"]
    )


def make_json(
    observation: Observation,
    findings: Sequence[Finding],
    conditions: Sequence[local_machine.Condition],
) -> str:
    """Return the JSON that `make doctor JSON=1` prints."""
    report = {
        "stack": observation.commands.stack,
        "machine": [dataclasses.asdict(condition) for condition in conditions],
        "hosts": [host.name for host in observation.hosts],
        "findings": [dataclasses.asdict(finding) for finding in findings],
    }
    return json.dumps(report, indent=2)
