"""A whole environment as one component, whose inputs are azure-swarm's stack settings."""

import dataclasses
from collections.abc import Mapping
from typing import Annotated

import pulumi

from azure_swarm.components import cluster, cluster_settings, validators
from azure_swarm.components.package import component, outputs

_Files = dict[Annotated[str, validators.application_name], str]


@dataclasses.dataclass(frozen=True, kw_only=True)
class EnvironmentOptions(cluster_settings.CommonOptions):
    """Options that apply to the whole environment."""

    applications: _Files = dataclasses.field(default_factory=dict)
    """The path of each application's compose file, keyed by application name.

    Paths are relative to the program's folder.
    """

    @property
    def compose_files(self) -> dict[str, str]:
        """The path of each compose file, keyed by application name."""
        return self.applications


@dataclasses.dataclass(frozen=True, kw_only=True)
class EnvironmentArgs(cluster_settings.ClusterSettings):
    """Arguments of an `Environment`."""

    stack: EnvironmentOptions


class EnvironmentOutputs(outputs.NetworkOutputs, outputs.SwarmOutputs):
    """Outputs of an `Environment`."""

    urls: Mapping[str, pulumi.Output[str]]
    """The URLs of the published ports, keyed by service and port, such as `web_page:80`."""
    registry: pulumi.Output[str]
    """The server name of the private registry that built images are pushed to."""


class Environment(component.Component):
    """A whole environment: network, load balancer, hosts, registry, swarm and applications."""

    # The `monitoring` setting deploys Prometheus, which only the program in stacks/ does.
    left_out = ("monitoring",)

    outputs: EnvironmentOutputs

    def __init__(
        self,
        name: str,
        args: EnvironmentArgs,
        opts: pulumi.ResourceOptions,
    ) -> None:
        super().__init__(name, args.stack.tags, opts)
        for warning in args.list_warnings():
            pulumi.warn(warning, self)

        # The alias adopts an existing top-level `Cluster` with the same name, because both
        # use the same resource names on Azure.
        before = pulumi.Alias(parent=pulumi.ROOT_STACK_RESOURCE)
        child = pulumi.ResourceOptions(parent=self, aliases=[before])
        cluster_args = cluster_settings.make_arguments(args, f"{name}-registry", child)
        deployed = cluster.Cluster(name, cluster_args, child)

        self.outputs = {
            "urls": deployed.urls,
            "registry": deployed.registry.server,
            **outputs.describe_network(deployed.network),
            **outputs.describe_swarm(deployed.swarm),
        }
