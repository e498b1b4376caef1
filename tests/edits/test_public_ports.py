"""Ports open on purpose: a list closes and opens them without a restart."""

import pytest

from azure_swarm.operate.stack import state
from tests.edits.small_stack import SmallStack

_COMPOSE = "services: {{dns: {{image: 'dns:1', ports: [{ports}]}}}}"
_BALANCER = "azure-native:network:LoadBalancer"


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


def list_rules(stack):
    (balancer,) = [
        one for one in stack.project.save().azure if one["token"] == _BALANCER
    ]
    return [rule["name"] for rule in balancer["inputs"]["loadBalancingRules"]]


@pytest.mark.long
def test_the_last_port_closes_and_opens_again_at_a_protected_address(stack, publish):
    publish("80:80, 53:53/udp", protect=True)
    stack.project._run("config", "set", "--path", "publicPorts[0]", "80")
    stack.project._run("config", "set", "--path", "publicPorts[1]", "53/udp")
    up(stack)
    before = stack.project.save().outputs["ingress"]
    tasks = stack.project.list_tasks()

    # The line is as a warning prints it, without the project's name.
    publish("80:80, 53:53/udp", protect=True)
    stack._settings.write_text(f"{stack._settings.read_text()}  publicPorts: []\n")
    assert "This update closes TCP port 80 of app_dns" in up(stack)
    assert list_rules(stack) == []
    assert stack.project.save().outputs["ingress"] == {}
    assert state.read_swarm(stack.project.export()).published_ports == []

    publish("80:80, 53:53/udp", protect=True, publicPorts=[80, "53/udp"])
    up(stack)
    assert stack.project.save().outputs["ingress"] == before
    assert list(before) == ["app_dns:53/udp", "app_dns:80"]
    assert stack.project.list_tasks() == tasks
