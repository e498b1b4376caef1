"""Options for scheduled backups, and the alert for a failed or overdue backup."""

import dataclasses
import json
import re
from collections.abc import Iterable, Mapping
from typing import Annotated, Any, TypedDict

import pulumi
import pulumi_azure_native.monitor as monitor
import pulumi_azure_native.operationalinsights as operationalinsights

from azure_swarm import recipients
from azure_swarm.arm import catalogue, disk_backup
from azure_swarm.components import inputs, last_update
from azure_swarm.components.azure import names, resources

_KEEP_DAYS = 14
# A workspace's daily cap. Backup jobs log kilobytes a day, and a URL's tests a megabyte.
_DAILY_GB = 0.05
# `summarize` returns a row even if there are no jobs. The extra day allows for a new workspace,
# which may not receive logs on its first day.
_QUERY = """\
AddonAzureBackupJobs
| where JobOperation =~ "Backup"
| summarize
    Completed = maxif(TimeGenerated, JobStatus startswith "Completed"),
    Failed = maxif(TimeGenerated, JobStatus =~ "Failed")
| extend Due = max_of(Completed, todatetime("{0}") + 1d) + {1}h
| where isnull(Due) or Due < now() or Failed > coalesce(Completed, ago(2d))
"""


def _policy(backups: Mapping[str, Any]) -> str | None:
    """Require a schedule and retention period that Azure Backup supports, or an empty map."""
    if not backups:
        return None
    if not backups.keys() <= {"schedule", "keepDays"}:
        return "a map with the keys schedule and keepDays"
    try:
        schedule = disk_backup.read_schedule(str(backups.get("schedule")))
    except ValueError as error:
        return f"a map whose schedule is {error}"
    days = str(backups.get("keepDays", _KEEP_DAYS))
    if not re.fullmatch("[0-9]{1,9}", days) or not 1 <= int(days) <= schedule.most_days:
        return (
            f"a map whose keepDays is a whole number from 1 to {schedule.most_days}, "
            "the most that Azure keeps with this schedule"
        )
    return None


@dataclasses.dataclass(frozen=True, kw_only=True)
class BackupOptions(inputs.Options):
    """The backup schedule of the data disk, and the recipients of alerts."""

    backups: Annotated[Mapping[str, Any], _policy] = dataclasses.field(
        default_factory=dict
    )
    """The schedule and retention of the data disk's backups; empty for no scheduled backups.

    An example is `{schedule: "0 3 * * *", keepDays: 14}`. The schedule is in UTC, and must run
    daily or every 1, 2, 4, 6, 8 or 12 hours (docs/backups.md).
    """
    notify: Annotated[str, recipients.check] = ""
    """The e-mail addresses and webhook URLs that receive alerts, with spaces between them.

    A URL may have the prefix `slack:`, `teams:` or `discord:`. A chat receives the alerts of
    `monitoring`. An e-mail address receives Azure's alerts about backups and outages. A plain
    webhook receives both (docs/monitoring.md). Encrypt the value with
    `pulumi config set --secret`.
    """

    @property
    def keep_days(self) -> int:
        """The number of days that each backup is retained."""
        return int(self.backups.get("keepDays", _KEEP_DAYS))

    @property
    def has_webhook(self) -> bool:
        """True if `notify` has a URL, which Alertmanager can write to."""
        formats = {one.format for one in recipients.read(self.notify)}
        return bool(formats - {recipients.Format.EMAIL})


class BackupAlertArgs(TypedDict):
    """Arguments of a `BackupAlert`."""

    network: resources.Network
    """The cluster network. The alert is created in its resource group."""
    vault_id: pulumi.Input[str]
    """The id of the Backup vault."""
    backup_options: BackupOptions
    """The backup schedule and the recipient of the alert."""


class BackupAlert(pulumi.ComponentResource):
    """An Azure Monitor alert for failed or overdue backups.

    It consists of a Log Analytics workspace for the Backup vault's job logs, an alert rule that
    queries them hourly, and an action group that notifies the recipient.
    """

    def __init__(
        self,
        name: str,
        args: BackupAlertArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        inputs.check(f"BackupAlert '{name}'", BackupAlertArgs, args)
        options = args["backup_options"]
        hours = disk_backup.read_schedule(options.backups["schedule"]).late_hours
        facts = {"lateHours": hours}
        super().__init__("azure-swarm:components:BackupAlert", name, facts, opts)

        place = args["network"].place
        workspace = create_workspace(name, place, self)
        monitor.DiagnosticSetting(
            f"{name}-jobs",
            name=f"{name}-jobs",
            resource_uri=args["vault_id"],
            workspace_id=workspace.id,
            log_analytics_destination_type="Dedicated",
            logs=[{"category": "AddonAzureBackupJobs", "enabled": True}],
            opts=resources.make_options(self),
        )

        child = resources.make_options(self)
        group = create_action_group(f"{name}-notify", "backups", place, options, child)

        condition: monitor.ConditionArgsDict = {
            "query": pulumi.Output.format(_QUERY, workspace.created_date, hours),
            "time_aggregation": "Count",
            "operator": "GreaterThan",
            "threshold": 0,
        }
        monitor.ScheduledQueryRule(
            name,
            resource_group_name=place.group_name,
            location=place.location,
            rule_name=names.make_local_name(name, place.group),
            description=(
                f"The last backup of {pulumi.get_project()}/{pulumi.get_stack()} has "
                f"failed, or none has succeeded for {hours} hours."
            ),
            enabled=True,
            severity=1,
            scopes=[workspace.id],
            evaluation_frequency="PT1H",
            window_size="P2D",
            criteria={"all_of": [condition]},
            # A new workspace may not have the table yet.
            skip_query_validation=True,
            auto_mitigate=True,
            actions={"action_groups": [group.id]},
            opts=resources.make_options(self),
        )
        self.register_outputs({})


def create_workspace(
    name: str,
    place: resources.Place,
    parent: pulumi.Resource,
) -> operationalinsights.Workspace:
    """Create a small Log Analytics workspace for the data that an alert evaluates."""
    return operationalinsights.Workspace(
        f"{name}-workspace",
        resource_group_name=place.group_name,
        location=place.location,
        workspace_name=names.make_fresh_name(name, place.authority.ca_public_key),
        sku={"name": "PerGB2018"},
        retention_in_days=30,
        workspace_capping={"daily_quota_gb": _DAILY_GB},
        features={"disable_local_auth": True},
        opts=resources.make_options(parent, ignore_changes=["workspaceName"]),
    )


def create_action_group(
    name: str,
    short_name: str,
    place: resources.Place,
    options: BackupOptions,
    opts: pulumi.ResourceOptions,
) -> monitor.ActionGroup:
    """Create an action group for the e-mail addresses and plain webhooks in `notify`.

    They stay secret. Warn of Azure's passcode for an address that the group did not have in the
    previous state.
    """
    reachable = [one for one in recipients.read(options.notify) if not one.is_chat]
    webhooks: list[Any] = []
    addresses: list[Any] = []
    for number, recipient in enumerate(reachable, start=1):
        receiver = {
            "name": "notify" if number == 1 else f"notify-{number}",
            "use_common_alert_schema": True,
        }
        address = pulumi.Output.secret(recipient.address)
        if recipient.format is recipients.Format.WEBHOOK:
            webhooks.append({**receiver, "service_uri": address})
        else:
            addresses.append({**receiver, "email_address": address})
    _warn_of_new_addresses(name, reachable)

    # Azure's response includes the recipients, so these outputs must be secret too.
    hidden = pulumi.ResourceOptions(
        additional_secret_outputs=["webhookReceivers", "emailReceivers"]
    )
    return monitor.ActionGroup(
        name,
        resource_group_name=place.group_name,
        location="global",
        action_group_name=names.make_local_name(name, place.group),
        group_short_name=short_name,
        enabled=True,
        webhook_receivers=webhooks,
        email_receivers=addresses,
        opts=pulumi.ResourceOptions.merge(opts, hidden),
    )


def _warn_of_new_addresses(group: str, wanted: Iterable[recipients.Recipient]) -> None:
    previous = last_update.find(catalogue.ACTION_GROUP, group).get("emailReceivers")
    addresses = [one.address for one in wanted if one.format is recipients.Format.EMAIL]
    # The list and the address may each be wrapped as a secret.
    if any(json.dumps(address) not in json.dumps(previous) for address in addresses):
        pulumi.warn(
            f"An e-mail address in notify is new to the action group {group}. If Azure sends "
            "it a passcode, confirm that within 30 minutes, or it may receive no alerts."
        )
