"""What hosts upgrade by themselves: apt's own daily jobs, and an archive on the host."""

import contextlib
import pathlib
import shlex

import asyncssh
import pytest

from azure_swarm import boot
from azure_swarm.boot import upkeep
from azure_swarm.operate.hosts import host_script
from tests.doubles import host_keys
from tests.sandbox.azure import USER
from tests.waiting import wait_for

ON = boot.Software(unattended_upgrades=True)
OFF = boot.Software()
ARCHIVE = pathlib.Path(__file__).with_name("security_archive.sh").read_text()
SETTINGS = "/etc/apt/apt.conf.d/52-azure-swarm"
ENGINE = ["containerd", "docker.io", "runc"]
NEEDS_RESTART = f"test -e {host_script.RESTART_REQUIRED}"
ASK = "curl -fsS -m 10 http://127.0.0.1:8080/name"
# A task tries to pull its image, so the name is of a registry on the host. One failed
# health check ends the task.
SERVE = """
mkdir -p /tmp/image/bin; cd /tmp/image
cp /usr/bin/busybox .; ln busybox bin/sh; echo web >name
tar -c . | docker import - 127.0.0.1:5000/tools
docker swarm init
docker service create --name web --no-resolve-image --init --publish 8080:80 \
    --health-cmd '/busybox true' --health-interval 200ms --health-retries 1 \
    127.0.0.1:5000/tools /busybox httpd -f
"""


@pytest.fixture(scope="module")
def keys(azure):
    azure.create_group()
    azure.create_security_group()
    azure.create_network()
    azure.create_subnet()
    return host_keys.make_keys("host", asyncssh.generate_private_key("ssh-ed25519"))


@pytest.fixture
def start(azure, keys):
    """Return a function that boots a host. The host ends with the test."""
    with contextlib.ExitStack() as cleanup:

        def run(software, make_user_data=boot.make_container_host, offer="debian-13"):
            user_data = make_user_data(keys, USER, software)
            host = azure.create_machine("host", user_data, offer=offer)
            cleanup.callback(azure.delete, host.interface)
            cleanup.callback(azure.delete, host.resource)
            host.wait_until_booted().run("cloud-init status || [ $? = 2 ]")
            return host

        yield run


def upgrade(host, *packages):
    """Publish fixes of packages, run apt's daily jobs, and list what they upgraded."""
    versions = shlex.join(["dpkg-query", "--show", *packages])
    before = host.run(versions).splitlines()
    host.run(shlex.join(["sh", "-c", ARCHIVE, "sh", *packages]))
    host.run("apt-get update; rm -f /var/lib/apt/periodic/*")
    host.run("systemctl start apt-daily.service apt-daily-upgrade.service")
    after = host.run(versions).splitlines()
    return [line.split()[0] for line in after if line not in before]


def test_a_running_host_follows_the_setting(start):
    host = start(OFF)
    assert upgrade(host, "runc") == []

    # As an older release left it: the image's own settings apply.
    host.run(f"rm {SETTINGS}")
    assert upgrade(host, "runc") == ["runc"]

    for software, upgraded in [(OFF, []), (ON, ["runc"])] * 2:
        host.run(upkeep.make_script(software))
        assert host.run(upkeep.make_script(software)) == ""
        assert upgrade(host, "runc") == upgraded
    assert not host.succeeds(NEEDS_RESTART)


@pytest.mark.long
def test_other_distributions_keep_their_engine(start):
    host = start(OFF)
    host.run("sed -i --follow-symlinks s/^ID=debian/ID=ubuntu/ /etc/os-release")

    host.run(upkeep.make_script(ON))

    assert upgrade(host, "netbase", "runc") == ["netbase"]


@pytest.mark.long
def test_a_change_that_failed_is_completed_by_the_next_run(start):
    host = start(OFF)
    host.run(shlex.join(["sh", "-c", ARCHIVE, "sh", "unattended-upgrades"]))
    host.run("dpkg --purge unattended-upgrades; mv /srv/archive /srv/away")
    assert not host.succeeds(upkeep.make_script(ON))
    host.run("mv /srv/away /srv/archive")

    host.run(upkeep.make_script(ON))

    assert upgrade(host, "netbase") == ["netbase"]


@pytest.mark.long
def test_the_script_for_flatcar_enables_docker_and_switches_the_updater(start):
    # Flatcar does not boot here. Debian's systemd runs a unit of its updater's name.
    host = start(OFF)
    unit = "/usr/lib/systemd/system/update-engine.service"
    host.run(f"printf '[Service]\\nExecStart=sleep infinity\\n' >{unit}")
    host.run("systemctl disable docker.service; ln -sf /bin/true /usr/sbin/sysctl")

    for software, state in [(OFF, "inactive"), (ON, "active")] * 2:
        host.run(upkeep.make_script(software, flatcar=True))
        assert host.run("systemctl is-active update-engine.service || true") == state
    assert host.run("systemctl is-enabled docker.service") == "enabled"


@pytest.mark.long
def test_a_new_jump_host_upgrades_nothing_without_the_setting(start):
    host = start(OFF, boot.make_jump_host)

    assert upgrade(host, "netbase") == []


@pytest.mark.long
@pytest.mark.parametrize("offer", ["debian-13", "debian-12"])
def test_tasks_go_on_while_the_engine_is_upgraded(start, offer):
    host = start(ON, offer=offer)
    host.run(SERVE)
    wait_for(lambda: host.succeeds(ASK), 60, "the service answers")
    container = host.run("docker ps --quiet")
    daemons = host.run("pidof dockerd containerd")
    asking = f"while :; do {ASK} || echo lost; sleep 0.05; done >/tmp/answers"
    host.run(shlex.join(["systemd-run", "--unit=asking", "sh", "-c", asking]))
    assert not host.succeeds(NEEDS_RESTART)

    assert upgrade(host, *ENGINE) == ENGINE

    host.run("systemctl stop asking")
    assert set(host.run("cat /tmp/answers").split()) == {"web"}
    assert host.run("docker ps --quiet") == container
    assert host.run("pidof dockerd containerd") == daemons
    assert host.run(f"docker exec {container} /busybox cat /name") == "web"
    assert host.succeeds(NEEDS_RESTART)
    # The old daemons stop a task of the old shim, and start one with the new programs.
    host.run("timeout 120 docker service update --force web")
    assert host.run("docker ps --quiet") != container
    wait_for(lambda: host.succeeds(ASK), 60, "the new task answers")
