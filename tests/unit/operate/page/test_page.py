"""What `page` shows, how it keeps that up to date, and what its server answers to whom."""

import asyncio
import fcntl
import http.client
import json
import threading
import time

import pytest

from azure_swarm.operate import settings_files
from azure_swarm.operate.page import server, view
from azure_swarm.operate.page.collector import Collector
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles.fake_pulumi import FakePulumi, open_stack
from tests.unit.operate import samples
from tests.unit.operate.health import test_inspection
from tests.unit.operate.health.test_inspection import Machines, make_machines
from tests.unit.operate.stack import test_state

MACHINE = {
    "urn": "urn:pulumi:dev::azure-swarm::azure-native:compute:VirtualMachine::worker-0",
    "type": "azure-native:compute:VirtualMachine",
    "inputs": {
        "hardwareProfile": {"vmSize": "Standard_B2als_v2"},
        "storageProfile": {
            "osDisk": {
                "diskSizeGB": 64,
                "managedDisk": {"storageAccountType": "StandardSSD_LRS"},
            }
        },
    },
}
GATEWAY = {
    **MACHINE,
    "urn": "urn::gateway",
    "type": "azure-native:network:NatGateway",
    "inputs": {},
}
URN = "urn:pulumi:dev::azure-swarm::azure-swarm:components:Cluster$swarm:index:"


def make_view(*resources, **changes):
    """Return the view of the healthy stack of the samples, with changes."""
    return view.Maker("dev", {}, test_state.make_export(*resources))(
        samples.make_observation(**changes)
    )


def test_the_view_has_the_status_the_findings_and_what_the_load_balancer_hears():
    shown = make_view(stopped=["worker-1"])

    assert [node["node"] for node in shown["status"]["swarm"]["nodes"]] == [
        "manager-0",
        "worker-0",
    ]
    assert [finding["command"] for finding in shown["findings"]] == [
        "./azure-swarm wake"
    ]
    assert shown["balancer"] == {"worker-0": {"80": "ready"}}


def test_each_machine_has_its_monthly_cost():
    prices = settings_files.read_prices()

    found = make_view(MACHINE, GATEWAY)["costs"]

    machine = (
        prices["perHour"]["Standard_B2als_v2"] * prices["hoursPerMonth"]
        + prices["perMonth"]["Standard SSD"][64]
    )
    assert found["machines"] == {"worker-0": pytest.approx(machine)}
    assert found["month"] == pytest.approx(
        machine + prices["perHour"]["NAT gateway"] * prices["hoursPerMonth"]
    )


def test_without_a_price_there_are_no_costs():
    machine = {
        **MACHINE,
        "inputs": {**MACHINE["inputs"], "hardwareProfile": {"vmSize": "Standard_Z"}},
    }  # type: ignore[dict-item]

    assert make_view(machine)["costs"] is None


def write_events(path, *events):
    path.write_text(
        "".join(
            json.dumps({"timestamp": 100 + number, **event}) + "\n"
            for number, event in enumerate(events)
        )
    )


def begin(kind, name):
    return {
        "resourcePreEvent": {
            "metadata": {
                "op": "update",
                "type": f"swarm:index:{kind}",
                "urn": f"{URN}{kind}::{name}",
            }
        }
    }


def end(kind, name):
    return {"resOutputsEvent": begin(kind, name)["resourcePreEvent"]}


def test_during_an_up_the_view_says_what_each_resource_waits_for(tmp_path):
    said = {
        "urn": f"{URN}SwarmNode::worker-0",
        "message": "<{%reset%}>moving tasks, 3 s<{%reset%}>\n",
        "severity": "info",
    }
    events = tmp_path / "events"
    write_events(
        events,
        begin("Service", "shop_web"),
        begin("SwarmNode", "worker-0"),
        {"diagnosticEvent": said},
        end("Service", "shop_web"),
    )

    with events.open() as log:
        fcntl.flock(log, fcntl.LOCK_EX)
        shown = view.read_up(events, view.find_run(events))

    assert shown == {
        "running": True,
        "started": 100,
        "ended": 103,
        "steps": [
            {"name": "worker-0", "type": "SwarmNode", "message": "moving tasks, 3 s"}
        ],
        "changes": [
            {"change": "updated", "hosts": [], "services": ["shop_web"], "others": 0}
        ],
        "errors": [],
    }


def test_an_up_has_ended_when_its_process_has(tmp_path):
    write_events(tmp_path / "events", begin("Service", "shop_web"))

    assert view.find_run(tmp_path / "events").written
    assert not view.find_run(tmp_path / "events").is_alive
    assert view.find_run(tmp_path / "none") == view.Run()


def make_unfinished():
    """Return a stack in its first `up`: it has the provider's settings, but no outputs."""
    provider = {
        "type": "pulumi:providers:swarm",
        "inputs": {**test_state.ACCESS, "operatorPrivateKey": "key"},
    }
    resources = [
        {"urn": "urn::x", **resource}
        for resource in [*test_inspection.make_resources(), provider]
    ]
    return test_inspection.make_deployed({}, resources)


@pytest.fixture(autouse=True)
def _pulumi_home(tmp_path, monkeypatch):
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path))


def collect(pulumi, machines):
    collector = Collector(
        open_stack(pulumi, connect=test_inspection.connect_to(machines))
    )
    collector.collect()
    return collector.read()


def test_the_swarm_is_shown_before_the_first_up_has_ended():
    shown = collect(make_unfinished(), make_machines())

    assert len(shown["status"]["swarm"]["nodes"]) == 3


def test_the_view_is_settled_unless_an_up_has_run_since_the_state_was_read(tmp_path):
    collector = Collector(
        open_stack(
            make_unfinished(), connect=test_inspection.connect_to(make_machines())
        )
    )
    collector.collect()
    before = collector.read()["settled"]

    events = pulumi_cli.find_event_log(
        {"PULUMI_HOME": str(tmp_path)}, "azure-swarm", "dev"
    )
    events.parent.mkdir()
    write_events(events, end("Service", "shop_web"))
    after = collector.read()["settled"]
    assert (before, after) == (True, False)


def test_a_stack_that_is_not_deployed_says_so(monkeypatch):
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)

    shown = collect(test_inspection.make_deployed({}, []), make_machines())

    assert shown["error"] == (
        "Stack dev is not deployed in the sandbox: './azure-swarm up' deploys it there. "
        "If it is on Azure, add --cloud azure."
    )


def test_an_unexpected_error_is_shown(monkeypatch):
    class Broken(FakePulumi):
        def read(self, *arguments):
            raise BlockingIOError(11, "Resource temporarily unavailable", "pulumi")

    monkeypatch.setattr(time, "sleep", lambda _seconds: None)

    shown = collect(Broken(), make_machines())

    assert shown["error"] == "[Errno 11] Resource temporarily unavailable: 'pulumi'"


def test_the_swarm_is_shown_again_once_an_error_is_over(monkeypatch):
    def fail(*_arguments):
        raise BlockingIOError(11, "Resource temporarily unavailable", "pulumi")

    pulumi = make_unfinished()
    connect = test_inspection.connect_to(make_machines())
    collector = Collector(open_stack(pulumi, connect=connect))
    with monkeypatch.context() as trouble:
        trouble.setattr(time, "sleep", lambda _seconds: None)
        trouble.setattr(pulumi, "read", fail)
        collector.collect()

    collector.collect()

    shown = collector.read()
    assert "error" not in shown
    assert len(shown["status"]["swarm"]["nodes"]) == 3


class Seen(BaseException):
    """The test has seen enough."""


class Silent(Machines):
    """Hosts that report once, and then keep the next question waiting while a node is drained."""

    collector: Collector

    async def run(self, host, command, *, seconds=60):
        if command.startswith("date") and f"{host}: {command}" in self.commands:
            next(iter(self.swarm.nodes.values()))["Spec"]["Availability"] = "drain"
            await asyncio.sleep(30)
            nodes = self.collector.read()["status"]["swarm"]["nodes"]
            raise Seen([node["availability"] for node in nodes])
        return await super().run(host, command, seconds=seconds)


def test_tasks_are_followed_while_a_host_does_not_answer():
    machines = Silent()
    vars(machines).update(vars(make_machines()))
    machines.swarm.machines = machines
    machines.collector = Collector(
        open_stack(make_unfinished(), connect=test_inspection.connect_to(machines))
    )
    machines.collector.read()

    with pytest.raises(Seen) as seen:
        machines.collector.collect()

    assert "drain" in seen.value.args[0]


@pytest.fixture
def served():
    with server.listen(lambda: {"stack": "dev"}, 0) as listening:
        threading.Thread(
            target=listening.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True
        ).start()
        yield listening
        listening.shutdown()


def get(served, path, host=""):
    connection = http.client.HTTPConnection("127.0.0.1", served.server_port, timeout=60)
    connection.request(
        "GET", path, headers={"Host": host or f"127.0.0.1:{served.server_port}"}
    )
    return connection.getresponse()


def test_the_page_allows_nothing_from_elsewhere(served):
    answer = get(served, "/")

    policy = str(answer.headers["Content-Security-Policy"])
    assert policy.startswith("default-src 'none'; style-src 'sha256-")
    assert "unsafe" not in policy
    assert b"://" not in answer.read()


def test_changes_are_sent_as_events(served):
    answer = get(served, "/events")

    assert answer.headers["Content-Type"] == "text/event-stream"
    assert [answer.readline() for _ in range(4)] == [
        b'data: {"stack": "dev"}\n',
        b"\n",
        b":\n",
        b"\n",
    ]


@pytest.mark.parametrize("path", ["/", "/events"])
def test_a_foreign_name_for_this_machine_gets_no_data(served, path):
    answer = get(served, path, "evil.example")

    assert (answer.status, answer.read()) == (
        403,
        f"The dashboard is at {served.url}\n".encode(),
    )


def test_another_path_is_not_found(served):
    assert get(served, "/etc/passwd").status == 404


def test_a_taken_port_gives_another_one(served):
    with server.listen(dict, served.server_port) as second:
        assert second.server_port != served.server_port
