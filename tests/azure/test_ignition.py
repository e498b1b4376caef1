"""Ignition's own parser, a Go module, accepts the user-data of hosts on Flatcar."""

import copy
import json
import subprocess
from typing import Any

import pytest

from azure_swarm import boot
from tests import judges
from tests.doubles import host_keys


@pytest.fixture(scope="session")
def validate():
    """Return a function that lists Ignition's findings about a config."""
    program = judges.find_program("ignition")

    def run(config):
        done = subprocess.run(
            [program],
            input=json.dumps(config),
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        )
        return done.stdout.splitlines()

    return run


def _make_config():
    text = boot.make_container_host(
        host_keys.KEYS, "azureuser", form=boot.Format.IGNITION
    )
    config: dict[str, Any] = json.loads(text)
    return config


def test_ignition_accepts_the_config_of_a_host(validate):
    assert validate(_make_config()) == []


def test_ignition_accepts_the_config_that_all_hosts_share(validate):
    assert (
        validate(boot.container_host_facts("azureuser", form=boot.Format.IGNITION))
        == []
    )


@pytest.mark.parametrize(
    ("path", "value"),
    [
        (("ignition", "version"), "2.2.0"),
        (("storage", "files", 0, "path"), "relative"),
        (("storage", "files", 0, "contents", "source"), "data:"),
        (("storage", "files", 0, "mode"), 0o10000),
        (("storage", "files", 0, "path"), "/etc/hostname"),
        (("storage", "links", 0, "path"), "/etc/hostname"),
        (("systemd", "units", 0, "name"), "docker"),
        (("systemd", "units", 1, "contents"), "[Unit"),
        (("passwd", "users", 0, "name"), 1),
    ],
)
def test_ignition_reports_mistakes(validate, path, value):
    config = copy.deepcopy(_make_config())
    *outer, last = path
    parent: Any = config
    for key in outer:
        parent = parent[key]
    parent[last] = value

    assert validate(config) != []
