"""`drift` reports manual changes, and nothing else. It runs on Pulumi's real engine."""

import asyncio
import copy
import json
import math
import re

import pytest

from azure_swarm.engine_api import Service, rollout_status
from azure_swarm.operate.health import inspection
from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.sandbox import rights, store
from tests.doubles import memory_volumes
from tests.team import notes
from tests.team.lab import FAST, WEB

PROD = "-s prod --admit 20.1.2.3"
RULE = {
    "name": "allow-rdp",
    "priority": 777,
    "direction": "Inbound",
    "access": "Allow",
    "protocol": "Tcp",
    "sourceAddressPrefix": "*",
    "sourcePortRange": "*",
    "destinationAddressPrefix": "*",
    "destinationPortRange": "3389",
}
OWN_RESOURCES = """
import pulumi
from pulumi_azure_native import network, resources

place = {"location": "swedencentral", "resource_group_name": "own"}
group = resources.ResourceGroup("own", **place)
after = pulumi.ResourceOptions(depends_on=[group])
network.NetworkSecurityGroup(
    "spare", network_security_group_name="spare", opts=after, **place
)
network.NetworkSecurityGroup(
    "shared",
    network_security_group_name="shared",
    tags={"token": pulumi.Output.secret("first-secret"), "owner": "ada"},
    opts=after.merge(pulumi.ResourceOptions(ignore_changes=["tags.owner"])),
    **place,
)
"""


def edit_azure(lab):
    """Return a context manager with the emulator's records, which it then saves."""
    return store.Store(lab._records).transaction()


def find(records, kind, name=""):
    """Return the first record of a type whose name contains a text."""
    return next(
        record
        for record in records.values()
        if record.token.endswith(f":{kind}") and name in record.name
    )


def get_live_spec(lab, name, stack="dev"):
    services = lab.machines[stack].swarm.objects.stored["services"].values()
    return next(one["Spec"] for one in services if one["Spec"]["Name"] == name)


def finish_update(lab, stack):
    """Let virtual time pass until the swarm has rolled out a manual update."""

    async def wait():
        (host,) = (name for name in lab.machines[stack].all if "jump" not in name)
        engine = await lab.machines[stack].engine(host)
        async with asyncio.timeout(600):
            while True:
                await asyncio.sleep(1)
                services = await engine.request("GET", "/services")
                if "updating" not in map(rollout_status.get_update_state, services):
                    return

    lab.wait_for(wait())


def read_everything(lab, stack):
    """Return the state, the inputs of Azure's resources, and the swarm's objects."""
    (file,) = lab.folder.glob(f"state/.pulumi/stacks/*/{stack}.json")
    azure = [record.inputs for record in store.Store(lab._records).list_all()]
    swarm = copy.deepcopy(lab.machines[stack].swarm.objects.stored)
    return file.read_text(), azure, swarm


def follow_advice(checkout, text):
    (line,) = [line for line in text.splitlines() if line.startswith("To revert it")]
    for command in re.findall(r"'azure-swarm (.*?)'", line):
        checkout.must(f"{command} --yes", cloud=None)


def list_drift(result):
    """Return the changed properties by resource type, or "deleted"."""
    return {
        found["urn"].split("::")[2].rpartition(":")[2]: (
            "deleted" if found["deleted"] else found["properties"]
        )
        for found in result.json["drift"]
    }


def test_a_new_stack_has_no_drift_and_plain_pulumi_keeps_its_selected_stack(lab):
    ada = lab.start({"web": WEB})

    ada.must("up -s test --yes")
    report = ada.must("drift -s test")
    ada.must("preview -s test")
    refusal = ada.run("preview -s prod").last
    ada.must(re.search("new stack, run 'azure-swarm (.*?)'", refusal)[1], cloud=None)

    assert re.match(r"Healthy\. .*\nNo drift in ", report.stdout)
    assert ada.pulumi("stack --show-name").last == "dev"


@pytest.mark.long
def test_a_new_runner_reports_only_manual_changes_and_the_advice_reverts_them(lab):
    web = {**WEB, "ports": ["80:80"], "environment": {"TOKEN": "${TOKEN}"}}
    ada = lab.start(
        {"web": web, "db": notes.DATABASE},
        files={".env": "TOKEN=first-secret\n", ".gitignore": ".env\n"},
        stacks=["prod"],
        volumes=notes.VOLUMES,
    )
    ada.set("prod", imagesFrom=None, monitoring=None, availabilitySets="true")
    ada.set("prod", operatorNetworks=["198.51.100.0/24"])
    ada.must("env import .env -s prod")
    ada.must(f"up {PROD} --yes")
    ada.commit()
    runner = ada.clone("runner")
    assert not (runner.folder / ".env").exists()
    # CI systems often set these for every step.
    for name in ("SKIP_CONFIRMATIONS", "OPTION_YES", "OPTION_SKIP_PREVIEW"):
        runner.variables[f"PULUMI_{name}"] = "true"
    before = read_everything(lab, "prod")

    assert "\nNo drift in " in runner.must(f"drift {PROD}").stdout
    assert read_everything(lab, "prod") == before

    with edit_azure(lab) as records:
        find(records, "NetworkSecurityGroup").inputs["securityRules"].append(RULE)
        find(records, "Registry").inputs["tags"]["cost.center"] = "7"
        machine = find(records, "VirtualMachine", "manager")
        machine.inputs["hardwareProfile"]["vmSize"] = "Standard_D8as_v5"
    spec = get_live_spec(lab, "notes_web", "prod")
    spec["Mode"] = {"Replicated": {"Replicas": 3}}
    spec["TaskTemplate"]["ContainerSpec"]["Env"] = ["TOKEN=second-secret"]
    finish_update(lab, "prod")
    (node,) = lab.machines["prod"].swarm.nodes.values()
    node["Spec"]["Labels"]["by"] = "hand"

    result = runner.run(f"drift {PROD} --json")

    assert (result.code, result.json["problems"]) == (1, [])
    assert list_drift(result) == {
        "NetworkSecurityGroup": {'securityRules["allow-rdp"]': "added"},
        "Registry": {'tags["cost.center"]': "added"},
        "VirtualMachine": {"hardwareProfile.vmSize": "changed"},
        "SwarmNode": {"labels.by": "added"},
        "Service": {
            "spec.Mode.Replicated.Replicas": "added",
            "spec.TaskTemplate.ContainerSpec.Env[0]": "changed",
        },
    }
    assert "-secret" not in result.text

    text = runner.run("drift -s prod").stdout
    assert "Service notes_web was changed.\n  spec.Mode.Replicated.Replicas: " in text
    follow_advice(ada, text)

    runner.must(f"drift {PROD}")
    assert lab.specs("prod")["notes_web"]["Mode"] == {"Replicated": {"Replicas": 1}}
    assert "allow-rdp" not in lab._records.read_text()
    assert "Standard_D8as_v5" not in lab._records.read_text()


@pytest.mark.long
def test_deleted_resources_and_those_of_the_users_program_are_reported(lab):
    ada = lab.start({"web": WEB})
    program = (ada.folder / "deploy/__main__.py").read_text()
    ada.write("deploy/__main__.py", program + OWN_RESOURCES)
    ada.must("up --yes")
    with edit_azure(lab) as records:
        find(records, "NetworkSecurityGroup", "shared").inputs["tags"]["owner"] = "bob"
    ada.must("drift")

    with edit_azure(lab) as records:
        tags = find(records, "NetworkSecurityGroup", "shared").inputs["tags"]
        tags["token"] = "second-secret"
        del records[find(records, "NetworkSecurityGroup", "spare").id.lower()]
    lab.registries.delete(Service(lab.specs()["notes_web"]).image)
    lab.machines["dev"].swarm.objects.stored["services"].clear()
    result = ada.run("drift")

    assert result.code == 1
    for finding in (
        "NetworkSecurityGroup shared was changed.\n  tags.token: changed\n",
        "NetworkSecurityGroup spare was deleted.\n",
        "RegistryImage notes_web-push: The image was deleted, or its registry did not",
        "Service notes_web was deleted.\n",
    ):
        assert finding in result.stdout
    assert "owner" not in result.text
    assert "-secret" not in result.text

    follow_advice(ada, result.stdout)
    ada.must("drift")


@pytest.mark.long
@pytest.mark.parametrize("mirrored", [None, ["*"]])
def test_a_moved_public_tag_is_no_drift_but_an_image_set_by_hand_is(lab, mirrored):
    ada = lab.start({"cache": {"image": "redis:8"}})
    ada.set("dev", resolveImage="always", mirroredImages=mirrored or [])
    ada.must("up --yes")
    lab.tags["redis:8"] = "second"
    ada.must("drift")

    container = get_live_spec(lab, "notes_cache")["TaskTemplate"]["ContainerSpec"]
    name, _, _ = container["Image"].partition("@")
    container["Image"] = f"{name}@sha256:{'1' * 64}"

    assert list_drift(ada.run("drift --json")) == {
        "Service": {"spec.TaskTemplate.ContainerSpec.Image": "changed"}
    }


@pytest.mark.long
def test_our_own_commands_cause_no_drift(lab):
    labels = {
        "traefik.http.routers.notes.rule": "Host(`notes.example.org`)",
        "traefik.http.services.notes.loadbalancer.server.port": "80",
    }
    services = {"web": {**WEB, "deploy": {**FAST, "labels": labels}}}
    ada = lab.start(services | {"db": notes.DATABASE}, volumes=notes.VOLUMES)
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.release("v1")
    ada.release("v2")
    volumes = lab.machines["dev"].volumes
    volumes.read_backup = lambda: {"notes_data": memory_volumes.Folder([-1])}

    for command in (
        "branch up pr-1",
        "rollback --yes",
        "restart web --yes",
        "backup",
        "restore notes_data --yes",
    ):
        ada.must(command)

    ada.must("drift")


@pytest.mark.long
def test_an_incomplete_check_never_succeeds(lab, monkeypatch):
    async def find_error(*_arguments):
        return "No host responds (timed out)"

    def fail(*_arguments):
        raise image_registry.RegistryError("The registry is down.", 503)

    def explain(line="drift"):
        result = ada.run(line)
        assert result.code == 1
        assert "No drift" not in result.text
        return result.text

    ada = lab.start({"cache": {"image": "redis:8"}})
    ada.set("dev", mirroredImages=["*"])
    assert "Stack dev is not deployed" in explain()
    assert "Stack test is not deployed" in explain("drift -s test")
    ada.must("up --yes")

    with monkeypatch.context() as patch:
        patch.setitem(ada.variables, rights.SCOPES, "")
        assert "AuthorizationFailed" in explain()

    with monkeypatch.context() as patch:
        patch.setattr(type(lab.registries.open("a", "b")), "find_digest", fail)
        assert "The registry is down." in explain()

    with monkeypatch.context() as patch:
        patch.setattr(inspection, "find_connection_error", find_error)
        with edit_azure(lab) as records:
            del find(records, "NetworkSecurityGroup").inputs["securityRules"][0]
        text = explain()
    assert "No host responds" in text
    assert re.search(r"was changed.\n  securityRules\S+: removed\nNo host", text)

    for machine in lab.machines["dev"].all.values():
        machine.booted_at = math.inf
    assert "HostReady " in explain()

    export = json.loads(ada.pulumi("stack export -s dev").text)
    last = export["deployment"]["resources"][-1]
    export["deployment"]["pending_operations"] = [
        {"type": "updating", "resource": last}
    ]
    (file,) = lab.folder.glob("state/.pulumi/stacks/*/dev.json")
    file.write_text(
        json.dumps({"version": 3, "checkpoint": {"latest": export["deployment"]}})
    )
    assert "is running or was interrupted" in explain()
