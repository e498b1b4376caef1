"""`doctor` as a whole, and its checks of hosts and endpoints: each with a snapshot
in which one thing is wrong.
"""

import dataclasses
import json

import pytest

from azure_swarm.boot import first_boot
from azure_swarm.hints import Hints
from azure_swarm.operate.health import (
    doctor,
    failed_releases,
    jobs,
    port_checks,
    replica_checks,
    site_checks,
    swarm_checks,
    volume_checks,
)
from azure_swarm.operate.health.observations import Host, HostReport, Observation
from azure_swarm.operate.messages import Finding
from azure_swarm.operate.stack import state
from tests.unit.operate import samples

RECREATE = "./azure-swarm refresh && ./azure-swarm up --keep-images"
DAY = 86_400.0


def take_only(findings):
    (finding,) = findings
    return finding


def report(**changes):
    """Return a snapshot in which manager-0 has this report."""
    others = [samples.make_host(name) for name in ("worker-0", "worker-1")]
    return samples.make_observation(
        hosts=[samples.make_host("manager-0", report=HostReport(**changes)), *others]
    )


def test_nothing_is_wrong_with_a_healthy_stack():
    observation = samples.make_observation()

    assert doctor.examine(observation) == []
    assert (
        doctor.make_text(observation, [])
        == f"Nothing is wrong: {len(doctor.CHECKS)} checks of 2 hosts and 1 service."
    )


def test_every_check_of_the_modules_is_run():
    checks = [
        name
        for module in (
            swarm_checks,
            volume_checks,
            failed_releases,
            jobs,
            replica_checks,
            port_checks,
            site_checks,
            doctor,
        )
        for name in vars(module)
        if name.startswith("check_")
    ]

    assert sorted(check.__name__ for check in doctor.CHECKS) == sorted(checks)


@pytest.mark.parametrize("check", doctor.CHECKS, ids=lambda check: check.__name__)
def test_a_check_finds_nothing_in_an_empty_observation(check):
    observation = Observation(
        Hints("dev", "sandbox"), state.DesiredSwarm(), now=samples.NOW
    )

    assert check(observation) == []


def test_a_blocked_connection_is_the_only_finding():
    hosts = [Host(name, error="No answer.") for name in ("manager-0", "worker-0")]
    observation = samples.make_observation(
        swarm=None, swarm_error="manager-0: No answer", hosts=hosts
    )

    assert [finding.what for finding in doctor.examine(observation)] == [
        "No host is reachable."
    ]


def test_stopped_machines_are_reported_once_and_not_as_lost():
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("manager-1", "manager", "down", ManagerStatus={}),
        samples.make_node("worker-0", state="down"),
    ]
    nodes[1]["ManagerStatus"]["Reachability"] = "unreachable"
    hosts = [
        samples.make_host("manager-0"),
        Host("manager-1", error="Gone."),
        Host("worker-0", error="Gone."),
    ]
    roles = {
        node["Description"]["Hostname"]: {"role": node["Spec"]["Role"]}
        for node in nodes
    }
    desired = state.DesiredSwarm(roles, {"shop_web": samples.make_spec()})
    stopped = ["manager-1", "worker-0"]

    observation = samples.make_observation(
        hosts=hosts,
        swarm=samples.make_swarm(nodes=nodes),
        desired=desired,
        stopped=stopped,
        machines=["manager-0", *stopped],
    )

    assert [
        (finding.what, finding.command) for finding in doctor.examine(observation)
    ] == [
        ("Machines manager-1, worker-0 are stopped.", "./azure-swarm recover"),
    ]


def test_the_text_numbers_findings_and_quotes_lines():
    text = doctor.make_text(
        samples.make_observation(),
        [Finding("It is wrong.", "Because.", "./azure-swarm up", ("a line",))],
    )

    assert text == (
        "1. It is wrong.\n   Because.\n   | a line\n   > ./azure-swarm up\n\n"
        f"1 finding in {len(doctor.CHECKS)} checks of 2 hosts and 1 service."
    )


def test_the_json_has_hosts_and_findings():
    result = doctor.make_report(
        samples.make_observation(),
        [Finding("It is wrong.", "Because.", "./azure-swarm up")],
    )

    assert json.loads(json.dumps(result)) == {
        "stack": "dev",
        "hosts": ["manager-0", "worker-0"],
        "findings": [
            {
                "what": "It is wrong.",
                "why": "Because.",
                "command": "./azure-swarm up",
                "lines": [],
                "symptoms": [],
            }
        ],
        "skipped": [],
        "hint": "",
        "pending_reboots": [],
        "unused_kib": {},
    }


def test_commands_name_stack_and_cloud_unless_they_are_the_default():
    commands = Hints("prod", "azure")

    assert (
        commands.on("manager-0", "echo $HOME")
        == "./azure-swarm ssh --host manager-0 --cmd 'echo $HOME' -s prod --cloud azure"
    )


def test_an_unreachable_host_is_recreated():
    hosts = [samples.make_host("manager-0"), Host("worker-0", error="No answer.")]

    assert take_only(
        doctor.check_connections(samples.make_observation(hosts=hosts))
    ) == Finding(
        "Host worker-0 is unreachable.",
        "No answer. If the machine was deleted, 'refresh' removes it from the state, "
        "and 'up' creates a new one.",
        RECREATE,
    )


def test_a_silent_engine_is_restarted():
    hosts = [
        samples.make_host("manager-0"),
        samples.make_host("worker-0", info={}, error="No engine."),
    ]

    assert take_only(
        doctor.check_connections(samples.make_observation(hosts=hosts))
    ) == Finding(
        "The engine of host worker-0 does not respond.",
        "No engine.",
        "./azure-swarm ssh --host worker-0 --cmd 'sudo systemctl restart docker'",
    )


def test_if_no_host_is_reachable_the_connection_is_suspected():
    hosts = [
        Host(name, error="Jump host is gone.") for name in ("manager-0", "worker-0")
    ]

    assert take_only(
        doctor.check_connections(
            samples.make_observation(hosts=hosts, jump_host="20.1.2.3")
        )
    ) == Finding(
        "No host is reachable.",
        "The first error: Jump host is gone. A blocked connection is more likely than "
        "the loss of every machine, so the swarm may be fine. Check that "
        "operatorNetworks contains this machine's IP address, and that your VPN and "
        "the jump host are up.",
        "ssh-keyscan -T 5 20.1.2.3",
    )


def test_a_jump_host_whose_installation_failed_is_replaced():
    observation = samples.make_observation(
        jump_name="jump", jump_setup='{"status": "error"}'
    )

    assert take_only(doctor.check_jump_host(observation)) == Finding(
        "The jump host is not fully installed.",
        "Cloud-init failed on host 'jump': error. "
        "Set jumpSize to another size first, which replaces the jump host.",
        "./azure-swarm up --keep-images",
    )


def test_a_jump_host_that_retries_its_setup_is_not_replaced():
    setup = json.dumps({"status": first_boot.UNFINISHED})

    finding = take_only(doctor.examine(samples.make_observation(jump_setup=setup)))

    assert finding.command == "./azure-swarm doctor"


def test_without_a_jump_host_a_blocked_connection_is_checked_with_the_status():
    finding = take_only(
        doctor.check_connections(
            samples.make_observation(hosts=[Host("box", error="No answer.")])
        )
    )

    assert (finding.what, finding.command) == (
        "No host is reachable.",
        "./azure-swarm status",
    )


@pytest.mark.parametrize(("seconds", "found"), [(0, False), (600, False), (1200, True)])
def test_a_leave_that_takes_too_long_was_interrupted(seconds, found):
    findings = doctor.check_leaving(
        report(leaving_since=samples.NOW - seconds if seconds else 0)
    )

    expected = Finding(
        "Host manager-0 has refused new connections for 20 minutes.",
        "Its removal from the swarm was interrupted, and the file that marks it as "
        "leaving was left behind.",
        "./azure-swarm ssh --host manager-0 --cmd 'sudo rm /run/azure-swarm/leaving'",
    )
    assert findings == ([expected] if found else [])


def test_a_drained_host_may_refuse_connections():
    desired = state.DesiredSwarm(
        nodes={"manager-0": {"role": "manager", "availability": "drain"}}
    )
    hosts = [
        samples.make_host(
            "manager-0", report=HostReport(leaving_since=samples.NOW - 1200)
        )
    ]

    assert (
        doctor.check_leaving(samples.make_observation(hosts=hosts, desired=desired))
        == []
    )


@pytest.mark.parametrize(
    ("kind", "days", "what", "command"),
    [
        (
            "swarm node",
            3,
            "expires in 3.0 days",
            "./azure-swarm ssh --host manager-0 --cmd 'sudo systemctl restart docker'",
        ),
        (
            "swarm node",
            -2,
            "expired 2.0 days ago",
            "./azure-swarm ssh --host manager-0 --cmd 'sudo systemctl restart docker'",
        ),
        (
            "swarm root",
            30,
            "expires in 30.0 days",
            "./azure-swarm ssh --host manager-0 --cmd 'docker swarm ca --rotate'",
        ),
        ("SSH host", 10, "expires in 10.0 days", "./azure-swarm up --keep-images"),
    ],
)
def test_a_certificate_that_soon_expires_is_found(kind, days, what, command):
    finding = take_only(
        doctor.check_certificates(report(expiries={kind: samples.NOW + days * DAY}))
    )

    assert finding.what == f"The {kind} certificate of host manager-0 {what}."
    assert finding.command == command


def test_only_a_manager_is_told_to_renew_the_root_certificate():
    old = HostReport(expiries={"swarm root": samples.NOW + DAY})
    hosts = [samples.make_host(name, report=old) for name in ("manager-0", "worker-0")]

    assert take_only(
        doctor.check_certificates(samples.make_observation(hosts=hosts))
    ).command == ("./azure-swarm ssh --host manager-0 --cmd 'docker swarm ca --rotate'")
    assert (
        doctor.check_certificates(samples.make_observation(hosts=hosts, swarm=None))
        == []
    )


@pytest.mark.parametrize(
    ("kind", "days"), [("swarm node", 40), ("swarm root", 400), ("SSH host", 100)]
)
def test_a_certificate_with_time_left_is_fine(kind, days):
    assert (
        doctor.check_certificates(report(expiries={kind: samples.NOW + days * DAY}))
        == []
    )


@pytest.mark.parametrize(
    ("offset", "uncertainty", "word"),
    [(5.0, 0.1, "ahead of"), (-5.0, 0.1, "behind"), (5.0, 4.0, ""), (1.0, 0.0, "")],
)
def test_a_wrong_clock_is_found_unless_the_network_explains_it(
    offset, uncertainty, word
):
    findings = doctor.check_clocks(
        report(clock_offset=offset, clock_uncertainty=uncertainty)
    )

    expected = (
        [f"The clock of host manager-0 is 5.0 s {word} the others."] if word else []
    )
    assert [finding.what for finding in findings] == expected


@pytest.mark.parametrize(
    ("used", "what"),
    [(0.5, []), (0.93, ["The disk at / of host manager-0 is 93% full."])],
)
def test_a_disk_that_is_nearly_full_is_found(used, what):
    assert [
        finding.what for finding in doctor.check_disks(report(disks={"/": used}))
    ] == what


@pytest.mark.parametrize(
    ("automated", "units", "found"),
    [
        (["manager-0"], ["swarm-automation.service"], 1),
        (["manager-0"], [], 0),
        ([], ["swarm-automation.service"], 0),
    ],
)
def test_automation_that_does_not_run_is_found(automated, units, found):
    observation = report(inactive=units)
    desired = dataclasses.replace(observation.desired, automated=automated)

    findings = doctor.examine(dataclasses.replace(observation, desired=desired))

    assert [(finding.what, finding.command) for finding in findings] == found * [
        ("Host manager-0 does not run swarm-automation.service.", RECREATE)
    ]


def test_a_refused_login_is_found_with_the_registrys_answer():
    assert take_only(
        doctor.check_logins(
            samples.make_observation(refused_logins={"r.io": "unauthorized"})
        )
    ) == Finding(
        "Registry r.io rejects the services' credentials.",
        "It responds: unauthorized. "
        "Running tasks continue, but a node without a copy of an image cannot pull it.",
        RECREATE,
    )


@pytest.mark.parametrize(
    ("restart", "why"),
    [
        (
            "pending",
            "An upgrade, usually of the kernel or Docker, takes effect only after a reboot.",
        ),
        (
            "interrupted",
            "'./azure-swarm reboot' was interrupted after it had drained the host. "
            "The same command continues it.",
        ),
    ],
)
def test_a_restart_that_is_not_done_is_found(restart, why):
    seen = report(restart=restart, pending_seconds=7 * 86_400)

    finding = take_only(doctor.check_restarts(seen))

    assert finding == Finding(
        f"The restart of host manager-0 is {restart}.", why, "./azure-swarm reboot"
    )


@pytest.mark.parametrize(
    ("restart", "days", "fails"),
    [("pending", 6.9, False), ("pending", 7, True), ("interrupted", 0, True)],
)
def test_a_recent_upgrade_is_a_hint_and_no_finding(restart, days, fails):
    observation = report(restart=restart, pending_seconds=days * 86_400)

    findings = doctor.check_restarts(observation)

    hint = "Hint: An upgrade takes effect only after a reboot of manager-0."
    assert bool(findings) == fails
    assert (hint in doctor.make_text(observation, findings)) != fails
