"""Rejects changes to the network settings that are immutable once an environment is deployed.

A Pulumi resource hook on the network component does the check. All other resources wait for the
network, so a change is rejected before anything is modified, even if the preview is skipped.
"""

from typing import Any

import pulumi

from azure_swarm import arm, wording
from azure_swarm.arm import regions
from azure_swarm.components import inputs, last_update, options, validators
from azure_swarm.migrations import format_1, format_4

NETWORK = "azure-swarm:components:ClusterNetwork"
GROUP = "azure-native:resources:ResourceGroup"
# Maps each network output to its option name and its description in error messages.
_FIELDS = {
    "location": ("location", "region"),
    "subnetId": ("subnet_id", "subnet"),
    "addressSpace": ("address_space", "address space"),
    "dataPathPort": ("data_path_port", "port"),
    "swarmAddressPool": ("swarm_address_pool", "address pool"),
    "swarmSubnetSize": ("swarm_subnet_size", "subnet size"),
    "privateLoadBalancer": ("private_load_balancer", "kind of load balancer"),
}
# The values of the settings that are stored only if they are set.
_UNSET: dict[str, Any] = {"privateLoadBalancer": False}


def make_facts(network: options.NetworkOptions) -> dict[str, Any]:
    """Return the immutable network settings, in the form that is stored in the Pulumi state."""
    facts: dict[str, Any] = {
        "subnetId": _make_id_fact(network.subnet_id),
        "location": network.location,
        # The swarm rejects changes to these values too, but only after the NSG, which opens the
        # data path port, has been updated.
        "dataPathPort": str(network.data_path_port),
        "swarmAddressPool": network.swarm_address_pool,
        "swarmSubnetSize": str(network.swarm_subnet_size),
    }
    # The range of an existing subnet is managed by its owner, so it may change.
    if not network.subnet_id:
        facts["addressSpace"] = network.address_space
    if network.private_load_balancer:
        facts["privateLoadBalancer"] = True
    return facts


def _make_id_fact(resource_id: inputs.OrOutput[str]) -> inputs.OrOutput[str]:
    """Return an Azure id in lowercase, since its case is irrelevant, and never as a secret."""
    if isinstance(resource_id, pulumi.Output):
        return pulumi.Output.unsecret(resource_id.apply(str.lower))
    return resource_id.lower()


def make_options(
    name: str,
    network: options.NetworkOptions,
    refusal: inputs.InputError | None,
) -> pulumi.ResourceOptions:
    """Return resource options with a hook that rejects changes to immutable network settings.

    The hook also raises `refusal`, unless the environment is already deployed with these
    errors.
    """

    regions = list_used_regions()

    def refuse(args: pulumi.ResourceHookArgs) -> None:
        refuse_move(args, regions)
        _refuse_opening(network, args)
        refuse_new(refusal, args)

    in_previews = pulumi.ResourceHookOptions(on_dry_run=True)
    hook = pulumi.ResourceHook(f"{name}-refusals", refuse, in_previews)
    binding = pulumi.ResourceHookBinding(before_create=[hook], before_update=[hook])
    return pulumi.ResourceOptions(hooks=binding)


def list_used_regions() -> set[str] | None:
    """List the regions in which the stack has Azure resources other than resource groups.

    Return None if there is no previous state.
    """
    resources = last_update.read_resources()
    if not resources:
        return None
    return {
        regions.normalize(state.get("location"))
        for token, state in resources
        if token.startswith(arm.AZURE) and token != GROUP
    }


def refuse_move(args: pulumi.ResourceHookArgs, regions: set[str] | None = None) -> None:
    """Raise an `InputError` if an update changes an immutable network setting.

    The settings may still change while at most an empty resource group exists, for example
    after Azure rejected the region. If an update then moved to another region and was killed,
    it saved only its inputs, so these are compared instead of the outputs.
    """
    facts = format_4.upgrade_network(args.old_outputs or {})
    if regions is not None and "location" in facts and facts["location"] not in regions:
        begun = args.old_inputs or {}
        facts = begun if begun.get("location") in regions else {}
    if not facts:
        return

    for key, (field, what) in _FIELDS.items():
        current = facts.get(key, _UNSET.get(key))
        wanted = (args.new_inputs or {}).get(key, _UNSET.get(key))
        is_known = wanted is not None and not pulumi.contains_unknowns(wanted)
        if is_known and current not in (None, wanted):
            expected = (
                f"{current!r}, where this stack is deployed (a different {what} requires a "
                "new stack)"
            )
            conflict = inputs.Conflict(field, expected, wanted)
            raise inputs.InputError(f"ClusterNetwork '{args.name}'", [conflict])


def _refuse_opening(
    network: options.NetworkOptions, args: pulumi.ResourceHookArgs
) -> None:
    """Raise an `InputError` if the client networks are gone, as they are in an older commit."""
    clients = network.client_networks
    is_named = clients or isinstance(clients, options.WholeInternet)
    if (args.old_inputs or {}).get("restricted") and not is_named:
        expected = (
            "set, since this stack admits only some networks (to open it to the whole "
            f"internet, set it to [{validators.INTERNET!r}])"
        )
        conflict = inputs.Conflict(wording.spell("clientNetworks"), expected, None)
        raise inputs.InputError(f"ClusterNetwork '{args.name}'", [conflict])


def refuse_new(
    refusal: inputs.InputError | None,
    args: pulumi.ResourceHookArgs,
) -> None:
    """Raise `refusal`, unless the environment is already deployed with the same invalid fields."""
    if refusal is None:
        return
    invalid = {conflict.field for conflict in refusal.conflicts}
    if args.old_inputs is not None:
        invalid -= {*format_1.list_tolerated(args.old_outputs or {}, invalid)}
    if invalid:
        raise refusal
