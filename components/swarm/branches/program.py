"""Declares a preview environment on the main stack's existing swarm and registry."""

import dataclasses
from collections.abc import Callable, Mapping
from typing import Any

import pulumi
import pulumi_docker as docker

from azure_swarm.components.registry import container_image
from azure_swarm.components.swarm import compose_stack, swarm_cluster, workloads
from azure_swarm.components.swarm.branches import isolation
from azure_swarm.components.swarm.releases import declarations
from azure_swarm.components.swarm.services import host_changes
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import record, updates


@dataclasses.dataclass(frozen=True)
class Place:
    """The connection, credentials and options that a preview environment takes from its stack."""

    connection: Mapping[str, Any] = dataclasses.field(repr=False)
    """The arguments of the swarm's provider."""
    platform: str
    push_login: Mapping[str, str] = dataclasses.field(repr=False)
    pull_login: Mapping[str, str] = dataclasses.field(repr=False)
    options: Mapping[str, Any] = dataclasses.field(repr=False)
    """Further arguments of each `ComposeStack`."""
    make_secret: Callable[[str], str]
    """Returns a value for a secret, such as `shop_token`, whose file is a `*.example` template."""
    swarm_inputs: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    """The stack's `SwarmInputs`."""


class _RunningSwarm(swarm_cluster.SwarmCluster):
    """A connection to the main stack's swarm, which declares no hosts or nodes itself."""

    def __init__(self, place: Place, models: workloads.Models) -> None:
        pulumi.ComponentResource.__init__(self, "azure-swarm:branch:Swarm", "swarm")
        connection: Any = {
            **place.connection,
            **self._configure_updates(place.swarm_inputs),
        }
        self.provider = sdk.Provider("swarm", connection)
        self.applications = models
        self.managers = []
        self.host_change = host_changes.HostChange("swarm", {})
        self.platform = place.platform
        self.deleted_with = None
        self.update = updates.Update(record.Record())
        self.declared = declarations.Declarations()

    def list_needed(
        self,
        service: Mapping[str, Any],
    ) -> pulumi.Output[list[pulumi.Resource]]:
        """Return no dependencies, because the nodes and the data disk already exist."""
        return pulumi.Output.from_input([])


class _RunningRegistry:
    """The main stack's existing registry, adapted to the `container_image.Registry` protocol."""

    docker: docker.Provider

    def __init__(self, place: Place, parent: pulumi.Resource) -> None:
        self.push_login = _hide(place.push_login)
        self.pull_login = _hide(place.pull_login)
        self.server = pulumi.Output.from_input(place.pull_login["serveraddress"])
        self.authorities: dict[str, str] = {}
        self.resource_id = None

        login = dict(self.push_login)
        if login["serveraddress"] != place.pull_login["serveraddress"]:
            # The self-hosted blob registry accepts pushes on a forwarded port, without TLS.
            login["serveraddress"] = f"http://{place.push_login['serveraddress']}"
        self.docker = container_image.create_provider("docker", login, parent)


def _hide(login: Mapping[str, str]) -> dict[str, pulumi.Input[str]]:
    return {**login, "password": pulumi.Output.secret(login["password"])}


def declare(branch: isolation.Branch, place: Place) -> None:
    """Declare the images and swarm objects of a preview environment."""
    models = branch.models
    swarm = _RunningSwarm(place, models)
    registry = _RunningRegistry(place, swarm)
    stacks: dict[str, compose_stack.ComposeStack] = {}
    for name, used in compose_stack.order_stacks(models).items():
        secrets = {
            key: place.make_secret(f"{branch.originals[name]}_{key}")
            for key in models[name].sample_secrets
        }
        args: Any = {
            **place.options,
            "cluster": swarm,
            "model": models[name],
            "registry": registry,
            "secrets": secrets,
            "external_from": [stacks[other] for other in used],
        }
        stacks[name] = compose_stack.ComposeStack(name, args)
