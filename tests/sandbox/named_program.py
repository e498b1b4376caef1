"""A host behind a load balancer, and a registry and a key vault with logs and locks.

Settings name some of them.
"""

import pulumi

from azure_swarm import failures, transformations
from azure_swarm.components import options
from azure_swarm.components.azure import key_vault, lock, logs
from azure_swarm.components.host import container_host
from azure_swarm.components.network import ingress, network
from azure_swarm.components.registry import private_registry

config = pulumi.Config()
failures.prevent_deletes()
declared = transformations.collect_resources()
platform = (
    pulumi.ComponentResource("my:Platform", "platform")
    if config.get_bool("wrapped")
    else None
)
aliases = [config.require("alias")] if config.get("alias") else []
access = options.AccessOptions(operator_networks=("198.51.100.0/24",), access="private")
net = network.ClusterNetwork(
    "net",
    {
        "access_options": access,
        "open_ports": [80],
        "network_options": options.NetworkOptions(
            location=config.get("location") or "westeurope",
            address_space=config.get("addressSpace") or "10.125.0.0/16",
        ),
    },
    pulumi.ResourceOptions(parent=platform, aliases=aliases),
)
edge = ingress.Ingress("edge", {"network": net, "ports": [80]})
hosts = container_host.AvailabilitySet("hosts", {"network": net})
container_host.ContainerHost(
    "host", {"network": net, "ingress": edge, "availability_set": hosts}
)
registry_options = private_registry.RegistryOptions(
    registry_name=config.get("registryName") or ""
)
registry = private_registry.PrivateRegistry(
    "registry", {"network": net, "registry_options": registry_options}
)
vault_options = key_vault.VaultOptions(
    key_vault_name=config.get("keyVaultName") or "", secret_expiry="2100-01-01"
)
vault = key_vault.KeyVault(
    "vault",
    {
        "network": net,
        "vault_options": vault_options,
        "operator_networks": access.operator_networks,
        "secrets": {
            "password": key_vault.VaultSecret(value="it", content_type="a password")
        },
    },
)

ids = {"registry": registry.resource_id, "vault": vault.resource_id}
sources = {
    name: logs.Source(resource_id=resource_id) for name, resource_id in ids.items()
}
settings = logs.Logs(
    "logs", {"network": net, "sources": sources, "retention_days": 30}
).settings
for name, resource_id in ids.items():
    lock.create_lock(net, name, resource_id, after=settings)
lock.StackLock("stack-lock", declared, protect=config.get_bool("protect") or False)
