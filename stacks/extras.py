"""Optional parts of an environment: monitoring, a budget, a key vault, logs, and locks on what holds data."""

import datetime
from typing import cast

import pulumi

from azure_swarm.components import cluster
from azure_swarm.components.azure import budget, key_vault, lock, logs
from azure_swarm.components.network import ingress, network
from azure_swarm.components.registry import blob_registry, container_image
from azure_swarm.components.swarm import compose_stack
from stacks.settings import MONITORING, Settings


def create_extras(settings: Settings, deployed: cluster.Cluster) -> None:
    """Create the parts that the settings enable."""
    cluster_network = deployed.network
    registry = deployed.registry
    storage_host = deployed.hosts[settings.cluster.storage_host]
    if settings.hosts.monitoring:
        _create_monitoring(settings, deployed)
    if settings.budget.monthly_budget:
        start = datetime.datetime.now(datetime.UTC).date().replace(day=1)
        budget.Budget(
            "budget",
            {
                "network": cluster_network,
                "budget_options": settings.budget,
                "start": start,
            },
        )
    vault = (
        _create_vault(settings, cluster_network, registry)
        if settings.vault.secret_expiry
        else None
    )
    diagnostics: list[pulumi.Resource] = []
    if settings.logs.log_retention_days:
        log_args: logs.LogsArgs = {
            "network": cluster_network,
            "sources": _list_sources(
                cluster_network, deployed.ingress, registry, vault
            ),
            "retention_days": settings.logs.log_retention_days,
        }
        diagnostics += logs.Logs("logs", log_args).settings
    if settings.stack.lock:
        if registry.resource_id is not None:
            # What it declares on Azure, it declares as a component.
            lock.create_lock(
                cast(pulumi.Resource, registry),
                "registry",
                registry.resource_id,
                after=diagnostics,
            )
        if vault is not None:
            lock.create_lock(vault, "vault", vault.resource_id, after=diagnostics)
        if deployed.disk is None:
            lock.create_lock(
                storage_host, storage_host.host_name, storage_host.resource_id
            )
        else:
            lock.create_lock(deployed.disk, "volumes", deployed.disk.resource_id)


def _create_monitoring(settings: Settings, deployed: cluster.Cluster) -> None:
    """Run Prometheus and Alertmanager on the swarm.

    Who gets alerts is a secret, with addresses and passwords.
    """
    config = settings.stack.alertmanager_config
    args: compose_stack.ComposeStackArgs = {
        "cluster": deployed.swarm,
        "model": compose_stack.read_compose_files(
            MONITORING, ["stacks/monitoring/compose.yaml"]
        ).model,
        "registry": deployed.registry,
        "secrets": {"alertmanager": pulumi.Output.secret(str(config))}
        if config
        else {},
    }
    deployed.applications[MONITORING] = compose_stack.ComposeStack(MONITORING, args)


def _create_vault(
    settings: Settings,
    cluster_network: network.ClusterNetwork,
    registry: container_image.Registry,
) -> key_vault.KeyVault:
    secrets = {
        "operator-ssh-key": key_vault.VaultSecret(
            value=cluster_network.access.operator_private_key,
            content_type="OpenSSH private key",
        ),
        "registry-password": key_vault.VaultSecret(
            value=registry.push_login["password"], content_type="password"
        ),
    }
    args: key_vault.KeyVaultArgs = {
        "network": cluster_network,
        "vault_options": settings.vault,
        "operator_networks": settings.access.operator_networks,
        "secrets": secrets,
        "protect": settings.stack.protect,
    }
    return key_vault.KeyVault("vault", args)


def _list_sources(
    cluster_network: network.ClusterNetwork,
    balancer: ingress.Ingress | None,
    registry: container_image.Registry,
    vault: key_vault.KeyVault | None,
) -> dict[str, logs.Source]:
    sources = {
        "net-nsg": logs.Source(
            resource_id=cluster_network.security_group_id, metrics=False
        )
    }
    if registry.resource_id is not None and not isinstance(
        registry, blob_registry.BlobRegistry
    ):
        sources["registry"] = logs.Source(resource_id=registry.resource_id)
    if balancer is not None:
        sources["edge-lb"] = logs.Source(resource_id=balancer.balancer_id)
    if balancer is not None and balancer.address_id is not None:
        sources["edge-ip"] = logs.Source(resource_id=balancer.address_id)
    if cluster_network.bastion_id is not None:
        sources["net-bastion"] = logs.Source(resource_id=cluster_network.bastion_id)
    if vault is not None:
        sources["vault"] = logs.Source(resource_id=vault.resource_id)
    return sources
