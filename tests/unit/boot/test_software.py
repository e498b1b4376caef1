"""The software of hosts."""

import os
import pathlib
import re
import shutil
import subprocess
import urllib.parse

import pytest
import yaml

from azure_swarm import boot
from azure_swarm.boot import upkeep
from azure_swarm.providers.swarm.volumes import host_disk
from tests.doubles import host_keys

PINNED = boot.Software(docker_version="28.5.1")
UPGRADED = boot.Software(unattended_upgrades=True)
UPGRADES = "/etc/apt/apt.conf.d/52-azure-swarm"
FINGERPRINT = "9DC858229FC7DD38854AE2D88D81803C0EBFCD88"


def read_host(software):
    document = yaml.safe_load(
        boot.make_container_host(host_keys.KEYS, "azureuser", software)
    )
    # Without `set -e`, and the commands that begin and end the setup.
    return document["runcmd"][2:-1], {
        file["path"]: file["content"] for file in document["write_files"]
    }


def test_the_distributions_engine_is_the_default():
    commands, files = read_host(boot.Software())

    assert [command[0].rpartition("/")[2] for command in commands] == [
        "install-docker.sh",
        "harden.sh",
    ]
    assert "download.docker.com" not in str(files)


def test_a_pinned_engine_is_installed_first_and_held():
    commands, files = read_host(PINNED)

    assert commands[0] == [
        "/usr/local/lib/azure-swarm/install-pinned-docker.sh",
        "28.5.1",
    ]
    assert (
        "apt-mark hold docker-ce docker-ce-cli containerd.io\n" in files[commands[0][0]]
    )


def test_dockers_signing_key_must_have_the_known_fingerprint():
    script = read_host(PINNED)[1]["/usr/local/lib/azure-swarm/install-pinned-docker.sh"]

    assert f"fingerprint={FINGERPRINT}\n" in script
    assert "signed-by=%s" in script
    assert script.index('"$actual" != "$fingerprint"') < script.index(
        'mv "$key.new" "$key"'
    )


@pytest.mark.parametrize("software", [PINNED, UPGRADED])
def test_other_software_makes_a_new_generation(software):
    plain, other = (
        boot.add_generation("web", boot.container_host_facts("azureuser", options))
        for options in (boot.Software(), software)
    )

    assert plain != other


def test_unattended_upgrades_install_security_fixes_without_a_restart():
    commands, files = read_host(UPGRADED)

    assert commands[-1][1:] == ["apparmor", "auditd", "chrony", "unattended-upgrades"]
    assert 'Automatic-Reboot "false"' in files[UPGRADES]
    assert 'label=Debian"' not in files[UPGRADES]


def test_a_jump_host_is_upgraded_and_restarts_by_itself_while_nobody_is_connected():
    document = yaml.safe_load(
        boot.make_jump_host(host_keys.KEYS, "azureuser", UPGRADED)
    )
    (upgrades,) = [
        file["content"] for file in document["write_files"] if file["path"] == UPGRADES
    ]

    assert "unattended-upgrades" in document["runcmd"][-2]
    # The last value counts.
    assert re.findall(r'::Automatic-Reboot(\S*) "(\w+)"', upgrades)[-2:] == [
        ("", "true"),
        ("-WithUsers", "false"),
    ]


@pytest.mark.parametrize(
    "path", [path for path in read_host(PINNED)[1] if path.endswith(".sh")]
)
def test_every_script_has_valid_syntax(path):
    subprocess.run(
        ["sh", "-n"], input=read_host(PINNED)[1][path], text=True, check=True
    )


def test_the_user_data_with_all_software_is_far_below_azures_limit():
    text = boot.make_container_host(
        host_keys.KEYS, "azureuser", boot.Software("28.5.1", True)
    )

    assert len(text.encode()) < 65_535 / 2


@pytest.fixture
def bare_host(tmp_path, monkeypatch):
    """Return the log of a fake apt.sh, on a host where docker.io installs only the
    engine, as since Debian 13.
    """
    log = tmp_path / "apt.log"
    scripts = {
        "apt.sh": f'echo "$*" >> {log}',
        "usermod": ":",
        # No unit is active, so the script leaves this machine's resolver alone.
        "systemctl": '[ "$1" != is-active ]',
    }
    for name, body in scripts.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / name).chmod(0o755)
    (tmp_path / "sh").symlink_to(str(shutil.which("sh")))
    monkeypatch.setenv("PATH", str(tmp_path))
    return log


def install_docker(**variables):
    """Run the installer with the fake commands."""
    script = read_host(boot.Software())[1][
        "/usr/local/lib/azure-swarm/install-docker.sh"
    ]
    faked = script.replace("/usr/local/lib/azure-swarm/apt.sh", "apt.sh")
    subprocess.run(
        ["sh", "-s", "azureuser"],
        input=faked,
        text=True,
        check=True,
        env=os.environ | variables,
    )


def test_dockers_client_is_installed_if_it_is_missing(bare_host):
    install_docker()

    installed = [line.split()[-1] for line in bare_host.read_text().splitlines()]
    assert installed == ["docker.io", "docker-cli"]


def test_dockers_client_is_not_installed_twice(bare_host):
    client = bare_host.parent / "docker"
    client.write_text("#!/bin/sh\n")
    client.chmod(0o755)

    install_docker()

    assert "docker-cli" not in bare_host.read_text()


@pytest.mark.parametrize(
    ("version", "has_variable", "restarts"),
    [
        ("26.1.5+dfsg1", False, False),
        ("28.0.0", False, True),
        ("30.1.0", False, True),
        ("29.8.1", True, False),
    ],
)
def test_an_engine_is_restarted_only_if_it_could_not_join_older_managers(
    bare_host, version, has_variable, restarts
):
    folder = bare_host.parent
    (folder / "grep").symlink_to("/bin/grep")
    (folder / "systemctl").write_text(
        f'#!/bin/sh\necho "$*" >> {bare_host}\n'
        'case $1 in is-active) exit 1 ;; show) echo "$ENGINE_PID" ;; esac\n'
    )
    (folder / "dockerd").write_text(
        f"#!/bin/sh\necho 'Docker version {version}, build 0'\n"
    )
    (folder / "dockerd").chmod(0o755)
    variables = {"GRPC_ENFORCE_ALPN_ENABLED": "false"} if has_variable else {}

    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, env=variables) as engine:
        install_docker(ENGINE_PID=str(engine.pid))

    assert (
        "daemon-reload\nrestart docker.service" in bare_host.read_text()
    ) == restarts


@pytest.mark.parametrize("form", boot.Format)
def test_only_a_new_host_gets_the_variable_for_joining_older_managers(form):
    user_data = boot.make_container_host(host_keys.KEYS, "azureuser", form=form)
    script = upkeep.make_script(boot.Software(), flatcar=form is boot.Format.IGNITION)

    assert "GRPC_ENFORCE_ALPN_ENABLED=false" in urllib.parse.unquote(user_data)
    assert "GRPC_ENFORCE_ALPN_ENABLED" not in script


def test_only_one_script_calls_apt():
    files = read_host(boot.Software("28.5.1", True, True, True))[1]
    files["host_disk.sh"] = (
        pathlib.Path(host_disk.__file__).with_suffix(".sh").read_text()
    )
    files["update-host-config.py"] = upkeep.make_config_command()[2]

    callers = [
        path for path, text in files.items() if re.search(r'apt-get"|apt-get -', text)
    ]

    assert callers == ["/usr/local/lib/azure-swarm/apt.sh"]


def test_a_running_host_gets_neither_the_setup_script_nor_another_resolver():
    script = upkeep.make_script(UPGRADED)

    assert "put /usr/local/lib/azure-swarm/apt.sh " in script
    assert "setup.s" not in script
    assert "DNSStubListener" not in script
