"""The hardening of hosts."""

import json
import re

import pytest

from azure_swarm import boot

SSHD = "/etc/ssh/sshd_config.d/50-azure-swarm.conf"
AUDIT = "/etc/audit/rules.d/50-azure-swarm.rules"
AUDITED = [f"1.1.{number}" for number in range(4, 18)]


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("icc", False),
        ("log-level", "info"),
        ("no-new-privileges", True),
        ("live-restore", False),
        ("userland-proxy", False),
        ("log-opts", {"max-size": "10m", "max-file": "5"}),
    ],
)
def test_the_engine_has_the_settings_that_the_benchmark_requires(key, value):
    assert (
        json.loads(boot.Software().make_host_files()["/etc/docker/daemon.json"])[key]
        == value
    )


def test_hosts_have_every_audit_rule_of_the_benchmark():
    text = boot.Software().make_host_files()[AUDIT]

    assert [
        number
        for number in ["1.1.3", *AUDITED, "1.1.18"]
        if f"## {number}\n" not in text
    ] == []


def test_dockers_data_folder_is_audited_without_its_subfolders():
    rules = [
        line
        for line in boot.Software().make_host_files()[AUDIT].splitlines()
        if "/var/lib/docker" in line
    ]

    assert rules == ["-a always,exit -F path=/var/lib/docker -F perm=wa -k docker"]


def test_hosts_forward_only_local_ports_and_a_jump_host_only_to_ssh():
    host = boot.Software().make_host_files()[SSHD]
    jump = boot.Software().make_jump_files()[SSHD]

    assert re.findall(r"^(?:Allow\w+Forwarding|PermitOpen) .*", host, re.MULTILINE) == [
        "AllowAgentForwarding no",
        "AllowStreamLocalForwarding local",
        "AllowTcpForwarding local",
    ]
    assert re.findall(r"^(?:Allow\w+Forwarding|PermitOpen) .*", jump, re.MULTILINE) == [
        "AllowAgentForwarding no",
        "AllowStreamLocalForwarding no",
        "AllowTcpForwarding local",
        "PermitOpen *:22",
    ]


@pytest.mark.parametrize(
    "make", [boot.Software().make_host_files, boot.Software().make_jump_files]
)
def test_ssh_accepts_only_keys_and_no_root_login(make):
    text = make()[SSHD]

    assert "PermitRootLogin no\n" in text
    assert "AuthenticationMethods publickey\n" in text
    assert "MaxAuthTries 3\n" in text


def test_containers_reach_azures_metadata_only_if_the_operator_allows_it():
    closed, opened = (
        boot.Software(metadata_for_containers=allowed).make_firewall_unit()
        for allowed in (False, True)
    )

    assert "container-firewall.sh REJECT\n" in closed
    assert "container-firewall.sh RETURN\n" in opened


def test_containers_do_not_apply_kernel_settings():
    files = boot.Software().make_host_files()
    applied = "".join(
        text for path, text in files.items() if path.startswith("/etc/sysctl.d/")
    )

    assert re.findall(r"^(?!net\.|#|$).*", applied, re.MULTILINE) == []
    assert files["/usr/local/lib/azure-swarm/harden.sh"].index("--container") < files[
        "/usr/local/lib/azure-swarm/harden.sh"
    ].index("sysctl-kernel.conf")
