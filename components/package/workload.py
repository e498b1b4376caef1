"""Components that form a swarm from individually declared hosts and deploy applications."""

import dataclasses
from collections.abc import Mapping
from typing import Annotated, Any, TypedDict

import pulumi

from azure_swarm.components import inputs, validators
from azure_swarm.components.package import component, infrastructure, outputs
from azure_swarm.components.swarm import applications, compose_stack, swarm_cluster

_Variables = dict[
    Annotated[str, validators.variable_name],
    Annotated[str | int | pulumi.Output[Any], validators.variable_value],
]
_Accounts = dict[Annotated[str, validators.registry], pulumi.Input[str]]


@dataclasses.dataclass(frozen=True, kw_only=True)
class SwarmArgs(inputs.Options):
    """Arguments of a `Swarm`."""

    managers: Annotated[tuple[infrastructure.Host, ...], validators.not_empty]
    """The 1, 3, 5 or 7 manager hosts. A new swarm is initialized on the first host."""
    workers: tuple[infrastructure.Host, ...] = ()
    """The worker hosts."""
    swarm_inputs: swarm_cluster.SwarmInputs


class Swarm(component.Component):
    """A swarm of hosts in one network. Traffic and tasks move off a host before it leaves."""

    outputs: outputs.SwarmOutputs

    def __init__(
        self,
        name: str,
        args: SwarmArgs,
        opts: pulumi.ResourceOptions,
    ) -> None:
        super().__init__(name, {}, opts)
        self.network = args.managers[0].args.network
        hosts = [*args.managers, *args.workers]

        ingress = self.network.ingress
        entries = [host for host in hosts if not host.args.standby]
        if ingress is not None and all(host.args.drained for host in entries):
            raise inputs.ComponentError(
                f"Swarm '{name}': at least one host must receive the load balancer's "
                "traffic; got only hosts that are drained or on standby."
            )

        named = {host.inner.host_name: host for host in hosts}
        addresses = self.network.args.network_options
        swarm_args: swarm_cluster.SwarmClusterArgs = {
            **args.swarm_inputs,  # type: ignore[typeddict-item]
            "managers": [host.inner for host in args.managers],
            "workers": [host.inner for host in args.workers],
            "labels": {name: host.args.labels for name, host in named.items()},
            "drained": [name for name, host in named.items() if host.args.drained],
            "address_pool": addresses.swarm_address_pool,
            "subnet_size": addresses.swarm_subnet_size,
            "data_path_port": addresses.data_path_port,
        }
        self.inner = swarm_cluster.SwarmCluster(name, swarm_args, self._child)
        self.outputs = outputs.describe_swarm(self.inner)


@dataclasses.dataclass(frozen=True, kw_only=True)
class ApplicationArgs(inputs.Options):
    """Arguments of an `Application`."""

    swarm: Swarm
    """The swarm that the application runs on."""
    compose_files: Annotated[tuple[str, ...], validators.not_empty]
    """The paths of the application's compose files, relative to the program's folder.

    Later files override earlier files.
    """
    registry: infrastructure.Registry | None = None
    """The registry that the application's built images are pushed to."""
    variables: _Variables = dataclasses.field(default_factory=dict)
    """Values for the variables in the compose files. A value may be a secret or an output."""
    secrets: dict[str, pulumi.Input[str]] = dataclasses.field(default_factory=dict)
    """Values for the application's secrets, keyed by name. They replace the secrets' files."""
    env_files: dict[str, str] = dataclasses.field(default_factory=dict)
    """The contents of `.env` and of each `env_file`, by path. They replace the local files."""
    registry_accounts: _Accounts = dataclasses.field(default_factory=dict)
    """Credentials for other registries, as user:password, keyed by server."""
    compose_allow_outside: bool = False
    """Whether a compose file may refer to paths outside its own folder."""
    service_inputs: compose_stack.ServiceInputs


class ApplicationOutputs(TypedDict):
    """Outputs of an `Application`."""

    images: Mapping[str, pulumi.Output[str]]
    """The image of every service. Images that this program builds include their digest."""


class Application(component.Component):
    """Deploys the images, networks, configs, secrets and services of a compose file."""

    outputs: ApplicationOutputs

    def __init__(
        self,
        name: str,
        args: ApplicationArgs,
        opts: pulumi.ResourceOptions,
    ) -> None:
        with inputs.Checks(f"Application '{name}'") as checks:
            checks.require("name", name, validators.application_name(name))
        super().__init__(name, {}, opts)
        network = args.swarm.network.args
        files = compose_stack.read_compose_files(
            name,
            args.compose_files,
            args.variables,
            allow_outside=args.compose_allow_outside,
            engine=args.swarm.inner.engine,
            secrets=args.secrets,
            env_files=args.env_files,
        )

        models = {name: files.model}
        applications.list_published_ports(models)
        advice = "deploy it with an Environment, which has one"
        args.swarm.inner.check_fit(models, advice)
        digests = args.service_inputs.get("image_digests", {})
        applications.refuse_unknown_digests(models, digests, "")
        for port in files.model.published:
            is_tcp = port.protocol == "tcp"
            if port.published not in (network.ports if is_tcp else network.udp_ports):
                pulumi.warn(
                    f"Only hosts reach port {port.published} of {name}_{port.service}, "
                    f"unless you add it to the network's {'ports' if is_tcp else 'udpPorts'}.",
                    self,
                )

        # The reader has applied the keys that begin with the application's name.
        secrets = {
            key: value
            for key, value in args.secrets.items()
            if key in files.model.secrets or f"secrets.{key}" not in files.model.outputs
        }
        stack_args: compose_stack.ComposeStackArgs = {
            **args.service_inputs,  # type: ignore[typeddict-item]
            "cluster": args.swarm.inner,
            "model": files.model,
            "secrets": secrets,
            "registry_accounts": args.registry_accounts,
        }
        if args.registry is not None:
            stack_args["registry"] = args.registry.inner
        stack = compose_stack.ComposeStack(name, stack_args, self._child)
        self.outputs = {"images": stack.images}
