"""What the commands read from the state of a program with several clusters, and
resources of its own.
"""

import copy
import json

import pytest

from azure_swarm import operate
from azure_swarm.boot import host_names
from azure_swarm.cli import commands
from azure_swarm.operate import stacks
from azure_swarm.operate.health import deployed, endpoints
from azure_swarm.operate.stack import clusters, state, takeover
from tests.doubles import fake_pulumi
from tests.edits import small_stack
from tests.unit.operate.hosts import test_power
from tests.upgrade import releases

_IMPORTS = """
import pulumi
import pulumi_docker as docker
from azure_swarm import AccessOptions, Cluster, SiteOptions
from azure_swarm.components.package import plugin
from pulumi_azure_native import network

def construct(kind, name, **inputs):
    token = f"azure-swarm:index:{kind}"
    return plugin.construct(token, name, inputs, pulumi.ResourceOptions())[0]

networks = ["203.0.113.0/24"]
"""
# Without its jump host, a new swarm has no provider, and an older Pulumi ends the whole update.
_WEST_JUMP_HOST_LAST = """
others = []

async def list_others():
    return others

def order_machines(args):
    if args.type_.endswith(":VirtualMachine"):
        if args.name.startswith("west-net-jump"):
            last = pulumi.ResourceOptions(depends_on=pulumi.Output.from_input(list_others()))
            return pulumi.ResourceTransformationResult(args.props, args.opts.merge(last))
        others.append(args.resource)

pulumi.runtime.register_stack_transformation(order_machines)
"""
_PROGRAM = """
account = {"address": "company.example.org", "username": "team", "password": "secret"}
docker.Provider("company", registry_auth=[account])

west = construct(
    "Environment",
    "west",
    operatorNetworks=networks,
    applications={"web": "ports.yaml"},
    publicPorts=["80", "8080", "53/udp"],
    managers=1,
    workers=0,
    jumpSize=pulumi.Config().require("size"),
)
east = Cluster(
    "east",
    {
        "access_options": AccessOptions(operator_networks=tuple(networks)),
        "applications": {"web": "site.yaml"},
        "site_options": SiteOptions(sites=True),
        "variables": {"OTHER": west.outputs["registry"]},
    },
)
east.export()
pulumi.export("west", west.outputs["urls"])

place = east.network.place
rule = {
    "name": "sql",
    "protocol": "Tcp",
    "frontend_port": 5432,
    "backend_port": 5432,
    "frontend_ip_configuration": {"id": "$self/frontendIPConfigurations/inside"},
    "backend_address_pool": {"id": "$self/backendAddressPools/servers"},
    "probe": {"id": "$self/probes/sql"},
}
network.LoadBalancer(
    "database",
    load_balancer_name="database",
    resource_group_name=place.group_name,
    location=place.location,
    sku={"name": "Standard"},
    frontend_ip_configurations=[{"name": "inside", "subnet": {"id": place.subnet_id}}],
    backend_address_pools=[{"name": "servers"}],
    probes=[{"name": "sql", "protocol": "Tcp", "port": 5432}],
    load_balancing_rules=[rule],
)
"""
_PARTS = """
shared = construct("Network", "shared", operatorNetworks=networks, ports=[80])
for name in ("blue", "green"):
    host = construct("Host", f"{name}-host", network=shared)
    swarm = construct("Swarm", name, managers=[host])
    construct("Application", f"{name}app", swarm=swarm, composeFiles=["ports.yaml"])
"""
_FILES = {
    "Pulumi.yaml": "name: regions\nruntime: python\n",
    "ports.yaml": """
services:
  page: {image: "nginx:1.27", ports: ["80:80", "8080:80", "127.0.0.1:81:80"]}
  dns: {image: "nginx:1.27", ports: ["53:53/udp"]}
""",
    "site.yaml": """
services:
  page:
    image: nginx:1.27
    environment: {OTHER: $OTHER}
    deploy:
      labels:
        traefik.enable: "true"
        traefik.http.routers.page.rule: Host(`east.example.org`)
        traefik.http.services.page.loadbalancer.server.port: "80"
""",
}


def make_stack(folder, program):
    example = folder / "files/examples/regions"
    example.mkdir(parents=True)
    for name, text in {**_FILES, "__main__.py": _IMPORTS + program}.items():
        (example / name).write_text(text)
    return small_stack.SmallStack(folder, folder / "files", "regions")


@pytest.fixture(scope="module")
def exports(tmp_path_factory):
    with make_stack(tmp_path_factory.mktemp("regions"), _PROGRAM).open() as stack:
        stack.configure(size="Standard_B2ats_v2")
        assert stack.project.up().error == ""
        hidden = json.loads(stack.project._run("stack", "export").stdout)
        return {"shown": stack.project.export(), "hidden": hidden}


@pytest.fixture
def export(exports):
    return exports["shown"]


def find_root(export):
    resources = export["deployment"]["resources"]
    return next(item for item in resources if item["type"] == "pulumi:pulumi:Stack")


def replace_outputs(export, outputs):
    changed = copy.deepcopy(export)
    find_root(changed)["outputs"] = outputs
    return changed


def strip(hosts):
    return sorted(map(host_names.strip_generation, hosts))


@pytest.mark.parametrize(("name", "found"), [("", "none"), ("north", "'north'")])
def test_one_of_several_clusters_must_be_named(export, name, found):
    with pytest.raises(operate.ToolError) as caught:
        clusters.select(export, name)

    assert str(caught.value) == (
        f"--cluster must name one of the stack's clusters, east, west; got {found}."
    )


@pytest.mark.parametrize("name", ["east", "west"])
def test_a_cluster_has_its_own_machines_keys_and_registry(export, name):
    one = clusters.select(export, name)

    assert clusters.list_names(one) == [name]
    assert strip(state.list_hosts(one)) == [f"{name}-manager-0"]
    assert strip(state.list_machines(one)) == [f"{name}-manager-0", f"{name}-net-jump"]
    assert strip([state.find_access(one).jump_name]) == [f"{name}-net-jump"]
    assert state.find_push_login(one)["username"].endswith("push")
    (registry,) = state.list_ours(one, "PrivateRegistry")
    assert registry["urn"].endswith(f"::{name}-registry")


def test_a_cluster_has_its_own_services(export):
    east, west = (
        state.read_swarm(clusters.select(export, name)) for name in ("east", "west")
    )

    assert sorted(east.services) == ["sites_certificates", "sites_proxy", "web_page"]
    assert sorted(west.services) == ["web_dns", "web_page"]


@pytest.mark.long
def test_swarms_of_parts_share_only_their_network(tmp_path):
    with make_stack(tmp_path, _PARTS).open() as stack:
        assert stack.project.up().error == ""
        export = stack.project.export()

    blue = clusters.select(export, "blue")

    assert clusters.list_names(export) == ["blue", "green"]
    assert strip(state.list_machines(blue)) == ["blue-host", "shared-jump"]
    assert list(clusters.read_outputs(blue)["ingress"]) == ["blueapp_page:80"]


@pytest.mark.long
def test_clusters_are_told_apart_after_a_failed_first_up(tmp_path):
    with make_stack(tmp_path, _WEST_JUMP_HOST_LAST + _PROGRAM).open() as stack:
        stack.configure(size=small_stack.UNAVAILABLE)
        assert "west-net-jump" in stack.project.up("--continue-on-error").error
        export = stack.project.export()
        stack.configure(size="Standard_B2als_v2")
        assert stack.project.up().error == ""

    east, west = (clusters.select(export, name) for name in ("east", "west"))

    assert strip(state.list_machines(east)) == ["east-manager-0", "east-net-jump"]
    assert strip(state.list_machines(west)) == ["west-manager-0"]
    assert state.find_access(west) is None
    assert clusters.read_outputs(west) == {}
    # Whether the program got as far as its outputs depends on the version of Pulumi.
    assert "images" not in clusters.read_outputs(replace_outputs(east, {}))


@pytest.mark.parametrize("secrets", ["shown", "hidden"])
def test_the_resources_tell_what_the_program_exports(exports, secrets):
    east = clusters.select(exports[secrets], "east")
    exported = clusters.read_outputs(east)

    told = clusters.read_outputs(replace_outputs(east, {"nodes": 3, "ingress": "x"}))

    assert told == {key: exported[key] for key in told}
    assert told["sites"] == [{"url": "https://east.example.org", "service": "web_page"}]
    assert (exported["operatorKey"] == "[secret]") == (secrets == "hidden")


def test_the_outputs_of_one_cluster_are_not_taken_for_anothers(export):
    outputs = clusters.read_outputs(clusters.select(export, "west"))

    assert outputs["ingress"] == find_root(export)["outputs"]["west"]
    assert sorted(outputs["ingress"]) == [
        "web_dns:53/udp",
        "web_page:80",
        "web_page:8080",
    ]


def test_a_load_balancer_of_the_program_opens_no_port_of_the_hosts(export):
    assert sorted(state.read_swarm(clusters.select(export, "east")).forwarded) == [
        80,
        443,
    ]


def test_the_images_in_a_registry_of_the_program_are_not_ours_to_delete(export):
    assert state.find_push_login(export)["serveraddress"] != "company.example.org"


def test_after_an_interruption_a_provider_asks_only_its_own_managers(export):
    marked = takeover.mark_unconfirmed(export, None)

    managers = [
        strip(resource.inputs["managers"])
        for resource in state.list_resources(marked)
        if resource.name.endswith("-swarm-provider")
    ]
    assert sorted(managers) == [["east-manager-0"], ["west-manager-0"]]


@pytest.mark.parametrize("name", ["6c9ab74/prod", "f74b921/private", "f74b921/uat"])
def test_the_resources_of_a_release_tell_its_outputs(name):
    recorded = releases.read(name)

    told = clusters.read_outputs(replace_outputs(recorded.state, {}))

    assert clusters.select(recorded.state, "") == recorded.state
    assert clusters.read_outputs(recorded.state) == state.reveal(recorded.outputs)
    told["nodes"].sort(key=lambda node: node["name"])
    assert told == {key: recorded.outputs.get(key, []) for key in told}


def test_the_examples_of_a_release_have_outputs():
    smallest = releases.read("6c9ab74/smallest")
    existing = releases.read("6c9ab74/existing-hosts").state

    assert clusters.list_names(smallest.state) == ["web"]
    assert clusters.read_outputs(smallest.state)["ingress"] == smallest.outputs["urls"]
    assert clusters.list_names(existing) == ["swarm"]
    assert clusters.read_outputs(existing)["stacks"] == {"site": {"page": "nginx:1.27"}}


@pytest.mark.parametrize("export", [None, {}, {"deployment": {}}])
def test_a_stack_that_is_not_deployed_has_nothing(export):
    assert clusters.select(export, "east") == export
    assert clusters.read_outputs(export) == {}


@pytest.fixture
def run(export, tmp_path, monkeypatch):
    """Return a function that runs a command on the two clusters."""
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", "/nowhere")
    monkeypatch.delenv("PULUMI_BACKEND_URL", raising=False)
    pulumi = fake_pulumi.FakePulumi(export)

    def run_command(name, cluster="", connect=lambda *_: "", **options):
        project = fake_pulumi.PROJECT
        stack = stacks.Stack(
            project,
            "dev",
            fake_pulumi.SANDBOX,
            cluster,
            pulumi=pulumi,
            connect=connect,
        )
        return commands.load(name).run(stack, **options)

    run_command.pulumi = pulumi
    return run_command


def test_url_prints_the_addresses_of_all_clusters_or_of_one(run, capsys):
    run("url", as_json=True)
    both = json.loads(capsys.readouterr().out)
    run("url", "west", as_json=True)
    west = json.loads(capsys.readouterr().out)

    assert both.pop("east.example.org") == "https://east.example.org"
    assert both == {f"west/{name}": url for name, url in west.items()}
    assert west["web_page:80"].startswith("http://")


def test_a_command_for_hosts_asks_which_cluster(run):
    with pytest.raises(operate.ToolError, match=r"^--cluster must name one of"):
        run("ssh", host="east-manager-0", cmd="")


def test_each_cluster_has_its_own_names_and_key_until_down(run, tmp_path, capsys):
    run("ssh-config", "east")
    run("ssh-config", "west")
    keys = {file.read_text() for file in tmp_path.glob(".ssh/azure-swarm/*/key")}

    run("down")

    assert capsys.readouterr().out.splitlines() == [
        "ssh east-manager-0.azure-swarm-dev--east",
        "ssh west-manager-0.azure-swarm-dev--west",
        "",
        "Destroyed stack dev.",
    ]
    assert len(keys) == 2
    assert not (tmp_path / ".ssh/azure-swarm").exists()


def test_down_does_not_take_one_cluster_for_all(run):
    with pytest.raises(operate.ToolError, match="destroys all clusters; got 'east'"):
        run("down", "east")

    assert run.pulumi.commands == []


@pytest.mark.parametrize(
    ("cluster", "stopped"), [("", ["east", "west"]), ("west", ["west"])]
)
def test_sleep_stops_all_clusters_or_one(run, cluster, stopped, monkeypatch):
    switch = test_power.replace_switch(monkeypatch)

    assert run("sleep", cluster) == 0

    assert [strip(line.split()[1:]) for line in switch.log] == [
        [f"{name}-manager-0", f"{name}-net-jump"] for name in stopped
    ]


def test_up_shows_each_cluster(run, monkeypatch, capsys):
    async def answer(urls, _seconds=0):
        return dict.fromkeys(urls, endpoints.Answer("200", True))

    async def skip_sites(*_arguments):
        return None

    test_power.replace_switch(monkeypatch)
    monkeypatch.setattr(endpoints, "probe_all", answer)
    monkeypatch.setattr(deployed, "_wait_for_sites", skip_sites)

    assert run("up", connect=fake_pulumi.reach_no_host, verbose=True) == 0

    tables, _, verdicts = capsys.readouterr().out.partition("Cluster east:")
    _, east, west = tables.split("NODE ")
    assert "Cluster west:" in verdicts
    assert ("east-manager-0" in east, "west-manager-0" in east) == (True, False)
    assert ("east-manager-0" in west, "west-manager-0" in west) == (False, True)


def test_a_refresh_of_one_cluster_keeps_the_other_in_the_state(
    run, export, monkeypatch
):
    test_power.replace_switch(monkeypatch)
    monkeypatch.setattr(state, "drop_back_references", lambda old: {**old, "new": True})

    assert run("refresh", "east", connect=lambda *_: {}) == 0

    assert run.pulumi.export == {**export, "new": True}
