"""A swarm on machines that exist already. `destroy` leaves them alone."""

import pulumi

from azure_swarm import (
    ComposeStack,
    ExistingHost,
    SshAccess,
    SwarmCluster,
    read_compose_files,
)

config = pulumi.Config()
access = SshAccess[pulumi.Input[str]](
    user="admin",
    ca_public_key=config.require("caPublicKey"),
    operator_private_key=config.require_secret("operatorKey"),
)


def read_hosts(key: str) -> list[ExistingHost]:
    """Return the machines in a setting."""
    addresses = config.require_object(key)
    return [
        ExistingHost(host_name=name, private_ip=address, access=access)
        for name, address in addresses.items()
    ]


managers = read_hosts("managers")
workers = read_hosts("workers")
swarm = SwarmCluster(
    "swarm",
    {"managers": managers, "workers": workers},
)
site = read_compose_files("site", ["compose.yaml"])
ComposeStack("site", {"cluster": swarm, "model": site.model})

pulumi.export("nodes", swarm.members)
