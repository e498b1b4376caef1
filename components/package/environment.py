"""A whole environment as one component. Its inputs are the settings of our own program."""

import dataclasses
from collections.abc import Mapping
from typing import Annotated

import pulumi

from azure_swarm.components import cluster, cluster_settings, validators
from azure_swarm.components.package import component, outputs

_Files = dict[Annotated[str, validators.application_name], str]


@dataclasses.dataclass(frozen=True, kw_only=True)
class EnvironmentOptions(cluster_settings.CommonOptions):
    """What the environment as a whole has."""

    applications: _Files = dataclasses.field(default_factory=dict)
    """The compose file of each application, by name. Paths begin in the program's folder."""

    @property
    def compose_files(self) -> dict[str, str]:
        """The compose files by application."""
        return self.applications


@dataclasses.dataclass(frozen=True, kw_only=True)
class EnvironmentArgs(cluster_settings.ClusterSettings):
    """Arguments of an `Environment`."""

    stack: EnvironmentOptions


class EnvironmentOutputs(outputs.NetworkOutputs, outputs.SwarmOutputs):
    """Outputs of an `Environment`."""

    urls: Mapping[str, pulumi.Output[str]]
    """The addresses of the published ports, by service and port, such as `web_page:80`."""
    registry: pulumi.Output[str]
    """The server of the registry for images that are built here."""


class Environment(component.Component):
    """Network, load balancer, hosts, registry, swarm, and the applications on it."""

    # The setting of this name runs Prometheus, which only our own program has.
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

        # It takes over a `Cluster` of its name, which has the same names on Azure.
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
