"""`--admit` against the sandbox's resource manager."""

import asyncio
import copy
import datetime
import os
import socket

import pytest

from azure_swarm import operate
from azure_swarm.arm import temporary_rules
from azure_swarm.operate import clouds
from azure_swarm.operate.azure import admission, firewalls
from azure_swarm.operate.stack import state
from azure_swarm.sandbox import arm, home
from tests import waiting
from tests.doubles.fake_pulumi import AZURE, FakePulumi, open_stack
from tests.unit.sandbox import azure
from tests.unit.sandbox.test_rights import take_right

ADDRESS = home.CLIENT_ADDRESS
OFFICE = "198.51.100.0/24"
BOTH = (temporary_rules.GROUP, temporary_rules.REGISTRY)
RULE = {
    "name": "operator-ssh",
    "priority": 100,
    "direction": "Inbound",
    "access": "Allow",
    "protocol": "Tcp",
    "sourceAddressPrefix": OFFICE,
    "destinationPortRange": "22",
}
INPUTS = {
    "NetworkSecurityGroup": {
        **azure.GROUP,
        "networkSecurityGroupName": "nsg",
        "securityRules": [RULE],
    },
    "Registry": {
        **azure.GROUP,
        "registryName": "images",
        "sku": {"name": "Premium"},
        "tags": {"team": "notes"},
        "networkRuleSet": {
            "defaultAction": "Deny",
            "ipRules": [{"action": "Allow", "iPAddressOrRange": OFFICE}],
        },
    },
}
CLOSED = [OFFICE], [OFFICE]
OPEN = [OFFICE, f"{ADDRESS}/32"], [OFFICE, ADDRESS]


class World:
    """A security group and a registry, and the stack that has them."""

    def __init__(self, folder):
        self.azure = azure.Azure(folder)
        self.azure.create("ResourceGroup", azure.GROUP)
        self.entries = {}
        for name, inputs in INPUTS.items():
            created = self.azure.create(name, inputs)
            token = self.azure.types[name].token
            self.entries[name] = {
                "urn": f"urn::azure-swarm:components:Any${token}::it",
                "type": token,
                "id": created.id,
                "inputs": inputs,
                "outputs": created.outputs,
            }
        self.export = {"deployment": {"resources": list(self.entries.values())}}
        self.stack = open_stack(FakePulumi(self.export))

    def read(self, name):
        return self.azure.types[name].require(self.entries[name]["id"]).inputs

    def write(self, name, **changes):
        """Do what an `up` does to a resource that changes."""
        self.azure.update(name, self.entries[name]["id"], INPUTS[name] | changes)

    @property
    def sources(self):
        rules = self.read("NetworkSecurityGroup")["securityRules"]
        ip_rules = self.read("Registry")["networkRuleSet"]["ipRules"]
        return (
            [rule["sourceAddressPrefix"] for rule in rules],
            [rule["iPAddressOrRange"] for rule in ip_rules],
        )

    def leave_door(self, seconds):
        """Leave what a killed run leaves."""
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(0, seconds)

        async def main():
            manager = self.stack.cloud.make_manager()
            for entry in self.entries.values():
                firewall = await firewalls.find(manager, entry["id"])
                await firewall.open(
                    temporary_rules.TemporaryRule(ADDRESS, "killed", until)
                )

        operate.run(main())


@pytest.fixture
def world(tmp_path, monkeypatch):
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path))
    monkeypatch.setenv("SANDBOX_PREFIX", "azsw-test")
    monkeypatch.setenv("SANDBOX_RECORD_ONLY", "1")
    return World(tmp_path)


def admit(world):
    return admission.admit([world.stack], ADDRESS, *BOTH)


def ask_as_program(resource_id):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(os.environ[temporary_rules.SOCKET])
        connection.sendall(f"{resource_id}\n".encode())
        return connection.makefile().read()


def test_the_doors_are_open_for_the_run_and_leave_no_trace(world):
    before = [world.read(name) for name in INPUTS]

    with admit(world):
        assert world.sources == OPEN

    assert [world.read(name) for name in INPUTS] == before


@pytest.mark.parametrize("ending", [operate.ToolError, KeyboardInterrupt, SystemExit])
def test_the_doors_close_however_the_run_ends(ending, world):
    with pytest.raises(ending), admit(world):
        raise ending

    assert world.sources == CLOSED


def test_the_end_of_a_run_leaves_another_of_the_same_address_in(world):
    world.leave_door(60)

    with admit(world):
        pass

    assert world.sources == OPEN


def test_the_program_waits_until_a_firewall_that_it_has_written_is_open(world):
    with admit(world):
        for name, entry in world.entries.items():
            world.write(name)
            assert ask_as_program(entry["id"]) == ""

        assert world.sources == OPEN


def test_the_first_update_opens_what_it_creates_and_closes_it(world):
    with admission.admit([open_stack(FakePulumi())], ADDRESS, *BOTH):
        for entry in world.entries.values():
            ask_as_program(entry["id"])
        assert world.sources == OPEN

    assert world.sources == CLOSED


def test_a_run_reopens_what_the_update_of_a_colleague_has_closed(world, monkeypatch):
    monkeypatch.setattr(admission, "CHECK_SECONDS", 0.01)

    with admit(world):
        world.write("NetworkSecurityGroup")

        waiting.wait_for(lambda: world.sources == OPEN, 10, "the door is back")


def test_a_run_renews_its_lease(world, monkeypatch):
    def read_leases():
        rule = world.read("NetworkSecurityGroup")["securityRules"][-1]
        return [rule["description"], *list(world.read("Registry")["tags"].values())[1:]]

    monkeypatch.setattr(admission, "CHECK_SECONDS", 0.01)
    with admit(world):
        first = max(read_leases())
        monkeypatch.setattr(admission, "LEASE", datetime.timedelta(hours=1))

        waiting.wait_for(lambda: min(read_leases()) > first, 10, "later leases")


def test_a_colleague_names_a_door_with_a_lease_and_leaves_it_open(world):
    world.leave_door(60)

    assert [door.address for door in admission.sweep(world.stack)] == [ADDRESS]
    assert world.sources == OPEN


def test_a_run_does_not_name_its_own_door(world):
    with admit(world):
        assert admission.sweep(world.stack) == []


def test_the_next_command_closes_a_door_without_a_lease(world, capsys):
    world.leave_door(-1)

    assert admission.sweep(world.stack) == []

    assert world.sources == CLOSED
    assert (
        f"Closed nsg, which a killed run left open to {ADDRESS}."
        in capsys.readouterr().err
    )


def test_the_registry_closes_although_an_update_has_taken_the_other_door(world):
    world.leave_door(-1)
    world.write("NetworkSecurityGroup")

    admission.sweep(world.stack)

    assert world.sources == CLOSED


def test_an_operator_keeps_a_lasting_rule_for_the_same_address(world):
    rule = {"action": "Allow", "iPAddressOrRange": f"{ADDRESS}/32"}
    world.write("Registry", networkRuleSet={"defaultAction": "Deny", "ipRules": [rule]})

    with admit(world):
        pass

    assert world.read("Registry")["networkRuleSet"]["ipRules"] == [rule]


def test_azure_bastion_gets_a_door_for_https(world):
    world.write(
        "NetworkSecurityGroup", securityRules=[RULE | {"name": "operator-https"}]
    )

    with admit(world):
        door = world.read("NetworkSecurityGroup")["securityRules"][-1]

    assert door["destinationPortRange"] == "443"


def test_a_refresh_keeps_no_door_in_the_state(world):
    world.leave_door(60)
    refreshed = copy.deepcopy(world.export)
    for name, entry in zip(INPUTS, state.list_entries(refreshed), strict=True):
        found = world.azure.read(name, entry["id"], entry["outputs"], entry["inputs"])
        entry |= {"inputs": found.inputs, "outputs": found.state}

    (rule, _door) = state.list_entries(refreshed)[0]["inputs"]["securityRules"]
    # Adding the temporary rule has changed the etag of the other rule.
    assert rule.keys() - RULE.keys() == {"etag"}
    world.entries["NetworkSecurityGroup"]["outputs"]["securityRules"] = [rule]
    assert state.drop_back_references(refreshed) == world.export


def test_a_rule_that_is_written_back_with_its_etag_gets_another(world):
    entry = world.entries["NetworkSecurityGroup"]
    (rule,) = entry["outputs"]["securityRules"]

    world.write("NetworkSecurityGroup", securityRules=[rule])

    found = world.azure.read("NetworkSecurityGroup", entry["id"], {})
    assert found.state["securityRules"][0]["etag"] != rule["etag"]


def test_azure_refuses_a_reserved_tag_name(world):
    with pytest.raises(arm.ArmError, match="ReservedTagNameNotAllowed"):
        world.write("Registry", tags={"Azure-swarm": "1"})


@pytest.fixture
def old_tag(world, monkeypatch):
    """A killed run of an earlier release has left its rule, with the old name of the tag."""
    with monkeypatch.context() as patch:
        patch.setattr(temporary_rules, "_TAG_PREFIX", "azure-swarm-admit-")
        patch.setattr(arm, "_RESERVED_TAG_PREFIXES", ())
        world.leave_door(-1)


def test_the_tag_of_an_earlier_release_is_removed_with_its_rule(world, old_tag):
    admission.sweep(world.stack)

    assert world.read("Registry") == INPUTS["Registry"]


def test_a_refresh_drops_the_tag_of_an_earlier_release(world, old_tag):
    inputs = world.read("Registry")

    temporary_rules.drop(temporary_rules.REGISTRY, inputs)

    assert inputs == INPUTS["Registry"]


def test_an_older_role_is_named_and_nothing_stays_open(world, tmp_path, monkeypatch):
    right = "Microsoft.Network/networkSecurityGroups/securityRules/write"
    take_right(monkeypatch, tmp_path, right)

    with (
        pytest.raises(operate.ToolError, match="az role definition update"),
        admit(world),
    ):
        pytest.fail("The command must not start.")

    assert world.sources == CLOSED


def test_a_door_that_cannot_be_closed_fails_the_run(world, tmp_path, monkeypatch):
    right = "Microsoft.Network/networkSecurityGroups/securityRules/delete"
    take_right(monkeypatch, tmp_path, right)

    with pytest.raises(operate.ToolError, match=ADDRESS), admit(world):
        pass

    assert world.sources == (OPEN[0], CLOSED[1])


def test_no_request_disturbs_a_change_that_is_under_way(world, monkeypatch):
    states = ["Updating", "Updating"]
    send = clouds._SandboxManager.send

    async def send_while_busy(self, method, *arguments, **options):
        assert method == "GET" or not states
        answer = await send(self, method, *arguments, **options)
        if states:
            answer["properties"]["provisioningState"] = states.pop()
        return answer

    monkeypatch.setattr(clouds._SandboxManager, "send", send_while_busy)

    with admission.admit([world.stack], ADDRESS, temporary_rules.GROUP):
        assert world.sources == (OPEN[0], CLOSED[1])


def test_a_run_takes_the_next_priority_if_another_comes_first(world):
    async def open_after_another(firewall):
        if not firewall.list_temporary_rules():
            await asyncio.to_thread(world.leave_door, 60)
        await firewall.open(
            temporary_rules.TemporaryRule(ADDRESS, "second", datetime.datetime.max)
        )

    async def main():
        manager = world.stack.cloud.make_manager()
        group_id = world.entries["NetworkSecurityGroup"]["id"]
        await firewalls.change(manager, group_id, open_after_another)

    operate.run(main())

    rules = world.read("NetworkSecurityGroup")["securityRules"]
    assert [rule["priority"] for rule in rules] == [100, 3000, 3001]


@pytest.mark.parametrize(
    "text",
    [
        *(
            "20.1.2.0/24",
            "20.1.2.3/32",
            "0.0.0.0",
            "*",
            "Internet",
            "20.1.2.3 20.1.2.4",
        ),
        *("10.0.0.4", "127.0.0.1", "224.0.0.1", "2a00:1::1", "020.1.2.3", ADDRESS),
    ],
)
def test_only_one_public_address_is_admitted(text):
    with pytest.raises(operate.ToolError, match="must be one public IPv4 address"):
        admission.require_address(open_stack(FakePulumi(), AZURE), text)


def test_a_door_cannot_lead_to_private_hosts(monkeypatch):
    stack = open_stack(FakePulumi(), AZURE)
    admission.require_address(stack, "20.1.2.3")
    monkeypatch.setattr(type(stack), "settings", {"access": "private"})

    with pytest.raises(operate.ToolError, match="access must be jump or bastion"):
        admission.require_address(stack, "20.1.2.3")
