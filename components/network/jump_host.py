"""The jump host, which is the only VM with a public IP address.

From the internet, it accepts only SSH connections from the operators' networks.
"""

import dataclasses
from typing import Annotated, NotRequired, TypedDict

import pulumi

from azure_swarm import boot, ssh
from azure_swarm.arm import images
from azure_swarm.components import inputs, last_update, options, validators
from azure_swarm.components.azure import resources
from azure_swarm.components.host import machine
from azure_swarm.components.network import public_address
from azure_swarm.migrations import format_2

_DISK_GIB = 30


class JumpHostArgs(TypedDict):
    """Arguments of a `JumpHost`."""

    place: resources.Place
    """The resource group, subnet and SSH CA for the jump host."""
    size: Annotated[str, validators.size]
    """The VM size."""
    host_options: NotRequired[options.HostOptions]
    """The host options. Their disk type, encryption and upgrades apply to the jump host too.

    The jump host always runs Debian.
    """


class JumpHost(pulumi.ComponentResource):
    """A small VM through which operators and the provider reach the hosts."""

    host_name: str
    """The jump host's name with its generation suffix, and its SSH certificate's principal."""
    address: pulumi.Output[str]
    """The jump host's public IP address."""

    def __init__(
        self,
        name: str,
        args: JumpHostArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        host_options = args.get("host_options", options.HostOptions())
        with inputs.Checks(f"JumpHost '{name}'") as checks:
            checks.check(JumpHostArgs, args)
            checks.require("name", name, validators.host_name()(name))
            expected = host_options.check_size(args["size"], options.JUMP_IMAGE)
            checks.require("size", args["size"], expected)
        image = images.get_image(options.JUMP_IMAGE)
        facts = {"size": args["size"], "image": image.text}
        super().__init__("azure-swarm:components:JumpHost", name, facts, opts)

        place = args["place"]
        software = boot.Software(unattended_upgrades=host_options.installs_upgrades)
        spec = machine.Machine(
            name=name,
            size=args["size"],
            image=image,
            disk_gib=_DISK_GIB,
            host_options=host_options,
            user_data=boot.jump_host_facts(ssh.ADMIN_USER, software),
        )
        # A sealed jump host cannot update its SSH keys in place. Keep it until they must change.
        sealed_facts = format_2.seal_jump_host(spec.user_data, ssh.ADMIN_USER)
        sealed = dataclasses.replace(spec, user_data=sealed_facts)
        if last_update.has_machine(sealed.make_host_name(place)):
            if place.operators is None and not last_update.is_rotating_keys():
                spec = sealed
            else:
                pulumi.info(
                    "The jump host will be replaced, because its SSH keys cannot be "
                    "changed in place.",
                    self,
                )
        self.host_name = spec.make_host_name(place)
        # Each generation has its own public IP address, because the old and the new VM cannot
        # share an address during a replacement.
        address = public_address.create(
            f"{self.host_name}-ip",
            place,
            resources.make_options(self),
        )
        _, virtual_machine, _ = machine.create_machine(
            self,
            place,
            spec,
            lambda keys: boot.make_jump_host(keys, ssh.ADMIN_USER, software),
            public_address_id=address.id,
        )
        ip = public_address.keep_known(address, self)
        # Make users of the IP address wait until the VM exists.
        self.address = resources.make_dependent(ip, virtual_machine.id)
        self.register_outputs({"hostName": self.host_name, "address": self.address})
