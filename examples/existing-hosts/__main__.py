"""A swarm on machines that exist already. `destroy` leaves them alone."""

import pulumi

from azure_swarm import ssh
from azure_swarm.components.swarm import compose_stack, swarm_cluster

config = pulumi.Config()
access = ssh.SshAccess[pulumi.Input[str]](
    user="admin",
    ca_public_key=config.require("caPublicKey"),
    operator_private_key=config.require_secret("operatorKey"),
)


def read_hosts(key: str) -> list[swarm_cluster.ExistingHost]:
    """Return the machines in a setting."""
    addresses = config.require_object(key)
    return [
        swarm_cluster.ExistingHost(host_name=name, private_ip=address, access=access)
        for name, address in addresses.items()
    ]


managers = read_hosts("managers")
workers = read_hosts("workers")
swarm = swarm_cluster.SwarmCluster("swarm", {"managers": managers, "workers": workers})
site = compose_stack.read_compose_files("site", ["compose.yaml"])
compose_stack.ComposeStack("site", {"cluster": swarm, "model": site.model})

pulumi.export("nodes", swarm.members)
