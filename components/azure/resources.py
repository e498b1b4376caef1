"""Types and helpers shared by the components that declare Azure resources.

azure-native loads each module on first use. Optional components quote azure-native types in
their annotations, so that the program starts faster when these components are not used.
"""

import asyncio
import contextlib
import dataclasses
import os
from collections.abc import Mapping, Sequence
from typing import Any, Protocol, runtime_checkable

import pulumi

from azure_swarm import plugins, ssh
from azure_swarm.arm import temporary_rules
from azure_swarm.components import last_update
from azure_swarm.components.azure import names
from azure_swarm.providers.swarm import sdk

Access = ssh.SshAccess[pulumi.Input[str]]


@dataclasses.dataclass(frozen=True, kw_only=True)
class Place:
    """The shared context for creating resources: resource group, region, subnet and SSH CA."""

    group: pulumi.CustomResource
    """The resource group, or the `GroupShare` that stands for an existing group."""
    group_name: pulumi.Output[str]
    """The resource group's name."""
    location: str
    """The Azure region."""
    authority: sdk.SshAuthority
    """The SSH certificate authority (CA) that signs host keys."""
    subnet: str
    """A plain string that identifies the subnet, hashed into the generation in a host's name.

    `subnet_id` cannot be used for this, because a new subnet's id is unknown in a preview.
    """
    subnet_id: pulumi.Output[str]
    """The id of the hosts' subnet."""
    interface_group_id: pulumi.Output[str] | None = None
    """The id of the NSG to attach to each network interface; only set for an existing subnet."""
    outbound_ip: pulumi.Output[str] | None = None
    """The hosts' outbound public IP address, or None if the cluster uses an existing subnet."""
    operators: Mapping[str, Sequence[str]] | None = None
    """Each operator's SSH public keys, or None if operators have never been configured."""
    assumed_range: str = ""
    """The IP range that the NSG's rules assume for an existing subnet; otherwise empty."""
    declared: Sequence[pulumi.Resource] = dataclasses.field(
        default=(), compare=False, repr=False
    )
    """The resources that the program has declared since the network, except components."""


@runtime_checkable
class Network(Protocol):
    """The attributes of a `ClusterNetwork` that other components use."""

    place: Place
    """The resource group, region, subnet and SSH CA for new resources."""
    access: Access
    """How to reach the hosts over SSH."""


def runs_on_azure() -> bool:
    """True on Azure itself; false with mocks, in the sandbox, and in other clouds."""
    return plugins.is_run_by_pulumi() and not os.environ.get("ARM_METADATA_HOSTNAME")


def is_new_network(network: Network) -> bool:
    """True if the previous state does not contain this network, as after a rename."""
    place = network.place
    if last_update.find(sdk.SshAuthority.token, place.authority.pulumi_resource_name):
        return False
    # An alias keeps the network's own group, but not its names in an existing group.
    has_alias = getattr(network, "_aliases", ()) or place.authority._aliases
    return names.is_shared(place.group) or not has_alias


def find_provider(
    package: str, opts: pulumi.ResourceOptions
) -> pulumi.ProviderResource | None:
    """Return the provider of a package that the options or their parent name, if any."""
    given = opts.providers or ()
    providers = given.values() if isinstance(given, Mapping) else given
    inherited = (
        opts.parent.get_provider(f"{package}:index:Provider") if opts.parent else None
    )
    named = filter(None, [*providers, opts.provider])
    return next((one for one in named if one.package == package), inherited)


def make_options(
    parent: pulumi.Resource,
    deleted_with: pulumi.Resource | None = None,
    *,
    protect: bool = False,
    ignore_changes: Sequence[str] = (),
    depends_on: Sequence[pulumi.Resource] = (),
) -> pulumi.ResourceOptions:
    """Return the Pulumi resource options for an Azure resource.

    Use `deleted_with` only for a resource that cannot be deleted on its own. Pulumi removes
    that resource from the state even if Azure then refuses to delete the `deleted_with`
    resource. The option is ignored for a protected resource, because it would bypass the
    protection.

    Without `protect`, a resource inherits its parent's protection, as usual in Pulumi.

    A replacement is created before the old resource is deleted. By default, azure-native
    deletes an explicitly named resource first, so a renamed registry would lose all its images.
    """
    protected = bool(protect or parent._protect)
    return pulumi.ResourceOptions(
        parent=parent,
        protect=protected,
        deleted_with=None if protected else deleted_with,
        delete_before_replace=False,
        ignore_changes=list(ignore_changes),
        depends_on=list(depends_on),
    )


def make_dependent(
    value: Any,
    *others: pulumi.Output[str],
) -> pulumi.Output[str]:
    """Return `value` as a string output that resolves only after the `others` outputs do.

    A resource that uses the result depends on the resources behind `others`, and is deleted
    before them.
    """
    return pulumi.Output.all(value, *others).apply(lambda known: str(known[0]))


def wait_for_temporary_rule(
    firewall: pulumi.CustomResource,
    output: pulumi.Output[str],
) -> pulumi.Output[str]:
    """Delay a firewall's output until the firewall allows the IP address given with `--admit`.

    The running command is asked to add its temporary firewall rule. A new firewall does not
    have that rule yet, and azure-native overwrites all rules when it updates a firewall. In a
    preview or without `--admit`, the output is returned unchanged.
    """
    socket = os.environ.get(temporary_rules.SOCKET)
    if not socket or pulumi.runtime.is_dry_run():
        return output

    async def ask_command(resource_id: str) -> str:
        reader, writer = await asyncio.open_unix_connection(socket)
        with contextlib.closing(writer):
            writer.write(f"{resource_id}\n".encode())
            if refusal := await reader.read():
                raise pulumi.RunError(refusal.decode())
        return resource_id

    return make_dependent(output, firewall.id.apply(ask_command))


def keep_known(
    name: str,
    owner: pulumi.CustomResource,
    output: pulumi.Output[Any],
    parent: pulumi.Resource,
) -> pulumi.Output[str]:
    """Return a copy of an output that stays known when an update of its owner is previewed.

    Use it only for a value that updates never change, such as a static IP address.
    """
    args: sdk.FixedOutputArgs = {"owner_id": owner.id, "output": output}
    opts = pulumi.ResourceOptions(parent=parent, retain_on_delete=True)
    fixed = sdk.FixedOutput(f"{name}-known", args, opts)
    # Also depend on the owner, because a generated ARM template has no `FixedOutput` to wait for.
    return make_dependent(fixed.value, owner.id)
