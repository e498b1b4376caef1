"""The README's `make up` and `make down` on a machine with the newest Docker engine.

The engine builds the sandbox's images and the shop's, and runs the hosts. The hosts have
Debian's engine, and must pull the indexes with attestations that the newer engine pushes.
"""

import json
import os
import re

import pytest

from azure_swarm.sandbox import home
from azure_swarm.sandbox.images import names
from tests import checkout, private_engine
from tests.setup import test_bare_debian as bare

pytestmark = pytest.mark.long

_SHOP = checkout.ROOT / "examples/shop"
_INSTALL = "apt-get -q update && apt-get -q -y install --no-install-recommends git make"


def _list_options():
    """List the options that give the machine Python, Pulumi, the base image and the mirrors."""
    options = [f"--env=AZURE_SWARM_CACHE={bare.CACHE}", bare.MOUNT_PYTHON]
    options += [f"--env={name}" for name in bare.PASSED_ON if name in os.environ]
    for name in {*bare.TRUST} & {*os.environ}:
        options += [f"--env={name}=/{name}", f"--volume={os.environ[name]}:/{name}:ro"]
    for path, target in bare.list_cached():
        if path.is_dir() or path.stem in names.HOSTS.values():
            options.append(f"--volume={path}:{target}:ro")
    return options


@pytest.fixture(scope="module")
def machine():
    with private_engine.start(*_list_options()) as engine:
        engine.execute("sh", "-ec", _INSTALL)
        engine.execute(*bare.LINK_PYTHON)
        bare.copy_checkout(engine.container)
        yield engine


def _make(machine, *arguments):
    make = ("make", "--no-print-directory", "--directory", bare.SOURCE, *arguments)
    return bare.run("docker", "exec", machine.container, *make)


def _list_running_images(machine):
    """List the images of the containers that run on the sandbox's hosts."""
    role = f"--filter=label={home.ROLE_LABEL}=VirtualMachine"
    script = "docker ps --quiet | xargs -r docker inspect --format '{{.Config.Image}}'"
    return [
        image
        for host in machine.docker("ps", "--quiet", role).split()
        for image in machine.docker("exec", host, "sh", "-c", script).split()
    ]


def test_make_up_deploys_the_shop(machine):
    output = _make(machine, "up")

    assert re.search(r"shop_edge:80 +http://127\.\S+ +200 in ", output), output


def test_the_hosts_run_the_indexes_with_attestations(machine):
    request = "curl --silent --unix-socket /var/run/docker.sock"
    listing = machine.execute(*request.split(), "http://docker/images/json?manifests=1")
    attested = {
        image["Id"]
        for image in json.loads(listing)
        for manifest in image["Manifests"]
        if manifest["Kind"] == "attestation"
    }

    running = _list_running_images(machine)

    digests = {image.partition("@")[2] for image in running if "/shop/" in image}
    assert len(digests) == len(list(_SHOP.glob("*/Dockerfile")))
    assert digests <= attested


def test_a_second_preview_shows_no_change(machine):
    inside = ("docker", "exec", f"--workdir={bare.SOURCE}", machine.container)

    assert "No changes" in bare.run(*inside, "./azure-swarm", "preview")


def test_make_down_leaves_nothing(machine):
    _make(machine, "down")

    assert machine.docker("ps", "--all", "--quiet") == ""
    assert machine.docker("volume", "ls", "--quiet") == ""
    assert machine.docker("network", "ls", "--quiet", "--filter=type=custom") == ""
