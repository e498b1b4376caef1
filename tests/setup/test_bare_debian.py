"""README's commands on a bare Debian with only git, make and Python, and on one with
many obstacles.

The machine is a container with its own Docker engine. It has no systemd, no kernel
modules and no IPv6, and Docker has another data folder. The Pulumi toolchain and the
images come from this machine's cache, since building them takes minutes; with COLD=1
the container builds them too. Debian's python3 is too old, so the container gets the
Python of these tests beside it, as `uv python install` would put one there.
"""

import os
import pathlib
import re
import subprocess
import sys
import uuid

import pytest

from azure_swarm.sandbox import disks, machines
from azure_swarm.sandbox.images import names
from tests import private_engine

pytestmark = pytest.mark.long

CHECKOUT = pathlib.Path(__file__).resolve().parents[2]
SOURCE = "/srv/azure-swarm"
MOVED = "/srv/a path with spaces"
CACHE = "/srv/cache"
PYTHON = pathlib.Path(sys.executable).resolve()
MOUNT_PYTHON = f"--volume={PYTHON.parents[1]}:{PYTHON.parents[1]}:ro"
LINK_PYTHON = ("ln", "--symbolic", str(PYTHON), "/usr/local/bin")
LABEL = "azure-swarm.setup-test"
# How this machine reaches package registries: proxies, mirrors, and files with the
# certificates that it trusts.
PROXIES = ["http_proxy", "https_proxy", "no_proxy"]
PASSED_ON = [*PROXIES, *(name.upper() for name in PROXIES), "PIP_INDEX_URL", "GOPROXY"]
TRUST = ("SSL_CERT_FILE", "PIP_CERT")
# The machine stops after an hour in case the test is killed.
START = f"""
mkdir /etc/docker && echo '{{"data-root": "/srv/docker"}}' >/etc/docker/daemon.json
{private_engine.PREPARE_NESTING}
exec sleep 3600
"""
# Obstacles: a path with spaces, a user without a home, a used address range, used ports
# and a strict firewall.
SURROUNDINGS = f"""
useradd --no-create-home --groups docker someone
mv {SOURCE} '{MOVED}'
chown -R someone: '{MOVED}'
chown someone: {CACHE} {CACHE}/*
docker network create --subnet 10.80.1.0/24 in-the-way
for port in 80 443; do
    setsid python3 -m http.server $port >/dev/null 2>&1 &
done
iptables --policy INPUT DROP
iptables --append INPUT --in-interface lo --jump ACCEPT
iptables --append INPUT --match conntrack --ctstate ESTABLISHED,RELATED --jump ACCEPT
"""
NOWHERE = "http://127.0.0.1:9"


def run(*command, check=True, data=None):
    """Run a command and return its output, which a failure shows in full."""
    done = subprocess.run(
        command,
        input=data,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    text = done.stdout.decode()
    assert done.returncode == 0 or not check, (
        f"{command[0]} … {command[-1]} failed with {done.returncode}:\n{text}"
    )
    return text


def list_cached():
    """List the parts of this machine's cache that the container mounts, with their paths there."""
    cache = pathlib.Path(
        os.environ.get("AZURE_SWARM_CACHE")
        or pathlib.Path.home() / ".cache/azure-swarm"
    )
    toolchain = pathlib.Path(
        run(CHECKOUT / "tools/setup/toolchain", "--print").strip()
    ).parent
    if toolchain.is_relative_to(cache) and toolchain.exists():
        yield toolchain, f"{CACHE}/toolchain/{toolchain.name}"
    for archive in sorted((cache / "images").glob("*.tar")):
        yield archive, f"{CACHE}/images/{archive.name}"


def list_arguments():
    """List the arguments of `docker run` that let a container act as a machine."""
    arguments = [f"--cap-add={name}" for name in machines.CAPABILITIES.split()]
    arguments += [f"--device-cgroup-rule={rule}" for rule in disks.DEVICES]
    # The engine in the machine mounts, creates namespaces and writes sysctls, which the
    # default profiles forbid.
    arguments += [
        f"--security-opt={name}=unconfined"
        for name in ("seccomp", "apparmor", "systempaths")
    ]
    # It sees only its own cgroups. Overlay file systems do not stack, so its data
    # folder is a volume.
    arguments += ["--cgroupns=private", "--volume=/srv/docker", "--tmpfs=/run"]
    arguments += [
        f"--env=AZURE_SWARM_CACHE={CACHE}",
        "--sysctl=net.ipv6.conf.all.disable_ipv6=1",
    ]
    # Like any machine it needs an init, which reaps processes. It is removed with its
    # volume when it stops.
    arguments += ["--init", "--rm"]
    arguments += [f"--env={name}" for name in PASSED_ON if name in os.environ]
    trusted = {name: os.environ[name] for name in TRUST if name in os.environ}
    arguments += [f"--env={name}=/trust/{name}" for name in trusted]
    arguments += [f"--volume={path}:/trust/{name}:ro" for name, path in trusted.items()]
    arguments.append(MOUNT_PYTHON)
    if not os.environ.get("COLD"):
        arguments += [f"--volume={path}:{target}:ro" for path, target in list_cached()]
    return arguments


@pytest.fixture(scope="module")
def machine():
    # Remove images of killed runs; their machines have stopped.
    run(
        "docker",
        "image",
        "prune",
        "--all",
        "--force",
        f"--filter=label={LABEL}",
        "--filter=until=2h",
    )
    name = f"azure-swarm-setup-{uuid.uuid4().hex[:8]}"
    image = f"{name}:bare"
    folder = pathlib.Path(__file__).parent
    run(
        "env",
        "DOCKER_BUILDKIT=0",
        "docker",
        "build",
        f"--label={LABEL}",
        "--tag",
        image,
        folder,
    )
    try:
        run(
            "docker",
            "run",
            "--detach",
            f"--name={name}",
            *list_arguments(),
            image,
            "sh",
            "-c",
            START,
        )
        run("docker", "exec", name, *LINK_PYTHON)
        copy_checkout(name)
        yield name
    finally:
        run("docker", "rm", "--force", "--volumes", name, check=False)
        run("docker", "rmi", image, check=False)


def copy_checkout(machine):
    """Copy what a clone would contain, and uncommitted files."""
    paths = run(
        "git", "-C", CHECKOUT, "ls-files", "--cached", "--others", "--exclude-standard"
    ).splitlines()
    existing = "\n".join(path for path in paths if (CHECKOUT / path).exists())
    archive = subprocess.run(
        [
            "tar",
            "--create",
            f"--directory={CHECKOUT}",
            "--verbatim-files-from",
            "--files-from=-",
        ],
        input=existing.encode(),
        stdout=subprocess.PIPE,
        check=True,
    ).stdout
    run("docker", "exec", machine, "mkdir", SOURCE)
    run(
        "docker",
        "exec",
        "--interactive",
        machine,
        "tar",
        "--extract",
        f"--directory={SOURCE}",
        data=archive,
    )
    run("docker", "exec", machine, "git", "-C", SOURCE, "init", "--quiet")
    run("docker", "exec", machine, "git", "-C", SOURCE, "add", "--all")


def test_a_bare_debian_needs_two_commands_to_pass_the_unit_tests(machine):
    print(run("docker", "exec", machine, "make", "--directory", SOURCE, "setup"))
    tests = run("docker", "exec", machine, "make", "--directory", SOURCE, "unit")
    version = run(
        "docker",
        "exec",
        f"--workdir={SOURCE}",
        machine,
        "./azure-swarm",
        "sandbox",
        "pulumi",
        "version",
    )
    run("docker", "exec", machine, "docker", "run", "--rm", names.base_image(), "true")
    images = run(
        "docker",
        "exec",
        machine,
        "docker",
        "images",
        "--format",
        "{{.Repository}}:{{.Tag}}",
    ).split()
    again = run("docker", "exec", machine, "make", "--directory", SOURCE, "setup")

    assert " passed" in tests
    assert version.startswith("v3.")
    assert {names.base_image(), names.node_image(), names.services_image()} <= set(
        images
    )
    assert "..." not in again, "the second set-up repeated a step"


def test_an_application_answers_despite_all_obstacles(machine):
    run("docker", "exec", machine, "make", "--directory", SOURCE, "setup")
    run("docker", "exec", machine, "sh", "-euc", SURROUNDINGS)
    proxies = [
        f"--env={name}={NOWHERE}"
        for name in ("http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY")
    ]

    output = run(
        "docker",
        "exec",
        "--user=someone",
        *proxies,
        machine,
        "make",
        "--directory",
        MOVED,
        "up",
    )

    assert (
        "This machine already uses 10.80.0.0/17, so the sandbox gives the subnet "
        "172.16.0.0/17 instead." in output
    )
    assert re.search(r"shop_edge:80 +http://127\.\S+ +200 in ", output), output
