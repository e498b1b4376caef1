"""What a state takes over after an interrupted run or from a newer environment, and
what it leaves to others.
"""

import copy
import json

import pytest

from azure_swarm import operate
from azure_swarm.arm import shares
from azure_swarm.operate.stack import takeover
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.types import keys
from tests.unit.operate.stack.test_state import (
    SECRET,
    SUBSCRIPTION,
    make_export,
    make_node,
    make_resource,
    make_secret,
    make_service,
)

GROUP = f"/subscriptions/{SUBSCRIPTION}/resourceGroups/shop"
MACHINE = f"{GROUP}/providers/Microsoft.Compute/virtualMachines/m-0"
_OWN_GROUP = {
    **make_resource("azure-native:resources:ResourceGroup", resourceGroupName="shop"),
    "id": GROUP,
}


def make_machine(**inputs):
    return make_resource(
        "azure-native:compute:VirtualMachine",
        resourceGroupName="shop",
        vmName="m-0",
        **inputs,
    )


def interrupt(*creating, resource_id=GROUP):
    """Return the state of a run that was interrupted while it created resources."""
    operations = [{"resource": resource, "type": "creating"} for resource in creating]
    group = {
        "urn": "a",
        "type": "azure-native:resources:ResourceGroup",
        "id": resource_id + "/x",
    }
    return {"deployment": {"resources": [group], "pending_operations": operations}}


def refresh(export, **found):
    """Return the state after a refresh, which rewrites inputs and outputs of what a
    provider reads.
    """
    result = copy.deepcopy(export)
    for resource in result["deployment"]["resources"]:
        if resource.get("id") and "inputs" in resource:
            resource |= {
                "inputs": {"default": "added"},
                "outputs": {"__inputs": {}},
                **found,
            }
    return result


def make_plan(*resources):
    """Return the plan of a preview that creates resources."""
    goals = {
        item["urn"]: {**item, "inputDiff": {"adds": item["inputs"]}}
        for item in resources
    }
    return {"resourcePlans": {urn: {"goal": goal} for urn, goal in goals.items()}}


@pytest.mark.parametrize(
    "export",
    [
        interrupt(),
        {"version": 3, "deployment": None},
    ],
)
def test_a_complete_run_leaves_nothing_to_check(export):
    assert not takeover.was_interrupted(export)


@pytest.mark.parametrize(
    ("kind", "inputs", "expected"),
    [
        ("azure-native:resources:ResourceGroup", {}, GROUP),
        (
            "azure-native:network:Subnet",
            {"virtualNetworkName": "net", "subnetName": "hosts"},
            f"{GROUP}/providers/Microsoft.Network/virtualNetworks/net/subnets/hosts",
        ),
        (
            "azure-native:compute/v20240701:VirtualMachine",
            {"vmName": "manager-0-3fa9c1"},
            f"{GROUP}/providers/Microsoft.Compute/virtualMachines/manager-0-3fa9c1",
        ),
    ],
)
def test_a_pending_azure_resource_is_adopted_with_its_derived_id(
    kind, inputs, expected
):
    resource = make_resource(kind, resourceGroupName="shop", **inputs)

    deployment = takeover.mark_unconfirmed(interrupt(resource), None)["deployment"]

    assert deployment["resources"][1]["id"] == expected
    assert deployment["resources"][1]["outputs"].items() >= inputs.items()
    assert deployment["pending_operations"] == []


@pytest.mark.parametrize(
    "resource",
    [
        make_resource("swarm:index:HostReady", host="m-0"),
        make_resource(
            "azure-native:network:Subnet",
            resourceGroupName="shop",
            virtualNetworkName="net",
        ),
        make_resource(
            "azure-native:resources:ResourceGroup", resourceGroupName={"secret": "…"}
        ),
    ],
)
def test_a_pending_resource_without_a_derived_id_is_dropped(resource):
    adopted = takeover.mark_unconfirmed(interrupt(resource), SUBSCRIPTION)

    assert [item["urn"] for item in adopted["deployment"]["resources"]] == ["a"]
    assert not takeover.was_interrupted(adopted)


def test_an_adopted_resource_is_pending_until_a_refresh_confirms_it():
    machine = make_machine()

    adopted = takeover.mark_unconfirmed(interrupt(machine), None)

    assert takeover.was_interrupted(adopted)
    assert takeover.list_unconfirmed(adopted) == [machine["urn"]]


@pytest.mark.parametrize("operation", ["updating", "deleting"])
def test_a_resource_that_was_being_changed_is_checked(operation):
    service = {**make_service("web"), "outputs": {"serviceId": "s"}}
    # What a replaced resource leaves until its deletion has the same URN.
    export = make_export(
        service, make_node("worker-0"), {**make_service("web"), "delete": True}
    )
    export["deployment"]["pending_operations"] = [
        {"resource": make_service("web"), "type": operation}
    ]

    marked = takeover.mark_unconfirmed(export, None)

    assert takeover.was_interrupted(marked)
    assert takeover.list_unconfirmed(marked) == [service["urn"]]
    assert takeover.restore_inputs(marked) == marked


def test_the_inputs_that_azure_native_keeps_are_secret_as_a_whole():
    adopted = takeover.mark_unconfirmed(
        interrupt(make_machine(customData=make_secret("hidden"))), None
    )

    kept = adopted["deployment"]["resources"][1]["outputs"]["__inputs"]
    assert kept.items() >= SECRET.items()
    assert json.loads(kept["plaintext"])["customData"] == "hidden"


def test_an_interrupted_replacement_keeps_the_resource_that_it_replaces():
    export = interrupt(make_machine())
    export["deployment"]["resources"].append({**make_machine(), "id": "old"})

    adopted = takeover.mark_unconfirmed(export, None)

    assert [item["id"] for item in adopted["deployment"]["resources"]] == [
        f"{GROUP}/x",
        "old",
    ]


@pytest.mark.parametrize(
    "resource",
    [
        make_node("web"),
        make_service("web"),
        make_resource("swarm:index:Secret", name="web"),
    ],
)
def test_what_was_being_created_on_the_swarm_is_looked_up_by_name(resource):
    marked = takeover.mark_unconfirmed(interrupt(resource), None)

    assert marked["deployment"]["resources"][1]["id"] == "web"
    assert takeover.list_unconfirmed(marked) == [resource["urn"]]


def test_the_managers_that_the_swarm_had_are_asked_while_new_ones_may_not_be_managers_yet():
    provider = make_resource("pulumi:providers:swarm", managers=["manager-0-new"])
    swarm = {
        **make_resource("swarm:index:Swarm"),
        "provider": f"{provider['urn']}::id",
        "outputs": {"addressBook": ["manager-0-old"]},
    }

    marked = takeover.mark_unconfirmed(make_export(provider, swarm), None)

    assert marked["deployment"]["resources"][0]["inputs"]["managers"] == [
        "manager-0-new",
        "manager-0-old",
    ]


def test_an_interrupted_replacement_on_the_swarm_has_an_entry_of_its_own():
    service = make_service("web")
    export = interrupt(service)
    export["deployment"]["resources"].append({**service, "id": "old"})

    marked = takeover.mark_unconfirmed(export, None)

    entries = [
        (item["urn"].rpartition("::")[2], item["id"])
        for item in marked["deployment"]["resources"][1:3]
    ]
    assert entries == [("one", "old"), ("one-interrupted", "web")]


def test_the_subscription_in_the_state_wins_over_the_selected_one():
    adopted = takeover.mark_unconfirmed(interrupt(make_machine()), "another")

    assert adopted["deployment"]["resources"][1]["id"].startswith(GROUP)


def test_a_pending_create_is_dropped_if_the_subscription_is_unknown():
    adopted = takeover.mark_unconfirmed(
        interrupt(make_machine(), resource_id="x"), None
    )

    assert len(adopted["deployment"]["resources"]) == 1


def test_the_inputs_that_were_sent_are_restored_after_the_refresh():
    machine = make_machine(customData="script")
    refreshed = refresh(takeover.mark_unconfirmed(interrupt(machine), None))

    _group, restored = takeover.restore_inputs(refreshed)["deployment"]["resources"]

    assert restored["inputs"] == machine["inputs"]
    assert json.loads(restored["outputs"]["__inputs"]["plaintext"]) == machine["inputs"]


def test_no_input_is_lost_if_the_check_is_interrupted_as_well():
    machine = make_machine(customData="script")
    interrupted = refresh(takeover.mark_unconfirmed(interrupt(machine), None))

    assert takeover.was_interrupted(interrupted)
    assert takeover.list_unconfirmed(interrupted) == [machine["urn"]]
    again = refresh(takeover.mark_unconfirmed(interrupted, None))
    restored = takeover.restore_inputs(again)
    assert restored["deployment"]["resources"][1]["inputs"] == machine["inputs"]
    assert not takeover.was_interrupted(restored)


@pytest.mark.parametrize(
    "change",
    [{}, {"id": MACHINE.upper()}, {"delete": True}],
    ids=["same", "case", "replaced"],
)
def test_a_pending_resource_that_the_state_has_under_another_name_gets_no_second_entry(
    change,
):
    moved = {**make_machine(), "urn": "urn:pulumi:dev::azure-swarm::mine$vm::one"}
    export = interrupt(moved)
    export["deployment"]["resources"].append(
        {**make_machine(), "id": MACHINE, **change}
    )

    marked = takeover.mark_unconfirmed(export, None)

    assert marked["deployment"]["resources"] == export["deployment"]["resources"]


def test_an_object_that_the_swarm_finds_under_two_names_gets_no_second_entry():
    service = make_service("web")
    export = interrupt(
        {**service, "urn": "urn:pulumi:dev::azure-swarm::mine$service::web"}
    )
    export["deployment"]["resources"].append({**service, "id": "5e1f"})

    restored = takeover.restore_inputs(
        refresh(takeover.mark_unconfirmed(export, None), id="5e1f")
    )

    assert [item["urn"] for item in restored["deployment"]["resources"]] == [
        "a",
        service["urn"],
    ]


def test_a_second_interrupted_replacement_has_a_name_of_its_own():
    service = make_service("web")
    export = interrupt(service)
    earlier = {**service, "urn": f"{service['urn']}-interrupted", "id": "5e1f"}
    export["deployment"]["resources"] += [{**service, "id": "old"}, earlier]

    marked = takeover.mark_unconfirmed(export, None)["deployment"]["resources"]

    assert marked[3]["urn"] == f"{service['urn']}-interrupted-interrupted"


def test_what_was_deleted_to_be_created_again_gets_its_place_back():
    export = interrupt(make_machine(size="new"))
    export["deployment"]["resources"].append(
        {**make_machine(), "id": MACHINE, "pendingReplacement": True}
    )

    _group, machine, _sent = takeover.mark_unconfirmed(export, None)["deployment"][
        "resources"
    ]

    assert (
        machine["id"],
        machine["inputs"]["size"],
        machine.get("pendingReplacement"),
    ) == (MACHINE, "new", None)


def test_a_new_resource_group_that_belongs_to_somebody_else_is_left_out():
    export = interrupt(
        make_resource("azure-native:resources:ResourceGroup", resourceGroupName="shop")
    )
    export["deployment"]["resources"].clear()

    groups = takeover.list_new_groups(export, SUBSCRIPTION)
    marked = takeover.mark_unconfirmed(export, SUBSCRIPTION, groups)

    assert groups == [GROUP]
    assert marked["deployment"]["resources"] == []


def test_a_state_takes_over_what_lies_in_its_resource_group():
    machine = make_machine()
    export = make_export({**_OWN_GROUP, "id": GROUP.upper()})

    pending = takeover.add_existing(export, make_plan(machine), [machine["urn"]], None)

    (operation,) = pending["deployment"]["pending_operations"]
    assert operation["resource"]["inputs"] == machine["inputs"]


@pytest.mark.parametrize(
    ("export", "existing", "named"),
    [
        (make_export(), _OWN_GROUP, "the resource group shop"),
        (make_export(), make_machine(), "the resource group shop"),
        (
            make_export({**_OWN_GROUP, "external": True}),
            make_machine(),
            "the resource group shop",
        ),
        (
            make_export({**_OWN_GROUP, "id": f"{GROUP}-2"}),
            make_machine(),
            "the resource group shop",
        ),
        (
            make_export(_OWN_GROUP),
            make_resource(
                "azure-native:consumption:Budget",
                scope="/subscriptions/1",
                budgetName="all",
            ),
            "/subscriptions/1/providers/Microsoft.Consumption/budgets/all",
        ),
    ],
    ids=[
        "group",
        "in a group",
        "in a group that is only read",
        "in another group",
        "in no group",
    ],
)
def test_a_state_leaves_what_it_does_not_know_to_its_owner(export, existing, named):
    with pytest.raises(operate.ToolError) as refused:
        takeover.add_existing(
            export, make_plan(existing), [existing["urn"]], SUBSCRIPTION
        )

    assert str(refused.value).partition(" If resourceGroup ")[0] == (
        f"Azure already has {named}, but it is not in this stack's state. "
        "Choose another stack name, or restore the state."
    )


def test_only_a_derived_name_is_imported_from_an_existing_group():
    share = {**make_resource(shares.TOKEN), "id": shares.make_id(GROUP, "--a")}
    urn = "urn:pulumi:dev::shop::azure-swarm:components:ContainerHost$vm::m-0"
    derived = {"resourceGroupName": "shop", "vmName": "m-0-3fa9c1"}

    def adopt(**changes):
        machine = make_machine() | changes
        plan = make_plan(machine)
        return takeover.add_existing(make_export(share), plan, [machine["urn"]], None)

    assert adopt(urn=urn, inputs=derived)["deployment"]["pending_operations"]
    with pytest.raises(operate.ToolError, match="may belong to somebody else"):
        adopt(urn=urn)
    with pytest.raises(operate.ToolError, match="may belong to somebody else"):
        adopt(inputs=derived)


def test_a_resource_that_has_moved_needs_an_alias():
    moved = {**make_machine(), "urn": "urn:pulumi:dev::azure-swarm::mine$vm::one"}
    export = make_export(_OWN_GROUP, {**make_machine(), "id": MACHINE.lower()})

    with pytest.raises(operate.ToolError) as refused:
        takeover.add_existing(export, make_plan(moved), [moved["urn"]], None)

    old = make_machine()["urn"]
    assert str(refused.value) == (
        f"The program has moved {old}. To keep the resource, add aliases=['{old}'] to "
        f"the resource options of {moved['urn']}."
    )


def test_a_replacement_with_the_name_of_the_old_resource_is_refused():
    export = make_export(_OWN_GROUP, {**make_machine(), "id": MACHINE})

    with pytest.raises(
        operate.ToolError,
        match=(
            r"Azure does not allow two resources with the same name\. "
            "Give the new resource another name"
        ),
    ):
        takeover.add_existing(
            export, make_plan(make_machine(size="new")), [make_machine()["urn"]], None
        )


def test_a_resource_of_an_unknown_type_does_not_delete_what_it_replaces():
    unknown = {
        **make_resource("azure-native:web:Site", resourceGroupName="shop"),
        "id": f"{GROUP}/site",
    }
    export = make_export(_OWN_GROUP, unknown)

    assert takeover.add_existing(export, make_plan(unknown), [unknown["urn"]], None)[
        "deployment"
    ]["resources"] == [
        _OWN_GROUP,
        unknown,
    ]


def test_a_refused_run_leaves_no_keys_and_components_that_nothing_uses():
    stack = {"urn": "urn:s", "type": "pulumi:pulumi:Stack"}
    component = {"urn": "urn:c", "type": "azure-swarm:components:ClusterNetwork"}
    unused = {"urn": "urn:k", "type": "swarm:index:SshAuthority", "parent": "urn:c"}
    used = {"urn": "urn:t", "type": "swarm:index:RandomToken"}
    vault = {
        "urn": "urn:v",
        "type": "azure-native:keyvault:Vault",
        "dependencies": ["urn:t"],
    }

    kept = takeover.forget(
        make_export(stack, component, unused, used, vault),
        {"urn:c", "urn:k", "urn:t", "urn:v"},
    )

    assert kept == make_export(stack, used, vault)


def test_a_refused_run_undoes_a_replacement_unless_something_uses_it():
    authority = {"urn": "urn:k", "type": "swarm:index:SshAuthority"}
    old = {"urn": "urn:i", "type": "swarm:index:HostIdentity"}
    new = {**old, "dependencies": ["urn:k"]}
    replaced = {**old, "delete": True}
    machine = {
        "urn": "urn:m",
        "type": "azure-native:compute:VirtualMachine",
        "dependencies": ["urn:i"],
    }
    unused = make_export(authority, new, replaced, machine)
    used = make_export(authority, new, machine, replaced)

    assert takeover.forget(unused, {"urn:k", "urn:i"}) == make_export(old, machine)
    assert takeover.forget(used, {"urn:k", "urn:i", "urn:m"}) == used


def test_all_types_that_exist_only_in_a_state_are_known():
    types = plugin.make_plugin().types

    assert {type_.token for type_ in types if isinstance(type_, keys.StateOnly)} == {
        *takeover._TEXTS
    }
