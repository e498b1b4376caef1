"""A registry that exists already, with one account that pushes and pulls images."""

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
    """The server as in the names of its images, such as registry.example.org:5000."""
    account: pulumi.Input[str]
    """The account, as user:password."""


class ExistingRegistry(pulumi.ComponentResource):
    """The registry. `destroy` leaves it and its images alone."""

    server: pulumi.Output[str]
    """The address that the names of its images begin with."""
    push_login: Mapping[str, pulumi.Input[str]]
    """The account that pushes images, in the format of the Engine API: username,
    password and serveraddress.
    """
    pull_login: Mapping[str, pulumi.Input[str]]
    """The account that nodes pull images with: the same one."""
    authorities: Mapping[str, str]
    """Empty: the cluster's `registry_authorities` has those of registries that exist already."""
    resource_id: None
    """None, since the registry is somebody else's."""
    docker: docker.Provider
    """A Docker provider that is logged in."""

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
