"""What protects our own environments protects those of programs in other languages.

Pulumi's real engine runs the programs and the provider of the components. The swarm is
in memory, and Azure is only recorded.
"""

import base64
import json
import re
import sys

import pytest

from tests import checkout
from tests.edits.small_stack import UNAVAILABLE
from tests.languages import programs
from tests.sandbox import pulumi_project
from tests.upgrade import project

_NETWORKS = ["203.0.113.0/24"]
_PASSWORD = "correct-horse-battery"
_COMPOSE = """
services:
  page: {image: "nginx:1.27", ports: ["80:80"]}
"""
_WITH_SECRET = """
services:
  page: {image: "nginx:1.27", ports: ["80:80", "81:81"], secrets: [password]}
secrets:
  password: {file: password.example}
"""
_UNFIT = """
services:
  db: {image: "redis:7", deploy: {placement: {constraints: [node.labels.db == true]}}}
"""
_CLUSTER = """
from azure_swarm import AccessOptions, Cluster, make_plan

Cluster("shop", {
    "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
    "hosts": make_plan(workers=1),
    "applications": {"web": "compose.yaml"},
})
"""
_PARTS_IN_PYTHON = """
import pulumi
import pulumi_azure_swarm as swarm

network = swarm.Network("net", operator_networks=["203.0.113.0/24"], ports=[80])
hosts = [swarm.Host(f"host-{index}", network=network) for index in range(3)]
cluster = swarm.Swarm("swarm", managers=hosts[:1], workers=hosts[1:])
web = swarm.Application("web", swarm=cluster, compose_files=["compose.yaml"])
pulumi.export("roles", cluster.nodes.apply(lambda nodes: [node.role for node in nodes]))
pulumi.export("images", web.images)
"""


class Program:
    """A program that a test rewrites, and its stack."""

    def __init__(self, folder):
        self.folder = folder / "program"
        self.folder.mkdir()
        (self.folder / "compose.yaml").write_text(_COMPOSE)
        (self.folder / "Pulumi.dev.yaml").write_text("{}")
        self.write()
        variables = {
            "PATH": f"{pulumi_project.PATH}:{programs.find_host('yaml')}",
            "PULUMI_HOME": str(folder / "home"),
            "SANDBOX_UNAVAILABLE_SIZES": UNAVAILABLE,
        }
        self.stack = project.Project(self.folder, "dev", variables)

    def write(self, runtime="yaml", **sections):
        recorder = {
            "name": "azure-native",
            "path": f"{checkout.ROOT}/tests/upgrade/bin",
        }
        described = {
            "name": "shop",
            "runtime": runtime,
            "packages": {"azure-swarm": str(programs.PLUGIN)},
            "plugins": {"providers": [recorder]},
            **sections,
        }
        (self.folder / "Pulumi.yaml").write_text(json.dumps(described))

    def write_python(self, text):
        self.write("python")
        (self.folder / "__main__.py").write_text(text)

    def write_environment(self, **inputs):
        usual = {
            "operatorNetworks": _NETWORKS,
            "workers": 1,
            "applications": {"web": "compose.yaml"},
        }
        self.write(resources={"shop": _declare("Environment", **usual | inputs)})

    def write_parts(self, worker=(), application=()):
        resources = {
            "net": _declare("Network", operatorNetworks=_NETWORKS, ports=[80]),
            "boss": _declare("Host", network="${net}", standby=True),
            "hand": _declare("Host", network="${net}", **dict(worker)),
            "registry": _declare("Registry", network="${net}"),
            "swarm": _declare("Swarm", managers=["${boss}"], workers=["${hand}"]),
            "web": _declare(
                "Application",
                swarm="${swarm}",
                registry="${registry}",
                composeFiles=["compose.yaml"],
                **dict(application),
            ),
        }
        self.write(resources=resources)

    def list_ids(self):
        """List what exists on Azure."""
        return {record["id"] for record in self.stack.save().azure}

    def list_nodes(self):
        nodes = self.stack.machines.swarm.nodes.values()
        return sorted(node["Description"]["Hostname"] for node in nodes)


def _declare(kind, **inputs):
    return {"type": f"azure-swarm:{kind}", "properties": inputs}


@pytest.fixture
def program(tmp_path):
    made = Program(tmp_path)
    with made.stack.open():
        yield made


@pytest.fixture
def running(program):
    program.write_environment(protect=True)
    assert program.stack.up().error == ""
    return program


@pytest.mark.long
def test_advice_names_the_inputs_of_a_program_in_yaml(program):
    database = '  db: {image: "redis:7", ports: ["6379:6379"]}'
    (program.folder / "compose.yaml").write_text(_COMPOSE + database)
    program.write_environment()
    # Pulumi's progress lines would repeat each message.
    before = program.stack._run("preview", check=False).stdout
    diagnostics = before.partition("Diagnostics:")[2]
    advice = sorted(
        set(re.findall(r"open: set the input (\w+) to (.*) in your", diagnostics))
    )

    program.write_environment(**{key: json.loads(value) for key, value in advice})
    after = program.stack._run("preview").stdout

    assert advice == [("publicPorts", '["80"]')]
    assert "publicPorts keeps TCP port 6379 of web_db closed" in after
    assert "in your program" not in after


@pytest.mark.long
def test_a_refusal_is_a_sentence_and_changes_nothing(running):
    before = running.stack.save().azure
    # The registry is declared before the file is checked.
    (running.folder / "unfit.yaml").write_text(_UNFIT)
    accounts = {"registry.example.org": "team:password"}
    registry = {"registryServer": "registry.example.org", "registryAccounts": accounts}

    running.write_environment(applications={"web": "unfit.yaml"}, **registry)
    unfit = running.stack.up()
    running.write_environment(location="northeurope", tags={"new": "tag"})
    moved = running.stack.up()

    assert "has a problem: ComposeStack 'web': service 'db' fits on none" in unfit.error
    assert unfit.changes == []
    assert "location must be 'westeurope', where this stack is" in moved.error
    assert "Traceback" not in unfit.error + moved.error
    assert running.stack.save().azure == before


@pytest.mark.long
def test_a_protected_environment_keeps_its_host_if_the_replacement_fails(running):
    before = running.list_ids()
    running.write_environment(protect=True, workerSize=UNAVAILABLE)

    failed = running.stack.up("--continue-on-error")
    refused = running.stack.destroy()

    assert "Nothing is deleted until every resource succeeds" in failed.error
    assert "cannot be deleted" in refused.error
    assert before <= running.list_ids()


@pytest.mark.long
def test_an_environment_takes_over_the_cluster_of_its_name(program):
    program.write_python(_CLUSTER)
    assert program.stack.up().error == ""
    before = (program.list_ids(), program.stack.list_tasks())
    (program.folder / "__main__.py").unlink()
    program.write_environment()

    moved = program.stack.up()

    assert moved.error == ""
    assert {step["op"] for step in moved.steps if step["old"]} == {"same", "update"}
    assert (program.list_ids(), program.stack.list_tasks()) == before


@pytest.mark.long
def test_a_host_among_the_parts_leaves_only_when_its_replacement_has_joined(program):
    program.write_parts()
    assert program.stack.up().error == ""
    boss, hand = program.list_nodes()

    program.write_parts(worker={"size": UNAVAILABLE})
    failed = program.stack.up("--continue-on-error")
    assert "Nothing is deleted until every resource succeeds" in failed.error
    assert program.list_nodes() == [boss, hand]

    program.write_parts(worker={"size": "Standard_D2as_v5"})
    assert program.stack.up().error == ""
    same_boss, new_hand = program.list_nodes()
    assert (same_boss, new_hand != hand) == (boss, True)
    assert program.stack.destroy().error == ""
    assert program.list_ids() == set()


def test_a_secret_reaches_the_swarm_and_not_the_state(program):
    (program.folder / "compose.yaml").write_text(_WITH_SECRET)
    (program.folder / "password.example").write_text("example")
    secret = {"fn::secret": _PASSWORD}
    inputs = {
        "secrets": {"password": secret},
        "registryAccounts": {"docker.io": "me:" + _PASSWORD},
    }
    program.write_parts(application=inputs)

    deployed = program.stack.up()

    assert deployed.error == ""
    state = program.folder.parent / "state/.pulumi/stacks/shop/dev.json"
    events = (program.folder.parent / "events").read_text()
    encoded = base64.b64encode(_PASSWORD.encode()).decode()
    assert encoded in json.dumps(program.stack.save().state)
    for text in (state.read_text(), events):
        assert _PASSWORD not in text
        assert encoded not in text
    assert "Only hosts reach port 81 of web_page" in events


@pytest.mark.long
def test_a_python_program_uses_the_parts_through_their_sdk(program, tmp_path):
    programs.write_sdk("python", tmp_path / "sdk")
    pip = (sys.executable, "-m", "pip", "install", "--no-deps")
    programs.run(program.folder, *pip, "--target=.", tmp_path / "sdk")
    program.write_python(_PARTS_IN_PYTHON)

    assert program.stack.preview().error == ""
    assert program.stack.up().error == ""

    resources = program.stack.save().state["deployment"]["resources"]
    assert resources[0]["outputs"] == {
        "roles": ["manager", "worker", "worker"],
        "images": {"page": "nginx:1.27"},
    }
