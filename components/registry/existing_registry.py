"""An existing external registry, with one set of credentials for pushing and pulling images."""

from collections.abc import Mapping
from typing import Annotated, TypedDict

import pulumi
import pulumi_docker as docker

from azure_swarm.components import inputs, validators
from azure_swarm.components.registry import container_image
from azure_swarm.engine_api import names


class ExistingRegistryArgs(TypedDict):
    """Arguments of an `ExistingRegistry`."""

    server: Annotated[str, validators.registry]
    """The registry server as it appears in image names, such as registry.example.org:5000."""
    account: pulumi.Input[str]
    """The registry credentials, as user:password."""


class ExistingRegistry(pulumi.ComponentResource):
    """An existing external registry. `destroy` does not delete the registry or its images."""

    server: pulumi.Output[str]
    """The registry's server name, which is the prefix of its image names."""
    push_login: Mapping[str, pulumi.Input[str]]
    """The credentials for pushing images, in the Docker Engine API's format.

    The keys are username, password and serveraddress.
    """
    pull_login: Mapping[str, pulumi.Input[str]]
    """The credentials that nodes use to pull images. They are the same as `push_login`."""
    authorities: Mapping[str, str]
    """Always empty. Set an existing registry's CA in the cluster's `registry_authorities`."""
    resource_id: None
    """Always None, because this stack does not manage the registry."""
    docker: docker.Provider
    """A Docker provider that is logged in to the registry."""

    def __init__(
        self,
        name: str,
        args: ExistingRegistryArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        with inputs.Checks(f"ExistingRegistry '{name}'") as checks:
            checks.check(ExistingRegistryArgs, args)
            if args.get("server") == names.DOCKER_HUB:
                expected = (
                    "a registry other than docker.io, where the name of an image begins "
                    "with that of a user"
                )
                checks.require("server", args["server"], expected)
        facts = {"server": args["server"]}
        super().__init__("azure-swarm:components:ExistingRegistry", name, facts, opts)
        self.server = pulumi.Output.from_input(args["server"])
        self.push_login = container_image.make_login(args["server"], args["account"])
        self.pull_login = self.push_login
        self.authorities = {}
        self.resource_id = None
        self.docker = container_image.create_provider(
            f"{name}-docker",
            self.push_login,
            self,
        )
        self.register_outputs({"server": self.server})
