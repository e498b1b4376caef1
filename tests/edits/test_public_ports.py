"""Ports open on purpose: an update warns of new ones, and an upgrade opens none."""

import json
import re

import pytest

from azure_swarm.operate.stack import state
from tests.edits.small_stack import SmallStack

_COMPOSE = "services: {{dns: {{image: 'dns:1', ports: [{ports}]}}}}"
_BALANCER = "azure-native:network:LoadBalancer"
_NETWORK = "azure-swarm:components:ClusterNetwork"


@pytest.fixture
def stack(tmp_path):
    with SmallStack(tmp_path).open() as opened:
        yield opened


@pytest.fixture
def publish(stack, tmp_path):
    def write(ports, **settings):
        file = tmp_path / "compose.yaml"
        file.write_text(_COMPOSE.format(ports=ports))
        stack.configure(workers="0", applications=[f"app={file}"], **settings)

    return write


def up(stack):
    """Update, and return what Pulumi prints."""
    return stack.project._run("up", "--yes", "--skip-preview").stdout


def list_opened(output):
    # Pulumi prints a warning twice.
    return sorted(set(re.findall(r"This update opens (.+) to the whole", output)))


def list_rules(stack):
    (balancer,) = [
        one for one in stack.project.save().azure if one["token"] == _BALANCER
    ]
    return [rule["name"] for rule in balancer["inputs"]["loadBalancingRules"]]


def forget_held_ports(stack):
    """Take from the state what the first release did not write."""
    saved = stack.project.save()
    (network,) = [one for one in saved.resources if one["type"] == _NETWORK]
    del network["outputs"]["name"], network["outputs"]["heldUdpPorts"]
    stack.project._run("stack", "import", data=json.dumps(saved.state))


@pytest.mark.long
def test_only_a_port_that_is_still_closed_has_a_warning(stack, publish):
    publish("53:53/udp, 123:123, 127.0.0.1:514:514/udp")
    up(stack)

    publish("53:53/udp, 123:123, 123:123/udp, 514:514/udp")

    preview = stack.project._run("preview").stdout
    assert list_opened(preview) == ["UDP ports 123, 514 of app_dns"]


@pytest.mark.long
def test_a_udp_port_that_the_first_release_left_closed_stays_so(stack, publish):
    publish("80:80, 53:53/udp", publicPorts=[80])
    up(stack)
    forget_held_ports(stack)
    publish("80:80, 53:53/udp")
    advice = """To allow access, set 'publicPorts: [80, "53/udp"]'"""

    assert advice in up(stack)
    assert list_rules(stack) == ["tcp-80"]

    publish("80:80, 53:53/udp, 123:123/udp")
    assert list_opened(up(stack)) == ["UDP port 123 of app_dns"]
    stack.project._run("refresh", "--yes", "--skip-preview")
    assert "access to UDP port 53 of app_dns" in up(stack)
    assert list_rules(stack) == ["tcp-80", "udp-123"]


@pytest.mark.long
def test_the_last_port_closes_and_opens_again_at_a_protected_address(stack, publish):
    publish("80:80, 53:53/udp", protect=True)
    stack.project._run("config", "set", "--path", "publicPorts[0]", "80")
    stack.project._run("config", "set", "--path", "publicPorts[1]", "53/udp")
    assert list_opened(up(stack)) == []
    before = stack.project.save().outputs["ingress"]
    tasks = stack.project.list_tasks()

    # The line is as a warning prints it, without the project's name.
    publish("80:80, 53:53/udp", protect=True)
    stack._settings.write_text(f"{stack._settings.read_text()}  publicPorts: []\n")
    assert "This update closes TCP port 80 of app_dns" in up(stack)
    assert list_rules(stack) == []
    assert stack.project.save().outputs["ingress"] == {}
    assert state.read_swarm(stack.project.export()).published_ports == []

    stack.project._run("config", "rm", "publicPorts")
    assert len(list_opened(up(stack))) == 2
    assert stack.project.save().outputs["ingress"] == before
    assert list(before) == ["app_dns:53/udp", "app_dns:80"]
    assert stack.project.list_tasks() == tasks
