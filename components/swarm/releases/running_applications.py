"""Describes deployed applications from the previous state, for `up APPLICATION`.

That command does not read the files of the other applications, which may be drafts.
"""

import asyncio
from collections.abc import Iterator, Mapping
from typing import Any

import pulumi

from azure_swarm.components import last_update
from azure_swarm.engine_api import Service
from azure_swarm.providers.swarm import sdk

# Such a resource may itself wait for the resources that are declared after it.
_WAIT_FOR_LATER = ("azure-swarm:components:StackLock", sdk.SnapshotOnDelete.token)


def index_services(component: str) -> dict[str, Service]:
    """Return the deployed services of a `ComposeStack` by their names in the compose file."""
    outputs = last_update.find("azure-swarm:components:ComposeStack", component)
    return {
        key: Service({**state["spec"], "Name": state["name"]})
        for key in outputs.get("services", ())
        if (state := last_update.find(sdk.Service.token, f"{component}_{key}"))
    }


def list_used_objects(component: str) -> Iterator[tuple[str, str, Mapping[str, Any]]]:
    """Yield the reference, ID and outputs of each network, config and secret that services use.

    `component` names the deployed `ComposeStack` that contains the services.
    """
    used = set()
    for service in index_services(component).values():
        used |= {network["Target"] for network in service.networks}
        used |= {config["ConfigID"] for config in service.configs}
        used |= {secret["SecretID"] for secret in service.secrets}

    for kind, field, prefix in [
        (sdk.Network.token, "networkId", "net"),
        (sdk.Config.token, "configId", "config"),
        (sdk.Secret.token, "secretId", "secret"),
    ]:
        for state in last_update.list_states(kind):
            if state.get(field) in used:
                yield f"{prefix}:{state['name']}", state[field], state


def read_stack_outputs() -> Mapping[str, Any]:
    """Return the stack outputs of the last successful update or rollback."""
    name = f"{pulumi.get_project()}-{pulumi.get_stack()}"
    return last_update.find("pulumi:pulumi:Stack", name)


def register_serially_after(first: pulumi.Resource) -> None:
    """Register the resources that the program declares from now on one at a time.

    For a resource that is not a target, Pulumi copies its undeclared dependencies into the new
    state. Two such copies at once can store them in the wrong order, which corrupts the state.
    """
    program = asyncio.current_task()
    chain = [first]

    async def wait_for(previous: pulumi.Resource) -> list[pulumi.Resource]:
        await previous.urn.future()
        return []

    def delay(
        args: pulumi.ResourceTransformationArgs,
    ) -> pulumi.ResourceTransformationResult | None:
        # An earlier resource may be waiting for a resource that `apply` declares.
        if asyncio.current_task() is not program:
            return None
        turn: pulumi.Output[Any] = pulumi.Output.from_input(wait_for(chain[-1]))
        if args.type_ not in _WAIT_FOR_LATER:
            chain.append(args.resource)
        options = args.opts.merge(pulumi.ResourceOptions(depends_on=turn))
        return pulumi.ResourceTransformationResult(args.props, options)

    pulumi.runtime.register_stack_transformation(delay)
