"""Optional parts of an environment: monitoring, backups, alerts, budget, key vault, logs, locks."""

import datetime
from typing import cast

import pulumi

from azure_swarm.arm import disk_backup
from azure_swarm.components import cluster, last_update, notes
from azure_swarm.components.azure import backups, budget, key_vault, lock, logs, outages
from azure_swarm.components.registry import blob_registry
from azure_swarm.providers.swarm import sdk
from azure_swarm.stacks import monitoring_stack
from azure_swarm.stacks.settings import MONITORING, Settings


def create_extras(settings: Settings, deployed: cluster.Cluster) -> None:
    """Create the parts that the settings enable."""
    network = deployed.network
    registry = deployed.registry

    if settings.hosts.monitoring:
        deployed.applications[MONITORING] = monitoring_stack.create(settings, deployed)

    if settings.backups.backups:
        _create_backups(settings.backups, deployed)

    if settings.backups.notify:
        _create_outage_alerts(settings, deployed)

    if settings.budget.monthly_budget:
        today = datetime.datetime.now(datetime.UTC).date()
        budget_args: budget.BudgetArgs = {
            "network": network,
            "budget_options": settings.budget,
            "start": today.replace(day=1),
        }
        budget.Budget("budget", budget_args)

    vault = None
    if settings.vault.secret_expiry:
        key = key_vault.VaultSecret(
            value=network.access.operator_private_key,
            content_type="OpenSSH private key",
        )
        password = key_vault.VaultSecret(
            value=registry.push_login["password"],
            content_type="password",
        )
        vault_args: key_vault.KeyVaultArgs = {
            "network": network,
            "vault_options": settings.vault,
            "operator_networks": settings.access.operator_networks,
            "secrets": {"operator-ssh-key": key, "registry-password": password},
            "protect": settings.cluster["protect"],
        }
        vault = key_vault.KeyVault("vault", vault_args)

    diagnostics: list[pulumi.Resource] = []
    if settings.logs.log_retention_days:
        log_args: logs.LogsArgs = {
            "network": network,
            "sources": _list_sources(deployed, vault),
            "retention_days": settings.logs.log_retention_days,
        }
        diagnostics += logs.Logs("logs", log_args).settings

    if settings.stack.lock:
        if registry.resource_id is not None:
            # A registry with an Azure resource id is always a Pulumi component.
            parent = cast(pulumi.Resource, registry)
            lock.create_lock(parent, "registry", registry.resource_id, diagnostics)
        if vault is not None:
            lock.create_lock(vault, "vault", vault.resource_id, diagnostics)
        if deployed.disk is None:
            host = deployed.hosts[settings.plan.storage_host]
            lock.create_lock(host, host.host_name, host.resource_id)
        else:
            lock.create_lock(deployed.disk, "volumes", deployed.disk.resource_id)


def _create_backups(options: backups.BackupOptions, deployed: cluster.Cluster) -> None:
    """Create the data disk's backup schedule, and a backup alert if `notify` is set."""
    if deployed.disk is None:
        notes.report_once("Backups begin once a service has a volume on the data disk.")
        return

    schedule_args: sdk.BackupScheduleArgs = {
        "disk_id": deployed.disk.resource_id,
        "schedule": options.backups["schedule"],
        "keep_days": options.keep_days,
    }
    # Create the schedule after the applications. It fails until an administrator has assigned
    # the required roles, and that failure must not block any service.
    last = pulumi.ResourceOptions(depends_on=list(deployed.applications.values()))
    schedule = sdk.BackupSchedule("backup-schedule", schedule_args, last)
    if options.notify:
        alert_args: backups.BackupAlertArgs = {
            "network": deployed.network,
            "vault_id": _make_vault_id(schedule),
            "backup_options": options,
        }
        backups.BackupAlert("backup-alert", alert_args)


def _make_vault_id(schedule: sdk.BackupSchedule) -> pulumi.Output[str]:
    """Return the Backup vault's id, which stays known if a failed release skips the schedule.

    Pulumi then skips the alert too, but first checks its inputs, and would report an unknown
    id as a second error. The substitute is the id in the previous state, if there is one.
    """
    if pulumi.runtime.is_dry_run():
        return schedule.vault_id
    previous = last_update.find(disk_backup.SCHEDULE, "backup-schedule")

    async def read() -> str:
        vault_id = await schedule.vault_id.future()
        return vault_id or str(previous.get("vaultId", "not-created"))

    always_known = pulumi.Output.from_input(True).is_known()
    return pulumi.Output({schedule}, read(), always_known)


def _create_outage_alerts(settings: Settings, deployed: cluster.Cluster) -> None:
    """Create Azure Monitor alerts for the hosts, the load balancer and `availability_urls`."""
    hosts = deployed.hosts.values()
    args: outages.OutageAlertsArgs = {
        "network": deployed.network,
        "backup_options": settings.backups,
        "outage_options": settings.outages,
        "hosts": {host.host_name: host.resource_id for host in hosts},
        # `sleep` refuses a protected stack, so a stopped VM is an outage there.
        "always_on": settings.cluster["protect"],
        # An older operator's role may not create alerts. That must not block any service.
        "after": list(deployed.applications.values()),
    }
    if deployed.ingress is not None:
        args["balancer_id"] = deployed.ingress.balancer_id
        args["ports"] = deployed.ingress.ports
    outages.OutageAlerts("outage-alert", args)


def _list_sources(
    deployed: cluster.Cluster,
    vault: key_vault.KeyVault | None,
) -> dict[str, logs.Source]:
    """Return the resources that send logs to Log Analytics, by diagnostic setting key."""
    network = deployed.network
    ingress = deployed.ingress
    has_blobs = isinstance(deployed.registry, blob_registry.BlobRegistry)
    ids = {
        "registry": None if has_blobs else deployed.registry.resource_id,
        "edge-lb": ingress.balancer_id if ingress else None,
        "edge-ip": ingress.address_id if ingress else None,
        "net-bastion": network.bastion_id,
        "vault": vault.resource_id if vault else None,
    }
    group = logs.Source(resource_id=network.security_group_id, metrics=False)
    sources = {"net-nsg": group}
    for name, resource_id in ids.items():
        if resource_id is not None:
            sources[name] = logs.Source(resource_id=resource_id)
    return sources
